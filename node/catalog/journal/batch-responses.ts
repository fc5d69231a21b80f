import type { LogIndex } from "../../base/ids.ts";
import { choiceOf, decodeFields, type Fields, fieldsOf, listOf, textOf } from "../codec/fields.ts";
import { maxStoredNameLength } from "../model/names.ts";
import type { BatchResult, CatalogView } from "../model/types.ts";
import { findStoredResponse } from "./response-rows.ts";

/** What came of one file. One that was refused is not among them, and its command is decided anew. */
const effects = ["created", "replaced", "replicas-changed", "unchanged", "edited", "done"] as const;
export type BatchEffect = (typeof effects)[number];

/**
 * The answers to a batch, for clients that repeat a request (`stored-responses.ts`): names and effects in turn. There may be hundreds, so they
 * say no more; the record is in the catalog, unless the file was changed since.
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

/** By the names that the commands had; undefined if they were not kept. @throws {DepositoError} `catalog-damaged` */
export function readBatchResponse(view: CatalogView, index: LogIndex): ReadonlyMap<string, BatchEffect> | undefined {
  const value = findStoredResponse(view, index);
  if (value === undefined) return undefined;
  return decodeFields(value, "catalog-damaged", "the answers to a batch", ([storedIndex, , ...rest]) => {
    if (storedIndex !== index) return undefined;
    const [list] = fieldsOf(rest, 1);
    const fields = listOf(list);
    const effectsByName = new Map<string, BatchEffect>();
    for (let position = 0; position < fields.length; position += 2)
      effectsByName.set(textOf(fields[position], maxStoredNameLength), choiceOf(fields[position + 1], effects));
    return effectsByName;
  });
}
