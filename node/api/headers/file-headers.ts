/** Builds the response headers that describe a downloaded file, for both the HTTP API and S3. */

import { storedHeaders } from "../../catalog/model/attributes.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { shownSha256, staysMasked } from "../../encryption/digests.ts";
import type { ClusterKeys } from "../../encryption/types.ts";
import { metadataHeadersOf } from "./file-metadata.ts";
import { formatReprDigest } from "./repr-digest.ts";

const storedHeaderKeys = Object.keys(storedHeaders) as (keyof typeof storedHeaders)[];

/** The headers that every download of the file carries, in either protocol. */
export function fileHeadersOf(keys: ClusterKeys, record: FileRecord): Record<string, string | number> {
  const { blob } = record;
  return {
    "Accept-Ranges": "bytes",
    // A client that checked a masked digest would reject the bytes.
    ...(!staysMasked(keys, blob.seal) && { "Repr-Digest": formatReprDigest(shownSha256(keys, blob)) }),
    "Deposito-Version": record.version,
    // Browsers must use the stored content type instead of guessing one.
    "X-Content-Type-Options": "nosniff",
    ...metadataHeadersOf(record),
    ...storedHeadersOf(record),
  };
}

export function storedHeadersOf({ attributes = {} }: Pick<FileRecord, "attributes">): Record<string, string> {
  const headers: Record<string, string> = {};
  for (const name of storedHeaderKeys)
    if (attributes[name] !== undefined) headers[storedHeaders[name]] = attributes[name];
  return headers;
}

/** Whether the file has stored caching headers. */
export function isCacheable({ attributes }: FileRecord): boolean {
  return attributes?.cacheControl !== undefined || attributes?.expires !== undefined;
}

/** The file's stored caching headers, which a 304 carries too. */
export function cacheHeadersOf({ attributes }: FileRecord): Readonly<Record<string, string>> {
  const { cacheControl, expires } = attributes ?? {};
  return {
    ...(cacheControl === undefined ? {} : { "Cache-Control": cacheControl }),
    ...(expires === undefined ? {} : { Expires: expires }),
  };
}
