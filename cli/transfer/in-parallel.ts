/**
 * Runs a task for each of many files, with bounded concurrency and bounded memory. Used by the CLI commands that
 * transfer or change many files.
 */

import { chunkBytes } from "../fs/local-files.ts";
import type { AdaptiveConcurrency } from "./adaptive-concurrency.ts";

/** The memory budget of all tasks in flight. It is large enough to fill the next batches of small files. */
const maxBufferedBytes = 64 * chunkBytes;

/**
 * Calls `action` for each item, at most `limit` at a time. `bytesOf` gives an item's size for the memory budget. After
 * a failure no new task starts. The first error is thrown only when all tasks in flight have finished, so that they can
 * handle Ctrl-C and leave nothing half-written.
 */
export async function inParallel<T>(
  items: Iterable<T> | AsyncIterable<T>,
  limit: number | AdaptiveConcurrency,
  action: (item: T) => Promise<void>,
  bytesOf: (item: T) => number = () => 0,
): Promise<void> {
  const failures: unknown[] = [];
  let inFlight = 0;
  let bufferedBytes = 0;
  let onSettled: () => void = () => undefined;
  const nextSettled = () =>
    new Promise<void>((resolve) => {
      onSettled = resolve;
    });
  const isFull = () =>
    inFlight >= (typeof limit === "number" ? limit : limit.limit) || bufferedBytes >= maxBufferedBytes;
  const start = async (item: T) => {
    const bytes = Math.min(chunkBytes, bytesOf(item)); // larger files are streamed in chunks
    bufferedBytes += bytes;
    try {
      await action(item);
    } catch (error) {
      failures.push(error);
    }
    if (typeof limit !== "number") limit.recordCompletion();
    inFlight -= 1;
    bufferedBytes -= bytes;
    onSettled();
  };
  try {
    for await (const item of items) {
      if (failures.length > 0) break; // a task may have failed while the item was awaited
      inFlight += 1;
      void start(item);
      while (isFull()) await nextSettled();
      if (failures.length > 0) break;
    }
  } catch (error) {
    failures.push(error);
  }
  while (inFlight > 0) await nextSettled();
  if (failures.length > 0) throw failures[0];
}
