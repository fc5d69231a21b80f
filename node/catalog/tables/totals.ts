/**
 * Arithmetic for the catalog's running totals of files, bytes and replicas: for the cluster, and for each node, client
 * and bucket. The totals are updated with every change, so reading them needs no scan. A node's totals count
 * the bytes on its disk; all others count files by their plain size.
 */

import type { ClientId, NodeId } from "../../base/ids.ts";
import { isFolderMarker, isHidden } from "../model/names.ts";
import { sizeOf } from "../model/seal.ts";
import type {
  CatalogTotals,
  ClientTotals,
  FileRecord,
  FileTotals,
  Mutable,
  NodeTotals,
  NoncurrentTotals,
  Replica,
} from "../model/types.ts";
import { countedReplica, hasRemoteReplica, hasReplica, isDamagedOnRemote } from "../placement/remote-replica.ts";
import {
  type BucketTotals,
  bucketOfFile,
  type FileCount,
  type FileKind,
  isBookkeeping,
  kindOf,
} from "./bucket-totals.ts";
import { FolderEntriesDelta } from "./folder-entries.ts";

export const noFileTotals: FileTotals = {
  files: 0,
  bytes: 0,
  wanted: 0,
  present: 0,
  missing: 0,
  damaged: 0,
  unplaced: 0,
  short: 0,
  single: 0,
  none: 0,
  surplus: 0,
};
export const noClientTotals: ClientTotals = { files: 0, bytes: 0, replicaBytes: 0 };
const noNoncurrentTotals: NoncurrentTotals = { files: 0, bytes: 0 };
export const noNodeTotals: NodeTotals = { present: 0, missing: 0, pendingDeletion: 0, bytes: 0, missingBytes: 0 };
export const noTotals: CatalogTotals = { ...noFileTotals, nodes: new Map() };

type BucketSums = Record<FileKind, Mutable<FileCount>> & Mutable<Omit<BucketTotals, FileKind>>;

/** Accumulates changes to the catalog's totals and the clients' counters. The changes may be negative. */
export class TotalsDelta {
  files: FileTotals = noFileTotals;
  noncurrent: NoncurrentTotals = noNoncurrentTotals;
  /** Indexed like `CatalogTotals.capped`, with holes. */
  readonly capped: number[] = [];
  readonly nodes = new Map<NodeId, Mutable<NodeTotals>>();
  readonly clients = new Map<ClientId, ClientTotals>();
  readonly buckets = new Map<ClientId, Map<string, BucketSums>>();
  readonly folders = new Map<ClientId, FolderEntriesDelta>();

  countFile(record: FileRecord | undefined, sign: 1 | -1): void {
    if (record === undefined) return;
    const { clientId } = record;
    this.files = addFileTotals(this.files, totalsOf(record), sign);
    if (record.ended !== undefined)
      this.noncurrent = addNoncurrent(this.noncurrent, { files: 1, bytes: sizeOf(record) }, sign);
    if (record.cappedFrom !== undefined) {
      const nodes = record.replicas - Number(hasRemoteReplica(record));
      this.capped[nodes] = (this.capped[nodes] ?? 0) + sign;
    }
    this.clients.set(clientId, addToClient(this.clients.get(clientId), clientTotalsOf(record), sign));
  }

  /** Counts a file in the rows that exist from level 6 on: its bucket's totals, and its folder's entries. */
  countInFolders(record: FileRecord, sign: 1 | -1): void {
    this.#countInBucket(record, sign);
    if (isHidden(record.name)) return;
    let folders = this.folders.get(record.clientId);
    if (folders === undefined) this.folders.set(record.clientId, (folders = new FolderEntriesDelta()));
    folders.countFile(record.name, sign);
  }

