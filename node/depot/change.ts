/**
 * The path of every change of one file. The coordinator works from its own catalog, which may be stale, and only the log decides:
 *
 *   read the local catalog ──► prepare (store bytes) ──► propose, with all conditions ──► outcome
 *        ▲     └─ a refusal or a stored response found here may be stale
 *        └────────── read barrier, and once more ◄──┘
 */
import { DepositoError, type ErrorCode, hasCode } from "../base/errors.ts";
import { withoutNeedless } from "../catalog/attributes.ts";
import { type FileTerms, hasTerms } from "../catalog/file-terms.ts";
import { holdsAt } from "../catalog/level.ts";
import { indexOfCommand } from "../catalog/recent-commands.ts";
import { refusalError } from "../catalog/refusal-error.ts";
import { readLevel } from "../catalog/tables.ts";
import type { CatalogView, CommandOf, Outcome, Preconditions } from "../catalog/types.ts";
import type { Order, Replication, Settled } from "../consensus/types.ts";
import { proposeReported } from "./propose.ts";
import type { FormerAnswer } from "./request-commands.ts";
import type { Asked } from "./types.ts";

/** A change of one file, as it is written into the log. */
type Change = CommandOf<"deposit" | "edit" | "remove" | "restore">;
export type ChangeOrder = Change & Pick<Order, "asker">;
type AskedChange = Asked & { readonly preconditions: Preconditions };
/** The answer to a request that was carried out. */
export type Done = Exclude<FormerAnswer, { readonly type: "refused" }>;

/** Whether a request may rely on this node's catalog, which may be out of date until the read barrier is passed. */
export class Sight {
  #confirm: Asked["confirm"];

  constructor({ confirm }: Pick<Asked, "confirm">) {
    this.#confirm = confirm;
  }

  get isCertain(): boolean {
    return this.#confirm === undefined;
  }

  /** Passes the read barrier if that is still to be done. @throws {DepositoError} `unauthenticated`, `no-quorum`, … */
  async confirm(): Promise<void> {
    await this.#confirm?.();
    this.#confirm = undefined;
  }

  /** The log has decided, so this node has applied everything that was acknowledged before the request came. */
  decided(): void {
    this.#confirm = undefined;
  }
}

export interface Steps<T> {
  /** Whether to pass the read barrier before the first attempt. */
  readonly needsBarrier?: boolean;
  /** The response to a retry of a request that was done; undefined if it has to be done again. */
  readonly repeat: (stored: Done) => T | undefined | Promise<T | undefined>;
  /** `stored`: set if it was done before. */
  readonly act: (sight: Sight, stored: Done | undefined) => Promise<T>;
}

/** The log has decided another command of the request, so nothing was ordered here. */
export class DecidedElsewhere extends DepositoError {
  constructor() {
    super("no-quorum", "another node has carried this request out: ask again");
  }
}

/** Refusals that a newer catalog may take back. */
const refusals: readonly ErrorCode[] = [
  "unauthenticated",
  "precondition-failed",
  "file-not-found",
  "replicas-out-of-range",
  "not-enough-nodes",
  "not-enough-space",
];

/** Does a request, or answers a retry like the first attempt. @throws {DepositoError} what the steps throw, and a stored refusal */
export async function change<T>(
  { catalog }: Pick<Replication, "catalog">,
  asked: AskedChange,
  { needsBarrier = false, repeat, act }: Steps<T>,
): Promise<T> {
  const { commands } = asked;
  const sight = new Sight(asked);
  // Older releases would store a refusal that came of a stale read, and the ids of a request depend on the cluster's level.
  if (needsBarrier || (commands !== undefined && !holdsAt(readLevel(catalog), "wrong looks are no answers")))
    await sight.confirm();
  for (;;) {
    const beganCertain = sight.isCertain;
    try {
      const stored = commands?.former(catalog) && (await storedResponse(catalog, asked, sight));
      const known = stored && (await repeat(stored));
      if (known !== undefined) return known;
      try {
        return await act(sight, stored);
      } catch (error) {
        // It may have been done all the same, here or through another node.
        const mayBeDone = hasCode(error, "no-quorum") || hasCode(error, "precondition-failed");
        const since = mayBeDone && commands?.former(catalog) && (await storedResponse(catalog, asked, sight));
        const answer = since ? await repeat(since) : undefined;
        if (answer === undefined) throw error;
        return answer;
      }
    } catch (error) {
      const mayBeStale = error instanceof DecidedElsewhere || refusals.some((code) => hasCode(error, code));
      // A barrier on the way may have brought a stored response that the first read did not see.
      const isFinal = commands === undefined ? sight.isCertain : beganCertain;
      if (isFinal || !mayBeStale) throw error;
    }
    await sight.confirm();
  }
}

