/**
 * The composition root: one node, from a locked data directory to an answering API, and back.
 *
 *   data directory ─► blobs, holder ─► peer port ─► founding ─► log, catalog ─► replication ─► depot ─► API port
 *
 * Everything is released in the opposite order.
 */

import { listensAt, reachedAt } from "./addresses.ts";
import { aborted } from "./base/aborting.ts";
import { DepositoError, hasCode } from "./base/errors.ts";
import { newIncarnation, staged } from "./base/ids.ts";
import { invariant } from "./base/invariant.ts";
import { begin, identityOf, selfOf } from "./begin.ts";
import { readMeta } from "./catalog/apply.ts";
import { readLevel } from "./catalog/tables.ts";
import { CertificateWatch, showCertificate } from "./certificate-watch.ts";
import { startWarnings } from "./config.ts";
import { BackupSource } from "./consensus/backup-source.ts";
import type { Successor } from "./consensus/catalog-fetch.ts";
import { MemberDirectory } from "./consensus/member-directory.ts";
import { createDepot } from "./depot/depot.ts";
import { DoorTally } from "./depot/door-tally.ts";
import { doorOf } from "./depot/node-doors.ts";
import { SealedPlaces } from "./depot/sealed-places.ts";
import { SealedSecrets } from "./depot/sealed-secrets.ts";
import { TrafficHistory } from "./depot/traffic-history.ts";
import { AuditLog } from "./door/audit-log.ts";
import { defaultApiLimits, newDoorShares } from "./door/context.ts";
import { HttpMetrics } from "./door/http-metrics.ts";
import { type Group, joinGroup } from "./group.ts";
import type { Closing } from "./network.ts";
import {
  type BetweenRuns,
  type LateParts,
  type LocalDisk,
  type NodeContext,
  type NodeOptions,
  secretsOf,
} from "./node-context.ts";
import { openStores } from "./open-stores.ts";
import type { PeerClient } from "./peers/types.ts";
import { openBlobStore } from "./storage/blobs/blob-store.ts";
import { openDataDirectory } from "./storage/data-directory.ts";
import { layoutOf } from "./storage/layout.ts";
import { openScrubFile } from "./storage/scrub-file.ts";
import type { DataDirectory } from "./storage/types.ts";
import { UploadFiles } from "./storage/uploads/upload-files.ts";
import { ClientTraffic } from "./upkeep/client-traffic.ts";
import { BlobHolder } from "./upkeep/disk/blob-holder.ts";
import { FreeSpace } from "./upkeep/disk/free-space.ts";

const handOverMs = 2000;
const finishRequestsMs = 10_000;
/** Once told to stop; a service manager kills what takes longer than half a minute. */
const endWithinMs = 25_000;
const maxSmallBatchBytes = 8 << 20;
/** With less free room than so many times `minFreeBytes`, more work than usual goes into freeing that of removed blobs. */
const scarceRoom = 1.5;

/** Errors that end the node without being bugs: their messages say what to do. */
const endsOrderly = ["catalog-damaged", "not-a-member", "data-directory-foreign"] as const;

/**
 * Runs one node until `stop`. A catalog that it has fetched from a peer takes effect by running anew, as after a restart; so does the search
 * for one when its own is damaged. @throws {DepositoError} why it cannot run.
 */
export async function runUntilStopped(options: NodeOptions): Promise<void> {
  const { stop, logger, environment } = options;
  const tooLong = Promise.withResolvers<void>();
  let cancel = () => {};
  const told = () => {
    cancel = environment.clock.after(endWithinMs, () => {
      logger.error("ending before everything is closed: the disk does not answer");
      tooLong.resolve();
    });
  };
  stop.addEventListener("abort", told, { once: true });
  try {
    await Promise.race([runAgainAndAgain(options), tooLong.promise]);
  } finally {
    stop.removeEventListener("abort", told);
    cancel();
  }
}

