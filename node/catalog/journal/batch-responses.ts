/**
 * Encodes and reads the stored response of a batch command, so that a retried request gets the same results (see
 * `stored-responses.ts`). Only each file's name and effect are stored.
 */

import type { LogIndex } from "../../base/ids.ts";
import { choiceOf, decodeFields, type Fields, fieldsOf, listOf, textOf } from "../codec/fields.ts";
import { maxStoredNameLength } from "../model/names.ts";
import type { BatchResult, CatalogView } from "../model/types.ts";
import { findStoredResponse } from "./response-rows.ts";

/** What a batch did to one file. Refusals are not stored, so a retry runs those commands again. */
const effects = ["created", "replaced", "replicas-changed", "unchanged", "edited", "done"] as const;
export type BatchEffect = (typeof effects)[number];

/**
 * Encodes the results as alternating names and effects. A batch may have hundreds of results, so records are omitted;
 * they can be read from the catalog unless the file has changed since.
 */
export function batchResponseFields(results: readonly BatchResult[]): Fields {
  const fields: unknown[] = [];
  for (const { name, outcome } of results) {
    const effect = outcome.type === "deposited" ? outcome.how : outcome.type;
    const position = effects.findIndex((known) => known === effect);
    if (position !== -1) fields.push(name, position);
  }
  return fields;
}

/**
 * Reads the effects of the batch at `index`, by file name; undefined if they are not stored.
 * @throws {DepositoError} `catalog-damaged`
 */
export function readBatchResponse(view: CatalogView, index: LogIndex): ReadonlyMap<string, BatchEffect> | undefined {
  const value = findStoredResponse(view, index);
  if (value === undefined) return undefined;
  return decodeFields(value, "catalog-damaged", "the stored response of a batch", ([storedIndex, , ...rest]) => {
    if (storedIndex !== index) return undefined;
    const [list] = fieldsOf(rest, 1);
    const fields = listOf(list);
    const effectsByName = new Map<string, BatchEffect>();
    for (let position = 0; position < fields.length; position += 2)
      effectsByName.set(textOf(fields[position], maxStoredNameLength), choiceOf(fields[position + 1], effects));
    return effectsByName;
  });
}
