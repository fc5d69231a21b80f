/**
 * Encodes and reads the stored responses that make requests idempotent: a retry takes no second effect and gets the
 * original response, even if the file has changed since. A response is stored if its command asks for that, and is kept
 * as long as the command's id (`recent-commands.ts`). Each takes a few hundred bytes, less than 100 MB in total.
 * Transient refusals are not stored, so a retry runs the command again.
 */
import type { LogIndex } from "../../base/ids.ts";
import {
  choiceOf,
  decodeFields,
  encodeFields,
  encodeFieldsBefore,
  type Fields,
  fieldsOf,
  integerOf,
  textOf,
} from "../codec/fields.ts";
import { hasOnly, recordAttributes, withAttributes } from "../model/attributes.ts";
import { withoutParts } from "../model/seal.ts";
import { storedRefusalCodes } from "../model/stored-refusals.ts";
import type { CatalogView, DepositOutcome, FileAttributes, FileRecord, Outcome } from "../model/types.ts";
import { fileOf } from "../tables/row-codec.ts";
import { batchResponseFields } from "./batch-responses.ts";
import { findStoredResponse } from "./response-rows.ts";

/** An outcome that is stored and returned to retries. */
export type FinalOutcome = Extract<Outcome, { readonly type: "done" | "deposited" | "edited" }> | Refused;
type BatchOutcome = Extract<Outcome, { readonly type: "batch" }>;
type Refused = Extract<Outcome, { readonly type: "refused" }>;

const finalTypes: readonly FinalOutcome["type"][] = ["done", "deposited", "edited", "refused"];
const storedTypes: readonly (FinalOutcome | BatchOutcome)["type"][] = [...finalTypes, "batch"];
const depositOutcomes: readonly DepositOutcome[] = ["created", "replaced", "replicas-changed", "unchanged"];

export function isFinalOutcome(outcome: Outcome): outcome is FinalOutcome | BatchOutcome {
  return outcome.type === "refused" ? storedRefusalCodes.includes(outcome.code) : outcome.type !== "bytes-needed";
}

/** `rowOf` is `encodeFile`, or a cached equivalent. */
export function encodeStoredResponse(
  index: LogIndex,
  outcome: FinalOutcome | BatchOutcome,
  rowOf: (record: FileRecord) => Uint8Array,
): Uint8Array {
  const type = storedTypes.indexOf(outcome.type);
  switch (outcome.type) {
    case "done":
      return encodeFields([index, type]);
    case "deposited":
      return encodeFieldsBefore(
        [index, type, depositOutcomes.indexOf(outcome.how)],
        rowOf(trimForResponse(outcome.record)),
      );
    case "edited":
      return encodeFieldsBefore([index, type], rowOf(trimForResponse(outcome.record)));
    case "refused":
      return encodeFields([index, type, storedRefusalCodes.indexOf(outcome.code), outcome.detail]);
    case "batch":
      return encodeFields([index, type, batchResponseFields(outcome.results)]);
  }
}

/**
 * The attributes that the APIs return in a response. Others, such as the sizes of 10,000 parts, would make each stored
 * response as large as the file's own row.
 */
const responseAttributes: readonly (keyof FileAttributes)[] = ["s3Tag", "checksum", ...recordAttributes];

function trimForResponse(whole: FileRecord): FileRecord {
  const { seal } = whole.blob;
  const hasManyParts = seal !== undefined && seal.partSizes.length > 1;
  const record = hasManyParts ? { ...whole, blob: { ...whole.blob, seal: withoutParts(seal) } } : whole;
  const { attributes } = record;
  if (attributes === undefined || hasOnly(attributes, responseAttributes)) return record;
  const kept = Object.fromEntries(responseAttributes.map((name) => [name, attributes[name]]));
  return { ...record, attributes: withAttributes(undefined, kept) };
}

/**
 * Reads the response of the command at `index`, which changed the given file; undefined if it is not stored.
 * @throws {DepositoError} `catalog-damaged`
 */
export function readStoredResponse(
  view: CatalogView,
  index: LogIndex,
  { clientId, name }: Pick<FileRecord, "clientId" | "name">,
): FinalOutcome | undefined {
  const value = findStoredResponse(view, index);
  if (value === undefined) return undefined;
  return decodeFields(value, "catalog-damaged", "a stored response", ([storedIndex, type, ...fields]) =>
    integerOf(storedIndex) === index
      ? outcomeOf(choiceOf(type, finalTypes), fields, (record) => fileOf(clientId, name, record))
      : undefined,
  );
}

/** Whether the command at `index` has the stored response `done`. @throws {DepositoError} `catalog-damaged` */
export function wasDone(view: CatalogView, index: LogIndex): boolean {
  const value = findStoredResponse(view, index);
  if (value === undefined) return false;
  const isDone = ([storedIndex, type]: Fields) =>
    integerOf(storedIndex) === index && choiceOf(type, storedTypes) === "done";
  return decodeFields(value, "catalog-damaged", "a stored response", isDone);
}

function outcomeOf(type: FinalOutcome["type"], fields: Fields, recordOf: (value: unknown) => FileRecord): FinalOutcome {
  switch (type) {
    case "done":
      fieldsOf(fields, 0);
      return { type };
    case "deposited": {
      const [how, record] = fieldsOf(fields, 2);
      return { type, how: choiceOf(how, depositOutcomes), record: recordOf(record) };
    }
    case "edited": {
      const [record] = fieldsOf(fields, 1);
      return { type, record: recordOf(record) };
    }
    case "refused": {
      const [code, detail] = fieldsOf(fields, 2);
      return { type, code: choiceOf(code, storedRefusalCodes), detail: textOf(detail, Number.POSITIVE_INFINITY) };
    }
  }
}