async function runAgainAndAgain(options: NodeOptions): Promise<void> {
  const { stop, logger, config, environment } = options;
  const { tls: files } = config;
  const { clock } = environment;
  const certificate = files === undefined ? undefined : new CertificateWatch({ files, clock, logger });
  const between: BetweenRuns = { closeRoom: undefined, hasReplaced: false, certificate };
  try {
    while (!stop.aborted) {
      try {
        await runNode(options, between);
      } catch (error) {
        if (stop.aborted && hasCode(error, "no-quorum")) return;
        if (!hasCode(error, "catalog-damaged")) throw error;
        logger.error({ error: error.message }, "the catalog is damaged: installing it anew from the peers");
      }
    }
  } finally {
    await between.closeRoom?.(0);
    certificate?.close();
  }
}

/**
 * Runs one node until `stop`, or until a newer catalog is on its disk.
 * @throws {DepositoError} `catalog-damaged`: it must be run again, and will install its catalog from the peers;
 *   `not-a-member`: it was removed from the group; `data-directory-foreign`: its directory is another's, or an older copy;
 *   others: why it cannot run.
 */
async function runNode(options: NodeOptions, between: BetweenRuns): Promise<void> {
  const own = options.config.nodes.find(({ id }) => id === options.nodeId);
  invariant(own !== undefined, () => `no node ${options.nodeId} in the configuration`);
  await using resources = new AsyncDisposableStack();
  const ended = Promise.withResolvers<void>();
  // Awaited only once the node serves; until then it must not be an unhandled rejection.
  ended.promise.catch(() => undefined);
  const fatal = (error: unknown): void => {
    if (hasCode(error, "data-directory-foreign")) late.isForeign = true;
    if (endsOrderly.some((code) => hasCode(error, code))) ended.reject(error);
    else options.die(error);
  };
  const late: LateParts = {
    waitsFor: undefined,
    hello: undefined,
    replicated: undefined,
    members: undefined,
    services: undefined,
    firstCatalog: undefined,
    successor: undefined,
    isCompared: true,
    scrub: undefined,
    tally: undefined,
    isDamaged: false,
    isForeign: false,
  };
  for (const warning of startWarnings(options.config, own)) options.logger.warn(warning);
  const metrics = options.environment.newMetrics();
  showCertificate(metrics, between.certificate);
  const clients = new ClientTraffic(options.environment.clock);
  const onFetched = (successor: Successor): void => {
    late.successor = successor;
    ended.resolve();
  };
  const context: NodeContext = { ...options, own, metrics, clients, between, late, resources, fatal, onFetched };

  const directory = await openDirectory(context);
  late.isCompared = directory.restored === undefined;
  // The door opens last, but a port in use must be found now, and early requests must be answered.
  const closeWaitingRoom = await openWaitingRoom(context);
  // Durable before any peer learns it; and not before the address is known to be this machine's, because a node that was
  // started on the wrong one would keep the directory from the right one.
  if (directory.identity === undefined) await directory.claim(newIncarnation(context.environment.chance));
  const members = memberDirectory(context, directory);
  const peers = peerClient(context, members);
  await openPeerPort(context, members);
  if (directory.identity?.clusterId === undefined) await begin(context, directory, peers);
  const stores = await openStores(context, directory, members, peers);
  if (stores === undefined) return;
  try {
    const disk = await openLocalDisk(context, directory, peers);
    const self = selfOf(context, directory);
    const group = await joinGroup(context, { directory, self, stores, members, peers, disk });
    // Not awaited: the port is free at once, and a slow client there must not delay the door.
    void closeWaitingRoom(finishRequestsMs);
    await openDoor(context, directory, peers, disk, group);
    options.logger.info({ cluster: group.replicated.clusterName, boots: directory.boots }, "serving");
    await Promise.race([aborted(options.stop), ended.promise]);
  } catch (error) {
    if (!hasCode(error, "catalog-damaged")) throw error;
    late.isDamaged = true;
    await stores.condemnCatalog();
    await late.replicated?.handOver(handOverMs);
    throw error;
  }
  await late.replicated?.handOver(handOverMs);
}

