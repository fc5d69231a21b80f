/**
 * Computes a file's health: how safe the file is, what would make it safer, and the state of each replica. It combines
 * the holders in the catalog with the node status from gossip, and reads no replica.
 */

import type { NodeId } from "../../base/ids.ts";
import { uuidSizeBytes, uuidToBytes } from "../../catalog/codec/uuid-bytes.ts";
import type { RemoteReplica } from "../../catalog/model/remote-types.ts";
import { clusterKeyIdOf } from "../../catalog/model/seal.ts";
import type { FileRecord, WallMs } from "../../catalog/model/types.ts";
import { isDamagedOnRemote } from "../../catalog/placement/remote-replica.ts";
import {
  type ClusterView,
  type FileCondition,
  type FileReplicas,
  type FileState,
  fileConditionOf,
  type HolderId,
  lacksKey,
  type Reachability,
  reachabilityOfHolder,
  remedyOf,
  replicaConditionOf,
  stateOfCondition,
  staysOnRemote,
} from "../../maintenance/health/file-state.ts";
import { currentKeys, type KeyView } from "../../maintenance/health/key-state.ts";
import { currentRemotes } from "../../maintenance/health/remote-state.ts";
import { verifiedAt } from "../../maintenance/scrub-progress.ts";
import type { ScrubProgress } from "../../storage/types.ts";
import type { ServiceOptions } from "../options.ts";
import type { FileHealth, HealthView, ReplicaHealth } from "./types.ts";

type HealthOptions = Pick<ServiceOptions, "replication" | "gossip">;

/** Returns this node's current view of the cluster's nodes. */
export function currentNodes({ replication, gossip }: HealthOptions): ClusterView {
  return {
    members: replication.members(),
    gossipOf: (node) => gossip.of(node),
    // After a catalog restore, a node's replicas are also unknown until its disk has been compared with the catalog.
    isSilent: (node) => gossip.isSilent(node) || gossip.of(node)?.status.isCompared === false,
    remoteOf: (id) => currentRemotes(replication, gossip).find(({ record }) => record.id === id),
    keyOf: (id) => currentKeys(replication, gossip).find((key) => key.id === id),
  };
}

export function currentCondition(options: HealthOptions, file: PlacedFile): FileCondition {
  const nodes = currentNodes(options);
  return fileConditionOf(file, (holder) => reachabilityOfHolder(nodes, holder), nodes.members, keyOfFile(nodes, file));
}

function keyOfFile({ keyOf }: ClusterView, { blob }: PlacedFile): KeyView | undefined {
  const id = clusterKeyIdOf(blob);
  return id === undefined ? undefined : keyOf(id);
}

/** The state of the stored bytes, whether or not anybody can decrypt them. */
export function currentReplicaState(options: HealthOptions, file: FileReplicas): FileState {
  const nodes = currentNodes(options);
  return stateOfCondition(replicaConditionOf(file, (holder) => reachabilityOfHolder(nodes, holder), nodes.members));
}

type PlacedFile = FileReplicas & Pick<FileRecord, "blob" | "createdAt">;

/** Returns the state of a file and of each replica, in holder order. */
export function healthOf(options: HealthOptions, file: PlacedFile): FileHealth {
  return currentHealthView(options).of(file);
}

/** Returns a view for computing the health of many files, which reads each node's state only once. */
export function currentHealthView(options: HealthOptions): HealthView {
  return healthViewOf(currentNodes(options));
}

export function healthViewOf({ members, gossipOf, isSilent, remoteOf, keyOf }: ClusterView): HealthView {
  const ofMembers = (node: NodeId) => (members.some(({ id }) => id === node) ? gossipOf(node) : undefined);
  const nodes: ClusterView = {
    members,
    gossipOf: memoizeById(ofMembers),
    isSilent: memoizeById(isSilent),
    remoteOf: memoizeById(remoteOf),
    keyOf: memoizeById(keyOf),
  };
  const reach = memoizeById((holder: HolderId) => reachabilityOfHolder(nodes, holder));
  let scrubGroups: ScrubGroups | undefined;
  return {
    of: (file) => computeHealth(nodes, reach, file),
    scrubGroupOf(bytes, at, createdAt) {
      scrubGroups ??= new ScrubGroups(members.flatMap(({ id }) => nodes.gossipOf(id)?.status.scrub ?? []));
      return scrubGroups.groupOf(bytes, at, createdAt);
    },
  };
}

