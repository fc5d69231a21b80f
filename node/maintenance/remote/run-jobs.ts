/**
 * The leader's jobs for one remote. They run side by side, so a request that hangs holds up nothing else:
 *
 *   replica "missing" ──► pack or multipart upload ──► begin-object, finish-object
 *   replica "leaving" ──► a node's proof           ──► release-remote
 *   object dead or abandoned ──► retire-objects ──► delete ──► forget-objects
 *   object not verified lately, or mostly dead ──► scrub, repack ──► report-remote, finish-object
 *   daily, and when in doubt ──► inventory ──► report-remote, note-unknown
 *   remote draining and empty ──► delete what it knows ──► forget-remote
 *
 * The catalog and the remote show what remains to be done, so the next leader needs nothing from this one.
 */

import { setMaxListeners } from "node:events";
import type { DepositoError } from "../../base/errors.ts";
import { unlessAborted, waitForAbort } from "../../base/flow/abort.ts";
import { steadyBackoff } from "../../base/flow/backoff.ts";
import type { JobDefinition } from "../../base/flow/job.ts";
import type { BlobId } from "../../base/ids.ts";
import type { RemoteObject, RemoteRecord } from "../../catalog/model/remote-types.ts";
import { mayRelease } from "../../catalog/remotes/follow-rule.ts";
import { readRemotes } from "../../catalog/remotes/read-remotes.ts";
import { readFileByBlob } from "../../catalog/tables/read-rows.ts";
import type { MaintenanceOptions } from "../options.ts";
import { BackupSchedule } from "../remote-backup/schedule.ts";
import type { BackupOptions } from "../remote-backup/write-backup.ts";
import { readFromNodes } from "./blob-source.ts";
import { liveBlobsOf, reportCheck } from "./check-object.ts";
import { checkedRemote } from "./checked-store.ts";
import { type LeaderContext, type LocalReplicas, RemoteContext } from "./context.ts";
import { Drain } from "./drain.ts";
import { inventoryJob } from "./inventory.ts";
import { MultipartUploader } from "./multipart-uploader.ts";
import { ObjectCollector } from "./object-collector.ts";
import { OwnerProbe } from "./owner-probe.ts";
import { confirmDamage } from "./read-object.ts";
import type { RefusedBlobs } from "./refused-blobs.ts";
import { RemoteScrub } from "./scrub.ts";
import { UploadQueue } from "./upload-queue.ts";
import { type PackItem, writePack } from "./write-pack.ts";

export type RemoteJobOptions = MaintenanceOptions & BackupOptions & LocalReplicas;

/** Resolves once `signal` has aborted and all jobs have ended. */
export async function runJobs(options: RemoteJobOptions, record: RemoteRecord, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return;
  // Every job and every request in flight listens to it.
  setMaxListeners(0, signal);
  const { proofs, reportLost } = options;
  const context = Object.assign(new RemoteContext(options, record, signal, options.backupMemory.awaited), {
    proofs,
    reportLost,
  });
  const collector = new ObjectCollector(context);
  const scrub = new RemoteScrub(checkedRemote(context));
  const backups = new BackupSchedule(options, record.id, context.tuning);
  const definitions: readonly JobDefinition[] = [
    { name: "owner-check", step: ownerStep(context, new Drain(context, collector, options)) },
    ...uploadJobs(context, options.backupMemory.refused),
    { name: "release", step: () => releaseLeaving(context) },
    { name: "garbage-collection", step: () => collector.collect() },
    { name: "inventory", step: inventoryJob(context) },
    { name: "scrub", step: () => scrub.step() },
    { name: "repack", step: () => repack(context) },
    { name: "backup", step: () => backups.step(signal) },
  ];
  const { retryMs, maxRetryMs } = context.tuning;
  const growing = { firstMs: retryMs, maxMs: maxRetryMs, random: options.random.random };
  // Any other error is the cluster's, and an early retry costs the remote nothing.
  const backoff = ({ code }: DepositoError) => (code.startsWith("remote-") ? growing : steadyBackoff(retryMs));
  const jobs = definitions.map((job) => options.jobs.add({ ...job, remote: record.name, backoff, until: signal }));
  for (const job of jobs) job.wake();
  await waitForAbort(signal);
  await Promise.all(jobs.map((job) => job.close()));
  await backups.close();
  options.backupMemory.refused.retain(record.id, () => false);
}

type Step = JobDefinition["step"];

/**
 * Checks the owner regularly, and finishes a drain. One job does both, because a check claims a remote that has no
 * owner.
 */
function ownerStep(context: RemoteContext, drain: Drain): Step {
  const probe = new OwnerProbe(context);
  return async () => {
    await (drain.canFinish ? drain.finish() : probe.checkIfDue());
    return context.tuning.pollMs;
  };
}

