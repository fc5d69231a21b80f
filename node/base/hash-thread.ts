import { createHash } from "node:crypto";
import { Worker } from "node:worker_threads";
import { cutTo } from "./chunks.ts";
import { DepositoError } from "./errors.ts";
import type { Sha256 } from "./ids.ts";

/** What the thread is to do; `start` and `end` are places in the shared memory. */
export type Order =
  | { readonly type: "add"; readonly body: number; readonly start: number; readonly end: number }
  | { readonly type: "digest" | "drop"; readonly body: number };

export type Answer =
  | { readonly type: "free"; readonly start: number }
  | { readonly type: "digest"; readonly body: number; readonly sha256: string };

/** The sha256 of one body. Calls are sequential: one at a time, each awaited. */
export interface BodyHash {
  /** Takes the next bytes; resolves when they are needed no more. */
  add(chunks: readonly Uint8Array[]): Promise<void> | void;
  digest(): Promise<Sha256>;
  /** Must be called at the end, however that comes; may be called twice. */
  drop(): void;
}

const slotBytes = 512 * 1024;
const slots = 10;
// TypeScript in the repository, JavaScript in the published package.
const suffix = import.meta.url.endsWith(".ts") ? "ts" : "js";
const workerFile = new URL(`hash-thread-worker.${suffix}`, import.meta.url);

/**
 * A thread that hashes bodies beside the event loop.
 *
 *   add ──copy──► slot of the shared memory ──order──► thread
 *                   ▲──────────────"free"─────────────────┘      where none is free, the body waits, and so does its client
 */
class HashThread {
  readonly #memory = new SharedArrayBuffer(slots * slotBytes);
  readonly #bytes = Buffer.from(this.#memory);
  readonly #worker = new Worker(workerFile, { workerData: this.#memory, execArgv: [] });
  readonly #bodies = new Set<number>();
  readonly #free = Array.from({ length: slots }, (_, at) => at * slotBytes);
  /** Bodies that wait for a slot, in their order. */
  readonly #waiting: PromiseWithResolvers<number>[] = [];
  readonly #digests = new Map<number, PromiseWithResolvers<Sha256>>();
  #last = 0;
  #failure: { readonly error: unknown } | undefined;

  constructor(onFailure: () => void) {
    this.#worker.on("message", (answer: Answer) => {
      if (answer.type === "digest") this.#digests.get(answer.body)?.resolve(answer.sha256 as Sha256);
      else this.#release(answer.start);
    });
    this.#worker.on("error", (error) => {
      onFailure();
      this.#failure = { error };
      for (const { reject } of [...this.#waiting, ...this.#digests.values()]) reject(error);
    });
  }

  begin(): BodyHash {
    const body = ++this.#last;
    this.#bodies.add(body);
    this.#worker.ref();
    return {
      add: async (chunks) => {
        for (const parts of cutTo(slotBytes, chunks)) await this.#add(body, parts);
      },
      digest: async () => {
        if (!this.#bodies.has(body)) throw new DepositoError("upload-aborted", "the body was given up");
        this.#check();
        const digest = Promise.withResolvers<Sha256>();
        this.#digests.set(body, digest);
        this.#order({ type: "digest", body });
        return await digest.promise;
      },
      drop: () => {
        if (!this.#bodies.delete(body)) return;
        this.#digests.delete(body);
        this.#order({ type: "drop", body });
        // An idle thread must not keep the process alive.
        if (this.#bodies.size === 0) this.#worker.unref();
      },
    };
  }

  #check(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  async #add(body: number, parts: readonly Uint8Array[]): Promise<void> {
    this.#check();
    const start = this.#free.pop() ?? (await this.#nextFree());
    if (!this.#bodies.has(body)) return this.#release(start); // it was given up while it waited
    let end = start;
    for (const part of parts) {
      // Into shared memory `set` copies byte by byte, unless both sides are aligned alike.
      this.#bytes.fill(part, end, end + part.length);
      end += part.length;
    }
    this.#order({ type: "add", body, start, end });
  }

  #nextFree(): Promise<number> {
    const slot = Promise.withResolvers<number>();
    this.#waiting.push(slot);
    return slot.promise;
  }

  #release(start: number): void {
    const next = this.#waiting.shift();
    if (next === undefined) this.#free.push(start);
    else next.resolve(start);
  }

  #order(order: Order): void {
    this.#worker.postMessage(order);
  }
}

/** One for the process, as the system's threads are: it begins with the first large body, and a new one after a failure. */
let thread: HashThread | undefined;

/** Hashes a body beside the event loop. */
export function hashBeside(): BodyHash {
  thread ??= new HashThread(() => (thread = undefined));
  return thread.begin();
}

/** Hashes a body at once. */
export function hashHere(): BodyHash {
  const hash = createHash("sha256");
  return {
    add: (chunks) => {
      for (const chunk of chunks) hash.update(chunk);
    },
    digest: async () => hash.digest("hex") as Sha256,
    drop: () => undefined,
  };
}
