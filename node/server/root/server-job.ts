/** What a command needs on directories of `deposito server`, and how root prepares them for its user. */

import { existsSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { moveBucketFolders } from "../directory/bucket-folders.ts";
import { type Inspection, inspectDirectory } from "../directory/inspect-directory.ts";
import { findsMinioFiles, minioBucketName, minioFolder } from "../directory/minio-state.ts";
import { giveMountNote } from "../directory/mounted-state.ts";
import { serverLayout } from "../directory/server-directory.ts";
import { expandDirectories } from "../disks/ellipsis.ts";
import type { Importer } from "../import-minio.ts";
import type { ServerSettings } from "../settings/server-settings.ts";
import { dropRoot, type Job } from "./drop-root.ts";
import { giveFolder, hasNoLinks, isEmpty, nearestVisible } from "./node-folder.ts";
import { asUser, isImageRoot, runAs, testAs, type User } from "./users.ts";

interface Start extends Partial<Pick<ServerSettings, "tls" | "node" | "peerList">>, Pick<Job, "isDryRun"> {
  readonly command?: "server" | "lend" | "restore";
  /** Only `server` has one. The other commands refuse MinIO's directories. */
  readonly importer?: Importer | undefined;
  /** Set if the command is going to refuse directories that are all blank. */
  readonly needsData?: boolean;
}

const searchTimeoutMs = 10_000;

/** `dropRoot` for `deposito server` and `lend`. Returns the settings with its warnings. */
export async function dropRootForServer(
  settings: ServerSettings,
  directories: readonly string[],
  {
    command = "server",
    needsData = settings.isExisting && (settings.join ?? settings.peerList) === undefined,
    isDryRun = false,
    importer,
  }: Start = {},
): Promise<ServerSettings> {
  if (!isImageRoot()) return settings;
  const { tls, node, s3, api, peer, peerList } = settings;
  // The certificate may be in root's home, where the user would not look.
  if (tls !== undefined) process.env["MINIO_CERTS_DIR"] ||= dirname(tls.certificate);
  const job = directoryJob(directories, [tls?.certificate, tls?.key, node.file], {
    tls,
    node,
    peerList,
    command,
    needsData,
    importer,
  });
  const warnings = await dropRoot({ ...job, isDryRun, ports: [s3.port, api.port, peer?.port] });
  return { ...settings, warnings: [...settings.warnings, ...warnings] };
}

/** Reads as the user that `deposito server` would become. Returns the warnings about that choice. */
export async function readAsServer(settings: ServerSettings, importer: Importer): Promise<readonly string[]> {
  const directories = expandDirectories(settings.directories);
  return (await dropRootForServer({ ...settings, warnings: [] }, directories, { isDryRun: true, importer })).warnings;
}

export function directoryJob(directories: readonly string[], files: Job["files"], start: Start): Job {
  const layouts = directories.map(serverLayout);
  return {
    folders: layouts.map(({ state }) => state),
    files,
    async firstFiles(user) {
      const closed = await Promise.all(layouts.map(({ root }) => closedMinioFiles(root, user)));
      return [...layouts.map(({ root }) => `${nearestVisible(root)}/.`), ...closed.flat()];
    },
    async prepare(user) {
      for (const inspection of await preparable(directories, start, user)) await prepare(inspection, user);
    },
  };
}

/**
 * The first of MinIO's files or folders that the user cannot read, if there is one. Their modes differ if MinIO's umask
 * or user has changed. No port is open yet, so the search is cut short; the import then names any file that it missed.
 */
async function closedMinioFiles(root: string, user: User): Promise<readonly string[]> {
  // If root cannot read the directory either, the start says why.
  const names = await findsMinioFiles(root, undefined)
    .then((has) => (has ? readdir(root) : []))
    .catch(() => []);
  const folders = names.filter((name) => name === minioFolder || minioBucketName.test(name)).sort();
  if (folders.length === 0) return [];
  const isClosed =
    "-type d ( ! -readable -o ! -executable ) -o -type f ( -name xl.meta -o -name part.* -o -name format.json ) ! -readable";
  const search = [...folders.map((name) => join(root, name)), "(", ...isClosed.split(" "), ")", "-print0", "-quit"];
  const [path = ""] = runAs(user, ["/usr/bin/find", ...search], searchTimeoutMs).stdout?.split("\0") ?? [];
  // A folder is of use only if it can also be entered.
  return path === "" ? [] : [path, `${path}/.`];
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
  // The mount point of a disk that is missing must stay as it is, unless a list of peers lets it be replaced.
  const known = new Set(members.flatMap(({ disks }) => disks.map(({ path }) => path)));
  const isReplaced = (root: string) => start.peerList !== undefined && existsSync(root);
  if (members.length > 0)
    return all.filter(({ layout }) => existsSync(layout.state) || !known.has(layout.root) || isReplaced(layout.root));
  // The import decides whether it can do without a disk.
  const isImport = all.some(({ minio }) => minio === "unimported");
  const checks = isImport
    ? await Promise.allSettled([start.importer?.requireImportable(directories, start.peerList)])
    : results;
  const failure = checks.find((result) => result.status === "rejected");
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
  if (hasNoLinks(layout.root)) giveMountNote(layout, user);
  if (hasMinioFiles || bucketFolders.length === 0) return;
  if (hasNoLinks(layout.state) && testAs(user, "-w", nearestVisible(layout.state)))
    await moveBucketFolders(layout, bucketFolders, (work) => asUser(user, work));
}
