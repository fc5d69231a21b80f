/**
 * Gives up the replicas that are leaving a remote. The remote may have the last good copy although the catalog lists
 * others, so a node must first prove its own (`holder/replica-proofs.ts`).
 */

import { unlessAborted } from "../../base/flow/abort.ts";
import type { BlobId } from "../../base/ids.ts";
import { mayRelease } from "../../catalog/remotes/follow-rule.ts";
import { readFileByBlob } from "../../catalog/tables/read-rows.ts";
import type { LeaderContext } from "./context.ts";

/** Makes one pass over the leaving replicas, and returns the delay before the next. */
export async function releaseLeaving(context: LeaderContext): Promise<number> {
  const { proofs, tuning, clock, signal } = context;
  const startedMs = clock.monotonicMs();
  for await (const tasks of context.tasks("leaving")) {
    const refilled = tasks.map(({ blobId }) => blobId).filter((blobId) => isRefilled(context, blobId));
    const proving = proofs.whenProvenByNode(refilled, async (blobIds) => {
      await context.propose({ type: "release-remote", remoteId: context.id, blobIds, at: clock.wallMs() });
    });
    await unlessAborted(signal, proving);
  }
  // While nodes pull the bytes back, a pass finds little to do. Keep the passes to a fifth of the time.
  return Math.min(Math.max(tuning.pollMs, 4 * (clock.monotonicMs() - startedMs)), tuning.maxRetryMs);
}

/** A proof reads a whole replica, so none is requested for a release that `decide` would refuse. */
function isRefilled({ options, clock }: LeaderContext, blobId: BlobId): boolean {
  const record = readFileByBlob(options.replication.catalog, blobId);
  return record !== undefined && mayRelease(options.replication.catalog, record, clock.wallMs());
}
