import type { OutgoingHttpHeaders } from "node:http";
import type { Exchange } from "../../exchange.ts";
import { send } from "../../response.ts";
import { respondWithKeepAlive } from "../../transfer/slow-response.ts";
import { type XmlFields, xmlDeclaration, xmlDocument } from "../xml/writer.ts";

/** Which request an answer is for, as SDKs look for it. */
export function requestIdHeader({ response }: Pick<Exchange, "response">): OutgoingHttpHeaders {
  return { "x-amz-request-id": response.locals.requestId };
}

/** Answers with a document of S3's. */
export function sendXml(exchange: Exchange, root: string, fields: XmlFields, headers: OutgoingHttpHeaders = {}): void {
  // As bytes, since a long text would be gone through twice.
  sendXmlBytes(exchange, Buffer.from(xmlDocument(root, fields)), headers);
}

/** The same for a document that is written already. */
export function sendXmlBytes(exchange: Exchange, body: Uint8Array, headers: OutgoingHttpHeaders = {}): void {
  send(exchange, {
    status: 200,
    headers: { "Content-Type": "application/xml", ...requestIdHeader(exchange), ...headers },
    body,
  });
}

/** Answers without a body. */
export function sendEmpty(exchange: Exchange, status: number, headers: OutgoingHttpHeaders = {}): void {
  const length = status === 204 || status === 304 ? {} : { "Content-Length": 0 };
  send(exchange, { status, headers: { ...requestIdHeader(exchange), ...headers, ...length }, body: undefined });
}

/** Answers with the document that `work` comes to, however long that takes. @throws what `work` fails with */
export function sendXmlWithKeepAlive(
  exchange: Exchange,
  root: string,
  work: Promise<XmlFields>,
  maxBytes?: number,
): Promise<void> {
  return respondWithKeepAlive(exchange, work, {
    headers: { "Content-Type": "application/xml", ...requestIdHeader(exchange) },
    preamble: xmlDeclaration,
    serialize: (fields) => xmlDocument(root, fields),
    send: (fields) => sendXml(exchange, root, fields),
    ...(maxBytes === undefined ? {} : { maxBytes }),
  });
}
