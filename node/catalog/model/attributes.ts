/**
 * Encodes, merges and compares the attributes that a client stores with a file: S3 headers, user metadata, tags,
 * checksums and locks. Each attribute has a fixed field number and the cluster level that introduced it.
 */
import { isDeepStrictEqual } from "node:util";
import { booleanOf, choiceOf, type Fields, fieldsOf, integerOf, listOf, malformed, textOf } from "../codec/fields.ts";
import { choice, type Field, rowOf, verbatim } from "../codec/layouts.ts";
import { OptionalFields } from "../codec/optional-fields.ts";
import { featureLevels } from "./level.ts";
import { maxAttributeLength, maxFileParts } from "./limits.ts";
import { type Checksum, checksumAlgorithms, type FileAttributes, type Retention, retentionModes } from "./types.ts";
/** The latest time that a JavaScript `Date` can represent. */
export const maxDateMs = 8.64e15;
const laterAlgorithms: readonly Checksum["algorithm"][] = ["sha512", "md5"];
const checksumScopes = ["bytes", "parts"] as const;

export const partSizesField: Field<readonly number[]> = { write: runsOf, read: partSizesOf };

export const fileAttributes = new OptionalFields<FileAttributes>({
  s3Tag: text(1, featureLevels.s3Objects),
  checksum: {
    number: 2,
    level: ({ algorithm }) =>
      laterAlgorithms.includes(algorithm) ? featureLevels.moreChecksums : featureLevels.s3Objects,
    write: ({ algorithm, value, of }) => [checksumAlgorithms.indexOf(algorithm), value, checksumScopes.indexOf(of)],
    read: checksumOf,
  },
  partSizes: { number: 3, level: featureLevels.s3Objects, ...partSizesField },
  cacheControl: text(4, featureLevels.s3Objects),
  contentDisposition: text(5, featureLevels.s3Objects),
  contentEncoding: text(6, featureLevels.s3Objects),
  contentLanguage: text(7, featureLevels.s3Objects),
  expires: text(8, featureLevels.s3Objects),
  metadata: stringMap(9, featureLevels.s3Objects),
  tags: stringMap(10, featureLevels.s3Objects),
  // Stored as a number, which takes a third of the space of the text.
  sourceModifiedAt: { number: 11, level: featureLevels.recordAttributes, write: timeField, read: timeOf },
  sourceMode: text(12, featureLevels.recordAttributes),
  partChecksums: text(13, featureLevels.s3Objects),
  description: text(14, featureLevels.recordAttributes),
  isPublic: { number: 15, level: featureLevels.publications, write: (value) => value, read: booleanOf },
  retention: {
    number: 16,
    level: featureLevels.locks,
    ...rowOf<Retention>({ mode: choice(retentionModes), until: verbatim(untilOf) }),
  },
  isHeld: { number: 17, level: featureLevels.locks, write: (value) => value, read: booleanOf },
  uploadId: text(18, featureLevels.uploadOutcomes),
  davProperties: stringMap(19, featureLevels.webdav),
  isScratch: { number: 20, level: featureLevels.webdav, write: (value) => value, read: booleanOf },
});

/** The attributes that the API shows in a file's record, including in lists and in stored responses. */
export const recordAttributes = [
  "description",
  "sourceModifiedAt",
  "sourceMode",
] as const satisfies readonly (keyof FileAttributes)[];

/** Headers that an S3 upload stores verbatim with the file. */
export const storedHeaders = {
  cacheControl: "Cache-Control",
  contentDisposition: "Content-Disposition",
  contentEncoding: "Content-Encoding",
  contentLanguage: "Content-Language",
  expires: "Expires",
} as const satisfies { readonly [Name in keyof FileAttributes]?: string };

export function attributeFields(attributes: FileAttributes): Fields {
  return fileAttributes.list(attributes);
}

export function attributesOf(value: unknown): FileAttributes {
  return fileAttributes.readList(value);
}

/** Merges `changes` into `previous` and drops empty attributes. Returns undefined if none are left. */
export function withAttributes(
  previous: FileAttributes | undefined,
  changes: FileAttributes | undefined,
): FileAttributes | undefined {
  if (changes === undefined) return previous;
  const merged: Record<string, unknown> = previous === undefined ? { ...changes } : { ...previous, ...changes };
  const names = Object.keys(merged);
  const kept = names.filter((name) => !isEmpty(merged[name]));
  if (kept.length === 0) return undefined;
  return kept.length === names.length ? merged : Object.fromEntries(kept.map((name) => [name, merged[name]]));
}

