/**
 * A streaming tar reader for the POSIX, GNU and older formats. Nodes use it for uploaded archives, and the library for
 * batch downloads.
 */

import { detectFormat, signatureBytes } from "./detect-format.ts";
import { blockBytes, checksumOf, fields, paddingOf, TarError, type TarHeader } from "./format.ts";
import { PaxRecords } from "./pax-records.ts";
import { kindOf, nameIn, numberOf, readNumber, untilNul } from "./read-header.ts";

/** Limits an entry's long name and pax records, which are held in memory. */
const maxExtraBytes = 1024 * 1024;

/** An archive entry. Read its content before asking for the next entry. */
export interface TarEntry extends TarHeader {
  /** What the entry is, such as "a symbolic link". Undefined for a regular file. */
  readonly otherKind: string | undefined;
  /** Whether the name is valid UTF-8. If not, `name` contains replacement characters. */
  readonly isUtf8: boolean;
}

/**
 * Reads an archive entry by entry. It holds only the current input chunk in memory, plus one entry if `readAll` is
 * used.
 */
export class TarReader {
  readonly #chunks: AsyncIterator<Uint8Array>;
  #chunk: Uint8Array = emptyBytes;
  /** The unread content of the current entry, and the padding after it. */
  #remainingBytes = 0;
  #paddingBytes = 0;
  readonly #global = new PaxRecords();
  #globalBytes = 0;
  /** The first bytes of the archive, kept until a header is valid. They identify the format if the input is not tar. */
  #signature: number[] | undefined = [];

  constructor(archive: AsyncIterable<Uint8Array>) {
    this.#chunks = archive[Symbol.asyncIterator]();
  }

