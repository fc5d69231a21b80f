/**
 * Manages the resumable uploads (tus) stored on this node's disk, from creation to deposit or expiry:
 *
 *   create ──► part ──► part ──► … ──► part with the last byte ──► ordinary deposit ──► `deposited` or `refused`
 *               │ synced before its offset is acknowledged           │
 *               └─ interrupted: the client resumes at that offset    └─ no quorum or space: resend the last byte
 *
 * The last byte is never stored with the upload, so the offset reaches the full size only when the file is deposited. A
 * client that missed the response sends that byte again to get it.
 *
 * If a guest's upload through a link gets no requests, it first loses its claim on the link's limit
 * (`deposit/link-room.ts`), and later counts as abandoned. An abandoned upload can still be resumed, until another
 * upload of that link needs its room.
 */

import { DepositoError, hasCode } from "../../base/errors.ts";
import { steadyBackoff } from "../../base/flow/backoff.ts";
import type { Job } from "../../base/flow/job.ts";
import { newUploadId, type UploadId } from "../../base/ids.ts";
import { meterOf } from "../../base/telemetry/metrics.ts";
import { leftBytesOf } from "../../catalog/apply/prechecks.ts";
import { defaultEncryption } from "../../catalog/folders/encryption.ts";
import { rulesOf } from "../../catalog/folders/read-folders.ts";
import type { SecretFingerprint } from "../../catalog/model/secret-fingerprint.ts";
import type { ServerSealKind } from "../../catalog/model/types.ts";
import { readAccessKey } from "../../catalog/tables/access-keys.ts";
import type { Reservation } from "../../maintenance/disk/space-budget.ts";
import type { SpaceTerms } from "../../storage/types.ts";
import type { OpenUpload } from "../../storage/uploads/upload-file.ts";
import type { UploadHolder, UploadKey, UploadPart, UploadState } from "../../storage/uploads/upload-holder.ts";
import { ownerOf, type UploadInfo, type UploadRecord } from "../../storage/uploads/upload-record.ts";
import { maxInfoBytes } from "../../storage/uploads/upload-slot.ts";
import type { UploadStore } from "../../storage/uploads/upload-store.ts";
import { type LinkRoom, linkIsBusy } from "../deposit/link-room.ts";
import type { ServiceOptions } from "../options.ts";
import { type DepositUploadOptions, depositUpload, isRetryable } from "./deposit-upload.ts";
import { type Activity, receivePart } from "./receive-part.ts";
import { SealedUpload, sealRecord } from "./sealed-upload.ts";
import { type StoredUpload, UploadIndex } from "./upload-index.ts";
import { type IsAborted, type UploadLease, UploadLocks } from "./upload-locks.ts";

export interface LocalUploadsOptions
  extends DepositUploadOptions,
    Pick<ServiceOptions, "self" | "replication" | "logger" | "metrics" | "jobs" | "onFatal"> {
  readonly files: UploadStore;
  /**
   * An unfinished upload expires after this long without new bytes. The result of a finished one is kept equally long.
   */
  readonly expiryMs: number;
  /** Reserves space on this node's disk. @throws {DepositoError} `not-enough-space` */
  readonly reserve: (bytes: number, terms?: SpaceTerms) => Reservation;
  readonly linkRoom: LinkRoom;
  /** @throws {DepositoError} `not-enough-space`: the file plus `otherUploadBytes` exceeds the client's quota. */
  readonly checkQuota: (facts: UploadInfo, otherUploadBytes: number) => void;
  /** Whether the upload must be refused if it could fill the disk so far that undo history is evicted. */
  readonly sparesUndo: (facts: UploadInfo) => boolean;
}

/**
 * A link's upload counts as abandoned after this long without new bytes. A proxy may collect a whole part before it
 * passes the part on, so a live upload can be silent for as long as a part takes.
 */
const abandonedAfterMs = 120_000;

/** A lease with what authenticated its request. */
type AuthenticatedLease = UploadLease & Pick<UploadPart, "provenBy" | "sessionLimits">;

/** Serves requests that this node received, and those that other nodes forward to it. */
export class LocalUploads implements UploadHolder {
  readonly #options: LocalUploadsOptions;
  readonly #locks: UploadLocks;
  readonly #index = new UploadIndex();
  /** The uploads that are being deposited, so that a status request need not wait for their lock. */
  readonly #depositing = new Map<UploadId, UploadState>();
  /** The uploads that are receiving a part. */
  readonly #receiving = new Set<UploadId>();
  readonly #loaded: Promise<void>;
  readonly #closing = new AbortController();
  readonly #expiryJob: Job;
  readonly #expiryCheckMs: number;

