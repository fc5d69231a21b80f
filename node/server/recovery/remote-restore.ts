/** Finds and verifies a backup on a remote. This precedes any change to the disk. */

import { choosePoint } from "../../../client/base/choose-point.ts";
import { formatRemoteAddress } from "../../../client/base/remote-address.ts";
import { systemClock } from "../../base/clock.ts";
import { systemRandom } from "../../base/random-source.ts";
import { deriveKeys } from "../../base/sealing.ts";
import type { EncryptionKey } from "../../config/encryption-key.ts";
import { SealedSecrets } from "../../encryption/sealed-secrets.ts";
import { planRestore, type RestorePlan } from "../../remote/backups/plan-restore.ts";
import type { RowChanges, SealingKeys } from "../../remote/backups/restored-rows.ts";
import { parseRecoveryKey } from "../../remote/format/recovery-key.ts";
import { remoteSecretsPurpose } from "../../remote/secrets.ts";
import type { RemoteStore } from "../../remote/types.ts";
import { isFolder } from "../../remote/types.ts";
import { systemNetwork } from "../../startup/network.ts";
import { keyForRestore } from "../../storage/system/folder-marker.ts";
import { withStoppedLoan } from "../lend/stopped-loan.ts";
import { describeMissingKey } from "./needed-key.ts";
import type { RestoreCommandOptions } from "./restore.ts";

/** Which backup to read, and how. */
export interface RemoteSource
  extends Pick<
    Parameters<typeof planRestore>[0],
    | "address"
    | "credentials"
    | "backupId"
    | "asOfMs"
    | "hasOldAccess"
    | "ownership"
    | "onDamaged"
    | "onDamagedOwner"
    | "isEncryptionKeyLost"
    | "isOnOwnMachine"
    | "roomBytes"
  > {
  /** As the operator gave it. */
  readonly recoveryKey: string;
  readonly isOnDemand?: RowChanges["isOnDemand"];
  /** Set if the store is the bucket of this lent directory, and `deposito lend` is not running there. */
  readonly stoppedLoan?: string | undefined;
  /** Gets what is damaged in that directory. */
  readonly onDamagedLoan?: (line: string) => void;
  readonly onThrottled?: (error: Error) => void;
  /** Gets the chosen backup before the disk is changed, and throws to decline it. See `describeMissingKey`. */
  readonly confirm?: (
    backup: RemoteBackup & Pick<RestorePlan, "findNewerFiles">,
    missingKey: string | undefined,
  ) => Promise<{ readonly hasWaited: boolean }>;
}

export type RemoteBackup = Pick<
  RestorePlan,
  | "id"
  | "header"
  | "lost"
  | "otherRemotes"
  | "promotedName"
  | "newer"
  | "later"
  | "isPartial"
  | "nearerId"
  | "replacedKey"
  | "standby"
  | "lacksRoom"
  | "neededRemotes"
>;

/** What the new cluster will run with. */
export interface NewSecrets {
  readonly secret: string;
  readonly encryptionKeys: readonly EncryptionKey[];
}

/**
 * Calls `restore` with the chosen backup.
 * @throws {DepositoError} with advice, before `restore` is called
 */
export async function restoreFromRemote<Result>(
  source: RemoteSource,
  { secret, encryptionKeys, stop: signal }: NewSecrets & { readonly stop: AbortSignal },
  restore: (from: RestoreCommandOptions["from"]) => Promise<Result>,
): Promise<{ readonly result: Result; readonly remoteBackup: RemoteBackup }> {
  const { address } = source;
  const recoveryKey = parseRecoveryKey(source.recoveryKey);
  const { onDamagedLoan: note = () => undefined } = source;
  return await withSourceStore(source, { report: { note, doubt: note }, stop: signal }, async (store) => {
    const sealingKeys = await sealingKeysOf(secret);
    const folderKey = isFolder(address) && (await keyForRestore(address.bucket, source.ownership !== "leave"));
    const request = {
      ...source,
      choosePoint,
      ...(folderKey && { credentials: folderKey }),
      store,
      recoveryKey,
      sealingKeys,
      nowMs: systemClock.wallMs(),
      signal,
    };
    const missingKeyOf = ({ clusterKeys }: RestorePlan) => describeMissingKey(clusterKeys, encryptionKeys);
    let plan = await planRestore(request);
    if ((await source.confirm?.(plan, missingKeyOf(plan)))?.hasWaited) {
      // A server that still runs has gone on saving points, and may have expired the confirmed one.
      const latest = await planRestore(request);
      if (losesNoMore(latest, plan) && missingKeyOf(latest) === missingKeyOf(plan)) plan = latest;
    }
    const isRehearsal = source.ownership === "leave" && source.isEncryptionKeyLost !== true;
    const result = await restore({
      ...plan,
      isRehearsal,
      name: `backup ${plan.id} on ${formatRemoteAddress(address)}`,
    });
    return { result, remoteBackup: plan };
  });
}

/** Calls `use` with the store that the source names. */
export async function withSourceStore<Result>(
  source: RemoteSource,
  context: Parameters<typeof withStoppedLoan>[0],
  use: (store: RemoteStore) => Promise<Result>,
): Promise<Result> {
  if (source.stoppedLoan !== undefined) return await withStoppedLoan(context, source.stoppedLoan, use);
  const store = await openSourceStore(source);
  return await use(store).finally(() => store.close());
}

/** Whether the operator's consent to `confirmed` covers `plan` too. */
export function losesNoMore(plan: RestorePlan, confirmed: RestorePlan): boolean {
  return (
    !plan.isPartial &&
    plan.header.madeAt >= confirmed.header.madeAt &&
    (plan.standby === confirmed.standby || (confirmed.standby === "following" && plan.standby === "handing-over")) &&
    plan.lost.count <= confirmed.lost.count &&
    plan.lost.oldestMs >= confirmed.lost.oldestMs &&
    plan.neededRemotes.every((name) => confirmed.neededRemotes.includes(name))
  );
}

/** Opens the store for a recovery command. Unlike a node's store, it waits while the remote throttles. */
export function openSourceStore(
  source: Pick<RemoteSource, "address" | "credentials" | "onThrottled">,
): Promise<RemoteStore> {
  const { address, credentials, onThrottled = () => undefined } = source;
  const { random } = systemRandom;
  return systemNetwork.remoteStore({ ...address, credentials, clock: systemClock, random, onThrottled });
}

async function sealingKeysOf(secret: string): Promise<SealingKeys> {
  const clients = await new SealedSecrets({ secret, random: systemRandom }).sealingKeys();
  return { clients, remotes: await deriveKeys({ secret }, remoteSecretsPurpose) };
}
