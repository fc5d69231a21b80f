/** What a command needs on directories of `deposito server`, and how root prepares them for its user. */

import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { moveBucketFolders } from "../directory/bucket-folders.ts";
import { type Inspection, inspectDirectory } from "../directory/inspect-directory.ts";
import { serverLayout } from "../directory/server-directory.ts";
import { expandDirectories } from "../disks/ellipsis.ts";
import type { ServerSettings } from "../settings/server-settings.ts";
import { dropRoot, type Job } from "./drop-root.ts";
import { giveFolder, hasNoLinks, isEmpty, nearestVisible } from "./node-folder.ts";
import { asUser, isImageRoot, testAs, type User } from "./users.ts";

interface Start extends Partial<Pick<ServerSettings, "tls" | "node">>, Pick<Job, "isDryRun"> {
  readonly command?: "server" | "lend" | "restore";
  /** Set if the command is going to refuse directories that are all blank. */
  readonly needsData?: boolean;
}

/** `dropRoot` for `deposito server` and `lend`. Returns the settings with its warnings. */
export async function dropRootForServer(
  settings: ServerSettings,
  directories: readonly string[],
  { command = "server", needsData = settings.isExisting && settings.join === undefined, isDryRun = false }: Start = {},
): Promise<ServerSettings> {
  if (!isImageRoot()) return settings;
  const { tls, node, s3, api, peer } = settings;
  // The certificate may be in root's home, where the user would not look.
  if (tls !== undefined) process.env["MINIO_CERTS_DIR"] ||= dirname(tls.certificate);
  const job = directoryJob(directories, [tls?.certificate, tls?.key, node.file], { tls, node, command, needsData });
  const warnings = await dropRoot({ ...job, isDryRun, ports: [s3.port, api.port, peer?.port] });
  return { ...settings, warnings: [...settings.warnings, ...warnings] };
}

/** Reads as the user that `deposito server` would become. Returns the warnings about that choice. */
export async function readAsServer(settings: ServerSettings): Promise<readonly string[]> {
  const directories = expandDirectories(settings.directories);
  return (await dropRootForServer({ ...settings, warnings: [] }, directories, { isDryRun: true })).warnings;
}

export function directoryJob(directories: readonly string[], files: Job["files"], start: Start): Job {
  const layouts = directories.map(serverLayout);
  return {
    folders: layouts.map(({ state }) => state),
    files,
    // MinIO gives all its files the modes that its umask allows, so one file stands for all.
    firstFiles: layouts.flatMap(({ root }) => [`${nearestVisible(root)}/.`, join(root, ".minio.sys/format.json")]),
    async prepare(user) {
      for (const inspection of await preparable(directories, start, user)) await prepare(inspection, user);
    },
  };
}

/**
 * Leaves out each directory in which a new `.deposito` would mislead `disks/`, to which that folder means "use this
 * disk".
 * @throws {DepositoError} if the first start is going to refuse a directory
 */
async function preparable(directories: readonly string[], start: Start, user: User): Promise<readonly Inspection[]> {
  const results = await Promise.allSettled(directories.map((path) => inspectDirectory(path, start, start.command)));
  const all = results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
  const members = all.flatMap(({ stored }) => stored?.manifest ?? []);
  // The mount point of a disk that is missing must stay as it is.
  const known = new Set(members.flatMap(({ disks }) => disks.map(({ path }) => path)));
  if (members.length > 0) return all.filter(({ layout }) => existsSync(layout.state) || !known.has(layout.root));
  const failure = results.find((result) => result.status === "rejected");
  // On NFS, the user may have rights that root lacks.
  if (failure !== undefined && directories.every((path) => testAs(user, "-w", path))) return [];
  if (failure !== undefined) throw failure.reason;
  // The first directory with that folder founds the cluster, and that must be the one that was restored.
  const restored = all.findIndex(({ layout }) => existsSync(layout.state) && !isEmpty(layout.state));
  if (restored >= 0) return all.slice(restored);
  return start.needsData === true ? [] : all;
}

async function prepare({ layout, bucketFolders, hasMinioFiles }: Inspection, user: User): Promise<void> {
  giveFolder(layout.state, user);
  if (hasMinioFiles || bucketFolders.length === 0) return;
  if (hasNoLinks(layout.state) && testAs(user, "-w", nearestVisible(layout.state)))
    await moveBucketFolders(layout, bucketFolders, (work) => asUser(user, work));
}
