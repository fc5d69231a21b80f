/** Every change that a client requests is proposed here, so that the log checks its credentials and the audit log hears of it. */
import { DepositoError } from "../base/errors.ts";
import type { Command, FileCommand, Outcome } from "../catalog/types.ts";
import type { Order, Replication, Settled } from "../consensus/types.ts";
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
  const results = await batch.all(orders.map((order) => ({ ...order, provenBy }))).catch(expected);
  const isError = results instanceof DepositoError;
  for (const [at, order] of orders.entries())
    reportChanges(onChange, order, isError ? results : (results[at] as Outcome));
  if (isError) throw results;
  return results;
}

/** For a command that has its credentials already, or an operator's, which has none. */
export async function proposeReported(
  onChange: ChangeListener | undefined,
  target: Proposer,
  order: Order,
): Promise<Outcome> {
  const result = await target.propose(order).catch(expected);
  reportChanges(onChange, order, result);
  if (result instanceof DepositoError) throw result;
  return result;
}

/** The same for the commands of several requests, with one promise: `listeners` are theirs, in the same order. */
export async function proposeEachReported(
  listeners: readonly (ChangeListener | undefined)[],
  target: Pick<Replication, "proposeAll">,
  orders: readonly Order[],
): Promise<readonly Settled[]> {
  const results = await target.proposeAll(orders);
  for (const [at, order] of orders.entries()) reportChanges(listeners[at], order, results[at] as Settled);
  return results;
}

/** Tells the audit log what a command has changed, or may have. */
function reportChanges(onChange: ChangeListener | undefined, command: Command, result: Settled): void {
  if (onChange === undefined) return;
  const isCertain = !(result instanceof DepositoError);
  // The command may have reached the leader before its client left or its time ran out.
  if (!isCertain && result.code !== "no-quorum" && result.code !== "upload-aborted") return;
  for (const change of changesOf(command, isCertain ? result : undefined)) onChange(change, isCertain);
}

/** Makes a result of an expected failure. @throws any other error: a bug */
export function expected(error: unknown): DepositoError {
  if (error instanceof DepositoError) return error;
  throw error;
}
