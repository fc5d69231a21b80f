import type { FileCommand } from "../catalog/commands/command-types.ts";
import type { Outcome } from "../catalog/model/types.ts";
import type { ProposalRequest, Replication } from "../consensus/types.ts";

/** Every node applies them, and clients wait for that. */
const maxBatchCommands = 64;

/**
 * Orders changes of different files in one entry of the log: an outcome for each, in their order.
 * @throws {DepositoError} as `Replication.propose`: none of them is known to have happened then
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

/** The same for any number of changes, a few at a time. @throws likewise */
export async function* proposeInBatches(
  cluster: Pick<Replication, "propose">,
  commands: readonly FileCommand[],
): AsyncGenerator<void, void> {
  for (let offset = 0; offset < commands.length; offset += maxBatchCommands) {
    await proposeBatch(cluster, commands.slice(offset, offset + maxBatchCommands));
    yield;
  }
}