function uploadJobs(context: LeaderContext, refused: RefusedBlobs): readonly JobDefinition[] {
  const { partBytes, hugeBytes, packBlobs } = context.tuning;
  const multipart = new MultipartUploader(context);
  const packs = new UploadQueue(context, { minBytes: 0, maxBytes: partBytes, maxBlobs: packBlobs }, refused);
  const sendPack: Step = async (_, job) => {
    await packs.sendNext(job, (blobs) =>
      writePack(
        context,
        blobs.map(({ blobId, sizeBytes }) => ({
          blobId,
          sizeBytes,
          read: () => readFromNodes(context, blobId, { start: 0, end: sizeBytes }),
        })),
      ),
    );
    return 0;
  };
  const senderOf = (aboveBytes: number, maxBytes: number): Step => {
    const queue = new UploadQueue(context, { minBytes: aboveBytes + 1, maxBytes, maxBlobs: 1 }, refused);
    return async (_, job) => {
      await queue.sendNext(job, async (blobs) => {
        for (const blob of blobs) await multipart.upload(blob);
        return [];
      });
      return 0;
    };
  };
  const sendLarge = senderOf(partBytes, hugeBytes);
  // With two jobs for a class, one object is sent while another is read back.
  return [
    { name: "upload-packs-1", step: sendPack },
    { name: "upload-packs-2", step: sendPack },
    { name: "upload-large-1", step: sendLarge },
    { name: "upload-large-2", step: sendLarge },
    { name: "upload-huge", step: senderOf(Math.max(partBytes, hugeBytes), Number.POSITIVE_INFINITY) },
  ];
}

// Gives up the replicas that are leaving a remote. The remote may have the last good copy although the catalog lists
// others, so a node must first prove its own (`holder/replica-proofs.ts`).

/** Makes one pass over the leaving replicas, and returns the delay before the next. */
async function releaseLeaving(context: LeaderContext): Promise<number> {
  const { proofs, tuning, clock, signal } = context;
  const startedMs = clock.monotonicMs();
  for await (const tasks of context.tasks("leaving")) {
    const refilled = tasks.map(({ blobId }) => blobId).filter((blobId) => isRefilled(context, blobId));
    const proving = proofs.whenProvenByNode(refilled, async (blobIds) => {
      await context.propose({ type: "release-remote", remoteId: context.id, blobIds, at: clock.wallMs() });
    });
    await unlessAborted(signal, proving);
  }
  // While nodes pull the bytes back, a pass finds little to do. Keep the passes to a fifth of the time.
  return Math.min(Math.max(tuning.pollMs, 4 * (clock.monotonicMs() - startedMs)), tuning.maxRetryMs);
}

/** A proof reads a whole replica, so none is requested for a release that `decide` would refuse. */
function isRefilled({ options, clock }: LeaderContext, blobId: BlobId): boolean {
  const record = readFileByBlob(options.replication.catalog, blobId);
  return record !== undefined && mayRelease(options.replication.catalog, record, clock.wallMs());
}

// Moves the live blobs out of packs that are more than half dead, so that garbage collection can delete those. It
// therefore never writes more bytes than it frees in the end. The blobs come from the remote: no node may have them.

/** Makes one pass over the object rows, and returns the delay before the next. */
async function repack(context: RemoteContext): Promise<number> {
  const { tuning } = context;
  if (!context.isActive || context.totals().deadBytes === 0) return tuning.scanEveryMs;
  // While a history keeps the old packs, repacking only takes more room from a full remote.
  const { lastError } = await context.open();
  const hasHistory = readRemotes(context.options.replication.catalog).some(({ historyMs = 0 }) => historyMs > 0);
  const wasFull =
    lastError?.code === "remote-full" && Math.abs(context.clock.wallMs() - lastError.at) < tuning.listEveryMs;
  if (hasHistory && wasFull) return tuning.scanEveryMs;
  let items: PackItem[] = [];
  let liveBytes = 0;
  for await (const objects of context.objects())
    for (const object of objects.filter(isSparse)) {
      const isFull = items.length + object.liveBlobs > tuning.packBlobs || liveBytes >= tuning.packBytes;
      if (isFull && items.length > 0) {
        await writePack(context, items);
        [items, liveBytes] = [[], 0];
      }
      items.push(...(await readLive(context, object)));
      liveBytes += object.liveBytes;
    }
  if (items.length > 0) await writePack(context, items);
  return context.pauseAfterScanMs(context.totals().objects, tuning.scanEveryMs);
}

function isSparse({ liveBlobs, liveBytes, sizeBytes }: RemoteObject): boolean {
  return liveBlobs > 0 && 2 * liveBytes < sizeBytes;
}

async function readLive(context: RemoteContext, object: RemoteObject): Promise<readonly PackItem[]> {
  const { objectId, keyNumber } = object;
  const entries = (await liveBlobsOf(context, object)).filter(({ isDamaged }) => !isDamaged);
  if (entries.length === 0) return [];
  // Reading is wasted if nothing can be written.
  await context.openForWriting();
  const content = new Map<BlobId, readonly Uint8Array[]>();
  const slice = { objectId, keyNumber, entries, range: undefined };
  const damaged = await confirmDamage(context, slice, (blobId, chunks) => content.set(blobId, chunks));
  if (damaged.length > 0) await reportCheck(context, object, entries, damaged);
  return entries.flatMap(({ blobId, sizeBytes }) => {
    const chunks = content.get(blobId);
    return chunks === undefined ? [] : { blobId, sizeBytes, from: objectId, read: () => chunks };
  });
}
