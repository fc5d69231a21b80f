/** The first of what comes, at most so many; the rest is not asked for. */
export async function take<T>(source: AsyncIterable<T>, limit: number): Promise<readonly T[]> {
  const items: T[] = [];
  for await (const item of source) if (items.push(item) === limit) break;
  return items;
}
