/**
 * Recognizes deposito's own files on this machine (profiles, local clusters, the compile cache), so that folder uploads
 * skip them. They contain secrets, and a cluster deposited into itself would grow with each deposit.
 */

import { existsSync, realpathSync } from "node:fs";
import { dirname, join, resolve, sep } from "node:path";
import { classifyName, layoutOf } from "../../node/storage/disk/layout.ts";
import { cacheFolder, configFolder, dataFolder } from "./app-folders.ts";
import { Profiles } from "./profiles.ts";

/** Matches the files that `deposito dev`, `npm start` and the menu's server create for a local cluster. */
const clusterFiles = /^(cluster\.json|secrets\.env|client\.json|n\d+(\.log)?|\d+-nodes-at-\d+|server-\d+|\.DS_Store)$/;

const nodeFolder = /^n\d+$/;

/** The current user's profile files, and deposito's configuration, data and cache folders. */
export class AppPaths {
  readonly #paths: readonly string[];

  constructor(environment: NodeJS.ProcessEnv) {
    const { file } = new Profiles(environment);
    const folders = [configFolder(environment), dataFolder(environment), cacheFolder(environment)];
    const stateFiles = ["silent-nodes.json", "paused-uploads"].map((name) => join(dirname(file), name));
    this.#paths = [file, ...stateFiles, ...folders].map(realPath);
  }

  /** Whether `path` is at or below one of these paths. Its symbolic links must already be resolved. */
  has(path: string): boolean {
    return this.#paths.some((appPath) => isWithin(appPath, path));
  }

  /** Whether a folder, wherever it is, is a node's data directory or contains only a local cluster. */
  static isClusterFolder(folder: string, names: readonly string[]): boolean {
    if (names.includes("secrets.env") && names.some((name) => nodeFolder.test(name)))
      return names.every((name) => clusterFiles.test(name));
    return names.some((name) => classifyName(name).type === "generation") && existsSync(layoutOf(folder).hardState);
  }
}

export function isWithin(folder: string, path: string): boolean {
  return path === folder || path.startsWith(folder.endsWith(sep) ? folder : folder + sep);
}

function realPath(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return resolve(path); // the path does not exist yet
  }
}
