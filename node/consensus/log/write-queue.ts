/**
 * Queues the Raft core's pending log writes in order, and merges them into batches that share one sync (group commit).
 * Also holds the messages that must wait for those writes.
 */

import { isDeepStrictEqual } from "node:util";
import type { LogIndex } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { Effects, Entry, Envelope, HardState } from "../../raft/types.ts";
import { depthOf, type QueueDepth } from "../queue-depth.ts";

/** The data that one sync makes durable, and the messages that may be sent after it. */
export interface WriteBatch {
  readonly hardState: HardState | undefined;
  readonly append: readonly Entry[];
  /** The new commit index; undefined if unchanged. */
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

export class WriteQueue {
  #queue: QueuedWrite[] = [];
  #unwritten: QueueDepth = { count: 0, sizeBytes: 0 };

  /** Entries that are not written yet, including those in batches in flight. */
  get unwritten(): QueueDepth {
    return this.#unwritten;
  }

  /** Whether any log entries are queued. */
  get hasEntries(): boolean {
    return this.#queue.some(({ append }) => append.length > 0);
  }

  /** Queues the writes of a step. Returns false if there was nothing to write and no message to hold back. */
  push(effects: Pick<Effects, "hardState" | "append" | "commitIndex" | "messagesAfterSync">): boolean {
    const { hardState, append, commitIndex, messagesAfterSync } = effects;
    const needsWrite = hardState !== undefined || append.length > 0;
    if (!needsWrite && messagesAfterSync.length === 0) return false;
    // Drop duplicates: while the disk is stalled, identical responses to each heartbeat would pile up.
    const messages = messagesAfterSync.filter((queued) => needsWrite || !this.#isQueued(queued));
    if (!needsWrite && messages.length === 0) return false;
    // The commit index alone is not worth a write.
    const commitToWrite = needsWrite ? commitIndex : undefined;
    this.#queue.push({ hardState, append: [...append], commitIndex: commitToWrite, messages });
    this.#adjustDepth(append, 1);
    return true;
  }

  pushCommitIndex(commitIndex: LogIndex): void {
    this.#queue.push({ hardState: undefined, append: [], commitIndex, messages: [] });
  }

  /**
   * Merges queued writes into one batch. A batch never spans a log rewrite, because acknowledged entries must really
   * have been written. If `acceptsEntries` is false, entries and everything behind them stay queued, except votes.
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

  /** Records that the entries of a taken batch are on disk. */
  written(entries: readonly Entry[]): void {
    this.#adjustDepth(entries, -1);
  }

  /**
   * Extracts the newest hard state and all vote messages from the queue. They may overtake entries, because a vote
   * guarantees nothing about entries that the voter has not acknowledged yet (Raft §5.4.1 compares the logs as of the
   * time of the vote).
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
