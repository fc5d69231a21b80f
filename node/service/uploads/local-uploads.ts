/**
 * The uploads that this node keeps:
 *
 *   create ──► part ──► part ──► … ──► part with the last byte ──► an ordinary deposit ──► end: `deposited` or `refused`
 *               │ synced before its offset is answered              │
 *               └─ broken off: the client goes on after what came   └─ no majority, no room: the last byte again
 *
 * The last byte is never kept by itself. So the offset reaches the whole size only when the file is deposited, and a
 * client that missed the answer sends that byte again to get it.
 */
import { DepositoError, hasCode } from "../../base/errors.ts";
import { newUploadId, type UploadId } from "../../base/ids.ts";
import { meterOf } from "../../base/telemetry/metrics.ts";
import type { SecretFingerprint } from "../../catalog/model/secret-fingerprint.ts";
import type { Reservation } from "../../maintenance/disk/space-budget.ts";
import type { UploadFile } from "../../storage/uploads/upload-file.ts";
import type { UploadHolder, UploadKey, UploadPart, UploadState } from "../../storage/uploads/upload-holder.ts";
import { ownerOf, type UploadInfo, type UploadRecord } from "../../storage/uploads/upload-record.ts";
import { maxInfoBytes } from "../../storage/uploads/upload-slot.ts";
import type { UploadStore } from "../../storage/uploads/upload-store.ts";
import type { ServiceOptions } from "../options.ts";
import { type DepositUploadOptions, depositUpload, isRetryable } from "./deposit-upload.ts";
import { type Activity, receivePart } from "./receive-part.ts";
import { UploadIndex } from "./upload-index.ts";
import { type IsAborted, type UploadLease, UploadLocks } from "./upload-locks.ts";

export interface LocalUploadsOptions
  extends DepositUploadOptions,
    Pick<ServiceOptions, "self" | "logger" | "metrics" | "onFatal"> {
  readonly files: UploadStore;
  /** An unfinished upload is deleted after so long without a byte, and the result of a finished one after the same time. */
  readonly expiryMs: number;
  /** Room on this disk. @throws {DepositoError} `not-enough-space` */
  readonly reserve: (bytes: number) => Reservation;
  /** @throws {DepositoError} `not-enough-space`: the client's quota has no room for the file beside so many bytes of other uploads. */
  readonly checkQuota: (facts: UploadInfo, otherUploadBytes: number) => void;
}

/** With the secret that the request was authenticated with; see `Asked`. */
type AuthenticatedLease = UploadLease & { readonly provenBy: SecretFingerprint | undefined };

/** Keeps the uploads on this node's disk, for its own door and for others. */
export class LocalUploads implements UploadHolder {
  readonly #options: LocalUploadsOptions;
  readonly #locks: UploadLocks;
  readonly #index = new UploadIndex();
  /** The uploads that are being deposited, so that a question about them need not wait. */
  readonly #depositing = new Map<UploadId, UploadState>();
  /** Those of which a part is being received. */
  readonly #receiving = new Set<UploadId>();
  readonly #loaded: Promise<void>;
  readonly #closing = new AbortController();
  #cancelRemoval: (() => void) | undefined;

  constructor(options: LocalUploadsOptions) {
    this.#options = options;
    this.#locks = new UploadLocks(options.clock);
    this.#loaded = this.#load();
    this.#loaded.catch(options.onFatal);
    const { gauge } = meterOf(options.metrics);
    const unfinished = () => this.#index.unfinished;
    gauge("deposito_uploads", "Files sent in parts of which more is awaited here", () => unfinished().uploads);
    gauge("deposito_upload_bytes", "Bytes kept on this disk of files sent in parts", () => unfinished().bytes);
  }

