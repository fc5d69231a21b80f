/** Completes a restored cluster's take-over of a remote. */

import type { ClusterId } from "../../base/ids.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import type { RemoteRecord } from "../../catalog/model/remote-types.ts";
import type { MaintenanceOptions } from "../options.ts";

/**
 * The `takeOverFrom` of a take-over that is complete: the id of no cluster. With the cluster's own id, any cluster that
 * is restored from one of its backup files would take the remote from it.
 */
export const noPreviousOwner = "00000000-0000-4000-8000-000000000000" as ClusterId;

/**
 * Claims the remote, and then gives up the right to replace its previous owner. If an operator hands the remote back,
 * the two clusters would otherwise take it in turns, and delete each other's objects. Does nothing in other clusters.
 * @throws {DepositoError} as `requireOwner` and `propose` do
 */
export async function completeTakeOver(
  { replication, remotes }: Pick<MaintenanceOptions, "replication" | "remotes">,
  record: RemoteRecord,
  signal: AbortSignal,
): Promise<void> {
  const { id: remoteId, changedBy: seen, takeOverFrom } = record;
  if (takeOverFrom === undefined || takeOverFrom === noPreviousOwner) return;
  await (await remotes.open(record)).requireOwner(signal);
  const outcome = await replication.propose({ type: "set-remote", remoteId, seen, takeOverFrom: noPreviousOwner });
  if (outcome.type === "refused") throw refusalError(outcome);
}
