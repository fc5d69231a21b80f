import { createHash } from "node:crypto";
import { passed } from "../../base/passing-bytes.ts";
import { UploadBody } from "../upload-body.ts";
import { S3Error } from "./errors.ts";
import type { S3Exchange, S3Options } from "./exchange.ts";
import { digestsBeside, ObjectBody } from "./object-body.ts";
import { readXml, type XmlElement } from "./xml.ts";

const maxDocumentBytes = 4 * 1024 * 1024;

/** A shorter document waits for no memory. */
const shortBytes = 64 * 1024;

/** The XML that a request brings, parsed as it comes. @throws {S3Error} `MalformedXML`, and what the body fails with */
export async function readDocument(options: S3Options, exchange: S3Exchange, root: string): Promise<XmlElement> {
  const { grant, response, long } = exchange;
  const bytes = memoryFor(exchange.request);
  if (bytes > 0) await long.enter(grant.clientId, response, bytes);
  const reader = readXml(root);
  for await (const text of textOf(options, exchange)) {
    await exchange.pace.next();
    reader.write(text);
  }
  return reader.end();
}

/** The text that a request brings where S3 takes no XML. @throws likewise */
export async function readText(options: S3Options, exchange: S3Exchange): Promise<string> {
  let text = "";
  for await (const piece of textOf(options, exchange)) {
    text += piece;
    if (text.length > shortBytes) throw new S3Error("InvalidRequest", `it may have ${shortBytes} characters at most`);
  }
  return text;
}

/** What a long document takes: it is there as it came, as text, and parsed. */
function memoryFor({ headers }: S3Exchange["request"]): number {
  const saidBytes = headers["transfer-encoding"] === undefined ? Number(headers["content-length"] ?? 0) : Infinity;
  return saidBytes <= shortBytes ? 0 : 4 * Math.min(saidBytes, maxDocumentBytes);
}

/** Its text in pieces of 64 KiB at most, none where the request has no body. It ends well only where the whole document is what was signed. */
async function* textOf({ config, clock }: S3Options, exchange: S3Exchange): AsyncGenerator<string, void, void> {
  const { request, response, payload, signing, query } = exchange;
  const isEmpty = request.headers["content-length"] === undefined && request.headers["transfer-encoding"] === undefined;
  if (isEmpty) return;
  const bytes = new UploadBody({
    request,
    response,
    clock,
    access: response.locals.access,
    idleMs: config.limits.uploadIdleMs,
    digests: digestsBeside(request.headers),
    limit: {
      maxBytes: maxDocumentBytes,
      tooLarge: () => new S3Error("MalformedXML", "the document is larger than 4 MiB").toDepot(),
    },
  });
  // What completes an upload says the checksum of its object, and not of the document.
  const isOfObject = (name: string) => query.has("uploadId") && name.startsWith("x-amz-checksum-");
  const headers = Object.fromEntries(Object.entries(request.headers).filter(([name]) => !isOfObject(name)));
  const body = new ObjectBody({ headers, payload, signing, bytes });
  const sha256 = createHash("sha256");
  const utf8 = new TextDecoder("utf-8", { fatal: true });
  for await (const piece of body) {
    sha256.update(piece);
    const text = decoded(() => utf8.decode(piece, { stream: true }));
    passed([piece]);
    yield text;
  }
  if (body.sha256 !== undefined && body.sha256 !== sha256.digest("hex"))
    throw new S3Error("XAmzContentSHA256Mismatch", "the document is not the one whose sha256 was signed");
  yield decoded(() => utf8.decode());
}

function decoded(decode: () => string): string {
  try {
    return decode();
  } catch {
    throw new S3Error("MalformedXML", "the document is not UTF-8");
  }
}
