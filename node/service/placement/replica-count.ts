/** Validates the replica count in a request against the number of nodes that store replicas. */

import { DepositoError } from "../../base/errors.ts";
import { parseReplicaCount, type ReplicaCount } from "../../base/ids.ts";
import type { RemoteId } from "../../catalog/model/remote-types.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import { maxReplicaCount } from "../../catalog/placement/replica-count.ts";

/**
 * Returns undefined if no count was given.
 * @throws {DepositoError} `replicas-out-of-range`, with the valid range in its message.
 */
export function parseCount(
  replicas: number | undefined,
  members: readonly MemberRecord[],
  remote?: RemoteId,
): ReplicaCount | undefined {
  if (replicas === undefined) return undefined;
  const count = parseReplicaCount(replicas);
  const max = maxReplicaCount(members, remote);
  if (count !== undefined && count <= max) return count;
  const range = `the count must be from 1 to ${max}, the number of storing nodes${remote === undefined ? "" : " and the folder's remote"}`;
  throw new DepositoError("replicas-out-of-range", `${replicas} replicas were requested; ${range}`);
}
