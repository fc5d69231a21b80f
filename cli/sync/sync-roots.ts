/** Parses the two arguments of `deposito sync` into a local folder, a prefix in the cluster and a direction. */

import { isAbsolute } from "node:path";
import { CommandError } from "../errors/command-error.ts";
import { toFolderPrefix } from "../options/common-options.ts";

/** The two sides of a sync: a local folder and a prefix in the cluster. */
export interface SyncRoots {
  readonly folder: string;
  /** An empty prefix selects all files. */
  readonly prefix: string;
  /** True if the local folder is the source. */
  readonly isUpload: boolean;
}

/** @throws {CommandError} `usage` unless exactly one argument is a local path, and all files are confirmed where needed */
export function parseSyncRoots(
  from: string,
  to: string,
  flags: { readonly allFiles?: boolean; readonly delete?: boolean } = {},
): SyncRoots {
  const isUpload = isIntoCluster(from, to);
  if (isUpload === undefined)
    throw new CommandError(
      "usage",
      `exactly one of ${from} and ${to} must be a local folder, starting with ./ or /; the other names a folder in the cluster`,
      "deposito sync ./photos photos/ uploads a folder; deposito sync photos/ ./photos downloads it",
    );
  const [folder, name] = isUpload ? [from, to] : [to, from];
  if (name === "" && flags.delete === true)
    throw new CommandError(
      "usage",
      "--delete does not take an empty folder name, which is what a variable gives if it is not set",
      "name a folder such as photos/, or write / and add --all-files",
    );
  if (name === "/" && (isUpload || flags.delete === true) && flags.allFiles !== true)
    throw new CommandError(
      "usage",
      '/ is all your files, which is also what "$NAME/" gives if the variable is not set',
      "name a folder such as photos/, or add --all-files",
    );
  if (folder === "/" && !isUpload && flags.delete === true)
    throw new CommandError(
      "usage",
      '--delete would empty this machine\'s root folder, which is also what "$NAME/" gives if the variable is not set',
      "name another local folder",
    );
  return { folder, prefix: toFolderPrefix(name), isUpload };
}

/** Undefined unless exactly one side is local. Opposite another local path, `/` is all files in the cluster. */
export function isIntoCluster(from: string, to: string): boolean | undefined {
  if (isLocalPath(from) !== isLocalPath(to)) return isLocalPath(from);
  return (from === "/") === (to === "/") ? undefined : to === "/";
}

function isLocalPath(path: string): boolean {
  return isAbsolute(path) || /^\.\.?([/\\]|$)/.test(path);
}
