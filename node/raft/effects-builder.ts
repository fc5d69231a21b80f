/**
 * Collects the output of one Raft step (entries to write, messages to send, read results) into the `Effects` record
 * that the driver carries out.
 */

import type { LogIndex, NodeId } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import type { Effects, Entry, Envelope, HardState, Leadership, RaftMessage } from "./types.ts";

export class EffectsBuilder {
  readonly #append: Entry[] = [];
  readonly #messages: Envelope[] = [];
  readonly #messagesAfterSync: Envelope[] = [];
  readonly #confirmedReads: { readonly position: number; readonly readIndex: LogIndex }[] = [];
  readonly #refusedReads: number[] = [];
  readonly #loads: { readonly to: NodeId; readonly from: LogIndex; readonly maxBytes: number }[] = [];
  refusedProposals: Effects["refusedProposals"];
  refusedMembership: Effects["refusedMembership"];
  snapshotNeeded: Effects["snapshotNeeded"];
  contradicted: Effects["committedConflict"];

  append(entries: readonly Entry[]): void {
    const last = this.#append.at(-1);
    const first = entries[0];
    if (last !== undefined && first !== undefined)
      invariant(first.index === last.index + 1, () => `${first.index} appended after ${last.index} in one step`);
    for (const entry of entries) this.#append.push(entry);
  }

  /** Queues a message that does not depend on this node's disk and can be sent at once. */
  send(to: NodeId, message: RaftMessage): void {
    this.#messages.push({ to, message });
  }

  /** Queues a message that is sent only after the writes of this step and all earlier steps are synced. */
  sendAfterSync(to: NodeId, message: RaftMessage): void {
    this.#messagesAfterSync.push({ to, message });
  }

  confirmRead(position: number, readIndex: LogIndex): void {
    this.#confirmedReads.push({ position, readIndex });
  }

  refuseRead(position: number): void {
    this.#refusedReads.push(position);
  }

  load(to: NodeId, from: LogIndex, maxBytes: number): void {
    this.#loads.push({ to, from, maxBytes });
  }

  /** Returns the finished record. A builder is used for one step only. */
  build(rest: {
    readonly hardState: HardState | undefined;
    readonly commitIndex: LogIndex;
    readonly committed: readonly Entry[];
    readonly leadership: Leadership | undefined;
  }): Effects {
    // Copied field by field: a spread followed by more fields would take V8's slow path on every step.
    return {
      hardState: rest.hardState,
      commitIndex: rest.commitIndex,
      committed: rest.committed,
      leadership: rest.leadership,
      append: this.#append,
      messages: this.#messages,
      messagesAfterSync: this.#messagesAfterSync,
      confirmedReads: this.#confirmedReads,
      refusedReads: this.#refusedReads,
      refusedProposals: this.refusedProposals,
      refusedMembership: this.refusedMembership,
      loads: this.#loads,
      snapshotNeeded: this.snapshotNeeded,
      committedConflict: this.contradicted,
    };
  }
}
