/**
 * The startup step that opens the Raft log and the catalog. If the catalog is missing, damaged or too old for the log,
 * it fetches one from a peer, or else repairs its own.
 */

import { SpareCatalog } from "../backup/spare-catalog.ts";
import { hasCode } from "../base/errors.ts";
import { logIndex } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import { decodeProposal } from "../catalog/commands/proposal-codec.ts";
import { refuseExpired } from "../catalog/journal/recent-commands.ts";
import { readMembers } from "../catalog/tables/read-rows.ts";
import { catalogReachesLog } from "../consensus/log/start-state.ts";
import { blankHello } from "../consensus/membership/founding.ts";
import type { MemberDirectory } from "../consensus/membership/member-directory.ts";
import { RemovalWatch } from "../consensus/membership/roster-watch.ts";
import { installIfNewer } from "../consensus/snapshot/catalog-fetch.ts";
import { InitialCatalogPull } from "../consensus/snapshot/initial-catalog-pull.ts";
import type { KnownCommand } from "../consensus/snapshot/pull-snapshot.ts";
import { migrateCatalogFormat } from "../migrations/format-migration.ts";
import type { PeerClient } from "../peers/types.ts";
import type { CatalogStore, DataDirectory, LogStore, OpenedStores } from "../storage/types.ts";
import { describeSelf, identityOf } from "./bootstrap.ts";
import type { LateBindings, NodeContext, StoresWithCatalog } from "./node-context.ts";
import { lacksChangesError, needsSalvageError, repairCatalog, settleAcksOfSoleVoter } from "./repair-metadata.ts";

/** Returns the opened stores, or undefined if they had to be repaired. The node must then restart to use them. */
export async function openStores(
  context: NodeContext,
  directory: DataDirectory,
  members: MemberDirectory,
  peers: PeerClient,
): Promise<StoresWithCatalog | undefined> {
  const opened = await directory.open();
  const { nodeId, clusterId } = identityOf(directory);
  const spare = await SpareCatalog.open({
    dataDir: directory.path,
    disk: context.environment.disk,
    clusterId,
    log: opened.log,
  });
  const stores = { ...opened, spare };
  context.resources.defer(() => swapInFetchedCatalog(context));
  const { catalog, log } = stores;
  if (catalog !== undefined && catalogReachesLog(catalog, log)) {
    if (log.recovered.lostAcks && (await settleAcksOfSoleVoter(nodeId, catalog, log))) return undefined;
    if (log.recovered.lostAcks && members.peers().length === 0 && readMembers(catalog).length === 1)
      throw lacksChangesError(context);
    return { ...stores, catalog: await migrateCatalog(context, stores, catalog) };
  }
  const { logger, environment, late, stop } = context;
  const self = describeSelf(context, directory);
  const hadCatalog = log.recovered.base.index > 0;
  late.isNewcomer = !hadCatalog;
  // Every node that joins starts this way.
  const level = hadCatalog ? "warn" : "info";
  const isAlone = members.peers().length === 0;
  if (!isAlone) logger[level]("no usable catalog: fetching one from a peer before taking part in the cluster");
  // The node may have been removed before it ever had a catalog. It can then be added again like any blank node.
  if (!hadCatalog) late.hello ??= () => blankHello(self, undefined, environment.level);
  using removal = hadCatalog ? watchForRemoval(context, directory, { log, members, peers }) : undefined;
  late.initialCatalogPull = new InitialCatalogPull({
    self,
    peers,
    sources: () => members.peers().map(({ id }) => id),
    createInstaller: () => stores.installCatalog(),
    minIndex: () => log.recovered.base.index,
    lastCommand: await lastCommittedCommand(log, environment.tuning.commandWindowEntries),
    clock: environment.clock,
    logger,
    signal: removal === undefined ? stop : AbortSignal.any([stop, removal.signal]),
  });
  if (hadCatalog || isAlone) {
    late.catalogReplacement = await late.initialCatalogPull.tryOnce();
    if (late.catalogReplacement !== undefined) return undefined;
    late.waitReason = "the node is repairing its catalog";
    const failures = await repairCatalog(context, stores);
    late.waitReason = undefined;
    if (failures === undefined) return undefined;
    if (isAlone)
      throw (
        failures.find(({ code }) => code === "not-enough-space" || code === "storage-unreadable") ??
        needsSalvageError(context, failures.map(({ message }) => message).join("; "))
      );
  }
  late.catalogReplacement = await late.initialCatalogPull.pull();
  return undefined;
}

