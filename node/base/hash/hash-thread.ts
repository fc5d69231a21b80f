/**
 * Computes the SHA-256 and other digests of a body: in a worker thread for large bodies, so that the event loop stays
 * free, or inline. The worker's code is in `hash-thread-worker.ts`.
 */

import { Worker } from "node:worker_threads";
import { splitChunks } from "../chunks.ts";
import { DepositoError } from "../errors.ts";
import type { Sha256 } from "../ids.ts";
import { type DigestAlgorithm, type Digests, RunningDigests } from "./digests.ts";

/** A message to the worker. `start` and `end` are offsets in the shared memory. */
export type HashRequest =
  | { readonly type: "begin"; readonly body: number; readonly algorithms: readonly DigestAlgorithm[] }
  | { readonly type: "add"; readonly body: number; readonly start: number; readonly end: number }
  | { readonly type: "digest" | "drop"; readonly body: number };

export type HashResponse =
  | { readonly type: "free"; readonly start: number }
  | { readonly type: "digest"; readonly body: number; readonly digests: Digests };

/** Computes the SHA-256 of one body, and other digests in the same pass. Await each call before making the next. */
export interface BodyHash {
  /** Adds the next bytes. Resolves when the caller may reuse the chunks. */
  add(chunks: readonly Uint8Array[]): Promise<void> | void;
  digest(): Promise<Sha256>;
  /** An alternative to `digest` that returns all digests, including the SHA-256. */
  digests(): Promise<BodyDigests>;
  /** Releases the hash. Must be called after both success and failure; is idempotent. */
  drop(): void;
}

export type BodyDigests = Digests & { readonly sha256: Sha256 };

const slotBytes = 512 * 1024;
const slots = 10;
// TypeScript in the repository, JavaScript in the published package.
const suffix = import.meta.url.endsWith(".ts") ? "ts" : "js";
const workerFile = new URL(`hash-thread-worker.${suffix}`, import.meta.url);

type HashJob = Pick<BodyHash, "add" | "drop"> & { readonly digests: () => Promise<Digests> };

/**
 * The main thread's handle on the worker. When no slot is free, `add` waits, which applies backpressure to the client.
 *
 *   add ──copy──► slot of the shared memory ──"add"──► worker
 *                   ▲──────────────"free"─────────────────┘
 */
class HashThread {
  readonly #memory = new SharedArrayBuffer(slots * slotBytes);
  readonly #bytes = Buffer.from(this.#memory);
  readonly #worker = new Worker(workerFile, { workerData: this.#memory, execArgv: [] });
  readonly #bodies = new Set<number>();
  readonly #freeSlots = Array.from({ length: slots }, (_, index) => index * slotBytes);
  /** Bodies waiting for a slot, in FIFO order. */
  readonly #slotWaiters: PromiseWithResolvers<number>[] = [];
  readonly #digests = new Map<number, PromiseWithResolvers<Digests>>();
  #lastBodyId = 0;
  #failure: { readonly error: unknown } | undefined;

  constructor(onFailure: () => void) {
    this.#worker.on("message", (response: HashResponse) => {
      if (response.type === "digest") this.#digests.get(response.body)?.resolve(response.digests);
      else this.#release(response.start);
    });
    this.#worker.on("error", (error) => {
      onFailure();
      this.#failure = { error };
      for (const { reject } of [...this.#slotWaiters, ...this.#digests.values()]) reject(error);
    });
  }

  startJob(algorithms: readonly DigestAlgorithm[]): HashJob {
    const body = ++this.#lastBodyId;
    this.#bodies.add(body);
    this.#worker.ref();
    this.#post({ type: "begin", body, algorithms });
    return {
      add: async (chunks) => {
        for (const parts of splitChunks(slotBytes, chunks)) await this.#add(body, parts);
      },
      digests: async () => {
        if (!this.#bodies.has(body)) throw new DepositoError("upload-aborted", "the upload was aborted");
        this.#throwIfFailed();
        const digest = Promise.withResolvers<Digests>();
        this.#digests.set(body, digest);
        this.#post({ type: "digest", body });
        return await digest.promise;
      },
      drop: () => {
        if (!this.#bodies.delete(body)) return;
        this.#digests.delete(body);
        this.#post({ type: "drop", body });
        // An idle thread must not keep the process alive.
        if (this.#bodies.size === 0) this.#worker.unref();
      },
    };
  }

  #throwIfFailed(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  async #add(body: number, parts: readonly Uint8Array[]): Promise<void> {
    this.#throwIfFailed();
    const start = this.#freeSlots.pop() ?? (await this.#waitForSlot());
    if (!this.#bodies.has(body)) return this.#release(start); // the body was dropped while it waited
    let end = start;
    for (const part of parts) {
      // `set` copies into shared memory byte by byte unless source and target have the same alignment, so use `fill`.
      this.#bytes.fill(part, end, end + part.length);
      end += part.length;
    }
    this.#post({ type: "add", body, start, end });
  }

  #waitForSlot(): Promise<number> {
    const slot = Promise.withResolvers<number>();
    this.#slotWaiters.push(slot);
    return slot.promise;
  }

  #release(start: number): void {
    const next = this.#slotWaiters.shift();
    if (next === undefined) this.#freeSlots.push(start);
    else next.resolve(start);
  }

  #post(request: HashRequest): void {
    this.#worker.postMessage(request);
  }
}

/**
 * Shared by the whole process, like the system's thread pool. Started for the first large body, and again after a
 * failure.
 */
let thread: HashThread | undefined;

/** Hashes a body in the worker thread. */
export function hashInWorker(extraAlgorithms: readonly DigestAlgorithm[] = []): BodyHash {
  thread ??= new HashThread(() => (thread = undefined));
  return bodyHashOf(thread.startJob(["sha256", ...extraAlgorithms]));
}

/** Hashes a body synchronously on the calling thread. */
export function hashInline(extraAlgorithms: readonly DigestAlgorithm[] = []): BodyHash {
  const running = new RunningDigests(["sha256", ...extraAlgorithms]);
  return bodyHashOf({
    add: (chunks) => {
      for (const chunk of chunks) running.update(chunk);
    },
    digests: async () => running.digests(),
    drop: () => undefined,
  });
}

function bodyHashOf(job: HashJob): BodyHash {
  const digests = job.digests as () => Promise<BodyDigests>;
  return { ...job, digests, digest: async () => (await digests()).sha256 };
}
