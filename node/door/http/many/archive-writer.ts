import { paddingOf } from "../../../../client/tar/format.ts";
import { tarEnd, tarHead } from "../../../../client/tar/write.ts";

/** What an archive says of a file. */
export interface ArchivedFacts {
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
  /** What comes before the bytes; `whole`: all of them, where they are at hand. */
  begin(facts: ArchivedFacts, whole?: Uint8Array): Uint8Array;
  /** What is sent for the next bytes. */
  pass(bytes: Uint8Array): Iterable<Uint8Array>;
  /** What comes behind them. */
  end(): Uint8Array;
  /** What comes behind the last file. */
  finish(): Iterable<Uint8Array>;
}

export class TarWriter implements ArchiveWriter {
  #sizeBytes = 0;

  begin(facts: ArchivedFacts): Uint8Array {
    this.#sizeBytes = facts.sizeBytes;
    return tarHead(facts);
  }

  pass(bytes: Uint8Array): Iterable<Uint8Array> {
    return [bytes];
  }

  end(): Uint8Array {
    return tarEnd.subarray(0, paddingOf(this.#sizeBytes));
  }

  finish(): Iterable<Uint8Array> {
    return [tarEnd];
  }
}
