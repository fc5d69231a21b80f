/**
 * Orders nodes so that replicas are spread over zones. Every node uses this order to decide which replicas to keep when
 * it applies the log (`holders.ts`), so its results must never change.
 */

/**
 * Reorders the items by repeatedly taking the first item from a least-used zone. `taken` lists the zones already in
 * use.
 */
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
