import {
  closeSync,
  fsync,
  futimesSync,
  open,
  openSync,
  readFileSync,
  type Stats,
  statSync,
  writeFileSync,
} from "node:fs";
import { readFile, stat } from "node:fs/promises";
import { promisify } from "node:util";

/** What the system answers from memory takes less. */
const fastCallMs = 0.2;
const maxAsyncCalls = 64;

/**
 * Calls to the system for many small files. Most are answered from memory: to wait for a thread would take several times as long. After one
 * that had to wait for a disk or another machine, the next are left to threads, side by side: the more, the more such there were.
 */
export class AdaptiveIo {
  readonly #now: () => number;
  #backoff = 0;
  #asyncCallsLeft = 0;

  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  async run<T>(now: () => T, runAsync: () => Promise<T>): Promise<T> {
    if (this.#asyncCallsLeft > 0) {
      this.#asyncCallsLeft -= 1;
      return await runAsync();
    }
    const startMs = this.#now();
    try {
      return now();
    } finally {
      this.#backoff = this.#now() - startMs < fastCallMs ? 0 : Math.min(maxAsyncCalls, 2 * this.#backoff + 1);
      this.#asyncCallsLeft = this.#backoff;
    }
  }
}

const [statCalls, readCalls, openCalls] = [new AdaptiveIo(), new AdaptiveIo(), new AdaptiveIo()];

/** The facts of a path, with links followed; undefined where nothing can be seen. */
export function statIfExists(path: string): Promise<Stats | undefined> {
  const none = () => undefined;
  return statCalls
    .run(
      () => statSync(path, { throwIfNoEntry: false }),
      () => stat(path),
    )
    .catch(none);
}

/** All bytes of a small regular file. */
export function readSmallFile(path: string, signal: AbortSignal): Promise<Buffer> {
  return readCalls.run(
    () => readFileSync(path),
    () => readFile(path, { signal }),
  );
}

const openAsync = promisify(open);
const fsyncAsync = promisify((file: number, done: (error: Error | null) => void) => fsync(file, done));

/** Writes a new file of few bytes, and syncs it. */
export async function writeSmallFile(
  path: string,
  bytes: Uint8Array,
  { mode, modifiedMs }: { readonly mode: number; readonly modifiedMs: number | undefined },
): Promise<void> {
  const file = await openCalls.run(
    () => openSync(path, "wx", mode),
    () => openAsync(path, "wx", mode),
  );
  try {
    writeFileSync(file, bytes);
    if (modifiedMs !== undefined) setTime(file, modifiedMs / 1000);
    await fsyncAsync(file);
  } finally {
    closeSync(file);
  }
}

/** As far as the file system has times. */
function setTime(file: number, seconds: number): void {
  try {
    futimesSync(file, seconds, seconds);
  } catch {
    // The bytes are what matters.
  }
}
