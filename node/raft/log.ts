/**
 * The Raft core's in-memory view of the log: the term of every entry, and the payloads that may still be needed. It
 * does no I/O; the driver reports what has been synced, applied and trimmed.
 */

import { type LogIndex, logIndex, type Term } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import { isUpToDateWith } from "./log-position.ts";
import { TermRuns } from "./term-runs.ts";
import type { Entry, LogPosition } from "./types.ts";

/** Estimated per-entry overhead in memory and on the wire, in addition to the payload. */
const entryOverheadBytes = 32;

/** The size of an entry as counted by all byte limits. */
export function entryBytes(entry: Entry): number {
  return entry.data.byteLength + entryOverheadBytes;
}

/** The state from which a log starts. */
export interface LogStart {
  readonly base: LogPosition;
  readonly termRuns: readonly LogPosition[];
  readonly lastIndex: LogIndex;
  readonly applied: LogIndex;
  /** Every entry after `applied`. */
  readonly entries: readonly Entry[];
  readonly maxCachedBytes: number;
}

/**
 * The regions of the log:
 *
 *         base        firstCached        applied        persisted        last
 *   ────────┼──────────────┼────────────────┼───────────────┼─────────────┤
 *   trimmed │ disk only    │ cached, evicted│ always cached: not applied yet, perhaps not even synced
 *                            beyond the limit
 */
export class RaftLog {
  #runs: TermRuns;
  #cached: Entry[];
  /** Entries before this offset in `#cached` are evicted. `#compact` removes them from the array in batches. */
  #head = 0;
  #applied: LogIndex;
  #appliedBytes = 0;
  #persisted: LogIndex;
  /** Appends that have not been reported as synced yet, in order. */
  #unsynced: { readonly last: LogPosition; readonly rewritten: boolean }[] = [];
  readonly #maxCachedBytes: number;

  constructor(start: LogStart) {
    const { base, lastIndex, applied, entries } = start;
    invariant(
      base.index <= applied && applied <= lastIndex,
      () => `log ${base.index}–${lastIndex}, applied ${applied}`,
    );
    invariant(entries.length === lastIndex - applied, () => `${entries.length} entries of ${applied + 1}–${lastIndex}`);
    this.#runs = new TermRuns(base, start.termRuns, lastIndex);
    this.#cached = [];
    this.#applied = applied;
    this.#persisted = lastIndex;
    this.#maxCachedBytes = start.maxCachedBytes;
    for (const [offset, entry] of entries.entries()) {
      invariant(entry.index === applied + 1 + offset, () => `entry ${entry.index} read as ${applied + 1 + offset}`);
      invariant(entry.term === this.#runs.termAt(entry.index), () => `entry ${entry.index} has term ${entry.term}`);
      this.#cached.push(entry);
    }
  }

  get base(): LogPosition {
    return this.#runs.base;
  }

  get last(): LogPosition {
    return this.#runs.last;
  }

  /** The last index that is known to be synced on this node. */
  get persisted(): LogIndex {
    return this.#persisted;
  }

  termAt(index: LogIndex): Term | undefined {
    return this.#runs.termAt(index);
  }

  matches(position: LogPosition): boolean {
    return this.#runs.termAt(position.index) === position.term;
  }

  /** The position of the entry at `index`, which must be in the log. */
  positionAt(index: LogIndex): LogPosition {
    const term = this.#runs.termAt(index);
    invariant(term !== undefined, () => `no entry ${index} in ${this.base.index}–${this.last.index}`);
    return { index, term };
  }

  /** The search for the fast back-up of §5.3, used by leader and follower. See {@link TermRuns.findConflictByTerm}. */
  findConflictByTerm(position: LogPosition): LogPosition | undefined {
    return this.#runs.findConflictByTerm(position.index, position.term);
  }

  /** Whether a log that ends at `position` is at least as up to date as this one (§5.4.1). */
  isAtOrBehind(position: LogPosition): boolean {
    return isUpToDateWith(position, this.last);
  }

  append(entries: readonly Entry[]): void {
    for (const entry of entries) {
      this.#runs.append(entry.index, entry.term);
      this.#cached.push(entry);
    }
    if (entries.length > 0) this.#unsynced.push({ last: this.last, rewritten: false });
  }

  /** Removes the entries from `index` on. The caller guarantees that none of them is committed. */
  truncateFrom(index: LogIndex): void {
    invariant(index > this.#applied, () => `truncation at ${index}, applied ${this.#applied}`);
    const kept = this.#head + index - this.#firstCached;
    this.#cached.length = Math.min(this.#cached.length, kept);
    this.#runs.truncateFrom(index);
    this.#persisted = logIndex(Math.min(this.#persisted, index - 1));
    // A later leader may append the same position again. The sync of the first append must not count for the second.
    this.#unsynced = this.#unsynced.map((pending) =>
      pending.last.index < index ? pending : { ...pending, rewritten: true },
    );
  }

  /** Records that the driver has synced up to `last`. Ignored if that entry has been rewritten since. */
  markSynced(last: LogPosition): void {
    const offset = this.#unsynced.findIndex(
      (pending) => pending.last.index === last.index && pending.last.term === last.term,
    );
    if (offset < 0) return;
    const rewritten = this.#unsynced[offset]?.rewritten === true;
    this.#unsynced.splice(0, offset + 1);
    if (rewritten || !this.matches(last)) return;
    this.#persisted = logIndex(Math.max(this.#persisted, last.index));
  }

