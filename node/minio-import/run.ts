/**
 * The import, which `deposito server` runs before its ordinary start:
 *
 *   check.ts ─► nodes.ts ─► root key, buckets ─► versions ─► rules, users ─► manifest: finished
 *   no writes                settings/           objects/    settings/
 *
 * Every step is idempotent, so after a crash all of them simply run again. MinIO's files are only read.
 */

import { hasCode } from "../base/errors.ts";
import { unlessAborted } from "../base/flow/abort.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import { minioStamp } from "../server/directory/minio-state.ts";
import { findServerDirectory } from "../server/directory/server-directory.ts";
import { updateManifest } from "../server/directory/write-directory.ts";
import { refusal } from "../server/refusal.ts";
import type { ProcessControl } from "../server/run-process.ts";
import type { ServerSettings } from "../server/settings/server-settings.ts";
import { type Checked, checkMinio } from "./check.ts";
import { Digest } from "./digest.ts";
import { forEachObject, sizeOf } from "./for-each-object.ts";
import type { StoredObject } from "./format/types.ts";
import { type Job, openJob } from "./job.ts";
import { Nodes } from "./nodes.ts";
import { type ImportContext, importObject } from "./objects/import-object.ts";
import { listedAtStart, Report } from "./report.ts";
import { applySettings, createBuckets } from "./settings/settings.ts";
import { openWaitingPorts } from "./waiting-ports.ts";

/**
 * Resolves when the directories may be served, or `stop` has aborted.
 * @throws {DepositoError} if they may not.
 */
export async function importMinio(settings: ServerSettings, logger: Logger, control: ProcessControl): Promise<void> {
  // With `--json`, standard output has only JSON.
  const print: Job["print"] =
    settings.output === "json" ? (lines) => lines.forEach((line) => logger.warn(line)) : control.print;
  try {
    using job = await openJob(settings, { print, stop: control.stop });
    await using _ports = await openWaitingPorts(job, logger, control.die);
    const checked = await checkMinio(job, { maxListed: listedAtStart });
    if (!job.isFinished) await copy(job, checked, logger, control.die);
    await markFinished(job, checked);
    for (const [path, stamp] of job.isFinished ? [] : checked.stamps) {
      if ((await minioStamp(path)) === stamp) continue;
      // MinIO has run during the copy, which the check could not see.
      const stored = job.directories.flatMap((each) => findServerDirectory(each) ?? []);
      await checkMinio({ ...job, stored, isFinished: true }, { maxListed: listedAtStart });
      break;
    }
  } catch (error) {
    if (control.stop.aborted) return print(["Stopped. The next start goes on from here"]);
    if (!hasCode(error, "not-enough-space")) throw error;
    throw refusal(`the import has run out of space (${error.message}). Free some and start again: it resumes`, error);
  }
}

async function copy(job: Job, checked: Checked, logger: Logger, die: ProcessControl["die"]): Promise<void> {
  const { settings, digest } = checked;
  job.progress.begin("Importing", checked.totals);
  job.print([
    job.stored.length === 0 ? "Importing MinIO's data" : "Importing MinIO's data: resuming the earlier attempt",
  ]);
  await using nodes = new Nodes(job, logger, die);
  const service = await nodes.start(digest);
  const { grant } = await nodes.until(() => service.ensureRootKey(job.settings.rootKey));
  await nodes.until(() => createBuckets({ service, grant }, settings));
  // Stored, because versions begin to expire in the next step, and would then look as if they were left out.
  if (!job.stored.some(({ manifest }) => manifest.minioImport?.hasObjects)) {
    await copyObjects(job, checked, nodes, { service, grant });
    const minioImport = { isFinished: false, hasObjects: true, digest };
    await updateManifest(job.directories[0] as string, (manifest) => ({ ...manifest, minioImport }));
  }
  job.print(["Importing the users and the buckets' rules"]);
  // Hashing the secrets of many users takes a minute, which a stop must not wait for.
  await nodes.until(() => unlessAborted(nodes.signal, applySettings({ service, grant }, settings)));
  job.print(["Finished the import. MinIO's files are unchanged"]);
}

async function copyObjects(
  job: Job,
  { volume, settings, digest: checkedDigest }: Checked,
  nodes: Nodes,
  store: Pick<ImportContext, "service" | "grant">,
): Promise<void> {
  const report = new Report(job.skips, job.print, listedAtStart);
  const [{ limits }, { done }] = [job.config, job.progress];
  const context = { ...store, skips: job.skips, limits, report: report.add, signal: nodes.signal };
  const digest = await Digest.ofSettings(volume);
  const copyObject = async (object: StoredObject): Promise<void> => {
    digest.add(object);
    const counted = { versions: 0, bytes: 0 };
    const count = (versions: number, bytes: number): void => {
      [done.versions, done.bytes] = [done.versions + versions, done.bytes + bytes];
      [counted.versions, counted.bytes] = [counted.versions + versions, counted.bytes + bytes];
    };
    await nodes.until(() => {
      // A repeated attempt counts everything again.
      count(-counted.versions, -counted.bytes);
      return importObject({ ...context, onBytes: (bytes) => count(0, bytes), onVersion: () => count(1, 0) }, object);
    });
    count(object.versions.length - counted.versions, sizeOf(object) - counted.bytes);
  };
  for (const { name } of settings.buckets) await forEachObject(volume.objects(name, report.add), copyObject);
  const advice = report.conclude();
  if (advice !== undefined) throw refusal(`${advice}. The next start resumes the import`);
  if (String(digest) !== checkedDigest)
    throw refusal("MinIO's files have changed during the import, which is unfinished. Stop MinIO, and start again");
}

/** Accepted changes get a new stamp, but not a new digest: the removal of MinIO's files must still find them. */
async function markFinished({ directories, stored, isFinished }: Job, { digest, stamps }: Checked): Promise<void> {
  // A server that has its data starts also while one of its disks cannot be read.
  for (const path of isFinished ? stored.map(({ layout }) => layout.root) : directories)
    await updateManifest(path, (manifest) => ({
      ...manifest,
      minioImport: { digest, ...manifest.minioImport, isFinished: true, stamp: stamps.get(path) },
    }));
}
