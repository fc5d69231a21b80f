import type { IncomingHttpHeaders } from "node:http";
import { DepositoError, hasCode } from "../../base/errors.ts";
import { InvariantError } from "../../base/invariant.ts";
import { onlyAdds } from "../../depot/allowed.ts";
import type { Exchange } from "../exchange.ts";
import type { DescribeRefusal } from "../parser-errors.ts";
import { send } from "../reply.ts";
import { requestIdField } from "./answer.ts";
import { S3Error, toS3Error } from "./errors.ts";
import type { S3Options } from "./exchange.ts";
import { bodilessError } from "./minio.ts";
import { plainDocument } from "./xml.ts";

const xmlType = "application/xml";

/** What is said of a request that could not be parsed. */
export const describeRefusal: DescribeRefusal = (code, detail, requestId) => {
  const failure = toS3Error(new DepositoError(code, detail)) ?? internalError();
  const fields = { Code: failure.code, Message: failure.message, RequestId: requestId, HostId: requestId };
  return { status: failure.status, mediaType: xmlType, body: plainDocument("Error", fields) };
};

function internalError(): S3Error {
  return new S3Error("InternalError", "We encountered an internal error. Please try again.");
}

/** The header field whose condition the log has refused; undefined for any other error. */
function failedCondition(error: unknown, headers: IncomingHttpHeaders): string | undefined {
  if (!hasCode(error, "precondition-failed")) return undefined;
  if (error.message === onlyAdds) return "If-None-Match";
  const [named] = /^If-(?:None-)?Match/.exec(error.message) ?? [];
  const wasSent = named !== undefined && named.toLowerCase() in headers;
  // The log gets a date as one of the other two conditions.
  return !wasSent && "if-unmodified-since" in headers ? "If-Unmodified-Since" : named;
}

/** Answers every error of a request in S3's words. */
export function answerFailure(
  { logger, onFatal }: Pick<S3Options, "logger" | "onFatal">,
  exchange: Exchange,
  error: unknown,
): void {
  const { request, response, target } = exchange;
  const known = toS3Error(error);
  const failure = known ?? internalError();
  const { requestId } = response.locals;
  const isGone = hasCode(error, "upload-aborted");
  if (known === undefined && !isGone)
    logger.error({ requestId, method: request.method, err: error }, "a request failed");
  if (response.headersSent || isGone) {
    // What was begun must not look finished, and a client that is gone needs no answer.
    if (known !== undefined && !isGone)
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
        ...(hasBody ? { "Content-Type": xmlType } : bodilessError(failure)),
        ...requestIdField(exchange),
        ...retry,
      },
      body: hasBody ? plainDocument("Error", { ...fields, RequestId: requestId, HostId: requestId }) : undefined,
    });
  }
  if (error instanceof InvariantError || hasCode(error, "storage-failed")) onFatal(error);
}
