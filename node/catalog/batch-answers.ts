import type { LogIndex } from "../base/ids.ts";
import { choiceOf, decodeFields, type Fields, fieldsOf, listOf, textOf } from "./fields.ts";
import { findAnswer } from "./journal/answer-rows.ts";
import { maxStoredNameLength } from "./names.ts";
import type { BatchResult, CatalogView } from "./types.ts";

/** What came of one file. One that was refused is not among them, and its command is decided anew. */
const effects = ["created", "replaced", "replicas-changed", "unchanged", "edited", "done"] as const;
export type Effect = (typeof effects)[number];

/**
 * The answers to a batch, for clients that repeat a request (`answers.ts`): names and effects in turn. There may be hundreds, so they
 * say no more; the record is in the catalog, unless the file was changed since.
 */
export function batchAnswerFields(results: readonly BatchResult[]): Fields {
  const fields: unknown[] = [];
  for (const { name, outcome } of results) {
    const effect = outcome.type === "deposited" ? outcome.how : outcome.type;
    const place = effects.findIndex((each) => each === effect);
    if (place !== -1) fields.push(name, place);
  }
  return fields;
}

/** By the names that the commands had; undefined if they were not kept. @throws {DepositoError} `catalog-damaged` */
export function readBatchAnswer(view: CatalogView, index: LogIndex): ReadonlyMap<string, Effect> | undefined {
  const value = findAnswer(view, index);
  if (value === undefined) return undefined;
  return decodeFields(value, "catalog-damaged", "the answers to a batch", ([at, , ...rest]) => {
    if (at !== index) return undefined;
    const [list] = fieldsOf(rest, 1);
    const fields = listOf(list);
    const answers = new Map<string, Effect>();
    for (let place = 0; place < fields.length; place += 2)
      answers.set(textOf(fields[place], maxStoredNameLength), choiceOf(fields[place + 1], effects));
    return answers;
  });
}
