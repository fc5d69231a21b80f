/**
 * The composition root: builds one node from its parts, runs it, and shuts it down. The parts start in this order:
 *
 *   data directory ─► peer port ─► bootstrap ─► log, catalog ─► blobs, holder ─► replication ─► service
 *   ─► conversion of old metadata ─► API ports
 *
 * `runOnDirectory` has these steps, and `startup/` has their details. The parts are closed in reverse order.
 */

import { type DepositoError, hasCode } from "./base/errors.ts";
import { sleep, unlessAborted, waitForAbort } from "./base/flow/abort.ts";
import { backoffMs } from "./base/flow/backoff.ts";
import { Jobs } from "./base/flow/job.ts";
import { newIncarnation } from "./base/ids.ts";
import { invariant } from "./base/invariant.ts";
import { readMeta } from "./catalog/apply/apply.ts";
import { stayingMembers } from "./catalog/placement/members.ts";
import { readMembers } from "./catalog/tables/read-rows.ts";
import { CertificateWatcher, registerCertificateMetrics } from "./config/certificate-watcher.ts";
import { startupWarnings } from "./config/config.ts";
import { encryptionKeysOf } from "./config/encryption-key.ts";
import { repeatWarning } from "./config/repeated-settings.ts";
import { CatalogOutvotedError } from "./consensus/log/checkpoints.ts";
import { isAboutAnotherStore, OutdatedDirectoryError } from "./consensus/membership/outdated-directory.ts";
import type { CatalogReplacement } from "./consensus/snapshot/catalog-fetch.ts";
import { OperatorKey } from "./encryption/operator-key.ts";
import { ClientTraffic } from "./maintenance/client-traffic.ts";
import { SpareCatalogJob } from "./maintenance/disk/spare-catalog-job.ts";
import { bootstrap, describeSelf } from "./startup/bootstrap.ts";
import { type BuiltService, buildService } from "./startup/build-service.ts";
import { findOriginal, settleAddresses } from "./startup/find-original.ts";
import { type ClusterParticipation, joinCluster } from "./startup/join-cluster.ts";
import { type CarryOver, type LateBindings, type NodeContext, type NodeOptions } from "./startup/node-context.ts";
import { openLocalDisk } from "./startup/open-local-disk.ts";
import { createMemberDirectory, openPeerClient, openPeerPort, openSilentClient } from "./startup/open-peers.ts";
import { openPorts, openStartupServer } from "./startup/open-ports.ts";
import { openStores } from "./startup/open-stores.ts";
import { prepareService } from "./startup/prepare-service.ts";
import { RememberedMembers } from "./startup/remembered-members.ts";
import { watchStandby } from "./startup/watch-standby.ts";
import { openDataDirectory } from "./storage/data-directory.ts";
import { isCausedByCorruption } from "./storage/disk/disk-errors.ts";
import { Repairs } from "./storage/repairs.ts";
import type { DataDirectory } from "./storage/types.ts";

const leaderTransferMs = 2000;
const repeatedRepairs = { firstMs: 500, maxMs: 30_000 };
const mayLeadPollMs = 20;
/** Counted from the stop request. A service manager kills a process that takes more than 30 seconds to exit. */
const shutdownTimeoutMs = 25_000;

/** Errors that stop the node but are not bugs. Their messages tell the operator what to do. */
const cleanExitCodes = ["not-a-member", "data-directory-foreign"] as const;

/** Whether the next run repairs what has ended this one. Unlike a failed sync, corruption needs no new process. */
function isDamage(error: unknown): error is DepositoError {
  return hasCode(error, "catalog-damaged") || (hasCode(error, "storage-failed") && isCausedByCorruption(error));
}

/**
 * Runs one node until `stop` aborts. The node restarts within the process to switch to a catalog fetched from a peer,
 * or to repair damaged metadata.
 * @throws {DepositoError} if the node cannot run.
 */
export async function runUntilStopped(options: NodeOptions): Promise<void> {
  const { stop, logger, environment } = options;
  const timedOut = Promise.withResolvers<void>();
  let cancel = () => {};
  const startShutdownTimer = () => {
    cancel = environment.clock.after(shutdownTimeoutMs, () => {
      logger.error("exiting before shutdown is complete: the disk does not respond");
      timedOut.resolve();
    });
  };
  stop.addEventListener("abort", startShutdownTimer, { once: true });
  try {
    await Promise.race([runWithRestarts(options), timedOut.promise]);
  } finally {
    stop.removeEventListener("abort", startShutdownTimer);
    cancel();
  }
}

