/** Items as they come. */
export type Many<T> = Iterable<T> | AsyncIterable<T>;

interface BatchLimits<T> {
  readonly maxItems: number;
  readonly maxBytes: number;
  readonly bytesOf: (item: T) => number;
  /** The files that an item changes. */
  readonly namesOf?: (item: T) => readonly string[];
}

/** Gathers items until a group has so many, or so many bytes, or the next would change one of its files again. */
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
 * The results of all groups in their order; so many groups are under way at a time, but none beside one that changes the same file.
 * Once the caller stops, no further one is begun.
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
    results.catch(() => undefined); // its turn comes
    inFlight.push({ names: new Set(touchedNames), results });
    if (inFlight.length >= concurrency) yield* await first();
  }
  while (inFlight.length > 0) yield* await first();
}
