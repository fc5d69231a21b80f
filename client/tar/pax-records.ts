/**
 * Parses the pax extended headers of a tar archive for `TarReader`, enforces size limits on them, and verifies their
 * digest.
 */

import { sha256Of } from "../base/sha256.ts";
import { recordPrefix, recordsSha256Keyword } from "./digests.ts";
import { TarError } from "./format.ts";
import { type TarText, textOf } from "./read-header.ts";

// Global records are copied for each entry, so these limits bound the work that 512 bytes of an archive can cause.
const maxRecords = 64;
const maxRecordsBytes = 16 * 1024;

const sparsePrefix = "GNU.sparse.";
const standardKeywords: ReadonlySet<string> = new Set(["path", "size", "mtime", "GNU.sparse.name"]);
const decoder = new TextDecoder();

/**
 * The pax records of one entry, or the global records. Records that deposito does not use, such as extended attributes,
 * are skipped.
 */
export class PaxRecords {
  readonly #values: Map<string, TarText>;
  readonly #isGlobal: boolean;
  #sizeBytes: number;
  #isSparse: boolean;

  constructor(inherited?: PaxRecords) {
    this.#values = new Map(inherited === undefined ? [] : inherited.#values);
    this.#isGlobal = inherited === undefined;
    this.#sizeBytes = inherited === undefined ? 0 : inherited.#sizeBytes;
    this.#isSparse = inherited !== undefined && inherited.#isSparse;
  }

  get isSparse(): boolean {
    return this.#isSparse;
  }

  /** GNU tar puts a made-up name into the `path` of a sparse file. */
  get name(): TarText | undefined {
    return this.#values.get("GNU.sparse.name") ?? this.#values.get("path");
  }

  texts(): ReadonlyMap<string, string> {
    return new Map(Array.from(this.#values, ([keyword, { text }]) => [keyword, text]));
  }

  /** @throws {TarError} if the records exceed the limits. */
  set(keyword: string, value: Uint8Array): void {
    // An entry's own name is never copied, so the size limit excludes it. A name that is too long fails only that file.
    const isOwnName = !this.#isGlobal && (keyword === "path" || keyword === "GNU.sparse.name");
    if (!isOwnName) this.#sizeBytes += keyword.length + value.length;
    if (this.#sizeBytes > maxRecordsBytes || this.#values.size >= maxRecords)
      throw new TarError(`the global records and the metadata of an entry exceed 16 KiB or ${maxRecords} pax records`);
    this.#values.set(keyword, textOf(value));
  }

  /** Adds the records of a pax header: `<length> <keyword>=<value>\n`, where the length counts the whole record. @throws {TarError} */
  read(bytes: Uint8Array): void {
    // Some programs include the padding in the header's size.
    for (let offset = 0; offset < bytes.length && bytes[offset] !== 0;) {
      const { keywordAt, valueAt, end } = recordAt(bytes, offset);
      const keyword = decoder.decode(bytes.subarray(keywordAt, valueAt - 1));
      if (keyword.startsWith(sparsePrefix)) this.#isSparse = true;
      if (keyword === recordsSha256Keyword) {
        // The digest must be the first record, so that each header is hashed at most once.
        if (offset > 0 || decoder.decode(bytes.subarray(valueAt, end - 1)) !== sha256Of(bytes.subarray(end)))
          throw damaged();
      } else if (standardKeywords.has(keyword) || keyword.startsWith(recordPrefix))
        this.set(keyword, bytes.subarray(valueAt, end - 1));
      offset = end;
    }
  }
}

/**
 * Locates the record at `start`.
 * @throws {TarError} if it is malformed. It cannot be skipped, because it may hold a name or a precondition.
 */
function recordAt(bytes: Uint8Array, start: number): Readonly<Record<"keywordAt" | "valueAt" | "end", number>> {
  let offset = start;
  let length = 0;
  for (let byte = bytes[offset] ?? 0; byte >= 0x30 && byte <= 0x39; byte = bytes[++offset] ?? 0)
    length = 10 * length + byte - 0x30;
  const end = start + length;
  const valueAt = bytes.indexOf(0x3d, offset) + 1;
  if (bytes[offset] !== 0x20 || valueAt === 0 || valueAt >= end || bytes[end - 1] !== 0x0a) throw damaged();
  return { keywordAt: offset + 1, valueAt, end };
}

function damaged(): TarError {
  return new TarError("the pax records of an entry are damaged: send the archive again");
}
