/**
 * What the jobs for one remote share: its rows in the catalog, its store, and the commands that they propose. Every read
 * of a row sees the catalog as it is at that moment.
 *
 * A job opens the store for what it means to do. The more it can destroy, the more is checked (`remote-ownership.ts`):
 *
 *   open              to read                         no check of the owner
 *   openForWriting    to write under a new name       this cluster was the owner recently; space for backups is reserved
 *   openForDeleting   to delete                       this cluster is the owner now
 *   openForEmptying   to delete things of any age     likewise, and no copy of the cluster may need anything there
 *
 * An object gets its row before its bytes, so that garbage collection finds whatever a crash leaves on the remote:
 *
 *   whileWriting( beginObject ──► upload ──► finishObject ) ──► retireObjects ──► deleted by `object-collector.ts`
 */

import type { Clock } from "../../base/clock.ts";
import { unlessAborted } from "../../base/flow/abort.ts";
import type { BlobId } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { MirrorCommand } from "../../catalog/commands/mirror-commands.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import type { RemoteCommand, WrittenBlob } from "../../catalog/commands/remote-commands.ts";
import type {
  ObjectEntry,
  ObjectId,
  RemoteId,
  RemoteObject,
  RemoteRecord,
  RemoteTask,
  RemoteTotals,
} from "../../catalog/model/remote-types.ts";
import type { CatalogView, FileRecord } from "../../catalog/model/types.ts";
import { objectOfRow, readObject, readRemoteTotals, remoteTaskOfRow } from "../../catalog/remotes/read-remotes.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { readFileByBlob } from "../../catalog/tables/read-rows.ts";
import { objectRange, remoteTaskRange } from "../../catalog/tables/remote-keys.ts";
import { type BlobIdentity, sealedSize } from "../../remote/format/sealed-blob.ts";
import type { OpenRemote } from "../../remote/open-remote.ts";
import type { LostReplica } from "../../storage/local-holder.ts";
import { confirmUnused } from "../confirm-unused.ts";
import type { ReplicaProofs } from "../holder/replica-proofs.ts";
import type { MaintenanceOptions } from "../options.ts";
import type { AwaitedBlobs } from "../remote-backup/awaited-blobs.ts";
import { BackupReserve } from "../remote-backup/reserve.ts";
import { openOwned, requireRemote, requireUnshared } from "../remote-ownership.ts";
import { defaultRemoteTuning, type RemoteTuning } from "../remote-tuning.ts";
import { ClientPacer } from "./client-pacer.ts";

/** The parts of this node's replica maintenance that the leader's jobs use. */
export interface LocalReplicas {
  readonly proofs: Pick<ReplicaProofs, "whenProvenByNode">;
  readonly reportLost: (lost: LostReplica) => void;
}

export type LeaderContext = RemoteContext & LocalReplicas;

export class RemoteContext {
  readonly options: MaintenanceOptions;
  readonly id: RemoteId;
  /** Aborts when this node must stop working on the remote. */
  readonly signal: AbortSignal;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly tuning: RemoteTuning;
  /** For each backup that is being written, the blobs that must reach a remote before it is a recovery point. */
  readonly awaited: ReadonlySet<AwaitedBlobs>;
  readonly #pacer: ClientPacer;
  readonly #reserve: BackupReserve;
  readonly #writing = new Set<ObjectId>();

  constructor(
    options: MaintenanceOptions,
    { id, name }: Pick<RemoteRecord, "id" | "name">,
    signal: AbortSignal,
    awaited: ReadonlySet<AwaitedBlobs> = new Set(),
  ) {
    this.options = options;
    this.id = id;
    this.signal = signal;
    this.awaited = awaited;
    this.clock = options.clock;
    this.logger = options.logger.child({ remote: name });
    this.tuning = { ...defaultRemoteTuning, ...options.remoteTuning };
    this.#pacer = new ClientPacer(options.clock, options.clients);
    this.#reserve = new BackupReserve(options);
  }

  /** @throws {DepositoError} `precondition-failed` if the remote has been removed */
  record(): RemoteRecord {
    return requireRemote(this.options, this.id);
  }

  get isActive(): boolean {
    return this.record().state === "active";
  }

  totals(): RemoteTotals {
    return readRemoteTotals(this.options.replication.catalog, this.id);
  }

  object(objectId: ObjectId): RemoteObject | undefined {
    return readObject(this.options.replication.catalog, this.id, objectId);
  }

  /** Yields the object rows in pages, by id, without `after` and those before it. */
  async *objects(after?: ObjectId): AsyncGenerator<readonly RemoteObject[], void> {
    for await (const rows of rangePages(this.options.replication, objectRange(this.id, after))) {
      this.signal.throwIfAborted();
      yield rows.map(objectOfRow);
    }
  }

  /** Yields the object rows one by one, by id. Includes `first`, so that a job can resume inside that object. */
  async *objectsFrom(first: ObjectId | undefined): AsyncGenerator<RemoteObject, void> {
    const resumed = first && this.object(first);
    if (resumed !== undefined) yield resumed;
    for await (const objects of this.objects(first)) yield* objects;
  }

