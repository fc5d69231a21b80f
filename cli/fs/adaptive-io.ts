/**
 * File system calls tuned for transferring many small files. Calls run synchronously while they are fast, and move to
 * the thread pool when the disk is slow.
 */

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

/** A call served from the kernel's cache takes less than this. */
const fastCallMs = 0.2;
const maxAsyncCalls = 64;

/**
 * Chooses between the synchronous and the asynchronous form of a system call. Most calls hit the kernel's cache, where
 * the thread pool would take several times as long. After a slow call (disk or network), the next calls run
 * concurrently in the thread pool; their number doubles with each consecutive slow call.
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

/** Returns the stats of a path, following symbolic links, or undefined on any error. */
export function statIfExists(path: string): Promise<Stats | undefined> {
  const none = () => undefined;
  return statCalls
    .run(
      () => statSync(path, { throwIfNoEntry: false }),
      () => stat(path),
    )
    .catch(none);
}

/** Reads a small regular file into memory. */
export function readSmallFile(path: string, signal: AbortSignal): Promise<Buffer> {
  return readCalls.run(
    () => readFileSync(path),
    () => readFile(path, { signal }),
  );
}

const openAsync = promisify(open);
const fsyncAsync = promisify((file: number, done: (error: Error | null) => void) => fsync(file, done));

/** Creates a small file and fsyncs it. */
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

/** Sets the file's times, if the file system supports that. */
function setTime(file: number, seconds: number): void {
  try {
    futimesSync(file, seconds, seconds);
  } catch {
    // Failing to set the time does not fail the download.
  }
}
