/** The download direction of `deposito sync`: makes a local folder match the files under a prefix in the cluster. */

import { statSync } from "node:fs";
import { rm, rmdir } from "node:fs/promises";
import { dirname, join, posix } from "node:path";
import { checkName } from "../../client/base/names.ts";
import { sizeText } from "../../client/display/sizes.ts";
import { requireWritable, type TargetFolder } from "../download/download-target.ts";
import { applyFsAttributes, DownloadWriter } from "../download/download-writer.ts";
import { retrieveFile } from "../download/retrieve-file.ts";
import { CommandError } from "../errors/command-error.ts";
import { attributesFromStats, attributesOfCopy, type FsAttributes } from "../fs/fs-attributes.ts";
import { invalidLocalNameError, localPath } from "../fs/local-path.ts";
import type { Session } from "../session.ts";
import { hasSameBytes, isCopyOf, localLeadMs } from "./compare-files.ts";
import type { Direction } from "./direction.ts";
import type { FileSelection, RemoteFile, SyncPair } from "./list-files.ts";
import { crossesSymlink } from "./symlinks.ts";
import type { SyncRoots } from "./sync-roots.ts";

export function downloadDirection(
  session: Session,
  { folder }: SyncRoots,
  { copyLinks, skipLinks, isExcluded, keepsNewer = false }: FileSelection & { readonly keepsNewer?: boolean },
): Direction {
  const { output } = session;
  const { texts } = output;
  /** The running downloads that must not replace an edit, by path. */
  const guarded = new Map<string, SyncPair>();
  const writer = new DownloadWriter((path, incoming) => {
    const pair = guarded.get(path);
    if (pair !== undefined && isEditedSinceListing(path, pair, incoming))
      throw new CommandError("conflict", texts.syncNewer.changed(path), texts.syncNewer.changedHint);
  });
  const target: TargetFolder = { folder, links: skipLinks ? "none" : copyLinks ? "all" : "inside", isExcluded };
  const pathOf = ({ relativePath, local }: SyncPair) => local?.path ?? join(folder, relativePath);
  const writablePath = (pair: SyncPair, { name }: RemoteFile) => {
    requireLocalName(name, pair.relativePath);
    requireWritable(target, pathOf(pair));
    return pathOf(pair);
  };
  return {
    isSource: ({ remote }) => remote !== undefined,
    nameOf: pathOf,
    sizeOf: ({ remote }) => remote?.size ?? 0,
    requiredWork: ({ local, remote }, precisionMs) => {
      if (local === undefined || remote === undefined || local.sizeBytes !== remote.size) return "bytes";
      const { modifiedMs, mode = local.mode } = attributesOfCopy(remote);
      if (!isCopyOf(local, { modifiedMs, storedMs: Date.parse(remote.updatedAt) }, precisionMs)) return "bytes";
      writer.markWritten(local.path);
      // On a disk without permissions the modes always differ, which is no reason to read the file.
      return mode === local.mode ? "nothing" : "update";
    },
    isNewerAtDestination: (pair) => localLeadMs(pair) > 0,
    needsReplicas: () => false,
    apply: async (pair, work, transfer) => {
      const { local, remote } = pair;
      if (remote === undefined) return "same";
      const path = writablePath(pair, remote);
      const attributes = attributesOfCopy(remote);
      if (work === "update") {
        await applyFsAttributes(path, { ...attributes, modifiedMs: undefined });
        return "same";
      }
      // An empty folder may occupy the file's path.
      if (local === undefined) await rmdir(path).catch(() => undefined);
      const destination = { name: remote.name, path, target, attributesOf: () => attributes, listed: remote };
      if (keepsNewer) guarded.set(path, pair);
      const retrieval = retrieveFile(session, destination, undefined, transfer, writer);
      const { size, sha256, isNew } = await retrieval.finally(() => guarded.delete(path));
      if (!isNew) return "same";
      const line = `${texts.outcomes.retrieved}  ${path}  ${sizeText(size, texts.locale)}`;
      output.result({ name: remote.name, path, size, sha256, outcome: "retrieved" }, line);
      return "copied";
    },
    predict: async (pair, work) => {
      if (pair.remote !== undefined) writablePath(pair, pair.remote);
      return work === "update" || (await hasSameBytes(pair, session.signal)) ? "same" : "copied";
    },
    // A file behind a link to a folder also exists under another path, so it must not be deleted.
    isRemovable: ({ relativePath }) => !crossesSymlink(folder, dirname(relativePath)),
    remove: async (pair) => {
      const path = pathOf(pair);
      // On a case-insensitive disk, this path may be a file that was just retrieved.
      if (writer.has(path)) return "kept";
      await rm(path);
      output.result({ path, outcome: "removed" }, `${texts.outcomes.removed}  ${path}`);
      await removeEmptyFolders(folder, dirname(pair.relativePath));
      return "removed";
    },
  };
}

/** Whether the file at `path` has changed since it was listed, or is newer than the file that would replace it. */
function isEditedSinceListing(path: string, { local, remote }: SyncPair, incoming: FsAttributes | undefined): boolean {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats === undefined) return false;
  const { modifiedMs = 0 } = attributesFromStats(stats);
  if (local !== undefined && (modifiedMs !== local.modifiedMs || stats.size !== local.sizeBytes)) return true;
  return modifiedMs > (incoming?.modifiedMs ?? attributesOfCopy(remote ?? {}).modifiedMs ?? 0);
}

/** Removes the folder at `relativePath` and its parents, stopping at the first that is not empty. */
async function removeEmptyFolders(folder: string, relativePath: string): Promise<void> {
  try {
    for (let parent = relativePath; parent !== "."; parent = dirname(parent)) await rmdir(join(folder, parent));
  } catch {
    // The folder is not empty, so neither are its parents.
  }
}

/**
 * @throws {CommandError} if the name is not a valid local path, or the next sync would list the file under a different
 * name
 */
function requireLocalName(name: string, relativePath: string): void {
  checkName(name);
  localPath(name, relativePath);
  if (posix.normalize(relativePath) !== relativePath || relativePath.startsWith("/") || relativePath.endsWith("/"))
    throw invalidLocalNameError(name);
}
