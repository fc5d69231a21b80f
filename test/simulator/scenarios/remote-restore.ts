/** Erases every disk, and restores the cluster from a remote alone. */

import { choosePoint } from "../../../client/base/choose-point.ts";
import type { RemoteRecord } from "../../../node/catalog/model/remote-types.ts";
import { nodeReplicaCount } from "../../../node/catalog/placement/remote-replica.ts";
import type { FileKey } from "../../../node/encryption/file-key.ts";
import { planRestore, type RestorePlan } from "../../../node/remote/backups/plan-restore.ts";
import { type Keyring, newestKey } from "../../../node/remote/format/keyring.ts";
import { RemoteSecrets, remoteSecretsPurpose } from "../../../node/remote/secrets.ts";
import { deriveKeysQuickly } from "../../remote/support/test-remotes.ts";
import { assertCheck } from "../checkers/violation.ts";
import { remoteCredentials } from "../clients/remote-operator.ts";
import type { TieringClient } from "../clients/tiering-client.ts";
import type { SimulatedBucket } from "../remote/simulated-bucket.ts";
import { maxLateMs } from "../remote/simulated-store.ts";
import { SeededRandom, toRandomSource } from "../runtime/seeded-random.ts";
import { clusterSecret, type World } from "../world.ts";
import { restoreFrom, stopCluster } from "./backup-restore.ts";
import { readTieredFiles, waitUntilNone } from "./remotes.ts";
import { settleTimeoutMs, waitUntil } from "./wait-until.ts";

/** Returns false, and leaves the cluster alone, if no remote has a finished backup under its newest key. */
export async function restoreFromRemote(world: World): Promise<boolean> {
  const { timeline, plan } = world;
  const random = new SeededRandom(plan.seed, "restore from a remote");
  const record = world.checks.remotes.records.find(
    ({ state, backups }) => state === "active" && backups.some(({ sizeBytes }) => sizeBytes !== undefined),
  );
  const bucket = world.buckets.find(({ name }) => name === record?.bucket);
  // Which key opens the remote after a rotation depends on the requests that are still under way.
  if (record === undefined || bucket === undefined || plan.faults.includes("rotate a remote's key")) return false;
  clusterKeysOf(world);
  await stopCluster(world);
  await timeline.sleep(maxLateMs);
  for (const each of world.buckets) each.heal();
  const source = await planRestoreFrom(world, bucket, record, "take", random);
  for (const node of world.nodes) node.replaceDisk();
  await restoreFrom(world, source);
  return true;
}

const seenKeys = new WeakMap<World, readonly FileKey[]>();

/** The cluster's encryption keys. They are remembered, because only a running node has them. */
function clusterKeysOf(world: World): readonly FileKey[] {
  const keys = [...world.hosts.apis.values()].flatMap(({ options }) => options.service.clusterKeys.all());
  if (keys.length > 0) seenKeys.set(world, keys);
  return seenKeys.get(world) ?? [];
}

export async function keysOf(world: World, { sealedKeys }: RemoteRecord, random: SeededRandom): Promise<Keyring> {
  const sealingKeys = await deriveKeysQuickly({ secret: clusterSecret }, remoteSecretsPurpose);
  const encryptionKeys = (purpose: string) => clusterKeysOf(world).map((key) => key.keyFor(purpose));
  return new RemoteSecrets(sealingKeys, toRandomSource(random), encryptionKeys).openKeys(sealedKeys);
}

/** Chooses the newest backup in the bucket, as `deposito restore --from-remote` does. */
export async function planRestoreFrom(
  world: World,
  bucket: SimulatedBucket,
  record: RemoteRecord,
  ownership: "take" | "leave",
  random: SeededRandom,
): Promise<RestorePlan> {
  const sealingKeys = await deriveKeysQuickly({ secret: clusterSecret }, remoteSecretsPurpose);
  const keys = await keysOf(world, record, random);
  const { url, prefix, region } = record;
  return await planRestore({
    // A cluster that still runs would replace the backup while it is being restored.
    store: bucket.frozen(),
    address: { url, bucket: bucket.name, prefix, region },
    credentials: remoteCredentials,
    recoveryKey: newestKey(keys),
    sealingKeys: { clients: [], remotes: sealingKeys },
    backupId: undefined,
    ownership,
    nowMs: 0,
    choosePoint,
    onDamaged: () => undefined,
    signal: new AbortController().signal,
  });
}

/** Whatever the backup lists on a remote must be there unless a fault damaged it, must be readable, and must return to the nodes. */
export async function verifyRestoredFromRemote(world: World, tiering: TieringClient | undefined): Promise<void> {
  const { remotes, copies } = world.checks;
  await waitUntil(world, "the restored cluster applies entries", settleTimeoutMs, () => remotes.records.length > 0);
  for (const { name, blob } of remotes.files()) {
    const copy = remotes.copyOf(blob.blobId);
    const isExcused = copy === undefined || copy.bucket.wasDamaged(copy.key) || copy.bucket.wasDrained;
    assertCheck("BackupsComplete", isExcused || remotes.hasIntactCopy(blob.blobId), () => {
      return `the restored record of ${name} points to ${copy?.key}, which is gone`;
    });
  }
  const random = new SeededRandom(world.plan.seed, "restored from a remote");
  if (tiering !== undefined) await readTieredFiles(world, tiering, () => random.pick(world.nodes).id);
  const waiting = () =>
    remotes.files().filter((file) => {
      const { blobId } = file.blob;
      return remotes.hasIntactCopy(blobId) && nodeReplicaCount(file) > 0 && copies.holdersOf(blobId).length === 0;
    });
  await waitUntilNone(world, "the nodes are refilled", waiting);
  world.coverage.count("clusters restored from a remote");
}
