/**
 * Creates, verifies and copies generations of the Raft log. A generation is one LevelDB (`log-<n>/`); log recovery and
 * snapshot installation replace the log by switching to a new one.
 */

import { logIndex } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { LogPosition } from "../../raft/types.ts";
import { classifyDiskError, unreadableAtStartMessage } from "../disk/disk-errors.ts";
import { classifyName } from "../disk/layout.ts";
import { createLevelDb, type LevelDbStore, openLevelDb } from "../disk/leveldb-store.ts";
import { logDbOptions, type StorageContext } from "../disk/storage-context.ts";
import { LevelDbClosedError, LevelDbDamagedError } from "../disk/storage-disk.ts";
import {
  baseKey,
  type ChainedPosition,
  decodeBase,
  decodeEntry,
  encodeBase,
  entriesEnd,
  entryKey,
} from "./entry-codec.ts";
import { EntrySizes } from "./entry-sizes.ts";
import { type AckedEntry } from "./hard-state-slot.ts";
import { type DecodedSpareLog, type EncodedEntry, type SpareLogContent, tailAfter } from "./spare-log-format.ts";

const groupBytes = 1 << 20;

/** The content of a log: an unbroken chain of verified entries after `base`. */
export interface LogContent {
  readonly db: LevelDbStore;
  readonly base: ChainedPosition;
  readonly last: ChainedPosition;
  /** The first position of each term, in ascending order. */
  readonly termRuns: readonly LogPosition[];
  readonly sizes: EntrySizes;
  /**
   * Why the log ends prematurely at `last`: the next entry is missing, is corrupt, or conflicts with the acknowledged
   * position.
   */
  readonly damage: string | undefined;
}

/** Creates the LevelDB of a log generation, containing only the base row. */
export async function createLog(
  context: StorageContext,
  generation: number,
  base: ChainedPosition,
): Promise<LevelDbStore> {
  const db = await createLevelDb(logDbOptions(context, generation));
  await db.write([{ key: baseKey, value: encodeBase(base) }], { sync: true });
  return db;
}

/**
 * Opens a log, verifies every entry, and compares it with the acknowledged position. Adds the later entries that a power
 * cut has left only in the spare. If the log is entirely unusable, returns the reason instead.
 */
export async function readLog(
  context: StorageContext,
  generation: number,
  promised: AckedEntry,
  options: { readonly isReplaceable: boolean; readonly spare: DecodedSpareLog },
): Promise<LogContent | string> {
  let db: LevelDbStore;
  try {
    db = await openLevelDb(logDbOptions(context, generation), options);
  } catch (error) {
    if (error instanceof LevelDbDamagedError) return error.message;
    throw error;
  }
  const base = readBase(context, db);
  if (typeof base === "string") {
    await db.close();
    return base;
  }
  const found = await verifyEntries(context, db, base, promised);
  // LevelDB had not synced the entries after `promised`, so a gap among them is no damage.
  const tail = found.isReadable && found.last.index >= promised.index ? tailAfter(options.spare, found.last) : [];
  if (tail.length === 0) return { db, base, ...found };
  await writeEntries(db, tail);
  // These entries may have been acknowledged too, so a log that reads back without them is damaged.
  return { db, base, ...(await verifyEntries(context, db, base, tail.at(-1)?.at ?? promised)) };
}

function readBase(context: StorageContext, db: LevelDbStore): ChainedPosition | string {
  try {
    const row = db.get(baseKey);
    return (row === undefined ? undefined : decodeBase(row)) ?? "the base row is missing or damaged";
  } catch (error) {
    return describeDamage(context, db, error);
  }
}

