/**
 * Implements `LogStore`, the durable Raft log. Entries are stored in LevelDB. The last acknowledged position
 * (`promised`) is stored separately in the hard-state file, so that the node notices if LevelDB loses entries.
 */

import { DepositoError } from "../../base/errors.ts";
import type { LogIndex } from "../../base/ids.ts";
import { logIndex } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { Write } from "../../catalog/model/types.ts";
import { isUpToDateWith } from "../../raft/log-position.ts";
import type { Entry, HardState, LogPosition } from "../../raft/types.ts";
import type { LevelDbStore } from "../disk/leveldb-store.ts";
import type { StorageContext } from "../disk/storage-context.ts";
import { LevelDbClosedError, LevelDbDamagedError } from "../disk/storage-disk.ts";
import type { LogSize, LogStore } from "../types.ts";
import {
  baseKey,
  type ChainedPosition,
  decodeBase,
  decodeEntry,
  decodeUnchained,
  encodeBase,
  encodeEntry,
  entryKey,
  newLogBase,
} from "./entry-codec.ts";
import { EntrySizes } from "./entry-sizes.ts";
import type { HardStateFile } from "./hard-state-file.ts";
import type { AckedEntry, StoredHardState } from "./hard-state-slot.ts";
import { createLog, removeEarlierLogs } from "./log-generations.ts";
import { SpareLog } from "./spare-log.ts";

const entriesPerTrim = 4096;
const damagedMessage = "the log is damaged on disk; restart this node to repair it";

/** The log as `log-recovery.ts` found it. */
export interface RecoveredLog {
  readonly hardState: HardState;
  readonly base: ChainedPosition;
  readonly last: ChainedPosition;
  readonly termRuns: readonly LogPosition[];
  readonly sizes: EntrySizes;
  readonly promised: LogPosition;
  readonly commitIndex: LogIndex;
}

/**
 * One `persist` writes in this order:
 *
 *   1  hard state, only if needed: term and vote; the acknowledged position, lowered to before any replaced entry
 *   2  the spare, synced; beside it LevelDB, unsynced: deletes the replaced entries and adds the new ones
 *   3  a *full sync*: syncs LevelDB, and then raises the acknowledged position and the commit index in the hard state
 *
 * A plain append leaves step 3 to a later call. At any crash point, LevelDB has every entry up to the position on disk,
 * and the spare has every later entry that was acknowledged.
 */
export class LogStoreOnDisk implements LogStore {
  readonly recovered: LogStore["recovered"];
  readonly #context: StorageContext;
  readonly #hardState: HardStateFile;
  readonly #spare: SpareLog;
  #db: LevelDbStore;
  #base: ChainedPosition;
  #last: ChainedPosition;
  #sizes: EntrySizes;
  #commitIndex: LogIndex;
  /** Whether LevelDB has entries that it has not synced. */
  #isFullSyncDue = false;
  #rewriting: Promise<unknown> | undefined;
  /** The spare's latest write. It outlives `persist` if LevelDB's write fails first. */
  #sparing: Promise<unknown> | undefined;

  constructor(context: StorageContext, hardState: HardStateFile, db: LevelDbStore, found: RecoveredLog) {
    this.#context = context;
    this.#hardState = hardState;
    this.#spare = new SpareLog(context);
    this.#db = db;
    this.#base = found.base;
    this.#last = found.last;
    this.#sizes = found.sizes;
    this.#commitIndex = found.commitIndex;
    this.recovered = {
      hardState: found.hardState,
      base: { index: found.base.index, term: found.base.term },
      lastIndex: found.last.index,
      termRuns: found.termRuns,
      commitIndex: found.commitIndex,
      lostAcks: !isUpToDateWith(found.last, found.promised),
      promised: found.promised,
    };
  }

  get size(): LogSize {
    const { total } = this.#sizes;
    invariant(
      total.entries === this.#last.index - this.#base.index,
      () => `found ${total.entries} entry sizes for a log of ${this.#base.index + 1} to ${this.#last.index}`,
    );
    return total;
  }

