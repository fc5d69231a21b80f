/** The settings that say where a port of a node is reached by others, and where the node listens, if that differs. */
import { isIPv6 } from "node:net";
import { z } from "zod";
import { formatAddress, isWildcardAddress } from "../base/addresses.ts";
import type { Address } from "../catalog/model/types.ts";

const host = z
  .string()
  .min(1)
  .refine(
    (text) => !/[:[\]]/.test(text) || isIPv6(text),
    "must be a name or an IP address alone, such as ::1: the port stands in port",
  );
const port = z.int().min(1).max(65_535);

/** The address that others are told, and in `listen` what is different on the node's own machine. */
export const portSettings = z
  .strictObject({
    host,
    port,
    listen: z.strictObject({ host: host.optional(), port: port.optional() }).optional(),
  })
  .refine(({ host: advertised, listen }) => listen === undefined || !isWildcardAddress(advertised), {
    path: ["host"],
    message:
      "nothing can be reached at an address that means all of them: name this machine here, and keep that in listen",
  });
export type PortSettings = z.infer<typeof portSettings>;

/** Where others reach it. */
export function advertisedAddress({ host: name, port: number }: PortSettings): Address {
  return { host: name, port: number };
}

/** Where the node listens. */
export function listenAddress({ host: name, port: number, listen }: PortSettings): Address {
  return { host: listen?.host ?? name, port: listen?.port ?? number };
}

/**
 * What a node's configuration tells others that is of no use to them; it worked before `listen` existed, and still does.
 * Clients find S3 under the name by which they reached the node.
 */
export function wildcardAddressWarnings({
  api,
  peer,
}: Readonly<Record<"api" | "peer", PortSettings>>): readonly string[] {
  return Object.entries({ api, peer }).flatMap(([name, settings]) => {
    if (!isWildcardAddress(settings.host)) return [];
    const advice = `write this machine's name or address into ${name}.host, and "listen": { "host": "${settings.host}" } beside it`;
    return [`others are told to find ${name} at ${formatAddress(settings)}, which leads each to itself: ${advice}`];
  });
}
