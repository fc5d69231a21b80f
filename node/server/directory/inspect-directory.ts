/** Decides whether `deposito server` may use a directory, and finds the folders that ask for buckets. Writes nothing. */

import { type Dirent, opendirSync } from "node:fs";
import { opendir } from "node:fs/promises";
import { join, sep } from "node:path";
import { bucketNameRule } from "../../../client/base/bucket-names.ts";
import { parsePublicName } from "../../catalog/tables/publications.ts";
import { refusal } from "../refusal.ts";
import type { ServerSettings } from "../settings/server-settings.ts";
import { findsMinioFiles, hasMinioEntry, type MinioState, minioStateOf } from "./minio-state.ts";
import { requireMountedState } from "./mounted-state.ts";
import {
  explainAccessError,
  findServerDirectory,
  type ServerDirectory,
  type ServerLayout,
  serverLayout,
} from "./server-directory.ts";

export interface Inspection {
  readonly layout: ServerLayout;
  /** Undefined if the directory is blank or does not exist. */
  readonly stored: ServerDirectory | undefined;
  /** The names of the empty folders. */
  readonly bucketFolders: readonly string[];
  readonly warnings: readonly string[];
  readonly minio: MinioState;
  /** MinIO takes every folder for a bucket, so none may be removed while its files are there. */
  readonly hasMinioFiles: boolean;
}

/** Entries that file systems and desktops create. */
const systemEntry =
  /^(?:lost\+found|Thumbs\.db|desktop\.ini|System Volume Information|\$RECYCLE\.BIN|@eaDir|#recycle)$/;
/** Files that only keep a folder in version control, or describe its window. */
const placeholder = /^\.(?:gitkeep|keep|gitignore|placeholder|DS_Store)$/;
const maxNamed = 3;

/**
 * `settings` name the files that may lie in the directory without being data, and the secrets that it need not hold.
 * @throws {DepositoError} `config-invalid`
 */
export async function inspectDirectory(
  directory: string,
  { tls, node, secrets }: Partial<Pick<ServerSettings, "tls" | "node" | "secrets">> = {},
  command: "server" | "lend" | "restore" = "server",
): Promise<Inspection> {
  const layout = serverLayout(directory);
  const { root } = layout;
  const stored = findServerDirectory(root, secrets);
  if (stored?.manifest.lent !== undefined && command !== "lend")
    throw refusal(`${root} is lent to a cluster: start it with deposito lend, or give the server another directory`);
  if (stored !== undefined && stored.manifest.lent === undefined && command === "lend")
    throw refusal(`${root} holds a server's data: start it with deposito server, or lend another directory`);
  const { minio, hasMinioFiles } = await inspectPlace(layout, stored, command);
  if (minio === "unimported" && command !== "server")
    throw refusal(`${root} holds MinIO's data, which deposito server would import: ${command} another directory`);
  if (minio === "unimported") return { layout, stored, bucketFolders: [], warnings: [], minio, hasMinioFiles };
  const ownFiles = [tls?.certificate, tls?.key, node?.file];
  const bucketFolders: string[] = [];
  const foreign: string[] = [];
  for await (const entry of await entriesOf(layout)) {
    const { name } = entry;
    const path = join(root, name);
    if (name.startsWith(".") || systemEntry.test(name)) continue;
    if (ownFiles.some((file) => `${file}${sep}`.startsWith(`${path}${sep}`))) continue;
    const isEmpty = await isEmptyFolder(entry);
    if (hasMinioFiles && (isEmpty ? await hasMinioEntry(root, "buckets", name) : entry.isDirectory())) continue;
    if (!isEmpty) foreign.push(name);
    else if (command === "lend") continue;
    else if (parsePublicName(name) !== undefined) bucketFolders.push(name);
    else if (stored !== undefined) foreign.push(name);
    else throw refusal(`the empty folder ${path} cannot become a bucket: remove it, or rename it to ${bucketNameRule}`);
  }
  const names = `${foreign.sort().slice(0, maxNamed).join(", ")}${foreign.length > maxNamed ? ` and ${foreign.length - maxNamed} more` : ""}`;
  if (foreign.length > 0 && stored === undefined && command === "lend")
    throw refusal(`${root} holds other files (${names}). Nothing was changed. Lend a new or empty directory`);
  const closed = stored === undefined && foreign.find((name) => isClosed(join(root, name)));
  if (closed)
    throw refusal(
      `user ${process.geteuid?.()} cannot read ${join(root, closed)}. Nothing was changed. If it is a bucket of MinIO, ` +
        "run deposito as its owner, or let this user read it with chmod -R a+rX. Otherwise move it away",
    );
  if (foreign.length > 0 && stored === undefined)
    throw refusal(
      `${root} holds other files (${names}), which deposito would not serve. Nothing was changed. ` +
        "Start deposito on an empty directory, and copy the files into it with deposito sync or mc mirror",
    );
  // A stray file must not keep a server with data from restarting.
  const warnings = foreign.length === 0 ? [] : [`not served from ${root}: ${names}. To store files, upload them`];
  return { layout, stored, bucketFolders: bucketFolders.sort(), warnings, minio, hasMinioFiles };
}

async function inspectPlace(
  layout: ServerLayout,
  stored: ServerDirectory | undefined,
  command: string,
): Promise<Pick<Inspection, "minio" | "hasMinioFiles">> {
  try {
    // A restore fills the disk that replaces a lost one.
    if (command !== "restore") requireMountedState(layout);
    const hasMinioFiles = await findsMinioFiles(layout.root, stored?.manifest);
    return { hasMinioFiles, minio: await minioStateOf(layout.root, stored?.manifest, hasMinioFiles) };
  } catch (error) {
    throw explainAccessError(layout, error);
  }
}

async function entriesOf(layout: ServerLayout): Promise<AsyncIterable<Dirent> | readonly Dirent[]> {
  try {
    return await opendir(layout.root);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw explainAccessError(layout, error);
  }
}

function isClosed(path: string): boolean {
  try {
    opendirSync(path).closeSync();
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EACCES";
  }
}

/** Whether the entry is a folder with no files at any depth. One that cannot be read may have some. */
async function isEmptyFolder(folder: Dirent): Promise<boolean> {
  const entries = folder.isDirectory() && (await opendir(join(folder.parentPath, folder.name)).catch(() => undefined));
  if (!entries) return false;
  for await (const entry of entries)
    if (!placeholder.test(entry.name) && !systemEntry.test(entry.name) && !(await isEmptyFolder(entry))) return false;
  return true;
}
