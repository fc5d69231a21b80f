/** Where something listens, or is reached. */
interface HostPort {
  readonly host: string;
  readonly port: number;
}

/** Host and port in one text, an IPv6 address in brackets. */
export function formatAddress({ host, port }: HostPort): string {
  return `${host.includes(":") ? `[${host}]` : host}:${port}`;
}

/** The URL of a server there, without a path. */
export function baseUrlOf(address: HostPort, { isSecure }: { readonly isSecure: boolean }): string {
  return `${isSecure ? "https" : "http"}://${formatAddress(address)}`;
}

/** Whether it means all addresses of a machine, as `0.0.0.0` and `::` do: a server can listen there, and nothing can reach it there. */
export function isWildcardAddress(host: string): boolean {
  const name = URL.parse(`http://${formatAddress({ host, port: 80 })}`)?.hostname;
  return name === "0.0.0.0" || name === "[::]" || name === "[::ffff:0:0]";
}
