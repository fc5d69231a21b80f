/** Sends the S3 XML error response for a failed request, logs unexpected errors, and reports fatal ones to the node. */

import type { IncomingHttpHeaders } from "node:http";
import { escapeUnprintable } from "../../../../client/display/invisible-characters.ts";
import { DepositoError, hasCode } from "../../../base/errors.ts";
import { InvariantError } from "../../../base/invariant.ts";
import { ConditionError } from "../../../catalog/commands/refusal-error.ts";
import { minioErrorHeaders, S3Error, toS3Error } from "../../../s3-format/errors.ts";
import { xmlDocumentWithoutNamespace } from "../../../s3-format/xml/writer.ts";
import type { Exchange } from "../../exchange.ts";
import { guestDetail } from "../../guest-answers.ts";
import { isPageRequest } from "../../headers/browser-display.ts";
import { escapeHtml, sendPlainPage, standalonePage } from "../../pages/plain-page.ts";
import { send } from "../../response.ts";
import type { FormatRawError } from "../../server/parser-errors.ts";
import { expandCompactTime } from "../auth/signature-v4.ts";
import type { S3Options } from "../exchange.ts";
import { isUnsigned } from "../request/unsigned.ts";
import { requestIdHeader } from "./send.ts";
import { standardMessage } from "./standard-messages.ts";

const xmlType = "application/xml";

/** Formats the error response for a request that could not be parsed as HTTP. */
export const formatS3ParserError: FormatRawError = (code, detail, requestId) => {
  const failure = toS3Error(new DepositoError(code, detail)) ?? internalError();
  const fields = { Code: failure.code, Message: failure.message, RequestId: requestId, HostId: requestId };
  return { status: failure.status, mediaType: xmlType, body: xmlDocumentWithoutNamespace("Error", fields) };
};

function internalError(): S3Error {
  return new S3Error("InternalError", "We encountered an internal error. Please try again.");
}

/** Adds what the XML document has in elements of their own. Most other elements may hold a secret. */
function messageWithDetails({
  code,
  message,
  details: { BucketName, RequestTime = "", ServerTime = "" },
}: S3Error): string {
  if (code === "NoSuchBucket" && BucketName !== undefined) return `${message}: ${BucketName}`;
  const minutes = Math.round((Date.parse(expandCompactTime(RequestTime)) - Date.parse(ServerTime)) / 60_000);
  if (Number.isNaN(minutes)) return message;
  return `${message}: the client's is ${Math.abs(minutes)} minutes ${minutes < 0 ? "behind" : "ahead of"} this node's`;
}

/** Returns the name of the conditional header that the catalog rejected, or undefined for any other error. */
function failedCondition(error: unknown, headers: IncomingHttpHeaders): string | undefined {
  if (!hasCode(error, "precondition-failed")) return undefined;
  const header = error instanceof ConditionError ? error.condition : undefined;
  // S3 has no add-only keys, and this header means the same.
  if (header === "add-only") return "If-None-Match";
  const wasSent = header !== undefined && header.toLowerCase() in headers;
  // If-Unmodified-Since reaches the log converted to If-Match or If-None-Match.
  return !wasSent && "if-unmodified-since" in headers ? "If-Unmodified-Since" : header;
}

/**
 * Responds to any error in S3's format, or with a page for a person in a browser. Closes the connection if the response
 * has already started.
 */
export function sendError(
  { logger, onFatal }: Pick<S3Options, "logger" | "onFatal">,
  exchange: Exchange,
  error: unknown,
): void {
  const { request, response, target } = exchange;
  const s3Error = toS3Error(error);
  const failure = s3Error ?? internalError();
  const { requestId } = response.locals;
  response.locals.failure = { code: failure.code, message: messageWithDetails(failure), error };
  const isClientGone = hasCode(error, "upload-aborted");
  if (s3Error === undefined && !isClientGone)
    logger.error({ requestId, method: request.method, err: error }, "a request failed");
  if (response.headersSent || isClientGone) {
    // A partial response must not look complete, and a disconnected client needs no response.
    if (s3Error !== undefined && !isClientGone)
      logger.warn({ requestId, method: request.method, err: error }, "aborted a response that had already started");
    response.destroy();
  } else {
    const message = response.locals.isGuest
      ? guestDetail(error instanceof DepositoError ? error.code : "", standardMessage(failure), error)
      : standardMessage(failure);
    const details = { Condition: failedCondition(error, request.headers), ...failure.details };
    const fields = { Code: failure.code, Message: message, ...details, Resource: target.path };
    const seconds = (error instanceof DepositoError ? error.retryAfterSeconds : undefined) ?? 1;
    const retry = failure.status === 503 && !response.hasHeader("Retry-After") ? { "Retry-After": `${seconds}` } : {};
    const headers = { ...requestIdHeader(exchange), ...retry };
    const { status } = failure;
    if (request.method === "HEAD") {
      send(exchange, { status, headers: { ...minioErrorHeaders(failure.code, message), ...headers }, body: undefined });
    } else if (isPageRequest(request)) {
      sendPlainPage(exchange, status, renderErrorPage(exchange, failure, !isUnsigned(exchange)), "no-store", headers);
    } else {
      const body = xmlDocumentWithoutNamespace("Error", { ...fields, RequestId: requestId, HostId: requestId });
      send(exchange, { status, headers: { "Content-Type": xmlType, ...headers }, body });
    }
  }
  if (error instanceof InvariantError || hasCode(error, "storage-failed")) onFatal(error);
}

// Renders an S3 error as a page, for a person who opened a public URL or a share link in a browser.

/** The page reveals no more than the XML error, so a private file still looks like a missing one. */
function renderErrorPage(exchange: Exchange, { status, code, message }: S3Error, isSigned: boolean): string {
  const [title, advice] = explain(status, isSigned);
  const reason = escapeHtml(escapeUnprintable(message));
  const requestId = escapeHtml(exchange.response.locals.requestId);
  const details = `<p class="refusals">${code}: ${reason}<br>Request ID <code>${requestId}</code></p>`;
  return standalonePage(title, `<main class="words"><h1>${title}</h1><p>${advice}</p>${details}</main>`);
}

const folderAdvice = "A folder has a page only if its owner lets everyone list it.";

function explain(status: number, isSigned: boolean): readonly [title: string, advice: string] {
  if (status >= 500) return ["The server cannot respond right now", "Try again in a moment."];
  if (isSigned && status === 404)
    return ["File not found", "The file was moved or deleted. Ask its owner for a new link."];
  if (isSigned)
    return ["This link does not work", "It has expired, was revoked, or is incomplete. Ask its owner for a new link."];
  if (status === 404) return ["File not found", `Check the address, or ask the owner for a link. ${folderAdvice}`];
  if (status === 403)
    return ["This address is not public", `Check the address, or ask the owner for a link. ${folderAdvice}`];
  return ["This address is not valid", "Check the address, or ask the owner for a link."];
}
