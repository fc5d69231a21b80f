/**
 * Converts a file's client-supplied metadata (replica count, content type and record attributes) to and from JSON and
 * HTTP headers. Used by both the HTTP API and S3.
 */

import { isUtf8 } from "node:buffer";
import type { IncomingHttpHeaders } from "node:http";
import { z } from "zod";
import { type MetadataField, metadataFields, metadataHeaderNames } from "../../../client/base/file-metadata.ts";
import { type EditRequest, type FileMetadataJson, type FileRecordJson, fileMetadata } from "../../../client/wire.ts";
import { DepositoError } from "../../base/errors.ts";
import { settingsErrorMap } from "../../base/settings-errors.ts";
import { recordAttributes } from "../../catalog/model/attributes.ts";
import type { FileMetadata } from "../../catalog/model/file-metadata.ts";
import type { FileAttributes, FileRecord } from "../../catalog/model/types.ts";

type RecordAttribute = Exclude<MetadataField, "replicas" | "contentType">;

export function metadataFromJson({ replicas, contentType, ...rest }: FileMetadataJson): FileMetadata {
  const attributes: Pick<FileAttributes, RecordAttribute> = rest;
  return { replicas, contentType, ...(Object.keys(attributes).length === 0 ? {} : { attributes }) };
}

/** The metadata of an edit, whose replica count may be `auto`. */
export function editFromJson({ replicas, ...rest }: Omit<EditRequest, "name" | "overwrite">): {
  readonly metadata: FileMetadata;
  readonly resetsCount?: true;
} {
  if (replicas === "auto") return { metadata: metadataFromJson(rest), resetsCount: true };
  return { metadata: metadataFromJson({ ...rest, replicas }) };
}

export function metadataJson(record: FileRecord): Pick<FileRecordJson, MetadataField> {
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
 * Parses metadata from one string per field. `labelOf` returns the field's name for error messages.
 * @throws {DepositoError} `invalid-header`
 */
export function metadataFromStrings(
  textOf: (name: MetadataField) => string | undefined,
  labelOf: (name: MetadataField) => string,
): FileMetadata {
  const given = metadataFields.flatMap((name) => {
    const text = textOf(name);
    if (text === undefined) return [];
    const schema = fileMetadata[name];
    const isNumber = schema.type === "number" && /^-?\d{1,15}$/.test(text);
    const { data, error } = schema.safeParse(isNumber ? Number(text) : text, { error: settingsErrorMap });
    if (error !== undefined) throw new DepositoError("invalid-header", `${labelOf(name)} ${error.issues[0]?.message}`);
    return [[name, data] as const];
  });
  return metadataFromJson(Object.fromEntries(given));
}

/** All metadata headers except `Content-Type`, whose absence each protocol handles differently. */
const metadataHeaders = metadataFields.flatMap((name) =>
  name === "contentType" ? [] : [[name, metadataHeaderNames[name]] as const],
);

/** Keyed by lower-case header name. */
export const metadataNameByHeader: Readonly<Record<string, MetadataField>> = Object.fromEntries(
  metadataHeaders.map(([name, field]) => [field.toLowerCase(), name]),
);

export function isMetadataHeader(name: string): boolean {
  return Object.hasOwn(metadataNameByHeader, name);
}

/** The schemas of the metadata headers, for the OpenAPI document. */
export const metadataHeaderSchemas: Readonly<Record<string, z.ZodType>> = Object.fromEntries(
  metadataHeaders.map(([name, field]) => [
    field,
    z
      .string()
      .optional()
      .meta({ ...fileMetadata[name].meta(), id: undefined }),
  ]),
);

/** Parses metadata from request headers, whose values are UTF-8. @throws {DepositoError} `invalid-header` */
export function metadataFromHeaders(headers: IncomingHttpHeaders, contentType?: string): FileMetadata {
  const textOf = (name: MetadataField) => {
    if (name === "contentType") return contentType;
    const field = headers[metadataHeaderNames[name].toLowerCase()];
    return field === undefined ? undefined : decodeHeaderValue(String(field));
  };
  return metadataFromStrings(textOf, (name) => metadataHeaderNames[name]);
}

/** Formats a record's metadata as response headers. */
export function metadataHeadersOf({ contentType, replicas, attributes }: FileRecord): Record<string, string | number> {
  // The content type is already stored as raw header bytes.
  const headers: Record<string, string | number> = {
    [metadataHeaderNames.contentType]: contentType,
    [metadataHeaderNames.replicas]: replicas,
  };
  for (const name of recordAttributes) {
    const value = attributes?.[name];
    if (value !== undefined)
      headers[metadataHeaderNames[name]] = typeof value === "string" ? encodeHeaderValue(value) : value;
  }
  return headers;
}

function encodeHeaderValue(text: string): string {
  return Buffer.from(text).toString("latin1");
}

/** Decodes a header value as UTF-8 if it is valid UTF-8. `node:http` delivers each byte as one Latin-1 character. */
export function decodeHeaderValue(field: string): string {
  const bytes = Buffer.from(field, "latin1");
  return isUtf8(bytes) ? bytes.toString() : field;
}
