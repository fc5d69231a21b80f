/**
 * What a deposit does when a chosen node is late (`peers/peer-delays.ts`): a spare node takes its place. The deposit
 * gets as many copies as it would have got, spread as widely. If no spare allows that, it waits.
 *
 * A copy that the late node makes anyway is left to garbage collection. Deleting it could destroy a replica that the
 * log has assigned to that node in the meantime.
 */

import { DepositoError } from "../../base/errors.ts";
import type { NodeId } from "../../base/ids.ts";
import { rankAdditional } from "../../catalog/placement/rank-nodes.ts";
import type { ServiceOptions } from "../options.ts";

/** The nodes that a deposit has chosen. */
export interface NodeChoice {
  /** Live nodes with enough space, best first. Those after the first `count` are spares. */
  readonly candidates: readonly NodeId[];
  /** How many copies are wanted. */
  readonly count: number;
  /** If true, the deposit waits for a late node even where a spare could take its place. */
  readonly keepsNodes?: boolean | undefined;
}

/** The highest `PeerDelays.lateness` among the chosen nodes. 0 means that none of them is being avoided. */
export function latenessOf({ delays }: ServiceOptions, { candidates, count }: NodeChoice): number {
  return candidates.reduce((max, node, rank) => (rank < count ? Math.max(max, delays.lateness(node)) : max), 0);
}

/**
 * The node that can take the place of `late`, if any. `holding` lists the nodes that make a copy, and `failed` those
 * that could not. Neither kind can be the spare.
 */
export function spareFor(
  { replication, delays }: ServiceOptions,
  plan: NodeChoice,
  late: NodeId,
  { holding, failed = [] }: { readonly holding: readonly NodeId[]; readonly failed?: readonly NodeId[] },
): NodeId | undefined {
  if (plan.keepsNodes === true) return undefined;
  const members = replication.members();
  const others = holding.filter((node) => node !== late);
  const isFree = (node: NodeId) => node !== late && !others.includes(node) && !failed.includes(node);
  const isReady = (node: NodeId) =>
    delays.lateness(node) <= delays.lateness(late) && members.some(({ id, away }) => id === node && !away);
  // The late node comes last, so it ranks first only if it alone adds a machine or a zone.
  const [best] = rankAdditional(members, [...plan.candidates.filter(isFree).filter(isReady), late], others);
  return best === late ? undefined : best;
}

export interface RepeatableCall<Result> {
  readonly node: NodeId;
  /** Makes the call, and calls `onLate` if it is late. */
  readonly call: (node: NodeId, onLate?: () => void) => Promise<Result>;
  readonly findSpare: () => NodeId | undefined;
  /** If both calls succeed, disposes of the result that came second. */
  readonly discard?: (result: Result) => Promise<void>;
}

/**
 * Calls `node`, and also a spare once `node` is late. Resolves with the first success.
 * @throws {DepositoError} the error of `node`, if no call succeeds.
 */
export async function repeatIfLate<Result>(
  { onFatal }: Pick<ServiceOptions, "onFatal">,
  { node, call, findSpare, discard }: RepeatableCall<Result>,
): Promise<Result> {
  const winner = Promise.withResolvers<Result>();
  let isWon = false;
  const run = async (target: NodeId, onLate?: () => void): Promise<void> => {
    const result = await call(target, onLate);
    if (isWon) return await discard?.(result);
    isWon = true;
    winner.resolve(result);
  };
  /** Reports an unexpected error as fatal. Throwing would lose it, because the caller may have its result already. */
  const reportBug = (error: unknown): void => void (error instanceof DepositoError || onFatal(error));
  let repeated: Promise<void> | undefined;
  const repeat = (): void => {
    const spare = findSpare();
    if (spare !== undefined) repeated = run(spare).catch(reportBug);
  };
  run(node, repeat).catch(async (error: unknown) => {
    await repeated;
    if (isWon) reportBug(error);
    else winner.reject(error);
  });
  return await winner.promise;
}
