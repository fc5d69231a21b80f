/** Proposes commands for many files as batched log entries. The leader's lifecycle and expiry jobs use it. */

import type { FileCommand } from "../catalog/commands/command-types.ts";
import type { Outcome } from "../catalog/model/types.ts";
import type { ProposalRequest, Replication } from "../consensus/types.ts";

/** Kept small: every node applies a batch in one step, and clients wait meanwhile. */
const maxBatchCommands = 64;

/**
 * Proposes commands for distinct files as one log entry, and returns their outcomes in order.
 * @throws {DepositoError} as `Replication.propose`; it is then unknown whether the commands took effect
 */
export async function proposeBatch(
  cluster: Pick<Replication, "propose">,
  commands: readonly FileCommand[],
  requester?: ProposalRequest["requester"],
): Promise<readonly Outcome[]> {
  if (commands.length === 0) return [];
  const outcome = await cluster.propose({ type: "batch", commands, requester });
  return outcome.type === "batch" ? outcome.results.map((result) => result.outcome) : commands.map(() => outcome);
}

/** Proposes any number of commands, and yields after each batch. @throws {DepositoError} as `proposeBatch` */
export async function* proposeInBatches(
  cluster: Pick<Replication, "propose">,
  commands: readonly FileCommand[],
): AsyncGenerator<void, void> {
  for (let offset = 0; offset < commands.length; offset += maxBatchCommands) {
    await proposeBatch(cluster, commands.slice(offset, offset + maxBatchCommands));
    yield;
  }
}
