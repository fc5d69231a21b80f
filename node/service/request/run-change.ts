/**
 * The control flow shared by all changes to one file, such as a deposit, edit or removal. The coordinator (the node
 * that received the request) works optimistically from its own catalog, which may be stale. Only the log decides.
 *
 *   read the local catalog ──► prepare (store bytes) ──► propose, with all conditions ──► outcome
 *        ▲     └─ a refusal or a stored response found here may be stale
 *        └────────── read barrier, then try again ◄──┘
 *
 * The read barrier waits until this node has applied every change that was acknowledged before the request arrived.
 * A request passes it before it proposes only if a precondition in the command could not catch a stale read, or if a
 * second attempt would be impossible. For a deposit, the cases are:
 *
 * - The request comes through S3, which passes the barrier to read the signer's secret (`access/signers.ts`).
 * - Its rights can change, as a user's do, or its client has a bucket policy (`access/authentication.ts`).
 * - The body is large or chunked, so it may be streamed and cannot be read again (`deposit/deposit.ts`).
 * - `If-None-Match` has ETags. Only unconditional requests get an added precondition (`deposit/deposit.ts`).
 * - The content type was detected, and would replace that of the existing file (`deposit/pending-deposit.ts`).
 * - A restricted key names a replica count or moves a file. The log does not check the floor (`count-floor.ts`).
 * - The request has `If-Unmodified-Since`, which is translated from the record (`api/http/unmodified-since.ts`).
 */
import { DepositoError, type ErrorCode, hasCode } from "../../base/errors.ts";
import type { Sha256 } from "../../base/ids.ts";
import type { CommandOf, Preconditions } from "../../catalog/commands/command-types.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { indexOfCommand } from "../../catalog/journal/recent-commands.ts";
import { matchesMetadata } from "../../catalog/model/file-metadata.ts";
import { hasSameContent } from "../../catalog/model/seal.ts";
import type { CatalogView, Outcome } from "../../catalog/model/types.ts";
import type { ProposalRequest, ProposalResult, Replication } from "../../consensus/types.ts";
import type { RequestContext } from "../types.ts";
import type { StoredResponse } from "./idempotency.ts";
import { proposeAudited } from "./propose.ts";

/** A change to one file, as it is written to the log. */
type ChangeCommand = CommandOf<"deposit" | "edit" | "remove" | "restore">;
export type ChangeProposal = ChangeCommand & Pick<ProposalRequest, "requester">;
type ChangeContext = RequestContext & { readonly preconditions: Preconditions };
/** The stored response to a request that succeeded. */
export type StoredSuccess = Exclude<StoredResponse, { readonly type: "refused" }>;

/**
 * Tracks whether a request may rely on this node's catalog, which may be stale until the read barrier is passed.
 * `confirm` is the function that passes the barrier. Omit it if the request has already done so: with `{}`, the catalog
 * counts as fresh from the start.
 */
export class ReadConsistency {
  #confirm: RequestContext["confirm"];

  constructor({ confirm }: Pick<RequestContext, "confirm">) {
    this.#confirm = confirm;
  }

  /** Whether the request has passed the read barrier, or has the same guarantee from `markFresh`. */
  get isFresh(): boolean {
    return this.#confirm === undefined;
  }

  /**
   * Passes the read barrier unless the request already has.
   * @throws {DepositoError} `unauthenticated`, `no-quorum`, …
   */
  async confirm(): Promise<void> {
    await this.#confirm?.();
    this.#confirm = undefined;
  }

  /** Call this once the log has decided the request's command: that gives the same guarantee as the read barrier. */
  markFresh(): void {
    this.#confirm = undefined;
  }
}

export interface ChangeSteps<T> {
  /** Whether to pass the read barrier before the first attempt. */
  readonly needsBarrier?: boolean;
  /** Builds the response to a retry of a successful request. Returns undefined if the request must run again. */
  readonly replay: (stored: StoredSuccess) => T | undefined | Promise<T | undefined>;
  /** Runs the request once. `stored` is set if an earlier attempt succeeded, but `replay` returned undefined. */
  readonly attempt: (consistency: ReadConsistency, stored: StoredSuccess | undefined) => Promise<T>;
}

/**
 * The log has already decided another command of the same request, so this attempt has had no effect. No node is
 * missing: the code is `no-quorum` so that the client retries.
 */
export class DecidedElsewhereError extends DepositoError {
  constructor() {
    super("no-quorum", "another node has processed the same request concurrently; retry the request");
  }
}

/** Refusals that may be caused by a stale catalog. */
const staleRefusals: readonly ErrorCode[] = [
  "unauthenticated",
  "precondition-failed",
  "file-not-found",
  "replicas-out-of-range",
  "not-enough-nodes",
  "not-enough-space",
];

/**
 * Runs a change, or replays the stored response if the request is a retry.
 * @throws {DepositoError} errors of the steps, or a stored refusal
 */
