/**
 * The path of every change of one file. The coordinator works from its own catalog, which may be stale, and only the log decides:
 *
 *   read the local catalog ──► prepare (store bytes) ──► propose, with all conditions ──► outcome
 *        ▲     └─ a refusal or a stored response found here may be stale
 *        └────────── read barrier, and once more ◄──┘
 */
import { DepositoError, type ErrorCode, hasCode } from "../../base/errors.ts";
import type { CommandOf, Preconditions } from "../../catalog/commands/command-types.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { indexOfCommand } from "../../catalog/journal/recent-commands.ts";
import { withoutUnsupported } from "../../catalog/model/attributes.ts";
import { type FileMetadata, matchesMetadata } from "../../catalog/model/file-metadata.ts";
import { hasFeature } from "../../catalog/model/level.ts";
import type { CatalogView, Outcome } from "../../catalog/model/types.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import type { ProposalRequest, ProposalResult, Replication } from "../../consensus/types.ts";
import type { RequestContext } from "../types.ts";
import type { StoredResponse } from "./idempotency.ts";
import { proposeAudited } from "./propose.ts";

/** A change of one file, as it is written into the log. */
type ChangeCommand = CommandOf<"deposit" | "edit" | "remove" | "restore">;
export type ChangeProposal = ChangeCommand & Pick<ProposalRequest, "requester">;
type ChangeContext = RequestContext & { readonly preconditions: Preconditions };
/** The answer to a request that was carried out. */
export type StoredSuccess = Exclude<StoredResponse, { readonly type: "refused" }>;

/** Whether a request may rely on this node's catalog, which may be out of date until the read barrier is passed. */
export class ReadConsistency {
  #confirm: RequestContext["confirm"];

  constructor({ confirm }: Pick<RequestContext, "confirm">) {
    this.#confirm = confirm;
  }

  get isFresh(): boolean {
    return this.#confirm === undefined;
  }

  /** Passes the read barrier if that is still to be done. @throws {DepositoError} `unauthenticated`, `no-quorum`, … */
  async confirm(): Promise<void> {
    await this.#confirm?.();
    this.#confirm = undefined;
  }

  /** The log has decided, so this node has applied everything that was acknowledged before the request came. */
  markFresh(): void {
    this.#confirm = undefined;
  }
}

export interface ChangeSteps<T> {
  /** Whether to pass the read barrier before the first attempt. */
  readonly needsBarrier?: boolean;
  /** The response to a retry of a request that was done; undefined if it has to be done again. */
  readonly replay: (stored: StoredSuccess) => T | undefined | Promise<T | undefined>;
  /** `stored`: set if it was done before. */
  readonly attempt: (consistency: ReadConsistency, stored: StoredSuccess | undefined) => Promise<T>;
}

/** The log has decided another command of the request, so nothing was ordered here. */
export class DecidedElsewhereError extends DepositoError {
  constructor() {
    super("no-quorum", "another node has carried this request out: ask again");
  }
}

/** Refusals that a newer catalog may take back. */
const staleRefusals: readonly ErrorCode[] = [
  "unauthenticated",
  "precondition-failed",
  "file-not-found",
  "replicas-out-of-range",
  "not-enough-nodes",
  "not-enough-space",
];

/** Does a request, or answers a retry like the first attempt. @throws {DepositoError} what the steps throw, and a stored refusal */
export async function runChange<T>(
  { catalog }: Pick<Replication, "catalog">,
  context: ChangeContext,
  { needsBarrier = false, replay, attempt }: ChangeSteps<T>,
): Promise<T> {
  const { idempotency } = context;
  const consistency = new ReadConsistency(context);
  // Older releases would store a refusal that came of a stale read, and the ids of a request depend on the cluster's level.
  if (needsBarrier || (idempotency !== undefined && !hasFeature(readLevel(catalog), "retryStaleRefusals")))
    await consistency.confirm();
  for (;;) {
    const startedFresh = consistency.isFresh;
    try {
      const stored = idempotency?.storedResponse(catalog) && (await readStoredSuccess(catalog, context, consistency));
      const replayed = stored && (await replay(stored));
      if (replayed !== undefined) return replayed;
      try {
        return await attempt(consistency, stored);
      } catch (error) {
        // It may have been done all the same, here or through another node.
        const mayBeDone = hasCode(error, "no-quorum") || hasCode(error, "precondition-failed");
        const storedSince =
          mayBeDone && idempotency?.storedResponse(catalog) && (await readStoredSuccess(catalog, context, consistency));
        const response = storedSince ? await replay(storedSince) : undefined;
        if (response === undefined) throw error;
        return response;
      }
    } catch (error) {
      const mayBeStale = error instanceof DecidedElsewhereError || staleRefusals.some((code) => hasCode(error, code));
      // A barrier on the way may have brought a stored response that the first read did not see.
      const isFinal = idempotency === undefined ? consistency.isFresh : startedFresh;
      if (isFinal || !mayBeStale) throw error;
    }
    await consistency.confirm();
  }
}

