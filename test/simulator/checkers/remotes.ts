/** Checks the remote replicas that the catalog lists, and each deletion on a remote, against what the buckets hold. */

import type { BlobId, NodeId } from "../../../node/base/ids.ts";
import { decodeProposal } from "../../../node/catalog/commands/proposal-codec.ts";
import type { ObjectId, RemoteBackup, RemoteRecord } from "../../../node/catalog/model/remote-types.ts";
import type { CatalogView, FileRecord, MemberRecord } from "../../../node/catalog/model/types.ts";
import { rulesOfVersion } from "../../../node/catalog/remotes/follow-rule.ts";
import { readObject, readRemotes, uploadTarget } from "../../../node/catalog/remotes/read-remotes.ts";
import { readFileByBlob, readMembers } from "../../../node/catalog/tables/read-rows.ts";
import type { Entry } from "../../../node/raft/types.ts";
import { sealedSize } from "../../../node/remote/format/sealed-blob.ts";
import { backupsPrefix, dataKey, dataPrefix } from "../../../node/remote/layout.ts";
import type { ByteSpan } from "../../../node/remote/types.ts";
import type { Coverage } from "../coverage.ts";
import type { SimulatedBucket } from "../remote/simulated-bucket.ts";
import { ObjectSpans } from "./object-spans.ts";
import { RemotePrivacy } from "./remote-privacy.ts";
import { assertCheck, Violation } from "./violation.ts";

/** The sealed bytes of one blob in a bucket. */
export interface RemoteCopy extends ByteSpan {
  readonly bucket: SimulatedBucket;
  readonly key: string;
}

interface Surroundings {
  readonly coverage: Coverage;
  readonly buckets: readonly SimulatedBucket[];
  /** The nodes that have an intact copy. */
  holdersOf(blobId: BlobId): readonly NodeId[];
  /** Whether a disk may have been lost after it gave its proof. */
  mayLoseFiles(): boolean;
}

/** Follows files by their blobs, so that it covers moved files and noncurrent versions. */
export class RemoteChecks {
  readonly privacy = new RemotePrivacy();
  readonly spans = new ObjectSpans();
  /** The remotes and members in the newest catalog. */
  records: readonly RemoteRecord[] = [];
  members: readonly MemberRecord[] = [];
  readonly #world: Surroundings;
  readonly #files = new Map<BlobId, { readonly record: FileRecord; readonly copy: RemoteCopy | undefined }>();
  /** For each object, the first and the last log index at which a file was seen to refer to it. */
  readonly #referenced = new Map<string, { readonly from: number; readonly to: number }>();
  /** The files whose remote replica is not the one that their rules ask for. */
  readonly #unsettled = new Set<BlobId>();
  /** The blob of each unfinished upload that the catalog knows, by its key. */
  readonly #uploads = new Map<string, BlobId>();
  #adopted: readonly BlobId[] = [];
  #copiedWith = new Set<string>();
  #checkedIndex = 0;
  /** False while no catalog could be read. */
  #isCurrent = true;

  constructor(world: Surroundings) {
    this.#world = world;
  }

  /** Follows files whose deposits it has not seen, such as those of a restored cluster. Their objects may have been damaged since the backup. */
  adopt(files: readonly FileRecord[]): void {
    this.#adopted = [...this.#adopted, ...files.map(({ blob }) => blob.blobId)];
  }

  /** The log of a copy may end with the record of an upload, whose object the original deletes before the copy starts. */
  noteCopied(): void {
    this.#copiedWith = new Set(this.#world.buckets.flatMap(({ memory }) => [...memory.objects.keys()]));
  }

  fileOf(blobId: BlobId): FileRecord | undefined {
    return this.#isCurrent ? this.#files.get(blobId)?.record : undefined;
  }

  /** All files and versions in the newest catalog. */
  files(): readonly FileRecord[] {
    return this.#isCurrent ? [...this.#files.values()].map(({ record }) => record) : [];
  }

