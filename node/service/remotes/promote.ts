/** An operator's request to make a mirror the backup. The leader carries it out (`maintenance/mirror/`). */

import { DepositoError, hasCode } from "../../base/errors.ts";
import type { Promotion } from "../../catalog/model/remote-types.ts";
import { type FoundMirror, readMirrorByName } from "../../catalog/remotes/mirrors.ts";
import { readBackupRemote } from "../../catalog/remotes/read-remotes.ts";
import { backupEveryMs } from "../../catalog/remotes/standby.ts";
import { whyNoCopying } from "../../maintenance/mirror/open-mirror.ts";
import { hasSuccessor } from "../../maintenance/remote/find-successor.ts";
import { lacksProof, openOwned, requireRemote } from "../../maintenance/remote-ownership.ts";
import { relatedOwner } from "../../remote/owner.ts";
import type { ServiceOptions } from "../options.ts";
import { type Consequence, consequence, requireConsent } from "../request/consent.ts";
import { defaultMirrorSettings } from "./add-remote.ts";
import { changeRemote } from "./change-remote.ts";
import { findStore } from "./find-remote.ts";
import { shortenedReach } from "./history.ts";
import { changeOnce } from "./operator-request.ts";
import { requireOwned, requireUncontested } from "./ownership.ts";
import { requireTokenIfProtected } from "./protection.ts";
import { requireStandbyFit, successorTimeoutMs } from "./standby.ts";
import { inStep, tryStore, withDeadline } from "./try-store.ts";
import type { PromotionRequest, Store } from "./types.ts";

/** Returns the mirror while the leader has yet to switch, and undefined once the store of that name is the backup. */
export async function promoteMirror(
  options: ServiceOptions,
  name: string,
  { isStandby = false, acceptLoss = false, ...context }: PromotionRequest,
): Promise<FoundMirror | undefined> {
  const { replication, clock, logger } = options;
  await replication.barrier();
  const isBackup = () => readBackupRemote(replication.catalog)?.name.toLowerCase() === name.toLowerCase();
  if (isBackup()) {
    if (isStandby && readBackupRemote(replication.catalog)?.standby === undefined)
      await changeRemote(options, name, { isStandby }, context);
    return undefined;
  }
  await changeOnce(replication, context, ["set-mirror", name, "promote", isStandby, acceptLoss], async () => {
    const found = findStore(replication.catalog, name, { onlyMirrors: true }) as Store & FoundMirror;
    const { backup, mirror, record } = found;
    // An intruder with a stolen password can add a mirror in their own bucket. That mirror must not become the backup,
    // from which all other mirrors are copied.
    requireTokenIfProtected(options, context, "a promotion");
    requireOwned(backup);
    requireUncontested(record);
    if (isStandby) requireStandbyFit({ ...mirror, isBackup: true });
    await (acceptLoss ? requireRestorable(options, found) : requireUncontested(backup));
    const defaultEveryMs = isStandby ? backupEveryMs.standby : backupEveryMs.ordinary;
    // The new backup inherits the interval if it has the same role as the old one, standby or not. A standby that has
    // taken over (`isOnOwnMachine`) passes no interval on.
    const keepsRole = isStandby === (backup.standby !== undefined) && !backup.isOnOwnMachine;
    const promotion = {
      at: clock.wallMs(),
      isStandby,
      backupEveryMs: keepsRole ? backup.settings.backupEveryMs : defaultEveryMs,
      formerSettings: defaultMirrorSettings(backup),
    };
    requireConsent(context.consent, promotionConsequences(found, promotion, acceptLoss));
    return { type: "set-mirror", mirrorId: mirror.id, promotion, ...(acceptLoss && { request: "switch-now" }) };
  }).catch((error: unknown) => {
    // The leader may have switched in between.
    if (!isBackup()) throw error;
  });
  logger.info({ mirror: name, isStandby, acceptLoss }, "promoting a mirror");
  return readMirrorByName(replication.catalog, name);
}

function promotionConsequences(
  { backup, mirror }: FoundMirror,
  promotion: Promotion,
  isBackupGone: boolean,
): readonly Consequence[] {
  const { isStandby, backupEveryMs, at } = promotion;
  // Repeating the request only waits again.
  if (mirror.promotion?.isStandby === isStandby) return [];
  const endsStandby = backup.standby !== undefined && !backup.isOnOwnMachine && !isBackupGone && !isStandby;
  const ended = endsStandby ? [consequence("standby-ended", backup.name, 1, { mirror: mirror.name })] : [];
  return [...ended, ...shortenedReach(backup, { backupEveryMs }, at)];
}

/**
 * The checks before a switch with `acceptLoss`, which does not wait for the backup because that may be gone. No standby
 * may have taken over, no other cluster may use the mirror, and the mirror must hold a copy of this backup.
 */
async function requireRestorable(options: ServiceOptions, { backup, mirror }: FoundMirror): Promise<void> {
  if (await hasSuccessor(options, successorTimeoutMs))
    throw new DepositoError(
      "precondition-failed",
      `${backup.name} has taken over already, so this server must take no more changes`,
    );
  // The switch cannot be undone, so check the mirror's owner now and do not rely on the leader's last check. If there
  // is another owner, the check records that in the catalog, and `requireUncontested` below refuses.
  const probe = (signal: AbortSignal) =>
    openOwned(options, mirror.id, signal).catch((error: unknown) => {
      if (!hasCode(error, "remote-foreign")) throw error;
    });
  if (mirror.mark !== undefined) await inStep("read the mirror's owner", () => withDeadline(options, probe));
  requireUncontested(requireRemote(options, mirror.id));
  // This cluster may be a clone, such as a copied virtual machine without the backup's disk. It must not take the
  // mirror before a running original has had time to object (the proof in `remote-ownership.ts`). The proof is demanded
  // only while the leader copies to mirrors, because otherwise it would never come.
  const canGetProof = whyNoCopying(options.replication.catalog, backup) === undefined;
  if (canGetProof && mirror.mark !== undefined && lacksProof(options, mirror.id))
    throw new DepositoError(
      "precondition-failed",
      `deposito first makes sure that no copy of this cluster uses ${mirror.name}: try again in three minutes, or first run deposito remote set ${mirror.name} --take-over`,
    );
  const secrets = await options.remotes.secrets();
  const { keys, credentials } = await inStep("open the mirror", async () => ({
    keys: secrets.openKeys(backup.sealedKeys),
    credentials: secrets.openCredentials(mirror.sealedCredentials),
  }));
  const owner = await tryStore(options, { address: mirror, credentials }, (store, signal) =>
    inStep("read the mirror's owner", () => relatedOwner(store, keys, signal)),
  );
  if (owner?.mirrorId !== mirror.id)
    throw new DepositoError("remote-unusable", `${mirror.name} holds no copy of the backup: promote another mirror`);
}