/** Whether there is at least one attribute, and every attribute is listed in `names` and is not empty. */
export function hasOnly(attributes: FileAttributes, names: readonly (keyof FileAttributes)[]): boolean {
  const present = Object.keys(attributes) as (keyof FileAttributes)[];
  return present.length > 0 && present.every((name) => names.includes(name) && !isEmpty(attributes[name]));
}

const managementAttributes: readonly (keyof FileAttributes)[] = [
  "tags",
  "isPublic",
  "retention",
  "isHeld",
  "uploadId",
  "davProperties",
  "isScratch",
  ...recordAttributes,
];

/** Whether a download returns the same attributes for both. The `managementAttributes` are ignored. */
export function isSameForReaders(one: FileAttributes | undefined, other: FileAttributes | undefined): boolean {
  if (one === other) return true;
  const blanked = Object.fromEntries(managementAttributes.map((name) => [name, undefined]));
  return isDeepStrictEqual({ ...one, ...blanked }, { ...other, ...blanked });
}

function isEmpty(value: unknown): boolean {
  return (
    value === undefined ||
    value === "" ||
    value === false ||
    (typeof value === "object" && value !== null && "until" in value && value.until === 0) ||
    (typeof value === "object" && Object.keys(value ?? {}).length === 0)
  );
}

function text(number: number, level: number) {
  const read = (value: unknown) => textOf(value, maxAttributeLength);
  return { number, level, write: (value: string) => value, read };
}

/** Encodes a string map as alternating names and values, because the encoding of a map would depend on the decoder. */
function stringMap(number: number, level: number) {
  return {
    number,
    level,
    write: (entries: Readonly<Record<string, string>>) => Object.entries(entries).flat(),
    read: (value: unknown): Readonly<Record<string, string>> => {
      const flat = listOf(value).map((item) => textOf(item, maxAttributeLength));
      const entries = Object.fromEntries(pairsOf(flat));
      if (Object.keys(entries).length * 2 !== flat.length) throw malformed("distinct names with their values", value);
      return entries;
    },
  };
}

/** Run-length encodes the sizes as (size, count) pairs, because all parts but the last usually have the same size. */
function runsOf(sizes: readonly number[]): readonly number[] {
  const runs: number[] = [];
  for (const size of sizes) {
    if (runs.at(-2) === size) runs.push((runs.pop() ?? 0) + 1);
    else runs.push(size, 1);
  }
  return runs;
}

function partSizesOf(value: unknown): readonly number[] {
  const sizes: number[] = [];
  for (const [size = 0, count = 0] of pairsOf(listOf(value).map(integerOf))) {
    if (count === 0 || size === sizes.at(-1) || sizes.length + count > maxFileParts)
      throw malformed(`the sizes of at most ${maxFileParts} parts`, value);
    sizes.push(...Array.from({ length: count }, () => size));
  }
  return sizes;
}

function pairsOf<T>(flat: readonly T[]): [T, T][] {
  return flat.flatMap((first, index) => {
    if (index % 2 === 1) return [];
    if (index + 1 === flat.length) throw malformed("pairs", flat);
    return [[first, flat[index + 1] as T]];
  });
}

function checksumOf(value: unknown): Checksum {
  const [algorithm, checksum, scope] = fieldsOf(value, 3);
  return {
    algorithm: choiceOf(algorithm, checksumAlgorithms),
    value: textOf(checksum, maxAttributeLength),
    of: choiceOf(scope, checksumScopes),
  };
}

function untilOf(value: unknown): number {
  const until = integerOf(value);
  if (until > maxDateMs) throw malformed("a time", value);
  return until;
}

/** Caches the last decoded time. A deposit encodes it again right away, and parsing a date is slow. */
let lastTime = { text: "", ms: 0 };

/** Decodes a time to RFC 3339. An empty string means that the attribute is to be removed. */
function timeOf(value: unknown): string {
  if (value === "") return value;
  const time = new Date(typeof value === "number" ? value : Number.NaN);
  if (Number.isNaN(time.getTime())) throw malformed("a time", value);
  lastTime = { text: time.toISOString(), ms: time.getTime() };
  return lastTime.text;
}

function timeField(text: string): number | "" {
  return text && (text === lastTime.text ? lastTime.ms : Date.parse(text));
}
