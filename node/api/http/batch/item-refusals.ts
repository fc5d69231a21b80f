/**
 * Per-item error handling for bulk requests: an invalid item gets its own problem document, while the other items
 * proceed.
 */

import type { RefusedFile } from "../../../../client/batch-wire.ts";
import { DepositoError } from "../../../base/errors.ts";
import type { ItemResult } from "../../../service/batch/types.ts";
import { problemDocument } from "../problems/problem-document.ts";
import { problemOf } from "../problems/problems.ts";

/** An item that was refused before it reached the service. */
export interface Refused {
  readonly refusal: DepositoError;
}

/** Returns the parsed item, or the refusal if `parse` throws a `DepositoError`. */
export function parseOrRefuse<Item>(parse: () => Item): Item | Refused {
  try {
    return parse();
  } catch (error) {
    if (error instanceof DepositoError) return { refusal: error };
    throw error;
  }
}

/** Runs the items that were not refused. Returns one result for every item, in the original order. */
export async function runValidItems<Item extends object, Value>(
  items: readonly (Item | Refused)[],
  run: (items: readonly Item[]) => Promise<readonly ItemResult<Value>[]>,
): Promise<readonly ItemResult<Value>[]> {
  const isValid = (item: Item | Refused): item is Item => !("refusal" in item);
  const results = (await run(items.filter(isValid))).values();
  return items.flatMap((item) => (isValid(item) ? (results.next().value ?? []) : item));
}

/** The response entry for a refused file. @throws {Error} `error` itself, if it is an internal error */
export function refusedFile(name: string, error: unknown, requestId: string): RefusedFile {
  return { name, outcome: "refused", problem: problemFromError(error, requestId) };
}

/** @throws {Error} `error` itself, if it is an internal error */
export function problemFromError(error: unknown, requestId: string): RefusedFile["problem"] {
  const known = error instanceof DepositoError ? problemOf(error.code) : undefined;
  if (known === undefined || known.code === "internal-error") throw error;
  return problemDocument(known.code, (error as DepositoError).message, requestId);
}
