/** A fake log store that lets a test decide when each write finishes, and whether it succeeds. */

import assert from "node:assert/strict";
import { logIndex, term } from "../../../node/base/ids.ts";
import type { Entry, LogPosition } from "../../../node/raft/types.ts";
import type { LogStore } from "../../../node/storage/types.ts";

/** A pending log write, which the test completes or fails. */
export interface GatedWrite {
  readonly label: string;
  finish(): void;
  fail(error: unknown): void;
}

/** A log whose writes stay pending until the test settles them. `started` lists all writes so far, in order. */
export class GatedLog implements LogStore {
  readonly hasAckedEntries = true;
  readonly renewSpare = async () => {};
  readonly indexBeforeLast = () => assert.fail("the driver does not choose where to trim");
  readonly positionAt = this.indexBeforeLast;
  readonly eraseTrimmed = () => assert.fail("the driver does not erase");
  readonly recovered: LogStore["recovered"] = {
    hardState: { term: term(1), votedFor: undefined },
    base: { index: logIndex(1), term: term(1) },
    lastIndex: logIndex(1),
    termRuns: [],
    commitIndex: logIndex(0),
    lostAcks: false,
    promised: { index: logIndex(0), term: term(0) },
  };
  readonly size = { entries: 0, sizeBytes: 0 };
  readonly started: string[] = [];
  readonly #untaken: GatedWrite[] = [];
  readonly #waiters: ((write: GatedWrite) => void)[] = [];
  /** Supplies the result of `read`. */
  onRead: () => Promise<readonly Entry[]> = async () => [];

  /** Resolves with the oldest write that the test has not taken yet, as soon as it starts. */
  next(): Promise<GatedWrite> {
    const write = this.#untaken.shift();
    return write === undefined ? new Promise((resolve) => this.#waiters.push(resolve)) : Promise.resolve(write);
  }

  /** Completes the next write and returns its label. */
  async finishNext(): Promise<string> {
    const write = await this.next();
    write.finish();
    return write.label;
  }

  persist({ hardState, append, commitIndex }: Parameters<LogStore["persist"]>[0]) {
    const state = hardState === undefined ? [] : [`term ${hardState.term} vote ${hardState.votedFor ?? "-"}`];
    const entries = append.map(({ index, term: entryTerm }) => `${index}@${entryTerm}`);
    const commitOnly = state.length + entries.length === 0 ? [`commit ${commitIndex}`] : [];
    return this.#gate(["persist", ...state, ...entries, ...commitOnly].join(" "));
  }
  trim(through: LogPosition): Promise<void> {
    return this.#gate(`trim ${through.index}`);
  }
  reset(base: LogPosition): Promise<void> {
    return this.#gate(`reset ${base.index}`);
  }
  markAcksRestored(): Promise<void> {
    return this.#gate("refilled");
  }
  read(): Promise<readonly Entry[]> {
    return this.onRead();
  }

  #gate(label: string): Promise<void> {
    this.started.push(label);
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const write: GatedWrite = { label, finish: resolve, fail: reject };
    const waiter = this.#waiters.shift();
    if (waiter === undefined) this.#untaken.push(write);
    else waiter(write);
    return promise;
  }
}
