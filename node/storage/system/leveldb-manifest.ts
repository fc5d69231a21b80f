import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { ByteReader } from "./byte-reader.ts";
import { readLevelDbLog } from "./leveldb-log-records.ts";

/** The files that a LevelDB consists of. Its folder may have others, which an interrupted compaction has left. */
export interface LiveFiles {
  /** Numbers of table files. */
  readonly tables: ReadonlySet<number>;
  /** Number of the oldest file of the write-ahead log that is still needed, with all newer ones. 0: there is none yet. */
  readonly oldestWal: number;
}

/**
 * The files by the manifest that `CURRENT` names; undefined when either is damaged.
 *
 * A power cut cannot remove one of these files, because LevelDB syncs the folder before each sync of its manifest, and
 * removes files only after that. So a missing one was not copied, or is not mounted, and counts as unreadable, never as
 * damage.
 * @throws the system's error for a file that is missing or cannot be read
 *
 * A manifest is a log of edits (`db/version_edit.cc`), each a record (leveldb-log-records.ts):
 *
 *   edit:  (tag · fields)*  tag 2: oldest write-ahead log · tag 6: table removed · tag 7: table added
 */
export async function liveFiles(folder: string): Promise<LiveFiles | undefined> {
  const name = /^(MANIFEST-\d+)\n$/.exec(await readFile(join(folder, "CURRENT"), "latin1"))?.[1];
  if (name === undefined) return undefined;
  const { records, end } = readLevelDbLog(await readFile(join(folder, name)));
  // Like LevelDB, ignores an edit that was being written when the power was cut.
  if (end === "damaged") return undefined;
  const live = { tables: new Set<number>(), oldestWal: 0 };
  for (const { payload } of records) {
    if (!applyEdit(payload, live)) return undefined;
  }
  return live;
}

/** Applies the edit to `live`; false when it is malformed. */
function applyEdit(edit: Buffer, live: { readonly tables: Set<number>; oldestWal: number }): boolean {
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
      reader.string();
      if (number === undefined || reader.string() === undefined) return false;
      live.tables.add(number);
    } else {
      return false;
    }
  }
  return true;
}
