/** The pool of worker threads that hash large bodies. The workers' code is in `hash-thread-worker.ts`. */

import { availableParallelism } from "node:os";
import { Worker } from "node:worker_threads";
import { largeChunkBytes, recycle } from "../buffer-pool.ts";
import { splitChunks, totalLength } from "../chunks.ts";
import { systemClock } from "../clock.ts";
import { DepositoError } from "../errors.ts";
import { memoryBudgets } from "../memory-budgets.ts";
import { allocateTransient, freeTransient, isTransient } from "../transient-buffers.ts";
import type { DigestAlgorithm, Digests, Section } from "./digests.ts";

type Chunk = Uint8Array<ArrayBuffer>;

/** A message to the worker. */
export type HashRequest =
  | { readonly type: "begin"; readonly body: number; readonly algorithms: readonly DigestAlgorithm[] }
  | {
      readonly type: "add";
      readonly body: number;
      readonly bytes: Chunk;
      readonly sections: readonly Section[];
    }
  | { readonly type: "digest" | "drop"; readonly body: number };

export type HashResponse =
  | { readonly type: "free"; readonly body: number; readonly bytes: Chunk; readonly sections: readonly string[] }
  | { readonly type: "digest"; readonly body: number; readonly digests: Digests };

/** The hashing of one body. */
export interface HashJob {
  /** Like `BodyHash.add`, with the sections that the job has not been told of yet. */
  add(chunks: readonly Uint8Array[], sections: readonly Section[], isLastUse: boolean): Promise<void> | void;
  /** Resolves after the digests of all sections have been reported. */
  digests(): Promise<Digests>;
  drop(): void;
}

type SectionListener = (digests: readonly string[]) => void;

/** What becomes of a body's chunks once a thread has hashed them. */
interface Receiver {
  readonly onSections: SectionListener;
  /**
   * Gets each hashed chunk, which is otherwise recycled. The chunk keeps its slot in this thread until the promise
   * resolves, so a slow second stage slows down the first.
   */
  readonly nextStage?: (bytes: Chunk) => Promise<void>;
}

/** A job on one thread. */
interface ThreadJob extends HashJob {
  /** Moves a chunk's buffer to the thread without a copy. Resolves once the chunk has a slot there. */
  transfer(bytes: Chunk): Promise<void>;
}

const cores = availableParallelism();
/** Below this size, handing the chunks to a second thread costs more than it gains. */
const minStagedBytes = 4 << 20;
/** How many chunks, of about 1 MiB at most, a thread may have at once: enough to fill the lanes of MD5. */
const slots = 12;
/** By default the garbage of its messages would grow a thread's heap by tens of megabytes. */
const resourceLimits = { maxYoungGenerationSizeMb: 1 };
// TypeScript in the repository, JavaScript in the published package.
const suffix = import.meta.url.endsWith(".ts") ? "ts" : "js";
const workerFile = new URL(`hash-thread-worker.${suffix}`, import.meta.url);

/**
 * The main thread's handle on a worker. When no slot is free, `add` waits, which applies backpressure to the client.
 *
 *   add ──► the chunk's own buffer, or a copy ──"add"──► worker
 *            recycled ◄────────────────────────"free"──────┘
 */
class HashThread {
  readonly #worker = new Worker(workerFile, { execArgv: [], resourceLimits });
  readonly #bodies = new Map<number, Receiver>();
  readonly #pool: Set<HashThread>;
  #freeSlots = slots;
  /** Bodies waiting for a slot, in FIFO order. */
  readonly #slotWaiters: PromiseWithResolvers<void>[] = [];
  readonly #digests = new Map<number, PromiseWithResolvers<Digests>>();
  #lastBodyId = 0;
  #cancelEnd = (): void => undefined;
  #failure: { readonly error: unknown } | undefined;

