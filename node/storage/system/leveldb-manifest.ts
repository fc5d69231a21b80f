/**
 * Parses a LevelDB's manifest to find its live tables and write-ahead logs, so that they can be verified before LevelDB
 * opens them. A manifest is a log of edits (`db/version_edit.cc`), one per record (`leveldb-log-records.ts`):
 *
 *   edit:  (tag · fields)*  tag 2: oldest write-ahead log · tag 6: table removed · tag 7: table added
 */

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { ByteReader } from "./byte-reader.ts";
import { readLevelDbLog } from "./leveldb-log-records.ts";

/** The lowest and the highest key in a table. */
interface TableKeys {
  readonly first: Buffer;
  readonly last: Buffer;
}

/** A stored key ends with its sequence number and type. */
export const keySuffixBytes = 8;

/** The files that make up a LevelDB. Its folder may also contain leftovers of an interrupted compaction. */
export interface LiveFiles {
  /** By file number. */
  readonly tables: ReadonlyMap<number, TableKeys>;
  /**
   * The number of the oldest write-ahead log file that is still needed; all newer ones are needed too. 0 if there is
   * none yet.
   */
  readonly oldestWal: number;
}

/**
 * Returns the live files according to the manifest that `CURRENT` names, or undefined if either file is damaged.
 *
 * A power cut cannot remove a live file, because LevelDB syncs the folder before each sync of its manifest, and deletes
 * files only after that. A missing file was therefore not copied or is not mounted, so it counts as unreadable, never
 * as damaged.
 * @throws the system error for a file that is missing or unreadable
 */
export async function liveFiles(folder: string): Promise<LiveFiles | undefined> {
  const name = /^(MANIFEST-\d+)\n$/.exec(await readFile(join(folder, "CURRENT"), "latin1"))?.[1];
  if (name === undefined) return undefined;
  const { records, end } = readLevelDbLog(await readFile(join(folder, name)));
  // Like LevelDB, ignore a last edit that a power cut left incomplete.
  if (end === "damaged") return undefined;
  const live = { tables: new Map<number, TableKeys>(), oldestWal: 0 };
  for (const { payload } of records) {
    if (!applyEdit(payload, live)) return undefined;
  }
  return live;
}

/** Applies the edit to `live`. Returns false if the edit is malformed. */
function applyEdit(edit: Buffer, live: { readonly tables: Map<number, TableKeys>; oldestWal: number }): boolean {
  const reader = new ByteReader(edit);
  while (!reader.atEnd) {
    const tag = reader.varint();
    if (tag === 1) {
      if (reader.string() === undefined) return false; // comparator
    } else if (tag === 2) {
      const number = reader.varint();
      if (number === undefined) return false;
      live.oldestWal = number;
    } else if (tag === 3 || tag === 4 || tag === 9) {
      if (reader.varint() === undefined) return false; // next file, last sequence, previous log: always none
    } else if (tag === 5) {
      reader.varint();
      if (reader.string() === undefined) return false; // compaction pointer
    } else if (tag === 6) {
      reader.varint();
      const number = reader.varint();
      if (number === undefined) return false;
      live.tables.delete(number);
    } else if (tag === 7) {
      reader.varint();
      const number = reader.varint();
      reader.varint();
      const [first, last] = [reader.string(), reader.string()].map((key) => key?.subarray(0, -keySuffixBytes));
      if (number === undefined || first === undefined || last === undefined) return false;
      live.tables.set(number, { first, last });
    } else {
      return false;
    }
  }
  return true;
}
