import { createEscaping, type Escaping } from "../../document-writer.ts";
import { S3Error } from "../errors.ts";
import { escapeXml } from "../xml/writer.ts";

/** A number that a query says of its page. @throws {S3Error} `InvalidArgument` */
export function parseNumberParam(query: ReadonlyMap<string, string>, name: string, fallback: number): number {
  const text = query.get(name) || String(fallback);
  if (!/^\d{1,10}$/.test(text)) throw new S3Error("InvalidArgument", `${name} must be a number from 0 on`);
  return Number(text);
}

/** How a list writes names: as they are, or escaped for clients whose XML takes less than names may have. */
export interface NameEncoding {
  readonly encode: (name: string) => string;
  /** The same, and escaped for XML. */
  readonly escaping: Escaping;
  readonly encodingType: string | undefined;
}

/** The byte EF begins, among others, the characters that XML does not allow. */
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

/** Where the next page goes on, as a text that says nothing to clients. */
export function encodeContinuationToken(name: string): string {
  return Buffer.from(name).toString("base64url");
}

/** @throws {S3Error} `InvalidArgument`: it is not from `encodeContinuationToken` */
export function decodeContinuationToken(token: string): string {
  const name = Buffer.from(token, "base64url").toString("utf8");
  if (token === "" || encodeContinuationToken(name) !== token)
    throw new S3Error("InvalidArgument", "The continuation token provided is incorrect");
  return name;
}
