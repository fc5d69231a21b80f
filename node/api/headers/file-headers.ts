import type { FileAttributes, FileRecord } from "../../catalog/model/types.ts";
import { metadataHeadersOf } from "./file-metadata.ts";
import { formatReprDigest } from "./repr-digest.ts";

/** Header fields that S3 keeps with a file as they came. */
export const storedHeaders = {
  cacheControl: "Cache-Control",
  contentDisposition: "Content-Disposition",
  contentEncoding: "Content-Encoding",
  contentLanguage: "Content-Language",
  expires: "Expires",
} as const satisfies { readonly [Name in keyof FileAttributes]?: string };

const storedHeaderKeys = Object.keys(storedHeaders) as (keyof typeof storedHeaders)[];

/** What a file says of itself to its readers, whichever protocol they speak. */
export function fileHeadersOf(record: FileRecord): Record<string, string | number> {
  return {
    "Accept-Ranges": "bytes",
    "Repr-Digest": formatReprDigest(record.blob.sha256),
    "Deposito-Version": record.version,
    // Browsers must not guess another type than the deposited one.
    "X-Content-Type-Options": "nosniff",
    ...metadataHeadersOf(record),
    ...storedHeadersOf(record),
  };
}

export function storedHeadersOf({ attributes = {} }: Pick<FileRecord, "attributes">): Record<string, string> {
  const entries = storedHeaderKeys.flatMap((name) => {
    const value = attributes[name];
    return value === undefined ? [] : [[storedHeaders[name], value] as const];
  });
  return Object.fromEntries(entries);
}

/** Whether the file says anything to caches. */
export function isCacheable({ attributes }: FileRecord): boolean {
  return attributes?.cacheControl !== undefined || attributes?.expires !== undefined;
}

/** What it says to them, also in a 304. */
export function cacheHeadersOf({ attributes }: FileRecord): Readonly<Record<string, string>> {
  const { cacheControl, expires } = attributes ?? {};
  return {
    ...(cacheControl === undefined ? {} : { "Cache-Control": cacheControl }),
    ...(expires === undefined ? {} : { Expires: expires }),
  };
}
