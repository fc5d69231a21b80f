/**
 * The rules for a file's replica count: its allowed range, its default, how it grows with the cluster, the write quorum,
 * and how the holders change when the count changes.
 */

import { type NodeId, parseReplicaCount, type ReplicaCount } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { StoredReplicaCount } from "../model/file-metadata.ts";
import { hasFeature } from "../model/level.ts";
import { refuse } from "../model/preconditions.ts";
import type { RemoteId } from "../model/remote-types.ts";
import type { CatalogTotals, ClusterState, FileRecord, Holder, MemberRecord, Outcome } from "../model/types.ts";
import { growHolders, trimHolders, withoutMoves } from "./holders.ts";
import { storingMembers } from "./members.ts";
import { hasRemoteReplica, nodeReplicaCount } from "./remote-replica.ts";

/**
 * The highest count that a client may request: one for each storing member, which excludes those that are draining or
 * being removed, and one for the folder's remote (`remoteByRule`).
 */
export function maxReplicaCount(members: readonly MemberRecord[], remote: RemoteId | undefined): number {
  return storingMembers(members).length + (remote === undefined ? 0 : 1);
}

/** Refuses a count above `maxReplicaCount`. */
export function refuseByCount(
  replicas: ReplicaCount | undefined,
  members: readonly MemberRecord[],
  remote?: RemoteId,
): Outcome | undefined {
  if (replicas === undefined) return undefined;
  const max = maxReplicaCount(members, remote);
  if (replicas <= max) return undefined;
  return refuse(
    "replicas-out-of-range",
    `${replicas} replicas were requested; 1 to ${max} are possible, the number of nodes that store replicas${remote === undefined ? "" : " and the folder's remote"}`,
  );
}

/** The most replicas that a default count can have: one for each storing member that has come up. */
export function maxDefaultCount(members: readonly MemberRecord[]): number {
  const storing = storingMembers(members);
  return storing.filter(({ isStarting }) => !isStarting).length || storing.length;
}

/** The count for a file that requests none: the default, capped at `maxDefaultCount`. */
export function cappedReplicaCount(defaultReplicas: number, members: readonly MemberRecord[]): ReplicaCount {
  const count = parseReplicaCount(Math.min(defaultReplicas, maxDefaultCount(members)));
  invariant(count !== undefined, () => `no default count for ${members.length} members`);
  return count;
}

/** A default count of `replicas`, which remembers `wanted` if that is more. */
export function defaultCountOf(replicas: ReplicaCount, wanted: number): StoredReplicaCount {
  const cappedFrom = wanted > replicas ? parseReplicaCount(wanted) : undefined;
  return cappedFrom === undefined
    ? { replicas, hasDefaultCount: true }
    : { replicas, hasDefaultCount: true, cappedFrom };
}

/**
 * The count that a file should have with these members. It is above the stored count from the moment a node joins until
 * the leader has raised the file (`apply/decide-raise-counts.ts`), so a file's health is judged by this count.
 */
export function dueReplicaCount(
  file: Pick<FileRecord, "replicas" | "cappedFrom" | "remote">,
  members: readonly MemberRecord[],
): ReplicaCount {
  const { replicas, cappedFrom } = file;
  if (cappedFrom === undefined) return replicas;
  return Math.max(
    replicas,
    Math.min(cappedFrom, maxDefaultCount(members) + Number(hasRemoteReplica(file))),
  ) as ReplicaCount;
}

/** How many files have a `dueReplicaCount` above their stored count. */
export function countFilesToRaise({ capped }: Pick<CatalogTotals, "capped">, members: readonly MemberRecord[]): number {
  return capped?.slice(0, maxDefaultCount(members)).reduce((sum, files) => sum + files, 0) ?? 0;
}

/**
 * How many copies must be durable before a deposit is acknowledged: more than half of `replicas`. If the cluster has
 * fewer storing members than `replicas`, more than half of those members is enough.
 */
export function writeQuorum(replicas: number, members: readonly MemberRecord[]): number {
  return Math.floor(Math.min(replicas, storingMembers(members).length) / 2) + 1;
}

/** The holders after the file's replica count changes to `replicas`; unchanged if the count is the same. */
export function recountHolders(
  record: FileRecord,
  replicas: ReplicaCount,
  ranking: readonly NodeId[],
  cluster: ClusterState,
): readonly Holder[] {
  if (replicas === record.replicas) return record.holders;
  const cancelsMoves = hasFeature(cluster.level, "zoneAwareTrimming");
  const holders = cancelsMoves ? withoutMoves(record.holders) : record.holders;
  const wanted = nodeReplicaCount({ replicas, remote: record.remote });
  const trimmed = trimHolders(holders, wanted, cluster, ranking);
  return growHolders(trimmed, wanted, { ranking, members: cluster.members, lane: "change" });
}