  /** The files that wait for an upload or a release, and whose bytes exist. */
  unsettledFiles(): readonly FileRecord[] {
    const exists = (blobId: BlobId) => this.hasIntactCopy(blobId) || this.#world.holdersOf(blobId).length > 0;
    return this.files().filter(({ blob }) => this.#unsettled.has(blob.blobId) && exists(blob.blobId));
  }

  isAdded(name: string): boolean {
    return this.records.some((record) => record.name === name);
  }

  /** The copy that the file's record points to, intact or not. */
  copyOf(blobId: BlobId): RemoteCopy | undefined {
    return this.#files.get(blobId)?.copy;
  }

  hasIntactCopy(blobId: BlobId): boolean {
    return isIntact(this.copyOf(blobId));
  }

  /** The files whose records point into the object. */
  filesIn(key: string): readonly FileRecord[] {
    return this.files().filter(({ blob }) => this.copyOf(blob.blobId)?.key === key);
  }

  /** Whether it is the upload of a file whose bytes are on no disk. The cluster keeps it, because a disk may return. */
  awaitsLostBytes(key: string): boolean {
    const blobId = this.#uploads.get(key);
    return blobId !== undefined && this.#unsettled.has(blobId) && this.#world.holdersOf(blobId).length === 0;
  }

  onApplied(index: number, committed: readonly (Entry | undefined)[], catalog: CatalogView | undefined): void {
    if (index <= this.#checkedIndex || this.#world.buckets.length === 0) return;
    this.#isCurrent = catalog !== undefined;
    if (catalog === undefined) return;
    this.records = readRemotes(catalog);
    this.members = readMembers(catalog);
    for (const bucket of this.#world.buckets)
      bucket.wasDrained ||= this.records.some((record) => record.bucket === bucket.name && record.state !== "active");
    this.#noteUploads(catalog);
    this.#unsettled.clear();
    for (const blobId of this.#adopted) {
      const record = readFileByBlob(catalog, blobId);
      if (record !== undefined) this.#files.set(blobId, { record, copy: this.#locate(record) });
      // The log of a restored cluster starts at a much higher index.
      this.#checkedIndex = index;
    }
    this.#adopted = [];
    const blobIds = new Set(this.#files.keys());
    // The catalog shows only the end of a batch, so a file may have left its object at any entry up to there.
    for (const { copy } of this.#files.values()) if (copy !== undefined) this.spans.noteUsed(copy.key, index - 1);
    for (let at = this.#checkedIndex + 1; at <= Math.min(index, committed.length - 1); at++) {
      const entry = committed[at];
      const command = entry?.kind === "command" ? decodeProposal(entry.data).command : undefined;
      if (command !== undefined) this.spans.onCommitted(command, at, index);
      const isNewBlob = command?.type === "deposit" || command?.type === "encrypt-blob";
      if (isNewBlob && command.blobId !== undefined) blobIds.add(command.blobId);
    }
    this.#checkedIndex = index;
    for (const blobId of blobIds) {
      const record = readFileByBlob(catalog, blobId);
      if (record === undefined) this.#files.delete(blobId);
      else this.#update(record, index);
      if (record !== undefined && !followsRule(catalog, record)) this.#unsettled.add(blobId);
    }
  }

  /** Whether a file pointed into the object at a time at which the backup's snapshot may have been taken. */
  mayList({ index, finishedAtIndex }: RemoteBackup, key: string): boolean {
    const { from = 0, to = -1 } = this.#referenced.get(key) ?? {};
    return from < (finishedAtIndex ?? Number.POSITIVE_INFINITY) && index <= to;
  }

  /** An object must stay while it has the last intact copy of a file, or a retained backup needs it. */
  beforeDelete(bucket: SimulatedBucket, key: string): void {
    // No record points into a mirror. `mirrors/mirror-checks.ts` checks what goes there.
    if (this.records.some(({ mirrors = [] }) => mirrors.some((each) => each.bucket === bucket.name))) return;
    // Only a deletion by the other cluster excuses a record without its object.
    if (bucket.memory.objects.has(key)) this.#copiedWith.delete(key);
    if (!this.#isCurrent || !bucket.memory.objects.has(key)) return;
    const [file] = this.filesIn(key);
    if (file !== undefined) {
      const { name, blob } = file;
      const isLast = this.hasIntactCopy(blob.blobId) && this.#world.holdersOf(blob.blobId).length === 0;
      throw new Violation(isLast ? "LastCopy" : "RemoteObjectsStay", `${key} is deleted, but ${name} points to it`);
    }
    // The removal of a remote does not wait for the backups on other remotes.
    for (const { name, backups } of this.records.filter(
      (record) => record.bucket === bucket.name || !bucket.wasDrained,
    ))
      for (const backup of backups)
        assertCheck("BackupsComplete", !this.mayList(backup, key), () => {
          return `${key} is deleted although the backup of index ${backup.index} on ${name} needs it`;
        });
    const record = this.records.find((each) => each.bucket === bucket.name && each.state === "active");
    const newest = record?.backups.findLast(({ sizeBytes }) => sizeBytes !== undefined);
    assertCheck(
      "BackupsComplete",
      bucket.wasDrained || key !== `${backupsPrefix}${newest?.id}`,
      () => `${key}, the newest backup, is deleted`,
    );
    if (this.#referenced.has(key)) this.#world.coverage.count("remote objects collected");
  }

  #noteUploads(catalog: CatalogView): void {
    for (const { id, bucket } of this.records)
      for (const { key } of this.#world.buckets.find(({ name }) => name === bucket)?.memory.uploads.values() ?? []) {
        const object = key.startsWith(dataPrefix) && readObject(catalog, id, key.slice(dataPrefix.length) as ObjectId);
        if (object && object.blobId !== undefined) this.#uploads.set(key, object.blobId);
      }
  }

  #update(record: FileRecord, index: number): void {
    const { name, blob } = record;
    const before = this.#files.get(blob.blobId);
    const copy = this.#locate(record);
    this.#files.set(blob.blobId, { record, copy });
    if (before?.record.name !== name) this.privacy.addFile(record);
    if (copy !== undefined)
      this.#referenced.set(copy.key, { from: this.#referenced.get(copy.key)?.from ?? index, to: index });
    if (before !== undefined) this.#count(before.record, record);
    if (copy?.key === before?.copy?.key) return;
    const isDeletedSinceCopy =
      copy !== undefined && this.#copiedWith.has(copy.key) && !copy.bucket.memory.objects.has(copy.key);
    assertCheck("OnlyVerifiedObjects", copy === undefined || isIntact(copy) || isDeletedSinceCopy, () => {
      return `the record of ${name} points to ${copy?.key} at ${copy?.offset}, where blob ${blob.blobId} is not intact`;
    });
    if (copy !== undefined)
      this.#world.coverage.count(before?.copy === undefined ? "remote replicas made" : "remote replicas rewritten");
    // Once the record forgets a location, nothing keeps the object.
    else if (isIntact(before?.copy) && !this.#world.mayLoseFiles())
      assertCheck("LastCopy", this.#world.holdersOf(blob.blobId).length > 0, () => {
        return `the record of ${name} gives up ${before?.copy?.key}, which has the last intact copy of ${blob.blobId}`;
      });
  }

  #count(before: FileRecord, after: FileRecord): void {
    const { coverage } = this.#world;
    if (before.holders.length > 0 && after.holders.length === 0) coverage.count("files made cold");
    if (before.holders.length === 0 && after.holders.length > 0) coverage.count("cold files brought back");
    if (before.remote?.state === "present" && after.remote?.state === "missing") coverage.count("remote replicas lost");
    if (before.remote?.state === "leaving" && after.remote === undefined) coverage.count("remote replicas released");
  }

  #locate({ remote, blob }: FileRecord): RemoteCopy | undefined {
    const name = this.records.find(({ id }) => id === remote?.id)?.bucket;
    const bucket = this.#world.buckets.find((each) => each.name === name);
    if (remote?.location === undefined || bucket === undefined) return undefined;
    const { objectId, offset } = remote.location;
    return { bucket, key: dataKey(objectId), offset, length: sealedSize(blob.sizeBytes) };
  }
}

function followsRule(catalog: CatalogView, file: FileRecord): boolean {
  const wanted = uploadTarget(catalog, rulesOfVersion(catalog, file))?.id;
  return file.remote === undefined
    ? wanted === undefined
    : file.remote.id === wanted && file.remote.state === "present";
}

function isIntact(copy: RemoteCopy | undefined): boolean {
  return copy?.bucket.isIntact(copy.key, copy) === true;
}
