/** Collects the first `limit` items of an async iterable, such as a paginated listing, without fetching the rest. */
export async function take<T>(source: AsyncIterable<T>, limit: number): Promise<readonly T[]> {
  const items: T[] = [];
  for await (const item of source) if (items.push(item) === limit) break;
  return items;
}
