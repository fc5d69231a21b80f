import { createHash, type Hash } from "node:crypto";
import { totalLength } from "../../../base/chunks.ts";
import { DepositoError } from "../../../base/errors.ts";
import type { BlobId, Sha256, Staged } from "../../../base/ids.ts";
import { invariant } from "../../../base/invariant.ts";
import type { FailStop } from "../../disk/fail-stop.ts";
import { guardStaging } from "../../disk/guard-staging.ts";
import type { StorageDisk } from "../../disk/storage-disk.ts";
import type { BlobWriter } from "../../types.ts";
import { BlockTable, encodeHeader, headerBytes, type StoredBlob } from "../blob-format.ts";
import type { BlobMetrics } from "../blob-metrics.ts";
import { type WriteBufferPool, writeBufferBytes } from "../write-buffer-pool.ts";
import type { Shard } from "./shard.ts";

export interface FileBlobWriterOptions {
  readonly blobId: BlobId;
  /** The commit brings a checksum of the bytes, which were hashed already. */
  readonly hasChecksum: boolean;
  readonly stagePath: string;
  readonly shard: Shard;
  readonly disk: StorageDisk;
  readonly failStop: FailStop;
  readonly metrics: BlobMetrics;
  readonly writeBuffers: WriteBufferPool;
  readonly nextStaged: () => Staged;
  /** Called when it is visible, durably, and before that is told. */
  readonly onPublished: (blobId: BlobId) => Promise<void>;
  /** Called once, when the stage is gone: committed or removed. */
  readonly onEnd: (writer: FileBlobWriter) => void;
}

/** A sync is begun behind every so many bytes, so that the one at the end, and the log's beside it, need not wait long. */
const syncEveryBytes = 16 * 1024 * 1024;

/**
 * Streams one blob into its stage.
 *
 *   writing ──commit()──────────────────► committing ──► committed
 *      ├─────seal()──► sealed ──publish()──────┘
 *      └─────cancel(), or a failure──► removed
 *
 * Chunks are gathered into batches, since each write wakes a thread. It holds two at most: one is gathered while another is written. Where
 * others have taken them all, each chunk is written by itself. So is one as large as a batch, without a copy.
 */
export class FileBlobWriter implements BlobWriter {
  readonly blobId: BlobId;
  readonly #options: FileBlobWriterOptions;
  readonly #fd: number;
  readonly #sha256: Hash | undefined;
  readonly #table: BlockTable;
  /** What was taken last, and is not handed to the disk yet, fills so much of it. */
  #buffer: Buffer | undefined;
  #bufferedBytes = 0;
  /** The write under way; its failure is met by the next lot, or by the commit. */
  #writing: Promise<void> = Promise.resolve();
  /** Where the next lot goes in the file. */
  #position = headerBytes;
  #sizeBytes = 0;
  #lastSyncPosition = 0;
  #syncInFlight: Promise<void> = Promise.resolve();
  #state: "writing" | "sealed" | "committing" | "committed" | "removed" = "writing";
  /** The call under way, never rejecting; removal and closing wait for it. */
  #inFlight: Promise<unknown> = Promise.resolve();
  #busy = false;
  #removal: Promise<void> = Promise.resolve();
  #failure: { readonly error: unknown } | undefined;

  private constructor(options: FileBlobWriterOptions, fd: number) {
    this.blobId = options.blobId;
    this.#options = options;
    this.#fd = fd;
    this.#sha256 = options.hasChecksum ? undefined : createHash("sha256");
    this.#table = new BlockTable(options.blobId);
  }

  static async open(options: FileBlobWriterOptions): Promise<FileBlobWriter> {
    await options.shard.prepare();
    const fd = await guardStaging(options.failStop, "making a stage", () => options.disk.create(options.stagePath));
    return new FileBlobWriter(options, fd);
  }