  indexBeforeLast(sizeBytes: number): LogIndex {
    return logIndex(this.#last.index - this.#sizes.countOfLast(sizeBytes));
  }

  async persist(change: Parameters<LogStore["persist"]>[0]) {
    this.#context.failStop.check();
    const first = change.append[0];
    const vote = change.hardState && { term: change.hardState.term, votedFor: change.hardState.votedFor };
    const { commitIndex = this.#commitIndex } = change;
    if (first === undefined) {
      this.#commitIndex = commitIndex;
      if (vote !== undefined) await this.#hardState.updateBeforeAck({ ...vote, commitIndex });
      if (vote === undefined || change.mayPutOffFullSync !== true) await this.#syncFully();
      return;
    }
    invariant(
      first.index > this.#base.index && first.index <= this.#last.index + 1,
      () => `cannot append at ${first.index} to a log of ${this.#base.index + 1} to ${this.#last.index}`,
    );
    invariant(
      first.index > this.#commitIndex,
      () => `cannot replace entry ${first.index}: the commit index is ${this.#commitIndex}`,
    );
    const before = this.positionAt(logIndex(first.index - 1));
    const { writes, values, last } = this.#batchFor(change.append, before);
    const isRewrite = first.index <= this.#last.index;
    // After a power cut, the spare can continue the entries in LevelDB, but not replace them.
    if (isRewrite) await this.#syncFully();
    const lowersAcked = isRewrite && this.hasAckedEntries;
    const isSpareEnough = change.mayPutOffFullSync === true && !isRewrite && this.hasAckedEntries;
    if (vote !== undefined || lowersAcked) {
      await this.#hardState.updateBeforeAck({ ...vote, ...(lowersAcked ? { promised: toAckedEntry(before) } : {}) });
    }
    const { term } = this.#hardState.state;
    invariant(last.term <= term, () => `entry ${last.index} has term ${last.term}, above the current term ${term}`);
    const sparing = this.#spare.append(values).catch((error: unknown) => ({ error }));
    this.#sparing = sparing;
    const writing = Promise.all([sparing, this.#db.write(writes, { sync: false })]);
    // The replaced entries may be gone from LevelDB before this write resolves, so reads wait for it.
    if (isRewrite) this.#rewriting = writing.catch(() => undefined);
    const [spareFailure] = await writing;
    this.#sizes.keepFirst(before.index - this.#base.index);
    for (const value of values) this.#sizes.push(value.byteLength);
    this.#last = last;
    this.#rewriting = undefined;
    this.#commitIndex = commitIndex;
    this.#isFullSyncDue = true;
    if (isSpareEnough && this.#spare.isOpen && spareFailure === undefined) return this.#hardState.noteAcked(last);
    await this.#syncFully();
    if (spareFailure !== undefined) await this.#spare.giveUp(spareFailure.error);
  }

  async #syncFully(): Promise<void> {
    const commitIndex = this.#commitIndex;
    if (!this.#isFullSyncDue) {
      if (commitIndex !== (this.#hardState.state.commitIndex ?? 0)) await this.#hardState.update({ commitIndex });
      return;
    }
    await this.#db.sync();
    // After entries were lost, the acknowledged position stays unchanged until the log reaches it again: see
    // `raft/lost-acks.ts`.
    if (this.hasAckedEntries)
      await this.#hardState.updateBeforeAck({ promised: toAckedEntry(this.#last), commitIndex });
    this.#isFullSyncDue = false;
  }

  async read(from: LogIndex, maxBytes: number): Promise<readonly Entry[]> {
    this.#context.failStop.check();
    while (this.#rewriting !== undefined) {
      await this.#rewriting;
      // After a failed rewrite nothing may be read.
      this.#context.failStop.check();
    }
    const base = this.#base;
    const last = this.#last;
    if (from <= base.index || from > last.index) return [];
    try {
      // Reading starts one entry early, to verify the first entry's link in the hash chain too.
      return await readChain(this.#db, { base, last, from, maxBytes });
    } catch (error) {
      if (error instanceof LevelDbClosedError)
        throw new DepositoError("storage-failed", "the log is closed", { cause: error });
      throw this.#context.failStop.fail(damagedMessage, error);
    }
  }

  async trim(through: LogPosition): Promise<void> {
    this.#context.failStop.check();
    const { term } = this.positionAt(through.index);
    invariant(
      term === through.term,
      () => `cannot trim at ${through.index}: expected term ${through.term}, found ${term}`,
    );
    while (this.#base.index < through.index) {
      // One batch moves the base and deletes the entries, so a crash cannot leave a gap and no sync is needed. Delete
      // by key, because a range deletion would make LevelDB read blocks that may be damaged.
      const base = this.positionAt(logIndex(Math.min(through.index, this.#base.index + entriesPerTrim)));
      const writes: Write[] = [{ key: baseKey, value: encodeBase(base) }];
      for (let index = this.#base.index + 1; index <= base.index; index += 1) {
        writes.push({ key: entryKey(index), value: undefined });
      }
      // Move the base before writing, so that a concurrent read does not look for deleted entries.
      this.#sizes.dropFirst(base.index - this.#base.index);
      this.#base = base;
      await this.#db.write(writes, { sync: false });
    }
    // An erasure relies on the trim, so the spare must not keep these entries either.
    if (this.#spare.baseIndex < through.index) await this.renewSpare(through.index);
  }

  async renewSpare(durable: LogIndex): Promise<void> {
    this.#context.failStop.check();
    await this.#syncFully();
    // A follower can apply entries before its own disk has them.
    const base = this.positionAt(logIndex(Math.max(this.#base.index, Math.min(durable, this.#last.index))));
    await this.#spare.renew(base, this.#verifiedAfter(base));
  }

  async *#verifiedAfter(base: ChainedPosition): AsyncGenerator<readonly Uint8Array[]> {
    for (let at = base; at.index < this.#last.index;) {
      const entries = await this.read(logIndex(at.index + 1), 1 << 20);
      yield entries.map((entry) => {
        const encoded = encodeEntry(entry, at);
        at = encoded.at;
        return encoded.value;
      });
    }
  }

  async eraseTrimmed(signal: AbortSignal): Promise<boolean> {
    // A power cut can undo one trim and keep a later one, which leaves entries below the base.
    await this.#context.failStop.guard("deleting trimmed entries", async () => {
      // `#base` can be ahead of the disk, and no entry above the durable base may go.
      const base = decodeBase(this.#db.get(baseKey) ?? new Uint8Array());
      if (base === undefined) throw new LevelDbDamagedError(damagedMessage);
      await this.#db.sync();
      const trimmed = { from: entryKey(0), before: entryKey(base.index + 1) };
      for await (const rows of this.#db.rows(trimmed, 1 << 20)) {
        const deletions = rows.map(({ key }) => ({ key, value: undefined }));
        await this.#db.write(deletions, { sync: false });
      }
    });
    return this.#db.eraseDeleted(signal);
  }

  async reset(position: LogPosition): Promise<void> {
    this.#context.failStop.check();
    const { logGeneration } = this.#hardState.state;
    const base = newLogBase(position);
    // Use a new generation, so that one hard-state update replaces both the log and its acknowledged position.
    const db = await createLog(this.#context, logGeneration + 1, base);
    await this.#hardState.updateBeforeAck({
      logGeneration: logGeneration + 1,
      commitIndex: base.index,
      ...(this.hasAckedEntries || isUpToDateWith(base, ackedPosition(this.#hardState.state))
        ? { promised: toAckedEntry(base) }
        : {}),
    });
    const previous = this.#db;
    this.#db = db;
    this.#base = base;
    this.#last = base;
    this.#commitIndex = base.index;
    this.#isFullSyncDue = false;
    this.#sizes = new EntrySizes();
    await previous.close();
    await this.#context.disk.removeTree(this.#context.layout.log(logGeneration));
    await this.renewSpare(base.index);
  }

  async markAcksRestored(): Promise<void> {
    this.#context.failStop.check();
    await this.#syncFully();
    await removeEarlierLogs(this.#context, this.#hardState.state.logGeneration);
    if (this.#hardState.state.lost === "nothing" && this.hasAckedEntries) return;
    await this.#hardState.update({ lost: "nothing", promised: toAckedEntry(this.#last) });
  }

  async close(): Promise<void> {
    // `failStop` records a failure, and the spare has the entries.
    await this.#syncFully().catch(() => undefined);
    // A write to a closed descriptor could reach the next file that is opened.
    await this.#sparing;
    this.#spare.close();
    await this.#db.close();
  }

  /** Whether the log reaches the acknowledged position; false after the disk has lost entries. */
  get hasAckedEntries(): boolean {
    return isUpToDateWith(this.#last, ackedPosition(this.#hardState.state));
  }

  #batchFor(append: readonly Entry[], before: ChainedPosition) {
    const writes: Write[] = [];
    const values: Uint8Array[] = [];
    let last = before;
    for (const entry of append) {
      const { value, at } = encodeEntry(entry, last);
      writes.push({ key: entryKey(entry.index), value });
      values.push(value);
      last = at;
    }
    for (let index = last.index + 1; index <= this.#last.index; index += 1) {
      writes.push({ key: entryKey(index), value: undefined });
    }
    return { writes, values, last };
  }

  positionAt(index: LogIndex): ChainedPosition {
    if (index === this.#last.index) return this.#last;
    if (index === this.#base.index) return this.#base;
    invariant(
      index > this.#base.index && index < this.#last.index,
      () => `no entry ${index} in a log of ${this.#base.index + 1} to ${this.#last.index}`,
    );
    try {
      const read = decodeUnchained(this.#db.get(entryKey(index)) ?? new Uint8Array(), index);
      if ("damage" in read) throw new LevelDbDamagedError(read.damage);
      return read.at;
    } catch (error) {
      throw this.#context.failStop.fail(damagedMessage, error);
    }
  }
}

async function readChain(
  db: LevelDbStore,
  request: {
    readonly base: ChainedPosition;
    readonly last: ChainedPosition;
    readonly from: LogIndex;
    readonly maxBytes: number;
  },
): Promise<readonly Entry[]> {
  const { base, last, from, maxBytes } = request;
  const entries: Entry[] = [];
  let at: ChainedPosition | undefined = from - 1 === base.index ? base : undefined;
  let bytes = 0;
  const range = { from: entryKey(at === undefined ? from - 1 : from), before: entryKey(last.index + 1) };
  for await (const rows of db.rows(range, Math.min(maxBytes, 1 << 20))) {
    for (const { value } of rows) {
      const read = at === undefined ? decodeUnchained(value, logIndex(from - 1)) : decodeEntry(value, at);
      if ("damage" in read) throw new LevelDbDamagedError(read.damage);
      at = read.at;
      if (read.entry.index < from) continue;
      bytes += read.entry.data.byteLength;
      if (entries.length > 0 && bytes > maxBytes) return entries;
      entries.push(read.entry);
    }
  }
  if (at?.chain !== last.chain) throw new LevelDbDamagedError(`entries after ${at?.index ?? from - 1} are missing`);
  return entries;
}

/** Returns the acknowledged position. If its term was not stored, the current term serves as an upper bound. */
export function ackedPosition({ promised, term }: Pick<StoredHardState, "promised" | "term">): LogPosition {
  return { index: promised.index, term: promised.term ?? term };
}

export function toAckedEntry({ index, term, chain }: ChainedPosition): AckedEntry {
  return { index, term, chain };
}
