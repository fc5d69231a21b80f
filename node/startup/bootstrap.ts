/**
 * The startup step for a data directory that does not belong to a cluster yet. The node either founds a cluster with
 * the other configured nodes, possibly from a backup, or joins an existing one.
 */

import { backupId, damagedBackupError } from "../backup/format.ts";
import { formatAddress } from "../base/addresses.ts";
import { type BackupId, logIndex } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import { foundingWrites } from "../catalog/apply/apply.ts";
import { restoredWrites } from "../catalog/apply/founding.ts";
import type { CatalogView, Founding, MemberInfo, Write } from "../catalog/model/types.ts";
import { initialRole } from "../catalog/placement/members.ts";
import { digestHex } from "../catalog/tables/digest.ts";
import { keyText } from "../catalog/tables/keys.ts";
import { metaWrite, readMeta } from "../catalog/tables/meta.ts";
import { advertisedAddress } from "../config/port-settings.ts";
import { agreeOnFounding, askUntilAdded, type FoundingOptions } from "../consensus/membership/founding.ts";
import type { PeerClient } from "../peers/types.ts";
import type { DataDirectory, NodeIdentity } from "../storage/types.ts";
import type { NodeContext } from "./node-context.ts";
import type { RememberedMembers } from "./remembered-members.ts";

/** Waits until the node can found or join a cluster, and records that cluster in the data directory. */
export async function bootstrap(
  context: NodeContext,
  directory: DataDirectory,
  peers: PeerClient,
  remembered: RememberedMembers,
): Promise<void> {
  const { config, logger, environment, late, stop } = context;
  const self = describeSelf(context, directory);
  const options: Omit<FoundingOptions, "seeds"> = {
    clusterName: config.cluster,
    self,
    restored: directory.restored,
    level: environment.level,
    hello: (address) => peers.hello(address),
    setHello: (hello) => {
      late.hello = () => hello;
    },
    onWaiting: (reason) => {
      late.waitReason = reason;
    },
    clock: environment.clock,
    logger,
    signal: stop,
  };
  // A restored node must found its cluster: as a newcomer elsewhere, it would delete its blobs as orphans.
  late.isNewcomer = config.join !== undefined && directory.restored === undefined;
  const outcome =
    config.join === undefined || directory.restored !== undefined
      ? await agreeOnFounding({ ...options, seeds: config.nodes })
      : await askUntilAdded({
          ...options,
          contacts: config.join.filter((address) => formatAddress(address) !== formatAddress(self.peer)),
          askToJoin: (address) => peers.askToJoin(address, self.peer),
        });
  late.waitReason = undefined;
  if (outcome.type === "join") {
    const { clusterId, members } = outcome.roster;
    // Saved first: once the directory is bound to the cluster, the node looks for a catalog only at known members.
    await remembered.save(members);
    await directory.join(clusterId);
    logger.info({ cluster: clusterId }, "joining the cluster");
    return;
  }
  const { founding } = outcome;
  const { writes, meta } = foundingWrites(founding);
  const { restored } = directory;
  if (restored === undefined) await directory.bootstrap(founding, writes, meta.applied);
  else await directory.bootstrapFromBackup(founding, (backup) => restoredCatalogWrites(backup, restored, founding));
  logger.info(
    {
      cluster: founding.clusterId,
      members: founding.members.map(({ id }) => id),
      backup: restored,
    },
    "cluster founded",
  );
}

/** Returns this node's member information, as announced to peers. */
export function describeSelf({ nodeConfig }: NodeContext, directory: DataDirectory): MemberInfo {
  const { id, role, zone, machine, api, peer } = nodeConfig;
  const { incarnation } = identityOf(directory);
  const addresses = { api: advertisedAddress(api), peer: advertisedAddress(peer) };
  return { id, ...initialRole(role), zone, machine, ...addresses, incarnation };
}

/** Returns the identity of the data directory, which must already be claimed. */
export function identityOf({ identity, path }: DataDirectory): NodeIdentity {
  invariant(identity !== undefined, () => `${path} has no identity`);
  return identity;
}

// Turns the catalog of a backup into the initial catalog of a new cluster, for disaster recovery. Called by
// `startup/bootstrap.ts`.

/** More entries than a cluster writes while a backup is still useful: ten thousand per second for ten months. */
const indexGap = 2 ** 38;

/**
 * Returns the writes that convert the catalog; they are identical on every seed node. The new log index starts far
 * above any index that the old cluster can have reached, and differs for each new cluster. So a version, or an ETag
 * derived from it, never refers to two states of a file, even if a backup is restored twice.
 * @throws {DepositoError} `backup-damaged`: the catalog was already converted for another cluster.
 */
export function restoredCatalogWrites(catalog: CatalogView, restored: BackupId, founding: Founding): readonly Write[] {
  const meta = readMeta(catalog);
  // The writes are already applied if an earlier start was killed right after making them.
  if (meta.clusterId === founding.clusterId) return [];
  if (backupId({ ...meta, digest: digestHex(meta.digest) }) !== restored)
    throw damagedBackupError(
      "this copy was already used to found another cluster, without this node: restore the node again",
    );
  const index = logIndex(meta.applied.index + indexGap + indexOffsetOf(founding));
  const shiftedMeta = metaWrite({ ...meta, applied: { ...meta.applied, index } });
  const metaKeyText = keyText(shiftedMeta.key);
  return restoredWrites(
    { get: (key) => (keyText(key) === metaKeyText ? shiftedMeta.value : catalog.get(key)) },
    founding,
  );
}

/** Returns a number below `indexGap`, derived from the cluster id, which is a digest of random incarnations. */
function indexOffsetOf({ clusterId }: Founding): number {
  return Number.parseInt(clusterId.replaceAll("-", "").slice(0, 12), 16) % indexGap;
}
