/**
 * Finds, reads and damages replicas directly on disk, bypassing the store, whether the node is running or not. This is
 * the only test code that knows their layout:
 *
 *   segments/<number>                           small replicas, many per file (segment-records.ts)
 *   segment-index/                              which of those were removed
 *   blobs/<first two digits of the id>/<id>     one file for each other replica
 *   blobs/<the same>/<id>.links/                the content of a replica that was uploaded in parts
 */

import { randomBytes } from "node:crypto";
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { cp, mkdtemp, open, readdir, readFile, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { Level } from "level";
import type { BlobId } from "../../node/base/ids.ts";
import { type StoredBlob, writeRecord } from "../../node/storage/blobs/blob-format.ts";
import {
  blobRecordBytes,
  encodeSegmentHeader,
  firstRecordAt,
  recordLocation,
} from "../../node/storage/blobs/segments/segment-format.ts";
import { layoutOf, mountMarker } from "../../node/storage/disk/layout.ts";
import { damage } from "./disk-faults.ts";
import { flattenLinked, headerBytes, isIntact, parseHeader, type ReplicaHeader } from "./encoded-replica.ts";
import { blobsIn, isRemoved, type RemovedBlob, removedIn } from "./segment-records.ts";

const flushBytes = 1 << 20;
const maxCopyAttempts = 20;

/** The byte range of one replica in a file: header, content and checksums. */
export interface ReplicaLocation {
  readonly path: string;
  readonly offsetBytes: number;
  readonly lengthBytes: number;
}

/** A visible replica that has not been read. */
export interface LocatedReplica {
  readonly blobId: BlobId;
  readonly location: ReplicaLocation;
}

/** A visible replica, with its header fields and whether it is intact. */
export interface ReplicaOnDisk extends LocatedReplica {
  readonly sha256: string;
  readonly sizeBytes: number;
  readonly intact: boolean;
}

/** Locates each visible replica of a node. Omits those that are deleted during the scan. */
export function locateReplicas(dataDir: string): Promise<readonly LocatedReplica[]> {
  return retryAcrossCompactions(dataDir, () => locateReplicasOnce(dataDir));
}

/**
 * Repeats `read` until no segment disappears during it. Otherwise that segment's replicas would be missed, and removed
 * ones would reappear, because the index forgets them with their segment. A node rewrites its last segment after each
 * start.
 */
async function retryAcrossCompactions<T>(dataDir: string, read: () => Promise<T>): Promise<T> {
  for (;;) {
    const before = await segmentsIn(dataDir);
    const result = await read();
    const after = new Set(await segmentsIn(dataDir));
    if (before.every((path) => after.has(path))) return result;
  }
}

async function locateReplicasOnce(dataDir: string): Promise<readonly LocatedReplica[]> {
  const paths = (await filesBelow(layoutOf(dataDir).blobs)).filter((path) => !path.includes(".links/"));
  const located = paths.map(async (path) => {
    const file = await unlessMissing(stat(path));
    const location = { path, offsetBytes: 0, lengthBytes: file?.size ?? 0 };
    return file === undefined ? [] : [{ blobId: basename(path) as BlobId, location }];
  });
  const small = await smallReplicasIn(dataDir);
  const large = (await Promise.all(located)).flat().filter(({ blobId }) => !small.has(blobId));
  return [...large, ...[...small].map(([blobId, location]) => ({ blobId: blobId as BlobId, location }))];
}

async function smallReplicasIn(dataDir: string): Promise<ReadonlyMap<string, ReplicaLocation>> {
  const segments: { readonly path: string; readonly bytes: Buffer }[] = [];
  for (const path of [...(await filesBelow(layoutOf(dataDir).segments))].sort()) {
    const bytes = await unlessMissing(readFile(path));
    if (bytes !== undefined) segments.push({ path, bytes });
  }
  const removed = await removedFrom(dataDir);
  return new Map([...blobsIn(segments)].filter(([blobId, location]) => !isRemoved(location, removed.get(blobId))));
}

/** Reads the removed blobs from a copy of the index, because the node may have the original open. */
async function removedFrom(dataDir: string): Promise<ReadonlyMap<string, RemovedBlob>> {
  const copy = await mkdtemp(join(tmpdir(), "segment-index-"));
  try {
    for (let tries = 0; tries < maxCopyAttempts; tries += 1) {
      const rows = await rowsOfCopy(layoutOf(dataDir).segmentIndex, copy).catch(() => undefined);
      if (rows === undefined) continue; // LevelDB replaced a file during the copy
      const removed = rows.flatMap(([key, value]) => removedIn(key, value) ?? []);
      return new Map(removed.map((each) => [each.blobId, each]));
    }
    return new Map(); // the index is damaged: the node rebuilds it, and the removed blobs reappear
  } finally {
    await rm(copy, { recursive: true });
  }
}

async function rowsOfCopy(path: string, copy: string): Promise<readonly (readonly [Uint8Array, Uint8Array])[]> {
  const names = await unlessMissing(readdir(path));
  if (names === undefined) return [];
  await rm(copy, { recursive: true });
  await cp(path, copy, { recursive: true });
  const level = new Level<Uint8Array, Uint8Array>(copy, {
    keyEncoding: "view",
    valueEncoding: "view",
    createIfMissing: false,
  });
  await level.open();
  try {
    return await level.iterator({ gte: Buffer.from("b"), lt: Buffer.from("c") }).all();
  } finally {
    await level.close();
  }
}

/** Locates a node's replica of a blob. @throws if it has none. */
export async function locateBlob(dataDir: string, blobId: BlobId): Promise<ReplicaLocation> {
  const replica = (await locateReplicas(dataDir)).find((each) => each.blobId === blobId);
  if (replica === undefined) throw new Error(`${dataDir} has no replica of ${blobId}`);
  return replica.location;
}

/** Locates a node's replica with this digest. @throws if it has none. */
export async function locateByDigest(dataDir: string, sha256: string): Promise<ReplicaLocation> {
  const replica = (await replicasIn(dataDir)).find((each) => each.sha256 === sha256);
  if (replica === undefined) throw new Error(`${dataDir} has no replica of ${sha256}`);
  return replica.location;
}

/** Reads every visible replica of a node. Omits those without a header, and those that are deleted during the scan. */
export function replicasIn(dataDir: string): Promise<ReplicaOnDisk[]> {
  return retryAcrossCompactions(dataDir, async () => {
    const replicas: ReplicaOnDisk[] = [];
    for (const located of await locateReplicasOnce(dataDir)) {
      const replica = await readReplica(located);
      if (replica !== undefined) replicas.push(replica);
    }
    return replicas;
  });
}

/** Reads one replica in full; undefined if it is gone or has no header. */
export async function readReplica({ blobId, location }: LocatedReplica): Promise<ReplicaOnDisk | undefined> {
  const encoded = await readEncoded(location);
  const header = encoded === undefined ? undefined : parseHeader(encoded);
  if (encoded === undefined || header === undefined) return undefined;
  const readExtent = (name: string) => {
    const path = join(`${location.path}.links`, name);
    return existsSync(path) ? readFileSync(path) : undefined;
  };
  return { blobId, location, ...header, intact: isIntact(flattenLinked(encoded, readExtent)) };
}

/** The total size of a node's visible replicas. */
export async function replicaBytesIn(dataDir: string): Promise<number> {
  return (await locateReplicas(dataDir)).reduce((sum, { location }) => sum + location.lengthBytes, 0);
}

/** The files that contain a node's replicas. */
export async function replicaFilesIn(dataDir: string): Promise<readonly string[]> {
  const { blobs, segments } = layoutOf(dataDir);
  return [...(await filesBelow(blobs)), ...(await filesBelow(segments))];
}

/** The raw bytes of a replica; undefined if it is gone. */
export async function readEncoded({ path, offsetBytes, lengthBytes }: ReplicaLocation): Promise<Buffer | undefined> {
  await using file = await unlessMissing(open(path));
  if (file === undefined) return undefined;
  const { bytesRead, buffer } = await file.read(Buffer.alloc(lengthBytes), 0, lengthBytes, offsetBytes);
  return buffer.subarray(0, bytesRead);
}

/** The header of a replica; undefined if the replica is gone or has none. */
export async function readHeader({ path, offsetBytes }: ReplicaLocation): Promise<ReplicaHeader | undefined> {
  await using file = await unlessMissing(open(path));
  const header = Buffer.alloc(headerBytes);
  await file?.read(header, 0, headerBytes, offsetBytes);
  return parseHeader(header);
}

/**
 * Writes small replicas into the directory of a node that has never run. They are complete after `flush`, but not
 * synced.
 */
export class SegmentWriter {
  readonly #path: string;
  readonly #salt = randomBytes(16);
  #end = firstRecordAt;
  #records: Buffer[] = [];
  #recordBytes = 0;

  constructor(dataDir: string) {
    const { segments } = layoutOf(dataDir);
    mkdirSync(segments);
    this.#path = join(segments, "00000001");
    writeFileSync(this.#path, encodeSegmentHeader(1, this.#salt), { mode: 0o600 });
  }

  put(blob: StoredBlob, bytes: Uint8Array): void {
    const record = Buffer.alloc(blobRecordBytes(blob.sizeBytes));
    writeRecord(record, blob, bytes, recordLocation(this.#salt, this.#end));
    this.#end += record.length;
    this.#records.push(record);
    this.#recordBytes += record.length;
    if (this.#recordBytes >= flushBytes) this.flush();
  }

  flush(): void {
    appendFileSync(this.#path, Buffer.concat(this.#records));
    this.#records = [];
    this.#recordBytes = 0;
  }
}

/** Flips the bits of `mask` in one byte of a replica. `at` counts from the start of its header. */
export function flipReplicaByte({ path, offsetBytes }: ReplicaLocation, at: number, mask = 0xff): void {
  damage(path, offsetBytes + at, mask);
}

/** Whether the replica is in a segment, which it shares with others. */
export function isShared({ path }: ReplicaLocation): boolean {
  return path.includes("/segments/");
}

/** Deletes a replica if it exists. A replica in a segment is overwritten with zeros. */
export async function deleteReplica(location: ReplicaLocation): Promise<void> {
  const { path, offsetBytes, lengthBytes } = location;
  if (!isShared(location)) return await rm(path, { force: true });
  await using file = await unlessMissing(open(path, "r+"));
  await file?.write(Buffer.alloc(lengthBytes), 0, lengthBytes, offsetBytes);
}

/** Deletes all replica files of a node, but keeps the folders, unlike an unmounted disk. */
export async function deleteReplicaFiles(dataDir: string): Promise<void> {
  for (const path of await replicaFilesIn(dataDir)) await rm(path);
}

/** Deletes all replicas of a node and their subfolders, as if the disk were not mounted. */
export async function emptyBlobFolders(dataDir: string): Promise<void> {
  const { blobs, segments } = layoutOf(dataDir);
  for (const folder of [blobs, segments])
    for (const name of await readdir(folder)) await rm(join(folder, name), { recursive: true });
}

/** The staging files of the uploads in flight, with their current sizes. */
export function stagesIn(dataDir: string): readonly { readonly name: string; readonly sizeBytes: number }[] {
  const { stage } = layoutOf(dataDir);
  return readdirSync(stage).map((name) => ({
    name,
    sizeBytes: statSync(join(stage, name), { throwIfNoEntry: false })?.size ?? 0,
  }));
}

/** Whether the store keeps this path open on purpose. The number of such paths is bounded. */
export function isKeptOpen(path: string): boolean {
  return /\/(blobs\/[0-9a-f]{2}|segments(\/[0-9]+)?)$/.test(path);
}

async function filesBelow(folder: string): Promise<readonly string[]> {
  const entries = await unlessMissing(readdir(folder, { recursive: true, withFileTypes: true }));
  return (entries ?? [])
    .filter((entry) => entry.isFile() && basename(entry.parentPath) !== mountMarker)
    .map((entry) => join(entry.parentPath, entry.name));
}

async function unlessMissing<T>(operation: Promise<T>): Promise<T | undefined> {
  try {
    return await operation;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}

/** A node's segment files, oldest first. */
export async function segmentsIn(dataDir: string): Promise<readonly string[]> {
  return [...(await filesBelow(layoutOf(dataDir).segments))].sort();
}

/** The folder of the LevelDB that indexes the segments. */
export function segmentIndexOf(dataDir: string): string {
  return layoutOf(dataDir).segmentIndex;
}
