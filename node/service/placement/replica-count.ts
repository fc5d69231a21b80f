import { DepositoError } from "../../base/errors.ts";
import { parseReplicaCount, type ReplicaCount } from "../../base/ids.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import { storingMembers } from "../../catalog/placement/members.ts";

/**
 * Parses the replica count of a request; undefined when none was given.
 * @throws {DepositoError} `replicas-out-of-range`, with the range in its message.
 */
export function parseCount(replicas: number | undefined, members: readonly MemberRecord[]): ReplicaCount | undefined {
  if (replicas === undefined) return undefined;
  const count = parseReplicaCount(replicas);
  const max = storingMembers(members).length;
  if (count !== undefined && count <= max) return count;
  const range = `1 to ${max} are possible, the number of nodes that store`;
  throw new DepositoError("replicas-out-of-range", `${replicas} replicas were asked for; ${range}`);
}
