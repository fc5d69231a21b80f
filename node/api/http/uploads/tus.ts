/**
 * Serves resumable uploads with the tus protocol 1.0. It wraps `@tus/server` and adds what that package lacks:
 * checksums, problem documents and the result of the deposit.
 */

import type { IncomingHttpHeaders } from "node:http";
import { ERRORS, type Locker, Metadata, Server } from "@tus/server";
import type { Clock } from "../../../base/clock.ts";
import { DepositoError, type ErrorCode, hasCode } from "../../../base/errors.ts";
import { fileTag } from "../../../catalog/model/preconditions.ts";
import { pieceBytes, tooLarge } from "../../../service/deposit/body-reader.ts";
import type { Grant } from "../../../service/request/grant.ts";
import { checksumAlgorithms, type PartChecksum, type UploadState } from "../../../storage/uploads/upload-holder.ts";
import { type Exchange, filePath } from "../../exchange.ts";
import type { ApiOptions } from "../../options.ts";
import { sendEmpty } from "../../response.ts";
import type { UploadBody } from "../../transfer/upload-body.ts";
import { tusVersion, uploadsPath } from "./tus-options.ts";
import { TusStore } from "./tus-store.ts";
import { requireUtf8Metadata, uploadName } from "./upload-metadata.ts";

const partType = "application/offset+octet-stream";
/** After an early response, the deposit is aborted if the client does not send another request within this time. */
const reconnectTimeoutMs = 60_000;
const gatherMs = 20;

export interface TusRequest {
  readonly exchange: Exchange;
  readonly grant: Grant;
  readonly method: "POST" | "HEAD" | "PATCH" | "DELETE";
  readonly body: UploadBody;
  /** Called when this request has completed the file. */
  readonly onDeposited: () => void;
}

/**
 * Handles one tus request. The package's locks are not used, because they would cover only one node.
 * @throws {DepositoError}
 */
export async function handleTus({ service, config }: ApiOptions, request: TusRequest): Promise<void> {
  const { exchange, grant, method, body, onDeposited } = request;
  const { headers } = exchange.request;
  exchange.response.setHeader("Tus-Resumable", tusVersion);
  // `@tus/server` builds its response headers itself.
  const { vary } = exchange.response.locals;
  if (vary !== undefined) exchange.response.setHeader("Vary", vary);
  if (headers["tus-resumable"] !== tusVersion) {
    exchange.response.setHeader("Tus-Version", tusVersion);
    throw new DepositoError("precondition-failed", `Tus-Resumable must be ${tusVersion}`);
  }
  if (method === "PATCH" && headers["content-type"] !== partType)
    throw new DepositoError("unsupported-media-type", `a part must be sent as Content-Type: ${partType}`);
  requireUtf8Metadata(headers["upload-metadata"]);
  const disconnect = new AbortController();
  const abort = () => disconnect.abort(new DepositoError("upload-aborted", "the client disconnected"));
  const received = captureFailure(body, exchange.clock);
  const datastore = new TusStore({
    uploads: service.uploads,
    grant,
    offset: headers["upload-offset"] === undefined ? undefined : Number(headers["upload-offset"]),
    checksum: parseChecksum(headers),
    bytes: received.bytes,
    arrivedBytes: () =>
      exchange.request.complete ? Number(headers["content-length"] ?? body.receivedBytes) : undefined,
    signal: disconnect.signal,
    clock: exchange.clock,
    // Our client library sends POST with a method override header, and decides for itself how long to wait.
    mayWait: exchange.request.method !== "POST",
    onDeposited: () => body.receivedBytes > 0 && onDeposited(),
  });
  exchange.response.locals.files = () => datastore.files;
  exchange.response.once("close", () => {
    // An interrupted part is kept, and the client resumes after it.
    if (!exchange.request.complete) return;
    if (datastore.respondedEarly) exchange.clock.after(reconnectTimeoutMs, abort);
    else abort();
  });
  const server = new Server({
    path: uploadsPath,
    relativeLocation: true,
    datastore,
    locker: noLocks,
    maxSize: config.limits.maxFileBytes,
    onResponseError: (_request, error) => {
      const isLostWithNode = hasCode(error, "upload-not-found") && hasCode(error.cause, "peer-unreachable");
      // tus clients restart an upload after a 404 to HEAD, but not after a 404 to PATCH. A conflict makes them send
      // HEAD.
      if (method === "PATCH" && isLostWithNode) throw new DepositoError("upload-conflict", error.message);
      throw received.failure() ?? translate(error, datastore.state, config.limits.maxFileBytes);
    },
  });
  const tusResponse = await server.handleWeb(
    // Omit the body, because the package would buffer several chunks of it.
    new Request(`http://node${exchange.target.path}`, { method, headers: tusRequestHeaders(headers) }),
  );
  if (received.failure() !== undefined) throw received.failure();
  if (tusResponse.status >= 400) throw new DepositoError("invalid-header", (await tusResponse.text()).trim());
  sendEmpty(exchange, tusResponse.status, {
    ...tusResponseHeaders(tusResponse),
    ...uploadStateHeaders(grant, datastore.state),
  });
}

