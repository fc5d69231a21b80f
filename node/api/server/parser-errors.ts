/**
 * Responds to requests that Node's HTTP parser rejects. Such a request has no request object, so the error is written
 * directly to the socket, in the format of the port's protocol.
 */

import type { IncomingMessage, Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { ProblemCode } from "../../base/errors.ts";
import { newRequestId } from "../observability/request-id.ts";
import { STATUS_CODES } from "./node-http.ts";

/** The response to a request that could not be parsed. */
export interface RawErrorResponse {
  readonly status: number;
  readonly mediaType: string;
  readonly body: string;
}
export type FormatRawError = (code: ProblemCode, detail: string, requestId: string) => RawErrorResponse;
/** Records the failure, and returns its response. */
export type RefuseUnparsed = (code: ProblemCode, detail: string, requestId: string, socket: Socket) => RawErrorResponse;

/**
 * Installs the handler for parser errors. It responds only after earlier requests on the same connection have finished.
 */
export function handleParserErrors(server: Server, formatError: RefuseUnparsed): void {
  const inFlight = new WeakMap<Duplex, { request: IncomingMessage; response: ServerResponse }>();
  const refused = new WeakSet<Duplex>();
  const track = (request: IncomingMessage, response: ServerResponse): void => {
    inFlight.set(request.socket, { request, response });
  };
  server.prependListener("request", track).prependListener("checkContinue", track);

  server.on("clientError", (error: ParserError, socket) => {
    const code = problemCodeOf(error.code);
    const current = inFlight.get(socket);
    const hasResponded = current === undefined || current.response.writableFinished;
    if (code === undefined || (refused.has(socket) && hasResponded)) return void socket.destroy();
    // Further packets cause further errors, which must not cut off the response.
    if (refused.has(socket)) return;
    refused.add(socket);
    const refuse = (): void => endWithError(socket, formatError, code, detailOf(code, error));
    if (hasResponded) return refuse();
    if (current.request.complete) return void current.response.once("finish", refuse);
    // The current request has a malformed body. Refuse it, unless its response has started or is queued behind another.
    if (current.response.headersSent || current.response.socket === null) socket.destroy();
    else refuse();
  });
}

/** `reason` is a fixed message from the parser; it never contains part of the request. */
interface ParserError extends NodeJS.ErrnoException {
  readonly reason?: unknown;
}

function problemCodeOf(code: string | undefined): ProblemCode | undefined {
  if (code === "HPE_HEADER_OVERFLOW") return "headers-too-large";
  if (code === "ERR_HTTP_REQUEST_TIMEOUT") return "upload-timeout";
  return code?.startsWith("HPE_") === true ? "invalid-request" : undefined;
}

function detailOf(code: ProblemCode, error: ParserError): string {
  if (code === "headers-too-large") return "the request line and header fields must not exceed 16 KiB in total";
  if (code === "upload-timeout") return "the header fields did not arrive in time";
  if (error.code === "HPE_INVALID_EOF_STATE") return "the connection closed in the middle of the request";
  const reason = typeof error.reason === "string" ? error.reason : "the request cannot be parsed";
  return error.code === "HPE_INVALID_URL"
    ? `${reason}: percent-encode all characters that are not printable ASCII`
    : reason;
}

/** Writes an error response directly to a socket and closes the socket. */
export function endWithError(socket: Duplex, formatError: RefuseUnparsed, code: ProblemCode, detail: string): void {
  if (!socket.writable) return void socket.destroy();
  socket.on("error", () => socket.destroy());
  const requestId = newRequestId();
  socket.end(serializeResponse(formatError(code, detail, requestId, socket as Socket), requestId), () =>
    socket.destroy(),
  );
}

/** Serializes a complete HTTP/1.1 response with `Connection: close`. */
function serializeResponse({ status, mediaType, body }: RawErrorResponse, requestId: string): string {
  return [
    `HTTP/1.1 ${status} ${STATUS_CODES[status]}`,
    "Connection: close",
    "Cache-Control: no-store",
    `Content-Type: ${mediaType}`,
    `Content-Length: ${Buffer.byteLength(body)}`,
    `X-Request-Id: ${requestId}`,
    "X-Content-Type-Options: nosniff",
    "",
    body,
  ].join("\r\n");
}
