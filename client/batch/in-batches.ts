/** Splits a stream of items into batches, and runs the batches concurrently while keeping the results in order. */

/** A synchronous or asynchronous sequence of items. */
export type Many<T> = Iterable<T> | AsyncIterable<T>;

interface BatchLimits<T> {
  readonly maxItems: number;
  readonly maxBytes: number;
  readonly bytesOf: (item: T) => number;
  /** Returns the names of the files that an item changes. */
  readonly namesOf?: (item: T) => readonly string[];
}

/**
 * Groups items into batches. A batch ends at `maxItems`, at `maxBytes`, or before an item that changes a file which the
 * batch already changes.
 */
export async function* inBatches<T>(
  items: Many<T>,
  { maxItems, maxBytes, bytesOf, namesOf }: BatchLimits<T>,
): AsyncGenerator<readonly T[], void, undefined> {
  let batch: T[] = [];
  let batchBytes = 0;
  const names = new Set<string>();
  for await (const item of items) {
    const bytes = bytesOf(item);
    const touchedNames = namesOf?.(item) ?? [];
    const isFull = batch.length === maxItems || (batch.length > 0 && batchBytes + bytes > maxBytes);
    if (isFull || touchedNames.some((name) => names.has(name))) {
      yield batch;
      batch = [];
      batchBytes = 0;
      names.clear();
    }
    batch.push(item);
    batchBytes += bytes;
    for (const name of touchedNames) names.add(name);
  }
  if (batch.length > 0) yield batch;
}

/**
 * Runs up to `concurrency` batches at a time and yields their results in order. Batches that change the same file never
 * overlap. No new batch starts after the caller stops iterating.
 */
export async function* runBatches<T, R>(
  batches: AsyncIterable<readonly T[]>,
  { concurrency, namesOf }: Pick<BatchLimits<T>, "namesOf"> & { readonly concurrency: number },
  action: (batch: readonly T[]) => Promise<readonly R[]>,
): AsyncGenerator<R, void, undefined> {
  const inFlight: { readonly names: ReadonlySet<string>; readonly results: Promise<readonly R[]> }[] = [];
  const first = async () => (await inFlight.shift()?.results) ?? [];
  for await (const batch of batches) {
    const touchedNames = namesOf === undefined ? [] : batch.flatMap(namesOf);
    while (inFlight.some(({ names }) => touchedNames.some((name) => names.has(name)))) yield* await first();
    const results = action(batch);
    results.catch(() => undefined); // awaited later, in order
    inFlight.push({ names: new Set(touchedNames), results });
    if (inFlight.length >= concurrency) yield* await first();
  }
  while (inFlight.length > 0) yield* await first();
}
