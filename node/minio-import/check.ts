/** The check before the first write, which a dry run shares with the start. */

import { existsSync } from "node:fs";
import { stat, statfs } from "node:fs/promises";
import { dirname } from "node:path";
import { shellQuote } from "../../client/display/shell-quote.ts";
import { sizeText } from "../../client/display/sizes.ts";
import { minioStamp } from "../server/directory/minio-state.ts";
import { refusal } from "../server/refusal.ts";
import type { Job } from "./job.ts";
import { totalsText } from "./progress.ts";
import { Report } from "./report.ts";
import { findRunningMinio } from "./running.ts";
import { type Scan, scanMinio } from "./scan.ts";

/** A replica's row and header, and the log that carries them. */
const overheadBytes = 1024;

export interface Checked extends Scan {
  /** By directory, from before the scan, so that whatever MinIO writes after it is noticed. */
  readonly stamps: ReadonlyMap<string, string | undefined>;
}

/**
 * Prints the report. After a finished import, only compares MinIO's content with what was imported.
 * @throws {DepositoError} `config-invalid` if the start must stop.
 */
export async function checkMinio(job: Job, { maxListed = Infinity, verify = false }): Promise<Checked> {
  const { directories, stored, isFinished, print } = job;
  const report = new Report(job.skips, print, maxListed);
  const stamps = await stampsOf(directories);
  print([`Checking MinIO's data in ${directories.join(", ")}`]);
  const scan = await scanMinio(job, isFinished ? () => undefined : report.add, verify);
  const running = findRunningMinio(directories);
  const [written] = [...(await stampsOf(directories))].find(([path, stamp]) => stamps.get(path) !== stamp) ?? [];
  if (running !== undefined) report.add(running);
  else if (written !== undefined)
    report.add({ kind: "running", subject: written, reason: "MinIO has written here just now: stop it" });
  const paths = directories.map(shellQuote).join(" ");
  if (stored.some(({ manifest }) => (manifest.minioImport?.digest ?? scan.digest) !== scan.digest)) {
    if (!isFinished)
      throw refusal(
        `MinIO's data has changed since the import began. Nothing has been served yet, so run deposito reset ${paths} and start again`,
      );
    // No advice to import again: these may be new, empty files of MinIO, and deposito may have the only copy.
    const reason = "MinIO has written since the import";
    report.add({ kind: "changes", subject: directories.join(", "), reason });
  }
  if (!isFinished) print([summaryOf(scan)]);
  const advice = report.conclude();
  // What a resumed import has stored is known only to its nodes, which refuse writes when their disks are full.
  if (stored.length === 0) await checkSpace(job, scan);
  const isPartial = !isFinished && maxListed !== Infinity;
  const more = isPartial ? `deposito import ${paths} --dry-run lists every problem` : "See docs/from-minio.md";
  if (advice !== undefined) throw refusal(`${advice}. ${more}`);
  return { ...scan, stamps };
}

function summaryOf({ settings: { buckets, users, serviceAccounts, policies }, totals }: Scan): string {
  const counts = { buckets, users, "service accounts": serviceAccounts, policies };
  const texts = Object.entries(counts).map(([name, { length }]) => `${name}: ${length}`);
  return `Found ${totalsText(totals)}; ${texts.join(", ")}`;
}

async function stampsOf(directories: readonly string[]): Promise<Checked["stamps"]> {
  return new Map(await Promise.all(directories.map(async (path) => [path, await minioStamp(path)] as const)));
}

async function checkSpace({ directories, config, print }: Job, { totals, readableBytes }: Scan): Promise<void> {
  const replicas = Math.min(config.defaultReplicas, directories.length);
  const replicaBytes = readableBytes + totals.versions * overheadBytes;
  const disks = await Promise.all(directories.map(freeSpaceOf));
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
        "much, or copy the buckets to another machine with mc mirror (docs/from-minio.md)",
    );
}

async function freeSpaceOf(path: string): Promise<{ readonly device: number; readonly freeBytes: number }> {
  if (!existsSync(path)) return await freeSpaceOf(dirname(path));
  const [{ dev }, { bavail, bsize }] = await Promise.all([stat(path), statfs(path)]);
  return { device: dev, freeBytes: bavail * bsize };
}
