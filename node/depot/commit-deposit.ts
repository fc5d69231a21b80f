/** The last stage of a deposit: its command goes through the log, and the outcome decides what becomes of its copies. */
import { DepositoError } from "../base/errors.ts";
import type { BlobId, NodeId } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import { rankBeside } from "../catalog/placement.ts";
import { refusalError } from "../catalog/refusal-error.ts";
import { enoughCopies } from "../catalog/replica-count.ts";
import type { FileRecord, Outcome } from "../catalog/types.ts";
import type { Settled } from "../consensus/types.ts";
import { isAtHand } from "./at-hand.ts";
import { type ChangeOrder, DecidedElsewhere, order, orderOf, outcomeOf } from "./change.ts";
import { addCopies, type CopyPlan, type DurableCopies, discardCopies } from "./copies.ts";
import { planCount } from "./count-change.ts";
import type { DepotOptions } from "./options.ts";
import type { PendingDeposit } from "./pending-deposit.ts";
import { proposeEachReported } from "./propose.ts";
import type { RoomLedger } from "./room-ledger.ts";
import type { DepositAnswer } from "./types.ts";

/** A deposit whose copies are durable. */
export interface StoredDeposit {
  readonly deposit: PendingDeposit;
  readonly plan: CopyPlan;
  readonly made: DurableCopies;
}

/** A promise only where copies must be added or deleted first, or the request fails. */
export type DepositResponse = DepositAnswer | Promise<DepositAnswer>;

/** The same with the way to answer its request. */
export interface BatchedDeposit extends StoredDeposit {
  readonly respond: (response: DepositResponse) => void;
}

/**
 * Proposes the deposits of one batch, and responds to each. One that fails does not affect the others. After `no-quorum` a
 * deposit may still happen, so its copies stay.
 */
export async function commitAll(options: DepotOptions, batch: readonly BatchedDeposit[]): Promise<void> {
  const proposed: BatchedDeposit[] = [];
  const orders: ChangeOrder[] = [];
  for (const each of batch) {
    try {
      if (each.deposit.request.hasLeft?.() === true) each.respond(abandon(options, each.made));
      else {
        orders.push(orderWithCopies(options, each));
        proposed.push(each);
      }
    } catch (error) {
      each.respond(Promise.reject(error));
    }
  }
  const listeners = proposed.map(({ deposit }) => deposit.request.grant.onChange);
  const results = await proposeEachReported(listeners, batch[0]?.deposit.request.batch ?? options.replication, orders);
  for (const [at, each] of proposed.entries()) {
    const { request, sight } = each.deposit;
    try {
      each.respond(
        conclude(options, each, outcomeOf(orders[at] as ChangeOrder, results[at] as Settled, request, sight)),
      );
    } catch (error) {
      each.respond(Promise.reject(error));
    }
  }
}

/** The same for a batch of one. */
export function commit(options: DepotOptions, stored: StoredDeposit): Promise<DepositAnswer> {
  return new Promise((respond, reject) => void commitAll(options, [{ ...stored, respond }]).catch(reject));
}

/**
 * Deposits the bytes that `existing` has already, if a node can still show them; undefined if they must be stored after all.
 * @throws {DepositoError} `not-enough-space`: there is no room for as many replicas as are wanted now.
 */
export async function commitIdentical(
  options: DepotOptions & { readonly ledger: RoomLedger },
  deposit: PendingDeposit,
  existing: FileRecord,
): Promise<DepositAnswer | undefined> {
  const { ledger, replication } = options;
  const { grant, hasLeft } = deposit.request;
  if (!(await isAtHand(options, existing))) return undefined;
  if (hasLeft?.() === true) throw clientLeft();
  const { sha256, sizeBytes } = existing.blob;
  const { ranking, release } = await ledger.planned(() => {
    const { copyTo, ranking } = planCount(options, ledger, existing, deposit.count);
    return { ranking, release: ledger.hold({ nodes: copyTo, sizeBytes, grant }) };
  });
  try {
    const command = deposit.command({ blobId: undefined, sha256, sizeBytes, copies: [], ranking });
    const outcome = await order(replication, command, deposit.request, deposit.sight);
    if (outcome.type === "refused") throw refusalError(outcome);
    return outcome.type === "bytes-needed" ? undefined : answerOf(outcome);
  } finally {
    release();
  }
}

