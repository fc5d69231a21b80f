/**
 * Sends the successful responses of S3 operations: XML documents, empty responses, and slow responses with keep-alive
 * bytes.
 */

import type { OutgoingHttpHeaders } from "node:http";
import { type XmlFields, xmlDeclaration, xmlDocument } from "../../../s3-format/xml/writer.ts";
import type { Exchange } from "../../exchange.ts";
import { send } from "../../response.ts";
import { respondWithKeepAlive } from "../../transfer/slow-response.ts";

/** Returns the request id header that SDKs expect on every response. */
export function requestIdHeader({ response }: Pick<Exchange, "response">): OutgoingHttpHeaders {
  return { "x-amz-request-id": response.locals.requestId };
}

/** Responds with an S3 XML document. */
export function sendXml(exchange: Exchange, root: string, fields: XmlFields, headers: OutgoingHttpHeaders = {}): void {
  // Encode once here: a string body would be scanned twice, to measure it and to send it.
  sendXmlBytes(exchange, Buffer.from(xmlDocument(root, fields)), headers);
}

/** Responds with an XML document that is already serialized. */
export function sendXmlBytes(exchange: Exchange, body: Uint8Array, headers: OutgoingHttpHeaders = {}): void {
  send(exchange, {
    status: 200,
    headers: { "Content-Type": "application/xml", ...requestIdHeader(exchange), ...headers },
    body,
  });
}

/** Responds without a body. */
export function sendEmpty(exchange: Exchange, status: number, headers: OutgoingHttpHeaders = {}): void {
  const length = status === 204 || status === 304 ? {} : { "Content-Length": 0 };
  send(exchange, { status, headers: { ...requestIdHeader(exchange), ...headers, ...length }, body: undefined });
}

/**
 * Responds with the document that `work` resolves to, and keeps the connection alive until then.
 * @throws any error from `work`
 */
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
