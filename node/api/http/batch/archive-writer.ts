import { paddingOf } from "../../../../client/tar/format.ts";
import { tarEnd, tarHead } from "../../../../client/tar/write.ts";

/** What an archive says of a file. */
export interface ArchiveEntryInfo {
  readonly name: string;
  readonly sizeBytes: number;
  readonly modifiedMs: number;
  /** As for `chmod`. */
  readonly mode: number;
  /** For programs that ask for them; others would complain. */
  readonly records: ReadonlyMap<string, string>;
}

/** Writes what stands around the bytes of the files, which its caller sends. */
export interface ArchiveWriter {
  /** What comes before the bytes; `content`: all of them, where they are at hand. */
  startEntry(info: ArchiveEntryInfo, content?: Uint8Array): Uint8Array;
  /** What is sent for the next bytes. */
  encodeChunk(bytes: Uint8Array): Iterable<Uint8Array>;
  /** What comes behind them. */
  endEntry(): Uint8Array;
  /** What comes behind the last file. */
  finish(): Iterable<Uint8Array>;
}

export class TarWriter implements ArchiveWriter {
  #sizeBytes = 0;

  startEntry(info: ArchiveEntryInfo): Uint8Array {
    this.#sizeBytes = info.sizeBytes;
    return tarHead(info);
  }

  encodeChunk(bytes: Uint8Array): Iterable<Uint8Array> {
    return [bytes];
  }

  endEntry(): Uint8Array {
    return tarEnd.subarray(0, paddingOf(this.#sizeBytes));
  }

  finish(): Iterable<Uint8Array> {
    return [tarEnd];
  }
}
