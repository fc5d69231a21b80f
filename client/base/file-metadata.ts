import type { FileMetadataJson } from "../wire.ts";

/** What a client says of a file, as `wire.ts` describes it in JSON. */
export type FileMetadata = Readonly<FileMetadataJson>;

/** The header field of each. */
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
 * The key of each in the metadata of an upload in parts. Programs write there what they like, so what came after these two has the name of
 * its header field: a `description` of theirs may be anything.
 */
export const tusMetadataKeys: Readonly<Record<MetadataField, string>> = {
  ...metadataHeaderNames,
  replicas: "replicas",
  contentType: "contentType",
};

/** As header fields: each character is a byte of the text in UTF-8. @throws {TypeError} for a text of several lines */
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

/** The terms alone, out of options that have more. */
export function pickMetadata(options: FileMetadata): {
  readonly [Name in MetadataField]?: NonNullable<FileMetadata[Name]>;
} {
  const given = metadataFields.filter((name) => options[name] !== undefined);
  return Object.fromEntries(given.map((name) => [name, options[name]]));
}

/** Whether a record has each of these terms; it has none that are empty. */
export function hasMetadata(record: FileMetadata, metadata: FileMetadata): boolean {
  return metadataFields.every((name) => metadata[name] === undefined || (metadata[name] || undefined) === record[name]);
}
