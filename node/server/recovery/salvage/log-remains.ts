/** Collects the intact entries of all generations of the log and of its spare, and applies them to a catalog. */

import { hasCode } from "../../../base/errors.ts";
import { logIndex } from "../../../base/ids.ts";
import { InvariantError } from "../../../base/invariant.ts";
import { applyEntries, readMeta } from "../../../catalog/apply/apply.ts";
import { rowsIn, type WritableCatalog } from "../../../catalog/salvage/remains.ts";
import { asBuffer } from "../../../catalog/tables/key-space.ts";
import { metaWrite } from "../../../catalog/tables/meta.ts";
import { isUpToDateWith } from "../../../raft/log-position.ts";
import type { Entry } from "../../../raft/types.ts";
import { baseBytes, decodeBase, decodeUnchained, entryKey, indexOfEntry } from "../../../storage/log/entry-codec.ts";
import { decodeSpareLog, lengthBytes, tailAfter } from "../../../storage/log/spare-log-format.ts";
import { readPages, readRemains } from "../../../storage/system/leveldb-remains.ts";
import { generationsOf, type Source } from "./source.ts";

export interface LogRemains {
  readonly entries: WritableCatalog;
  /** The last entry that was found or acknowledged. */
  readonly last: number;
  /** A start can read the entries after this index by itself. */
  readonly readableAfter: number;
}

export async function readLogRemains({ layout, state, isStateCurrent, scratch, report }: Source): Promise<LogRemains> {
  const entries = await scratch.rows();
  const acked = state?.promised.index ?? 0;
  let [last, base, isDamaged]: [number, number, boolean] = [acked, 0, false];
  let newest: Entry | undefined;
  const add = async (value: Uint8Array | undefined) => {
    const entry = entryOf(value);
    if (entry === undefined) return;
    const key = entryKey(entry.index);
    if (entry.term >= (entryOf(entries.get(key))?.term ?? 0)) await entries.write([{ key, value }]);
    // Higher indexes of an earlier term were truncated by a new leader, although LevelDB still has their bytes.
    if (newest === undefined || isUpToDateWith(entry, newest)) newest = entry;
    last = Math.max(acked, newest.index);
  };
  const folders = await generationsOf(layout, "log");
  for (const folder of folders)
    for await (const file of readRemains(folder, (_, value) => (entryOf(value) ?? decodeBase(value)) !== undefined)) {
      if (file.isDamaged) report(`damaged: ${file.path}`);
      isDamaged ||= file.isDamaged;
      for (const { value } of [...file.changes, ...file.afterBreak]) {
        base = Math.max(base, (value && decodeBase(value)?.index) ?? 0);
        await add(value);
      }
    }
  const spare = decodeSpareLog(await readPages(layout.spareLog));
  for (const { value } of state === undefined ? [] : tailAfter(spare, state.promised)) await add(value);
  // After damage, any byte may begin the next entry.
  for (const copy of spare.copies)
    for (let at = baseBytes; at + lengthBytes <= copy.length;) {
      const end = at + lengthBytes + copy.readUInt32BE(at);
      const value = end <= copy.length ? copy.subarray(at + lengthBytes, end) : undefined;
      const entry = entryOf(value);
      // An earlier release ignores the spare, which may therefore be from before a restore.
      if (entry !== undefined && (!isStateCurrent || entry.index <= last) && entry.term <= (state?.term ?? entry.term))
        await add(value);
      at = entry === undefined ? at + 1 : end;
    }
  isDamaged ||= folders.length !== 1;
  return { entries, last, readableAfter: isDamaged ? Number.POSITIVE_INFINITY : base };
}

function entryOf(value: Uint8Array | undefined): Entry | undefined {
  if (value === undefined) return undefined;
  const index = indexOfEntry(asBuffer(value));
  if (!Number.isSafeInteger(index)) return undefined;
  const read = decodeUnchained(value, logIndex(index));
  return "damage" in read ? undefined : read.entry;
}

export function hasAllAfter({ entries, last }: LogRemains, applied: number): boolean {
  for (let index = applied + 1; index <= last; index += 1) if (entries.get(entryKey(index)) === undefined) return false;
  return true;
}

/** Advances the catalog to the entry `through`. Returns how many entries were missing, or did not fit its rows. */
export async function replay(catalog: WritableCatalog, log: LogRemains, through = log.last): Promise<number> {
  let meta = readMeta(catalog);
  let lost = through - meta.applied.index;
  if (lost <= 0) return 0;
  const skipTo = (index: number) => ({ ...meta, applied: { index: logIndex(index), term: meta.applied.term } });
  const range = { from: entryKey(meta.applied.index + 1), before: entryKey(through + 1) };
  for await (const { value } of rowsIn(log.entries, range)) {
    const entry = entryOf(value) as Entry;
    let applied: ReturnType<typeof applyEntries>;
    try {
      applied = applyEntries(catalog, skipTo(entry.index - 1), [entry]);
    } catch (error) {
      if (error instanceof InvariantError || hasCode(error, "catalog-damaged")) continue;
      throw error;
    }
    await catalog.write(applied.writes);
    meta = applied.meta;
    lost -= 1;
  }
  await catalog.write([metaWrite(skipTo(through))]);
  return lost;
}
