import { isAbsolute } from "node:path";
import { CommandError } from "../errors/command-error.ts";

/** The two ends of a sync: a folder here, and what begins with a prefix in the cluster. */
export interface SyncRoots {
  readonly folder: string;
  /** Empty: all files. */
  readonly prefix: string;
  /** From here into the cluster. */
  readonly isUpload: boolean;
}

/** @throws {CommandError} `usage` unless one of both is here */
export function parseSyncRoots(from: string, to: string): SyncRoots {
  const isUpload = isLocalPath(from);
  if (isUpload === isLocalPath(to))
    throw new CommandError(
      "usage",
      `of ${from} and ${to} one must be a folder here, written with ./ or / before it, and the other one in the cluster`,
      "deposito sync ./photos photos/ brings a folder into the cluster, deposito sync photos/ ./photos back",
    );
  const [folder, name] = isUpload ? [from, to] : [to, from];
  return { folder, prefix: name === "" || name.endsWith("/") ? name : `${name}/`, isUpload };
}

export function isLocalPath(path: string): boolean {
  return isAbsolute(path) || /^\.\.?([/\\]|$)/.test(path);
}
