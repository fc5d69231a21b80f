import { logIndex, term } from "../../../node/base/ids.ts";
import type { Entry, LogPosition } from "../../../node/raft/types.ts";
import type { LogStore } from "../../../node/storage/types.ts";

/** One write of the log that a test lets succeed or fail. */
export interface GatedWrite {
  readonly label: string;
  finish(): void;
  fail(error: unknown): void;
}

/** A log whose writes end when the test says so; `started` tells what was asked of it so far, in order. */
export class GatedLog implements LogStore {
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
  /** What `read` answers. */
  onRead: () => Promise<readonly Entry[]> = async () => [];

  /** The oldest write that no test took yet, as soon as it begins. */
  next(): Promise<GatedWrite> {
    const write = this.#untaken.shift();
    return write === undefined ? new Promise((resolve) => this.#waiters.push(resolve)) : Promise.resolve(write);
  }

  /** Lets the next write succeed; what it was. */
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
