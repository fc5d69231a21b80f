/**
 * The write path for a large blob. Streams the bytes into a staging file, verifies and syncs them, and publishes the
 * file by renaming it into its shard directory.
 */

import type { BufferAccount, Loan } from "../../../base/buffer-pool.ts";
import { totalLength } from "../../../base/chunks.ts";
import { DepositoError } from "../../../base/errors.ts";
import { DigestVerifier } from "../../../base/hash/blob-digest.ts";
import type { BlobId, WriteSequence } from "../../../base/ids.ts";
import { invariant } from "../../../base/invariant.ts";
import type { FailStop } from "../../disk/fail-stop.ts";
import { guardStaging } from "../../disk/guard-staging.ts";
import type { StorageDisk } from "../../disk/storage-disk.ts";
import type { BlobWriter, ExpectedContent } from "../../types.ts";
import {
  BlockTable,
  type CallerChecksum,
  encodeHeader,
  headerBytes,
  type StoredBlob,
  schemeToVerify,
} from "../blob-format.ts";
import type { BlobMetrics } from "../blob-metrics.ts";
import type { Shard } from "./shard.ts";

export interface FileBlobWriterOptions {
  readonly blobId: BlobId;
  readonly hasChecksum: CallerChecksum;
  readonly stagePath: string;
  readonly shard: Shard;
  readonly disk: StorageDisk;
  readonly failStop: FailStop;
  readonly metrics: BlobMetrics;
  readonly writeBuffers: BufferAccount;
  readonly nextWriteSequence: () => WriteSequence;
  /** Called once the blob is durably published, before the commit resolves. */
  readonly onPublished: (blobId: BlobId) => Promise<void>;
  /** Called once, when the staging file has been published or removed. */
  readonly onEnd: (writer: FileBlobWriter) => void;
}

/** The size of one buffer, and so of one buffered write. */
const writeBufferBytes = 256 * 1024;
/**
 * A background sync starts after this many bytes, so that the final sync and concurrent syncs of the log stay short.
 */
const syncEveryBytes = 16 * 1024 * 1024;

/**
 * The states of the writer:
 *
 *   writing ──commit()──────────────────► committing ──► committed
 *      ├─────seal()──► sealed ──publish()──────┘
 *      └─────cancel(), or a failure──► removed
 *
 * Small chunks are buffered, because each write wakes a thread. The writer holds at most two buffers, and fills one
 * while the other is written. A chunk is written directly, without a copy, if it is at least as large as a buffer or if
 * the writers have used up their share of memory.
 */
export class FileBlobWriter implements BlobWriter {
  readonly blobId: BlobId;
  readonly #options: FileBlobWriterOptions;
  readonly #fd: number;
  readonly #digest: DigestVerifier | undefined;
  readonly #table: BlockTable;
  /** Holds the `#bufferedBytes` most recent bytes, which have not been written yet. */
  #buffer: Loan | undefined;
  #bufferedBytes = 0;
  /** The write in flight. If it fails, the next write or the commit throws the error. */
  #writing: Promise<void> = Promise.resolve();
  /** The file offset of the next write. */
  #position = headerBytes;
  #sizeBytes = 0;
  #lastSyncPosition = 0;
  #syncInFlight: Promise<void> = Promise.resolve();
  #state: "writing" | "sealed" | "committing" | "committed" | "removed" = "writing";
  /** The call in flight, which `cancel` waits for. Never rejects. */
  #inFlight: Promise<unknown> = Promise.resolve();
  #busy = false;
  #removal: Promise<void> = Promise.resolve();
  #failure: { readonly error: unknown } | undefined;

  private constructor(options: FileBlobWriterOptions, fd: number) {
    this.blobId = options.blobId;
    this.#options = options;
    this.#fd = fd;
    const scheme = schemeToVerify(options.hasChecksum);
    this.#digest = scheme && new DigestVerifier(scheme);
    this.#table = options.hasChecksum instanceof BlockTable ? options.hasChecksum : new BlockTable(options.blobId);
  }

