import { logIndex } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { LogPosition } from "../../raft/types.ts";
import { classifyDiskError, unreadableAtStartMessage } from "../disk/disk-errors.ts";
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

const groupBytes = 1 << 20;

/** The content of a log: an unbroken chain of verified entries after `base`. */
export interface LogContent {
  readonly db: LevelDbStore;
  readonly base: ChainedPosition;
  readonly last: ChainedPosition;
  /** Where each term starts, from the first entry to the last. */
  readonly termRuns: readonly LogPosition[];
  readonly sizes: EntrySizes;
  /** Why the log ends too early at `last`: the next entry is missing or wrong, or contradicts the promise. */
  readonly damage: string | undefined;
}

/** Creates the LevelDB of a log generation: the base row, and nothing after it. */
export async function createLog(
  context: StorageContext,
  generation: number,
  base: ChainedPosition,
): Promise<LevelDbStore> {
  const db = await createLevelDb(logDbOptions(context, generation));
  await db.write([{ key: baseKey, value: encodeBase(base) }], { sync: true });
  return db;
}

/** Opens a log, reads all of it and compares it with the promise; a text says why it cannot be used at all. */
export async function readLog(
  context: StorageContext,
  generation: number,
  promised: AckedEntry,
): Promise<LogContent | string> {
  let db: LevelDbStore;
  try {
    db = await openLevelDb(logDbOptions(context, generation));
  } catch (error) {
    if (error instanceof LevelDbDamagedError) return error.message;
    throw error;
  }
  const base = readBase(context, db);
  if (typeof base === "string") {
    await db.close();
    return base;
  }
  return { db, base, ...(await verifyEntries(context, db, base, promised)) };
}

function readBase(context: StorageContext, db: LevelDbStore): ChainedPosition | string {
  try {
    const row = db.get(baseKey);
    return (row === undefined ? undefined : decodeBase(row)) ?? "the base row is gone or damaged";
  } catch (error) {
    return describeDamage(context, db, error);
  }
}

async function verifyEntries(context: StorageContext, db: LevelDbStore, base: ChainedPosition, promised: AckedEntry) {
  const termRuns: LogPosition[] = [];
  const sizes = new EntrySizes();
  let last = base;
  const result = (damage: string | undefined) => ({ last, termRuns, sizes, damage });
  let finding: string | undefined;
  try {
    for await (const rows of db.rows(entriesAfter(base), groupBytes)) {
      for (const { key, value } of rows) {
        // Only at its end does the walk tell whether it has passed over what cannot be read now.
        if (finding !== undefined) break;
        const expected = logIndex(last.index + 1);
        const isNext = Buffer.compare(key, entryKey(expected)) === 0;
        const read = isNext ? decodeEntry(value, last) : { damage: `entry ${expected} is missing` };
        if ("damage" in read) finding = read.damage;
        else if (read.at.index === promised.index && read.at.chain !== promised.chain)
          finding = `entry ${expected} is not the one that was promised`;
        else {
          if (termRuns.at(-1)?.term !== read.at.term) termRuns.push({ index: read.at.index, term: read.at.term });
          sizes.push(value.byteLength);
          last = read.at;
        }
      }
    }
  } catch (error) {
    return result(describeDamage(context, db, error));
  }
  if (finding !== undefined) return result(finding);
  return result(
    last.index < promised.index ? `the log ends at ${last.index}, before the promised ${promised.index}` : undefined,
  );
}

/** Copies the verified entries into a new generation; synced when it resolves. */
export async function copyLog(context: StorageContext, content: LogContent, generation: number): Promise<LevelDbStore> {
  const db = await createLog(context, generation, content.base);
  if (content.last.index === content.base.index) return db;
  let copied: number = content.base.index;
  // The same range that was read before: with another one LevelDB could meet a damaged table before the end.
  for await (const rows of content.db.rows(entriesAfter(content.base), groupBytes)) {
    const verified = rows.slice(0, content.last.index - copied);
    await db.write(verified, { sync: false });
    copied += verified.length;
    if (copied === content.last.index) break;
  }
  invariant(copied === content.last.index, () => `copied entries up to ${copied} of ${content.last.index}`);
  await db.write([{ key: baseKey, value: encodeBase(content.base) }], { sync: true });
  await db.sync();
  return db;
}

/** The keys of all entries after `base`. */
export function entriesAfter(base: LogPosition) {
  return { from: entryKey(base.index + 1), before: entriesEnd };
}

/**
 * The damage as text. @throws {DepositoError} `storage-failed` for other errors: the start fails, and nothing is
 * replaced.
 */
function describeDamage({ failStop }: StorageContext, { path }: LevelDbStore, error: unknown): string {
  if (error instanceof LevelDbClosedError) throw error;
  if (classifyDiskError(error, "reading") !== "corrupt") throw failStop.fail(unreadableAtStartMessage(path), error);
  return String(error);
}
