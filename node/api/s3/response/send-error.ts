import type { IncomingHttpHeaders } from "node:http";
import { DepositoError, hasCode } from "../../../base/errors.ts";
import { InvariantError } from "../../../base/invariant.ts";
import { addOnlyMessage } from "../../../service/request/permissions.ts";
import type { Exchange } from "../../exchange.ts";
import { send } from "../../response.ts";
import type { FormatRawError } from "../../server/parser-errors.ts";
import { S3Error, toS3Error } from "../errors.ts";
import type { S3Options } from "../exchange.ts";
import { minioErrorHeaders } from "../minio-compat.ts";
import { xmlDocumentWithoutNamespace } from "../xml/writer.ts";
import { requestIdHeader } from "./send.ts";

const xmlType = "application/xml";

/** What is said of a request that could not be parsed. */
export const describeRefusal: FormatRawError = (code, detail, requestId) => {
  const failure = toS3Error(new DepositoError(code, detail)) ?? internalError();
  const fields = { Code: failure.code, Message: failure.message, RequestId: requestId, HostId: requestId };
  return { status: failure.status, mediaType: xmlType, body: xmlDocumentWithoutNamespace("Error", fields) };
};

function internalError(): S3Error {
  return new S3Error("InternalError", "We encountered an internal error. Please try again.");
}

/** The header field whose condition the log has refused; undefined for any other error. */
function failedCondition(error: unknown, headers: IncomingHttpHeaders): string | undefined {
  if (!hasCode(error, "precondition-failed")) return undefined;
  if (error.message === addOnlyMessage) return "If-None-Match";
  const [header] = /^If-(?:None-)?Match/.exec(error.message) ?? [];
  const wasSent = header !== undefined && header.toLowerCase() in headers;
  // The log gets a date as one of the other two conditions.
  return !wasSent && "if-unmodified-since" in headers ? "If-Unmodified-Since" : header;
}

/** Answers every error of a request in S3's words. */
export function sendError(
  { logger, onFatal }: Pick<S3Options, "logger" | "onFatal">,
  exchange: Exchange,
  error: unknown,
): void {
  const { request, response, target } = exchange;
  const s3Error = toS3Error(error);
  const failure = s3Error ?? internalError();
  const { requestId } = response.locals;
  const isClientGone = hasCode(error, "upload-aborted");
  if (s3Error === undefined && !isClientGone)
    logger.error({ requestId, method: request.method, err: error }, "a request failed");
  if (response.headersSent || isClientGone) {
    // What was begun must not look finished, and a client that is gone needs no answer.
    if (s3Error !== undefined && !isClientGone)
      logger.warn({ requestId, method: request.method, err: error }, "an answer that had begun was broken off");
    response.destroy();
  } else {
    // A cache would keep what a 304 says, and a client reads no body there.
    const hasBody = request.method !== "HEAD" && failure.status !== 304;
    const details = { Condition: failedCondition(error, request.headers), ...failure.details };
    const fields = { Code: failure.code, Message: failure.message, ...details, Resource: target.path };
    const retry = failure.status === 503 && !response.hasHeader("Retry-After") ? { "Retry-After": "1" } : {};
    send(exchange, {
      status: failure.status,
      headers: {
        ...(hasBody ? { "Content-Type": xmlType } : minioErrorHeaders(failure)),
        ...requestIdHeader(exchange),
        ...retry,
      },
      body: hasBody
        ? xmlDocumentWithoutNamespace("Error", { ...fields, RequestId: requestId, HostId: requestId })
        : undefined,
    });
  }
  if (error instanceof InvariantError || hasCode(error, "storage-failed")) onFatal(error);
}
