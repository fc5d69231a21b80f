/**
 * Decides the command of a committed entry, which is read only as far as that takes: its leader has checked it before it was
 * appended.
 */
import type { LogIndex } from "../base/ids.ts";
import { InvariantError, invariant } from "../base/invariant.ts";
import { encodeAnswer, isAnswer } from "./answers.ts";
import { commandOf, commandTypes, fileTypes } from "./command-layouts.ts";
import { decide, type SingleCommand } from "./decide.ts";
import type { Draft } from "./draft.ts";
import { decodeFields, type Fields, idOf, listOf, logIndexOf } from "./fields.ts";
import type { FileName } from "./names.ts";
import { encodeFile } from "./row-codec.ts";
import type { Command, DecisionContext, Outcome, Proposal } from "./types.ts";

const batchType = commandTypes.indexOf("batch");
/** Where the name stands among the fields of a command for one file. */
const nameAt = 1;

/** A proposal with the fields of its command as they are encoded, the type first. */
export interface EncodedProposal extends Pick<Proposal, "id" | "basis"> {
  readonly fields: Fields;
}

/** @throws {InvariantError} */
export function decodeCommitted(index: LogIndex, data: Uint8Array): EncodedProposal {
  return checked(index, () =>
    decodeFields(data, "invalid-request", "a proposal", (all) => {
      return { id: idOf(all[0]), basis: logIndexOf(all[1]), fields: all.slice(2) };
    }),
  );
}

export interface Decision {
  readonly outcome: Outcome;
  /** Encoded, if the command keeps it for a repeated request. */
  readonly answer: Uint8Array | undefined;
}

export function decideEncoded(draft: Draft, at: DecisionContext, fields: Fields): Decision {
  const [type] = fields;
  if (type === batchType) return decideBatch(draft, at, fields.slice(1));
  return decideOne(draft, at, commandTypes[type as number], fields.slice(1));
}

/** Each command on what the former ones have left. An entry has one answer: the last that is kept. */
function decideBatch(draft: Draft, at: DecisionContext, [commands, keepsAnswer]: Fields): Decision {
  let answer: Uint8Array | undefined;
  const results = listOf(commands).map((command) => {
    const typed = listOf(command);
    const fields = typed.slice(1);
    const decision = decideOne(draft, at, fileTypes[typed[0] as number], fields);
    answer = decision.answer ?? answer;
    return { name: fields[nameAt] as FileName, outcome: decision.outcome };
  });
  const outcome: Outcome = { type: "batch", results };
  return { outcome, answer: keepsAnswer === undefined ? answer : encodeAnswer(at.index, outcome, encodeFile) };
}

function decideOne(draft: Draft, at: DecisionContext, type: Command["type"] | undefined, fields: Fields): Decision {
  const { index, configuration } = at;
  const command = checked(index, () => commandOf(type as Command["type"], fields)) as SingleCommand;
  const { written } = draft;
  const outcome = decide(draft, { index, configuration, command });
  invariant(outcome.type !== "refused" || draft.written === written, () => `entry ${index} is refused and writes`);
  if (!("keepsAnswer" in command) || !isAnswer(outcome)) return { outcome, answer: undefined };
  return { outcome, answer: encodeAnswer(index, outcome, (record) => draft.fileRow(record)) };
}

function checked<T>(index: LogIndex, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw new InvariantError(`the committed command ${index} does not decode`, { cause });
  }
}
