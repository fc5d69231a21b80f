/**
 * Writes new files on another thread, in batches and in order, while this thread decrypts. For a small file, each call
 * through Node's thread pool would cost more than its work.
 */

import { Worker } from "node:worker_threads";
import type { Batch, BatchResult, NewFile, Piece } from "./write-thread-worker.ts";

type OnEnd = (error: Error | undefined) => void;

const batchBytes = 1 << 20;
const batchPieces = 128;
const maxSentBatches = 8;
// TypeScript in the repository, JavaScript in the published package.
const suffix = import.meta.url.endsWith(".ts") ? "ts" : "js";
const workerFile = new URL(`write-thread-worker.${suffix}`, import.meta.url);

export class WriteThread {
  readonly #worker = new Worker(workerFile, { resourceLimits: { maxYoungGenerationSizeMb: 4 } });
  readonly #freeBuffers: ArrayBuffer[] = [];
  /** Of the files whose end the worker has not confirmed, oldest first. */
  readonly #callbacks: OnEnd[] = [];
  #bytes = new Uint8Array(batchBytes);
  #usedBytes = 0;
  #pieces: Piece[] = [];
  #sentBatches = 0;
  #nextResult = Promise.withResolvers<void>();
  #fatal: unknown;

  constructor() {
    this.#worker.on("message", (result: BatchResult) => this.#onResult(result));
  }

  /** Resolves once the bytes are handed over. Later calls throw what `onEnd` has thrown. */
  async write(file: NewFile, bytes: AsyncIterable<Uint8Array> | Iterable<Uint8Array>, onEnd: OnEnd): Promise<void> {
    try {
      for await (const chunk of bytes) {
        await this.#untilSent(maxSentBatches);
        this.#add(file, chunk);
      }
    } catch (error) {
      this.#pieceOf(file).end = "discard";
      throw error;
    }
    this.#pieceOf(file).end = "keep";
    this.#callbacks.push(onEnd);
    if (this.#pieces.length < batchPieces) return;
    this.#send();
    await this.#untilSent(maxSentBatches);
  }

  /** Waits for all files, and ends the thread. */
  async close(): Promise<void> {
    this.#send();
    try {
      await this.#untilSent(0);
    } finally {
      await this.#worker.terminate();
    }
  }

  #add(file: NewFile, chunk: Uint8Array): void {
    for (let at = 0; at < chunk.length;) {
      const next = chunk.subarray(at, at + batchBytes - this.#usedBytes);
      this.#bytes.set(next, this.#usedBytes);
      this.#pieceOf(file).sizeBytes += next.length;
      this.#usedBytes += next.length;
      at += next.length;
      if (this.#usedBytes === batchBytes) this.#send();
    }
  }

  #pieceOf(file: NewFile): Piece {
    if (this.#pieces.at(-1)?.file !== file) this.#pieces.push({ file, sizeBytes: 0, end: undefined });
    return this.#pieces.at(-1) as Piece;
  }

  #send(): void {
    const { buffer } = this.#bytes;
    this.#worker.postMessage({ buffer, pieces: this.#pieces } satisfies Batch, [buffer]);
    this.#sentBatches += 1;
    this.#bytes = new Uint8Array(this.#freeBuffers.pop() ?? new ArrayBuffer(batchBytes));
    this.#usedBytes = 0;
    this.#pieces = [];
  }

  async #untilSent(maxBatches: number): Promise<void> {
    while (this.#sentBatches > maxBatches) await this.#nextResult.promise;
    if (this.#fatal !== undefined) throw this.#fatal as unknown;
  }

  #onResult({ buffer, failures }: BatchResult): void {
    for (const failure of failures)
      try {
        this.#callbacks.shift()?.(failure && Object.assign(new Error(failure.message), failure));
      } catch (error) {
        this.#fatal ??= error;
      }
    this.#freeBuffers.push(buffer);
    this.#sentBatches -= 1;
    this.#nextResult.resolve();
    this.#nextResult = Promise.withResolvers();
  }
}
