/**
 * Builds the canonical request of AWS Signature Version 4: the normalized form of a request that is hashed and signed.
 */

import { hash } from "node:crypto";
import type { RequestTarget } from "../../request-target.ts";

/** The parts of a request that go into the canonical request. */
export interface CanonicalParts {
  readonly method: string;
  readonly target: RequestTarget;
  /** Alternating names and values. */
  readonly rawHeaders: readonly string[];
  /** Lower-case names, in the order in which the signature lists them. */
  readonly signedHeaders: readonly string[];
  /** The payload hash, which represents the body. */
  readonly payload: string;
}

/** The query parameter that carries the signature, and so cannot be signed. */
const unsignedParameter = "X-Amz-Signature";

/**
 * Returns the canonical request. Dot segments and double slashes stay in the path, since object keys may contain them.
 * Only the percent-encoding is normalized, because clients differ in what they escape.
 */
export function canonicalRequest({ method, target, rawHeaders, signedHeaders, payload }: CanonicalParts): string {
  const fields = canonicalHeaders(rawHeaders);
  let text = `${method}\n${normalizeEscapes(target.path, isPathCharacter)}\n${canonicalQuery(target.query)}\n`;
  for (const name of signedHeaders) text += `${name}:${fields.get(name) ?? ""}\n`;
  return `${text}\n${signedHeaders.join(";")}\n${payload}`;
}

export function sha256Hex(text: string | Uint8Array): string {
  return hash("sha256", text);
}

const spaces = / {2,}/g;

/** Maps each lower-case header name to its values, joined in order and with extra spaces removed. */
function canonicalHeaders(rawHeaders: readonly string[]): ReadonlyMap<string, string> {
  const fields = new Map<string, string>();
  for (let index = 0; index + 1 < rawHeaders.length; index += 2) {
    const name = (rawHeaders[index] ?? "").toLowerCase();
    const value = (rawHeaders[index + 1] ?? "").trim().replace(spaces, " ");
    const previous = fields.get(name);
    fields.set(name, previous === undefined ? value : `${previous},${value}`);
  }
  return fields;
}

function canonicalQuery(query: string): string {
  if (query === "") return "";
  const pairs = query.split("&").flatMap((pair) => {
    if (pair === "") return [];
    const equals = pair.indexOf("=");
    const [name, value] = equals === -1 ? [pair, ""] : [pair.slice(0, equals), pair.slice(equals + 1)];
    const canonical = {
      name: normalizeEscapes(escapePlusAsSpace(name), isUnreserved),
      value: normalizeEscapes(escapePlusAsSpace(value), isUnreserved),
    };
    return canonical.name === unsignedParameter ? [] : [canonical];
  });
  const compareText = (one: string, other: string) => (one < other ? -1 : one > other ? 1 : 0);
  // Only MinIO's `events` may be repeated, and its clients sign the values in the order in which they send them.
  pairs.sort((one, other) => compareText(one.name, other.name));
  return pairs.map(({ name, value }) => `${name}=${value}`).join("&");
}

/** Form encoding sends a space as `+`. A literal plus is always escaped in a query. */
function escapePlusAsSpace(text: string): string {
  return text.replaceAll("+", "%20");
}

const unreserved = /^[A-Za-z0-9._~-]$/;
const isUnreserved = (character: string): boolean => unreserved.test(character);
const isPathCharacter = (character: string): boolean => character === "/" || isUnreserved(character);

/** Escapes exactly the characters that Signature Version 4 requires. Needless escapes are decoded, except for `%2F`. */
function normalizeEscapes(text: string, isPlain: (character: string) => boolean): string {
  if (/^[A-Za-z0-9._~/-]*$/.test(text) && (isPlain("/") || !text.includes("/"))) return text;
  return text.replace(/%([0-9a-fA-F]{2})|[^%]|%/g, (match, digits: string | undefined) => {
    if (digits === undefined) return isPlain(match) ? match : escapeCharacter(match);
    const character = String.fromCharCode(Number.parseInt(digits, 16));
    return isUnreserved(character) ? character : `%${digits.toUpperCase()}`;
  });
}

function escapeCharacter(character: string): string {
  return `%${character.charCodeAt(0).toString(16).toUpperCase().padStart(2, "0")}`;
}
