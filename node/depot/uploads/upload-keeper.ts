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
import { meterOf } from "../../base/metrics.ts";
import type { SecretMark } from "../../catalog/secret-mark.ts";
import type { UploadFile } from "../../storage/uploads/upload-file.ts";
import type { UploadFiles } from "../../storage/uploads/upload-files.ts";
import type { UploadHolder, UploadKey, UploadPart, UploadState } from "../../storage/uploads/upload-holder.ts";
import { ownerOf, type UploadFacts, type UploadRecord } from "../../storage/uploads/upload-record.ts";
import { maxFactsBytes } from "../../storage/uploads/upload-slot.ts";
import type { Reservation } from "../../upkeep/disk/space-budget.ts";
import type { DepotOptions } from "../options.ts";
import { type DepositUploadOptions, depositUpload, mayPass } from "./deposit-upload.ts";
import { KnownUploads } from "./known-uploads.ts";
import { receivePart, type Touched } from "./receive-part.ts";
import { type HasLeft, type Turn, UploadTurns } from "./upload-turns.ts";

export interface UploadKeeperOptions
  extends DepositUploadOptions,
    Pick<DepotOptions, "self" | "logger" | "metrics" | "onFatal"> {
  readonly files: UploadFiles;
  /** An unfinished upload is deleted after so long without a byte, and the result of a finished one after the same time. */
  readonly expiryMs: number;
  /** Room on this disk. @throws {DepositoError} `not-enough-space` */
  readonly reserve: (bytes: number) => Reservation;
  /** @throws {DepositoError} `not-enough-space`: the client's quota has no room for the file beside so many bytes of other uploads. */
  readonly refuseByQuota: (facts: UploadFacts, besideBytes: number) => void;
}

/** With the secret that the request was authenticated with; see `Asked`. */
type ProvenTurn = Turn & { readonly provenBy: SecretMark | undefined };

/** Keeps the uploads on this node's disk, for its own door and for others. */
export class UploadKeeper implements UploadHolder {
  readonly #options: UploadKeeperOptions;
  readonly #turns: UploadTurns;
  readonly #known = new KnownUploads();
  /** The uploads that are being deposited, so that a question about them need not wait. */
  readonly #depositing = new Map<UploadId, UploadState>();
  /** Those of which a part is being received. */
  readonly #growing = new Set<UploadId>();
  readonly #loaded: Promise<void>;
  readonly #closing = new AbortController();
  #cancelRemoval: (() => void) | undefined;

  constructor(options: UploadKeeperOptions) {
    this.#options = options;
    this.#turns = new UploadTurns(options.clock);
    this.#loaded = this.#load();
    this.#loaded.catch(options.onFatal);
    const { show } = meterOf(options.metrics);
    const unfinished = () => this.#known.unfinished;
    show("deposito_uploads", "Files sent in parts of which more is awaited here", () => unfinished().uploads);
    show("deposito_upload_bytes", "Bytes kept on this disk of files sent in parts", () => unfinished().bytes);
  }

  async create(facts: UploadFacts, left?: AbortSignal, provenBy?: SecretMark): Promise<UploadState> {
    await this.#loaded;
    const { self, chance, files, reserve } = this.#options;
    if (Buffer.byteLength(JSON.stringify(facts)) > maxFactsBytes)
      throw new DepositoError("invalid-header", `Upload-Metadata says more than ${maxFactsBytes} bytes of the file`);
    reserve(facts.sizeBytes).release();
    for (const key of this.#known.inTheWay(facts)) await this.#forget(key);
    const uploadId = newUploadId(self, chance);
    // A client that begins a file anew has given up what it had sent of it: that goes first if its quota is full.
    await this.#makeRoom(uploadId, facts, this.#known.ofFile(facts));
    return this.#turns.take(
      uploadId,
      async (turn) => {
        await files.put(uploadId, { facts, ...nothingKept, ...this.#touched() });
        await using file = await this.#open(uploadId);
        this.#note(uploadId, file.record);
        if (facts.sizeBytes > 0) return this.#stateOf(uploadId, file.record);
        const state = await this.#deposit(uploadId, file, new Uint8Array(), { ...turn, provenBy });
        // There is no last byte to send again: the client begins anew.
        if (state.end !== undefined && mayPass(state.end)) await this.#forget({ clientId: facts.clientId, uploadId });
        return state;
      },
      hasLeft(left),
    );
  }

  async look(key: UploadKey): Promise<UploadState> {
    await this.#refuseOthers(key);
    await this.#turns.stopReceiving(key.uploadId);
    const depositing = this.#depositing.get(key.uploadId);
    if (depositing !== undefined) return depositing;
    return this.#turns.take(key.uploadId, async () => {
      await using file = await this.#open(key.uploadId);
      return this.#stateOf(key.uploadId, file.record);
    });
  }

