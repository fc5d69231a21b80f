/**
 * The file of one resumable upload: the bytes received so far, preceded by a crash-safe record of the upload's
 * progress. `UploadStore` opens it for the duration of one request.
 */

import { DepositoError } from "../../base/errors.ts";
import { crc32 } from "../../base/hash/crc32.ts";
import { markTransient } from "../../base/transient-buffers.ts";
import { readFailure } from "../disk/disk-errors.ts";
import type { FailStop } from "../disk/fail-stop.ts";
import { guardStaging } from "../disk/guard-staging.ts";
import type { StorageDisk } from "../disk/storage-disk.ts";
import type { FileExtent } from "../types.ts";
import type { UploadRecord } from "./upload-record.ts";
import { decodeSlot, encodeSlot, type SlotContent, slotBytes } from "./upload-slot.ts";

export interface UploadFileOptions {
  readonly path: string;
  readonly disk: StorageDisk;
  readonly failStop: FailStop;
  /**
   * The checkpoint interval. It limits how much a client must resend if the node crashes during a part, and how much is
   * left to sync at the end of each part, while the client waits.
   */
  readonly checkpointEveryBytes: number;
}

/** An upload's plain bytes and record, however its file stores them. */
export interface OpenUpload
  extends AsyncDisposable,
    Pick<UploadFile, "record" | "rollBack" | "commit" | "checkpointIfDue" | "read"> {
  readonly extent: FileExtent | undefined;
  write(chunk: Uint8Array): Promise<void>;
}

const dataOffset = 2 * slotBytes;
const readBytes = 256 * 1024;

/**
 * The file layout:
 *
 *   slot │ slot │ bytes …
 *
 * Each slot holds a version of the upload's record. The slots are written alternately, and only after the bytes that
 * the record covers have been synced. So one slot is always intact, and the bytes it covers are on disk. Calls must not
 * overlap.
 */
export class UploadFile {
  readonly #options: UploadFileOptions;
  readonly #fd: number;
  #sequence: number;
  #record: UploadRecord;
  /** The number of bytes written, including those that are not durable yet. */
  #writtenBytes: number;
  #overheadBytes: number;
  #crc: number;
  /** The checkpoint in flight. Never rejects, because `failStop` records the failure. */
  #checkpointing: Promise<void> = Promise.resolve();
  #checkpointedBytes: number;

  private constructor(options: UploadFileOptions, fd: number, { sequence, record }: SlotContent) {
    this.#options = options;
    this.#fd = fd;
    this.#sequence = sequence;
    this.#record = record;
    this.#writtenBytes = record.keptBytes;
    this.#overheadBytes = record.overheadBytes ?? 0;
    this.#checkpointedBytes = record.keptBytes;
    this.#crc = record.crc;
  }

  /** Returns undefined if neither slot is valid, which makes the file unusable. */
  static async open(options: UploadFileOptions): Promise<UploadFile | undefined> {
    const { disk, path } = options;
    const fd = await disk.open(path, "update");
    const head = Buffer.alloc(dataOffset);
    try {
      await disk.read(fd, head, 0);
    } catch (error) {
      disk.close(fd);
      throw error;
    }
    const [first, second] = [decodeSlot(head.subarray(0, slotBytes)), decodeSlot(head.subarray(slotBytes))];
    const newest = (first?.sequence ?? -1) > (second?.sequence ?? -1) ? first : second;
    if (newest === undefined) {
      disk.close(fd);
      return undefined;
    }
    const file = new UploadFile(options, fd, newest);
    // The slot may not be synced yet, and its offset is about to be reported to the client.
    await file.#sync();
    return file;
  }

  /** The latest record written. It is durable unless `checkpointIfDue` wrote it. */
  get record(): UploadRecord {
    return this.#record;
  }

  /** The offset in the upload of the next byte to write. */
  get offset(): number {
    return this.#writtenBytes;
  }

