/**
 * Determines a file's media type: from the `Content-Type` header, or else from the file name's extension and from
 * whether the content is UTF-8 text.
 */

import { isUtf8 } from "node:buffer";
import { extname } from "node:path";
import mimeTypes from "mime-types";

/** The type of a file about which nothing is known. */
export const defaultMediaType = "application/octet-stream";

/** Types that UTF-8 content overrides. For example, `.ts` and `.mts` files can be videos, 3D models or TypeScript. */
const ambiguousTypes = new Set([defaultMediaType, "video/mp2t", "model/vnd.mts"]);

/** Types that browsers know only by their registered names. */
const registeredNames: Readonly<Record<string, string>> = { "audio/x-flac": "audio/flac" };

/**
 * Returns the media type for the name's extension. For UTF-8 text, a `text/` type gets a charset, and an unknown or
 * ambiguous type becomes `text/plain`.
 */
export function mediaTypeOf(name: string, isText: boolean): string {
  const listed = mimeTypes.lookup(extname(name)) || defaultMediaType;
  const mediaType = registeredNames[listed] ?? listed;
  if (!isText) return mediaType;
  if (mediaType.startsWith("text/")) return `${mediaType}; charset=utf-8`;
  return ambiguousTypes.has(mediaType) ? "text/plain; charset=utf-8" : mediaType;
}

/**
 * Returns the type in a `Content-Type` header. Returns undefined for a range such as `image/*`, which some generated
 * clients send, because a range is not the type of any file.
 */
export function explicitMediaType(field: string | undefined): string | undefined {
  return field === undefined || field === "" || /^[^/;]*\/\*[ \t]*(?:;|$)/.test(field) ? undefined : field;
}

/** Whether `type` could have been derived from the name. Such a type is derived again when the content changes. */
export function isDerivedType(name: string, type: string): boolean {
  return type === defaultMediaType || [true, false].some((isText) => type === mediaTypeOf(name, isText));
}

/** Detects incrementally whether a stream of bytes is UTF-8 text. */
export class TextDetector {
  #isText = true;
  /** The incomplete character at the end of the previous chunk. */
  #rest: Uint8Array = new Uint8Array();
  #hasAny = false;

  update(chunk: Uint8Array): void {
    if (!this.#isText || chunk.length === 0) return;
    this.#hasAny = true;
    const bytes = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    const end = completeUtf8Length(bytes);
    // Text contains no NUL bytes, and ESC bytes indicate a legacy Asian encoding.
    this.#isText = isUtf8(bytes.subarray(0, end)) && !bytes.includes(0) && !bytes.includes(0x1b);
    this.#rest = Uint8Array.from(bytes.subarray(end));
  }

  /** False once the content is known not to be text, so that the caller can skip the remaining bytes. */
  get mayBeText(): boolean {
    return this.#isText;
  }

  /** Whether all bytes so far are text. */
  get isText(): boolean {
    return this.#isText && this.#hasAny && this.#rest.length === 0;
  }
}

/** Returns the length of `bytes` without a trailing incomplete character. */
function completeUtf8Length(bytes: Uint8Array): number {
  for (let back = 1; back <= Math.min(3, bytes.length); back++) {
    const byte = bytes[bytes.length - back] ?? 0;
    if (byte >= 0x80 && byte < 0xc0) continue;
    const length = byte >= 0xf0 ? 4 : byte >= 0xe0 ? 3 : byte >= 0xc0 ? 2 : 1;
    return length > back ? bytes.length - back : bytes.length;
  }
  return bytes.length;
}