  static async open(options: FileBlobWriterOptions): Promise<FileBlobWriter> {
    await options.shard.prepare();
    const fd = await guardStaging(options.failStop, "creating a staging file", () =>
      options.disk.create(options.stagePath),
    );
    return new FileBlobWriter(options, fd);
  }

  async write(chunk: Uint8Array): Promise<void> {
    this.#checkWriting();
    await this.#exclusively(async () => {
      this.#add(chunk);
      if (chunk.length >= writeBufferBytes) return await this.#writeDirect(chunk);
      for (let at = 0; at < chunk.length;) {
        this.#buffer ??= this.#options.writeBuffers.tryLend(writeBufferBytes);
        if (this.#buffer === undefined) return await this.#writeDirect(chunk.subarray(at));
        const part = chunk.subarray(at, at + writeBufferBytes - this.#bufferedBytes);
        this.#buffer.bytes.set(part, this.#bufferedBytes);
        this.#bufferedBytes += part.length;
        at += part.length;
        if (this.#bufferedBytes === writeBufferBytes) await this.#flushBuffer(this.#buffer);
      }
    });
  }

  async commit(expected: ExpectedContent, checksum?: number): Promise<StoredBlob> {
    this.#checkWriting();
    this.#state = "committing";
    return await this.#exclusively(async () => {
      const checksums = this.#table.finish();
      const blob = this.#verify(expected, checksums.tableCrc === checksum);
      await this.#writing;
      await this.#writeTailAndHeader(blob, checksums, this.#buffered);
      this.#releaseBuffer();
      // Only a deposit hashes its bytes itself. Any other copy may be one that the catalog names already.
      const isDeposit = this.#digest === undefined;
      if (!isDeposit) await this.#sync();
      await this.#publish(blob, isDeposit ? () => this.#sync() : undefined);
      return blob;
    });
  }

  /**
   * The first half of a commit, for a blob in memory: verifies, writes and syncs the bytes. The blob is not visible yet
   * and can still be cancelled.
   * @throws {DepositoError} as `commit`.
   */
  async seal(bytes: Uint8Array, expected: ExpectedContent): Promise<StoredBlob> {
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

  /** The second half of a commit: makes the sealed blob visible, durably. */
  async publish(blob: StoredBlob): Promise<void> {
    invariant(this.#state === "sealed", () => `blob ${this.blobId} is ${this.#state}, not sealed`);
    this.#state = "committing";
    await this.#exclusively(() => this.#publish(blob));
  }

  async cancel(): Promise<void> {
    // Reject new calls while waiting for the one in flight.
    this.#failure ??= { error: new DepositoError("upload-aborted", `blob ${this.blobId} was aborted`) };
    await this.#inFlight;
    if (this.#state !== "writing" && this.#state !== "sealed") return await this.#removal;
    this.#removal = this.#remove();
    await this.#removal;
  }

  /** Runs one call. If it fails, the staging file is removed and every later call fails with the same error. */
  async #exclusively<Result>(task: () => Promise<Result>): Promise<Result> {
    invariant(!this.#busy, () => `blob ${this.blobId}: a call started before the previous one finished`);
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

  /** Adds the next payload bytes to the hash, the CRC table and the size. */
  #add(bytes: Uint8Array): void {
    this.#digest?.update(bytes);
    if (this.#table !== this.#options.hasChecksum) this.#table.add(bytes);
    this.#sizeBytes += bytes.length;
  }

  /**
   * Starts writing the buffer once the previous write has finished, so that a slow disk applies backpressure to the
   * sender.
   */
  async #flushBuffer(buffer: Loan): Promise<void> {
    await this.#writing;
    this.#buffer = undefined;
    this.#bufferedBytes = 0;
    this.#writing = this.#append([buffer.bytes]).finally(() => buffer.end(true));
    this.#writing.catch(() => undefined);
  }

  /** Writes any buffered bytes and then the chunk, without copying the chunk. */
  async #writeDirect(chunk: Uint8Array): Promise<void> {
    await this.#writing;
    await this.#append([...this.#buffered, chunk]);
    this.#releaseBuffer();
  }

  get #buffered(): readonly Uint8Array[] {
    return this.#buffer === undefined ? [] : [this.#buffer.bytes.subarray(0, this.#bufferedBytes)];
  }

  async #append(parts: readonly Uint8Array[]): Promise<void> {
    const { failStop, disk } = this.#options;
    const at = this.#position;
    this.#position += totalLength(parts);
    await guardStaging(failStop, "writing a staging file", () => disk.write(this.#fd, parts, at));
    if (this.#position - this.#lastSyncPosition < syncEveryBytes) return;
    await this.#syncInFlight; // limits unsynced data to twice `syncEveryBytes`
    this.#lastSyncPosition = this.#position;
    this.#syncInFlight = failStop.guard("syncing a staging file", () => disk.syncFile(this.#fd));
    this.#syncInFlight.catch(() => undefined); // `failStop` records the error, and the next await rethrows it
  }

  /**
   * Checks the size and digest of the received bytes, and assigns the blob its staging sequence number. If only the
   * coordinator hashed the bytes, a CRC is compared instead, and a mismatch is reported as a digest mismatch.
   */
  #verify(expected: ExpectedContent, hasSameChecksum = false): StoredBlob {
    if (this.#sizeBytes !== expected.sizeBytes)
      throw new DepositoError("size-mismatch", `expected ${expected.sizeBytes} bytes, received ${this.#sizeBytes}`);
    const { sha256 } = expected;
    if (!(this.#digest?.matches(sha256) ?? hasSameChecksum))
      throw new DepositoError("digest-mismatch", `the received bytes do not match sha256 ${sha256}`);
    return {
      blobId: this.blobId,
      sizeBytes: this.#sizeBytes,
      sha256,
      writeSequence: this.#options.nextWriteSequence(),
    };
  }

  async #sync(): Promise<void> {
    const { failStop, disk, metrics } = this.#options;
    await this.#syncInFlight;
    await failStop.guard("syncing a staging file", () => disk.syncFile(this.#fd));
    metrics.fileSyncs.inc();
  }

  async #publish({ sizeBytes }: StoredBlob, sync?: () => Promise<void>): Promise<void> {
    const { shard, stagePath, onPublished } = this.#options;
    await shard.publish([{ blobId: this.blobId, stagePath, sizeBytes, sync }]);
    await onPublished(this.blobId);
    this.#state = "committed";
    this.#close();
  }

  /** Writes the remaining payload, the CRC table and the header. */
  async #writeTailAndHeader(
    blob: StoredBlob,
    { table, tableCrc }: ReturnType<BlockTable["finish"]>,
    tail: readonly Uint8Array[],
  ): Promise<void> {
    const { failStop, disk } = this.#options;
    const header = encodeHeader({ blob, tableCrc });
    const write = (parts: readonly Uint8Array[], at: number) =>
      guardStaging(failStop, "writing a staging file", () => disk.write(this.#fd, parts, at));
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
    // Wait until the descriptor is idle. Any error has already been reported or is irrelevant now.
    await this.#writing.catch(() => undefined);
    await this.#syncInFlight.catch(() => undefined);
    this.#close();
    await failStop.guard("removing a staging file", () => disk.unlink(stagePath));
  }

  #releaseBuffer(): void {
    this.#buffer?.end(true);
    this.#buffer = undefined;
    this.#bufferedBytes = 0;
  }

  #close(): void {
    this.#releaseBuffer();
    this.#options.disk.close(this.#fd);
    this.#options.onEnd(this);
  }
}
