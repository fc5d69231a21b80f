import { rm, rmdir } from "node:fs/promises";
import { dirname, join, posix } from "node:path";
import { checkName } from "../../client/names.ts";
import { requireWritable, type TargetFolder } from "../download-target.ts";
import { sizeText } from "../format.ts";
import { localPath, unplaceable } from "../local-name.ts";
import { LocalPlaces, setOwnFacts } from "../local-places.ts";
import { factsOfSource, type OwnFacts } from "../own-facts.ts";
import { retrieveFile } from "../retrieve-file.ts";
import type { Session } from "../session.ts";
import type { Direction } from "./direction.ts";
import { hasLinkOnTheWay } from "./links.ts";
import { hasSameBytes, isCopyOf } from "./same-file.ts";
import type { Choice, RemoteFile, SyncPair } from "./side-files.ts";
import type { Sides } from "./sides.ts";

/** From the cluster into a folder here. */
export function downward(session: Session, { folder }: Sides, { copyLinks, skipLinks, isExcluded }: Choice): Direction {
  const { output } = session;
  const { texts } = output;
  const places = new LocalPlaces();
  const target: TargetFolder = { folder, links: skipLinks ? "none" : copyLinks ? "all" : "inside", isExcluded };
  const pathOf = ({ place, local }: SyncPair) => local?.path ?? join(folder, place);
  const writablePath = (pair: SyncPair, { name }: RemoteFile) => {
    refuseUnplaceable(name, pair.place);
    requireWritable(target, pathOf(pair));
    return pathOf(pair);
  };
  return {
    isSource: ({ remote }) => remote !== undefined,
    nameOf: pathOf,
    sizeOf: ({ remote }) => remote?.size ?? 0,
    needOf: ({ local, remote }, stepMs) => {
      if (local === undefined || remote === undefined || local.sizeBytes !== remote.size) return "bytes";
      const { modifiedMs, mode = local.mode } = factsIn(remote);
      if (!isCopyOf(local, { modifiedMs, storedMs: Date.parse(remote.updatedAt) }, stepMs)) return "bytes";
      places.keep(local.path);
      // Disks without permissions differ in them for ever, which is no reason to read the file.
      return mode === local.mode ? "nothing" : "update";
    },
    bring: async (pair, need, transfer) => {
      const { local, remote } = pair;
      if (remote === undefined) return "same";
      const path = writablePath(pair, remote);
      const like = factsIn(remote);
      if (need === "update") {
        await setOwnFacts(path, { ...like, modifiedMs: undefined });
        return "same";
      }
      // An empty folder is no file, and may be in the way of one.
      if (local === undefined) await rmdir(path).catch(() => undefined);
      const destination = { name: remote.name, path, target, likeOf: () => like, listed: remote };
      const { size, sha256, isNew } = await retrieveFile(session, destination, undefined, transfer, places);
      if (!isNew) return "same";
      const words = `${texts.outcomes.retrieved}  ${path}  ${sizeText(size, texts.locale)}`;
      output.result({ name: remote.name, path, size, sha256, outcome: "retrieved" }, words);
      return "copied";
    },
    predict: async (pair, need) => {
      if (pair.remote !== undefined) writablePath(pair, pair.remote);
      return need === "update" || (await hasSameBytes(pair, session.signal)) ? "same" : "copied";
    },
    // What a link to a folder leads to is also elsewhere.
    isRemovable: ({ place }) => !hasLinkOnTheWay(folder, dirname(place)),
    remove: async (pair) => {
      const path = pathOf(pair);
      // Where a disk takes `A` for `a`, this is a file that has just been retrieved.
      if (places.has(path)) return "kept";
      await rm(path);
      output.result({ path, outcome: "removed" }, `${texts.outcomes.removed}  ${path}`);
      await removeEmptyFolders(folder, dirname(pair.place));
      return "removed";
    },
  };
}

/** Removes the folder at `place` and those above it, as far as they are empty. */
async function removeEmptyFolders(folder: string, place: string): Promise<void> {
  try {
    for (let above = place; above !== "."; above = dirname(above)) await rmdir(join(folder, above));
  } catch {
    // It holds something else, and so do those above it.
  }
}

function factsIn(file: RemoteFile): OwnFacts {
  return factsOfSource({ ...file, sourceModifiedAt: file.sourceModifiedAt ?? file.modifiedAt ?? file.updatedAt });
}

/** @throws {CommandError} for a name that no file here can have, or that would be another one's in the next round */
function refuseUnplaceable(name: string, place: string): void {
  checkName(name);
  localPath(name, place);
  if (posix.normalize(place) !== place || place.startsWith("/") || place.endsWith("/")) throw unplaceable(name);
}
