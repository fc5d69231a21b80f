import { chunkBytes } from "../fs/local-files.ts";
import type { AdaptiveConcurrency } from "./adaptive-concurrency.ts";

/** What may be in memory of all that are under way; enough for the next requests of small files to be full. */
const maxBufferedBytes = 64 * chunkBytes;

/**
 * Calls `action` for each item, so many of them at a time, or as many as go well; of files, whose size is `bytesOf`, no more than may be in
 * memory. After a failure none is begun any more; the first is thrown when all that were under way have ended, so that Ctrl-C reaches
 * them, and leaves nothing half-written.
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
    const bytes = Math.min(chunkBytes, bytesOf(item)); // larger ones pass in pieces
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
      if (failures.length > 0) break; // while the item was awaited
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
