import { isUtf8 } from "node:buffer";
import { extname } from "node:path";
import mimeTypes from "mime-types";

/** The type of a file about which nothing is known. */
export const defaultMediaType = "application/octet-stream";

/** `.ts` and `.mts` can be films or 3D models, or TypeScript. */
const ambiguousTypes = new Set([defaultMediaType, "video/mp2t", "model/vnd.mts"]);

/** Types that browsers know only by their registered names. */
const registeredNames: Readonly<Record<string, string>> = { "audio/x-flac": "audio/flac" };

/**
 * The type by the name's ending. UTF-8 text gets its charset, and the type of text if the ending is unknown or
 * ambiguous.
 */
export function mediaTypeOf(name: string, isText: boolean): string {
  const listed = mimeTypes.lookup(extname(name)) || defaultMediaType;
  const named = registeredNames[listed] ?? listed;
  if (!isText) return named;
  if (named.startsWith("text/")) return `${named}; charset=utf-8`;
  return ambiguousTypes.has(named) ? "text/plain; charset=utf-8" : named;
}

/**
 * The type that `Content-Type` gives. A range, such as `image/*`, which some generated programs send, gives none, as no
 * file has it.
 */
export function explicitMediaType(field: string | undefined): string | undefined {
  return field === undefined || field === "" || /^[^/;]*\/\*[ \t]*(?:;|$)/.test(field) ? undefined : field;
}

/** Whether `type` was derived and not chosen, so that it is derived anew for other bytes. */
export function isDerivedType(name: string, type: string): boolean {
  return type === defaultMediaType || [true, false].some((isText) => type === mediaTypeOf(name, isText));
}

/** Finds out whether the bytes that pass are UTF-8 text. */
export class TextDetector {
  #isText = true;
  /** An incomplete character at the end of the last bytes. */
  #rest: Uint8Array = new Uint8Array();
  #hasAny = false;

  update(chunk: Uint8Array): void {
    if (!this.#isText || chunk.length === 0) return;
    this.#hasAny = true;
    const bytes = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    const end = completeUtf8Length(bytes);
    // Text has no zeros; with escapes it is in an older Asian encoding.
    this.#isText = isUtf8(bytes.subarray(0, end)) && !bytes.includes(0) && !bytes.includes(0x1b);
    this.#rest = Uint8Array.from(bytes.subarray(end));
  }

  /** False once they are known not to be text, so that the rest need not be checked. */
  get mayBeText(): boolean {
    return this.#isText;
  }

  /** Whether all bytes that passed are text. */
  get isText(): boolean {
    return this.#isText && this.#hasAny && this.#rest.length === 0;
  }
}

/** Where an incomplete last character begins. */
function completeUtf8Length(bytes: Uint8Array): number {
  for (let back = 1; back <= Math.min(3, bytes.length); back++) {
    const byte = bytes[bytes.length - back] ?? 0;
    if (byte >= 0x80 && byte < 0xc0) continue;
    const length = byte >= 0xf0 ? 4 : byte >= 0xe0 ? 3 : byte >= 0xc0 ? 2 : 1;
    return length > back ? bytes.length - back : bytes.length;
  }
  return bytes.length;
}
