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
import { layoutOf } from "../../node/storage/disk/layout.ts";
import { damage } from "./disk-faults.ts";
import { flattenLinked, headerBytes, isIntact, parseHeader, type ReplicaHeader } from "./encoded-replica.ts";
import { blobsIn, isRemoved, type RemovedBlob, removedIn } from "./segment-records.ts";

// The one place in the tests that knows how replicas lie in a data directory, be its node up or down:
//
//   segments/<number>                           small ones, many to a file (segment-records.ts)
//   segment-index/                              which of those were removed
//   blobs/<first two digits of the id>/<id>     a file for each of the others
//   blobs/<the same>/<id>.links/                the bytes of one that was uploaded in parts
//
// What counts is what lies on the disk: the store is not asked.

const flushBytes = 1 << 20;
const maxCopyAttempts = 20;

/** The bytes of a file that one replica takes: header, plain bytes, checksums. */
export interface ReplicaLocation {
  readonly path: string;
  readonly offsetBytes: number;
  readonly lengthBytes: number;
}

/** One visible replica, unread. */
export interface LocatedReplica {
  readonly blobId: BlobId;
  readonly location: ReplicaLocation;
}

/** One visible replica; what its header says, and whether all of it is as it was written. */
export interface ReplicaOnDisk extends LocatedReplica {
  readonly sha256: string;
  readonly sizeBytes: number;
  readonly intact: boolean;
}

/** Where each visible replica of a node lies. Those that go away meanwhile are left out. */
export function locateReplicas(dataDir: string): Promise<readonly LocatedReplica[]> {
  return retryAcrossCompactions(dataDir, () => locateReplicasOnce(dataDir));
}

