/** The check before the first write, which a dry run shares with the start. */

import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { shellQuote } from "../../client/display/shell-quote.ts";
import { sizeText } from "../../client/display/sizes.ts";
import { hasCode } from "../base/errors.ts";
import { minioStamp } from "../server/directory/minio-state.ts";
import { serverLayout } from "../server/directory/server-directory.ts";
import { refusal } from "../server/refusal.ts";
import { memoryForDisks } from "../server/settings/memory-limit.ts";
import { systemFiles } from "../storage/system/system-files.ts";
import type { Job } from "./job.ts";
import { totalsText } from "./progress.ts";
import { Report } from "./report.ts";
import { findRunningMinio } from "./running.ts";
import { type Scan, scanMinio } from "./scan.ts";

/** A replica's row and header, and the log that carries them. */
const overheadBytes = 1024;
const manual = "See docs/reference/from-minio.md";

/** By directory, from before a scan, so that whatever MinIO writes after it is noticed. */
export type Stamps = ReadonlyMap<string, string | undefined>;

export interface Checked extends Scan {
  readonly stamps: Stamps;
}

/** Prints the report. @throws {DepositoError} `config-invalid` if the start must stop. */
export async function checkMinio(job: Job, { maxListed = Infinity, verify = false }): Promise<Checked> {
  const report = new Report(job.skips, job.print, maxListed);
  const [scan, stamps] = await whileWatching(job, report, () => scanMinio(job, report.add, verify));
  const paths = job.sources.map(shellQuote).join(" ");
  if (hasChanged(job, scan))
    throw refusal(
      `MinIO's data has changed since the import began. Nothing has been served yet, so run deposito reset ${paths} and start again`,
    );
  warnOfDirectories(job, scan, report);
  job.print([summaryOf(scan)]);
  const advice = report.conclude();
  // What a resumed import has stored is known only to its nodes, which refuse writes when their disks are full.
  if (job.stored.length === 0) await checkSpace(job, scan);
  if (job.sources.length > 1) job.print([memoryText(job.sources.length)]);
  const more = maxListed === Infinity ? manual : `deposito import ${paths} --dry-run lists every problem`;
  if (advice !== undefined) throw refusal(`${advice}. ${more}`);
  return { ...scan, stamps };
}

/** Compares MinIO's content with what was imported. @throws {DepositoError} `config-invalid` if the start must stop. */
export async function checkChanges(job: Job): Promise<Stamps> {
  const report = new Report(job.skips, job.print, Infinity);
  const [reason, stamps] = await whileWatching(job, report, () =>
    scanMinio(job, () => undefined).then(
      (scan) => (hasChanged(job, scan) ? "MinIO has written since the import" : undefined),
      // The store no longer needs MinIO's files, so their state must not lock it for good.
      (error: unknown) =>
        hasCode(error, "config-invalid")
          ? `MinIO may have written since the import, and its files cannot be compared: ${error.message}`
          : Promise.reject(error),
    ),
  );
  if (reason !== undefined) report.add({ kind: "changes", subject: job.directories.join(", "), reason });
  const advice = report.conclude();
  // No advice to import again: these may be new, empty files of MinIO, and deposito may have the only copy.
  if (advice !== undefined) throw refusal(`${advice}. ${manual}`);
  return stamps;
}

function hasChanged({ stored }: Job, { digest }: Scan): boolean {
  return stored.some(({ manifest }) => (manifest.minioImport?.digest ?? digest) !== digest);
}

/** Reports a MinIO that runs during the scan. */
async function whileWatching<T>(job: Job, report: Report, scan: () => Promise<T>): Promise<readonly [T, Stamps]> {
  const { directories } = job;
  const stamps = await stampsOf(directories);
  job.print([`Checking MinIO's data in ${directories.join(", ")}`]);
  const result = await scan();
  const running = findRunningMinio(directories);
  const [written] = [...(await stampsOf(directories))].find(([path, stamp]) => stamps.get(path) !== stamp) ?? [];
  if (running !== undefined) report.add(running);
  else if (written !== undefined)
    report.add({ kind: "running", subject: written, reason: "MinIO has written here just now: stop it" });
  return [result, stamps];
}

function summaryOf({ settings: { buckets, users, serviceAccounts, policies }, totals }: Scan): string {
  const counts = { buckets, users, "service accounts": serviceAccounts, policies };
  const texts = Object.entries(counts).map(([name, { length }]) => `${name}: ${length}`);
  return `Found ${totalsText(totals)}; ${texts.join(", ")}`;
}

/** MinIO serves all its disks from one process, so a container's limit that suited it may be too low. */
function memoryText(disks: number): string {
  const { leastMebibytes, ampleMebibytes } = memoryForDisks(disks);
  return `Memory needed for ${disks} disks: at least ${leastMebibytes} MiB, and ${ampleMebibytes} MiB for full speed. See docs/reference/server.md#memory`;
}

function warnOfDirectories({ sources, directories }: Job, { volume }: Scan, report: Report): void {
  for (const subject of sources)
    if (!directories.includes(subject))
      report.add({ kind: "warning", subject, reason: "deposito cannot use it, and runs without it" });
    else if (!volume.disks.includes(subject)) {
      const reason = "it becomes a disk of deposito. If it is only the mount point of a dead disk, leave it out";
      report.add({ kind: "warning", subject, reason });
    }
}

export async function stampsOf(directories: readonly string[]): Promise<Stamps> {
  return new Map(await Promise.all(directories.map(async (path) => [path, await minioStamp(path)] as const)));
}

async function checkSpace({ directories, config, print }: Job, { totals, readableBytes }: Scan): Promise<void> {
  const replicas = Math.min(config.defaultReplicas, directories.length);
  const replicaBytes = readableBytes + totals.versions * overheadBytes;
  const states = directories.map((path) => serverLayout(path).state);
  const disks = await Promise.all(states.map(freeSpaceOf));
  let [usable, free] = [0, 0];
  for (const sharing of Map.groupBy(disks, ({ device }) => device).values()) {
    const bytes = Math.max(0, (sharing[0]?.freeBytes ?? 0) - config.limits.minFreeBytes);
    free += bytes;
    // A disk holds at most one replica of each version, however large it is.
    usable += Math.min(bytes, replicaBytes * sharing.length);
  }
  const [needed, available] = [sizeText(replicas * replicaBytes, "en"), sizeText(free, "en")];
  print([
    `Space needed beside MinIO's files: ${needed} for ${replicas === 1 ? "1 replica" : `${replicas} replicas`}; free: ${available}`,
  ]);
  if (usable < replicas * replicaBytes)
    throw refusal(
      `the import lacks ${sizeText(replicas * replicaBytes - usable, "en")} of space. Nothing was changed. Free that ` +
        `much, or mount another disk at ${states.length > 1 ? "each of " : ""}${states.join(", ")}, where the copy goes. ` +
        "Or copy the buckets to another machine with mc mirror (docs/reference/from-minio.md)",
    );
}

function freeSpaceOf(path: string): ReturnType<typeof systemFiles.space> {
  return existsSync(path) ? systemFiles.space(path) : freeSpaceOf(dirname(path));
}
