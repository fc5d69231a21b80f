import { baseUrlOf } from "../../base/addresses.ts";
import type { ApiOptions } from "../options.ts";

/** What is known of the group; nothing while the node starts. */
export type ClusterEndpoints = Pick<ApiOptions, "self"> & Partial<Pick<ApiOptions, "endpoints">>;

/**
 * The origins of the other nodes' consoles, for a browser that reached this node as `host`, a `Host` field. Nodes at the
 * same address have the same name there. Behind a proxy, where the port is not this node's own, the others' addresses
 * would not help, and are not told to strangers.
 */
export function clusterOrigins({ self, endpoints }: ClusterEndpoints, host: string | undefined): readonly string[] {
  const nodes = endpoints?.() ?? [];
  const local = nodes.find(({ id }) => id === self);
  if (local === undefined) return [];
  const requested = URL.parse(`${local.isSecure ? "https" : "http"}://${host}`);
  if (requested === null || Number(requested.port || (local.isSecure ? 443 : 80)) !== local.api.port) return [];
  const name = requested.hostname.replace(/^\[|\]$/g, "");
  return nodes.flatMap(({ id, api, isSecure }) => {
    const address = api.host === local.api.host ? { host: name, port: api.port } : api;
    return id === self ? [] : (URL.parse(baseUrlOf(address, { isSecure }))?.origin ?? []);
  });
}
