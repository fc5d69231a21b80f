/**
 * The import, which `deposito server` runs before its ordinary start:
 *
 *   check.ts ─► nodes.ts ─► root key, buckets ─► versions ─► rules, users ─► manifest: finished
 *   no writes                settings/           objects/    settings/
 *
 * Every step is idempotent, so after a crash all of them simply run again. MinIO's files are only read.
 */

import { existsSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { hasCode } from "../base/errors.ts";
import { unlessAborted } from "../base/flow/abort.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import { findServerDirectory, type ServerDirectory } from "../server/directory/server-directory.ts";
import { updateManifest } from "../server/directory/write-directory.ts";
import { refusal } from "../server/refusal.ts";
import type { ProcessControl } from "../server/run-process.ts";
import type { ServerSettings } from "../server/settings/server-settings.ts";
import { type Checked, checkChanges, checkMinio, type Stamps, stampsOf } from "./check.ts";
import { Digest } from "./digest.ts";
import { forEachObject, sizeOf } from "./for-each-object.ts";
import type { StoredObject } from "./format/types.ts";
import { type Job, openJob } from "./job.ts";
import { Nodes } from "./nodes.ts";
import { type ImportContext, importObject } from "./objects/import-object.ts";
import type { ProblemKind } from "./problems.ts";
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
    if (job.isFinished) return await markFinished(job, await checkChanges(job));
    const checked = await checkMinio(job, { maxListed: listedAtStart });
    await copy(job, checked, logger, control.die);
    const imported = { ...job, stored: job.directories.flatMap((path) => findServerDirectory(path) ?? []) };
    await markFinished(imported, checked.stamps);
    // MinIO may have run during the copy, which the check could not see.
    if (!isDeepStrictEqual(await stampsOf(job.directories), checked.stamps)) await checkChanges(imported);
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
  const hasObjects = isCopied(job);
  await using nodes = new Nodes(job, logger, die);
  const service = await nodes.start(digest);
  const { grant } = await nodes.until(() => service.ensureRootKey(job.settings.rootKey));
  await nodes.until(() => createBuckets({ service, grant }, settings));
  if (!hasObjects) {
    await copyObjects(job, checked, nodes, { service, grant });
    // Stored, because versions begin to expire in the next step, and would then look as if they were left out.
    const minioImport = { isFinished: false, digest, copiedWithout: [...job.skips] };
    for (const path of job.directories) await updateManifest(path, (manifest) => ({ ...manifest, minioImport }));
  }
  job.print(["Importing the users and the buckets' rules"]);
  // Hashing the secrets of many users takes a minute, which a stop must not wait for.
  await nodes.until(() => unlessAborted(nodes.signal, applySettings({ service, grant }, settings)));
  job.print(["Finished the import. MinIO's files are unchanged"]);
}

/** Whether an earlier attempt has stored all versions, and left out no kind that this one is asked to keep. */
function isCopied({ directories, stored, skips }: Job): boolean {
  const isComplete = ({ layout, manifest }: ServerDirectory) =>
    existsSync(layout.data) && manifest.minioImport?.copiedWithout?.every((kind) => skips.has(kind as ProblemKind));
  return stored.filter(isComplete).length === directories.length;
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
async function markFinished({ stored }: Job, stamps: Stamps): Promise<void> {
  for (const { root } of stored.map(({ layout }) => layout))
    await updateManifest(root, ({ minioImport, ...manifest }) => ({
      ...manifest,
      minioImport: minioImport && { ...minioImport, isFinished: true, stamp: stamps.get(root) },
    }));
}
