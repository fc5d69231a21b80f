/** Converts a node's cluster membership state to the JSON that the HTTP API returns. */

import type { NodeMembershipJson } from "../../../../client/wire.ts";
import type { NodeMembership } from "../../../service/cluster/members.ts";

export function nodeMembershipJson({ node, membership }: NodeMembership): NodeMembershipJson {
  return { id: node, membership };
}
