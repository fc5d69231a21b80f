/** Opens a bucket as an operator does who has kept every recovery key. */

import type { RemoteRecord } from "../../../node/catalog/model/remote-types.ts";
import { type BackupCover, readBackupObject } from "../../../node/remote/backups/backup-object.ts";
import { newestKey } from "../../../node/remote/format/keyring.ts";
import { relatedOwner } from "../../../node/remote/owner.ts";
import type { RemoteStore } from "../../../node/remote/types.ts";
import { assertCheck } from "../checkers/violation.ts";
import type { BackedUpStore } from "../points/point-checks.ts";
import type { OperatorSecrets } from "../points/restore-point.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { keysOf } from "../scenarios/remote-restore.ts";

interface OpenStore {
  readonly secrets: OperatorSecrets;
  readonly coverOf: (id: string) => Promise<BackupCover>;
}

const never = new AbortController().signal;

/** Uses the last of the recovery keys of `backup` that has reached the bucket. */
export async function openStore(
  { world, secrets }: Pick<BackedUpStore, "world" | "secrets">,
  backup: RemoteRecord,
  store: RemoteStore,
): Promise<OpenStore> {
  const allKeys = await keysOf(world, backup, new SeededRandom(world.plan.seed, "unused nonces"));
  const owner = await relatedOwner(store, allKeys, never);
  assertCheck("PointsRestore", owner !== undefined, () => "no recovery key opens the bucket");
  return {
    secrets: { ...secrets, recoveryKey: newestKey(owner.keys) },
    coverOf: (id) => readBackupObject({ store, keys: owner.keys, id }, never, async (read) => read),
  };
}
