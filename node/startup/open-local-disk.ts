/** The startup step that opens what this node keeps beside its metadata: blobs, uploads and small state files. */

import { writeSequence } from "../base/ids.ts";
import { BlobHolder } from "../maintenance/disk/blob-holder.ts";
import { reclaimTargetBytes } from "../maintenance/disk/capacity.ts";
import { FreeSpaceMonitor } from "../maintenance/disk/free-space-monitor.ts";
import type { PeerClient } from "../peers/types.ts";
import { openBackupCoverage } from "../storage/backup-coverage.ts";
import { openBlobStore } from "../storage/blobs/blob-store.ts";
import { findCopiedDirectory } from "../storage/copied-directory.ts";
import { Ballast } from "../storage/disk/ballast.ts";
import { FolderSizes } from "../storage/disk/folder-sizes.ts";
import { layoutOf } from "../storage/disk/layout.ts";
import { openErasureFile } from "../storage/erasure-file.ts";
import { Incidents } from "../storage/incidents.ts";
import { openNotifiedFile } from "../storage/notified-file.ts";
import { openSavedCounts } from "../storage/saved-counts.ts";
import { openScrubProgressFile } from "../storage/scrub-progress-file.ts";
import { SetAside } from "../storage/set-aside.ts";
import type { DataDirectory } from "../storage/types.ts";
import { UploadStore } from "../storage/uploads/upload-store.ts";
import { identityOf } from "./bootstrap.ts";
import { type LocalDisk, type NodeContext } from "./node-context.ts";

export async function openLocalDisk(
  context: NodeContext,
  directory: DataDirectory,
  peers: PeerClient,
): Promise<LocalDisk> {
  const { nodeConfig, config, logger, metrics, environment, late, resources, fatal: onFatal } = context;
  const { path, boots } = directory;
  const { disk, random, clock } = environment;
  const { minFreeBytes } = config.limits;
  const segments = environment.segments(minFreeBytes);
  const { incarnation } = identityOf(directory);
  const storeOptions = { dataDir: path, boots, incarnation, disk, logger, repairs: context.repairs };
  const counts = await openSavedCounts(storeOptions);
  const { urgentThrottle: throttle, bufferMemory: memory } = context.clientTraffic;
  const blobs = await openBlobStore({
    ...storeOptions,
    counts,
    metrics,
    onFatal,
    clock,
    random,
    segments,
    jobs: context.jobs,
    throttle,
    memory,
  });
  resources.defer(async () => {
    await blobs.close();
    await counts.save();
  });
  const layout = layoutOf(path);
  const ballast = await Ballast.open({ layout, disk, random, logger, minFreeBytes });
  resources.defer(() => ballast.close());
  const sizes = new FolderSizes({ layout, blobs, disk, clock, logger });
  const onMeasured = (bytes: number) => {
    void sizes.refreshIfDue();
    void ballast.adjust();
    const targetBytes = reclaimTargetBytes({ freeBytes: bytes, usedBytes: usedBytes() }, config.limits);
    if (bytes < targetBytes) blobs.reclaimSpace(targetBytes);
  };
  const folders = { data: path, blobs: layout.blobs, segments: layout.segments };
  const usedBytes = () => blobs.usage().bytes;
  const space = await FreeSpaceMonitor.open({
    folders,
    disk: ballast,
    clock,
    logger,
    metrics,
    minFreeBytes,
    usedBytes,
    isCounted: () => blobs.isCounted && !blobs.hasUnknownBlobs,
    reclaimable: () => ({ segments: blobs.reclaimableBytes(), data: context.jobs.temporaryCopies.metadataBytes() }),
    onMeasured,
  });
  resources.defer(() => space.close());
  const freeBytes = () => space.bytes() + context.jobs.temporaryCopies.keptBytes;
  const setAside = await SetAside.open({
    ...storeOptions,
    blobs,
    nowMs: clock.wallMs(),
    isRestored: directory.restored !== undefined,
  });
  const holder = new BlobHolder({
    self: nodeConfig.id,
    blobs,
    peers,
    freeBytes,
    minFreeBytes,
    replicaBytes: () => ({
      usedBytes: usedBytes(),
      missingBytes: late.replicated?.totals().nodes.get(nodeConfig.id)?.missingBytes ?? 0,
    }),
    collectionFence: () =>
      late.replicated?.members().find(({ id }) => id === nodeConfig.id)?.collectionFence ?? writeSequence(0),
    clock,
    logger,
  });
  resources.defer(() => holder.close());
  const scrubFile = await openScrubProgressFile(storeOptions);
  const erasureFile = await openErasureFile(storeOptions);
  const uploadFiles = await UploadStore.open({ dataDir: path, disk, logger });
  const coverage = await openBackupCoverage(storeOptions);
  resources.defer(() => coverage.saved());
  const incidents = await Incidents.open({ ...storeOptions, clock });
  resources.defer(() => incidents.saved());
  const copied = await findCopiedDirectory(storeOptions);
  const reclaimableBytes = () => space.reclaimableBytes();
  const totalBytes = () => space.totalBytes();
  return {
    blobs,
    notifiedFile: await openNotifiedFile(storeOptions),
    holder,
    freeBytes,
    measuredReplicaBytes: () => space.measuredReplicaBytes(),
    reclaimableBytes,
    totalBytes,
    inodesPercent: () => space.inodesPercent(),
    incidents,
    overhead: () =>
      sizes.latest && { ...sizes.latest, ballastBytes: ballast.heldBytes, deadBytes: blobs.reclaimableBytes() },
    scrubFile,
    setAside,
    erasureFile,
    counts,
    coverage,
    uploadFiles,
    copied,
  };
}
