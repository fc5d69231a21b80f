import { DepositoError } from "../../../base/errors.ts";
import type { ItemResult } from "../../../service/batch/types.ts";

/** What was refused before the depot was asked. */
export interface Refused {
  readonly refusal: DepositoError;
}

/** What `parse` makes of an item, or why it is refused. */
export function parseOrRefuse<Item>(parse: () => Item): Item | Refused {
  try {
    return parse();
  } catch (error) {
    if (error instanceof DepositoError) return { refusal: error };
    throw error;
  }
}

/** Carries out what is not refused; there is one result for each item, in their order. */
export async function runValidItems<Item extends object, Value>(
  items: readonly (Item | Refused)[],
  run: (items: readonly Item[]) => Promise<readonly ItemResult<Value>[]>,
): Promise<readonly ItemResult<Value>[]> {
  const isValid = (item: Item | Refused): item is Item => !("refusal" in item);
  const results = (await run(items.filter(isValid))).values();
  return items.flatMap((item) => (isValid(item) ? (results.next().value ?? []) : item));
}
