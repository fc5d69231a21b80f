/** Asks this machine's network for what `deposito server` was not told: its own address, IPv6 support, a free port. */

import { readFileSync } from "node:fs";
import { createServer } from "node:net";
import { networkInterfaces } from "node:os";

export interface MachineNetwork {
  /** The address at which other machines most likely reach this one; loopback if it has no other. */
  readonly ownHost: string;
  /** The host that binds all interfaces: `::` for IPv4 and IPv6, or `0.0.0.0` where IPv6 is missing. */
  readonly wildcard: string;
}

export async function probeNetwork(): Promise<MachineNetwork> {
  // Binding :: would open a port on all interfaces, even for a server that is meant for loopback only.
  return { ownHost: ownHost(), wildcard: (await canBind("::1", 0)) ? "::" : "0.0.0.0" };
}

const maxPortsTried = 200;

/** Returns the first port from `first` upwards that is free on `host` and not `reserved`; `first` if there is none. */
export async function findFreePort(host: string, first: number, reserved: readonly number[]): Promise<number> {
  for (let port = first; port < Math.min(first + maxPortsTried, 65_536); port++)
    if (!reserved.includes(port) && (await canBind(host, port))) return port;
  return first;
}

export function canBind(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy()).once("error", () => resolve(false));
    server.listen({ host, port }, () => server.close(() => resolve(true)));
  });
}

/** Prefers the interface of the default route, because bridges of containers and VPNs have addresses too. */
function ownHost(): string {
  const interfaces = attempt(networkInterfaces) ?? {};
  const routed = /^(\S+)\t00000000\t/m.exec(attempt(() => readFileSync("/proc/net/route", "utf8")) ?? "")?.[1];
  const usable = [interfaces[routed ?? ""], ...Object.values(interfaces)]
    .flatMap((addresses) => addresses ?? [])
    .filter(({ internal, address }) => !internal && !/^(?:fe80:|169\.254\.)/i.test(address));
  return (usable.find(({ family }) => family === "IPv4") ?? usable[0])?.address ?? "127.0.0.1";
}

/** Only Linux has `/proc/net`, and some sandboxes forbid listing the interfaces. */
function attempt<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
