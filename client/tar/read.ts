import { TarError } from "./error.ts";
import { blockBytes, checksumOf, fields, paddingOf, type TarHeader } from "./format.ts";
import { formatOf, signatureBytes } from "./other-formats.ts";
import { PaxRecords } from "./pax-records.ts";
import { endedByNul, kindOf, nameIn, numberOf, readNumber } from "./read-header.ts";

/** Names and records are short; who sends more would have it kept in memory. */
const mostExtraBytes = 1024 * 1024;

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
  #chunk: Uint8Array = nothing;
  /** Of the present entry, and the zeros behind them. */
  #leftBytes = 0;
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
      while ((await this.piece()) !== undefined);
      const block = await this.#take(blockBytes);
      if (block === undefined) throw new TarError("the archive has no end: the program that made it may have failed");
      if (block.every((byte) => byte === 0)) return await this.#passEnd();
      if (readNumber(block, fields.checksum) !== checksumOf(block)) throw this.#otherFormat() ?? noHeader();
      this.#signature = undefined;
      const type = String.fromCharCode(block[fields.type] ?? 0);
      if (type === "S") await this.#skipSparseMap(block);
      this.#begin(readNumber(block, fields.size));
      if (!"xgLK".includes(type)) return this.#entryOf(block, type, records);
      extraBytes += this.#leftBytes;
      if (type === "g") this.#globalBytes += this.#leftBytes;
      if (extraBytes > mostExtraBytes) throw new TarError("a name or its records have more than 1 MiB");
      const bytes = await this.whole();
      if (type === "L") records.set("path", endedByNul(bytes));
      if (type === "x" || type === "g") records.read(bytes);
      if (type === "g") this.#global.read(bytes);
    }
  }

  /** All bytes of the present entry at once, maybe a part of a larger buffer. @throws {TarError} */
  async whole(): Promise<Uint8Array> {
    const sizeBytes = this.#leftBytes;
    const bytes = await this.#take(sizeBytes);
    if (bytes === undefined && sizeBytes > 0) throw cutOff();
    this.#leftBytes = 0;
    return bytes ?? nothing;
  }

  /** The next bytes of the present entry, as they come; undefined behind the last. @throws {TarError} */
  async piece(): Promise<Uint8Array | undefined> {
    if (this.#leftBytes === 0) {
      const paddingBytes = this.#paddingBytes;
      this.#paddingBytes = 0;
      if (paddingBytes > 0 && (await this.#take(paddingBytes)) === undefined) throw cutOff();
      return undefined;
    }
    if (this.#chunk.length === 0 && !(await this.#more())) throw cutOff();
    const piece = this.#cut(this.#leftBytes);
    this.#leftBytes -= piece.length;
    return piece;
  }

  #begin(sizeBytes: number): void {
    if (!Number.isSafeInteger(sizeBytes) || sizeBytes < 0) throw new TarError("an entry has no valid size");
    this.#leftBytes = sizeBytes;
    this.#paddingBytes = paddingOf(sizeBytes);
  }

  /** The header of a GNU sparse file lists four parts. Blocks with the others follow it, and its size does not count them. */
  async #skipSparseMap(header: Uint8Array): Promise<void> {
    for (let continues = header[fields.sparseContinues.header]; continues !== 0; ) {
      const block = await this.#take(blockBytes);
      if (block === undefined) throw cutOff();
      continues = block[fields.sparseContinues.map];
    }
  }

  #otherFormat(): TarError | undefined {
    const format = formatOf(Uint8Array.from(this.#signature ?? []));
    if (format === undefined) return undefined;
    return new TarError(
      `this is ${format} data: send a tar archive, uncompressed or compressed once with gzip or zstd`,
    );
  }

  #entryOf(block: Uint8Array, type: string, records: PaxRecords): TarEntry {
    const texts = records.texts();
    const said = (keyword: string) => numberOf(texts.get(keyword));
    const name = records.name ?? nameIn(block);
    const size = said("size");
    if (size !== undefined) this.#begin(size);
    // Links, devices and folders have no bytes, whatever size some programs say.
    if ("123456".includes(type)) this.#begin(0);
    const modifiedMs = Math.round(1000 * (said("mtime") ?? readNumber(block, fields.modified)));
    const facts = { name: name.text, sizeBytes: this.#leftBytes, records: texts };
    return {
      ...facts,
      isUtf8: name.isUtf8,
      modifiedMs,
      mode: readNumber(block, fields.mode) & 0o7777,
      otherKind: kindOf(records.isSparse ? "S" : type, facts),
    };
  }

  /** So many bytes in one piece; undefined where nothing more comes. @throws {TarError} where some do */
  async #take(sizeBytes: number): Promise<Uint8Array | undefined> {
    if (this.#chunk.length < sizeBytes) {
      const parts = [this.#chunk];
      let gathered = this.#chunk.length;
      while (gathered < sizeBytes) {
        if (!(await this.#more())) {
          if (gathered === 0) return undefined;
          throw this.#otherFormat() ?? cutOff();
        }
        parts.push(this.#chunk);
        gathered += this.#chunk.length;
      }
      return this.#joined(parts, sizeBytes);
    }
    return this.#cut(sizeBytes);
  }

  /** Of what is here the first bytes, at most so many. Their reader may give their memory away, and nothing here names it then. */
  #cut(mostBytes: number): Uint8Array {
    const chunk = this.#chunk;
    this.#chunk = chunk.length <= mostBytes ? nothing : chunk.subarray(mostBytes);
    return chunk.length <= mostBytes ? chunk : chunk.subarray(0, mostBytes);
  }

  /** The bytes that `parts` begin with; the rest of the last one stays. */
  #joined(parts: readonly Uint8Array[], sizeBytes: number): Uint8Array {
    const bytes = new Uint8Array(sizeBytes);
    let at = 0;
    for (const part of parts) {
      const own = part.subarray(0, sizeBytes - at);
      bytes.set(own, at);
      at += own.length;
      this.#chunk = part.subarray(own.length);
    }
    return bytes;
  }

  async #more(): Promise<boolean> {
    do {
      const { done, value } = await this.#chunks.next();
      if (done === true) return false;
      this.#chunk = value;
      this.#signature?.push(...value.subarray(0, signatureBytes - this.#signature.length));
    } while (this.#chunk.length === 0);
    return true;
  }

  /** Programs fill up the last of their records, of 10 KiB or more, with zeros. @throws {TarError} where files would be lost */
  async #passEnd(): Promise<undefined> {
    do {
      if (this.#chunk.some((byte) => byte !== 0))
        throw new TarError("there is more behind the end of the archive: send each archive by itself");
    } while (await this.#more());
    this.#chunk = nothing;
    return undefined;
  }
}

const nothing = new Uint8Array();

function noHeader(): TarError {
  return new TarError("this is no tar archive, or it was damaged: a header has another checksum");
}

function cutOff(): TarError {
  return new TarError("the archive ends in the middle: the program that made it may have failed");
}