  /**
   * Returns the next entry, or undefined at the end. Skips any unread content of the previous entry.
   * @throws {TarError}
   */
  async next(): Promise<TarEntry | undefined> {
    const records = new PaxRecords(this.#global);
    let extraBytes = this.#globalBytes;
    for (;;) {
      while ((await this.readChunk()) !== undefined);
      const block = await this.#take(blockBytes);
      if (block === undefined)
        throw new TarError("the archive has no end marker: the program that created it may have failed");
      if (block.every((byte) => byte === 0)) return await this.#skipTrailer();
      if (readNumber(block, fields.checksum) !== checksumOf(block)) throw this.#otherFormat() ?? badChecksumError();
      this.#signature = undefined;
      const type = String.fromCharCode(block[fields.type] ?? 0);
      if (type === "S") await this.#skipSparseMap(block);
      this.#startEntry(readNumber(block, fields.size));
      if (!"xgLK".includes(type)) return this.#entryOf(block, type, records);
      extraBytes += this.#remainingBytes;
      if (type === "g") this.#globalBytes += this.#remainingBytes;
      if (extraBytes > maxExtraBytes) throw new TarError("the name and pax records of an entry take more than 1 MiB");
      const bytes = await this.readAll();
      if (type === "L") records.set("path", untilNul(bytes));
      if (type === "x" || type === "g") records.read(bytes);
      if (type === "g") this.#global.read(bytes);
    }
  }

  /**
   * Returns the whole content of the current entry. The result may be a view into a larger buffer.
   * @throws {TarError}
   */
  async readAll(): Promise<Uint8Array> {
    const sizeBytes = this.#remainingBytes;
    const bytes = await this.#take(sizeBytes);
    if (bytes === undefined && sizeBytes > 0) throw truncatedError();
    this.#remainingBytes = 0;
    return bytes ?? emptyBytes;
  }

  /** Returns the next chunk of the current entry, or undefined at its end. @throws {TarError} */
  async readChunk(): Promise<Uint8Array | undefined> {
    if (this.#remainingBytes === 0) {
      const paddingBytes = this.#paddingBytes;
      this.#paddingBytes = 0;
      if (paddingBytes > 0 && (await this.#take(paddingBytes)) === undefined) throw truncatedError();
      return undefined;
    }
    if (this.#chunk.length === 0 && !(await this.#fill())) throw truncatedError();
    const readChunk = this.#cut(this.#remainingBytes);
    this.#remainingBytes -= readChunk.length;
    return readChunk;
  }

  #startEntry(sizeBytes: number): void {
    if (!Number.isSafeInteger(sizeBytes) || sizeBytes < 0) throw new TarError("an entry has an invalid size");
    this.#remainingBytes = sizeBytes;
    this.#paddingBytes = paddingOf(sizeBytes);
  }

  /**
   * The header of a GNU sparse file lists four regions. Extra blocks after the header list the rest, and the entry's
   * size excludes those blocks.
   */
  async #skipSparseMap(header: Uint8Array): Promise<void> {
    for (let continues = header[fields.sparseContinues.header]; continues !== 0;) {
      const block = await this.#take(blockBytes);
      if (block === undefined) throw truncatedError();
      continues = block[fields.sparseContinues.map];
    }
  }

  #otherFormat(): TarError | undefined {
    const format = detectFormat(Uint8Array.from(this.#signature ?? []));
    if (format === undefined) return undefined;
    return new TarError(
      `this is ${format} data: send a tar archive, uncompressed or compressed once with gzip or zstd`,
    );
  }

  #entryOf(block: Uint8Array, type: string, records: PaxRecords): TarEntry {
    const texts = records.texts();
    const numberRecord = (keyword: string) => numberOf(texts.get(keyword));
    const name = records.name ?? nameIn(block);
    const size = numberRecord("size");
    if (size !== undefined) this.#startEntry(size);
    // Links, devices and folders have no content, even if some programs write a size for them.
    if ("123456".includes(type)) this.#startEntry(0);
    const modifiedMs = Math.round(1000 * (numberRecord("mtime") ?? readNumber(block, fields.modified)));
    const header = { name: name.text, sizeBytes: this.#remainingBytes, records: texts };
    return {
      ...header,
      isUtf8: name.isUtf8,
      modifiedMs,
      mode: readNumber(block, fields.mode) & 0o7777,
      otherKind: kindOf(records.isSparse ? "S" : type, header),
    };
  }

  /**
   * Returns exactly `sizeBytes` contiguous bytes, or undefined at the end of the input.
   * @throws {TarError} if the input ends partway.
   */
  async #take(sizeBytes: number): Promise<Uint8Array | undefined> {
    if (this.#chunk.length < sizeBytes) {
      const parts = [this.#chunk];
      let collected = this.#chunk.length;
      while (collected < sizeBytes) {
        if (!(await this.#fill())) {
          if (collected === 0) return undefined;
          throw this.#otherFormat() ?? truncatedError();
        }
        parts.push(this.#chunk);
        collected += this.#chunk.length;
      }
      return this.#joined(parts, sizeBytes);
    }
    return this.#cut(sizeBytes);
  }

  /**
   * Takes up to `maxBytes` from the current chunk. Keeps no reference to a fully consumed chunk, because the caller may
   * transfer its memory.
   */
  #cut(maxBytes: number): Uint8Array {
    const chunk = this.#chunk;
    this.#chunk = chunk.length <= maxBytes ? emptyBytes : chunk.subarray(maxBytes);
    return chunk.length <= maxBytes ? chunk : chunk.subarray(0, maxBytes);
  }

  /** Concatenates the first `sizeBytes` of `parts`. The rest of the last part becomes the current chunk. */
  #joined(parts: readonly Uint8Array[], sizeBytes: number): Uint8Array {
    const bytes = new Uint8Array(sizeBytes);
    let offset = 0;
    for (const part of parts) {
      const slice = part.subarray(0, sizeBytes - offset);
      bytes.set(slice, offset);
      offset += slice.length;
      this.#chunk = part.subarray(slice.length);
    }
    return bytes;
  }

  async #fill(): Promise<boolean> {
    do {
      const { done, value } = await this.#chunks.next();
      if (done === true) return false;
      this.#chunk = value;
      this.#signature?.push(...value.subarray(0, signatureBytes - this.#signature.length));
    } while (this.#chunk.length === 0);
    return true;
  }

  /**
   * Skips the zeros with which tar programs pad their last record (10 KiB or more).
   * @throws {TarError} if other data follows, because its files would be silently lost.
   */
  async #skipTrailer(): Promise<undefined> {
    do {
      if (this.#chunk.some((byte) => byte !== 0))
        throw new TarError("there is data after the end of the archive: send each archive separately");
    } while (await this.#fill());
    this.#chunk = emptyBytes;
    return undefined;
  }
}

const emptyBytes = new Uint8Array();

function badChecksumError(): TarError {
  return new TarError("this is not a tar archive, or it is damaged: a header checksum does not match");
}

function truncatedError(): TarError {
  return new TarError("the archive is truncated: the program that created it may have failed");
}