/** Reads it behind the read barrier. @throws {DepositoError} the stored refusal */
async function storedResponse(
  catalog: CatalogView,
  { commands, preconditions }: AskedChange,
  sight: Sight,
): Promise<Done | undefined> {
  await sight.confirm();
  const answer = commands?.former(catalog);
  if (answer?.type !== "refused") return answer;
  // Only a condition that a coordinator added can have failed, and it did not get to its second attempt.
  if (answer.code === "precondition-failed" && isUnconditional(preconditions)) return undefined;
  throw refusalError(answer);
}

export function isUnconditional({ ifMatch, ifNoneMatch }: Preconditions): boolean {
  return ifMatch === undefined && ifNoneMatch === undefined;
}

/** Proposes the next command of a request. @throws {DepositoError} as `orderOf` and `outcomeOf` */
export async function order(
  replication: Pick<Replication, "catalog" | "propose">,
  command: Change,
  asked: AskedChange,
  sight: Sight,
): Promise<Outcome> {
  const proposed = orderOf(replication.catalog, command, asked);
  const outcome = await proposeReported(asked.grant.onChange, asked.batch ?? replication, proposed);
  return outcomeOf(proposed, outcome, asked, sight);
}

/**
 * The next command of a request, with its id and credentials.
 * @throws {DepositoError} `no-quorum` if the request was decided meanwhile, since the outcome of this command would never be seen.
 */
export function orderOf(catalog: CatalogView, command: Change, { hasLeft, commands, grant }: AskedChange): ChangeOrder {
  if (command.type === "deposit" && commands?.awaitsBytes === true) {
    commands.bring(command.sha256);
    if (commands.former(catalog) !== undefined) throw new DecidedElsewhere();
  }
  const id = commands?.next();
  if (id !== undefined && indexOfCommand(catalog, id) !== undefined) throw new DecidedElsewhere();
  const kept = id === undefined ? undefined : { keepsAnswer: true as const };
  return { ...possibleAt(readLevel(catalog), command), ...kept, provenBy: grant.provenBy, asker: { hasLeft, id } };
}

/** Takes the result of a proposal. @throws {DepositoError} its error; `no-quorum` if the outcome is another command's. */
export function outcomeOf(proposed: ChangeOrder, result: Settled, asked: AskedChange, sight: Sight): Outcome {
  if (result instanceof DepositoError) throw result;
  // A command with a given id may have been decided long ago, so its outcome says nothing about the present.
  if (proposed.asker?.id === undefined && !isOutdated(result, asked.preconditions)) sight.decided();
  if (!mayAnswer(result, proposed)) throw new DecidedElsewhere();
  return result;
}

function possibleAt(level: number, command: Change): Change {
  return command.type === "remove" || command.type === "restore" ? command : possibleTerms(level, command);
}

/** S3 takes away by one change all that it does not say, and names attributes for it that a group may not know yet. */
export function possibleTerms<Terms extends FileTerms>(level: number, terms: Terms): Terms {
  return terms.attributes === undefined ? terms : { ...terms, attributes: withoutNeedless(terms.attributes, level) };
}

/** Whether the log refused what this node took for granted: that the secret is valid, or what stands under the name. */
function isOutdated(outcome: Outcome, preconditions: Preconditions): boolean {
  if (outcome.type !== "refused") return false;
  return (
    outcome.code === "unauthenticated" || (outcome.code === "precondition-failed" && isUnconditional(preconditions))
  );
}

/**
 * Whether the outcome fits the command. Two nodes may order different commands for one request: only the first is
 * decided, and both get its outcome.
 */
function mayAnswer(outcome: Outcome, command: Change): boolean {
  if (outcome.type === "edited")
    return command.type === "restore" || (command.type === "edit" && hasTerms(outcome.record, command));
  if (command.type !== "deposit") return true;
  if (outcome.type === "deposited")
    return outcome.record.blob.sha256 === command.sha256 && hasTerms(outcome.record, command);
  return outcome.type !== "bytes-needed" || command.blobId === undefined;
}

/** The error for a key that came with another request before. */
export function otherRequest(what: string): DepositoError {
  return new DepositoError("precondition-failed", `Idempotency-Key: ${what}; make a new key for this one`);
}
