/** Chooses where a download is saved, and checks that no folder or file is in the way. */

import type { Stats } from "node:fs";
import { dirname, join } from "node:path";
import { shellQuote } from "../../client/display/shell-quote.ts";
import type { FileRecordJson } from "../../client/index.ts";
import { CommandError } from "../errors/command-error.ts";
import { statIfExists } from "../fs/adaptive-io.ts";
import type { DatedFile, FsAttributes } from "../fs/fs-attributes.ts";
import { localPath } from "../fs/local-path.ts";
import type { DownloadTarget } from "./download-target.ts";
import { makeFolders } from "./download-writer.ts";

/** Where to save a remote file. Without a `path`, the file is written to standard output. */
export interface Destination {
  readonly name: string;
  readonly path: string | undefined;
  /** The folder that `path` must stay inside. Default: the current folder. */
  readonly target?: DownloadTarget | undefined;
  /**
   * Returns the time and permissions to set, even if the local bytes are already up to date. By default only a
   * downloaded file gets its modification time.
   */
  readonly attributesOf?: ((file: DatedFile) => FsAttributes) | undefined;
  /** Which local files with other bytes stay: all, or those that were modified after the stored file. Default: none. */
  readonly keeps?: "all" | "newer" | undefined;
  /** The version to retrieve. Default: the current one. */
  readonly version?: number | undefined;
  /** The file's entry in a listing, which lets small files be downloaded in batches. */
  readonly listed?: (Pick<FileRecordJson, "size" | "sha256"> & DatedFile) | undefined;
}

/**
 * Chooses the local path for the file `name`. `requestedName` is what the user typed: the file's name, or a prefix of
 * it. `output` is the value of `--output`.
 * @throws {CommandError} see `localPath`
 */
export async function destinationFor(
  name: string,
  requestedName: string,
  output: string | undefined,
  isMultiple: boolean,
  copyLinks = false,
): Promise<Destination> {
  if (output === "-") return { name, path: undefined };
  const isFolder = async (path: string) => path.endsWith("/") || (await statIfExists(path))?.isDirectory() === true;
  if (output !== undefined && !isMultiple && !(await isFolder(output))) return { name, path: output, target: "named" };
  // Files under `photos/` are saved in the folder `photos`; `photos/cat.jpg` alone is saved as `cat.jpg`.
  const typed = requestedName.replace(/(?<!\/)\/+$/, "");
  const start = typed.lastIndexOf("/") + 1;
  const local = localPath(name, name.slice(start));
  const folder = join(output ?? ".", requestedName.endsWith("/") ? typed.slice(start) : "");
  const path = output === undefined ? local : join(output, local);
  return { name, path, target: { folder, links: copyLinks ? "all" : "inside" } };
}

/**
 * Creates the folder for a folder marker. S3 has no folders, so S3 tools store an empty file whose name ends with `/`.
 * Returns whether the folder is new.
 */
export async function makeFolder(path: string, { name, size }: FileRecordJson): Promise<boolean> {
  if (size > 0)
    throw new CommandError(
      "failed",
      `cannot save ${name}: its name ends with /, but it is not empty`,
      `deposito cat ${shellQuote(name)} writes its contents to standard output`,
    );
  await statCheckingParents(path);
  return (await makeFolders(path)) !== undefined;
}

/** @throws {CommandError} if `path` is a folder, or one of its parents is a file */
export async function statTargetFile(path: string): Promise<Stats | undefined> {
  const stats = await statCheckingParents(path);
  if (stats?.isDirectory() === true)
    throw new CommandError("failed", `cannot save ${path}: it is a folder`, outputHint);
  return stats;
}

async function statCheckingParents(path: string): Promise<Stats | undefined> {
  const stats = await statIfExists(path);
  if (stats !== undefined) return stats;
  for (let [child, parent] = [path, dirname(path)]; child !== parent; [child, parent] = [parent, dirname(parent)]) {
    const folder = await statIfExists(parent);
    if (folder?.isDirectory() === true) break;
    if (folder !== undefined)
      throw new CommandError("failed", `cannot save ${path}: one of its parent folders is a file`, outputHint);
  }
  return undefined;
}

const outputHint = "choose another path with --output";