  #countInBucket(record: FileRecord, sign: 1 | -1): void {
    if (isBookkeeping(record)) return;
    const sums = this.bucketSumsOf(record.clientId, bucketOfFile(record));
    const kind = kindOf(record);
    const bytes = sizeOf(record);
    sums[kind].files += sign;
    sums[kind].bytes += sign * bytes;
    if (kind !== "current") return;
    sums.replicaBytes += sign * bytes * record.replicas;
    if (isFolderMarker(record.name, bytes)) sums.folderMarkers += sign;
  }

  bucketSumsOf(clientId: ClientId, bucket: string): BucketSums {
    const known = this.buckets.get(clientId)?.get(bucket);
    if (known !== undefined) return known;
    const none = () => ({ files: 0, bytes: 0 });
    const sums = {
      current: none(),
      versions: none(),
      trash: none(),
      uploads: none(),
      replicaBytes: 0,
      folderMarkers: 0,
    };
    this.buckets.set(clientId, (this.buckets.get(clientId) ?? new Map<string, BucketSums>()).set(bucket, sums));
    return sums;
  }

  countReplica(replica: Replica | undefined, sign: 1 | -1): void {
    if (replica === undefined) return;
    const { node, state, blob } = replica;
    const sums = this.#sumsOf(node);
    sums[state] += sign;
    if (state === "present") sums.bytes += sign * blob.sizeBytes;
    if (state === "missing") sums.missingBytes += sign * blob.sizeBytes;
  }

  #sumsOf(node: NodeId): Mutable<NodeTotals> {
    const known = this.nodes.get(node);
    if (known !== undefined) return known;
    const sums = { ...noNodeTotals };
    this.nodes.set(node, sums);
    return sums;
  }
}

/**
 * One file's contribution to the totals. `wanted` is its replica count, `present` and `missing` count its holders, and
 * `unplaced` is the remainder. A replica that awaits its upload is missing only if no node stands in for it.
 */
export function totalsOf(record: FileRecord): FileTotals {
  const { replicas, holders } = record;
  const remote = countedReplica(record);
  const onRemote = remote?.state === "present" ? 1 : 0;
  const awaited = remote?.state === "missing" && holders.length < replicas ? remote : undefined;
  const placed = holders.length + onRemote + (awaited === undefined ? 0 : 1);
  const present = holders.reduce((count, { state }) => (state === "present" ? count + 1 : count), onRemote);
  const damaged = holders.filter((holder) => holder.state === "missing" && holder.damaged).length;
  return {
    files: 1,
    bytes: sizeOf(record),
    wanted: replicas,
    present,
    missing: placed - present,
    damaged: awaited !== undefined && isDamagedOnRemote(awaited) ? damaged + 1 : damaged,
    unplaced: Math.max(0, replicas - placed),
    short: present < replicas ? 1 : 0,
    single: present === 1 && replicas > 1 ? 1 : 0,
    none: present === 0 && !hasReplica(record) ? 1 : 0,
    surplus: Math.max(0, present - replicas),
  };
}

export function addFileTotals(totals: FileTotals, change: FileTotals, sign: 1 | -1): FileTotals {
  return {
    files: totals.files + sign * change.files,
    bytes: totals.bytes + sign * change.bytes,
    wanted: totals.wanted + sign * change.wanted,
    present: totals.present + sign * change.present,
    missing: totals.missing + sign * change.missing,
    damaged: totals.damaged + sign * change.damaged,
    unplaced: totals.unplaced + sign * change.unplaced,
    short: totals.short + sign * change.short,
    single: totals.single + sign * change.single,
    none: totals.none + sign * change.none,
    surplus: totals.surplus + sign * change.surplus,
  };
}

/** Adds `changes` to the totals of each node, and drops nodes that have no replicas and no tasks. */
export function addNodeTotals(
  totals: CatalogTotals["nodes"],
  changes: CatalogTotals["nodes"],
): ReadonlyMap<NodeId, NodeTotals> {
  if (changes.size === 0) return totals;
  const sums = new Map(totals);
  for (const [node, change] of changes) {
    const sum = addToNode(sums.get(node), change, 1);
    if (sum.present === 0 && sum.missing === 0 && sum.pendingDeletion === 0) sums.delete(node);
    else sums.set(node, sum);
  }
  return sums;
}

