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
  /** How much a client sends again at most when the node is killed in the middle of a part. */
  readonly checkpointEveryBytes: number;
}

const dataOffset = 2 * slotBytes;
const readBytes = 256 * 1024;

/**
 * One upload on disk, open for one request:
 *
 *   slot │ slot │ bytes …
 *
 * Each slot holds the record of the upload. They are written in turn, each after the bytes that it counts were synced: so one
 * of them is always whole, and the bytes it counts are there. The caller awaits each call before the next.
 */
export class UploadFile {
  readonly #options: UploadFileOptions;
  readonly #fd: number;
  #sequence: number;
  #record: UploadRecord;
  /** All that was written, durable or not. */
  #writtenBytes: number;
  #crc: number;
  /** The record that is being written; it never rejects, because `failStop` keeps the failure. */
  #checkpointing: Promise<void> = Promise.resolve();
  #checkpointedBytes: number;

  private constructor(options: UploadFileOptions, fd: number, { sequence, record }: SlotContent) {
    this.#options = options;
    this.#fd = fd;
    this.#sequence = sequence;
    this.#record = record;
    this.#writtenBytes = record.keptBytes;
    this.#checkpointedBytes = record.keptBytes;
    this.#crc = record.crc;
  }

  /** Undefined when the file cannot be understood; it is of no use then. */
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
    // The slot may have been written and not synced; the client is about to be told what it says.
    await file.#sync();
    return file;
  }

  /** The newest one that was written: durable, but for one of `checkpointIfDue`. */
  get record(): UploadRecord {
    return this.#record;
  }

  /** Appends bytes; `commit` makes them durable. @throws {DepositoError} `not-enough-space`, `storage-failed` */
  async write(chunk: Uint8Array): Promise<void> {
    const { disk, failStop } = this.#options;
    await guardStaging(failStop, "writing an upload", () =>
      disk.write(this.#fd, [chunk], dataOffset + this.#writtenBytes),
    );
    this.#crc = crc32(chunk, this.#crc);
    this.#writtenBytes += chunk.length;
  }

  /** Drops what was written since the last record. */
  async rollBack(): Promise<void> {
    await this.#checkpointing;
    this.#writtenBytes = this.#record.keptBytes;
    this.#crc = this.#record.crc;
  }

  /** Makes all that was written durable, with the changed record. @throws {DepositoError} `storage-failed` */
  async commit(change: Pick<UploadRecord, "touchedAt"> & Partial<Pick<UploadRecord, "blobIds">>): Promise<void> {
    await this.#checkpointing;
    await this.#writeRecord({ ...this.#record, ...change, keptBytes: this.#writtenBytes, crc: this.#crc });
    await this.#sync();
  }

  /** Writes a record every `checkpointEveryBytes`, without waiting for it, so that a killed node goes on near where it was. */
  async checkpointIfDue(): Promise<void> {
    if (this.#writtenBytes - this.#checkpointedBytes < this.#options.checkpointEveryBytes) return;
    await this.#checkpointing; // bounds what is not yet on disk
    this.#checkpointedBytes = this.#writtenBytes;
    const reached = { ...this.#record, keptBytes: this.#writtenBytes, crc: this.#crc };
    this.#checkpointing = this.#writeRecord(reached).catch(() => undefined);
  }

  /** Where the bytes that the record counts lie. A blob may link them, so they are never overwritten. */
  get extent(): FileExtent {
    return { path: this.#options.path, offsetBytes: dataOffset, sizeBytes: this.#record.keptBytes };
  }

  /** The bytes that the record counts. @throws {DepositoError} `storage-unreadable`; `blob-damaged`, before the last chunk */
  async *read(): AsyncGenerator<Uint8Array> {
    const { disk, path } = this.#options;
    const { keptBytes, crc: expected } = this.#record;
    let crc = 0;
    for (let at = 0; at < keptBytes; ) {
      const chunk = Buffer.allocUnsafeSlow(Math.min(readBytes, keptBytes - at));
      const length = await disk.read(this.#fd, chunk, dataOffset + at).catch((cause: unknown) => {
        throw readFailure(path, cause, "blob-damaged");
      });
      crc = crc32(chunk, crc);
      at += chunk.length;
      if (length < chunk.length || (at === keptBytes && crc !== expected))
        throw new DepositoError("blob-damaged", `${path} does not hold what was written`);
      yield markTransient(chunk);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#checkpointing;
    this.#options.disk.close(this.#fd);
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