  async create(facts: UploadInfo, signal?: AbortSignal, provenBy?: SecretFingerprint): Promise<UploadState> {
    await this.#loaded;
    const { self, random, files, reserve } = this.#options;
    if (Buffer.byteLength(JSON.stringify(facts)) > maxInfoBytes)
      throw new DepositoError("invalid-header", `Upload-Metadata says more than ${maxInfoBytes} bytes of the file`);
    reserve(facts.sizeBytes).release();
    for (const key of this.#index.toEvict(facts)) await this.#delete(key);
    const uploadId = newUploadId(self, random);
    // A client that begins a file anew has given up what it had sent of it: that goes first if its quota is full.
    await this.#freeQuota(uploadId, facts, this.#index.ofFile(facts));
    return this.#locks.withLock(
      uploadId,
      async (lease) => {
        await files.put(uploadId, { facts, ...emptyProgress, ...this.#activity() });
        await using file = await this.#open(uploadId);
        this.#track(uploadId, file.record);
        if (facts.sizeBytes > 0) return this.#stateOf(uploadId, file.record);
        const state = await this.#deposit(uploadId, file, new Uint8Array(), { ...lease, provenBy });
        // There is no last byte to send again: the client begins anew.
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
        await using file = await this.#open(uploadId);
        const { offset, sizeBytes, end } = this.#stateOf(uploadId, file.record);
        // Another request has finished the upload meanwhile: this one gets the same answer.
        if (end !== undefined) return this.#stateOf(uploadId, file.record);
        if (part.offset !== offset)
          throw new DepositoError("upload-conflict", `the upload stands at offset ${offset}, not at ${part.offset}`);
        await this.#freeQuota(uploadId, file.record.facts, []);
        this.#checkQuota(uploadId, file.record.facts); // at the same moment as it begins to grow
        const reservation = this.#options.reserve(sizeBytes - offset);
        this.#receiving.add(uploadId);
        const activity = () => this.#activity();
        // If the node is killed during this part, the idle time must not continue from before.
        if (file.record.idleMs !== undefined) await file.commit(activity());
        const last = await receivePart({ file, part, reservation, stop: lease.stop, activity }).finally(() => {
          reservation.release();
          this.#receiving.delete(uploadId);
          this.#track(uploadId, file.record);
        });
        if (last !== undefined) return await this.#deposit(uploadId, file, last, { ...lease, provenBy: part.provenBy });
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

  /** Ends all receiving. A deposit that is under way is decided by the log anyway. */
  async close(): Promise<void> {
    this.#closing.abort(new DepositoError("no-quorum", "this node is stopping"));
    this.#cancelRemoval?.();
    await this.#locks.stopAll();
  }

  /** Deposits a complete upload; its answer ends the upload, unless a retry may help. */
  async #deposit(
    uploadId: UploadId,
    file: UploadFile,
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
      await this.#options.files.put(uploadId, record);
      this.#track(uploadId, record);
      return this.#stateOf(uploadId, record);
    } catch (error) {
      lease.cancelled.throwIfAborted();
      if (!hasCode(error, "blob-damaged")) throw error;
      // In a new file, since the blob of an earlier attempt may link this one.
      const record = { ...file.record, ...this.#activity(), keptBytes: 0, crc: 0 };
      await this.#options.files.put(uploadId, record);
      this.#track(uploadId, record);
      throw new DepositoError("upload-conflict", "what was kept of the upload is damaged: send it again", {
        cause: error,
      });
    } finally {
      this.#depositing.delete(uploadId);
    }
  }

  /** Where the client's quota is full, what was given up goes, and what was begun by keys that are removed. */
  async #freeQuota(uploadId: UploadId, facts: UploadInfo, abandoned: readonly UploadKey[]): Promise<void> {
    try {
      return this.#checkQuota(uploadId, facts);
    } catch (error) {
      const all = [...abandoned, ...(await this.#ofRemovedKeys(this.#index.ofOtherKeys(facts)))];
      const evictable = all.filter((key) => !this.#locks.isLocked(key.uploadId));
      if (evictable.length === 0) throw error;
      for (const key of evictable) await this.#delete(key);
    }
    this.#checkQuota(uploadId, facts);
  }

  /** Those whose key, or client, was removed: no one can go on with them. @throws {DepositoError} `no-quorum` */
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

  async #open(uploadId: UploadId): Promise<UploadFile> {
    const file = await this.#options.files.open(uploadId);
    if (file === undefined) throw uploadNotFound(uploadId);
    return file;
  }

  #stateOf(uploadId: UploadId, { facts, keptBytes, end }: UploadRecord): UploadState {
    const { clock, expiryMs } = this.#options;
    const { clientId, sizeBytes, metadata } = facts;
    const offset = end?.type === "deposited" ? sizeBytes : keptBytes;
    const nowMs = clock.monotonicMs();
    const idleMs = nowMs - (this.#index.touchedMs({ clientId, uploadId }) ?? nowMs);
    return { uploadId, sizeBytes, offset, metadata, expiresAt: clock.wallMs() + expiryMs - idleMs, end };
  }

  #activity(): Activity {
    return { touchedAt: this.#options.clock.wallMs(), idleMs: undefined };
  }

  async #load(): Promise<void> {
    for (const { uploadId, record } of await this.#options.files.list()) this.#track(uploadId, record);
  }

  #track(uploadId: UploadId, record: UploadRecord): void {
    this.#index.set(uploadId, record, this.#options.clock.monotonicMs());
    this.#removeExpiredLater();
  }

  async #delete(key: UploadKey): Promise<void> {
    await this.#options.files.remove(key.uploadId);
    this.#index.remove(key);
  }

  #removeExpiredLater(): void {
    if (this.#closing.signal.aborted || this.#cancelRemoval !== undefined || this.#index.isEmpty) return;
    const { clock, expiryMs, onFatal } = this.#options;
    this.#cancelRemoval = clock.after(Math.min(Math.max(expiryMs / 10, 100), 600_000), () => {
      this.#cancelRemoval = undefined;
      this.#removeExpired().catch(onFatal);
    });
  }

  /** Removes uploads that nothing came for since `expiryMs`, and those of whoever was removed. */
  async #removeExpired(): Promise<void> {
    const { clock, expiryMs, logger } = this.#options;
    const remove = async (uploads: Iterable<UploadKey>) => {
      for (const key of uploads) {
        if (this.#locks.isLocked(key.uploadId)) continue;
        await this.#locks.withLock(key.uploadId, () => this.#delete(key));
        logger.debug({ upload: key.uploadId }, "an abandoned upload is removed");
      }
    };
    try {
      await remove(this.#index.idleSince(clock.monotonicMs() - expiryMs));
      for (const key of this.#index.withUnrecordedIdle(clock.monotonicMs(), expiryMs / 10)) await this.#recordIdle(key);
      await remove(await this.#ofRemovedKeys(this.#index.all));
    } catch (error) {
      if (!(error instanceof DepositoError) || hasCode(error, "storage-failed")) throw error;
      logger.info({ err: error }, "abandoned uploads could not be removed yet");
    }
    this.#removeExpiredLater();
  }

  /** Notes the idle time on disk, so that uploads also expire on a node that is restarted often. */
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
  return new DepositoError("upload-not-found", `there is no upload ${uploadId}: begin it anew`);
}

const emptyProgress = { keptBytes: 0, crc: 0, blobIds: [], end: undefined } as const;
