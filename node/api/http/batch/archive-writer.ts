/**
 * The interface through which `ArchiveSender` writes an archive format, and its tar implementation. The zip
 * implementation is in `client/archive/`.
 */

import type { ArchiveEntry } from "../../../../client/archive/entry.ts";
import { paddingOf } from "../../../../client/tar/format.ts";
import { tarEnd, tarHead } from "../../../../client/tar/write.ts";

export interface ArchiveEntryInfo extends ArchiveEntry {
  /** Extra pax records. Included only on request, because other programs would warn about them. */
  readonly records: ReadonlyMap<string, string>;
}

/** Produces the framing around the files' bytes. The caller sends whatever the methods return. */
export interface ArchiveWriter {
  /** Returns the entry's header. `content` is the whole file, if it is already in memory. */
  startEntry(info: ArchiveEntryInfo, content?: Uint8Array): Uint8Array;
  /** Returns the bytes to send for the next chunk of the file. */
  encodeChunk(bytes: Uint8Array): Iterable<Uint8Array>;
  /** Returns the entry's trailer. */
  endEntry(): Uint8Array;
  /** Returns the archive's trailer. */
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
