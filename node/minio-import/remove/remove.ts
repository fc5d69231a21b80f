/** `deposito import DIR --remove-minio`: decides whether MinIO's files may be deleted, beside the running server. */

import { existsSync, realpathSync } from "node:fs";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { hasBareBuckets, minioFolder, minioStamp } from "../../server/directory/minio-state.ts";
import { type LocalServer, readServerDirectory, serverLayout } from "../../server/directory/server-directory.ts";
import { expandDirectories } from "../../server/disks/ellipsis.ts";
import { healthcheck } from "../../server/healthcheck.ts";
import { findLocalServers } from "../../server/local-servers.ts";
import { refusal } from "../../server/refusal.ts";
import type { ServerSettings } from "../../server/settings/server-settings.ts";
import { openJob } from "../job.ts";
import { findRunningMinio } from "../running.ts";
import { compareMinio, type RunningServer } from "./compare.ts";
import { beginRemoval, findMinioDisks, finishRemoval, interruptedRemoval } from "./minio-files.ts";

export interface RemoveOptions {
  readonly isDryRun: boolean;
  readonly acceptsLoss: boolean;
  readonly connect: (server: LocalServer) => RunningServer;
  /** Throws unless the user accepts the loss. */
  readonly confirm: (loss: string) => Promise<void>;
  readonly print: (lines: readonly string[]) => void;
}

const filesPerProgressLine = 10_000;

/** Returns whether MinIO's files are gone, or in a dry run would be. @throws {DepositoError} `config-invalid` */
export async function removeMinio(settings: ServerSettings, options: RemoveOptions): Promise<boolean> {
  const { print } = options;
  const named = expandDirectories(settings.directories);
  // The command may name a dead disk, as the server's does.
  const served = named.filter((directory) => existsSync(serverLayout(directory).manifest));
  const directories = served.length === 0 ? named : served;
  const local = await findServer(directories);
  for (const path of named)
    if (!directories.includes(path)) print([`The server does not use ${path}, so it stays as it is.`]);
  const disks = await findMinioDisks(directories);
  if (disks.length === 0) {
    print([`There is no disk of MinIO in ${directories.join(", ")}. Nothing was deleted.`]);
    return true;
  }
  const server = options.connect(local);
  const stampsOf = async () => (await Promise.all(disks.map(minioStamp))).join();
  const stamps = await stampsOf();
  const requireSafe = async () => {
    const { files } = await server.client.cluster();
    if (!files.isExact) throw stopped("the server is still counting its files", "Try again in a minute");
    if (files.short > (files.colocated ?? 0)) throw stopped("some files lack replicas", "See deposito status --files");
    if (findRunningMinio(disks) !== undefined || (await stampsOf()) !== stamps)
      throw stopped("MinIO runs on these directories, or did during the comparison", "Stop it, and try again");
  };
  await requireSafe();

  const interrupted = interruptedRemoval(disks);
  if (interrupted !== undefined) print(["An earlier removal was interrupted after its comparison."]);
  const what = `MinIO's files in ${disks.join(", ")}`;
  // Asked first, because the comparison would go stale while the question waits.
  const loss = `This ${interrupted === undefined ? "compares and deletes" : "deletes"} ${what}. MinIO cannot start on them again.`;
  if (!options.isDryRun) await options.confirm(loss);
  const buckets = interrupted ?? (await compare(settings, server, disks, options));
  // The comparison may have taken hours.
  await findServer(directories);
  await requireSafe();
  if (options.isDryRun) {
    print([`Without --dry-run, this deletes ${what}: ${[minioFolder, ...buckets].join(", ")}`]);
    return true;
  }
  if (interrupted === undefined) await beginRemoval(disks, buckets);
  let count = 0;
  const isComplete = await finishRemoval(disks, buckets, {
    onKept: (path) => print([`${path} stays: it holds other files, or is a symbolic link or a mount point`]),
    onDeleted: () => {
      if (++count % filesPerProgressLine === 0) print([`Deleting MinIO's files: ${count.toLocaleString("en")}`]);
    },
  });
  print([`Deleted ${count.toLocaleString("en")} ${count === 1 ? "file" : "files"} of MinIO.`]);
  // A stale disk may have a deleted bucket, and one that has lost its format was not read at all.
  const leftOver: string[] = [];
  for (const directory of directories) if (await hasBareBuckets(directory)) leftOver.push(directory);
  for (const path of leftOver)
    print([
      `${path} still has objects of MinIO, which were neither imported nor compared. Delete their folders yourself`,
    ]);
  return isComplete && leftOver.length === 0;
}

/** Returns the buckets, if they may be deleted. */
async function compare(
  settings: ServerSettings,
  server: RunningServer,
  disks: readonly string[],
  { acceptsLoss, print }: RemoveOptions,
): Promise<readonly string[]> {
  using job = await openJob(settings, { print, stop: new AbortController().signal });
  const { buckets, differences } = await compareMinio(job, server, disks);
  if (differences === 0 || acceptsLoss) return buckets;
  throw stopped(
    "what is listed above exists only in MinIO's directories",
    "Copy what you need, and then give up the rest with --accept-data-loss",
  );
}

/** A copy of a directory names the same address and node, so only the process that holds its lock proves the link. */
async function findServer(directories: readonly string[]): Promise<LocalServer> {
  const running = findLocalServers();
  const paths = directories.map((directory) => realpathSync(readServerDirectory(directory).layout.root));
  const servers = paths.map((path) => {
    const server = running.find(({ layout }) => layout.root === path);
    // It need not be this user's: in the image, only root can delete MinIO's files, and the server has dropped root.
    if (server !== undefined) return server;
    throw stopped(
      `found no running server on ${path}`,
      "Start it, and run this command beside it, as its user or root",
    );
  });
  const first = servers[0] as LocalServer;
  const all = running.filter(({ apiUrl }) => apiUrl === first.apiUrl).map(({ layout }) => layout.root);
  if (all.toSorted().join("\0") !== paths.toSorted().join("\0"))
    throw stopped(
      "the server has other directories",
      `Name exactly these: ${all.toSorted().map(shellQuote).join(" ")}`,
    );
  if (!servers.some(({ manifest }) => manifest.minioImport?.isFinished))
    throw stopped("this server has not finished an import from MinIO", "See its log");
  await healthcheck(first.layout.root);
  return first;
}

function stopped(cause: string, nextStep: string): Error {
  return refusal(`${cause}. Nothing was deleted. ${nextStep}`);
}
