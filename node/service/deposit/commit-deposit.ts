/**
 * The last stage of a deposit. Once enough copies are durable, it proposes the `deposit` command to the replicated log
 * and turns the outcome into the result. It deletes the copies if the log refuses the command or does not use them.
 */

import { DepositoError } from "../../base/errors.ts";
import type { BlobId, NodeId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { hasSameContent } from "../../catalog/model/seal.ts";
import type { FileRecord, Outcome } from "../../catalog/model/types.ts";
import { placementMembers } from "../../catalog/placement/members.ts";
import { rankAdditional } from "../../catalog/placement/rank-nodes.ts";
import { writeQuorum } from "../../catalog/placement/replica-count.ts";
import type { ProposalResult } from "../../consensus/types.ts";
import type { ServiceOptions } from "../options.ts";
import { planCountChange } from "../placement/count-change.ts";
import type { SpaceLedger } from "../placement/space-ledger.ts";
import { proposeEachAudited } from "../request/propose.ts";
import {
  buildProposal,
  type ChangeProposal,
  checkOutcome,
  DecidedElsewhereError,
  proposeChange,
} from "../request/run-change.ts";
import type { DepositResult } from "../types.ts";
import { addCopies, type CopyPlan, type DurableCopies, discardCopies } from "./copies.ts";
import type { PendingDeposit } from "./pending-deposit.ts";
import { hasReadableReplica, isReadableOnNode } from "./replica-probe.ts";

/** A deposit whose copies are durable. */
export interface StoredDeposit {
  readonly deposit: PendingDeposit;
  readonly plan: CopyPlan;
  readonly durable: DurableCopies;
}

/**
 * The result of one deposit in a batch. It is usually available at once. It is a promise if copies must first be added
 * or deleted, and a rejected promise if the deposit fails.
 */
export type DepositResponse = DepositResult | Promise<DepositResult>;

/** A stored deposit with the callback that resolves its request. */
export interface BatchedDeposit extends StoredDeposit {
  readonly respond: (response: DepositResponse) => void;
}

/**
 * Proposes the deposits of one batch and responds to each. A failing deposit does not affect the others. After
 * `no-quorum` or `upload-aborted`, a proposed command may still be applied, so its copies are kept.
 */
export async function commitDeposits(options: ServiceOptions, batch: readonly BatchedDeposit[]): Promise<void> {
  const proposed: BatchedDeposit[] = [];
  const proposals: ChangeProposal[] = [];
  for (const item of batch) {
    try {
      if (item.deposit.request.isAborted?.() === true) item.respond(abandon(options, item.durable));
      else {
        proposals.push(buildDepositProposal(options, item));
        proposed.push(item);
      }
    } catch (error) {
      item.respond(Promise.reject(error));
    }
  }
  const listeners = proposed.map(({ deposit }) => deposit.request.grant.onChange);
  const results = await proposeEachAudited(
    listeners,
    batch[0]?.deposit.request.batch ?? options.replication,
    proposals,
  );
  for (const [at, item] of proposed.entries()) {
    const { request, consistency } = item.deposit;
    try {
      item.respond(
        handleOutcome(
          options,
          item,
          checkOutcome(proposals[at] as ChangeProposal, results[at] as ProposalResult, request, consistency),
        ),
      );
    } catch (error) {
      item.respond(Promise.reject(error));
    }
  }
}

/** Commits a single deposit, as a batch of one. */
export function commitDeposit(options: ServiceOptions, stored: StoredDeposit): Promise<DepositResult> {
  return new Promise((respond, reject) => void commitDeposits(options, [{ ...stored, respond }]).catch(reject));
}

/**
 * Commits a deposit whose bytes equal those of `existing`, without storing them again. Returns undefined if the bytes
 * must be stored after all, for example because no replica is readable.
 * @throws {DepositoError} `not-enough-space`: there is no space for the requested replica count.
 */
export async function commitIdentical(
  options: ServiceOptions & { readonly ledger: SpaceLedger },
  deposit: PendingDeposit,
  existing: FileRecord,
): Promise<DepositResult | undefined> {
  const { ledger, replication } = options;
  const { grant, isAborted, reusable } = deposit.request;
  // A client's bytes are not dropped on the word of a remote. A copy of a file onto itself has no bytes to lose.
  const isReadable = reusable?.copySource?.blob.blobId === existing.blob.blobId ? hasReadableReplica : isReadableOnNode;
  if (!(await isReadable(options, existing))) return undefined;
  if (isAborted?.() === true) throw clientAborted();
  const { sha256, sizeBytes, seal } = existing.blob;
  const { ranking, release } = await ledger.runPlan(() => {
    const { copyTo, ranking } = planCountChange(options, ledger, existing, deposit.count);
    return { ranking, release: ledger.reserve({ nodes: copyTo, sizeBytes, grant }) };
  });
  try {
    const command = deposit.command({ blobId: undefined, sha256, sizeBytes, seal, copies: [], ranking });
    const outcome = await proposeChange(replication, command, deposit.request, deposit.consistency, deposit.bodySha256);
    if (outcome.type === "refused") throw refusalError(outcome);
    return outcome.type === "bytes-needed" ? undefined : resultOf(outcome);
  } finally {
    release();
  }
}

function buildDepositProposal(options: ServiceOptions, { deposit, plan, durable }: StoredDeposit): ChangeProposal {
  const { blob, copies, failed } = durable;
  const ranking = failed.length === 0 ? plan.ranking : rankAfterFailures(options, plan, durable);
  const { blobId, sizeBytes, sha256 } = blob;
  const command = deposit.command({
    blobId,
    sizeBytes,
    sha256,
    seal: deposit.seal,
    copies,
    ranking,
    renews: blobToRenew(deposit, durable),
  });
  return buildProposal(options.replication.catalog, command, deposit.request, deposit.bodySha256);
}

/** Ranks untried nodes ahead of those that just failed, for the replicas that are still missing. */
function rankAfterFailures(
  { replication }: ServiceOptions,
  { candidates, ranking }: CopyPlan,
  { copies, failed }: DurableCopies,
): readonly NodeId[] {
  const holding = copies.map(({ node }) => node);
  const untried = candidates.filter(
    (node) => !holding.includes(node) && failed.every((failure) => failure.node !== node),
  );
  return [...new Set([...rankAdditional(replication.members(), untried, holding), ...ranking])];
}

/**
 * The file's current blob, if it has the same bytes. The new copies then replace it, because they were just verified
 * while the old ones may be damaged.
 */
function blobToRenew(deposit: PendingDeposit, { blob }: DurableCopies): BlobId | undefined {
  const { isAddOnly, preconditions } = deposit.request;
  if (isAddOnly === true || preconditions.ifNoneMatch?.type === "any") return undefined;
  const stored = deposit.current()?.blob;
  return stored !== undefined && hasSameContent(stored, { ...blob, seal: deposit.seal }) ? stored.blobId : undefined;
}

function handleOutcome(options: ServiceOptions, stored: StoredDeposit, outcome: Outcome): DepositResponse {
  if (outcome.type === "refused") return handleRefusal(options, stored, outcome);
  const result = resultOf(outcome);
  return result.record.blob.blobId === stored.durable.blob.blobId
    ? result
    : handleUnusedCopies(options, stored, result);
}

/**
 * The record does not use our copies: the file kept its identical blob, or another node proposed the same request
 * first.
 */
async function handleUnusedCopies(
  options: ServiceOptions,
  { deposit, durable }: StoredDeposit,
  result: DepositResult,
): Promise<DepositResult> {
  await discardCopies(options, durable);
  // The other node may have died with the only copies. Failing makes the client retry, which restores them.
  if (deposit.request.idempotency === undefined || (await hasReadableReplica(options, result.record))) return result;
  throw new DecidedElsewhereError();
}

async function handleRefusal(
  options: ServiceOptions,
  { deposit, plan, durable }: StoredDeposit,
  refusal: Extract<Outcome, { readonly type: "refused" }>,
): Promise<DepositResult> {
  // The replica count was raised in the meantime. Nodes copy from each other, so the client need not resend the bytes.
  if (refusal.code === "too-few-copies") {
    const minCopies = writeQuorum(deposit.copyCount(deposit.current()), options.replication.members());
    const wider = withJoinedNodes(options, plan);
    const more = await addCopies(options, wider, durable, minCopies);
    if (more.copies.length > durable.copies.length)
      return await commitDeposit(options, { deposit, plan: wider, durable: more });
  }
  // `behind-fence`: garbage collection may already have deleted a copy. `expired`: the proposal is too old for the log
  // to tell whether it is a duplicate. In both cases an earlier command may refer to the copies, so they are left to
  // garbage collection. The client gets the code `not-enough-nodes` although no node is missing. The error's message
  // says that the cluster was too slow, and asks the client to retry.
  if (refusal.code !== "behind-fence" && refusal.code !== "expired") await discardCopies(options, durable);
  throw refusalError(refusal);
}

/** Adds the nodes that the plan lacks. A default count grows with each node that joins during the upload. */
function withJoinedNodes({ replication }: ServiceOptions, plan: CopyPlan): CopyPlan {
  const joined = placementMembers(replication.members()).filter(({ id }) => !plan.candidates.includes(id));
  const nodes = joined.map(({ id }) => id);
  return {
    ...plan,
    candidates: [...plan.candidates, ...nodes],
    ranking: [...new Set([...plan.ranking, ...nodes])],
    epochs: new Map([...plan.epochs, ...joined.map(({ id, membershipEpoch }) => [id, membershipEpoch] as const)]),
  };
}

async function abandon(options: ServiceOptions, durable: DurableCopies): Promise<never> {
  await discardCopies(options, durable);
  throw clientAborted();
}

/**
 * A node that was paused may find requests whose clients disconnected long ago. Those clients may have deposited
 * through other nodes since, and the older deposit must not overwrite the newer one.
 */
function clientAborted(): DepositoError {
  return new DepositoError("upload-aborted", "the client disconnected before its deposit was proposed");
}

function resultOf(outcome: Outcome): DepositResult {
  invariant(outcome.type === "deposited", () => `a deposit has the unexpected outcome ${outcome.type}`);
  return { outcome: outcome.how, record: outcome.record };
}
