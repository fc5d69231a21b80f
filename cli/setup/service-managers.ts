/** What starts the nodes on their machines, and starts them again. */
export const serviceManagers = ["systemd", "compose", "none"] as const;
export type ServiceManager = (typeof serviceManagers)[number];
