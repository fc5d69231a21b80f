import type { NodeMembershipJson } from "../../../../client/wire.ts";
import type { NodeMembership } from "../../../service/types.ts";

export function nodeMembershipJson({ node, membership }: NodeMembership): NodeMembershipJson {
  return { id: node, membership };
}
