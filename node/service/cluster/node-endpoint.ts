import type { NodeId } from "../../base/ids.ts";
import type { Address, MemberInfo } from "../../catalog/model/types.ts";
import type { Gossip } from "../../consensus/types.ts";

/** Where clients reach a node. */
export interface NodeEndpoint {
  readonly id: NodeId;
  readonly api: Address;
  readonly isSecure: boolean;
}

/**
 * By the node's own last word: it may have moved since the group took it in. Of a node that has said nothing yet, the
 * address is that of its addition, and it is taken to speak TLS if this one does.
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