/** Reads it behind the read barrier. @throws {DepositoError} the stored refusal */
async function readStoredSuccess(
  catalog: CatalogView,
  { idempotency, preconditions }: ChangeContext,
  consistency: ReadConsistency,
): Promise<StoredSuccess | undefined> {
  await consistency.confirm();
  const response = idempotency?.storedResponse(catalog);
  if (response?.type !== "refused") return response;
  // Only a condition that a coordinator added can have failed, and it did not get to its second attempt.
  if (response.code === "precondition-failed" && isUnconditional(preconditions)) return undefined;
  throw refusalError(response);
}

export function isUnconditional({ ifMatch, ifNoneMatch }: Preconditions): boolean {
  return ifMatch === undefined && ifNoneMatch === undefined;
}

/** Proposes the next command of a request. @throws {DepositoError} as `buildProposal` and `checkOutcome` */
export async function proposeChange(
  replication: Pick<Replication, "catalog" | "propose">,
  command: ChangeCommand,
  context: ChangeContext,
  consistency: ReadConsistency,
): Promise<Outcome> {
  const proposal = buildProposal(replication.catalog, command, context);
  const outcome = await proposeAudited(context.grant.onChange, context.batch ?? replication, proposal);
  return checkOutcome(proposal, outcome, context, consistency);
}

/**
 * The next command of a request, with its id and credentials.
 * @throws {DepositoError} `no-quorum` if the request was decided meanwhile, since the outcome of this command would never be seen.
 */
export function buildProposal(
  catalog: CatalogView,
  command: ChangeCommand,
  { isAborted, idempotency, grant }: ChangeContext,
): ChangeProposal {
  if (command.type === "deposit" && idempotency?.needsDigest === true) {
    idempotency.setDigest(command.sha256);
    if (idempotency.storedResponse(catalog) !== undefined) throw new DecidedElsewhereError();
  }
  const id = idempotency?.next();
  if (id !== undefined && indexOfCommand(catalog, id) !== undefined) throw new DecidedElsewhereError();
  const storeFlag = id === undefined ? undefined : { storesResponse: true as const };
  return {
    ...commandForLevel(readLevel(catalog), command),
    ...storeFlag,
    provenBy: grant.provenBy,
    requester: { isAborted, id },
  };
}

/** Takes the result of a proposal. @throws {DepositoError} its error; `no-quorum` if the outcome is another command's. */
export function checkOutcome(
  proposal: ChangeProposal,
  result: ProposalResult,
  context: ChangeContext,
  consistency: ReadConsistency,
): Outcome {
  if (result instanceof DepositoError) throw result;
  // A command with a given id may have been decided long ago, so its outcome says nothing about the present.
  if (proposal.requester?.id === undefined && !isStaleRefusal(result, context.preconditions)) consistency.markFresh();
  if (!matchesCommand(result, proposal)) throw new DecidedElsewhereError();
  return result;
}

function commandForLevel(level: number, command: ChangeCommand): ChangeCommand {
  return command.type === "remove" || command.type === "restore" ? command : metadataForLevel(level, command);
}

/** S3 takes away by one change all that it does not say, and names attributes for it that a group may not know yet. */
export function metadataForLevel<Metadata extends FileMetadata>(level: number, metadata: Metadata): Metadata {
  return metadata.attributes === undefined
    ? metadata
    : { ...metadata, attributes: withoutUnsupported(metadata.attributes, level) };
}

/** Whether the log refused what this node took for granted: that the secret is valid, or what stands under the name. */
function isStaleRefusal(outcome: Outcome, preconditions: Preconditions): boolean {
  if (outcome.type !== "refused") return false;
  return (
    outcome.code === "unauthenticated" || (outcome.code === "precondition-failed" && isUnconditional(preconditions))
  );
}

/**
 * Whether the outcome fits the command. Two nodes may order different commands for one request: only the first is
 * decided, and both get its outcome.
 */
function matchesCommand(outcome: Outcome, command: ChangeCommand): boolean {
  if (outcome.type === "edited")
    return command.type === "restore" || (command.type === "edit" && matchesMetadata(outcome.record, command));
  if (command.type !== "deposit") return true;
  if (outcome.type === "deposited")
    return outcome.record.blob.sha256 === command.sha256 && matchesMetadata(outcome.record, command);
  return outcome.type !== "bytes-needed" || command.blobId === undefined;
}