function computeHealth(nodes: ClusterView, reach: (holder: HolderId) => Reachability, file: PlacedFile): FileHealth {
  // Read these fields once, because a listed file decodes them on every access.
  const { replicas, cappedFrom, holders, remote, createdAt } = file;
  const { blobId } = file.blob;
  const counted = { replicas, cappedFrom, holders, remote };
  const condition = fileConditionOf(counted, reach, nodes.members, keyOfFile(nodes, file));
  const isOnDemand = condition === "at-risk" && staysOnRemote(counted, nodes);
  const placement = holders.map((holder): ReplicaHealth => {
    const { node } = holder;
    if (holder.state === "missing")
      return { node, state: holder.damaged && !isOnDemand ? "damaged" : "missing", verifiedAt: undefined };
    const since = verifiedAt(nodes.gossipOf(node)?.status.scrub, blobId);
    // A scrub pass that started before the file existed did not verify it.
    const isOlder = since !== undefined && since < createdAt;
    return { node, state: reach(node) === "here" ? "present" : "away", verifiedAt: isOlder ? undefined : since };
  });
  if (remote !== undefined) placement.push(remoteHealth(nodes, reach(remote.id), remote));
  const remedy = remedyOf(counted, condition, nodes);
  return {
    state: stateOfCondition(condition),
    ...(condition === "colocated" && { isColocated: true }),
    ...(lacksKey(condition) && { isUndecryptable: true }),
    ...(isOnDemand && { isOnDemand }),
    remedy,
    placement,
  };
}

function remoteHealth(nodes: ClusterView, reachability: Reachability, replica: RemoteReplica): ReplicaHealth {
  const name = nodes.remoteOf(replica.id)?.record.name ?? `remote-${replica.id}`;
  const holder = {
    node: name,
    isRemote: true,
    ...(replica.isBackup && { isBackup: replica.isBackup }),
    verifiedAt: undefined,
  } as const;
  if (isDamagedOnRemote(replica) || reachability === "gone") return { ...holder, state: "damaged" };
  if (replica.state === "missing") return { ...holder, state: "missing" };
  return { ...holder, state: reachability === "here" ? "present" : "away" };
}

function memoizeById<Id, T>(compute: (id: Id) => T): (id: Id) => T {
  const cache = new Map<Id, T>();
  return (id) => {
    if (!cache.has(id)) cache.set(id, compute(id));
    return cache.get(id) as T;
  };
}

// Groups files that have the same last-scrubbed times on all nodes, so that a listing can share one health result among
// files with the same group and holders.

/**
 * `verifiedAt` depends only on how the blob id compares with each node's scrub cursor, and how the creation time
 * compares with the start of each scrub pass. Files that fall between the same cursors and start times therefore get
 * the same result.
 */
class ScrubGroups {
  readonly #cursors: readonly Buffer[];
  readonly #startTimes: readonly WallMs[];

  constructor(progress: readonly ScrubProgress[]) {
    this.#cursors = progress.flatMap(({ cursor }) => (cursor === undefined ? [] : [uuidToBytes(cursor)]));
    this.#startTimes = progress.flatMap(({ roundStartedAt, previousRoundStartedAt: previous }) =>
      previous === undefined ? [roundStartedAt] : [roundStartedAt, previous],
    );
  }

  /** Returns the file's group number. `blobIdAt` is the offset of the blob id in `bytes`. */
  groupOf(bytes: Uint8Array, blobIdAt: number, createdAt: WallMs): number {
    let passed = 0;
    for (const cursor of this.#cursors) if (isLess(cursor, bytes, blobIdAt)) passed += 1;
    let started = 0;
    for (const startTime of this.#startTimes) if (startTime < createdAt) started += 1;
    return passed * (this.#startTimes.length + 1) + started;
  }
}

function isLess(id: Uint8Array, bytes: Uint8Array, from: number): boolean {
  for (let at = 0; at < uuidSizeBytes; at += 1) {
    const difference = (id[at] ?? 0) - (bytes[from + at] ?? 0);
    if (difference !== 0) return difference < 0;
  }
  return false;
}