async function runWithRestarts(options: NodeOptions): Promise<void> {
  const { stop, logger, config, environment } = options;
  const { tls: files } = config;
  const { clock } = environment;
  const certificate = files === undefined ? undefined : new CertificateWatcher({ files, clock, logger });
  const repairs = options.repairs ?? new Repairs({ clock, logger });
  const carryOver: CarryOver = {
    closeStartupServer: undefined,
    hasReplacedCatalog: false,
    damageCount: 0,
    certificate,
  };
  try {
    while (!stop.aborted) {
      try {
        await runNode({ ...options, repairs }, carryOver);
      } catch (error) {
        if (stop.aborted && hasCode(error, "no-quorum")) return;
        if (!isDamage(error)) throw error;
        logger.error({ error: error.message }, "the metadata is damaged: restarting to repair it");
        // Damage that survives its repair must not keep the disk busy.
        if (carryOver.damageCount++ > 0)
          await sleep(clock, backoffMs(repeatedRepairs, carryOver.damageCount - 1), stop);
      }
    }
  } finally {
    await carryOver.closeStartupServer?.(0);
    certificate?.close();
  }
}

/**
 * Runs the node once: until `stop` aborts, or until a newer catalog has been fetched to its disk.
 * @throws {DepositoError} `catalog-damaged`: the caller must run the node again, and it then fetches a catalog from its
 *   peers; `not-a-member`: the node was removed from the cluster; `data-directory-foreign`: the directory belongs to
 *   another node, or is a stale copy; any other code: the node cannot run.
 */
async function runNode(options: NodeOptions & Pick<NodeContext, "repairs">, carryOver: CarryOver): Promise<void> {
  const nodeConfig = options.config.nodes.find(({ id }) => id === options.nodeId);
  invariant(nodeConfig !== undefined, () => `no node ${options.nodeId} in the configuration`);
  await using resources = new AsyncDisposableStack();
  const exited = Promise.withResolvers<void>();
  // The promise is awaited only once the node serves. An earlier rejection must not count as unhandled.
  exited.promise.catch(() => undefined);
  const fatal = (error: unknown): void => {
    if (hasCode(error, "data-directory-foreign")) late.isDirectoryForeign = true;
    if (isDamage(error) || cleanExitCodes.some((code) => hasCode(error, code))) exited.reject(error);
    else options.die(error);
  };
  const late: LateBindings = {
    waitReason: undefined,
    hello: undefined,
    replicated: undefined,
    members: undefined,
    services: undefined,
    initialCatalogPull: undefined,
    catalogReplacement: undefined,
    isCompared: true,
    isCatalogDamaged: false,
    isDirectoryForeign: false,
  };
  for (const repeat of options.repeatedSettings ?? []) options.logger.warn(repeatWarning(repeat));
  for (const warning of startupWarnings(options.config, nodeConfig)) options.logger.warn(warning);
  const metrics = options.environment.newMetrics();
  registerCertificateMetrics(metrics, carryOver.certificate);
  const clientTraffic = new ClientTraffic(options.environment.clock);
  const onCatalogFetched = (successor: CatalogReplacement): void => {
    late.catalogReplacement = successor;
    exited.resolve();
  };
  const context: NodeContext = {
    ...options,
    nodeConfig,
    operatorKeys: encryptionKeysOf(options.config).map((key) => new OperatorKey(key)),
    metrics,
    clientTraffic,
    jobs: new Jobs({ clock: options.environment.clock, logger: options.logger, onFatal: fatal }),
    carryOver,
    late,
    resources,
    fatal,
    onCatalogFetched,
  };

  const directory = await openDirectory(context);
  await options.repairs.open(options.environment.disk, directory.path);
  resources.defer(() => options.repairs.close());
  if (options.succession?.isSeparate && directory.outdated && isAboutAnotherStore(directory.outdated))
    await directory.markOutdated(undefined);
  if (directory.outdated !== undefined) throw new OutdatedDirectoryError(nodeConfig.id, directory.outdated);
  try {
    await runOnDirectory(context, directory, exited.promise);
  } catch (error) {
    // Stored, because the nodes that have shown it may be down at the next start.
    if (error instanceof OutdatedDirectoryError) await directory.markOutdated(error.reason);
    throw error;
  }
}

