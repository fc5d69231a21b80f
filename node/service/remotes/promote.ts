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
    // A password can add a mirror in an intruder's store, which must not become the source of all other copies.
    requireTokenIfProtected(options, context, "a promotion");
    requireOwned(backup);
    requireUncontested(record);
    if (isStandby) requireStandbyFit({ ...mirror, isBackup: true });
    await (acceptLoss ? requireRestorable(options, found) : requireUncontested(backup));
    const interval = isStandby ? backupEveryMs.standby : backupEveryMs.ordinary;
    const promotion = {
      at: clock.wallMs(),
      isStandby,
      backupEveryMs:
        isStandby === (backup.standby !== undefined) && !backup.isOnOwnMachine
          ? backup.settings.backupEveryMs
          : interval,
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

/** The checks for a switch without the backup, which may be dead. */
async function requireRestorable(options: ServiceOptions, { backup, mirror }: FoundMirror): Promise<void> {
  if (await hasSuccessor(options, successorTimeoutMs))
    throw new DepositoError(
      "precondition-failed",
      `${backup.name} has taken over already, so this server must take no more changes`,
    );
  // The switch cannot be undone, so the leader's last probe is not enough.
  const probe = (signal: AbortSignal) =>
    openOwned(options, mirror.id, signal).catch((error: unknown) => {
      if (!hasCode(error, "remote-foreign")) throw error;
    });
  if (mirror.mark !== undefined) await inStep("read the mirror's owner", () => withDeadline(options, probe));
  requireUncontested(requireRemote(options, mirror.id));
  // A clone without its backup disk would take the mirror before the running original has looked.
  const isProbed = whyNoCopying(options.replication.catalog, backup) === undefined;
  if (isProbed && mirror.mark !== undefined && lacksProof(options, mirror.id))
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