/** The result closes it; it is closed in any case when the node ends. */
async function openWaitingRoom(context: NodeContext): Promise<Closing> {
  const { between, late, resources } = context;
  void between.closeRoom?.(finishRequestsMs);
  between.closeRoom = undefined;
  const close = await answerAll(context, () => late.firstCatalog?.reasons ?? [late.waitsFor ?? "the node is starting"]);
  resources.defer(() => close(0));
  return close;
}

/** Answers every client and operator with the reasons why the node does not serve. */
function answerAll(context: NodeContext, reasons: () => readonly string[]): Promise<Closing> {
  const { own, environment, fatal, between } = context;
  const { clock, network } = environment;
  const { certificate } = between;
  const room = { ...context, certificate, self: own.id, clock, limits: defaultApiLimits, onFatal: fatal, reasons };
  return network.openWaitingRoom(listensAt(own.api), room);
}

async function openDirectory({ own, logger, environment, resources }: NodeContext): Promise<DataDirectory> {
  const directory = await openDataDirectory({
    path: own.dataDir,
    nodeId: own.id,
    disk: environment.disk,
    tuning: environment.storage,
    logger,
    appliedOf: (catalog) => readMeta(catalog).applied,
  });
  resources.defer(() => directory.close());
  return directory;
}

function memberDirectory({ config, late }: NodeContext, directory: DataDirectory): MemberDirectory {
  return new MemberDirectory({
    self: () => identityOf(directory),
    configured: config.nodes.map(({ id, peer }) => ({ id, peer: reachedAt(peer) })),
    members: () => late.members?.(),
  });
}

function peerClient(context: NodeContext, directory: MemberDirectory): PeerClient {
  const { config, environment, resources } = context;
  const { clock, network } = environment;
  const peers = network.peerClient({ directory, ...secretsOf(config), clock, maxSmallBatchBytes });
  resources.defer(() => peers.close());
  return peers;
}

async function openPeerPort(context: NodeContext, directory: MemberDirectory): Promise<void> {
  const { config, own, logger, environment, late, fatal, resources } = context;
  const { clock, network } = environment;
  const close = await network.openPeerPort(listensAt(own.peer), {
    directory,
    ...secretsOf(config),
    hello: () => {
      if (late.hello !== undefined) return late.hello();
      throw new DepositoError("peer-refused", "this node is starting");
    },
    services: () => late.services,
    notServing: () =>
      late.firstCatalog === undefined
        ? new DepositoError("no-quorum", "this node is still starting")
        : new DepositoError("no-catalog", "this node has no usable catalog itself"),
    clock,
    logger,
    uploadIdleMs: config.limits.uploadIdleMs,
    fatal,
  });
  resources.defer(() => close(0));
}

async function openLocalDisk(context: NodeContext, directory: DataDirectory, peers: PeerClient): Promise<LocalDisk> {
  const { own, config, logger, metrics, environment, late, resources, fatal: onFatal } = context;
  const { path, boots } = directory;
  const { disk, chance, clock } = environment;
  const { minFreeBytes } = config.limits;
  const segments = environment.segments(minFreeBytes);
  const place = { dataDir: path, boots, disk };
  const { promptTime: pace, held: memory } = context.clients;
  const blobs = await openBlobStore({ ...place, logger, metrics, onFatal, clock, chance, segments, pace, memory });
  resources.defer(() => blobs.close());
  const scarceBytes = scarceRoom * minFreeBytes;
  const onMeasured = (bytes: number) => {
    if (bytes < scarceBytes) blobs.makeRoom(scarceBytes);
  };
  const layout = layoutOf(path);
  const folders = { data: path, blobs: layout.blobs, segments: layout.segments };
  const usedBytes = () => blobs.usage().bytes;
  const space = await FreeSpace.open({ folders, disk, clock, logger, metrics, minFreeBytes, usedBytes, onMeasured });
  resources.defer(() => space.close());
  const freeBytes = () => space.bytes();
  const holder = new BlobHolder({
    self: own.id,
    blobs,
    peers,
    freeBytes,
    minFreeBytes,
    collectionFence: () => late.replicated?.members().find(({ id }) => id === own.id)?.collectionFence ?? staged(0),
    clock,
    logger,
  });
  resources.defer(() => holder.close());
  const scrubFile = await openScrubFile({ dataDir: path, disk, logger });
  const uploadFiles = await UploadFiles.open({ dataDir: path, disk, logger });
  return { blobs, holder, freeBytes, scrubFile, uploadFiles };
}

