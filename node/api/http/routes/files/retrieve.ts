/**
 * The HTTP routes that download (retrieve) one file or an earlier version of it. They evaluate conditional and range
 * requests and build the response headers; `sendFile` streams the bytes.
 */

import { create as contentDisposition } from "content-disposition";
import { z } from "zod";
import { DepositoError } from "../../../../base/errors.ts";
import type { FileName } from "../../../../catalog/model/names.ts";
import { modifiedAtOf } from "../../../../catalog/model/record-updates.ts";
import { sizeOf } from "../../../../catalog/model/seal.ts";
import type { FileRecord } from "../../../../catalog/model/types.ts";
import { staysMasked } from "../../../../encryption/digests.ts";
import type { ClusterKeys } from "../../../../encryption/types.ts";
import type { Grant } from "../../../../service/request/grant.ts";
import type { Retrieval } from "../../../../service/types.ts";
import { versionRefOf } from "../../../../service/versions/list-versions.ts";
import { type Exchange, fileNameOf } from "../../../exchange.ts";
import { displayTagOf, isBrowserDisplay, securityPolicyOf } from "../../../headers/browser-display.ts";
import { evaluateReadConditions, lastModifiedMs } from "../../../headers/conditions.ts";
import { shownFileTag } from "../../../headers/entity-tags.ts";
import { cacheHeadersOf, fileHeadersOf, isCacheable } from "../../../headers/file-headers.ts";
import { privateCaching } from "../../../headers/link-caching.ts";
import { type HeaderList, sendEmpty, varyBy } from "../../../response.ts";
import { needsKey, type SelectedRange, selectRange, sendFile } from "../../../transfer/send-file.ts";
import { type ClientCall, clientRoute } from "../../declare-route.ts";
import { fileHeaders, fileNameParameter, optionalHeader, versionNumber } from "../../openapi/common-schemas.ts";
import type { Route, RouteDoc, RouteOptions } from "../../route.ts";
import { readQuery } from "../../validation.ts";

const query = z.strictObject({
  download: z
    .enum(["", "1", "true"])
    .optional()
    .meta({ description: "If present, browsers save the file instead of displaying it" }),
  version: versionNumber
    .optional()
    .meta({ type: "integer", description: "Retrieve this version from the file's version history" }),
});

export function retrieveRoutes(options: RouteOptions): readonly Route[] {
  const path = "/v1/files/{name}";
  const handle = ({ exchange, grant }: ClientCall) =>
    sendRetrieval(options, exchange, grant, fileNameOf(exchange, "/v1/files/"), readQuery(exchange, query));
  return [
    clientRoute("retrieveFile", "get", path, ["s3:GetObject"]).transfer(getDoc, handle),
    clientRoute("describeFile", "head", path, ["s3:GetObject"]).transfer(headDoc, handle),
  ];
}

/** Responds with the file, or with its headers. */
export async function sendRetrieval(
  options: RouteOptions,
  exchange: Exchange,
  grant: Grant,
  name: FileName,
  { download, version }: z.infer<typeof query> = {},
): Promise<void> {
  const { request, response } = exchange;
  const startMs = options.clock.monotonicMs();
  const { service } = options;
  const found = await (version === undefined
    ? service.retrieve(grant, name)
    : service.versions.retrieve(grant, { name, version }));
  const retrieval = needsKey(request, found.record.blob.seal) ? found.withKey(undefined) : found;
  const { record } = retrieval;
  const nowMs = options.clock.wallMs();
  const { bytesTag, displayTag, modifiedMs, validators, representation, disposition, coding } = headersOf(
    service.clusterKeys,
    record,
    nowMs,
  );
  const tags = isBrowserDisplay(request.headers) ? ([displayTag] as const) : ([bytesTag, displayTag] as const);
  const [etag] = tags;
  // Each client has its own namespace, so the same URL names a different file for a different client.
  if (isCacheable(record)) varyBy(response, "Authorization");
  if (coding !== undefined) varyBy(response, "Accept-Encoding");
  const current = { tags, changedMs: modifiedAtOf(record), modifiedMs, staleUpTo: record.staleUpTo };
  switch (evaluateReadConditions(request.headers, current, nowMs)) {
    case "precondition-failed":
      throw new DepositoError("precondition-failed", `the entity tag of the file is now ${etag}`);
    case "not-modified":
      return sendEmpty(exchange, 304, { ETag: etag, ...validators });
    case "send": {
      const headers = ["ETag", etag, ...representation];
      headers.push("Content-Disposition", download === undefined ? disposition : asAttachment(disposition));
      if (coding !== undefined && acceptsEncoding(request, coding)) headers.push("Content-Encoding", coding);
      const bytes = rangeFor(exchange, retrieval, tags);
      return sendFile(options, exchange, { retrieval, bytes, headers, startMs });
    }
  }
}

/**
 * Whether to send `Content-Encoding`. A caller that does not accept the coding gets the stored bytes without that
 * header, so that nothing decodes them. The client library relies on this.
 */
