import { DepositoError } from "../../base/errors.ts";
import type { BlobId } from "../../base/ids.ts";
import { readFileByBlob } from "../../catalog/tables/read-rows.ts";
import type { MaintenanceOptions } from "../options.ts";
import { sourcesOf } from "../read-sources.ts";

/**
 * Puts another holder's copy in the place of a replica that this node's disk does not show. Nothing is known of its bytes, so no loss
 * is reported, and it stays until the copy is verified and synced. Whether it was renewed.
 */
export async function replaceUnreadableReplica(
  options: Pick<MaintenanceOptions, "self" | "gossip" | "replication" | "holder" | "logger">,
  blobId: BlobId,
): Promise<boolean> {
  const { self, replication, holder, logger } = options;
  const record = readFileByBlob(replication.catalog, blobId);
  if (record === undefined) return false;
  for (const node of sourcesOf(options, record).filter((source) => source !== self)) {
    try {
      await holder.pull(node, record.blob);
      return true;
    } catch (error) {
      if (!(error instanceof DepositoError)) throw error;
      logger.info({ blob: blobId, holder: node, err: error }, "a replica could not be renewed from there");
    }
  }
  return false;
}