function addToNode(totals: NodeTotals = noNodeTotals, change: NodeTotals, sign: 1 | -1): NodeTotals {
  return {
    present: totals.present + sign * change.present,
    missing: totals.missing + sign * change.missing,
    pendingDeletion: totals.pendingDeletion + sign * change.pendingDeletion,
    bytes: totals.bytes + sign * change.bytes,
    missingBytes: totals.missingBytes + sign * change.missingBytes,
  };
}

/** One file's contribution to its client's counters. */
export function clientTotalsOf({ blob, replicas, ended, s3Version, namedAt }: FileRecord): ClientTotals {
  const bytes = sizeOf({ blob });
  if (ended === undefined) return { files: 1, bytes, replicaBytes: bytes * replicas };
  // Level 3 has no `versionBytes` counter, so a version is counted only once the migration has set its `namedAt`.
  const isCounted = namedAt !== undefined && (s3Version === "own" || s3Version === "null");
  return { ...noClientTotals, noncurrent: { files: 1, bytes }, ...(isCounted && { versionBytes: bytes }) };
}

/** Adds noncurrent totals. An empty sum is omitted, as in the client's row. */
function noncurrentSum(
  totals: NoncurrentTotals | undefined,
  change: NoncurrentTotals | undefined,
  sign: 1 | -1,
): Pick<ClientTotals, "noncurrent"> {
  if (totals === undefined && change === undefined) return {};
  const { files, bytes } = addNoncurrent(totals ?? noNoncurrentTotals, change ?? noNoncurrentTotals, sign);
  return files === 0 && bytes === 0 ? { noncurrent: undefined } : { noncurrent: { files, bytes } };
}

function addNoncurrent(totals: NoncurrentTotals, change: NoncurrentTotals, sign: 1 | -1): NoncurrentTotals {
  return { files: totals.files + sign * change.files, bytes: totals.bytes + sign * change.bytes };
}

/** The number and size of files, excluding noncurrent versions. */
export function currentFileTotals({
  files,
  bytes,
  noncurrent = noNoncurrentTotals,
}: CatalogTotals): Pick<FileTotals, "files" | "bytes"> {
  return { files: files - noncurrent.files, bytes: bytes - noncurrent.bytes };
}

/** The cluster's noncurrent totals after a change; omitted if there are no noncurrent versions. */
export function noncurrentAfter(
  before: NoncurrentTotals = noNoncurrentTotals,
  change: NoncurrentTotals,
): Pick<CatalogTotals, "noncurrent"> {
  const { files, bytes } = addNoncurrent(before, change, 1);
  return files > 0 ? { noncurrent: { files, bytes: Math.max(0, bytes) } } : {};
}

/** The cluster's counts of capped files after a change; omitted if there are no such files. */
export function cappedAfter(before: readonly number[] = [], change: readonly number[]): Pick<CatalogTotals, "capped"> {
  const length = Math.max(before.length, change.length);
  const capped = Array.from({ length }, (_, replicas) => (before[replicas] ?? 0) + (change[replicas] ?? 0));
  // Trimmed, so that the meta row does not depend on how the entries were split into batches.
  while (capped.at(-1) === 0) capped.pop();
  return capped.length > 0 ? { capped } : {};
}

export function addToClient(totals: ClientTotals = noClientTotals, change: ClientTotals, sign: 1 | -1): ClientTotals {
  const sum = {
    files: totals.files + sign * change.files,
    bytes: totals.bytes + sign * change.bytes,
    replicaBytes: totals.replicaBytes + sign * change.replicaBytes,
  };
  if ((totals.noncurrent ?? change.noncurrent ?? totals.versionBytes ?? change.versionBytes) === undefined) return sum;
  return {
    ...sum,
    ...noncurrentSum(totals.noncurrent, change.noncurrent, sign),
    ...((totals.versionBytes ?? change.versionBytes) !== undefined && {
      versionBytes: (totals.versionBytes ?? 0) + sign * (change.versionBytes ?? 0) || undefined,
    }),
  };
}
