import { hash } from "node:crypto";
import type { RequestTarget } from "../../request-target.ts";

/** What is signed of a request besides its header fields. */
export interface CanonicalParts {
  readonly method: string;
  readonly target: RequestTarget;
  /** Names and values in turn. */
  readonly rawHeaders: readonly string[];
  /** Lower case, in the order of the signature. */
  readonly signedHeaders: readonly string[];
  /** What stands for the body. */
  readonly payload: string;
}

/** Query parameters that carry the signature itself. */
const unsignedParameter = "X-Amz-Signature";

/**
 * The text over which signature version 4 is made. It follows what was sent: no dot segment and no double slash is taken away, since
 * keys have them. Only the writing of each character is made uniform, as clients differ in what they escape.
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

/** The values of each field, by its name in lower case, in their order and without superfluous blanks. */
function canonicalHeaders(rawHeaders: readonly string[]): ReadonlyMap<string, string> {
  const fields = new Map<string, string>();
  for (let index = 0; index + 1 < rawHeaders.length; index += 2) {
    const name = (rawHeaders[index] ?? "").toLowerCase();
    const value = (rawHeaders[index + 1] ?? "").trim().replace(/ {2,}/g, " ");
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
  pairs.sort((one, other) => compareText(one.name, other.name) || compareText(one.value, other.value));
  return pairs.map(({ name, value }) => `${name}=${value}`).join("&");
}

/** Forms send a space as `+`; a plus itself is always escaped in a query. */
function escapePlusAsSpace(text: string): string {
  return text.replaceAll("+", "%20");
}

const unreserved = /^[A-Za-z0-9._~-]$/;
const isUnreserved = (character: string): boolean => unreserved.test(character);
const isPathCharacter = (character: string): boolean => character === "/" || isUnreserved(character);

/** Escapes what signature version 4 wants escaped, and nothing else; what was escaped and need not be, `%2F` apart, is written plainly. */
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
