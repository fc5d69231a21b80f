import { isUtf8 } from "node:buffer";
import type { IncomingHttpHeaders } from "node:http";
import { z } from "zod";
import { type TermName, termFields, termNames } from "../../client/file-terms.ts";
import { type FileRecordJson, type FileTermsJson, fileTerms } from "../../client/wire.ts";
import { DepositoError } from "../base/errors.ts";
import { type FileAttributes, recordAttributes } from "../catalog/attributes.ts";
import type { FileTerms } from "../catalog/file-terms.ts";
import type { FileRecord } from "../catalog/types.ts";

// What a client says of a file, as all doors read and answer it: its count, its type, and the attributes that are in its record.

type RecordAttribute = Exclude<TermName, "replicas" | "contentType">;

/** Out of JSON. */
export function termsIn({ replicas, contentType, ...further }: FileTermsJson): FileTerms {
  const attributes: Pick<FileAttributes, RecordAttribute> = further;
  return { replicas, contentType, ...(Object.keys(attributes).length === 0 ? {} : { attributes }) };
}

/** The same for JSON. */
export function termsJson(record: FileRecord): Pick<FileRecordJson, TermName> {
  const { contentType, replicas } = record;
  return { contentType, replicas, ...attributesJson(record) };
}

export function attributesJson({
  attributes = {},
}: Pick<FileRecord, "attributes">): Pick<FileRecordJson, RecordAttribute> {
  const names: readonly RecordAttribute[] = recordAttributes;
  const given = names.filter((name) => attributes[name] !== undefined);
  return Object.fromEntries(given.map((name) => [name, attributes[name]]));
}

/**
 * Out of texts, one for each. `called` is how a refusal names it.
 * @throws {DepositoError} `invalid-header`
 */
export function termsInTexts(
  textOf: (name: TermName) => string | undefined,
  called: (name: TermName) => string,
): FileTerms {
  const given = termNames.flatMap((name) => {
    const text = textOf(name);
    if (text === undefined) return [];
    const schema = fileTerms[name];
    const isNumber = schema.type === "number" && /^-?\d{1,15}$/.test(text);
    const { data, error } = schema.safeParse(isNumber ? Number(text) : text);
    if (error !== undefined) throw new DepositoError("invalid-header", `${called(name)} ${error.issues[0]?.message}`);
    return [[name, data] as const];
  });
  return termsIn(Object.fromEntries(given));
}

/** All but `Content-Type`, whose absence each protocol takes in its own way. */
const ownFields = termNames.flatMap((name) => (name === "contentType" ? [] : [[name, termFields[name]] as const]));

/** By the names of the fields in lower case. */
export const namesByField: Readonly<Record<string, TermName>> = Object.fromEntries(
  ownFields.map(([name, field]) => [field.toLowerCase(), name]),
);

export function isTermField(name: string): boolean {
  return Object.hasOwn(namesByField, name);
}

/** For the OpenAPI document. */
export const termFieldsDescribed: Readonly<Record<string, z.ZodType>> = Object.fromEntries(
  ownFields.map(([name, field]) => [
    field,
    z
      .string()
      .optional()
      .meta({ ...fileTerms[name].meta(), id: undefined }),
  ]),
);

/** Out of header fields in UTF-8. @throws {DepositoError} `invalid-header` */
export function termsInFields(headers: IncomingHttpHeaders, contentType?: string): FileTerms {
  const textOf = (name: TermName) => {
    if (name === "contentType") return contentType;
    const field = headers[termFields[name].toLowerCase()];
    return field === undefined ? undefined : unicodeOf(String(field));
  };
  return termsInTexts(textOf, (name) => termFields[name]);
}

/** As header fields of an answer. */
export function termsFields(record: FileRecord): Record<string, string | number> {
  const told = Object.entries(termsJson(record)) as [TermName, string | number][];
  // A type is kept as the bytes of its field already.
  const fieldOf = (name: TermName, value: string | number) =>
    typeof value === "string" && name !== "contentType" ? bytesOf(value) : value;
  return Object.fromEntries(told.map(([name, value]) => [termFields[name], fieldOf(name, value)]));
}

function bytesOf(text: string): string {
  return Buffer.from(text).toString("latin1");
}

/** Each byte of a header field comes as a character. */
export function unicodeOf(field: string): string {
  const bytes = Buffer.from(field, "latin1");
  return isUtf8(bytes) ? bytes.toString() : field;
}
