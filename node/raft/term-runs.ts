/**
 * Stores the term of every Raft log entry, run-length encoded. Memory use grows with the number of elections, not with
 * the number of entries.
 */

import { type LogIndex, logIndex, type Term } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import type { LogPosition } from "./types.ts";

/**
 * Each run is the position of the first entry of a term:
 *
 *   base {4, t1} │ 5:t2 6:t2 7:t2 │ 8:t5 9:t5      runs: {5, t2}, {8, t5}      last: {9, t5}
 */
export class TermRuns {
  #base: LogPosition;
  #runs: LogPosition[];
  #last: LogPosition;

  constructor(base: LogPosition, runs: readonly LogPosition[], lastIndex: LogIndex) {
    this.#base = base;
    this.#runs = [...runs];
    this.#last = this.#endAt(lastIndex);
    this.#validate();
  }

  get base(): LogPosition {
    return this.#base;
  }

  get last(): LogPosition {
    return this.#last;
  }

  #endAt(index: LogIndex): LogPosition {
    return { index, term: this.#runs.at(-1)?.term ?? this.#base.term };
  }

  /** Undefined before the base and after the last entry. */
  termAt(index: LogIndex): Term | undefined {
    if (index > this.#last.index || index < this.#base.index) return undefined;
    return this.#runs[this.#runAt(index)]?.term ?? this.#base.term;
  }

  append(index: LogIndex, term: Term): void {
    const { last } = this;
    invariant(index === last.index + 1, () => `entry ${index} appended after ${last.index}`);
    invariant(term >= last.term, () => `entry ${index} of term ${term} after term ${last.term}`);
    if (this.#runs.length === 0 || term > last.term) this.#runs.push({ index, term });
    this.#last = { index, term };
  }

  truncateFrom(index: LogIndex): void {
    invariant(index > this.#base.index, () => `truncation at ${index}, base ${this.#base.index}`);
    this.#runs = this.#runs.filter((run) => run.index < index);
    this.#last = this.#endAt(logIndex(Math.min(this.#last.index, index - 1)));
  }

  /** Forgets everything up to `through`, which becomes the base. */
  dropThrough(through: LogIndex): void {
    const term = this.termAt(through);
    invariant(term !== undefined, () => `no entry ${through} to trim to`);
    const next = logIndex(through + 1);
    const at = this.#runAt(next);
    const following = through < this.#last.index ? this.#runs[at] : undefined;
    this.#runs = following === undefined ? [] : [{ index: next, term: following.term }, ...this.#runs.slice(at + 1)];
    this.#base = { index: through, term };
  }

  /** The last position at or before `index` whose term is at most `term`; undefined if the log has none. */
  findConflictByTerm(index: LogIndex, term: Term): LogPosition | undefined {
    let at: LogIndex = logIndex(Math.min(index, this.#last.index));
    if (at < this.#base.index) return undefined;
    for (let run = this.#runAt(at); run >= 0; run -= 1) {
      const { index: first, term: runTerm } = this.#runs[run] ?? this.#base;
      if (runTerm <= term) return { index: at, term: runTerm };
      at = logIndex(first - 1);
    }
    return this.#base.term <= term ? this.#base : undefined;
  }

  /** The offset of the run that contains `index`; -1 for the base. */
  #runAt(index: LogIndex): number {
    let low = 0;
    let high = this.#runs.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#runs[middle] ?? this.#base).index <= index) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }

  #validate(): void {
    let before = this.#base;
    for (const run of this.#runs) {
      const [from, to] = [before, run];
      invariant(to.index > from.index && to.term >= from.term, () => `run ${to.index}:${to.term} after ${from.index}`);
      before = run;
    }
    const first = this.#runs[0]?.index ?? this.#last.index + 1;
    invariant(first === this.#base.index + 1, () => `log from ${first}, base ${this.#base.index}`);
    invariant(before.index <= this.#last.index, () => `log ends at ${this.#last.index}, run at ${before.index}`);
  }
}