/** Parses `Upload-Checksum`: the algorithm, a space, and the digest in Base64. */
function parseChecksum(headers: IncomingHttpHeaders): PartChecksum | undefined {
  const field = headers["upload-checksum"];
  if (field === undefined) return undefined;
  const [name, digest = "", ...more] = String(field).split(" ");
  const algorithm = checksumAlgorithms.find((known) => known === name);
  if (algorithm !== undefined && more.length === 0 && /^[A-Za-z0-9+/]+={0,2}$/.test(digest))
    return { algorithm, digest };
  const known = checksumAlgorithms.join(", ");
  throw new DepositoError("invalid-header", `Upload-Checksum must be one of ${known}, a space, and a digest in Base64`);
}

/**
 * Ends the body normally on an error, so that all bytes that arrived are kept; `failure` returns the error afterwards.
 * A timeout is reported as a conflict, which makes tus clients query the offset and resume. They never retry after 408.
 */
function captureFailure(body: UploadBody, clock: Clock): { bytes: AsyncIterable<Uint8Array>; failure: () => unknown } {
  let failure: unknown;
  async function* bytes(): AsyncGenerator<Uint8Array> {
    try {
      yield* gathered(body, clock);
    } catch (error) {
      failure = hasCode(error, "upload-timeout")
        ? new DepositoError("upload-conflict", `${error.message}: resume from the stored offset`)
        : error;
    }
  }
  return { bytes: bytes(), failure: () => failure };
}

/**
 * Joins the chunks of a large part on a fast line, because each costs a write. On a slow line they pass at once, or a
 * node that they are forwarded to would time out.
 */
async function* gathered(body: UploadBody, clock: Clock): AsyncGenerator<Uint8Array> {
  let untilMs = 0;
  body.gather(() => (body.receivedBytes > pieceBytes.large && clock.monotonicMs() < untilMs ? pieceBytes.medium : 1));
  for await (const chunk of body) {
    yield chunk;
    untilMs = clock.monotonicMs() + gatherMs;
  }
}

/** Keeps only the tus headers. The package would build URLs from proxy headers, and fails if they are repeated. */
function tusRequestHeaders(headers: IncomingHttpHeaders): Record<string, string> {
  const isTusHeader = ([name]: [string, unknown]) => /^(?:tus-|upload-|content-(?:type|length)$)/.test(name);
  return Object.fromEntries(Object.entries(headers).filter(isTusHeader)) as Record<string, string>;
}

/** Only the protocol's own header fields, since the package would allow every origin. */
function tusResponseHeaders({ headers }: Response): Record<string, string> {
  return Object.fromEntries([...headers].filter(([name]) => /^(location|cache-control|upload-.*)$/.test(name)));
}

/** Returns the upload's expiry or, once the file is deposited, the headers that a `PUT` response would have. */
function uploadStateHeaders(grant: Grant, state: UploadState | undefined): Record<string, string | number> {
  if (state === undefined) return {};
  const { end, expiresAt, metadata } = state;
  if (end?.type !== "deposited") return { "Upload-Expires": new Date(expiresAt).toUTCString() };
  const name = uploadName(Metadata.parse(metadata));
  return {
    "Content-Location": filePath(name),
    "Deposito-May-Read": String(grant.mayAlso("get", name)),
    "Deposito-Outcome": end.outcome,
    "Deposito-Version": end.version,
    ETag: fileTag(end.sha256),
  };
}

const codes: readonly (readonly [{ readonly body: string }, ErrorCode])[] = [
  [ERRORS.ABORTED, "upload-aborted"],
  [ERRORS.FILE_NOT_FOUND, "upload-not-found"],
  [ERRORS.INVALID_OFFSET, "upload-conflict"],
  [ERRORS.ERR_SIZE_EXCEEDED, "file-too-large"],
  [ERRORS.MISSING_OFFSET, "invalid-header"],
  [ERRORS.INVALID_LENGTH, "invalid-header"],
  [ERRORS.INVALID_METADATA, "invalid-header"],
  [ERRORS.UNSUPPORTED_CONCATENATION_EXTENSION, "invalid-header"],
  [ERRORS.UNSUPPORTED_CREATION_DEFER_LENGTH_EXTENSION, "invalid-header"],
];

/**
 * Translates the package's failures to `DepositoError`. They are entries of its `ERRORS` table, or errors with an
 * entry's text.
 */
function translate(error: unknown, state: UploadState | undefined, maxFileBytes: number): unknown {
  // Use the same error that the package reports for an oversized part with a declared length.
  if (hasCode(error, "size-mismatch")) return new DepositoError("file-too-large", error.message);
  if (typeof error !== "object" || error === null || !("body" in error)) return error;
  if (error.body === ERRORS.ERR_MAX_SIZE_EXCEEDED.body) return tooLarge(maxFileBytes);
  const [entry, code] = codes.find(([{ body }]) => body === error.body) ?? [];
  if (entry === undefined || code === undefined) return error;
  return new DepositoError(
    code,
    code === "upload-conflict" ? `the upload is at offset ${state?.offset}` : entry.body.trim(),
  );
}

/** No locks are needed here: the node that holds an upload serializes the requests for it. */
const noLocks: Locker = { newLock: () => ({ lock: async () => undefined, unlock: async () => undefined }) };