/** `exited` settles when the node must restart or exit. */
async function runOnDirectory(context: NodeContext, directory: DataDirectory, exited: Promise<void>): Promise<void> {
  const { late, logger, stop } = context;
  late.isCompared = directory.restored === undefined;
  // The API opens last, but a port conflict must be detected now, and early requests need a response.
  const closeStartupServer = await openStartupServer(context);
  // The incarnation must be durable before any peer learns it. It is written only after the API address has been bound:
  // otherwise a node started on the wrong machine would claim the directory and lock out the right node.
  if (directory.identity === undefined) await directory.claim(newIncarnation(context.environment.random));
  const remembered = await RememberedMembers.open(context);
  const members = createMemberDirectory(context, directory, remembered);
  const peers = openPeerClient(context, members);
  const silent = openSilentClient(context, members);
  await findOriginal(context, members, silent);
  await openPeerPort(context, members);
  if (directory.identity?.clusterId === undefined) await bootstrap(context, directory, peers, remembered);
  const stores = await openStores(context, directory, members, peers);
  context.late.diskName = await context.environment.disk.nameOf?.(context.nodeConfig.dataDir);
  if (stores === undefined) return;
  let spare: SpareCatalogJob | undefined;
  try {
    await context.checkCatalog?.(stores.catalog);
    await settleAddresses(context, { roster: readMembers(stores.catalog), members, remembered, peers: silent });
    const disk = await openLocalDisk(context, directory, peers);
    const self = describeSelf(context, directory);
    const cluster = await joinCluster(context, { directory, self, stores, members, peers, disk });
    void cluster.replicated.caughtUp.then(() => {
      if (stayingMembers(cluster.replicated.members()).some(({ id }) => id === self.id)) context.onCaughtUp?.();
    });
    remembered.follow(cluster.replicated, members);
    spare = new SpareCatalogJob({
      stores,
      directory,
      replication: cluster.replicated,
      retention: context.environment.tuning,
      replicaSpace: () => ({ freeBytes: disk.holder.freeBytes(), usedBytes: disk.blobs.usage().bytes }),
      limits: context.config.limits,
      clients: context.clientTraffic,
      clock: context.environment.clock,
      jobs: context.jobs,
      repairs: context.repairs,
    });
    context.resources.adopt(spare, (job) => job.close());
    const built = buildService(context, { directory, peers, disk, cluster, spare });
    await waitUntilMayServe(context, cluster, built, exited);
    if (!(await convertCatalog(context, cluster, exited))) return;
    cluster.supervisor.start();
    const onPortsOpen = await prepareService(context, { ...built, exited });
    await openPorts(context, built, cluster, closeStartupServer);
    onPortsOpen();
    cluster.meetings.noteServing();
    // Not earlier: a restored or rolled-back store may yet have to give way, and must not take blank machines with it.
    late.inviter = { service: built.service, invitations: built.invitations, meetings: cluster.meetings };
    logger.info({ cluster: cluster.replicated.clusterName, boots: directory.boots }, "serving");
    context.onServing?.();
    await Promise.race([waitForAbort(stop), exited]);
    if (stop.aborted) await built.service.flushUses();
  } catch (error) {
    if (!isDamage(error)) throw error;
    late.isCatalogDamaged = true;
    if (error instanceof CatalogOutvotedError) {
      await spare?.close();
      await stores.discardCatalog({ isDamaged: true });
    } else if (error.code === "catalog-damaged") await stores.markCatalogDamaged();
    await late.replicated?.handOverLeadership(leaderTransferMs);
    throw error;
  }
  await late.replicated?.handOverLeadership(leaderTransferMs);
}

/** Gives the peers, another store and the standby their chance to show that this directory is out of date. */
async function waitUntilMayServe(
  context: NodeContext,
  cluster: ClusterParticipation,
  { replicated, remotes }: BuiltService,
  exited: Promise<void>,
): Promise<void> {
  const { stop, environment } = context;
  const pause = (ms: number) => Promise.race([exited, sleep(environment.clock, ms, stop)]);
  while (!cluster.mayLead() && !stop.aborted) await pause(mayLeadPollMs);
  await cluster.meetings.listen(pause);
  await watchStandby(context, { replication: replicated, remotes });
  // A store that was stopped while it waited must not take over the remotes on its way out.
  stop.throwIfAborted();
}

/** Waits until the catalog is that of a served level. Returns false if the node must restart on a fetched one. */
async function convertCatalog(
  { stop, late }: NodeContext,
  { conversion, replicated }: ClusterParticipation,
  exited: Promise<void>,
): Promise<boolean> {
  if (conversion.isDone) return true;
  replicated.start();
  const converted = conversion.run((reason) => (late.waitReason = reason));
  await unlessAborted(stop, Promise.race([converted, exited]));
  late.waitReason = undefined;
  return late.catalogReplacement === undefined;
}

async function openDirectory({
  nodeConfig,
  logger,
  environment,
  resources,
  repairs,
}: NodeContext): Promise<DataDirectory> {
  const directory = await openDataDirectory({
    path: nodeConfig.dataDir,
    nodeId: nodeConfig.id,
    disk: environment.disk,
    tuning: environment.storage,
    logger,
    repairs,
    readApplied: (catalog) => readMeta(catalog).applied,
  });
  resources.defer(() => directory.close());
  return directory;
}
