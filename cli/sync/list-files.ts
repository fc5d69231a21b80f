/**
 * Lists both sides of a `deposito sync`: the files in the local folder, and the files under the prefix in the cluster.
 */

import { stat } from "node:fs/promises";
import type { FileRecordJson } from "../../client/index.ts";
import type { PartialMark } from "../../client/wire.ts";
import type { ReportedLinks } from "../download/download-target.ts";
import { CommandError } from "../errors/command-error.ts";
import { searchOptionsFor } from "../fs/local-files.ts";
import { type IsExcluded, requireStat, type TreeFile, walkFolder } from "../fs/walk-folder.ts";
import type { Session } from "../session.ts";
import type { Pair } from "./pairs.ts";
import type { SyncRoots } from "./sync-roots.ts";

/**
 * The record of a remote file without its placement, which a sync does not need and which would take most of the
 * memory.
 */
export interface RemoteFile extends Omit<FileRecordJson, "placement"> {
  /** The name without the prefix. */
  readonly relativePath: string;
}

export type SyncPair = Pair<TreeFile, RemoteFile>;

export interface FileSelection {
  readonly isExcluded: IsExcluded;
  readonly copyLinks: boolean;
  readonly skipLinks: boolean;
  readonly dryRun: boolean;
}

/**
 * Lists the local folder and reports unreadable entries. A download target need not exist yet.
 * @throws {CommandError} `usage` if the path is a file
 */
export async function listLocalFiles(
  session: Session,
  { folder, isUpload }: SyncRoots,
  selection: FileSelection,
  links: ReportedLinks,
): Promise<TreeFile[]> {
  const exists = isUpload || (await stat(folder).catch(() => undefined)) !== undefined;
  if (!exists) return [];
  if (!(await requireStat(folder)).isDirectory())
    throw new CommandError("usage", `${folder} is a file`, "use deposito put or deposito get for single files");
  const search = { ...searchOptionsFor(session, selection), ...selection, signal: session.signal };
  return await Array.fromAsync(
    walkFolder(folder, {
      ...search,
      onSkipped: (error) => session.fail(error),
      onLinkSkipped: (path) => links.add(path),
    }),
  );
}

/** Lists the files under the prefix, except excluded files and the empty folder markers of S3 tools. */
export async function listRemoteFiles(
  session: Session,
  { prefix }: SyncRoots,
  selection: FileSelection,
): Promise<{ readonly files: RemoteFile[]; readonly mark: PartialMark }> {
  const files: RemoteFile[] = [];
  let mark: PartialMark = {};
  const records = session.client().list({ prefix, signal: session.signal, onPartial: (ofPage) => (mark = ofPage) });
  for await (const { placement: _, ...record } of records) {
    const relativePath = record.name.slice(prefix.length);
    const isFolderMarker = record.size === 0 && (relativePath === "" || relativePath.endsWith("/"));
    if (!isFolderMarker && !selection.isExcluded(relativePath)) files.push({ ...record, relativePath });
  }
  return { files, mark };
}
