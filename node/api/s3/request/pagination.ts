/** Parses the query parameters that S3's list operations share: page sizes, `encoding-type` and continuation tokens. */

import { S3Error } from "../../../s3-format/errors.ts";
import { escapeXml } from "../../../s3-format/xml/writer.ts";
import { createEscaping, type Escaping } from "../../document-writer.ts";

/** Parses a numeric parameter such as `max-keys`. @throws {S3Error} `InvalidArgument` */
export function parseNumberParam(query: ReadonlyMap<string, string>, name: string, fallback: number): number {
  const text = query.get(name) || String(fallback);
  if (!/^\d{1,10}$/.test(text)) throw new S3Error("InvalidArgument", `${name} must be a non-negative integer`);
  return Number(text);
}

/**
 * How a listing writes names: unchanged, or URL-encoded for clients whose XML parser rejects characters that names may
 * contain.
 */
export interface NameEncoding {
  readonly encode: (name: string) => string;
  /** Applies `encode` and XML escaping. */
  readonly escaping: Escaping;
  readonly encodingType: string | undefined;
}

/** The UTF-8 of U+FFFE and U+FFFF, which XML forbids, starts with the byte 0xEF, as do some valid characters. */
const plain = { encode: (name: string) => name, escaping: createEscaping(/[^&<>"\x00-\x08\x0b-\x1f\xef]/, escapeXml) };
const url = { encode: escapeName, escaping: createEscaping(/[A-Za-z0-9._~/-]/, escapeName) };

/** @throws {S3Error} `InvalidArgument` */
export function parseEncodingType(query: ReadonlyMap<string, string>): NameEncoding {
  const encodingType = query.get("encoding-type");
  if (encodingType !== undefined && encodingType !== "url")
    throw new S3Error("InvalidArgument", "Invalid Encoding Method specified in Request");
  return { ...(encodingType === undefined ? plain : url), encodingType };
}

function escapeName(name: string): string {
  return encodeURIComponent(name)
    .replaceAll("%2F", "/")
    .replace(/[!'()*]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`);
}

/** Encodes the name at which a listing continues as an opaque token. */
export function encodeContinuationToken(name: string): string {
  return Buffer.from(name).toString("base64url");
}

/** @throws {S3Error} `InvalidArgument` if `encodeContinuationToken` did not produce the token */
export function decodeContinuationToken(token: string): string {
  const name = Buffer.from(token, "base64url").toString("utf8");
  if (token === "" || encodeContinuationToken(name) !== token)
    throw new S3Error("InvalidArgument", "The continuation token provided is incorrect");
  return name;
}
