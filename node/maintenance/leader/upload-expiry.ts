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
 * Gives up a client's uploads in parts that are unfinished for too long by the rules of their folders. The upload itself goes
 * first: then no part comes any more, and those that are left tell that they belong to nothing, to the next leader, too.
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