async function openDoor(
  context: NodeContext,
  directory: DataDirectory,
  peers: PeerClient,
  disk: LocalDisk,
  group: Group,
): Promise<void> {
  const { own, config, logger, metrics, clients, environment, late, resources, fatal } = context;
  const { clock, chance, network, keeping, recentBytes } = environment;
  const { replicated, gossip, streams } = group;
  const { holder } = disk;
  const depot = createDepot({
    self: own.id,
    replication: replicated,
    holder,
    peers,
    gossip,
    clock,
    clients,
    chance,
    logger,
    defaultReplicas: config.defaultReplicas,
    keepFormerMs: config.keepVersionsDays * 86_400_000,
    limits: config.limits,
    repair: config.repair,
    keeping,
    recentBytes,
    metrics,
    frozenCatalog: () => replicated.catalog.snapshot(),
    scrubRecord: disk.scrubFile,
    uploadFiles: disk.uploadFiles,
    sealedSecrets: config.nodes.some(({ s3 }) => s3 !== undefined)
      ? new SealedSecrets({ ...config, chance })
      : undefined,
    freeBytes: disk.freeBytes,
    onDiskCompared: late.isCompared ? undefined : () => void (late.isCompared = true),
    onReplicasCompared: directory.restored === undefined ? undefined : () => directory.replicasCompared(),
    onFatal: fatal,
  });
  late.scrub = () => depot.scrub();
  const { snapshots } = replicated;
  const backups = new BackupSource({ store: () => replicated.catalog, barrier: () => replicated.barrier(), clock });
  late.services = {
    holder: depot.forPeers,
    buffers: clients.buffers,
    prove: (blobs, signal) => depot.prove(blobs, signal),
    uploads: depot.ownUploads,
    snapshots,
    streams,
    reportLost: (lost) => depot.reportLost(lost),
  };
  // Together, because the depot waits for its pulls, which only the holder can end.
  resources.defer(async () => {
    await Promise.all([holder.close(), depot.close()]);
  });
  const tally = new DoorTally(clock);
  late.tally = tally;
  const traffic = new TrafficHistory({ replication: replicated, gossip, clock });
  resources.defer(traffic.start());
  const audit = AuditLog.open({ file: config.auditLog, node: own.id, clock, logger, metrics });
  resources.defer(() => audit?.close());
  const door = {
    depot,
    audit,
    tally,
    traffic,
    places: new SealedPlaces({
      ...config,
      clusterId: replicated.roster().clusterId,
      level: () => readLevel(replicated.catalog),
      chance,
    }),
    replication: replicated,
    doors: () => replicated.members().map((member) => doorOf(member, own.id, gossip)),
    backup: () => backups.read(),
    config,
    self: own.id,
    metrics,
    logger,
    clock,
    onFatal: fatal,
    limits: defaultApiLimits,
    requests: new HttpMetrics(metrics),
    shares: newDoorShares({ clock, limits: defaultApiLimits }, clients.held),
    s3: own.s3 && reachedAt(own.s3),
    certificate: context.between.certificate,
  };
  const closings = [await network.openDoor(listensAt(own.api), door)];
  const { s3: settings, defaultReplicas } = config;
  if (own.s3 !== undefined)
    closings.push(await network.openS3Door(listensAt(own.s3), { ...door, chance, settings, defaultReplicas }));
  resources.defer(async () => {
    const closed = Promise.all(closings.map((close) => close(late.isDamaged || late.isForeign ? 0 : finishRequestsMs)));
    // The port is free at once, and new clients need not wait until the former ones have their answers.
    if ((late.isDamaged || late.successor !== undefined) && !context.stop.aborted)
      context.between.closeRoom = await answerAll(context, () => ["the node begins anew, on another catalog"]);
    await closed;
  });
  replicated.start();
  depot.start();
}
