/** Checks that a cluster that was restored from an older backup deletes nothing of the files that it does not know. */

import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { presentNodes } from "../../../node/catalog/placement/holders.ts";
import { assertCheck } from "../checkers/violation.ts";
import type { World } from "../world.ts";

/**
 * Notes the intact replicas of those files in `newest` that are not in `restored`, and returns a check that they all still
 * exist. Call it before the restored nodes start.
 */
export function watchNewerCopies(
  world: World,
  newest: readonly FileRecord[],
  restored: readonly FileRecord[],
): () => void {
  const known = new Set(restored.map(({ blob }) => blob.blobId));
  const copies = newest
    .filter(({ blob }) => !known.has(blob.blobId))
    .flatMap(({ name, blob: { blobId }, holders }) => presentNodes(holders).map((id) => ({ id, name, blobId })))
    .filter(({ id, blobId }) => world.checks.copies.holdersOf(blobId).includes(id));
  world.coverage.count("copies newer than a restored backup", copies.length);
  return () => {
    for (const { id, name, blobId } of copies)
      assertCheck("NewerFilesStay", world.node(id).hasIntactCopy(blobId), () => {
        return `${id} has deleted ${name}, blob ${blobId}, which the restored backup does not know`;
      });
  };
}
