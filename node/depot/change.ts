/**
 * The one way of every change. Only the log decides:
 *
 *   look at this node's catalog ──► do what is needed (store bytes) ──► order, with all conditions ──► the log's answer
 *        ▲     └─ refused here, or answered before: that may be out of date
 *        └────────── read barrier ◄──────────┘
 */
import { DepositoError, type ErrorCode, hasCode } from "../base/errors.ts";
import { withoutNeedless } from "../catalog/attributes.ts";
import { type FileTerms, hasTerms } from "../catalog/file-terms.ts";
import { holdsAt } from "../catalog/level.ts";
import { indexOfCommand } from "../catalog/recent-commands.ts";
import { refusalError } from "../catalog/refusal-error.ts";
import { readLevel } from "../catalog/tables.ts";
import type { CommandOf, Outcome, Preconditions } from "../catalog/types.ts";
import type { Replication } from "../consensus/types.ts";
import { proposeAs } from "./propose.ts";
import type { FormerAnswer } from "./request-commands.ts";
import type { Asked } from "./types.ts";

/** A change of one file, as it is written into the log. */
type Change = CommandOf<"deposit" | "edit" | "remove" | "restore">;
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
  /** The result of a request that was carried out before; undefined if it has to be carried out again. */
  readonly repeat: (former: Done) => T | undefined | Promise<T | undefined>;
  /** `former`: set if it was carried out before. */
  readonly act: (sight: Sight, former: Done | undefined) => Promise<T>;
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

/** Carries out a request, or answers it as the first time. @throws {DepositoError} what the steps throw, and a former refusal */
export async function change<T>(
  replication: Pick<Replication, "catalog">,
  asked: AskedChange,
  steps: Steps<T>,
): Promise<T> {
  const sight = new Sight(asked);
  // Older releases would repeat the refusal of a wrong look, and the ids of a request depend on the group's level.
  if (asked.commands !== undefined && !holdsAt(readLevel(replication.catalog), "wrong looks are no answers"))
    await sight.confirm();
  const beganCertain = sight.isCertain;
  try {
    return await attempt(replication, asked, steps, sight);
  } catch (error) {
    const isOutOfDate = error instanceof DecidedElsewhere || refusals.some((code) => hasCode(error, code));
    // A barrier on the way may have brought a former answer that the first look did not see.
    const isFinal = asked.commands === undefined ? sight.isCertain : beganCertain;
    if (isFinal || !isOutOfDate) throw error;
  }
  await sight.confirm();
  return await attempt(replication, asked, steps, sight);
}

async function attempt<T>(
  replication: Pick<Replication, "catalog">,
  asked: AskedChange,
  { repeat, act }: Steps<T>,
  sight: Sight,
): Promise<T> {
  const former = await formerAnswer(replication, asked, sight);
  const known = former && (await repeat(former));
  if (known !== undefined) return known;
  try {
    return await act(sight, former);
  } catch (error) {
    // It may have been carried out all the same, here or through another node.
    const mayBeDone = hasCode(error, "no-quorum") || hasCode(error, "precondition-failed");
    const now = mayBeDone ? await formerAnswer(replication, asked, sight) : undefined;
    const answer = now && (await repeat(now));
    if (answer === undefined) throw error;
    return answer;
  }
}

/** @throws {DepositoError} the former refusal */
async function formerAnswer(
  { catalog }: Pick<Replication, "catalog">,
  { commands, preconditions }: AskedChange,
  sight: Sight,
): Promise<Done | undefined> {
  let answer = commands?.former(catalog);
  if (answer === undefined) return undefined;
  if (!sight.isCertain) {
    await sight.confirm();
    answer = commands?.former(catalog);
  }
  if (answer?.type !== "refused") return answer;
  // Then a node's look was out of date, and it did not come to order the request again.
  if (answer.code === "precondition-failed" && isUnconditional(preconditions)) return undefined;
  throw refusalError(answer);
}

export function isUnconditional({ ifMatch, ifNoneMatch }: Preconditions): boolean {
  return ifMatch === undefined && ifNoneMatch === undefined;
}

/**
 * Orders the next command of a request.
 * @throws {DepositoError} as `Replication.propose`; `no-quorum` if the request was decided meanwhile, since the outcome of this
 *   command would never be seen.
 */
export async function order(
  replication: Pick<Replication, "catalog" | "propose">,
  command: Change,
  { hasLeft, commands, grant, preconditions, batch }: AskedChange,
  sight: Sight,
): Promise<Outcome> {
  if (command.type === "deposit" && commands?.awaitsBytes === true) {
    commands.bring(command.sha256);
    if (commands.former(replication.catalog) !== undefined) throw new DecidedElsewhere();
  }
  const id = commands?.next();
  if (id !== undefined && indexOfCommand(replication.catalog, id) !== undefined) throw new DecidedElsewhere();
  const kept = id === undefined ? {} : { keepsAnswer: true as const };
  const possible = possibleAt(readLevel(replication.catalog), command);
  const outcome = await proposeAs(grant, batch ?? replication, { ...possible, ...kept, asker: { hasLeft, id } });
  // One of a given id may have been decided long ago, and is answered as it was then.
  if (id === undefined && !isOutdated(outcome, preconditions)) sight.decided();
  if (!mayAnswer(outcome, possible)) throw new DecidedElsewhere();
  return outcome;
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
