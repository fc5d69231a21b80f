import { existsSync, realpathSync } from "node:fs";
import { dirname, join, resolve, sep } from "node:path";
import { classifyName, layoutOf } from "../../node/storage/disk/layout.ts";
import { cacheFolder, configFolder, dataFolder } from "./app-folders.ts";
import { Profiles } from "./profiles.ts";

/** What `deposito dev`, `npm start` and the menu's server keep of a cluster on this machine. */
const clusterFiles = /^(cluster\.json|secrets\.env|client\.json|n\d+(\.log)?|\d+-nodes-at-\d+|server-\d+|\.DS_Store)$/;

const nodeFolder = /^n\d+$/;

/**
 * What this program keeps on this machine: profiles and clusters with their secrets, compiled code. A cluster that is deposited in itself
 * would grow with each deposit.
 */
export class AppPaths {
  readonly #paths: readonly string[];

  constructor(environment: NodeJS.ProcessEnv) {
    const { file } = new Profiles(environment);
    const folders = [configFolder(environment), dataFolder(environment), cacheFolder(environment)];
    const stateFiles = ["silent-nodes.json", "paused-uploads"].map((name) => join(dirname(file), name));
    this.#paths = [file, ...stateFiles, ...folders].map(realPath);
  }

  /** `path` has all links resolved. */
  has(path: string): boolean {
    return this.#paths.some((appPath) => isWithin(appPath, path));
  }

  /** Whether a folder anywhere holds a node's data, or a cluster of this machine and nothing else. */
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
    return resolve(path); // there is none yet
  }
}
