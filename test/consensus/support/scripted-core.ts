/** A fake Raft core with scripted effects, and builders for messages and entries, for tests of the driver. */

import { logIndex, type NodeId, type Term, term } from "../../../node/base/ids.ts";
import type { ConsensusCore, Effects, Entry, Envelope, Input, RaftStatus } from "../../../node/raft/types.ts";

export const noEffects: Effects = {
  hardState: undefined,
  append: [],
  commitIndex: logIndex(0),
  messages: [],
  messagesAfterSync: [],
  committed: [],
  confirmedReads: [],
  refusedReads: [],
  refusedProposals: undefined,
  refusedMembership: undefined,
  loads: [],
  snapshotNeeded: undefined,
  committedConflict: undefined,
  leadership: undefined,
};

export const tick: Input = { type: "tick" };

/** A core that returns the next item of `script` for each step, and no effects once the script is empty. */
export class ScriptedCore implements ConsensusCore {
  lostAcks = false;
  commitIndex = logIndex(0);
  deadlineMs = Number.POSITIVE_INFINITY;
  readonly script: (Partial<Effects> | Error)[] = [];
  readonly inputs: Input[] = [];
  onStep: (input: Input) => void = () => undefined;

  step(_nowMs: number, input: Input): Effects {
    this.inputs.push(input);
    this.onStep(input);
    const next = this.script.shift();
    if (next instanceof Error) throw next;
    return { ...noEffects, ...next };
  }

  /** Returns only the fields that these tests need. */
  status(): RaftStatus {
    const { lostAcks, commitIndex } = this;
    return { lostAcks, commitIndex } as Partial<RaftStatus> as RaftStatus;
  }
}

/** An envelope that a test recognises by its term. */
export function envelope(number: number): Envelope {
  return {
    to: "n2" as NodeId,
    message: { type: "vote-response", term: term(number), granted: true },
  };
}

/** An acknowledgement of everything up to `index`. */
export function acknowledgement(index: number): Envelope {
  const result = { type: "matched", matchIndex: logIndex(index) } as const;
  return { to: "n1" as NodeId, message: { type: "append-response", term: term(1), result } };
}

export function numbersOf(envelopes: readonly Envelope[]): readonly Term[] {
  return envelopes.map(({ message }) => message.term);
}

export function entry(index: number, entryTerm = 1, data: Uint8Array = new Uint8Array()): Entry {
  return { index: logIndex(index), term: term(entryTerm), kind: "command", data };
}
