/**
 * Aborts multipart uploads that have stayed unfinished for longer than their folder's rules allow, and removes their
 * parts. The leader's `LifecycleScanner` calls it for each client with such a rule.
 */

import type { ClientId } from "../../base/ids.ts";
import type { FileCommand } from "../../catalog/commands/command-types.ts";
import { rulesOfClient } from "../../catalog/folders/read-folders.ts";
import { partsFolder, uploadOfPart, uploadsFolder, uploadTargetName } from "../../catalog/model/multipart-names.ts";
import { ageStartOf } from "../../catalog/model/record-updates.ts";
import type { FileRecord, WallMs } from "../../catalog/model/types.ts";
import { fileRange } from "../../catalog/tables/keys.ts";
import { listedFile } from "../../catalog/tables/listed-file.ts";
import { readClient, readFile } from "../../catalog/tables/read-rows.ts";
import type { Replication } from "../../consensus/types.ts";
import { proposeInBatches } from "../propose-batch.ts";
import { rangePages } from "./range-pages.ts";

/**
 * Removes the upload before its parts. After that no new part is accepted, and the remaining parts are recognizable as
 * orphans, even to the next leader.
 */
export async function* expireUploads(
  cluster: Pick<Replication, "catalog" | "propose">,
  { clientId, nowMs }: { readonly clientId: ClientId; readonly nowMs: WallMs },
): AsyncGenerator<void, void> {
  const isExpired = (upload: FileRecord) => {
    const { endUploadsMs = 0 } = rulesOfClient(
      cluster.catalog,
      readClient(cluster.catalog, clientId),
      uploadTargetName(upload),
    );
    return endUploadsMs > 0 && nowMs - ageStartOf(upload) >= endUploadsMs;
  };
  const isOrphanedPart = (part: FileRecord) => readFile(cluster.catalog, clientId, uploadOfPart(part)) === undefined;
  for (const [folder, shouldRemove] of [[uploadsFolder, isExpired] as const, [partsFolder, isOrphanedPart] as const])
    for await (const rows of rangePages(cluster, fileRange(clientId, folder, undefined))) {
      const expired = rows.map((row) => listedFile(clientId, row)).filter(shouldRemove);
      const removals = expired.map(({ name }) => removeCommand(clientId, name, nowMs));
      yield* proposeInBatches(cluster, removals);
      yield;
    }
}

function removeCommand(clientId: ClientId, name: FileRecord["name"], at: WallMs): FileCommand {
  return { type: "remove", clientId, name, preconditions: { ifMatch: undefined, ifNoneMatch: undefined }, at };
}