/**
 * Looks again until no segment has gone meanwhile: its replicas would be missed, and removed ones would be back, as the index forgets
 * them with their segment. A node rewrites its last segment after each start.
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

/** Which of them were removed, from a copy of the index: the node may be using it. */
async function removedFrom(dataDir: string): Promise<ReadonlyMap<string, RemovedBlob>> {
  const copy = await mkdtemp(join(tmpdir(), "segment-index-"));
  try {
    for (let tries = 0; tries < maxCopyAttempts; tries += 1) {
      const rows = await rowsOfCopy(layoutOf(dataDir).segmentIndex, copy).catch(() => undefined);
      if (rows === undefined) continue; // LevelDB has put a new file in the place of an old one meanwhile
      const removed = rows.flatMap(([key, value]) => removedIn(key, value) ?? []);
      return new Map(removed.map((each) => [each.blobId, each]));
    }
    return new Map(); // it is damaged: the node makes it anew, and has all of them again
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

/** Where a node's replica of a blob lies. @throws when it has none. */
export async function locateBlob(dataDir: string, blobId: BlobId): Promise<ReplicaLocation> {
  const replica = (await locateReplicas(dataDir)).find((each) => each.blobId === blobId);
  if (replica === undefined) throw new Error(`${dataDir} has no replica of ${blobId}`);
  return replica.location;
}

/** Where a node's replica of bytes with this digest lies. @throws when it has none. */
export async function locateByDigest(dataDir: string, sha256: string): Promise<ReplicaLocation> {
  const replica = (await replicasIn(dataDir)).find((each) => each.sha256 === sha256);
  if (replica === undefined) throw new Error(`${dataDir} has no replica of ${sha256}`);
  return replica.location;
}

/** Every visible replica of a node, read whole. Those without a header, or that go away meanwhile, are left out. */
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

/** One replica, read whole; undefined when it is gone, or has no header. */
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

/** What the visible replicas of a node take. */
export async function replicaBytesIn(dataDir: string): Promise<number> {
  return (await locateReplicas(dataDir)).reduce((sum, { location }) => sum + location.lengthBytes, 0);
}

/** The files that a node's replicas lie in. */
export async function replicaFilesIn(dataDir: string): Promise<readonly string[]> {
  const { blobs, segments } = layoutOf(dataDir);
  return [...(await filesBelow(blobs)), ...(await filesBelow(segments))];
}

/** A replica as it lies there; undefined when it is gone. */
export async function readEncoded({ path, offsetBytes, lengthBytes }: ReplicaLocation): Promise<Buffer | undefined> {
  await using file = await unlessMissing(open(path));
  if (file === undefined) return undefined;
  const { bytesRead, buffer } = await file.read(Buffer.alloc(lengthBytes), 0, lengthBytes, offsetBytes);
  return buffer.subarray(0, bytesRead);
}

/** What the header of a replica says; undefined when it is gone, or has none. */
export async function readHeader({ path, offsetBytes }: ReplicaLocation): Promise<ReplicaHeader | undefined> {
  await using file = await unlessMissing(open(path));
  const header = Buffer.alloc(headerBytes);
  await file?.read(header, 0, headerBytes, offsetBytes);
  return parseHeader(header);
}

/** Lays small replicas into the directory of a node that never ran; they are not synced, and there once `flush` was called. */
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

/** Turns the bits of `mask` in one byte of a replica, counted from the first of its header. */
export function flipReplicaByte({ path, offsetBytes }: ReplicaLocation, at: number, mask = 0xff): void {
  damage(path, offsetBytes + at, mask);
}

/** Whether the file has other replicas, too. */
export function isShared({ path }: ReplicaLocation): boolean {
  return path.includes("/segments/");
}

/** Takes a replica away by hand; fine if it is gone. Of one that shares its file, zeros are left. */
export async function deleteReplica(location: ReplicaLocation): Promise<void> {
  const { path, offsetBytes, lengthBytes } = location;
  if (!isShared(location)) return await rm(path, { force: true });
  await using file = await unlessMissing(open(path, "r+"));
  await file?.write(Buffer.alloc(lengthBytes), 0, lengthBytes, offsetBytes);
}

/** Takes away all replicas of a node by hand; the folders stay, as on a disk that was not mounted they would not. */
export async function deleteReplicaFiles(dataDir: string): Promise<void> {
  for (const path of await replicaFilesIn(dataDir)) await rm(path);
}

/** Takes away all replicas of a node by hand, as on a disk that was not mounted. */
export async function emptyBlobFolders(dataDir: string): Promise<void> {
  const { blobs, segments } = layoutOf(dataDir);
  for (const folder of [blobs, segments])
    for (const name of await readdir(folder)) await rm(join(folder, name), { recursive: true });
}

/** The uploads under way in a data directory, and what they take as yet. */
export function stagesIn(dataDir: string): readonly { readonly name: string; readonly sizeBytes: number }[] {
  const { stage } = layoutOf(dataDir);
  return readdirSync(stage).map((name) => ({
    name,
    sizeBytes: statSync(join(stage, name), { throwIfNoEntry: false })?.size ?? 0,
  }));
}

/** Whether a store keeps what lies at this path open on purpose. It does so with a bounded number. */
export function isKeptOpen(path: string): boolean {
  return /\/(blobs\/[0-9a-f]{2}|segments(\/[0-9]+)?)$/.test(path);
}

async function filesBelow(folder: string): Promise<readonly string[]> {
  const entries = await unlessMissing(readdir(folder, { recursive: true, withFileTypes: true }));
  return (entries ?? []).filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
}

async function unlessMissing<T>(operation: Promise<T>): Promise<T | undefined> {
  try {
    return await operation;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}

/** The files of a node that small replicas share, the oldest first. */
export async function segmentsIn(dataDir: string): Promise<readonly string[]> {
  return [...(await filesBelow(layoutOf(dataDir).segments))].sort();
}

/** The folder of the LevelDB that says where in them each one is. */
export function segmentIndexOf(dataDir: string): string {
  return layoutOf(dataDir).segmentIndex;
}