  async write(chunk: Uint8Array): Promise<void> {
    this.#checkWriting();
    await this.#exclusively(async () => {
      this.#add(chunk);
      if (chunk.length >= writeBufferBytes) return await this.#writeDirect(chunk);
      for (let at = 0; at < chunk.length; ) {
        this.#buffer ??= this.#options.writeBuffers.acquire();
        if (this.#buffer === undefined) return await this.#writeDirect(chunk.subarray(at));
        const part = chunk.subarray(at, at + writeBufferBytes - this.#bufferedBytes);
        this.#buffer.set(part, this.#bufferedBytes);
        this.#bufferedBytes += part.length;
        at += part.length;
        if (this.#bufferedBytes === writeBufferBytes) await this.#flushBuffer(this.#buffer);
      }
    });
  }

  async commit(
    expected: { readonly sizeBytes: number; readonly sha256: Sha256 },
    checksum?: number,
  ): Promise<StoredBlob> {
    this.#checkWriting();
    this.#state = "committing";
    return await this.#exclusively(async () => {
      const checksums = this.#table.finish();
      const blob = this.#verify(expected, checksums.tableCrc === checksum);
      await this.#writing;
      await this.#writeTailAndHeader(blob, checksums, this.#buffered);
      this.#releaseBuffer();
      await this.#sync();
      await this.#publish(blob);
      return blob;
    });
  }

  /**
   * The first half of a commit, of a blob whose bytes are in memory: all is verified, written and synced, nothing is visible, and
   * it can still be cancelled.
   * @throws {DepositoError} as `commit`.
   */
  async seal(
    bytes: Uint8Array,
    expected: { readonly sizeBytes: number; readonly sha256: Sha256 },
  ): Promise<StoredBlob> {
    this.#checkWriting();
    invariant(this.#sizeBytes === 0, () => `blob ${this.blobId} has ${this.#sizeBytes} bytes already`);
    return await this.#exclusively(async () => {
      this.#add(bytes);
      const blob = this.#verify(expected);
      await this.#writeTailAndHeader(blob, this.#table.finish(), [bytes]);
      await this.#sync();
      this.#state = "sealed";
      return blob;
    });
  }

  /** The second half: what was sealed becomes visible, durably. */
  async publish(blob: StoredBlob): Promise<void> {
    invariant(this.#state === "sealed", () => `blob ${this.blobId} is ${this.#state}, not sealed`);
    this.#state = "committing";
    await this.#exclusively(() => this.#publish(blob));
  }

  async cancel(): Promise<void> {
    // Nothing more may begin meanwhile.
    this.#failure ??= { error: new DepositoError("upload-aborted", `blob ${this.blobId} was given up`) };
    await this.#inFlight;
    if (this.#state !== "writing" && this.#state !== "sealed") return await this.#removal;
    this.#removal = this.#remove();
    await this.#removal;
  }

  /** Runs one call; when it fails, the stage is removed and every later call fails likewise. */
  async #exclusively<Result>(task: () => Promise<Result>): Promise<Result> {
    invariant(!this.#busy, () => `blob ${this.blobId}: a call began before the one before had ended`);
    this.#busy = true;
    const running = this.#removeOnFailure(task);
    this.#inFlight = running.catch(() => undefined);
    return await running;
  }

  async #removeOnFailure<Result>(task: () => Promise<Result>): Promise<Result> {
    try {
      return await task();
    } catch (error) {
      this.#failure = { error };
      await this.#remove();
      throw error;
    } finally {
      this.#busy = false;
    }
  }

  #checkWriting(): void {
    this.#options.failStop.check();
    if (this.#failure !== undefined) throw this.#failure.error;
    invariant(this.#state === "writing", () => `blob ${this.blobId} is ${this.#state} already`);
  }

  /** The next plain bytes, as they are counted and checked. */
  #add(bytes: Uint8Array): void {
    this.#sha256?.update(bytes);
    this.#table.add(bytes);
    this.#sizeBytes += bytes.length;
  }

  /** Resolves once the lot before is written: a slow disk holds up whoever sends. */
  async #flushBuffer(buffer: Buffer): Promise<void> {
    await this.#writing;
    this.#buffer = undefined;
    this.#bufferedBytes = 0;
    this.#writing = this.#append([buffer]).finally(() => this.#options.writeBuffers.release(buffer));
    this.#writing.catch(() => undefined);
  }

  /** Writes the chunk from where it lies, behind what was gathered. */
  async #writeDirect(chunk: Uint8Array): Promise<void> {
    await this.#writing;
    await this.#append([...this.#buffered, chunk]);
    this.#releaseBuffer();
  }

  get #buffered(): readonly Uint8Array[] {
    return this.#buffer === undefined ? [] : [this.#buffer.subarray(0, this.#bufferedBytes)];
  }

  async #append(parts: readonly Uint8Array[]): Promise<void> {
    const { failStop, disk } = this.#options;
    const at = this.#position;
    this.#position += totalLength(parts);
    await guardStaging(failStop, "writing a stage", () => disk.write(this.#fd, parts, at));
    if (this.#position - this.#lastSyncPosition < syncEveryBytes) return;
    await this.#syncInFlight; // bounds what is not yet on disk to twice that
    this.#lastSyncPosition = this.#position;
    this.#syncInFlight = failStop.guard("syncing a stage", () => disk.syncFile(this.#fd));
    this.#syncInFlight.catch(() => undefined); // kept by `failStop`, and met again by the next await
  }

  /** What came, if it is what was expected; it gets its number. */
  #verify(expected: { readonly sizeBytes: number; readonly sha256: Sha256 }, hasSameChecksum = false): StoredBlob {
    if (this.#sizeBytes !== expected.sizeBytes)
      throw new DepositoError("size-mismatch", `${this.#sizeBytes} bytes came instead of ${expected.sizeBytes}`);
    const { sha256 } = expected;
    if (this.#sha256 === undefined ? !hasSameChecksum : this.#sha256.digest("hex") !== sha256)
      throw new DepositoError("digest-mismatch", `the bytes that came are not those with sha256 ${sha256}`);
    return { blobId: this.blobId, sizeBytes: this.#sizeBytes, sha256, staged: this.#options.nextStaged() };
  }

  async #sync(): Promise<void> {
    const { failStop, disk, metrics } = this.#options;
    await this.#syncInFlight;
    await failStop.guard("syncing a stage", () => disk.syncFile(this.#fd));
    metrics.fileSyncs.inc();
  }

  async #publish({ sizeBytes }: StoredBlob): Promise<void> {
    const { shard, stagePath, onPublished } = this.#options;
    await shard.publish([{ blobId: this.blobId, stagePath, sizeBytes }]);
    await onPublished(this.blobId);
    this.#state = "committed";
    this.#close();
  }

  /** Writes the last bytes, and what stands before and behind them all. */
  async #writeTailAndHeader(
    blob: StoredBlob,
    { table, tableCrc }: ReturnType<BlockTable["finish"]>,
    tail: readonly Uint8Array[],
  ): Promise<void> {
    const { failStop, disk } = this.#options;
    const header = encodeHeader({ blob, tableCrc });
    const write = (parts: readonly Uint8Array[], at: number) =>
      guardStaging(failStop, "writing a stage", () => disk.write(this.#fd, parts, at));
    if (this.#position === headerBytes) {
      await write([header, ...tail, table], 0);
    } else {
      await write([...tail, table], this.#position);
      await write([header], 0);
    }
  }

  async #remove(): Promise<void> {
    const { failStop, disk, stagePath } = this.#options;
    this.#state = "removed";
    // The descriptor is still in use; a failure was met already, or does not matter any more.
    await this.#writing.catch(() => undefined);
    await this.#syncInFlight.catch(() => undefined);
    this.#close();
    await failStop.guard("removing a stage", () => disk.unlink(stagePath));
  }

  #releaseBuffer(): void {
    if (this.#buffer !== undefined) this.#options.writeBuffers.release(this.#buffer);
    this.#buffer = undefined;
    this.#bufferedBytes = 0;
  }

  #close(): void {
    this.#releaseBuffer();
    this.#options.disk.close(this.#fd);
    this.#options.onEnd(this);
  }
}
