/**
 * A `BlobWriter` for a blob that may turn out small or large. It buffers the bytes in memory, so that a small blob can
 * go into a segment, and spills to a staging file once the blob or the memory of all writers exceeds its limit.
 */

import { type BufferAccount, borrow, type Loan } from "../../base/buffer-pool.ts";
import { DepositoError } from "../../base/errors.ts";
import type { BlobId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { FailStop } from "../disk/fail-stop.ts";
import type { BlobWriter, ExpectedContent, SmallBlob } from "../types.ts";
import type { StoredBlob } from "./blob-format.ts";

export interface SpillingWriterOptions {
  readonly blobId: BlobId;
  readonly expectedBytes: number | undefined;
  /** A blob larger than this spills to disk. */
  readonly limitBytes: number;
  readonly writeBuffers: BufferAccount;
  readonly failStop: FailStop;
  /** Creates the staging file to spill to. */
  readonly stage: () => Promise<BlobWriter>;
  /** Stores and publishes an in-memory blob durably. */
  readonly store: (blob: SmallBlob) => Promise<StoredBlob>;
  /** Called once, when the blob is committed, spilled or aborted. */
  readonly onEnd: (writer: SpillingWriter) => void;
}

const initialBufferBytes = 4096;

/**
 * The states of the writer:
 *
 *   gathering ──write() beyond a limit──► staged: spilled to a staging file, whose writer takes all further calls
 *       ├──commit()──► committed
 *       └──cancel(), or a failure──► removed
 *
 * In the state `writeSequence`, the bytes are not durable yet. The state is unrelated to `Copy.writeSequence`, a sequence number.
 */
export class SpillingWriter implements BlobWriter {
  readonly blobId: BlobId;
  readonly #options: SpillingWriterOptions;
  #buffer: Loan;
  #sizeBytes = 0;
  #fileWriter: BlobWriter | undefined;
  #state: "gathering" | "staged" | "committing" | "committed" | "removed" = "gathering";
  #failure: { readonly error: unknown } | undefined;
  /** The call in flight. Never rejects. */
  #inFlight: Promise<unknown> = Promise.resolve();

  constructor(options: SpillingWriterOptions) {
    this.blobId = options.blobId;
    this.#options = options;
    const { expectedBytes = initialBufferBytes, limitBytes, writeBuffers } = options;
    const wantedBytes = Math.min(expectedBytes, limitBytes);
    this.#buffer = writeBuffers.tryLend(wantedBytes) ?? writeBuffers.lend(Math.min(wantedBytes, initialBufferBytes));
  }

  async write(chunk: Uint8Array): Promise<void> {
    this.#check();
    if (this.#fileWriter !== undefined) return await this.#fileWriter.write(chunk);
    if (this.#canBuffer(this.#sizeBytes + chunk.length)) return this.#appendToBuffer(chunk);
    const spilling = this.#spill(chunk);
    this.#inFlight = spilling.catch(() => undefined);
    await spilling;
  }

  async commit(expected: ExpectedContent, checksum?: number): Promise<StoredBlob> {
    this.#check();
    if (this.#fileWriter !== undefined) return await this.#fileWriter.commit(expected, checksum);
    this.#state = "committing";
    const storing = this.#store(expected, checksum);
    this.#inFlight = storing.catch(() => undefined);
    return await storing;
  }

  async cancel(): Promise<void> {
    // Reject new calls while waiting for the one in flight.
    this.#failure ??= { error: new DepositoError("upload-aborted", `blob ${this.blobId} was aborted`) };
    await this.#inFlight;
    if (this.#fileWriter !== undefined) return await this.#fileWriter.cancel();
    if (this.#state === "gathering") this.#end("removed");
  }

  get #bytes(): Buffer {
    return this.#buffer.bytes;
  }

  #canBuffer(sizeBytes: number): boolean {
    const { limitBytes, writeBuffers } = this.#options;
    return sizeBytes <= this.#bytes.length || (sizeBytes <= limitBytes && writeBuffers.canLend(limitBytes));
  }

  #appendToBuffer(chunk: Uint8Array): void {
    const length = this.#sizeBytes + chunk.length;
    if (length > this.#bytes.length) {
      const { limitBytes, writeBuffers } = this.#options;
      const larger = writeBuffers.lend(Math.min(Math.max(length, 2 * this.#bytes.length), limitBytes));
      this.#bytes.copy(larger.bytes, 0, 0, this.#sizeBytes);
      this.#buffer.end(true);
      this.#buffer = larger;
    }
    this.#bytes.set(chunk, this.#sizeBytes);
    this.#sizeBytes = length;
  }

  async #spill(chunk: Uint8Array): Promise<void> {
    try {
      this.#fileWriter = await this.#options.stage();
      const buffered = this.#bytes.subarray(0, this.#sizeBytes);
      this.#end("staged");
      await this.#fileWriter.write(buffered);
      await this.#fileWriter.write(chunk);
    } catch (error) {
      this.#failure ??= { error };
      if (this.#state === "gathering") this.#end("removed");
      throw error;
    }
  }

  async #store({ sizeBytes, sha256 }: ExpectedContent, checksum: number | undefined): Promise<StoredBlob> {
    try {
      const bytes = this.#bytes.subarray(0, this.#sizeBytes);
      if (bytes.length !== sizeBytes)
        throw new DepositoError("size-mismatch", `expected ${sizeBytes} bytes, received ${bytes.length}`);
      const stored = await this.#options.store({ info: { blobId: this.blobId, sizeBytes, sha256 }, bytes, checksum });
      this.#end("committed");
      return stored;
    } catch (error) {
      this.#failure = { error };
      this.#end("removed");
      throw error;
    }
  }

  #end(state: "staged" | "committed" | "removed"): void {
    this.#state = state;
    // A spill has yet to write the bytes, and a store that failed may still be writing them.
    this.#buffer.end(state === "committed");
    this.#buffer = borrow(0);
    this.#options.onEnd(this);
  }

  #check(): void {
    this.#options.failStop.check();
    if (this.#failure !== undefined) throw this.#failure.error;
    invariant(this.#state === "gathering" || this.#state === "staged", () => `blob ${this.blobId} is ${this.#state}`);
  }
}
