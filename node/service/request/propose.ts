/**
 * The gateway from client requests to the replicated log. Every change that a client requests is proposed here, so that
 * the log can check its credentials and the audit log records it.
 */
import { asExpectedError, DepositoError } from "../../base/errors.ts";
import type { Command, FileCommand } from "../../catalog/commands/command-types.ts";
import type { Outcome } from "../../catalog/model/types.ts";
import type { ProposalRequest, ProposalResult, Replication } from "../../consensus/types.ts";
import { type ChangeListener, changesOf } from "./audit-changes.ts";
import type { BatchProposer } from "./batch-proposer.ts";
import type { Grant } from "./grant.ts";

type Proposer = Pick<Replication, "propose">;

/**
 * Proposes on behalf of a client. The log refuses the command if the grant's secret has been replaced.
 * @throws {DepositoError} as `Replication.propose`
 */
export function proposeAs(grant: Grant, target: Proposer, proposal: ProposalRequest): Promise<Outcome> {
  return proposeAudited(grant.onChange, target, { ...proposal, ...grant.fieldsFor(proposal) } as ProposalRequest);
}

/** Like `proposeAs`, for several commands that fit into one entry. Returns an outcome for each. */
export async function proposeAllAs(
  grant: Grant,
  batch: Pick<BatchProposer, "proposeBatch">,
  proposals: readonly (FileCommand & Pick<ProposalRequest, "requester">)[],
): Promise<readonly Outcome[]> {
  const { onChange } = grant;
  const results = await batch
    .proposeBatch(proposals.map((proposal) => ({ ...proposal, ...grant.fieldsFor(proposal) })))
    .catch(asExpectedError);
  const isError = results instanceof DepositoError;
  for (const [at, proposal] of proposals.entries())
    reportChanges(onChange, proposal, isError ? results : (results[at] as Outcome));
  if (isError) throw results;
  return results;
}

/** Proposes and audits a command that already carries its credentials, or an operator's command, which has none. */
export async function proposeAudited(
  onChange: ChangeListener | undefined,
  target: Proposer,
  proposal: ProposalRequest,
): Promise<Outcome> {
  const result = await target.propose(proposal).catch(asExpectedError);
  reportChanges(onChange, proposal, result);
  if (result instanceof DepositoError) throw result;
  return result;
}

/** Like `proposeAudited`, for the commands of several requests. `listeners[i]` belongs to `proposals[i]`. */
export async function proposeEachAudited(
  listeners: readonly (ChangeListener | undefined)[],
  target: Pick<Replication, "proposeAll">,
  proposals: readonly ProposalRequest[],
): Promise<readonly ProposalResult[]> {
  const results = await target.proposeAll(proposals);
  proposals.forEach((proposal, at) => reportChanges(listeners[at], proposal, results[at] as ProposalResult));
  return results;
}

/** Reports to the audit log what a command has changed, or may have changed. */
function reportChanges(onChange: ChangeListener | undefined, command: Command, result: ProposalResult): void {
  if (onChange === undefined) return;
  const isCertain = !(result instanceof DepositoError);
  // After these two errors the command may still be applied: it may have reached the leader before the timeout or
  // disconnect.
  if (!isCertain && result.code !== "no-quorum" && result.code !== "upload-aborted") return;
  for (const change of changesOf(command, isCertain ? result : undefined)) onChange(change, isCertain);
}
