/** Reads all of MinIO's metadata and writes nothing: finds the problems, the totals, and a digest of the content. */

import { systemClock } from "../base/clock.ts";
import { encryptionKeysOf } from "../config/encryption-key.ts";
import { replacementRootUser } from "../server/settings/root-key.ts";
import { Digest } from "./digest.ts";
import { systemBucket } from "./format/disks.ts";
import type { StoredObject, StoredVersion, Volume } from "./format/types.ts";
import { openVolume } from "./format/volume.ts";
import type { Job } from "./job.ts";
import { checkObject, problemOf } from "./objects/check-object.ts";
import { replicaProblem } from "./objects/replica.ts";
import { type ReportProblem, UnreadableError } from "./problems.ts";
import type { Totals } from "./progress.ts";
import { withoutMinimumSizes } from "./settings/lifecycle-differences.ts";
import { readSettings, type Settings } from "./settings/settings.ts";

/** After this long, MinIO deletes an unfinished upload. */
const uploadLifetimeMs = 86_400_000;

export interface Scan {
  readonly volume: Volume;
  readonly settings: Settings;
  readonly totals: Totals;
  /** The size of the versions that can be read. */
  readonly readableBytes: number;
  readonly digest: string;
}

/** With `verify`, also reads every byte. @throws {DepositoError} if the format is refused, or the job is stopped. */
export async function scanMinio(job: Job, report: ReportProblem, verify = false): Promise<Scan> {
  const totals = job.progress.begin("Checking");
  let readableBytes = 0;
  const volume = await openVolume(job.sources, report, encryptionKeysOf(job.config)[0]);
  const digest = await Digest.ofSettings(volume);
  const settings = await readSettings(volume, report, {
    rootUser: job.settings.rootKey?.id ?? replacementRootUser,
    webhookVariables: job.settings.webhookVariables,
  });
  await reportUploads(volume, report);
  const [withHistory, withCompression, replicas] = [new Set<string>(), new Set<string>(), new Set<string>()];
  for (const { name } of settings.buckets)
    for await (const object of volume.objects(name, report)) {
      job.stop.throwIfAborted();
      digest.add(object);
      if (object.versions.some(({ id, isMarker }) => isMarker || id !== undefined)) withHistory.add(name);
      const replica = replicas.has(name) ? undefined : replicaProblem(object);
      if (replica !== undefined) {
        replicas.add(name);
        report(replica);
      }
      for (const problem of checkObject(object, job.config.limits)) report(problem);
      for (const version of object.versions) {
        const isReadable = version.unreadable === undefined;
        if (verify && isReadable && !version.isMarker) await readAll(object, version, report);
        if ("x-minio-internal-compression" in version.internal) withCompression.add(name);
        totals.versions++;
        totals.bytes += version.sizeBytes;
        if (isReadable) readableBytes += version.sizeBytes;
      }
    }
  // A bucket's folder may have been copied without its settings. MinIO then serves its versions, and adds none.
  const buckets = settings.buckets
    .map((bucket) =>
      withHistory.has(bucket.name) ? { ...bucket, s3Versions: bucket.s3Versions ?? "suspended" } : bucket,
    )
    .map((bucket) =>
      withCompression.has(bucket.name)
        ? { ...bucket, lifecycle: withoutMinimumSizes(bucket.lifecycle, bucket.name, report) }
        : bucket,
    );
  return { volume, settings: { ...settings, buckets }, totals, readableBytes, digest: String(digest) };
}

async function reportUploads(volume: Volume, report: ReportProblem): Promise<void> {
  // MinIO itself cannot complete an upload whose metadata is unreadable.
  for await (const { key, versions } of volume.objects(systemBucket, () => undefined, "multipart")) {
    const beganAtMs = versions[0]?.modifiedAtMs ?? 0;
    const reason = `an upload that began at ${new Date(beganAtMs).toISOString()} is unfinished: complete or abort it`;
    if (systemClock.wallMs() - beganAtMs < uploadLifetimeMs)
      report({ kind: "uploads", subject: `${systemBucket}/${key}`, reason });
  }
}

async function readAll(object: StoredObject, version: StoredVersion, report: ReportProblem): Promise<void> {
  try {
    for await (const _ of version.read());
  } catch (error) {
    if (!(error instanceof UnreadableError)) throw error;
    report(problemOf(object, version, { kind: error.kind, reason: error.message }));
  }
}
