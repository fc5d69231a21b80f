/** The pool of worker threads that hash large bodies. The workers' code is in `hash-thread-worker.ts`. */

import { availableParallelism } from "node:os";
import { Worker } from "node:worker_threads";
import { splitChunks } from "../chunks.ts";
import { systemClock } from "../clock.ts";
import { DepositoError } from "../errors.ts";
import type { DigestAlgorithm, Digests, Section } from "./digests.ts";

/** A message to the worker. `start` and `end` are offsets in the shared memory. */
export type HashRequest =
  | { readonly type: "begin"; readonly body: number; readonly algorithms: readonly DigestAlgorithm[] }
  | {
      readonly type: "add";
      readonly body: number;
      readonly start: number;
      readonly end: number;
      readonly sections: readonly Section[];
    }
  | { readonly type: "digest" | "drop"; readonly body: number };

export type HashResponse =
  | { readonly type: "free"; readonly body: number; readonly start: number; readonly sections: readonly string[] }
  | { readonly type: "digest"; readonly body: number; readonly digests: Digests };

/** The hashing of one body. */
export interface HashJob {
  /** Adds more sections, and the next bytes. Resolves when the caller may reuse the chunks. */
  add(chunks: readonly Uint8Array[], sections: readonly Section[]): Promise<void> | void;
  /** Resolves after the digests of all sections have been reported. */
  digests(): Promise<Digests>;
  drop(): void;
}

type SectionListener = (digests: readonly string[]) => void;

/** One event loop cannot receive bytes faster than this many threads hash them. */
const maxThreads = Math.min(availableParallelism(), 4);
/** A thread takes about 15 MiB, so it ends after this long without work. */
const idleThreadMs = 60_000;
const slotBytes = 1024 * 1024;
const slots = 4;
// TypeScript in the repository, JavaScript in the published package.
const suffix = import.meta.url.endsWith(".ts") ? "ts" : "js";
const workerFile = new URL(`hash-thread-worker.${suffix}`, import.meta.url);

/**
 * The main thread's handle on a worker. When no slot is free, `add` waits, which applies backpressure to the client.
 *
 *   add ──copy──► slot of the shared memory ──"add"──► worker
 *                   ▲──────────────"free"─────────────────┘
 */
class HashThread {
  readonly #memory = new SharedArrayBuffer(slots * slotBytes);
  readonly #bytes = Buffer.from(this.#memory);
  readonly #worker = new Worker(workerFile, { workerData: this.#memory, execArgv: [] });
  readonly #bodies = new Map<number, SectionListener>();
  readonly #freeSlots = Array.from({ length: slots }, (_, index) => index * slotBytes);
  /** Bodies waiting for a slot, in FIFO order. */
  readonly #slotWaiters: PromiseWithResolvers<number>[] = [];
  readonly #digests = new Map<number, PromiseWithResolvers<Digests>>();
  #lastBodyId = 0;
  #cancelEnd = (): void => undefined;
  #failure: { readonly error: unknown } | undefined;

  constructor() {
    this.#worker.on("message", (response: HashResponse) => {
      if (response.type === "digest") return this.#digests.get(response.body)?.resolve(response.digests);
      this.#bodies.get(response.body)?.(response.sections);
      this.#release(response.start);
    });
    this.#worker.on("error", (error) => {
      threads.delete(this);
      this.#failure = { error };
      for (const { reject } of [...this.#slotWaiters, ...this.#digests.values()]) reject(error);
    });
  }

  get jobCount(): number {
    return this.#bodies.size;
  }

  startJob(algorithms: readonly DigestAlgorithm[], onSections: SectionListener): HashJob {
    const body = ++this.#lastBodyId;
    this.#bodies.set(body, onSections);
    this.#cancelEnd();
    this.#worker.ref();
    this.#post({ type: "begin", body, algorithms });
    return {
      add: async (chunks, sections) => {
        for (const [at, parts] of splitChunks(slotBytes, chunks).entries())
          await this.#add(body, parts, at === 0 ? sections : []);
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
        if (this.#bodies.size === 0) this.#becomeIdle();
      },
    };
  }

  #becomeIdle(): void {
    // An idle thread must not keep the process alive.
    this.#worker.unref();
    this.#cancelEnd = systemClock.after(idleThreadMs, () => {
      threads.delete(this);
      void this.#worker.terminate();
    });
  }

  #throwIfFailed(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  async #add(body: number, parts: readonly Uint8Array[], sections: readonly Section[]): Promise<void> {
    this.#throwIfFailed();
    const start = this.#freeSlots.pop() ?? (await this.#waitForSlot());
    if (!this.#bodies.has(body)) return this.#release(start); // the body was dropped while it waited
    let end = start;
    for (const part of parts) {
      // `set` copies into shared memory byte by byte unless source and target have the same alignment, so use `fill`.
      this.#bytes.fill(part, end, end + part.length);
      end += part.length;
    }
    this.#post({ type: "add", body, start, end, sections });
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

/** Shared by the whole process, like the system's thread pool. A thread is started when all others are at work. */
const threads = new Set<HashThread>();

/** Starts hashing a body on the thread that has the fewest. `onSections` gets the digests of its sections, in order. */
export function startHashJob(algorithms: readonly DigestAlgorithm[], onSections: SectionListener): HashJob {
  let [thread] = [...threads].sort((one, other) => one.jobCount - other.jobCount);
  if (thread === undefined || (thread.jobCount > 0 && threads.size < maxThreads)) {
    thread = new HashThread();
    threads.add(thread);
  }
  return thread.startJob(algorithms, onSections);
}
