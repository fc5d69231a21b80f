/**
 * Decides as whom a command that opens a node's folder runs, if the image has started it as root. A folder that is in
 * use keeps its owner, so that it never holds the files of two users. If the operator has asked for root, root stays
 * without a warning, except in a folder that is a user's.
 *
 *   the folder        the user can do the job        the user cannot
 *   is new            becomes the image's user       stays root, with a warning
 *   is a user's       becomes that user              is refused, before any write
 *   is root's                        stays root, with a warning
 */

import { existsSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import type { NodeConfig } from "../../config/config.ts";
import { listenAddress } from "../../config/port-settings.ts";
import { refusal } from "../refusal.ts";
import { canBecome } from "./become-user.ts";
import { becomeUserWithSecrets } from "./keep-secrets.ts";
import { findOwnership, giveFolder, nearestVisible } from "./node-folder.ts";
import { imageUser, isImageRoot, readAs, testAs, type User, userText } from "./users.ts";

/** What a command needs. */
export interface Job {
  /** The absolute paths of the nodes' folders. */
  readonly folders: readonly string[];
  /** The files that it reads. */
  readonly files: readonly (string | undefined)[];
  /** What it also reads if the folders are new. Of a tree, it need name only one file that the user cannot read. */
  readonly firstFiles?: (user: User) => Promise<readonly string[]>;
  readonly ports?: readonly (number | undefined)[];
  /** Root's last work, once the user is chosen. */
  readonly prepare?: (user: User) => void | Promise<void>;
  /** Prepares nothing, and only reads as the user. */
  readonly isDryRun?: boolean;
}

/**
 * Starts the command again as the chosen user, in the same process. Returns only if the user stays, with any warnings.
 * @throws {DepositoError} `config-invalid`
 */
export async function dropRoot(job: Job): Promise<readonly string[]> {
  if (!isImageRoot()) return [];
  const image = imageUser();
  const ownership = findOwnership(job.folders, image);
  if (ownership?.user.uid === 0) {
    if (image === undefined) return [];
    const fix = `stop it, and run chown -R ${userText(image)} ${shellQuote(ownership.path)}`;
    return [`this node runs as root, because the data in ${ownership.path} belongs to root. To change that, ${fix}`];
  }
  const user = ownership?.user ?? image;
  if (user === undefined) return [];
  const firstFiles = ownership === undefined ? await job.firstFiles?.(user) : undefined;
  const obstacle = findObstacle(user, [...job.files, ...(firstFiles ?? [])], job.ports);
  if (obstacle !== undefined && ownership === undefined)
    return [`this node runs as root, and its data will belong to root, because ${obstacle.cause}`];
  if (obstacle !== undefined)
    throw refusal(
      `the data in ${ownership?.path} belongs to user ${userText(user)}, and ${obstacle.cause}. Nothing was changed. ${obstacle.fix}`,
    );
  if (job.isDryRun === true) {
    readAs(user);
    return [];
  }
  await job.prepare?.(user);
  becomeUserWithSecrets(user);
  // Until a new program starts, the kernel hides this process's files from the health check (`PR_SET_DUMPABLE`).
  process.execve?.(process.execPath, [process.execPath, ...process.execArgv, ...process.argv.slice(1)], process.env);
  return [];
}

/** The job of `deposito serve`. */
export function configuredJob(self: NodeConfig, files: Job["files"]): Job {
  return {
    folders: [self.dataDir],
    files,
    firstFiles: async () => [`${nearestVisible(dirname(self.dataDir))}/.`],
    ports: [self.api, self.s3, self.peer].map((port) => port && listenAddress(port).port),
    prepare: (user) => giveFolder(self.dataDir, user),
  };
}

function findObstacle(
  user: User,
  files: Job["files"],
  ports: Job["ports"] = [],
): { readonly cause: string; readonly fix: string } | undefined {
  const name = userText(user);
  if (!canBecome(user))
    return {
      cause: "this container may not change its user",
      fix: `Add this line to the service in the compose file: user: "${name}" (in Kubernetes, runAsUser: ${user.uid})`,
    };
  const file = files.find((path) => path !== undefined && existsSync(path) && !testAs(user, "-r", path));
  if (file !== undefined)
    return {
      cause: `user ${name} cannot read ${file}`,
      fix: `Run chown ${name} on the mounted file, and let that user enter its folder`,
    };
  const firstPort = firstUnprivilegedPort();
  const port = ports.find((each) => each !== undefined && each < firstPort);
  if (port === undefined) return undefined;
  return { cause: `only root may listen on port ${port}`, fix: `Choose a port from ${firstPort}` };
}

/** Docker sets this to 0, except in the host's network. */
function firstUnprivilegedPort(): number {
  const setting = "/proc/sys/net/ipv4/ip_unprivileged_port_start";
  return existsSync(setting) ? Number(readFileSync(setting, "utf8")) : 1024;
}
