/**
 * Per-item error handling for bulk requests: an invalid item gets its own problem document, while the other items
 * proceed.
 */

import type { RefusedFile } from "../../../../client/wire/batch.ts";
import { DepositoError } from "../../../base/errors.ts";
import type { ItemResult } from "../../../service/batch/types.ts";
import type { ApiResponse } from "../../exchange.ts";
import { problemFor } from "../problems/problem-document.ts";
import { type ProblemCode, problemOf } from "../problems/problems.ts";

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

/** Records a refused file, and returns its response entry. @throws {Error} `error` itself, if it is an internal error */
export function refusedFile(name: string, error: unknown, { locals }: ApiResponse): RefusedFile {
  const { code, message } = expectedFailure(error);
  locals.failure ??= { code, message, error, name };
  locals.audit?.logUnchanged(name, code);
  return { name, outcome: "refused", problem: problemFor(locals, code, message, error) };
}

/** Records an error that ends a bulk request midway. @throws {Error} `error` itself, if it is an internal error */
export function problemFromError(error: unknown, { locals }: ApiResponse): RefusedFile["problem"] {
  const { code, message } = expectedFailure(error);
  locals.failure = { code, message, error };
  return problemFor(locals, code, message, error);
}

function expectedFailure(error: unknown): { readonly code: ProblemCode; readonly message: string } {
  const known = error instanceof DepositoError ? problemOf(error.code) : undefined;
  if (known === undefined || known.code === "internal-error") throw error;
  return { code: known.code, message: (error as DepositoError).message };
}
