import { isDeepStrictEqual } from "node:util";
import type { LogIndex } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { Effects, Entry, Envelope, HardState } from "../../raft/types.ts";
import { depthOf, type QueueDepth } from "../queue-depth.ts";

/** What one sync makes durable, and the messages that may leave after it. */
export interface WriteBatch {
  readonly hardState: HardState | undefined;
  readonly append: readonly Entry[];
  /** The new commit index; undefined: unchanged. */
  readonly commitIndex: LogIndex | undefined;
  readonly messages: readonly Envelope[];
}

interface QueuedWrite {
  hardState: HardState | undefined;
  readonly append: Entry[];
  commitIndex: LogIndex | undefined;
  messages: Envelope[];
}

const maxBatchEntries = 4096;

/** The effects of steps that wait to be written, in order. All that wait are written together. */
export class WriteQueue {
  #queue: QueuedWrite[] = [];
  #unwritten: QueueDepth = { count: 0, sizeBytes: 0 };

  /** Entries that are not written yet, including those in batches under way. */
  get unwritten(): QueueDepth {
    return this.#unwritten;
  }

  /** Whether entries wait. */
  get hasEntries(): boolean {
    return this.#queue.some(({ append }) => append.length > 0);
  }

  /** False when the step has nothing to write, and no message that waits for a write. */
  push(effects: Pick<Effects, "hardState" | "append" | "commitIndex" | "messagesAfterSync">): boolean {
    const { hardState, append, commitIndex, messagesAfterSync } = effects;
    const needsWrite = hardState !== undefined || append.length > 0;
    if (!needsWrite && messagesAfterSync.length === 0) return false;
    // While the disk hangs, the same answer to each heartbeat would pile up here.
    const messages = messagesAfterSync.filter((queued) => needsWrite || !this.#isQueued(queued));
    if (!needsWrite && messages.length === 0) return false;
    // The commit index alone is not worth a write.
    const commitToWrite = needsWrite ? commitIndex : undefined;
    this.#queue.push({ hardState, append: [...append], commitIndex: commitToWrite, messages });
    this.#adjustDepth(append, 1);
    return true;
  }

  /** The commit index is to be written, even alone. */
  pushCommitIndex(commitIndex: LogIndex): void {
    this.#queue.push({ hardState: undefined, append: [], commitIndex, messages: [] });
  }

  /**
   * Merges what waits into one sync, but never across a rewrite, because acknowledged entries must have been written.
   * Without `acceptsEntries`, entries and all that comes after them wait; only votes go ahead.
   */
  take(acceptsEntries: boolean): WriteBatch | undefined {
    if (!acceptsEntries && this.#queue[0] !== undefined && this.#queue[0].append.length > 0) return this.#takeVote();
    const batch = this.#queue.shift();
    if (batch === undefined) return undefined;
    for (;;) {
      const next = this.#queue[0];
      if (next === undefined || batch.append.length >= maxBatchEntries) return batch;
      if (!acceptsEntries && next.append.length > 0) return batch;
      const [last, first] = [batch.append.at(-1), next.append[0]];
      if (last !== undefined && first !== undefined) {
        if (first.index <= last.index) return batch;
        invariant(first.index === last.index + 1, () => `append of ${first.index} after ${last.index}`);
      }
      this.#queue.shift();
      batch.hardState = next.hardState ?? batch.hardState;
      batch.append.push(...next.append);
      batch.commitIndex = next.commitIndex ?? batch.commitIndex;
      batch.messages.push(...next.messages);
    }
  }

  /** Entries of a batch that was taken are on disk. */
  written(entries: readonly Entry[]): void {
    this.#adjustDepth(entries, -1);
  }

  /**
   * Takes the newest term and vote, and the messages with votes, out of everything that waits. They may go ahead of
   * entries: a vote promises nothing about entries that its voter has not acknowledged yet (Raft §5.4.1 compares logs
   * as they were when it was given).
   */
  #takeVote(): WriteBatch | undefined {
    const hardState = this.#queue.findLast((queued) => queued.hardState !== undefined)?.hardState;
    const messages = this.#queue.flatMap((queued) => queued.messages.filter(isVote));
    if (hardState === undefined && messages.length === 0) return undefined;
    for (const queued of this.#queue) {
      queued.hardState = undefined;
      queued.messages = queued.messages.filter((envelope) => !isVote(envelope));
    }
    this.#queue = this.#queue.filter(({ append, messages: left }) => append.length > 0 || left.length > 0);
    return { hardState, append: [], commitIndex: undefined, messages };
  }

  #isQueued(envelope: Envelope): boolean {
    return this.#queue.some(({ messages }) => messages.some((queued) => isDeepStrictEqual(queued, envelope)));
  }

  #adjustDepth(entries: readonly Entry[], sign: 1 | -1): void {
    const { count, sizeBytes } = depthOf(entries);
    const before = this.#unwritten;
    this.#unwritten = { count: before.count + sign * count, sizeBytes: before.sizeBytes + sign * sizeBytes };
  }
}

function isVote({ message }: Envelope): boolean {
  return message.type === "vote-request" || message.type === "vote-response";
}
