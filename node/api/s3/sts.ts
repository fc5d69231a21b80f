import type { Exchange } from "../exchange.ts";
import { send } from "../response.ts";
import { escapeXml, xmlDeclaration } from "./xml/writer.ts";

const namespace = "https://sts.amazonaws.com/doc/2011-06-15/";
const message =
  "STS is not supported. Use the id and secret of a client or key directly; deposito key add makes a key that is limited or expires.";

/** Whether a request that names no bucket is meant for STS or IAM, whose action comes in a form or in the query. */
export function isStsCall({ request: { method, headers }, target }: Exchange): boolean {
  const isForm = method === "POST" && /^application\/x-www-form-urlencoded\b/i.test(headers["content-type"] ?? "");
  return isForm || /(?:^|&)Action=/.test(target.query);
}

/** SDKs cannot parse an S3 error here, and would show none of its text. They do not retry a 400. */
export function refuseStsCall(exchange: Exchange): void {
  const { requestId } = exchange.response.locals;
  const error = `<Error><Type>Sender</Type><Code>InvalidAction</Code><Message>${message}</Message></Error>`;
  send(exchange, {
    status: 400,
    headers: { "Content-Type": "text/xml", "x-amzn-RequestId": requestId },
    body: `${xmlDeclaration}<ErrorResponse xmlns="${namespace}">${error}<RequestId>${escapeXml(requestId)}</RequestId></ErrorResponse>`,
  });
}
