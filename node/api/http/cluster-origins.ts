/** Works out the browser origins of the other nodes in the cluster, so that the web console can fail over to them. */

import { baseUrlOf } from "../../base/addresses.ts";
import type { ApiOptions } from "../options.ts";
import { namesPort } from "../proxy-signs.ts";

/** The known cluster members. `endpoints` is absent while the node is starting. */
export type ClusterEndpoints = Pick<ApiOptions, "self"> & Partial<Pick<ApiOptions, "endpoints">>;

/**
 * Returns the origins of the other nodes' consoles, for a browser that sent `host` as its `Host` header. Nodes that
 * share this node's address get the host name that the browser used. Behind a proxy (the port is not this node's own)
 * the result is empty: the internal addresses would be useless, and should not be revealed.
 */
export function clusterOrigins({ self, endpoints }: ClusterEndpoints, host: string | undefined): readonly string[] {
  const nodes = endpoints?.() ?? [];
  const local = nodes.find(({ id }) => id === self);
  if (local === undefined || !namesPort(host, local.api.port, local.isSecure)) return [];
  const name = new URL(`http://${host}`).hostname.replace(/^\[|\]$/g, "");
  return nodes.flatMap(({ id, api, isSecure }) => {
    const address = api.host === local.api.host ? { host: name, port: api.port } : api;
    return id === self ? [] : (URL.parse(baseUrlOf(address, { isSecure }))?.origin ?? []);
  });
}