  constructor(options: LocalUploadsOptions) {
    this.#options = options;
    this.#locks = new UploadLocks(options.clock);
    this.#expiryCheckMs = Math.min(Math.max(options.expiryMs / 10, 100), 600_000);
    this.#expiryJob = options.jobs.add({
      name: "upload-expiry",
      step: () => this.#removeExpired(),
      backoff: () => steadyBackoff(this.#expiryCheckMs),
      until: this.#closing.signal,
    });
    this.#loaded = this.#load();
    this.#loaded.catch(options.onFatal);
    const { gauge } = meterOf(options.metrics);
    const unfinished = () => this.#index.unfinished;
    gauge("deposito_uploads", "Unfinished resumable uploads stored on this node", () => unfinished().uploads);
    gauge("deposito_upload_bytes", "Bytes of unfinished resumable uploads on this node", () => unfinished().bytes);
  }

  async create(
    facts: UploadInfo,
    signal?: AbortSignal,
    provenBy?: SecretFingerprint,
    sessionLimits?: string,
  ): Promise<UploadState> {
    await this.#loaded;
    const { self, random, replication, files, reserve, linkRoom } = this.#options;
    // This node may not be the coordinator, and must know of a rule that encrypts the file.
    await replication.barrier();
    const record = this.#toStored({ facts, ...emptyProgress, ...this.#activity() }, this.#encryptionOf(facts));
    reserve(facts.sizeBytes).release();
    const uploadId = newUploadId(self, random);
    linkRoom.require(facts.clientId, uploadId, facts.sizeBytes);
    for (const key of this.#index.toEvict(facts, () => this.#abandonedOfLink(facts))) await this.#deleteIfUnused(key);
    // A client that restarts a file has abandoned its earlier uploads of that file. They are deleted if its quota is
    // full.
    await this.#freeQuota(uploadId, facts, this.#index.ofFile(facts));
    return this.#locks.withLock(
      uploadId,
      async (lease) => {
        await files.put(uploadId, record);
        await using file = await this.#open(uploadId);
        this.#track(uploadId, file.record);
        if (facts.sizeBytes > 0) return this.#stateOf(uploadId, file.record);
        const state = await this.#deposit(uploadId, file, new Uint8Array(), { ...lease, provenBy, sessionLimits });
        // An empty file has no last byte to resend, so the client must create a new upload.
        if (state.end !== undefined && isRetryable(state.end))
          await this.#delete({ clientId: facts.clientId, uploadId });
        return state;
      },
      abortCheckOf(signal),
    );
  }

  async status(key: UploadKey): Promise<UploadState> {
    await this.#requireOwned(key);
    await this.#locks.stopReceiving(key.uploadId);
    const depositing = this.#depositing.get(key.uploadId);
    if (depositing !== undefined) return depositing;
    return this.#locks.withLock(key.uploadId, async () => {
      await using file = await this.#open(key.uploadId);
      return this.#stateOf(key.uploadId, file.record);
    });
  }

  async append(key: UploadKey, part: UploadPart): Promise<UploadState> {
    await this.#requireOwned(key);
    const { uploadId } = key;
    return this.#locks.withLock(
      uploadId,
      async (lease) => {
        await using file = await this.#openToAppend(uploadId);
        const { offset, sizeBytes, end } = this.#stateOf(uploadId, file.record);
        // Another request has finished the upload in the meantime. This request gets the same response.
        if (end !== undefined) return this.#stateOf(uploadId, file.record);
        if (part.offset !== offset)
          throw new DepositoError("upload-conflict", `the upload is at offset ${offset}, not at ${part.offset}`);
        // An earlier attempt may have stored the file, which would count twice here. The deposit checks for itself.
        const isRetry = file.record.blobIds.length > 0 && offset === sizeBytes - 1;
        const { facts } = file.record;
        using _claim = this.#claim(uploadId, facts);
        if (!isRetry) {
          await this.#freeLink(uploadId, facts);
          await this.#freeQuota(uploadId, facts, []);
          this.#checkQuota(uploadId, facts); // in the same tick in which the upload is marked as receiving
        }
        const sparesUndo = !isRetry && this.#options.sparesUndo(facts);
        const reservation = this.#options.reserve(sizeBytes - offset, { sparesUndo });
        this.#receiving.add(uploadId);
        const activity = () => this.#activity();
        // Reset the recorded idle time, so that it does not carry over if the node is killed during this part.
        if (file.record.idleMs !== undefined) await file.commit(activity());
        const last = await receivePart({ file, part, reservation, stop: lease.stop, activity }).finally(() => {
          reservation.release();
          this.#receiving.delete(uploadId);
          this.#track(uploadId, file.record);
        });
        const { provenBy, sessionLimits } = part;
        if (last !== undefined) return await this.#deposit(uploadId, file, last, { ...lease, provenBy, sessionLimits });
        return this.#stateOf(uploadId, file.record);
      },
      abortCheckOf(part.signal),
    );
  }

  async remove(key: UploadKey): Promise<void> {
    await this.#requireOwned(key);
    this.#locks.cancel(key.uploadId, uploadNotFound(key.uploadId));
    await this.#locks.withLock(key.uploadId, () => this.#delete(key));
  }

  /** Stops all receiving. The log still decides any deposit that is in flight. */
  async close(): Promise<void> {
    this.#closing.abort(new DepositoError("no-quorum", "this node is stopping"));
    await this.#locks.stopAll();
  }

  /** Deposits a complete upload. The result ends the upload, unless a retry may succeed. */
  async #deposit(
    uploadId: UploadId,
    file: OpenUpload,
    last: Uint8Array,
    lease: AuthenticatedLease,
  ): Promise<UploadState> {
    const before = this.#stateOf(uploadId, file.record);
    this.#depositing.set(uploadId, before);
    lease.received();
    try {
      const signal = AbortSignal.any([this.#closing.signal, lease.cancelled]);
      const end = await depositUpload(this.#options, file, last, { ...lease, signal });
      if (isRetryable(end)) return { ...before, end };
      const record = { ...file.record, ...emptyProgress, ...this.#activity(), end };
      await this.#replace(uploadId, record);
      return this.#stateOf(uploadId, record);
    } catch (error) {
      lease.cancelled.throwIfAborted();
      if (!hasCode(error, "blob-damaged")) throw error;
      await this.#restart(uploadId, file.record);
      throw new DepositoError("upload-conflict", "the stored part of the upload is damaged; send it again", {
        cause: error,
      });
    } finally {
      this.#depositing.delete(uploadId);
    }
  }

  /** Starts over in a new file, because the blob of an earlier attempt may link to the current one. */
  #restart(uploadId: UploadId, record: UploadRecord): Promise<void> {
    const restarted = { ...record, ...emptyProgress, blobIds: record.blobIds, ...this.#activity() };
    return this.#replace(uploadId, restarted, record.seal?.kind ?? this.#encryptionOf(record.facts));
  }

  /** Replaces the upload's file by one without bytes. */
  async #replace(uploadId: UploadId, record: UploadRecord, kind = record.seal?.kind): Promise<void> {
    await this.#options.files.put(uploadId, this.#toStored(record, kind));
    this.#track(uploadId, record);
    if (record.end !== undefined) this.#options.linkRoom.release(record.facts.clientId, uploadId);
  }

  /** @throws {DepositoError} `invalid-header` if the record is too long; the errors of `ClusterKeys.current` */
  #toStored(record: UploadRecord, kind: ServerSealKind | undefined): UploadRecord {
    const { clusterKeys, random } = this.#options;
    const stored = kind === undefined ? record : sealRecord(record, { kind, key: clusterKeys.current() }, random);
    if (Buffer.byteLength(JSON.stringify(stored.facts)) + (stored.seal?.facts.length ?? 0) > maxInfoBytes)
      throw new DepositoError("invalid-header", `Upload-Metadata exceeds the limit of ${maxInfoBytes} bytes`);
    return stored;
  }

  #encryptionOf(facts: UploadInfo): ServerSealKind | undefined {
    const { catalog } = this.#options.replication;
    const { name } = facts;
    return defaultEncryption(catalog, rulesOf(catalog, { clientId: ownerOf(facts), name }), name);
  }

  /** Holds the upload's claim on its link's limit during a request, and for a while after the request. */
  #claim(uploadId: UploadId, { clientId, sizeBytes }: UploadInfo): Disposable {
    const { linkRoom } = this.#options;
    linkRoom.hold(clientId, uploadId, sizeBytes);
    return { [Symbol.dispose]: () => linkRoom.pause(clientId, uploadId) };
  }

  /**
   * Makes room for this upload in its link's limit, by deleting abandoned uploads of the link. Uploads that have only
   * paused, or wait for their turn, may still be live, so their parts stay. Those parts may exceed the room by as much
   * as the link has left. Beyond that, this upload must wait.
   * @throws {DepositoError} `not-enough-space`, `too-many-requests`
   */
  async #freeLink(uploadId: UploadId, facts: UploadInfo): Promise<void> {
    const { replication, linkRoom } = this.#options;
    const leftBytes = leftBytesOf(readAccessKey(replication.catalog, facts.clientId));
    const spareBytes = linkRoom.require(facts.clientId, uploadId, facts.sizeBytes);
    const earlier = linkRoom.claimsBefore(facts.clientId, uploadId);
    const others = this.#ofLink(facts).filter((each) => each.uploadId !== uploadId && !earlier.has(each.uploadId));
    let excessBytes = others.reduce((sum, { keptBytes }) => sum + keptBytes, 0) - spareBytes;
    for (const upload of this.#abandonedOfLink(facts)) {
      if (excessBytes <= 0) break;
      if (upload.keptBytes > 0 && (await this.#deleteIfUnused(upload))) excessBytes -= upload.keptBytes;
    }
    if (excessBytes <= leftBytes) return;
    // This upload now waits for the others, so it gives up its claim. Otherwise they would wait for each other.
    linkRoom.release(facts.clientId, uploadId);
    throw linkIsBusy();
  }

  /** The unfinished uploads of the same link, longest idle first. Empty if the upload's key is not a link. */
  #ofLink(facts: UploadInfo): readonly StoredUpload[] {
    const isLink = readAccessKey(this.#options.replication.catalog, facts.clientId)?.link !== undefined;
    return isLink ? this.#index.unfinishedOfKey(facts) : [];
  }

  #abandonedOfLink(facts: UploadInfo): readonly StoredUpload[] {
    const { clock, linkRoom } = this.#options;
    const sinceMs = clock.monotonicMs() - abandonedAfterMs;
    return this.#ofLink(facts).filter(
      ({ clientId, uploadId, touchedMs }) => touchedMs <= sinceMs && !linkRoom.isLive(clientId, uploadId),
    );
  }

  /**
   * If the client's quota is full, deletes the `abandoned` uploads, those that the same link's guests have abandoned, and
   * those started by keys that have been removed.
   */
  async #freeQuota(uploadId: UploadId, facts: UploadInfo, abandoned: readonly UploadKey[]): Promise<void> {
    try {
      return this.#checkQuota(uploadId, facts);
    } catch (error) {
      const ofRemovedKeys = await this.#ofRemovedKeys(this.#index.ofOtherKeys(facts));
      const ofLink = this.#abandonedOfLink(facts).filter(({ keptBytes }) => keptBytes > 0);
      const evictable = [...abandoned, ...ofLink, ...ofRemovedKeys].filter((key) => this.#isUnused(key));
      if (evictable.length === 0) throw error;
      for (const key of evictable) await this.#deleteIfUnused(key);
    }
    this.#checkQuota(uploadId, facts);
  }

  /**
   * Selects the uploads whose key or client was removed, which nobody can resume.
   * @throws {DepositoError} `no-quorum`
   */
  async #ofRemovedKeys(uploads: readonly UploadKey[]): Promise<readonly UploadKey[]> {
    const removed = new Set<UploadKey["clientId"]>();
    const check = async (clientId: UploadKey["clientId"]) => {
      try {
        await this.#options.grantOf({ clientId }, undefined);
      } catch (error) {
        if (!hasCode(error, "unauthenticated")) throw error;
        removed.add(clientId);
      }
    };
    await Promise.all([...new Set(uploads.map(({ clientId }) => clientId))].map(check));
    return uploads.filter(({ clientId }) => removed.has(clientId));
  }

  #checkQuota(uploadId: UploadId, facts: UploadInfo): void {
    this.#options.checkQuota(facts, this.#index.otherUploadBytes(uploadId, ownerOf(facts), this.#receiving));
  }

  /** Hides uploads of other clients. @throws {DepositoError} `upload-not-found` */
  async #requireOwned(key: UploadKey): Promise<void> {
    await this.#loaded;
    if (!this.#index.has(key)) throw uploadNotFound(key.uploadId);
  }

  /** @throws {DepositoError} `upload-not-found`, `encryption-key-missing` */
  async #open(uploadId: UploadId): Promise<OpenUpload> {
    const { files, clusterKeys, random } = this.#options;
    const file = await files.open(uploadId);
    if (file === undefined) throw uploadNotFound(uploadId);
    const { seal } = file.record;
    if (seal === undefined) return file;
    try {
      return new SealedUpload({
        uploadId,
        file,
        key: clusterKeys.require(seal.keyId),
        sealedFacts: seal.facts,
        random,
      });
    } catch (error) {
      await file[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** A plain upload starts over if encryption has been turned on for its file, so that no more plain bytes are stored. */
  async #openToAppend(uploadId: UploadId): Promise<OpenUpload> {
    const file = await this.#open(uploadId);
    const { facts, seal, end } = file.record;
    if (seal !== undefined || end !== undefined || this.#encryptionOf(facts) === undefined) return file;
    await file[Symbol.asyncDispose]();
    await this.#restart(uploadId, file.record);
    return await this.#open(uploadId);
  }

  #stateOf(uploadId: UploadId, { facts, keptBytes, end }: UploadRecord): UploadState {
    const { clock, expiryMs } = this.#options;
    const { clientId, name, sizeBytes, metadata } = facts;
    const offset = end?.type === "deposited" ? sizeBytes : keptBytes;
    const nowMs = clock.monotonicMs();
    const idleMs = nowMs - (this.#index.touchedMs({ clientId, uploadId }) ?? nowMs);
    return { uploadId, name, sizeBytes, offset, metadata, expiresAt: clock.wallMs() + expiryMs - idleMs, end };
  }

  #activity(): Activity {
    return { touchedAt: this.#options.clock.wallMs(), idleMs: undefined };
  }

  async #load(): Promise<void> {
    for (const { uploadId, record } of await this.#options.files.list()) this.#track(uploadId, record);
  }

  #track(uploadId: UploadId, record: UploadRecord): void {
    this.#index.set(uploadId, record, this.#options.clock.monotonicMs());
    this.#expiryJob.wake(this.#expiryCheckMs);
  }

  async #delete(key: UploadKey): Promise<void> {
    await this.#options.files.remove(key.uploadId);
    this.#index.remove(key);
    this.#options.linkRoom.release(key.clientId, key.uploadId);
  }

  /** Deletes the upload, unless a request has resumed it since it was chosen. Returns whether it was deleted. */
  async #deleteIfUnused(key: UploadKey): Promise<boolean> {
    if (!this.#isUnused(key)) return false;
    await this.#locks.withLock(key.uploadId, () => this.#delete(key));
    return true;
  }

  #isUnused(key: UploadKey): boolean {
    const { clientId, uploadId } = key;
    return (
      this.#index.has(key) && !this.#locks.isLocked(uploadId) && !this.#options.linkRoom.isLive(clientId, uploadId)
    );
  }

  /** Deletes uploads that have been idle for `expiryMs`, and those of removed keys and clients. */
  async #removeExpired(): Promise<number | undefined> {
    const { clock, expiryMs, logger } = this.#options;
    const remove = async (uploads: Iterable<UploadKey>) => {
      for (const key of uploads) {
        if (this.#locks.isLocked(key.uploadId)) continue;
        await this.#locks.withLock(key.uploadId, () => this.#delete(key));
        logger.debug({ upload: key.uploadId }, "removed an abandoned upload");
      }
    };
    await remove(this.#index.idleSince(clock.monotonicMs() - expiryMs));
    for (const key of this.#index.withUnrecordedIdle(clock.monotonicMs(), expiryMs / 10)) await this.#recordIdle(key);
    await remove(await this.#ofRemovedKeys(this.#index.all));
    return this.#index.isEmpty ? undefined : this.#expiryCheckMs;
  }

  /** Records the idle time on disk, so that uploads expire even on a node that restarts often. */
  async #recordIdle(key: UploadKey): Promise<void> {
    const { uploadId } = key;
    if (this.#locks.isLocked(uploadId)) return;
    await this.#locks.withLock(uploadId, async () => {
      const touchedMs = this.#index.touchedMs(key);
      await using file = await this.#options.files.open(uploadId);
      if (file === undefined || touchedMs === undefined) return;
      const nowMs = this.#options.clock.monotonicMs();
      const noted = { touchedAt: file.record.touchedAt, idleMs: nowMs - touchedMs };
      await file.commit(noted);
      this.#index.set(uploadId, file.record, nowMs);
    });
  }
}

function abortCheckOf(signal: AbortSignal | undefined): IsAborted {
  return () => signal?.aborted === true;
}

function uploadNotFound(uploadId: UploadId): DepositoError {
  return new DepositoError("upload-not-found", `upload ${uploadId} does not exist; start a new upload`);
}

const emptyProgress = { keptBytes: 0, overheadBytes: undefined, crc: 0, blobIds: [], end: undefined } as const;
