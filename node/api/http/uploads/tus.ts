import type { IncomingHttpHeaders } from "node:http";
import { ERRORS, type Locker, Metadata, Server } from "@tus/server";
import { DepositoError, type ErrorCode, hasCode } from "../../../base/errors.ts";
import { fileTag } from "../../../catalog/model/preconditions.ts";
import { tooLarge } from "../../../service/deposit/body-reader.ts";
import type { Grant } from "../../../service/request/grant.ts";
import { checksumAlgorithms, type PartChecksum, type UploadState } from "../../../storage/uploads/upload-holder.ts";
import { type Exchange, filePath } from "../../exchange.ts";
import type { ApiOptions } from "../../options.ts";
import { sendEmpty } from "../../response.ts";
import type { UploadBody } from "../../transfer/upload-body.ts";
import { TusStore, tusExtensions } from "./tus-store.ts";
import { requireUtf8Metadata, uploadName } from "./upload-metadata.ts";

export const uploadsPath = "/v1/uploads";
const version = "1.0.0";
const partType = "application/offset+octet-stream";
/** A client that was answered before its file is deposited has left if it does not come back within this time. */
const reconnectTimeoutMs = 60_000;

export interface TusRequest {
  readonly exchange: Exchange;
  readonly grant: Grant;
  readonly method: "POST" | "HEAD" | "PATCH" | "DELETE";
  readonly body: UploadBody;
  /** Called when this request has completed the file. */
  readonly onDeposited: () => void;
}

/**
 * Answers by the tus protocol 1.0, with `@tus/server`. This adds what the package lacks: checksums, problem documents,
 * and the result of the deposit. Its locks are not used, because they would hold for one node only.
 * @throws {DepositoError}
 */
export async function handleTus({ service, config }: ApiOptions, request: TusRequest): Promise<void> {
  const { exchange, grant, method, body, onDeposited } = request;
  const { headers } = exchange.request;
  exchange.response.setHeader("Tus-Resumable", version);
  // The library writes the head of its answers itself.
  const { vary } = exchange.response.locals;
  if (vary !== undefined) exchange.response.setHeader("Vary", vary);
  if (headers["tus-resumable"] !== version) {
    exchange.response.setHeader("Tus-Version", version);
    throw new DepositoError("precondition-failed", `Tus-Resumable must be ${version}`);
  }
  if (method === "PATCH" && headers["content-type"] !== partType)
    throw new DepositoError("unsupported-media-type", `a part must be sent as Content-Type: ${partType}`);
  requireUtf8Metadata(headers["upload-metadata"]);
  const disconnect = new AbortController();
  const abort = () => disconnect.abort(new DepositoError("upload-aborted", "the client went away"));
  const received = captureFailure(body);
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
    // The library names the method in a header field, and knows by itself how long waiting is worth while.
    mayWait: exchange.request.method !== "POST",
    onDeposited: () => body.receivedBytes > 0 && onDeposited(),
  });
  exchange.response.locals.files = () => datastore.files;
  exchange.response.once("close", () => {
    // A part that broke off is kept, and the client continues after it.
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
      // After 404 to a part tus clients do not begin anew; to a question they do.
      if (method === "PATCH" && isLostWithNode) throw new DepositoError("upload-conflict", error.message);
      throw received.failure() ?? translate(error, datastore.state, config.limits.maxFileBytes);
    },
  });
  const tusResponse = await server.handleWeb(
    // Without the body, of which the package would keep several pieces in memory.
    new Request(`http://node${exchange.target.path}`, { method, headers: tusRequestHeaders(headers) }),
  );
  if (received.failure() !== undefined) throw received.failure();
  if (tusResponse.status >= 400) throw new DepositoError("invalid-header", (await tusResponse.text()).trim());
  sendEmpty(exchange, tusResponse.status, {
    ...tusResponseHeaders(tusResponse),
    ...uploadStateHeaders(datastore.state),
  });
}

/** Answers `OPTIONS` with the supported versions and extensions. */
export function handleTusOptions({ config }: ApiOptions, exchange: Exchange): void {
  sendEmpty(exchange, 204, {
    Allow: "POST, OPTIONS",
    "Tus-Resumable": version,
    "Tus-Version": version,
    "Tus-Extension": tusExtensions.join(","),
    "Tus-Max-Size": config.limits.maxFileBytes,
    "Tus-Checksum-Algorithm": checksumAlgorithms.join(","),
  });
}

/** `Upload-Checksum`: the algorithm, a space, and the digest in Base64. */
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
 * The body without its failure, so that all bytes that arrived are kept; `failure` returns it afterwards. A client that paused too long
 * is told to ask where to go on: after 408 tus clients never try again.
 */
function captureFailure(body: UploadBody): { bytes: AsyncIterable<Uint8Array>; failure: () => unknown } {
  let failure: unknown;
  async function* bytes(): AsyncGenerator<Uint8Array> {
    try {
      yield* body;
    } catch (error) {
      failure = hasCode(error, "upload-timeout")
        ? new DepositoError("upload-conflict", `${error.message}: go on after those that are kept`)
        : error;
    }
  }
  return { bytes: bytes(), failure: () => failure };
}

/** Drops the fields of proxies, with which the package would build addresses, and fails at repeated ones. */
function tusRequestHeaders(headers: IncomingHttpHeaders): Record<string, string> {
  const isTusHeader = ([name]: [string, unknown]) => /^(?:tus-|upload-|content-(?:type|length)$)/.test(name);
  return Object.fromEntries(Object.entries(headers).filter(isTusHeader)) as Record<string, string>;
}

/** Only the protocol's own header fields, since the package would allow every origin. */
function tusResponseHeaders({ headers }: Response): Record<string, string> {
  return Object.fromEntries([...headers].filter(([name]) => /^(location|cache-control|upload-.*)$/.test(name)));
}

/** When the upload expires; or, once the file is deposited, the header fields of an answer to `PUT`. */
function uploadStateHeaders(state: UploadState | undefined): Record<string, string | number> {
  if (state === undefined) return {};
  const { end, expiresAt, metadata } = state;
  if (end?.type !== "deposited") return { "Upload-Expires": new Date(expiresAt).toUTCString() };
  return {
    "Content-Location": filePath(uploadName(Metadata.parse(metadata))),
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

/** Translates the package's failures, which are entries of a table, or errors with the text of an entry. */
function translate(error: unknown, state: UploadState | undefined, maxFileBytes: number): unknown {
  // The package reports the same for a part with a declared length.
  if (hasCode(error, "size-mismatch")) return new DepositoError("file-too-large", error.message);
  if (typeof error !== "object" || error === null || !("body" in error)) return error;
  if (error.body === ERRORS.ERR_MAX_SIZE_EXCEEDED.body) return tooLarge(maxFileBytes);
  const [entry, code] = codes.find(([{ body }]) => body === error.body) ?? [];
  if (entry === undefined || code === undefined) return error;
  return new DepositoError(
    code,
    code === "upload-conflict" ? `the upload stands at offset ${state?.offset}` : entry.body.trim(),
  );
}

/** The node that keeps an upload lets one request at a time work on it. */
const noLocks: Locker = { newLock: () => ({ lock: async () => undefined, unlock: async () => undefined }) };
