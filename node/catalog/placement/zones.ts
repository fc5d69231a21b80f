/**
 * Spreads replicas over zones. Nodes decide by this which replicas stay (`holders.ts`), so what it answers never changes.
 */

/** The same items in the order in which to take them: each time the first one of those zones that have the fewest taken. */
export function spreadOverZones<Item extends { readonly zone: string }>(
  items: readonly Item[],
  taken: readonly string[] = [],
): readonly Item[] {
  const remaining = [...items];
  const takenByZone = new Map<string, number>();
  for (const zone of taken) takenByZone.set(zone, (takenByZone.get(zone) ?? 0) + 1);
  const spread: Item[] = [];
  while (remaining.length > 0) {
    let next = 0;
    let fewest = Number.POSITIVE_INFINITY;
    for (const [index, { zone }] of remaining.entries()) {
      const count = takenByZone.get(zone) ?? 0;
      if (count < fewest) [next, fewest] = [index, count];
    }
    for (const item of remaining.splice(next, 1)) {
      spread.push(item);
      takenByZone.set(item.zone, fewest + 1);
    }
  }
  return spread;
}
