/**
 * Decides the maintenance commands that change which nodes hold a file: `reassign-replicas` (repair) and
 * `move-replicas` (rebalancing).
 */

import type { CommandOf, Reassignment } from "../commands/command-types.ts";
import { hasFeature } from "../model/level.ts";
import type { FileRecord, Outcome } from "../model/types.ts";
import { moveHolder, reconcileHolders } from "../placement/holders.ts";
import { nodeReplicaCount } from "../placement/remote-replica.ts";
import type { Draft } from "../tables/draft.ts";
import { readCluster, readFile } from "../tables/read-rows.ts";

/** Assigns new holders to each file. File versions do not change, because clients see no difference. */
export function decideReassign(draft: Draft, { files }: CommandOf<"reassign-replicas">): Outcome {
  const cluster = readCluster(draft);
  for (const file of files) {
    const record = recordOf(draft, file);
    if (record === undefined) continue;
    const holders = reconcileHolders(record, file.ranking, cluster);
    // If the file had no holder, a node that still has the bytes would delete them as an orphaned blob.
    if (holders.length === 0 && nodeReplicaCount(record) > 0 && hasFeature(cluster.level, "keepLastHolder")) continue;
    draft.changeFile(record, { ...record, holders });
  }
  return { type: "done" };
}

/** Moves replicas between nodes, file by file. */
export function decideMoveReplicas(draft: Draft, { files }: CommandOf<"move-replicas">): Outcome {
  const cluster = readCluster(draft);
  for (const file of files) {
    const record = recordOf(draft, file);
    if (record === undefined) continue;
    const holders = moveHolder(record, file, cluster);
    if (holders !== undefined) draft.changeFile(record, { ...record, holders });
  }
  return { type: "done" };
}

/** The file's record; undefined if the file was replaced or removed after the command was proposed. */
function recordOf(
  draft: Draft,
  { clientId, name, blobId }: Pick<Reassignment, "clientId" | "name" | "blobId">,
): FileRecord | undefined {
  const record = readFile(draft, clientId, name);
  return record?.blob.blobId === blobId ? record : undefined;
}