  constructor(pool: Set<HashThread>) {
    this.#pool = pool.add(this);
    this.#worker.on("message", (response: HashResponse) => {
      if (response.type === "digest") return this.#digests.get(response.body)?.resolve(response.digests);
      const receiver = this.#bodies.get(response.body);
      receiver?.onSections(response.sections);
      if (receiver?.nextStage === undefined) {
        recycle(response.bytes.buffer);
        this.#release();
      } else void receiver.nextStage(response.bytes).then(() => this.#release());
    });
    this.#worker.on("error", (error) => {
      this.#pool.delete(this);
      this.#failure = { error };
      for (const { reject } of [...this.#slotWaiters, ...this.#digests.values()]) reject(error);
    });
  }

  get jobCount(): number {
    return this.#bodies.size;
  }

  startJob(algorithms: readonly DigestAlgorithm[], receiver: Receiver): ThreadJob {
    const body = ++this.#lastBodyId;
    this.#bodies.set(body, receiver);
    this.#cancelEnd();
    this.#worker.ref();
    this.#post({ type: "begin", body, algorithms });
    return {
      transfer: (bytes) => this.#add(body, () => bytes, []),
      add: async (chunks, sections, isLastUse) => {
        const [first] = chunks;
        if (isLastUse && chunks.length === 1 && first !== undefined && isTransient(first))
          return await this.#add(body, () => first, sections);
        for (const [at, parts] of splitChunks(largeChunkBytes, chunks).entries())
          await this.#add(body, () => copyOf(parts), at === 0 ? sections : []);
        if (isLastUse) freeTransient(chunks);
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
    // A thread takes about 15 MiB, but starting one costs more than hashing 20 MiB.
    this.#cancelEnd = systemClock.after(memoryBudgets().keepWarmMs, () => {
      this.#pool.delete(this);
      void this.#worker.terminate();
    });
  }

  #throwIfFailed(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  /** `take` is called once a slot is free, and returns the chunk to hand over. */
  async #add(body: number, take: () => Chunk, sections: readonly Section[]): Promise<void> {
    this.#throwIfFailed();
    if (this.#freeSlots > 0) this.#freeSlots -= 1;
    else await this.#waitForSlot();
    if (!this.#bodies.has(body)) return this.#release(); // the body was dropped while it waited
    const bytes = take();
    this.#post({ type: "add", body, bytes, sections }, [bytes.buffer]);
  }

  #waitForSlot(): Promise<void> {
    const slot = Promise.withResolvers<void>();
    this.#slotWaiters.push(slot);
    return slot.promise;
  }

  #release(): void {
    const next = this.#slotWaiters.shift();
    if (next === undefined) this.#freeSlots += 1;
    else next.resolve();
  }

  #post(request: HashRequest, transferred: readonly ArrayBuffer[] = []): void {
    this.#worker.postMessage(request, transferred);
  }
}

function copyOf(parts: readonly Uint8Array[]): Chunk {
  const copy = allocateTransient(totalLength(parts));
  let at = 0;
  for (const part of parts) {
    copy.set(part, at);
    at += part.length;
  }
  return copy;
}

/** Shared by the whole process, like the system's thread pool. A thread is started when all others are at work. */
const threads = new Set<HashThread>();
/** At most one thread, so that the lanes of MD5 fill. */
const md5Threads = new Set<HashThread>();

/**
 * Starts hashing a body. `onSections` gets the digests of its sections, in order. A large body's MD5 is computed on a
 * thread of its own, if cores and memory allow.
 */
export function startHashJob(
  algorithms: readonly DigestAlgorithm[],
  onSections: SectionListener,
  expectedBytes: number,
): HashJob {
  const maxThreads = Math.min(cores, memoryBudgets().hashThreads);
  // The event loop needs a core itself, and more threads would keep apart small bodies that are cheaper to hash together.
  if (expectedBytes < minStagedBytes || maxThreads === 1)
    return leastBusy(threads, Math.min(maxThreads, Math.max(1, cores - 1))).startJob(algorithms, { onSections });
  if (!algorithms.includes("md5")) return leastBusy(threads, maxThreads).startJob(algorithms, { onSections });
  // CRCs alone, as of a multipart upload's part, cost less than a further thread's turn. Each section needs a SHA-256.
  return startWithFirstBytes((hasSections) =>
    hasSections || algorithms.some((algorithm) => algorithm.startsWith("sha"))
      ? startTwoStages(leastBusy(threads, maxThreads), algorithms, onSections)
      : leastBusy(md5Threads, 1).startJob(algorithms, { onSections }),
  );
}

/** Starts a job at its first call, which shows whether the body has sections. */
function startWithFirstBytes(start: (hasSections: boolean) => HashJob): HashJob {
  let job: HashJob | undefined;
  return {
    add: (chunks, sections, isLastUse) => (job ??= start(sections.length > 0)).add(chunks, sections, isLastUse),
    digests: () => (job ??= start(false)).digests(),
    drop: () => (job ??= start(false)).drop(),
  };
}

/**
 * Hashes a body on two threads. Each chunk passes through both, in order, and is not copied between them:
 *
 *   add ──► `thread`: all but MD5 ──► the MD5 thread ──► recycled
 */
function startTwoStages(
  thread: HashThread,
  algorithms: readonly DigestAlgorithm[],
  onSections: SectionListener,
): HashJob {
  const second = leastBusy(md5Threads, 1).startJob(["md5"], { onSections: () => undefined });
  // Each transfer waits for the one before it, so this resolves when the second stage has every chunk so far.
  let transfers = Promise.resolve();
  const nextStage = (bytes: Chunk): Promise<void> => {
    // A failed thread reports its error again when it is asked for the digests.
    transfers = transfers.then(() => second.transfer(bytes)).catch(() => undefined);
    return transfers;
  };
  const others = algorithms.filter((algorithm) => algorithm !== "md5");
  const first = thread.startJob(others, { onSections, nextStage });
  return {
    add: (...chunks) => first.add(...chunks),
    digests: async () => {
      const digests = await first.digests();
      await transfers;
      return { ...digests, ...(await second.digests()) };
    },
    drop: () => {
      first.drop();
      second.drop();
    },
  };
}

function leastBusy(pool: Set<HashThread>, maxThreads: number): HashThread {
  const [thread] = [...pool].slice(0, maxThreads).sort((one, other) => one.jobCount - other.jobCount);
  return thread === undefined || (thread.jobCount > 0 && pool.size < maxThreads) ? new HashThread(pool) : thread;
}
