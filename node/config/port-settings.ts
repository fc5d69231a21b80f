/**
 * The configuration of one port of a node (`api`, `peer` or `s3`): the address advertised to others, and optionally a
 * different address to listen on.
 */

import { isIPv6 } from "node:net";
import { z } from "zod";
import { formatAddress, isWildcardAddress } from "../base/addresses.ts";
import type { Address } from "../catalog/model/types.ts";

const host = z
  .string()
  .min(1)
  .refine(
    (text) => !/[:[\]]/.test(text) || isIPv6(text),
    "must be a host name or an IP address such as ::1, without brackets or a port number",
  );
const port = z.int().min(1).max(65_535);

/** The address of another node's peer port. */
export const peerAddress = z.strictObject({ host, port });

/** `host` and `port` are advertised. `listen` overrides either of them for binding on the node's own machine. */
export const portSettings = z
  .strictObject({
    host,
    port,
    listen: z.strictObject({ host: host.optional(), port: port.optional() }).optional(),
  })
  .refine(({ host: advertised, listen }) => listen === undefined || !isWildcardAddress(advertised), {
    path: ["host"],
    message: "must not be a wildcard address: put this machine's name or address here, and the wildcard in listen.host",
  });
export type PortSettings = z.infer<typeof portSettings>;

/** Returns the address that peers and clients connect to. */
export function advertisedAddress({ host: name, port: number }: PortSettings): Address {
  return { host: name, port: number };
}

/** Returns the address that the node binds. */
export function listenAddress({ host: name, port: number, listen }: PortSettings): Address {
  return { host: listen?.host ?? name, port: listen?.port ?? number };
}

/**
 * Warns about advertised wildcard addresses, which other machines cannot connect to. They are accepted for
 * compatibility with configurations that predate `listen`. The S3 port is exempt: clients find it under the host name
 * by which they reached the node.
 */
export function wildcardAddressWarnings({
  api,
  peer,
}: Readonly<Record<"api" | "peer", PortSettings>>): readonly string[] {
  return Object.entries({ api, peer }).flatMap(([name, settings]) => {
    if (!isWildcardAddress(settings.host)) return [];
    const advice = `set ${name}.host to this machine's name or address, and add "listen": { "host": "${settings.host}" }`;
    return [
      `${name} is advertised at the wildcard address ${formatAddress(settings)}, which other machines cannot reach: ${advice}`,
    ];
  });
}

/** Returns the address at which this machine reaches the port. */
export function localAddress(settings: PortSettings): Address {
  const { host, port } = listenAddress(settings);
  return { host: isWildcardAddress(host) ? "127.0.0.1" : host, port };
}
