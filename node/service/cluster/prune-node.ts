/** An operator's request to delete the blobs that a restore has set aside on one node (`storage/set-aside.ts`). */

import { asExpectedError, DepositoError } from "../../base/errors.ts";
import type { NodeId } from "../../base/ids.ts";
import type { ReplicaMaintenance } from "../../maintenance/replica-maintenance.ts";
import type { BlobTally } from "../../storage/set-aside.ts";
import type { ServiceOptions } from "../options.ts";

/**
 * Returns what was set aside. The node deletes it in the background.
 * @throws {DepositoError} `node-not-found`, `node-unreachable`; `node-busy` until the node has counted the blobs
 */
export async function pruneNode(
  { self, replication, peers }: Pick<ServiceOptions, "self" | "replication" | "peers">,
  localReplicas: Pick<ReplicaMaintenance, "prune">,
  node: NodeId,
  isDryRun: boolean,
): Promise<BlobTally> {
  if (!replication.members().some(({ id }) => id === node))
    throw new DepositoError(
      "node-not-found",
      `there is no node ${node} in the cluster: deposito status lists the nodes`,
    );
  const askPeer = () =>
    peers.prune(node, isDryRun).catch((error: unknown) => {
      const cause = asExpectedError(error);
      const advice = "start it with the current release, and repeat the command";
      throw new DepositoError("node-unreachable", `node ${node} was not pruned (${cause.message}): ${advice}`, {
        cause,
      });
    });
  const tally = await (node === self ? localReplicas.prune(isDryRun) : askPeer());
  if (tally !== undefined) return tally;
  throw new DepositoError(
    "node-busy",
    `node ${node} is still counting what the restore has set aside: repeat the command when deposito status --jobs shows its garbage-collection as idle`,
  );
}
