/** Validates the replica count in a request against the nodes, and against the folder's remote and rule. */

import { DepositoError } from "../../base/errors.ts";
import { parseReplicaCount, type ReplicaCount } from "../../base/ids.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { RemoteId } from "../../catalog/model/remote-types.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import { maxReplicaCount } from "../../catalog/placement/replica-count.ts";
import { rulesOfVersion } from "../../catalog/remotes/follow-rule.ts";
import { remoteByRule } from "../../catalog/remotes/read-remotes.ts";
import type { Replication } from "../../consensus/types.ts";
import { requireCountFloor } from "../request/count-floor.ts";
import type { Grant } from "../request/grant.ts";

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

/** `parseCount` for a file of this name, whose folder may have a remote and a floor. Every deposit and edit asks here. */
export function parseFileCount(
  replicas: number | undefined,
  replication: Pick<Replication, "catalog" | "members">,
  { grant, name }: { readonly grant: Grant; readonly name: FileName },
): ReplicaCount | undefined {
  if (replicas === undefined) return undefined;
  const { catalog } = replication;
  const rules = rulesOfVersion(catalog, { clientId: grant.clientId, name });
  const count = parseCount(replicas, replication.members(), remoteByRule(catalog, rules));
  requireCountFloor(count, { grant, name, rules });
  return count;
}
