import { homedir } from "node:os";
import { join } from "node:path";

// Where this program keeps what is its own.

/** A user whom the system does not know, as in many a container, has the one that such a container gives. */
export function homeFolder(): string {
  try {
    return homedir();
  } catch {
    return "/";
  }
}

/** Profiles. */
export function configFolder(environment: NodeJS.ProcessEnv): string {
  if (process.platform === "win32" && environment["APPDATA"]) return join(environment["APPDATA"], "deposito");
  return join(environment["XDG_CONFIG_HOME"] || join(homeFolder(), ".config"), "deposito");
}

/** Clusters of this person's own: `deposito dev`, and the server of the menu. */
export function dataFolder(environment: NodeJS.ProcessEnv): string {
  if (process.platform === "win32" && environment["LOCALAPPDATA"]) return join(environment["LOCALAPPDATA"], "deposito");
  return join(environment["XDG_DATA_HOME"] || join(homeFolder(), ".local", "share"), "deposito");
}

/** Compiled code. */
export function cacheFolder(environment: NodeJS.ProcessEnv): string {
  return join(environment["XDG_CACHE_HOME"] || join(homeFolder(), ".cache"), "deposito");
}