  /**
   * Appends a chunk that holds `sizeBytes` of the upload; `commit` makes it durable.
   * @throws {DepositoError} `not-enough-space`, `storage-failed`
   */
  async write(chunk: Uint8Array, sizeBytes = chunk.length): Promise<void> {
    const { disk, failStop } = this.#options;
    await guardStaging(failStop, "writing an upload", () =>
      disk.write(this.#fd, [chunk], dataOffset + this.#writtenBytes + this.#overheadBytes),
    );
    this.#crc = crc32(chunk, this.#crc);
    this.#writtenBytes += sizeBytes;
    this.#overheadBytes += chunk.length - sizeBytes;
  }

  /** Discards the bytes written since the last record. */
  async rollBack(): Promise<void> {
    await this.#checkpointing;
    this.#writtenBytes = this.#record.keptBytes;
    this.#overheadBytes = this.#record.overheadBytes ?? 0;
    this.#crc = this.#record.crc;
  }

  /** Makes all written bytes durable, together with the updated record. @throws {DepositoError} `storage-failed` */
  async commit(change: Pick<UploadRecord, "touchedAt"> & Partial<Pick<UploadRecord, "blobIds">>): Promise<void> {
    await this.#checkpointing;
    await this.#writeRecord({ ...this.#reached(), ...change });
    await this.#sync();
  }

  /** Writes a record in the background every `checkpointEveryBytes`, so that little progress is lost in a crash. */
  async checkpointIfDue(): Promise<void> {
    if (this.#writtenBytes - this.#checkpointedBytes < this.#options.checkpointEveryBytes) return;
    await this.#checkpointing; // limits the amount of unsynced data
    this.#checkpointedBytes = this.#writtenBytes;
    this.#checkpointing = this.#writeRecord(this.#reached()).catch(() => undefined);
  }

  /** The position of the bytes that the record covers. A blob may hard-link them, so they are never overwritten. */
  get extent(): FileExtent {
    return { path: this.#options.path, offsetBytes: dataOffset, sizeBytes: this.#record.keptBytes };
  }

  /**
   * Yields the stored bytes that the record covers.
   * @throws {DepositoError} `storage-unreadable`; `blob-damaged`, at the latest before the last chunk
   */
  async *read(): AsyncGenerator<Uint8Array> {
    const { disk, path } = this.#options;
    const { keptBytes, overheadBytes = 0, crc: expected } = this.#record;
    const storedBytes = keptBytes + overheadBytes;
    let crc = 0;
    for (let at = 0; at < storedBytes;) {
      const chunk = Buffer.allocUnsafeSlow(Math.min(readBytes, storedBytes - at));
      const length = await disk.read(this.#fd, chunk, dataOffset + at).catch((cause: unknown) => {
        throw readFailure(path, cause, "blob-damaged");
      });
      crc = crc32(chunk, crc);
      at += chunk.length;
      if (length < chunk.length || (at === storedBytes && crc !== expected))
        throw new DepositoError("blob-damaged", `${path} is truncated or does not match its checksum`);
      yield markTransient(chunk);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#checkpointing;
    this.#options.disk.close(this.#fd);
  }

  /** The record that covers all written bytes. */
  #reached(): UploadRecord {
    const overhead = this.#overheadBytes > 0 && { overheadBytes: this.#overheadBytes };
    return { ...this.#record, keptBytes: this.#writtenBytes, ...overhead, crc: this.#crc };
  }

  async #writeRecord(record: UploadRecord): Promise<void> {
    await this.#sync();
    const slot = encodeSlot(this.#sequence + 1, record);
    const { disk, failStop } = this.#options;
    const at = ((this.#sequence + 1) % 2) * slotBytes;
    await failStop.guard("writing an upload's record", () => disk.write(this.#fd, [slot], at));
    this.#sequence += 1;
    this.#record = record;
  }

  async #sync(): Promise<void> {
    const { disk, failStop } = this.#options;
    await failStop.guard("syncing an upload", () => disk.syncFile(this.#fd));
  }
}
