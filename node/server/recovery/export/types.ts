/** What an export reads from, and what it writes to. */

import type { Chunks } from "../../../base/byte-reader.ts";
import type { CatalogReader, FileRecord } from "../../../catalog/model/types.ts";
import type { BlobRange } from "../../../storage/types.ts";
import type { Scratch } from "../salvage/scratch.ts";
import type { Selection } from "./selection.ts";

export interface ExportContext {
  readonly selection: Selection;
  readonly scratch: Scratch;
  readonly report: Pick<ExportReport, "note" | "doubt">;
  readonly stop: AbortSignal;
}

export interface ExportReport {
  note(line: string): void;
  /** A reason why files may be missing or outdated. */
  doubt(line: string): void;
  /** Gets the backup that an export from a remote reads. */
  onBackup(backup: {
    readonly backupId: string;
    readonly madeAt: string;
    readonly isPartial: boolean;
    readonly newerBackups: number;
  }): void;
}

export interface ExportSource {
  /** Has at least the cluster's keys, the remotes, the clients and the selected files. */
  readonly catalog: CatalogReader;
  /** The same for files whose blobs lie together. */
  placeOf(file: FileRecord): string;
  /** Yields each of the files, which have one place. */
  read(files: readonly FileRecord[]): AsyncIterable<Copies>;
}

export interface DirectorySource extends ExportSource {
  /** With `range`, the copies yield only those bytes of each blob. */
  read(files: readonly FileRecord[], range?: BlobRange): AsyncIterable<Copies>;
}

export interface Copies {
  readonly file: FileRecord;
  /** The ways to read the blob, best first. Each yields only verified bytes, and throws unless it yields them all. */
  readonly copies: readonly Chunks[];
  /** What to report if no copy exists. */
  readonly absence: string;
}

export interface ExportedFile {
  readonly name: string;
  /** Set if the files of several clients are exported. */
  readonly clientId: string | undefined;
  readonly sizeBytes: number;
  readonly modifiedMs: number;
  readonly sourceModifiedAt: string | undefined;
  readonly sourceMode: string | undefined;
}

export interface ExportTarget {
  /**
   * Called for all files in the order of their names, before any is saved. `last` asks that the file be saved after
   * the others, one of which may have a better claim to its path.
   */
  prepare(file: ExportedFile, matches: (bytes: Chunks) => Promise<boolean>): Promise<"done" | "first" | "last">;
  /** Leaves nothing behind if `bytes` throws. A chunk is valid only until the next is asked for. */
  save(file: ExportedFile, bytes: Chunks): Promise<void>;
  /** Waits for the files that `save` has taken, whose failures the target reports by itself. */
  close(): Promise<void>;
  /** Reports a file that is not saved. Throws the error again if the export cannot go on. */
  fail(file: ExportedFile, error: unknown): void;
}