function orderWithCopies(options: DepotOptions, { deposit, plan, made }: StoredDeposit): ChangeOrder {
  const { blob, copies, failed } = made;
  const ranking = failed.length === 0 ? plan.ranking : rankAfterFailures(options, plan, made);
  const { blobId, sizeBytes, sha256 } = blob;
  const command = deposit.command({ blobId, sizeBytes, sha256, copies, ranking, renews: blobToRenew(deposit, made) });
  return orderOf(options.replication.catalog, command, deposit.request);
}

/** For copies that are still missing, untried nodes are better than one that just failed. */
function rankAfterFailures(
  { replication }: DepotOptions,
  { takers, ranking }: CopyPlan,
  { copies, failed }: DurableCopies,
): readonly NodeId[] {
  const holding = copies.map(({ node }) => node);
  const untried = takers.filter((node) => !holding.includes(node) && failed.every((failure) => failure.node !== node));
  return [...new Set([...rankBeside(replication.members(), untried, holding), ...ranking])];
}

/** The file's blob if it has the same bytes: the new copies were just verified, while the stored ones may be damaged. */
function blobToRenew(deposit: PendingDeposit, { blob }: DurableCopies): BlobId | undefined {
  if (deposit.request.preconditions.ifNoneMatch?.type === "any") return undefined;
  const stored = deposit.current()?.blob;
  return stored?.sha256 === blob.sha256 && stored.sizeBytes === blob.sizeBytes ? stored.blobId : undefined;
}

function conclude(options: DepotOptions, stored: StoredDeposit, outcome: Outcome): DepositResponse {
  if (outcome.type === "refused") return afterRefusal(options, stored, outcome);
  const answer = answerOf(outcome);
  return answer.record.blob.blobId === stored.made.blob.blobId ? answer : afterUnusedCopies(options, stored, answer);
}

/** The file keeps its identical bytes, or another node has proposed the same request first. */
async function afterUnusedCopies(
  options: DepotOptions,
  { deposit, made }: StoredDeposit,
  answer: DepositAnswer,
): Promise<DepositAnswer> {
  await discardCopies(options, made);
  // That node may have died with the only copies, which a retry restores.
  if (deposit.request.commands === undefined || (await isAtHand(options, answer.record))) return answer;
  throw new DecidedElsewhere();
}

async function afterRefusal(
  options: DepotOptions,
  { deposit, plan, made }: StoredDeposit,
  refusal: Extract<Outcome, { readonly type: "refused" }>,
): Promise<DepositAnswer> {
  // The file's count was raised meanwhile. Nodes copy from each other, so the client need not send the bytes again.
  if (refusal.code === "too-few-copies") {
    const enough = enoughCopies(deposit.copyCount(deposit.current()), options.replication.members());
    const more = await addCopies(options, plan, made, enough);
    if (more.copies.length > made.copies.length) return await commit(options, { deposit, plan, made: more });
  }
  // After these two an older command may have named the copies, so they are left to the garbage collection.
  if (refusal.code !== "behind-fence" && refusal.code !== "expired") await discardCopies(options, made);
  throw refusalError(refusal);
}

async function abandon(options: DepotOptions, made: DurableCopies): Promise<never> {
  await discardCopies(options, made);
  throw clientLeft();
}

/**
 * After a pause a node finds requests whose clients left long ago. They may have deposited through other nodes since, and an
 * older deposit must not replace that.
 */
function clientLeft(): DepositoError {
  return new DepositoError("upload-aborted", "the client went away before its deposit was proposed");
}

function answerOf(outcome: Outcome): DepositAnswer {
  invariant(outcome.type === "deposited", () => `a deposit was answered with ${outcome.type}`);
  return { outcome: outcome.how, record: outcome.record };
}