export async function runChange<T>(
  { catalog }: Pick<Replication, "catalog">,
  context: ChangeContext,
  { needsBarrier = false, replay, attempt }: ChangeSteps<T>,
): Promise<T> {
  const { idempotency } = context;
  const consistency = new ReadConsistency(context);
  if (needsBarrier) await consistency.confirm();
  for (;;) {
    const startedFresh = consistency.isFresh;
    try {
      const stored = idempotency?.storedResponse(catalog) && (await readStoredSuccess(catalog, context, consistency));
      const replayed = stored && (await replay(stored));
      if (replayed !== undefined) return replayed;
      try {
        return await attempt(consistency, stored);
      } catch (error) {
        // The request may have succeeded despite the error, through this node or another.
        const mayBeDone = hasCode(error, "no-quorum") || hasCode(error, "precondition-failed");
        const storedSince =
          mayBeDone && idempotency?.storedResponse(catalog) && (await readStoredSuccess(catalog, context, consistency));
        const response = storedSince ? await replay(storedSince) : undefined;
        if (response === undefined) throw error;
        return response;
      }
    } catch (error) {
      const mayBeStale = error instanceof DecidedElsewhereError || staleRefusals.some((code) => hasCode(error, code));
      // A barrier passed during the attempt may have revealed a stored response that the first read missed.
      const isFinal = idempotency === undefined ? consistency.isFresh : startedFresh;
      if (isFinal || !mayBeStale) throw error;
    }
    await consistency.confirm();
  }
}

/** Reads the stored response after passing the read barrier. @throws {DepositoError} the stored refusal */
async function readStoredSuccess(
  catalog: CatalogView,
  { idempotency, preconditions }: ChangeContext,
  consistency: ReadConsistency,
): Promise<StoredSuccess | undefined> {
  await consistency.confirm();
  const response = idempotency?.storedResponse(catalog);
  if (response?.type !== "refused") return response;
  // The client set no precondition, so a coordinator added the one that failed and never made its second attempt.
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
  bodySha256?: Sha256,
): Promise<Outcome> {
  const proposal = buildProposal(replication.catalog, command, context, bodySha256);
  const outcome = await proposeAudited(context.grant.onChange, context.batch ?? replication, proposal);
  return checkOutcome(proposal, outcome, context, consistency);
}

/**
 * Adds the command id and the credentials to the next command of a request. An encrypted deposit passes `bodySha256`,
 * because each of its attempts has another blob.
 * @throws {DepositoError} `no-quorum` if the request was decided in the meantime, because this command's outcome would
 * never arrive.
 */
export function buildProposal(
  catalog: CatalogView,
  command: ChangeCommand,
  { isAborted, idempotency, grant }: ChangeContext,
  bodySha256?: Sha256,
): ChangeProposal {
  if (command.type === "deposit" && idempotency?.needsDigest === true) {
    idempotency.setDigest(bodySha256 ?? command.sha256);
    if (idempotency.storedResponse(catalog) !== undefined) throw new DecidedElsewhereError();
  }
  const id = idempotency?.next();
  if (id !== undefined && indexOfCommand(catalog, id) !== undefined) throw new DecidedElsewhereError();
  const storeFlag = id === undefined ? undefined : { storesResponse: true as const };
  return {
    ...command,
    ...storeFlag,
    ...grant.fieldsFor(command),
    requester: { isAborted, id },
  };
}

/**
 * Returns the outcome of a proposal.
 * @throws {DepositoError} the proposal's error; `no-quorum` if the outcome belongs to another command.
 */
export function checkOutcome(
  proposal: ChangeProposal,
  result: ProposalResult,
  context: ChangeContext,
  consistency: ReadConsistency,
): Outcome {
  if (result instanceof DepositoError) throw result;
  // A command with an explicit id may have been decided long ago, so its outcome does not prove that the catalog is
  // fresh.
  if (proposal.requester?.id === undefined && !isStaleRefusal(result, context.preconditions)) consistency.markFresh();
  if (!matchesCommand(result, proposal)) throw new DecidedElsewhereError();
  return result;
}

/**
 * Whether the log refuted an assumption of this node: that the secret is valid, which file has the name, which bytes it
 * has, or that it may be plain.
 */
function isStaleRefusal(outcome: Outcome, preconditions: Preconditions): boolean {
  if (outcome.type !== "refused") return outcome.type === "bytes-needed";
  if (outcome.code === "must-encrypt") return true;
  return (
    outcome.code === "unauthenticated" || (outcome.code === "precondition-failed" && isUnconditional(preconditions))
  );
}

/**
 * Whether the outcome fits the command. Two nodes may propose different commands for the same request. Only the first
 * is decided, and both nodes receive its outcome.
 */
function matchesCommand(outcome: Outcome, command: ChangeCommand): boolean {
  if (outcome.type === "edited")
    return command.type === "restore" || (command.type === "edit" && matchesMetadata(outcome.record, command));
  if (command.type !== "deposit") return true;
  if (outcome.type === "deposited")
    return hasSameContent(outcome.record.blob, command) && matchesMetadata(outcome.record, command);
  return outcome.type !== "bytes-needed" || command.blobId === undefined;
}