async function verifyEntries(context: StorageContext, db: LevelDbStore, base: ChainedPosition, promised: AckedEntry) {
  const termRuns: LogPosition[] = [];
  const sizes = new EntrySizes();
  let last = base;
  const result = (damage: string | undefined, isReadable = true) => ({ last, termRuns, sizes, damage, isReadable });
  let finding: string | undefined;
  try {
    for await (const rows of db.rows(entriesAfter(base), groupBytes)) {
      for (const { key, value } of rows) {
        // Keep scanning after damage: LevelDB reports skipped unreadable data only at the end of the scan.
        if (finding !== undefined) break;
        const expected = logIndex(last.index + 1);
        const isNext = Buffer.compare(key, entryKey(expected)) === 0;
        const read = isNext ? decodeEntry(value, last) : { damage: `entry ${expected} is missing` };
        if ("damage" in read) finding = read.damage;
        else if (read.at.index === promised.index && read.at.chain !== promised.chain)
          finding = `entry ${expected} differs from the entry that was acknowledged`;
        else {
          if (termRuns.at(-1)?.term !== read.at.term) termRuns.push({ index: read.at.index, term: read.at.term });
          sizes.push(value.byteLength);
          last = read.at;
        }
      }
    }
  } catch (error) {
    return result(describeDamage(context, db, error), false);
  }
  if (finding !== undefined) return result(finding);
  return result(
    last.index < promised.index
      ? `the log ends at ${last.index}, before the acknowledged index ${promised.index}`
      : undefined,
  );
}

/** Copies the verified entries into a new generation and syncs it. */
export async function copyLog(context: StorageContext, content: LogContent, generation: number): Promise<LevelDbStore> {
  const db = await createLog(context, generation, content.base);
  if (content.last.index === content.base.index) return db;
  let copied: number = content.base.index;
  // Scan the same range as the verification did. With a different range, LevelDB could hit a damaged table earlier.
  for await (const rows of content.db.rows(entriesAfter(content.base), groupBytes)) {
    const verified = rows.slice(0, content.last.index - copied);
    await db.write(verified, { sync: false });
    copied += verified.length;
    if (copied === content.last.index) break;
  }
  invariant(
    copied === content.last.index,
    () => `expected to copy entries up to ${content.last.index}, stopped at ${copied}`,
  );
  await db.write([{ key: baseKey, value: encodeBase(content.base) }], { sync: true });
  await db.sync();
  return db;
}

/** Writes the spare's entries into a new generation, syncs it and reads it back. */
export async function copySpare(
  context: StorageContext,
  { base, entries }: SpareLogContent,
  generation: number,
  promised: AckedEntry,
): Promise<LogContent> {
  const db = await createLog(context, generation, base);
  await writeEntries(db, entries);
  const read = await verifyEntries(context, db, base, promised);
  // The plan of the recovery counts on every entry of the spare, also on those after `promised`.
  const end = base.index + entries.length;
  const damage = read.damage ?? (read.last.index === end ? undefined : `it ends at ${read.last.index}, not at ${end}`);
  if (damage !== undefined) throw context.failStop.fail("the repaired log cannot be read back", damage);
  return { db, base, ...read };
}

async function writeEntries(db: LevelDbStore, entries: readonly EncodedEntry[]): Promise<void> {
  await db.write(
    entries.map(({ at, value }) => ({ key: entryKey(at.index), value })),
    { sync: true },
  );
  await db.sync();
}

/** Removes the generations that `current` has replaced. */
export async function removeEarlierLogs(
  { disk, layout }: StorageContext,
  current: number,
  { keepsFirst = false } = {},
): Promise<void> {
  const earlier = (await disk.names(layout.root))
    .map(classifyName)
    .flatMap((kind) =>
      kind.type === "generation" && kind.of === "log" && kind.generation < current ? kind.generation : [],
    )
    .sort((one, other) => one - other);
  for (const generation of earlier.slice(keepsFirst ? 1 : 0)) await disk.removeTree(layout.log(generation));
}

/** Returns the key range of all entries after `base`. */
export function entriesAfter(base: LogPosition) {
  return { from: entryKey(base.index + 1), before: entriesEnd };
}

/**
 * Describes a corruption error as text.
 * @throws {DepositoError} `storage-failed` for other errors, so that startup fails and the log is not replaced.
 */
function describeDamage({ failStop }: StorageContext, { path }: LevelDbStore, error: unknown): string {
  if (error instanceof LevelDbClosedError) throw error;
  if (classifyDiskError(error, "reading") !== "corrupt") throw failStop.fail(unreadableAtStartMessage(path), error);
  return String(error);
}
