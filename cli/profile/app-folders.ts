/**
 * Locates the per-user folders in which the CLI keeps its configuration, data and cache, following the XDG and Windows
 * conventions.
 */

import { homedir } from "node:os";
import { join } from "node:path";

/** Falls back to `/` for a user without an account entry, which is what containers use as the home of such a user. */
export function homeFolder(): string {
  try {
    return homedir();
  } catch {
    return "/";
  }
}

/** The folder for profiles. */
export function configFolder(environment: NodeJS.ProcessEnv): string {
  if (process.platform === "win32" && environment["APPDATA"]) return join(environment["APPDATA"], "deposito");
  return join(environment["XDG_CONFIG_HOME"] || join(homeFolder(), ".config"), "deposito");
}

/** The folder for the user's local clusters: that of `deposito dev`, and the server started from the menu. */
export function dataFolder(environment: NodeJS.ProcessEnv): string {
  if (process.platform === "win32" && environment["LOCALAPPDATA"]) return join(environment["LOCALAPPDATA"], "deposito");
  return join(environment["XDG_DATA_HOME"] || join(homeFolder(), ".local", "share"), "deposito");
}

/** The folder for the compile cache. */
export function cacheFolder(environment: NodeJS.ProcessEnv): string {
  return join(environment["XDG_CACHE_HOME"] || join(homeFolder(), ".cache"), "deposito");
}
