import { detectFormat, signatureBytes } from "./detect-format.ts";
import { blockBytes, checksumOf, fields, paddingOf, TarError, type TarHeader } from "./format.ts";
import { PaxRecords } from "./pax-records.ts";
import { kindOf, nameIn, numberOf, readNumber, untilNul } from "./read-header.ts";

/** Names and records are short; who sends more would have it kept in memory. */
const maxExtraBytes = 1024 * 1024;

/** An entry, whose bytes are to be read before the next one. */
export interface TarEntry extends TarHeader {
  /** What it is instead of a file with all its bytes. */
  readonly otherKind: string | undefined;
  /** Whether the name is UTF-8; else it shows as much of it as is. */
  readonly isUtf8: boolean;
}

/**
 * Reads a tar archive from its beginning, as POSIX, GNU and older programs write it. Of it there is no more in memory than comes
 * at once, and one entry that is asked for as a whole.
 */
export class TarReader {
  readonly #chunks: AsyncIterator<Uint8Array>;
  #chunk: Uint8Array = emptyBytes;
  /** Of the present entry, and the zeros behind them. */
  #remainingBytes = 0;
  #paddingBytes = 0;
  readonly #global = new PaxRecords();
  #globalBytes = 0;
  /** The first bytes of the archive, until a header was valid; they tell what was sent instead of a tar archive. */
  #signature: number[] | undefined = [];

  constructor(archive: AsyncIterable<Uint8Array>) {
    this.#chunks = archive[Symbol.asyncIterator]();
  }

  /** The next entry; undefined at the end. What was not read of the former one is passed over. @throws {TarError} */
  async next(): Promise<TarEntry | undefined> {
    const records = new PaxRecords(this.#global);
    let extraBytes = this.#globalBytes;
    for (;;) {
      while ((await this.readChunk()) !== undefined);
      const block = await this.#take(blockBytes);
      if (block === undefined) throw new TarError("the archive has no end: the program that made it may have failed");
      if (block.every((byte) => byte === 0)) return await this.#skipTrailer();
      if (readNumber(block, fields.checksum) !== checksumOf(block)) throw this.#otherFormat() ?? badChecksumError();
      this.#signature = undefined;
      const type = String.fromCharCode(block[fields.type] ?? 0);
      if (type === "S") await this.#skipSparseMap(block);
      this.#startEntry(readNumber(block, fields.size));
      if (!"xgLK".includes(type)) return this.#entryOf(block, type, records);
      extraBytes += this.#remainingBytes;
      if (type === "g") this.#globalBytes += this.#remainingBytes;
      if (extraBytes > maxExtraBytes) throw new TarError("a name or its records have more than 1 MiB");
      const bytes = await this.readAll();
      if (type === "L") records.set("path", untilNul(bytes));
      if (type === "x" || type === "g") records.read(bytes);
      if (type === "g") this.#global.read(bytes);
    }
  }

  /** All bytes of the present entry at once, maybe a part of a larger buffer. @throws {TarError} */
  async readAll(): Promise<Uint8Array> {
    const sizeBytes = this.#remainingBytes;
    const bytes = await this.#take(sizeBytes);
    if (bytes === undefined && sizeBytes > 0) throw truncatedError();
    this.#remainingBytes = 0;
    return bytes ?? emptyBytes;
  }

  /** The next bytes of the present entry, as they come; undefined behind the last. @throws {TarError} */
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
    if (!Number.isSafeInteger(sizeBytes) || sizeBytes < 0) throw new TarError("an entry has no valid size");
    this.#remainingBytes = sizeBytes;
    this.#paddingBytes = paddingOf(sizeBytes);
  }

  /** The header of a GNU sparse file lists four parts. Blocks with the others follow it, and its size does not count them. */
  async #skipSparseMap(header: Uint8Array): Promise<void> {
    for (let continues = header[fields.sparseContinues.header]; continues !== 0; ) {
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
    // Links, devices and folders have no bytes, whatever size some programs say.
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

  /** So many bytes in one piece; undefined where nothing more comes. @throws {TarError} where some do */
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

  /** Of what is here the first bytes, at most so many. Their reader may give their memory away, and nothing here names it then. */
  #cut(maxBytes: number): Uint8Array {
    const chunk = this.#chunk;
    this.#chunk = chunk.length <= maxBytes ? emptyBytes : chunk.subarray(maxBytes);
    return chunk.length <= maxBytes ? chunk : chunk.subarray(0, maxBytes);
  }

  /** The bytes that `parts` begin with; the rest of the last one stays. */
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

  /** Programs fill up the last of their records, of 10 KiB or more, with zeros. @throws {TarError} where files would be lost */
  async #skipTrailer(): Promise<undefined> {
    do {
      if (this.#chunk.some((byte) => byte !== 0))
        throw new TarError("there is more behind the end of the archive: send each archive by itself");
    } while (await this.#fill());
    this.#chunk = emptyBytes;
    return undefined;
  }
}

const emptyBytes = new Uint8Array();

function badChecksumError(): TarError {
  return new TarError("this is no tar archive, or it was damaged: a header has another checksum");
}

function truncatedError(): TarError {
  return new TarError("the archive ends in the middle: the program that made it may have failed");
}
