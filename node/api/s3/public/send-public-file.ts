/**
 * Sends a published file to an anonymous reader, with headers that are safe for browsers. `PublicHandler` calls it once
 * it has found the file.
 */

import type { FileRecord } from "../../../catalog/model/types.ts";
import type { Retrieval } from "../../../service/types.ts";
import { linkSecurityPolicyOf } from "../../headers/browser-display.ts";
import { storedHeadersOf } from "../../headers/file-headers.ts";
import { sendFile } from "../../transfer/send-file.ts";
import type { S3Exchange, S3Options } from "../exchange.ts";
import { flattenHeaders, selectBytes, sendIfNotModified, validatorHeaders } from "../operations/object/get-object.ts";
import { requestIdHeader } from "../response/send.ts";

export interface PublicFile {
  readonly retrieval: Retrieval;
  /** Whether the file is served from an origin that no other client's pages share. */
  readonly hasOwnOrigin: boolean;
  /** Whether the file is the error page, sent in place of a missing file. */
  readonly isErrorPage?: boolean;
  /** When serving started, on the monotonic clock. */
  readonly startMs: number;
}

/** Responds to a GET or HEAD of a public file. @throws {S3Error} `PreconditionFailed`, `InvalidRange` */
export async function sendPublicFile(options: S3Options, exchange: S3Exchange, file: PublicFile): Promise<void> {
  const { retrieval, isErrorPage = false, startMs } = file;
  const { record } = retrieval;
  if (!isErrorPage && sendIfNotModified(options, exchange, record)) return;
  const errorPageBytes = {
    status: 404,
    start: 0,
    end: record.blob.sizeBytes,
    checksum: undefined,
    partsCount: undefined,
  } as const;
  const { checksum: _, partsCount, ...bytes } = isErrorPage ? errorPageBytes : selectBytes(exchange, retrieval);
  const parts = { "x-amz-mp-parts-count": partsCount };
  const headers = flattenHeaders({ ...publicHeaders(record, file), ...parts, ...requestIdHeader(exchange) });
  await sendFile(options, options.httpMetrics, exchange, { retrieval, bytes, headers, startMs });
}

/** The headers for anonymous readers. User metadata, tags and the replica count are shown only to the owner. */
function publicHeaders(record: FileRecord, { hasOwnOrigin }: PublicFile) {
  const { contentType } = record;
  return {
    ...storedHeadersOf(record),
    ...validatorHeaders(record),
    "Accept-Ranges": "bytes",
    "Content-Type": contentType,
    "X-Content-Type-Options": "nosniff",
    "Cross-Origin-Resource-Policy": "cross-origin",
    "Content-Security-Policy": hasOwnOrigin ? undefined : linkSecurityPolicyOf(contentType),
  };
}
