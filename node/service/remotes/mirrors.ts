/** An operator's requests about the backup's mirrors. The leader does the copying (`maintenance/mirror/`). */

import { DepositoError } from "../../base/errors.ts";
import type { CommandOf } from "../../catalog/commands/command-types.ts";
import {
  type MirrorRecord,
  type MirrorSettings,
  type Promotion,
  placeOf,
  type RemoteRecord,
} from "../../catalog/model/remote-types.ts";
import { type FoundMirror, readMirrorByName } from "../../catalog/remotes/mirrors.ts";
import { readBackupRemote } from "../../catalog/remotes/read-remotes.ts";
import { backupEveryMs } from "../../catalog/remotes/standby.ts";
import { readLineage } from "../../catalog/tables/lineage.ts";
import { hasSuccessor } from "../../maintenance/remote/find-successor.ts";
import { relatedOwner } from "../../remote/owner.ts";
import { isFolder, type RemoteAddress, type RemoteCredentials } from "../../remote/types.ts";
import type { ServiceOptions } from "../options.ts";
import { type Consent, type Consequence, consequence, requireConsent } from "../request/consent.ts";
import type { MembershipContext } from "../request/propose-once.ts";
import { refuseOverlap, requireFreeName } from "./add-remote.ts";
import { changeRemote } from "./change-remote.ts";
import { findMirror } from "./find-remote.ts";
import { checkFolder, onDataDisk } from "./folder-remote.ts";
import { shortenedReach } from "./history.ts";
import { changeOnce } from "./operator-request.ts";
import { requireTokenIfProtected } from "./protection.ts";
import { requireStandbyFit, successorTimeoutMs } from "./standby.ts";
import { inStep, refuseEnclosingRemote, requireEmpty, tryStore } from "./try-store.ts";
import type { ConnectionChange, MirrorChange, MirrorOperations, NewMirror, PromotionRequest } from "./types.ts";

const dayMs = 86_400_000;

/** A disk may be connected only once a week, while a bucket should always answer. */
function defaultSettings(address: Pick<RemoteAddress, "url">): MirrorSettings {
  return { maxBytesPerSecond: 0, copyEveryMs: 5 * 60_000, warnAfterMs: isFolder(address) ? 10 * dayMs : dayMs };
}

export async function addMirror(
  options: ServiceOptions,
  { credentials, ...request }: NewMirror,
  context: MembershipContext,
): ReturnType<MirrorOperations["add"]> {
  const { replication, remotes, clock, logger } = options;
  const { name, url, bucket, prefix, region = "us-east-1", addressing, caCertificate } = request;
  const address = { url, bucket, prefix, region, addressing, caCertificate: caCertificate || undefined };
  let tried = { keepsVersions: false, sharesDisk: false };
  await changeOnce(replication, context, ["add-mirror", request], async () => {
    const backup = requireOwnBackup(options);
    requireFreeName(options, name);
    refuseOverlap(options, address);
    if (isFolder(address)) await refuseKnownFolder(options, backup, credentials);
    tried = await tryPlace(options, backup, { address, credentials, request, consent: context.consent });
    const sealedCredentials = (await remotes.secrets()).sealCredentials(credentials);
    const settings = { ...defaultSettings(address), ...request.settings };
    return { type: "add-mirror", place: { name, ...address, sealedCredentials }, settings, at: clock.wallMs() };
  });
  logger.info({ mirror: name, url, bucket, prefix }, "added a mirror");
  return { ...findMirror(replication.catalog, name), ...tried };
}

interface Place {
  readonly address: RemoteAddress;
  readonly credentials: RemoteCredentials;
  readonly request: ConnectionChange;
  readonly consent: Consent | undefined;
  /** Set if the catalog counts backups there, which an empty store would make untrue. */
  readonly mustHaveCopy?: boolean;
}

/** The store must be empty, or have objects of this backup, which are then not copied again. */
async function tryPlace(options: ServiceOptions, backup: RemoteRecord, place: Place) {
  const { address, credentials, request, mustHaveCopy } = place;
  const sharesDisk = await checkFolder(options, address, credentials, { ...request, isBackup: true });
  requireConsent(place.consent, onDataDisk(address, sharesDisk));
  const { keys } = await inStep("open the backup", () => options.remotes.open(backup));
  const trial = { address, credentials, isThorough: true };
  const { keepsVersions } = await tryStore(options, trial, async (store, signal, seen) => {
    const owner = await inStep("read the store's owner", () => relatedOwner(store, keys, signal));
    const isOwn = readLineage(options.replication.catalog).some(({ clusterId }) => clusterId === owner?.clusterId);
    if (!isOwn && mustHaveCopy)
      throw new DepositoError(
        "remote-unusable",
        "this address holds no copy of the backup: check it, or remove the mirror and add this store with --mirror",
      );
    if (!isOwn) await requireEmpty(store, signal);
    await refuseEnclosingRemote(options, trial, signal);
    return seen;
  });
  return { keepsVersions, sharesDisk };
}

