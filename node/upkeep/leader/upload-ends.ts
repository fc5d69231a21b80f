import type { ClientId } from "../../base/ids.ts";
import { agesFrom } from "../../catalog/file-changes.ts";
import { rulesOfClient } from "../../catalog/folders/lookup.ts";
import { fileRange } from "../../catalog/keys.ts";
import { listedFile } from "../../catalog/listed-file.ts";
import { readClient, readFile } from "../../catalog/tables.ts";
import type { FileCommand, FileRecord, WallMs } from "../../catalog/types.ts";
import { intendedName, partsFolder, uploadOfPart, uploadsFolder } from "../../catalog/unfinished-uploads.ts";
import type { Replication } from "../../consensus/types.ts";
import { proposeInSteps } from "../together.ts";
import { rangePages } from "./range-pages.ts";

/**
 * Gives up a client's uploads in parts that are unfinished for too long by the rules of their folders. The upload itself goes
 * first: then no part comes any more, and those that are left tell that they belong to nothing, to the next leader, too.
 */
export async function* endUploads(
  group: Pick<Replication, "catalog" | "propose">,
  { clientId, nowMs }: { readonly clientId: ClientId; readonly nowMs: WallMs },
): AsyncGenerator<void, void> {
  const isOver = (upload: FileRecord) => {
    const { endUploadsMs = 0 } = rulesOfClient(
      group.catalog,
      readClient(group.catalog, clientId),
      intendedName(upload),
    );
    return endUploadsMs > 0 && nowMs - agesFrom(upload) >= endUploadsMs;
  };
  const isLeft = (part: FileRecord) => readFile(group.catalog, clientId, uploadOfPart(part)) === undefined;
  for (const [folder, isToEnd] of [[uploadsFolder, isOver] as const, [partsFolder, isLeft] as const])
    for await (const rows of rangePages(group, fileRange(clientId, folder, undefined))) {
      const ending = rows.map((row) => listedFile(clientId, row)).filter(isToEnd);
      const removals = ending.map(({ name }) => removal(clientId, name, nowMs));
      yield* proposeInSteps(group, removals);
      yield;
    }
}

function removal(clientId: ClientId, name: FileRecord["name"], at: WallMs): FileCommand {
  return { type: "remove", clientId, name, preconditions: { ifMatch: undefined, ifNoneMatch: undefined }, at };
}