  async append(key: UploadKey, part: UploadPart): Promise<UploadState> {
    await this.#refuseOthers(key);
    const { uploadId } = key;
    return this.#turns.take(
      uploadId,
      async (turn) => {
        await using file = await this.#open(uploadId);
        const { offset, sizeBytes, end } = this.#stateOf(uploadId, file.record);
        // Another request has finished the upload meanwhile: this one gets the same answer.
        if (end !== undefined) return this.#stateOf(uploadId, file.record);
        if (part.offset !== offset)
          throw new DepositoError("upload-conflict", `the upload stands at offset ${offset}, not at ${part.offset}`);
        await this.#makeRoom(uploadId, file.record.facts, []);
        this.#refuseByQuota(uploadId, file.record.facts); // at the same moment as it begins to grow
        const room = this.#options.reserve(sizeBytes - offset);
        this.#growing.add(uploadId);
        const touched = () => this.#touched();
        // If the node is killed during this part, the idle time must not continue from before.
        if (file.record.idleMs !== undefined) await file.keep(touched());
        const last = await receivePart({ file, part, room, stop: turn.stop, touched }).finally(() => {
          room.release();
          this.#growing.delete(uploadId);
          this.#note(uploadId, file.record);
        });
        if (last !== undefined) return await this.#deposit(uploadId, file, last, { ...turn, provenBy: part.provenBy });
        return this.#stateOf(uploadId, file.record);
      },
      hasLeft(part.left),
    );
  }

  async remove(key: UploadKey): Promise<void> {
    await this.#refuseOthers(key);
    this.#turns.giveUp(key.uploadId, uploadNotFound(key.uploadId));
    await this.#turns.take(key.uploadId, () => this.#forget(key));
  }

  /** Ends all receiving. A deposit that is under way is decided by the log anyway. */
  async close(): Promise<void> {
    this.#closing.abort(new DepositoError("no-quorum", "this node is stopping"));
    this.#cancelRemoval?.();
    await this.#turns.stopAll();
  }

  /** Deposits a complete upload; its answer ends the upload, unless a retry may help. */
  async #deposit(uploadId: UploadId, file: UploadFile, last: Uint8Array, turn: ProvenTurn): Promise<UploadState> {
    const before = this.#stateOf(uploadId, file.record);
    this.#depositing.set(uploadId, before);
    turn.received();
    try {
      const ending = AbortSignal.any([this.#closing.signal, turn.givenUp]);
      const end = await depositUpload(this.#options, file, last, { ...turn, ending });
      if (mayPass(end)) return { ...before, end };
      const record = { ...file.record, ...nothingKept, ...this.#touched(), end };
      await this.#options.files.put(uploadId, record);
      this.#note(uploadId, record);
      return this.#stateOf(uploadId, record);
    } catch (error) {
      turn.givenUp.throwIfAborted();
      if (!hasCode(error, "blob-damaged")) throw error;
      // In a new file, since the blob of an earlier attempt may link this one.
      const record = { ...file.record, ...this.#touched(), keptBytes: 0, crc: 0 };
      await this.#options.files.put(uploadId, record);
      this.#note(uploadId, record);
      throw new DepositoError("upload-conflict", "what was kept of the upload is damaged: send it again", {
        cause: error,
      });
    } finally {
      this.#depositing.delete(uploadId);
    }
  }

  /** Where the client's quota is full, what was given up goes, and what was begun by keys that are removed. */
  async #makeRoom(uploadId: UploadId, facts: UploadFacts, givenUp: readonly UploadKey[]): Promise<void> {
    try {
      return this.#refuseByQuota(uploadId, facts);
    } catch (error) {
      const all = [...givenUp, ...(await this.#ofRemoved(this.#known.ofOtherKeys(facts)))];
      const former = all.filter((key) => !this.#turns.isTaken(key.uploadId));
      if (former.length === 0) throw error;
      for (const key of former) await this.#forget(key);
    }
    this.#refuseByQuota(uploadId, facts);
  }

  /** Those whose key, or client, was removed: no one can go on with them. @throws {DepositoError} `no-quorum` */
  async #ofRemoved(uploads: readonly UploadKey[]): Promise<readonly UploadKey[]> {
    const removed = new Set<UploadKey["clientId"]>();
    const look = async (clientId: UploadKey["clientId"]) => {
      try {
        await this.#options.grantOf({ clientId }, undefined);
      } catch (error) {
        if (!hasCode(error, "unauthenticated")) throw error;
        removed.add(clientId);
      }
    };
    await Promise.all([...new Set(uploads.map(({ clientId }) => clientId))].map(look));
    return uploads.filter(({ clientId }) => removed.has(clientId));
  }

  #refuseByQuota(uploadId: UploadId, facts: UploadFacts): void {
    this.#options.refuseByQuota(facts, this.#known.bytesBeside(uploadId, ownerOf(facts), this.#growing));
  }

  /** Hides uploads of other clients. @throws {DepositoError} `upload-not-found` */
  async #refuseOthers(key: UploadKey): Promise<void> {
    await this.#loaded;
    if (!this.#known.has(key)) throw uploadNotFound(key.uploadId);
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
    const idleMs = nowMs - (this.#known.touchedMs({ clientId, uploadId }) ?? nowMs);
    return { uploadId, sizeBytes, offset, metadata, expiresAt: clock.wallMs() + expiryMs - idleMs, end };
  }

  #touched(): Touched {
    return { touchedAt: this.#options.clock.wallMs(), idleMs: undefined };
  }

  async #load(): Promise<void> {
    for (const { uploadId, record } of await this.#options.files.list()) this.#note(uploadId, record);
  }

  #note(uploadId: UploadId, record: UploadRecord): void {
    this.#known.note(uploadId, record, this.#options.clock.monotonicMs());
    this.#removeExpiredLater();
  }

  async #forget(key: UploadKey): Promise<void> {
    await this.#options.files.remove(key.uploadId);
    this.#known.forget(key);
  }

  #removeExpiredLater(): void {
    if (this.#closing.signal.aborted || this.#cancelRemoval !== undefined || this.#known.isEmpty) return;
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
        if (this.#turns.isTaken(key.uploadId)) continue;
        await this.#turns.take(key.uploadId, () => this.#forget(key));
        logger.debug({ upload: key.uploadId }, "an abandoned upload is removed");
      }
    };
    try {
      await remove(this.#known.idleSince(clock.monotonicMs() - expiryMs));
      for (const key of this.#known.idleUnnoted(clock.monotonicMs(), expiryMs / 10)) await this.#noteIdle(key);
      await remove(await this.#ofRemoved(this.#known.all));
    } catch (error) {
      if (!(error instanceof DepositoError) || hasCode(error, "storage-failed")) throw error;
      logger.info({ err: error }, "abandoned uploads could not be removed yet");
    }
    this.#removeExpiredLater();
  }

  /** Notes the idle time on disk, so that uploads also expire on a node that is restarted often. */
  async #noteIdle(key: UploadKey): Promise<void> {
    const { uploadId } = key;
    if (this.#turns.isTaken(uploadId)) return;
    await this.#turns.take(uploadId, async () => {
      const touchedMs = this.#known.touchedMs(key);
      await using file = await this.#options.files.open(uploadId);
      if (file === undefined || touchedMs === undefined) return;
      const nowMs = this.#options.clock.monotonicMs();
      const noted = { touchedAt: file.record.touchedAt, idleMs: nowMs - touchedMs };
      await file.keep(noted);
      this.#known.note(uploadId, file.record, nowMs);
    });
  }
}

function hasLeft(left: AbortSignal | undefined): HasLeft {
  return () => left?.aborted === true;
}

function uploadNotFound(uploadId: UploadId): DepositoError {
  return new DepositoError("upload-not-found", `there is no upload ${uploadId}: begin it anew`);
}

const nothingKept = { keptBytes: 0, crc: 0, blobIds: [], end: undefined } as const;
