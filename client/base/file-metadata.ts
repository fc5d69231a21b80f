/**
 * The metadata that a client can set on a file (replica count, content type, description, …), and how each field maps
 * to an HTTP header or a tus metadata key.
 */

import type { FileMetadataJson } from "../wire.ts";

/** The client-settable metadata of a file. `wire.ts` defines its JSON form. */
export type FileMetadata = Readonly<FileMetadataJson>;

/** The HTTP header for each metadata field. */
export const metadataHeaderNames = {
  replicas: "Deposito-Replicas",
  contentType: "Content-Type",
  description: "Deposito-Description",
  sourceModifiedAt: "Deposito-Source-Modified-At",
  sourceMode: "Deposito-Source-Mode",
} as const satisfies Readonly<Record<keyof FileMetadata, string>>;

export type MetadataField = keyof typeof metadataHeaderNames;
export const metadataFields = Object.keys(metadataHeaderNames) as readonly MetadataField[];

/**
 * The tus `Upload-Metadata` key for each field. All fields but `replicas` and `contentType` use their header name,
 * because tus clients put arbitrary keys there: their own `description` key could mean anything.
 */
export const tusMetadataKeys: Readonly<Record<MetadataField, string>> = {
  ...metadataHeaderNames,
  replicas: "replicas",
  contentType: "contentType",
};

/**
 * Converts metadata to HTTP headers, with one character for each UTF-8 byte.
 * @throws {TypeError} if a value contains a line break or another control character.
 */
export function metadataHeaders(metadata: FileMetadata): Readonly<Record<string, string | number | undefined>> {
  return Object.fromEntries(
    metadataFields.map((name) => [metadataHeaderNames[name].toLowerCase(), toHeaderValue(name, metadata[name])]),
  );
}

function toHeaderValue<T>(name: MetadataField, value: T): T | string {
  if (typeof value !== "string") return value;
  if (/[\0-\x1f\x7f]/.test(value)) throw new TypeError(`${name}: must be one line of text`);
  return String.fromCharCode(...new TextEncoder().encode(value));
}

/** Extracts the metadata fields that are set in a larger options object. */
export function pickMetadata(options: FileMetadata): {
  readonly [Name in MetadataField]?: NonNullable<FileMetadata[Name]>;
} {
  const given = metadataFields.filter((name) => options[name] !== undefined);
  return Object.fromEntries(given.map((name) => [name, options[name]]));
}

/** Whether `record` matches every field that is set in `metadata`. An empty value matches an absent field. */
export function hasMetadata(record: FileMetadata, metadata: FileMetadata): boolean {
  return metadataFields.every((name) => metadata[name] === undefined || (metadata[name] || undefined) === record[name]);
}
