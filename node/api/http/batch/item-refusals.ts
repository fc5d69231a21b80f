import type { RefusedFile } from "../../../../client/batch-wire.ts";
import { DepositoError } from "../../../base/errors.ts";
import type { ItemResult } from "../../../service/batch/types.ts";
import { problemDocument } from "../problems/problem-document.ts";
import { problemOf } from "../problems/problems.ts";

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

/** A file among others that was refused. @throws {Error} what is no refusal */
export function refusedFile(name: string, error: unknown, requestId: string): RefusedFile {
  return { name, outcome: "refused", problem: problemFromError(error, requestId) };
}

/** @throws {Error} what is no refusal */
export function problemFromError(error: unknown, requestId: string): RefusedFile["problem"] {
  const known = error instanceof DepositoError ? problemOf(error.code) : undefined;
  if (known === undefined || known.code === "internal-error") throw error;
  return problemDocument(known.code, (error as DepositoError).message, requestId);
}
