/**
 * Decides the command of a committed entry, which is read only as far as that takes: its leader has checked it before it was
 * appended.
 */
import type { LogIndex } from "../../base/ids.ts";
import { InvariantError, invariant } from "../../base/invariant.ts";
import { decodeFields, type Fields, idOf, listOf, logIndexOf } from "../codec/fields.ts";
import { commandOf, commandTypes, fileCommandTypes } from "../commands/command-layouts.ts";
import type { Command, Proposal } from "../commands/command-types.ts";
import { encodeStoredResponse, isFinalOutcome } from "../journal/stored-responses.ts";
import type { FileName } from "../model/names.ts";
import type { DecisionContext, Outcome } from "../model/types.ts";
import type { Draft } from "../tables/draft.ts";
import { encodeFile } from "../tables/row-codec.ts";
import { decide, type SingleCommand } from "./decide.ts";

const batchType = commandTypes.indexOf("batch");
/** Where the name stands among the fields of a command for one file. */
const nameIndex = 1;

/** A proposal with the fields of its command as they are encoded, the type first. */
export interface EncodedProposal extends Pick<Proposal, "id" | "basis"> {
  readonly fields: Fields;
}

/** @throws {InvariantError} */
export function decodeCommitted(index: LogIndex, data: Uint8Array): EncodedProposal {
  return decodeOrFail(index, () =>
    decodeFields(data, "invalid-request", "a proposal", (values) => {
      return { id: idOf(values[0]), basis: logIndexOf(values[1]), fields: values.slice(2) };
    }),
  );
}

export interface Decision {
  readonly outcome: Outcome;
  /** Encoded, if the command keeps it for a repeated request. */
  readonly response: Uint8Array | undefined;
}

export function decideEncoded(draft: Draft, context: DecisionContext, fields: Fields): Decision {
  const [type] = fields;
  if (type === batchType) return decideBatch(draft, context, fields.slice(1));
  return decideOne(draft, context, commandTypes[type as number], fields.slice(1));
}

/** Each command on what the former ones have left. An entry has one answer: the last that is kept. */
function decideBatch(draft: Draft, context: DecisionContext, [commands, storesResponse]: Fields): Decision {
  let response: Uint8Array | undefined;
  const results = listOf(commands).map((command) => {
    const typed = listOf(command);
    const fields = typed.slice(1);
    const decision = decideOne(draft, context, fileCommandTypes[typed[0] as number], fields);
    response = decision.response ?? response;
    return { name: fields[nameIndex] as FileName, outcome: decision.outcome };
  });
  const outcome: Outcome = { type: "batch", results };
  return {
    outcome,
    response: storesResponse === undefined ? response : encodeStoredResponse(context.index, outcome, encodeFile),
  };
}

function decideOne(
  draft: Draft,
  context: DecisionContext,
  type: Command["type"] | undefined,
  fields: Fields,
): Decision {
  const { index, configuration } = context;
  const command = decodeOrFail(index, () => commandOf(type as Command["type"], fields)) as SingleCommand;
  const { writeCount } = draft;
  const outcome = decide(draft, { index, configuration, command });
  invariant(
    outcome.type !== "refused" || draft.writeCount === writeCount,
    () => `entry ${index} is refused and writes`,
  );
  if (!("storesResponse" in command) || !isFinalOutcome(outcome)) return { outcome, response: undefined };
  return { outcome, response: encodeStoredResponse(index, outcome, (record) => draft.fileRow(record)) };
}

function decodeOrFail<T>(index: LogIndex, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw new InvariantError(`the committed command ${index} does not decode`, { cause });
  }
}