function acceptsEncoding(request: Exchange["request"], coding: string): boolean {
  if (request.headers["accept-encoding"] === undefined) return true;
  return coding.split(",").every((encoding) => request.acceptsEncodings(encoding.trim()) !== false);
}

/** Ranges are for GET only (RFC 9110 §14.2). */
function rangeFor({ request, response }: Exchange, { record }: Retrieval, tags: readonly string[]): SelectedRange {
  const sizeBytes = sizeOf(record);
  const bytes = selectRange(request.method === "GET" ? request.headers : {}, tags, sizeBytes);
  if (bytes !== undefined) return bytes;
  response.setHeader("Content-Range", `bytes */${sizeBytes}`);
  throw new DepositoError("range-not-satisfiable", `the file has ${sizeBytes} bytes`);
}

interface FileHeaders {
  readonly bytesTag: string;
  /** The entity tag for browsers that display the file. */
  readonly displayTag: string;
  readonly modifiedMs: number;
  /** The headers, other than `ETag`, that both a full response and a 304 have. */
  readonly validators: Readonly<Record<string, string>>;
  /** `validators`, plus the headers that only responses with a body and responses to `HEAD` have. */
  readonly representation: HeaderList;
  /** `Content-Disposition` when the request has no `download` parameter. */
  readonly disposition: string;
  /** `Content-Encoding`, sent only if the caller accepts it. */
  readonly coding: string | undefined;
}

/** Caches the headers per record. A record keeps its object identity until the file changes. */
const headerCache = new WeakMap<FileRecord, FileHeaders>();

function headersOf(keys: ClusterKeys, record: FileRecord, nowMs: number): FileHeaders {
  const cached = headerCache.get(record);
  if (cached !== undefined) return cached;
  const modifiedMs = lastModifiedMs(modifiedAtOf(record));
  const { "Content-Encoding": coding, "Content-Disposition": disposition, ...fields } = fileHeadersOf(keys, record);
  const validators = {
    "Last-Modified": new Date(Math.min(modifiedMs, nowMs)).toUTCString(),
    ...cachingHeadersOf(record),
  };
  const headers = {
    bytesTag: shownFileTag(keys, record),
    displayTag: displayTagOf(keys, record),
    modifiedMs,
    validators,
    representation: Object.entries({
      ...fields,
      ...validators,
      "Content-Security-Policy": securityPolicyOf(record),
      // Browsers send saved credentials even when another site embeds the file, so forbid such embedding.
      "Cross-Origin-Resource-Policy": "same-origin",
    }).flat(),
    disposition: disposition === undefined ? inlineDisposition(record) : String(disposition),
    coding: coding === undefined ? undefined : String(coding),
  };
  // A lost key may come back while the record stays the same.
  if (modifiedMs <= nowMs && !staysMasked(keys, record.blob.seal)) headerCache.set(record, headers);
  return headers;
}

/**
 * Returns the file's own caching headers, if any. By default, private caches must revalidate and shared caches must not
 * store the file.
 */
function cachingHeadersOf(record: FileRecord): Readonly<Record<string, string>> {
  return isCacheable(record) ? cacheHeadersOf(record) : { "Cache-Control": privateCaching };
}

function inlineDisposition(record: FileRecord): string {
  const { name } = versionRefOf(record);
  return contentDisposition(name.slice(name.lastIndexOf("/") + 1), { type: "inline" });
}

function asAttachment(disposition: string): string {
  return disposition.replace(/^[^;]*/, "attachment");
}

const conditions = z.object({
  "If-Match": z.string().optional(),
  "If-None-Match": z.string().optional(),
  "If-Modified-Since": z.string().optional(),
  "If-Unmodified-Since": z.string().optional(),
});
const notModified = { description: "The client's copy is current" };

const headDoc = {
  summary: "Get a file's headers without its bytes",
  request: { params: fileNameParameter, query, headers: conditions },
  responses: { 200: { description: "The headers that GET would return", headers: fileHeaders }, 304: notModified },
  problems: [
    "invalid-name",
    "invalid-header",
    "file-not-found",
    "file-lost",
    "customer-key-needed",
    "encryption-key-missing",
    "precondition-failed",
    "not-enough-nodes",
  ],
} satisfies RouteDoc;

/** Not a wildcard media type, because OpenAPI code generators do not support media ranges. */
const bytes = { "application/octet-stream": { schema: { type: "string", format: "binary" } } } as const;

const getDoc: RouteDoc = {
  summary: "Retrieve a file",
  request: {
    params: fileNameParameter,
    query,
    headers: conditions.extend({
      Range: optionalHeader("A single byte range. A request for several ranges returns the whole file"),
      "If-Range": optionalHeader("An entity tag; a date never matches"),
    }),
  },
  responses: {
    200: { description: "The whole file, with its stored media type", headers: fileHeaders, content: bytes },
    206: {
      description: "The requested range",
      headers: fileHeaders.extend({ "Content-Range": z.string().meta({ example: "bytes 0-499/1234" }) }),
      content: bytes,
    },
    304: notModified,
  },
  problems: [...headDoc.problems, "range-not-satisfiable"],
};
