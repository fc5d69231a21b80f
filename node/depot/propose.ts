/** Every change that a client requests is proposed here, so that the log checks its credentials and the audit log hears of it. */
import { hasCode } from "../base/errors.ts";
import type { Command, FileCommand, Outcome } from "../catalog/types.ts";
import type { Order, Replication } from "../consensus/types.ts";
import { type ChangeListener, changesOf } from "./applied-changes.ts";
import type { Grant } from "./grant.ts";
import type { BatchOrders } from "./many/batch-orders.ts";

type Proposer = Pick<Replication, "propose">;

/** The log refuses the command once the grant's secret was replaced. @throws {DepositoError} as `Replication.propose` */
export function proposeAs(grant: Grant, target: Proposer, order: Order): Promise<Outcome> {
  return proposeReported(grant.onChange, target, { ...order, provenBy: grant.provenBy } as Order);
}

/** The same for commands that fit into one entry: an outcome for each. */
export async function proposeAllAs(
  grant: Grant,
  batch: Pick<BatchOrders, "all">,
  orders: readonly (FileCommand & Pick<Order, "asker">)[],
): Promise<readonly Outcome[]> {
  const { onChange, provenBy } = grant;
  const outcomes = batch.all(orders.map((order) => ({ ...order, provenBy })));
  if (onChange === undefined) return await outcomes;
  return await reported(onChange, orders, outcomes);
}

/** For an operator's request, which has no grant. */
export function proposeReported(
  onChange: ChangeListener | undefined,
  target: Proposer,
  order: Order,
): Promise<Outcome> {
  const outcome = target.propose(order);
  if (onChange === undefined) return outcome;
  const outcomes = outcome.then((only) => [only]);
  return reported(onChange, [order], outcomes).then(() => outcome);
}

async function reported(
  onChange: ChangeListener,
  commands: readonly Command[],
  pending: Promise<readonly Outcome[]>,
): Promise<readonly Outcome[]> {
  const report = (outcomes: readonly Outcome[] | undefined) => {
    for (const [at, command] of commands.entries())
      for (const change of changesOf(command, outcomes?.[at])) onChange(change, outcomes !== undefined);
  };
  try {
    const outcomes = await pending;
    report(outcomes);
    return outcomes;
  } catch (error) {
    // The command may have reached the leader before its client left or its time ran out.
    if (hasCode(error, "no-quorum") || hasCode(error, "upload-aborted")) report(undefined);
    throw error;
  }
}
