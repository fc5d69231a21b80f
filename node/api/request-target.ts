/** Splits a request URL into path and query, and percent-decodes them strictly, so that file names arrive unaltered. */

import { DepositoError, type ErrorCode } from "../base/errors.ts";

/** The path and query of a request as they were sent: nothing decoded, nothing normalised. */
export interface RequestTarget {
  readonly path: string;
  /** Without the `?`; empty when there is none. */
  readonly query: string;
}

/**
 * Splits a request target. Strips the scheme and authority from the absolute form that proxies send (RFC 9112 §3.2.2).
 */
export function requestTarget(url: string): RequestTarget {
  const local = url.startsWith("/") ? url : url.replace(/^https?:\/\/[^/?]*/i, "");
  const mark = local.indexOf("?");
  return mark === -1 ? { path: local, query: "" } : { path: local.slice(0, mark), query: local.slice(mark + 1) };
}

/**
 * Parses the query parameters. `+` means a space, as sent by forms and `curl --data-urlencode`. Only the
 * parameters in `listNames` may be repeated; their values are joined by commas.
 * @throws {DepositoError} `invalid-query`: a repeated parameter, a malformed percent escape or invalid UTF-8.
 */
export function parseQuery(query: string, ...listNames: readonly string[]): ReadonlyMap<string, string> {
  const parameters = new Map<string, string>();
  for (const pair of query === "" ? [] : query.split("&")) {
    if (pair === "") continue;
    const equals = pair.indexOf("=");
    const key = decodeParameter(equals === -1 ? pair : pair.slice(0, equals));
    const earlier = parameters.get(key);
    if (earlier !== undefined && !listNames.includes(key))
      throw new DepositoError("invalid-query", `'${key}' is given more than once`);
    const value = equals === -1 ? "" : decodeParameter(pair.slice(equals + 1));
    parameters.set(key, earlier === undefined ? value : `${earlier},${value}`);
  }
  return parameters;
}

function decodeParameter(text: string): string {
  return percentDecode(text.replaceAll("+", " "), "invalid-query");
}

// `ignoreBOM` keeps a leading U+FEFF: two different names must never become one.
const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/**
 * Decodes `%XX` escapes and reads the bytes as strict UTF-8. The input is ASCII, since the HTTP parser accepts nothing
 * else.
 * @throws {DepositoError} with the given `code`
 */
export function percentDecode(text: string, code: ErrorCode): string {
  if (/^[\x20-\x24\x26-\x7e]*$/.test(text)) return text;
  const bytes = Buffer.allocUnsafe(text.length);
  let length = 0;
  for (let index = 0; index < text.length; index++) {
    let byte = text.charCodeAt(index);
    if (byte === percentSign) {
      const digits = text.slice(index + 1, index + 3);
      if (!/^[0-9a-fA-F]{2}$/.test(digits))
        throw new DepositoError(code, "a '%' must be followed by two hexadecimal digits");
      byte = Number.parseInt(digits, 16);
      index += 2;
    }
    bytes[length++] = byte;
  }
  try {
    return utf8.decode(bytes.subarray(0, length));
  } catch (cause) {
    throw new DepositoError(code, "the percent-decoded bytes are not UTF-8", { cause });
  }
}

const percentSign = 0x25;