  /** Entries starting at `from`, up to `maxBytes` but at least one; undefined if they are only on disk. */
  slice(from: LogIndex, maxBytes: number): readonly Entry[] | undefined {
    if (from < this.#firstCached) return undefined;
    const first = this.#head + from - this.#firstCached;
    let [end, bytes] = [first, 0];
    for (; end < this.#cached.length; end += 1) {
      const entry = this.#cached[end];
      if (entry === undefined || (end > first && bytes + entryBytes(entry) > maxBytes)) break;
      bytes += entryBytes(entry);
    }
    return this.#cached.slice(first, end);
  }

  /** The entries from `from` to `through`, inclusive. They must be cached, as unapplied entries always are. */
  between(from: LogIndex, through: LogIndex): readonly Entry[] {
    invariant(from >= this.#firstCached && through <= this.last.index, () => `${from}–${through} is not cached`);
    const first = this.#head + from - this.#firstCached;
    return this.#cached.slice(first, first + through - from + 1);
  }

  /** Records that entries up to `index` are applied, which allows their eviction from the cache. */
  markApplied(index: LogIndex): void {
    if (index <= this.#applied) return;
    for (const entry of this.between(logIndex(this.#applied + 1), index)) this.#appliedBytes += entryBytes(entry);
    this.#applied = index;
    while (this.#appliedBytes > this.#maxCachedBytes) this.#evictFirst();
    this.#compact();
  }

  /** Forgets the entries up to `through`, which have been trimmed on disk. */
  trimThrough(through: LogIndex): void {
    if (through <= this.base.index) return;
    invariant(through <= this.#applied, () => `trimmed through ${through}, applied ${this.#applied}`);
    while (this.#firstCached <= through && this.#head < this.#cached.length) this.#evictFirst();
    this.#compact();
    this.#runs.dropThrough(through);
  }

  /** The total size of the entries after `index`, which must be cached. */
  bytesAfter(index: LogIndex): number {
    let bytes = 0;
    for (const entry of this.between(logIndex(index + 1), this.last.index)) bytes += entryBytes(entry);
    return bytes;
  }

  get #firstCached(): LogIndex {
    return logIndex(this.last.index - (this.#cached.length - this.#head) + 1);
  }

  #evictFirst(): void {
    const first = this.#cached[this.#head];
    invariant(first !== undefined && first.index <= this.#applied, () => `eviction of ${first?.index}`);
    this.#appliedBytes -= entryBytes(first);
    this.#head += 1;
  }

  #compact(): void {
    if (this.#head <= 64 || this.#head * 2 < this.#cached.length) return;
    this.#cached = this.#cached.slice(this.#head);
    this.#head = 0;
  }
}