  /** Yields the tasks in pages, by blob id. */
  async *tasks(state: RemoteTask["state"]): AsyncGenerator<readonly RemoteTask[], void> {
    if (this.totals()[`${state}Files`] === 0) return;
    for await (const rows of rangePages(this.options.replication, remoteTaskRange(this.id, state))) {
      this.signal.throwIfAborted();
      yield rows.map(remoteTaskOfRow);
    }
  }

  /** Whether this remote lacks the blob, and a file or a backup that is being written needs it here. */
  needsUpload(blobId: BlobId): boolean {
    if (!this.isActive) return false;
    const file = readFileByBlob(this.options.replication.catalog, blobId);
    const isAwaited = () => this.awaited.values().some((blobs) => blobs.needs(this.id, blobId));
    // The file has been replaced or deleted, but a backup's snapshot may still have it.
    if (file === undefined) return isAwaited();
    if (file.remote?.id !== this.id) return false;
    return file.remote.state === "missing" || isAwaited();
  }

  /** The blob's file: from the catalog, or else from the snapshot of a backup that awaits the blob. */
  fileOf(blobId: BlobId): FileRecord | undefined {
    const inSnapshot = () => [...this.awaited].flatMap((blobs) => blobs.fileOf(blobId) ?? [])[0];
    return readFileByBlob(this.options.replication.catalog, blobId) ?? inSnapshot();
  }

  /** Call it for each piece of work, since credentials and keys may change. */
  open(): Promise<OpenRemote> {
    return this.options.remotes.open(this.record());
  }

  /** A write under a new name destroys nothing, so a recent check of the owner is enough. */
  async openForWriting(): Promise<OpenRemote> {
    const remote = await openOwned(this.options, this.id, this.signal, 2 * this.tuning.probeEveryMs);
    await this.#reserve.require(remote, this.record(), this.signal);
    return remote;
  }

  openForDeleting(): Promise<OpenRemote> {
    return openOwned(this.options, this.id, this.signal);
  }

  /** @throws {DepositoError} also like `requireUnshared` */
  async openForEmptying(): Promise<OpenRemote> {
    const remote = await this.openForDeleting();
    requireUnshared(this.options, this.id);
    return remote;
  }

  /** Returns the suspects that are still unused in a verified catalog. Damage can hide a row: see `confirm-unused.ts`. */
  confirmUnused<Suspect>(
    suspects: readonly Suspect[],
    isUnused: (view: CatalogView, suspect: Suspect) => boolean,
    throttle = this.options.clients.backgroundThrottle,
  ): Promise<readonly Suspect[]> {
    return confirmUnused({ ...this.options, throttle, signal: this.signal }, suspects, isUnused);
  }

  /** The pause after a scan of `count` files or objects. It grows with the scan, so that the work of a day does not. */
  pauseAfterScanMs(count: number, minMs: number): number {
    const { pausePerItemMs, listEveryMs } = this.tuning;
    return Math.max(minMs, Math.min(count * pausePerItemMs, listEveryMs));
  }

  /** Slows a transfer down in favour of the clients' requests: see `client-pacer.ts`. */
  pace(bytes: number): Promise<void> {
    return this.#pacer.pace(bytes, this.signal);
  }

  newObjectId(): ObjectId {
    return this.options.random.uuid() as ObjectId;
  }

  /** Keeps garbage collection away from an unfinished object while `write` runs. */
  async whileWriting(objectId: ObjectId, write: () => Promise<void>): Promise<void> {
    this.#writing.add(objectId);
    try {
      await write();
    } finally {
      this.#writing.delete(objectId);
    }
  }

  isWriting(objectId: ObjectId): boolean {
    return this.#writing.has(objectId);
  }

  /** @throws {DepositoError} if the command is refused; the errors of `Replication.propose`; the signal's reason */
  async propose(command: RemoteCommand | MirrorCommand): Promise<void> {
    this.signal.throwIfAborted();
    const outcome = await unlessAborted(this.signal, this.options.replication.propose(command));
    if (outcome.type === "refused") throw refusalError(outcome);
  }

  /** Resolves once the catalog has every change that was committed before the call. */
  barrier(): Promise<void> {
    return unlessAborted(this.signal, this.options.replication.barrier());
  }

  beginObject(row: Pick<RemoteObject, "objectId" | "keyNumber" | "blobId" | "uploadId">): Promise<void> {
    return this.propose({ type: "begin-object", remoteId: this.id, ...row, at: this.clock.wallMs() });
  }

  /** Records that the object is whole, and tells the backups that await its blobs. */
  async finishObject(
    objectId: ObjectId,
    sizeBytes: number,
    written: readonly (WrittenBlob & BlobIdentity)[],
  ): Promise<void> {
    const entries = written.map(({ blobId, offset, from }) => ({ blobId, offset, from }));
    const at = this.clock.wallMs();
    const object = { remoteId: this.id, objectId };
    await this.propose({ type: "finish-object", ...object, sizeBytes, entries, at });
    for (const blobs of this.awaited) blobs.noteUploads(written.map((blob) => ({ ...object, ...entryOf(blob) })));
  }

  async retireObjects(objectIds: readonly ObjectId[]): Promise<void> {
    if (objectIds.length > 0) await this.propose({ type: "retire-objects", remoteId: this.id, objectIds });
  }
}

function entryOf({ blobId, offset, sizeBytes }: WrittenBlob & BlobIdentity): ObjectEntry {
  return { blobId, offset, sealedBytes: sealedSize(sizeBytes) };
}
