/** The service managers that `deposito init` supports for starting and restarting nodes. */

export const serviceManagers = ["systemd", "compose", "none"] as const;
export type ServiceManager = (typeof serviceManagers)[number];
