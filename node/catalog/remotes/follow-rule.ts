/**
 * Brings a file's replica on a remote into line with its folder's rule, and its count and holders into line with that
 * replica. A replica that has a location is never dropped here: it is marked as leaving until `mayRelease` holds.
 */

import { hash } from "node:crypto";
import type { NodeId, ReplicaCount } from "../../base/ids.ts";
import { rulesOf } from "../folders/read-folders.ts";
import type { StoredReplicaCount } from "../model/file-metadata.ts";
import { hasFeature } from "../model/level.ts";
import { isLocked, lockedUntil } from "../model/locks.ts";
import { originalName } from "../model/names.ts";
import type { RemoteReplica, RemoteTarget } from "../model/remote-types.ts";
import type { CatalogView, ClusterState, FileRecord, WallMs } from "../model/types.ts";
import { countSettled, growHolders, presentNodes, trimHolders, withoutMoves } from "../placement/holders.ts";
import { placementMembers, storingMembers } from "../placement/members.ts";
import { rankAdditional } from "../placement/rank-nodes.ts";
import {
  countedReplica,
  hasRemoteReplica,
  isDamagedOnRemote,
  nodeReplicaCount,
  targetOf,
} from "../placement/remote-replica.ts";
import { dueReplicaCount, maxDefaultCount } from "../placement/replica-count.ts";
import { readMembers } from "../tables/read-rows.ts";
import type { Rules } from "../tables/rules.ts";
import { exemptLocked, type RuledVersion } from "./opt-outs.ts";
import { readRemote, uploadTarget } from "./read-remotes.ts";

/** The rules that decide a version's remote. Those of a noncurrent version are the rules of the name that it had. */
export function rulesOfVersion(view: CatalogView, file: RuledVersion): Rules {
  const { clientId, name } = file;
  return exemptLocked(view, file, rulesOf(view, { clientId, name: originalName(name) ?? name }));
}

/** What becomes of `replica` under these rules. Returns `replica` itself if it agrees with them. */
export function replicaByRule(
  view: CatalogView,
  replica: RemoteReplica | undefined,
  rules: Pick<Rules, "remote">,
): RemoteReplica | undefined {
  const wanted = uploadTarget(view, rules);
  if (replica === undefined) return toUpload(wanted);
  const { id, state, location } = replica;
  if (id === wanted?.id && state !== "leaving") return replica;
  if (location === undefined || readRemote(view, id)?.state === "lost") return toUpload(wanted);
  const damaged = isDamagedOnRemote(replica);
  if (id === wanted?.id)
    return damaged ? { ...wanted, state: "missing", damaged, location } : { ...wanted, state: "present", location };
  return state === "leaving"
    ? replica
    : { ...targetOf(replica), state: "leaving", location, ...(damaged && { damaged }) };
}

function toUpload(target: RemoteTarget | undefined): RemoteReplica | undefined {
  return target && { ...target, state: "missing", damaged: false };
}

/** The file with the replica that these rules call for. Returns `file` itself if it has that one. */
export function followRemoteRule(
  draft: CatalogView & { readonly cluster: ClusterState },
  file: FileRecord,
  rules: Pick<Rules, "remote">,
): FileRecord {
  const remote = replicaByRule(draft, file.remote, rules);
  return remote === file.remote ? file : withRemoteReplica(file, remote, draft.cluster);
}

/** The edited version, in or out of the backup if the edit has changed its lock. */
export function followLock(
  draft: CatalogView & { readonly cluster: ClusterState },
  before: FileRecord,
  edited: FileRecord,
): FileRecord {
  if (lockedUntil(before) === lockedUntil(edited) || !hasFeature(draft.cluster.level, "optOuts")) return edited;
  return followRemoteRule(draft, edited, rulesOfVersion(draft, edited));
}

/**
 * The file with another remote replica, and optionally another count. Both change in one step, because a step in
 * between could drop a replica on a node that the result needs.
 */
export function withRemoteReplica(
  file: FileRecord,
  remote: RemoteReplica | undefined,
  cluster: ClusterState,
  { count = file, ranking }: { readonly count?: StoredReplicaCount; readonly ranking?: readonly NodeId[] } = {},
): FileRecord {
  const { remote: _, cappedFrom: __, ...kept } = file;
  const [before, after] = [countedReplica(file), countedReplica({ remote })];
  const changed = { ...kept, ...countWith(file, count, after, cluster), ...(remote && { remote }) };
  const wanted = nodeReplicaCount(changed);
  if (wanted === nodeReplicaCount(file)) return changed;
  const trimmed = trimHolders(withoutMoves(file.holders), wanted, cluster, ranking);
  const isRepair = before?.state === "present" && (after === undefined || isDamagedOnRemote(after));
  const holders = growHolders(trimmed, wanted, {
    ranking:
      before === undefined && ranking !== undefined ? ranking : [...(ranking ?? []), ...rankByBlob(file, cluster)],
    members: cluster.members,
    lane: isRepair ? "repair" : "change",
  });
  return { ...changed, holders };
}

/** A default count that is capped by the number of nodes gains a place with a remote, and loses it with the remote. */
function countWith(
  file: FileRecord,
  { replicas, cappedFrom, hasDefaultCount }: StoredReplicaCount,
  remote: RemoteReplica | undefined,
  { members }: ClusterState,
): Pick<FileRecord, "replicas" | "cappedFrom"> {
  const wanted = cappedFrom ?? replicas;
  const losesPlace = countedReplica(file) !== undefined && remote === undefined && hasDefaultCount === true;
  const due =
    losesPlace && replicas === maxDefaultCount(members) + 1
      ? ((replicas - 1) as ReplicaCount)
      : !hasRemoteReplica({ remote })
        ? replicas
        : dueReplicaCount({ replicas, cappedFrom, remote }, members);
  return wanted > due ? { replicas: due, cappedFrom: wanted } : { replicas: due };
}

/** Spreads the files over the nodes when the command has no ranking. The placement scan corrects for full disks. */
function rankByBlob({ blob, holders }: FileRecord, { members }: ClusterState): readonly NodeId[] {
  const holding = presentNodes(holders);
  const scored = placementMembers(members)
    .filter(({ id }) => !holding.includes(id))
    .map(({ id }) => ({ id, score: hash("sha256", `${blob.blobId}\0${id}`) }))
    .sort((one, other) => (one.score < other.score ? -1 : 1));
  return rankAdditional(
    members,
    scored.map(({ id }) => id),
    holding,
  );
}

/**
 * Whether a leaving replica may be given up, because the nodes have as many replicas as the file should have, or one
 * each. A locked version loses a replica that no node can take over only if the operator removes the remote.
 */
export function mayRelease(view: CatalogView, file: FileRecord, at: WallMs): boolean {
  if (file.remote?.state !== "leaving") return false;
  const members = readMembers(view);
  const settled = countSettled(file.holders, members);
  if (settled >= file.replicas) return true;
  if (settled === 0 || settled < storingMembers(members).length) return false;
  return !isLocked(file, at) || readRemote(view, file.remote.id)?.state !== "active";
}