/**
 * Replaces the current catalog with the fetched one. Runs during shutdown, after all users of the catalog have closed.
 */
async function swapInFetchedCatalog({ environment, carryOver, late }: NodeContext): Promise<void> {
  const { catalogReplacement, replicated, isDirectoryForeign } = late;
  if (catalogReplacement === undefined) return;
  if (isDirectoryForeign) return await catalogReplacement.cancel();
  if (!(await installIfNewer(catalogReplacement, replicated?.applied))) return;
  carryOver.hasReplacedCatalog = replicated !== undefined;
  if (replicated === undefined) environment.observer?.firstCatalogInstalled();
  else environment.observer?.installed();
}

function watchForRemoval(
  { config, logger, environment }: NodeContext,
  directory: DataDirectory,
  { log, members, peers }: { readonly log: LogStore; readonly members: MemberDirectory; readonly peers: PeerClient },
): RemovalWatch {
  const { nodeId: id, incarnation, clusterId } = identityOf(directory);
  invariant(clusterId !== undefined, () => `${directory.path} belongs to no cluster`);
  return new RemovalWatch({
    self: { id, incarnation },
    clusterId,
    clusterName: config.cluster,
    // Every catalog that this node ever had was at least as new as the log's base, and listed the node as a member.
    lastMemberIndex: log.recovered.base.index,
    addresses: () => members.addresses(),
    hello: (address) => peers.hello(address),
    clock: environment.clock,
    logger,
  });
}

/**
 * Migrates the catalog if the first release wrote it, and returns the catalog to use. `/readyz` shows the progress.
 * @throws the abort reason if the node is stopped during the migration; the next start repeats the migration.
 */
export async function migrateCatalog(
  { logger, late, stop }: Pick<NodeContext, "logger" | "stop"> & { readonly late: Pick<LateBindings, "waitReason"> },
  stores: OpenedStores,
  catalog: CatalogStore,
): Promise<CatalogStore> {
  try {
    return await migrateCatalogFormat({
      catalog,
      installCatalog: () => stores.installCatalog({ isRewrite: true }),
      logger,
      onProgress: (percent) => {
        stop.throwIfAborted();
        late.waitReason = `migrating the data to the format of this release: ${percent} % done`;
      },
    });
  } catch (error) {
    // The next run of the node then fetches a catalog from a peer.
    if (hasCode(error, "catalog-damaged")) await stores.markCatalogDamaged();
    throw error;
  } finally {
    late.waitReason = undefined;
  }
}

// Finds the command by which a node without a catalog can tell that a peer's catalog continues its own history.

const maxScannedEntries = 256;
const maxScannedBytes = 16 << 20;

/**
 * The last command that the log shows as committed, for a node without a catalog. Undefined if there is no command near
 * the commit index.
 */
export async function lastCommittedCommand(
  log: {
    readonly recovered: Pick<LogStore["recovered"], "base" | "commitIndex">;
    readonly read: LogStore["read"];
  },
  windowEntries: number,
): Promise<KnownCommand | undefined> {
  const { base, commitIndex } = log.recovered;
  const first = logIndex(Math.max(base.index, commitIndex - maxScannedEntries) + 1);
  const entries = first > commitIndex ? [] : await log.read(first, maxScannedBytes);
  const last = entries.findLast(({ kind, index }) => kind === "command" && index <= commitIndex);
  if (last === undefined) return undefined;
  const proposal = decodeProposal(last.data);
  if (refuseExpired(proposal, last.index, windowEntries) !== undefined) return undefined;
  // An earlier duplicate may be the copy that took effect, but no copy can precede the proposal's basis.
  const from = logIndex(proposal.basis + 1);
  return { id: proposal.id, from, through: last.index, windowEntries };
}
