/** Formats network addresses for URLs and messages, and recognizes wildcard and loopback addresses. */

interface HostPort {
  readonly host: string;
  readonly port: number;
}

/** Returns `host:port`, with an IPv6 address in brackets. */
export function formatAddress({ host, port }: HostPort): string {
  return `${host.includes(":") ? `[${host}]` : host}:${port}`;
}

/** Returns the URL of the server at `address`, without a path. */
export function baseUrlOf(address: HostPort, { isSecure }: { readonly isSecure: boolean }): string {
  return `${isSecure ? "https" : "http"}://${formatAddress(address)}`;
}

/**
 * Whether `host` means all interfaces, like `0.0.0.0` and `::`. A server can bind such an address, but cannot be
 * reached at it.
 */
export function isWildcardAddress(host: string): boolean {
  const name = URL.parse(`http://${formatAddress({ host, port: 80 })}`)?.hostname;
  return name === "0.0.0.0" || name === "[::]" || name === "[::ffff:0:0]";
}

/** Whether `host` is a loopback name or address. */
export function isLoopback(host: string): boolean {
  return host === "localhost" || host === "::1" || /^(::ffff:)?127(\.\d+){1,3}$/.test(host);
}
