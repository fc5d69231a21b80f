/** Detects calls to AWS STS or IAM on the S3 port, and rejects them with an error that their SDKs can display. */

import type { Exchange } from "../exchange.ts";
import { send } from "../response.ts";
import { escapeXml, xmlDeclaration } from "./xml/writer.ts";

const namespace = "https://sts.amazonaws.com/doc/2011-06-15/";
const message =
  "STS is not supported. Use the id and secret of a client or key directly; deposito key add creates a restricted or expiring key.";

/** Whether a request without a bucket is an STS or IAM call. These send their action in a form body or in the query. */
export function isStsCall({ request: { method, headers }, target }: Exchange): boolean {
  const isForm = method === "POST" && /^application\/x-www-form-urlencoded\b/i.test(headers["content-type"] ?? "");
  return isForm || /(?:^|&)Action=/.test(target.query);
}

/**
 * Responds in the STS error format, because STS SDKs cannot parse an S3 error and would hide its message. They do not
 * retry a 400.
 */
export function refuseStsCall(exchange: Exchange): void {
  const { requestId } = exchange.response.locals;
  const error = `<Error><Type>Sender</Type><Code>InvalidAction</Code><Message>${message}</Message></Error>`;
  send(exchange, {
    status: 400,
    headers: { "Content-Type": "text/xml", "x-amzn-RequestId": requestId },
    body: `${xmlDeclaration}<ErrorResponse xmlns="${namespace}">${error}<RequestId>${escapeXml(requestId)}</RequestId></ErrorResponse>`,
  });
}