/** Disks may take turns at one path, so only the marker shows that somebody has forgotten to swap them. */
async function refuseKnownFolder(
  { remotes }: ServiceOptions,
  backup: RemoteRecord,
  { secretAccessKey: marker }: RemoteCredentials,
  self?: MirrorRecord,
): Promise<void> {
  const secrets = await remotes.secrets();
  const folders = [backup, ...(backup.mirrors ?? [])].filter((each) => each !== self && isFolder(each));
  const same = await inStep("open the backup", async () =>
    folders.find((each) => secrets.openCredentials(each.sealedCredentials).secretAccessKey === marker),
  );
  if (same !== undefined)
    throw new DepositoError(
      "name-taken",
      `this folder is ${same.name} already: mount another disk. If it is a copy, first delete its subfolder .deposito-remote-…`,
    );
}

function requireOwnBackup({ replication: { catalog } }: ServiceOptions): RemoteRecord {
  const backup = readBackupRemote(catalog);
  if (backup === undefined)
    throw new DepositoError(
      "precondition-failed",
      "a mirror copies the backup, and there is none: add this store with --backup instead",
    );
  if (backup.isReadOnly || backup.isForeign)
    throw new DepositoError(
      "precondition-failed",
      `another cluster owns ${backup.name}: if that one is gone for good, first run deposito remote set ${backup.name} --take-over`,
    );
  return backup;
}

type Fields = Omit<CommandOf<"set-mirror">, "type" | "mirrorId">;

function setMirror(
  { replication }: ServiceOptions,
  { name, context, fingerprint }: { name: string; context: MembershipContext; fingerprint: readonly unknown[] },
  fieldsFor: (found: FoundMirror) => Fields | Promise<Fields>,
): Promise<unknown> {
  return changeOnce(replication, context, ["set-mirror", name, ...fingerprint], async () => {
    const found = findMirror(replication.catalog, name);
    return { type: "set-mirror", mirrorId: found.mirror.id, ...(await fieldsFor(found)) };
  });
}

export async function changeMirror(
  options: ServiceOptions,
  name: string,
  { settings, ...change }: MirrorChange,
  context: MembershipContext,
): Promise<FoundMirror> {
  const fingerprint = [settings, { ...change, credentials: change.credentials !== undefined }];
  await setMirror(options, { name, context, fingerprint }, async ({ backup, mirror }) => {
    const fields = { seen: mirror.changedBy, settings: { ...mirror.settings, ...settings } };
    if (Object.values(change).every((value) => value === undefined)) return fields;
    // The new host would get requests that are signed with the store's key, and could pass them on.
    if (change.address !== undefined) requireTokenIfProtected(options, context, "a new address");
    const secrets = await options.remotes.secrets();
    const credentials =
      change.credentials ??
      (await inStep("open the mirror", async () => secrets.openCredentials(mirror.sealedCredentials)));
    const { region = mirror.region, addressing = mirror.addressing, caCertificate = mirror.caCertificate } = change;
    const address = {
      ...placeOf(mirror),
      ...change.address,
      region,
      addressing,
      caCertificate: caCertificate || undefined,
    };
    if (change.address !== undefined) refuseOverlap(options, address, mirror);
    if (isFolder(address)) await refuseKnownFolder(options, backup, credentials, mirror);
    const mustHaveCopy = change.address !== undefined && mirror.backups.length > 0;
    // The present address was accepted when it was set.
    const consent = change.address === undefined ? "all" : context.consent;
    await tryPlace(options, backup, { address, credentials, request: change, mustHaveCopy, consent });
    return { ...fields, place: { ...address, sealedCredentials: secrets.sealCredentials(credentials) } };
  });
  return findMirror(options.replication.catalog, name);
}

/** Without `deletesObjects`, the store keeps a whole backup, which the recovery key opens. */
export async function removeMirror(
  options: ServiceOptions,
  name: string,
  { deletesObjects = false, ...context }: MembershipContext & { readonly deletesObjects?: boolean },
): Promise<void> {
  await setMirror(options, { name, context, fingerprint: ["remove", deletesObjects] }, () => {
    if (deletesObjects) requireOwnBackup(options);
    return { request: deletesObjects ? "empty" : "remove" };
  });
  options.logger.info({ mirror: name, deletesObjects }, "removing a mirror");
}

export async function cancelMirrorChange(
  options: ServiceOptions,
  name: string,
  context: MembershipContext,
): Promise<FoundMirror> {
  await setMirror(options, { name, context, fingerprint: ["cancel"] }, () => ({ request: "cancel" }));
  return findMirror(options.replication.catalog, name);
}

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
  await setMirror(options, { name, context, fingerprint: ["promote", isStandby, acceptLoss] }, async (found) => {
    const { backup, mirror } = found;
    // A password can add a mirror in an intruder's store, which must not become the source of all other copies.
    requireTokenIfProtected(options, context, "a promotion");
    requireOwnBackup(options);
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
      formerSettings: defaultSettings(backup),
    };
    requireConsent(context.consent, promotionConsequences(found, promotion, acceptLoss));
    return { promotion, ...(acceptLoss && { request: "switch-now" }) };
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

function requireUncontested({ name, contestedAt }: RemoteRecord): void {
  if (contestedAt !== undefined)
    throw new DepositoError(
      "precondition-failed",
      `a copy or the original of this cluster uses ${name} too: if that one is gone for good, run deposito remote set ${name} --take-over`,
    );
}

/** The checks for a switch without the backup, which may be dead. */
async function requireRestorable(options: ServiceOptions, { backup, mirror }: FoundMirror): Promise<void> {
  if (await hasSuccessor(options, successorTimeoutMs))
    throw new DepositoError(
      "precondition-failed",
      `${backup.name} has taken over already, so this server must take no more changes`,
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
