/** Determines the address at which clients reach a node's API, and whether that API uses TLS. */

import type { NodeId } from "../../base/ids.ts";
import type { Address, MemberInfo } from "../../catalog/model/types.ts";
import type { Gossip } from "../../consensus/types.ts";

export interface NodeEndpoint {
  readonly id: NodeId;
  readonly api: Address;
  readonly isSecure: boolean;
}

/**
 * Prefers what the node last reported, because its address may have changed since it joined. If it has not reported
 * yet, this uses the address it was added with, and assumes TLS if the local node uses TLS.
 */
export function endpointOf(
  { id, api }: Pick<MemberInfo, "id" | "api">,
  self: NodeId,
  gossip: Pick<Gossip, "of">,
): NodeEndpoint {
  const reported = gossip.of(id)?.status;
  const { certificateEndsMs } = reported ?? gossip.of(self)?.status ?? {};
  return { id, api: reported?.api ?? api, isSecure: certificateEndsMs !== undefined };
}
