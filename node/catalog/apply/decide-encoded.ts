/**
 * The step between `apply.ts` and `decide.ts`: decodes the command of a committed entry, splits a batch into single
 * commands, and encodes the response that is stored for retries. It decodes only as much as it needs, because the
 * leader validated the command before appending it.
 */
import type { LogIndex } from "../../base/ids.ts";
import { InvariantError, invariant } from "../../base/invariant.ts";
import { decodeFields, type Fields, idOf, listOf, logIndexOf } from "../codec/fields.ts";
import { commandOf, commandTypes, fileCommandTypes } from "../commands/command-layouts.ts";
import type { Command, Proposal } from "../commands/command-types.ts";
import { encodeStoredResponse, isFinalOutcome } from "../journal/stored-responses.ts";
import { hasFeature } from "../model/level.ts";
import type { FileName } from "../model/names.ts";
import type { DecisionContext, Outcome } from "../model/types.ts";
import { refuseDuringHandOver } from "../remotes/standby.ts";
import type { Draft } from "../tables/draft.ts";
import { encodeFile } from "../tables/row-codec.ts";
import { decide, type SingleCommand } from "./decide.ts";

const batchType = commandTypes.indexOf("batch");
/** The index of the file name among the fields of a single-file command. */
const nameIndex = 1;

/** A proposal whose command is still a list of raw fields, starting with the command type. */
export interface EncodedProposal extends Pick<Proposal, "id" | "basis"> {
  readonly fields: Fields;
}

/** Decodes the id and basis of a committed proposal. @throws {InvariantError} if the entry does not decode. */
export function decodeCommitted(index: LogIndex, data: Uint8Array): EncodedProposal {
  return decodeOrFail(index, () =>
    decodeFields(data, "invalid-request", "a proposal", (values) => {
      return { id: idOf(values[0]), basis: logIndexOf(values[1]), fields: values.slice(2) };
    }),
  );
}

export interface Decision {
  readonly outcome: Outcome;
  /** The encoded response, if the command stores one for retries. */
  readonly response: Uint8Array | undefined;
  /** What to add to the meta row's `changes`. */
  readonly changeCount: number;
  /** Whether an existing version got another blob. */
  readonly isRewrite: boolean;
  /** Whether it changed anything that a restore needs. */
  readonly needsBackup: boolean;
}

export function decideEncoded(draft: Draft, context: DecisionContext, fields: Fields): Decision {
  const type = fields[0];
  if (type === batchType) return decideBatch(draft, context, fields.slice(1));
  return decideOne(draft, context, commandTypes[type as number], fields.slice(1));
}

/**
 * Decides the commands in order, so each sees the writes of the earlier ones. A log entry stores only one response:
 * that of the whole batch if the batch requests it, otherwise the last response that a command stores.
 */
function decideBatch(draft: Draft, context: DecisionContext, [commands, storesResponse]: Fields): Decision {
  let response: Uint8Array | undefined;
  let changeCount = 0;
  let needsBackup = false;
  const results = listOf(commands).map((command) => {
    const typed = listOf(command);
    const fields = typed.slice(1);
    const decision = decideOne(draft, context, fileCommandTypes[typed[0] as number], fields);
    response = decision.response ?? response;
    changeCount += decision.changeCount;
    needsBackup ||= decision.needsBackup;
    return { name: fields[nameIndex] as FileName, outcome: decision.outcome };
  });
  const outcome: Outcome = { type: "batch", results };
  return {
    outcome,
    response: storesResponse === undefined ? response : encodeStoredResponse(context.index, outcome, encodeFile),
    changeCount,
    isRewrite: false,
    needsBackup,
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
  const outcome =
    (isRequested(command) || command.type === "end-sessions" ? refuseDuringHandOver(draft) : undefined) ??
    decide(draft, { index, configuration, command });
  invariant(
    outcome.type !== "refused" || draft.writeCount === writeCount,
    () => `entry ${index} was refused, but it wrote rows`,
  );
  const isCounted =
    draft.writeCount > writeCount && isRequested(command) && hasFeature(draft.cluster.level, "changeCount");
  const isStored = "storesResponse" in command && isFinalOutcome(outcome);
  const response = isStored ? encodeStoredResponse(index, outcome, (record) => draft.fileRow(record)) : undefined;
  const isRewrite = command.type === "encrypt-blob" && outcome.type !== "refused";
  const needsBackup = draft.writeCount > writeCount && !isBookkeeping(command);
  return { outcome, response, changeCount: Number(isCounted), isRewrite, needsBackup };
}

/** What a cluster notes while it is only read, restarted or backed up. */
const bookkeepingTypes: ReadonlySet<Command["type"]> = new Set([
  "note-uses",
  "note-away",
  "note-delivered",
  "collection-fence",
  "count-files",
  "index-access",
  "finish-remote-scan",
  "begin-object",
  "retire-objects",
  "forget-objects",
  "note-backup",
  "mark-remote",
  "note-unknown",
  "note-scrub",
  "note-owner",
  "lock-name",
  "unlock-name",
] as const);

function isBookkeeping(command: SingleCommand): boolean {
  if (command.type === "report-replicas") return command.reports.every(({ type }) => type === "dropped");
  if (command.type === "report-remote") return command.lost.length + (command.found?.length ?? 0) === 0;
  if (command.type === "note-mirror") return command.step !== "switch";
  return bookkeepingTypes.has(command.type);
}

/** The commands that lose somebody's work if they are lost. The cluster makes all others again by itself. */
const requestedTypes: ReadonlySet<Command["type"]> = new Set([
  ...fileCommandTypes,
  "register-client",
  "rotate-secret",
  "edit-client",
  "remove-client",
  "add-key",
  "edit-key",
  "remove-key",
  "edit-user",
  "set-policy",
  "remove-policy",
  "set-group",
  "remove-group",
  "set-rules",
  "set-publication",
  "create-bucket",
  "set-bucket",
  "set-bucket-rules",
  "delete-bucket",
  "add-remote",
  "request-encryption",
  "remove-webhook",
] as const);

function isRequested(command: SingleCommand): boolean {
  if (command.type === "remove") return (command.isExpiry ?? command.isEviction ?? command.agesFrom) === undefined;
  if (command.type === "set-store") return command.isByConfig === undefined;
  // Nodes set webhooks by their variables, seal tokens again and pause copied stores; an operator names an address.
  if (command.type === "set-webhook") return command.url !== undefined && command.isByConfig !== true;
  // Any new store makes a first key. After a later change, the operator may keep only the key that it brought.
  if (command.type === "set-cluster-keys") return command.revision > 1;
  return command.type === "edit" ? command.isByRule === undefined : requestedTypes.has(command.type);
}

function decodeOrFail<T>(index: LogIndex, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw new InvariantError(`the committed command ${index} does not decode`, { cause });
  }
}
