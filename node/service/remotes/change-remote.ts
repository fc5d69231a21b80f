/** Changes a remote's address, credentials, settings, key or owner. What could cut the cluster off is tried first. */

import { asExpectedError, DepositoError, hasCode } from "../../base/errors.ts";
import type { ClusterId } from "../../base/ids.ts";
import type { CommandOf } from "../../catalog/commands/command-types.ts";
import type { RemoteBackup, RemoteRecord } from "../../catalog/model/remote-types.ts";
import { mayRefer } from "../../catalog/remotes/backups.ts";
import { readMeta } from "../../catalog/tables/meta.ts";
import { openOwnedMirror } from "../../maintenance/mirror/open-mirror.ts";
import { RemoteContext } from "../../maintenance/remote/context.ts";
import { compareObjects } from "../../maintenance/remote/inventory.ts";
import { unknownBackups } from "../../maintenance/remote/unknown.ts";
import { keptBackups, reasonsToKeep } from "../../maintenance/remote-backup/retention.ts";
import { openOwned, requireUnshared, takeOwnership } from "../../maintenance/remote-ownership.ts";
import { backupKey, listBackupObjects } from "../../remote/backups/backup-object.ts";
import { type Keyring, keyCheckOf, rotateKeyring } from "../../remote/format/keyring.ts";
import { formatRecoveryKey } from "../../remote/format/recovery-key.ts";
import { dataKey } from "../../remote/layout.ts";
import { noPreviousOwner, type Owner, readOwner } from "../../remote/owner.ts";
import { isFolder, type RemoteCredentials, type RemoteStore } from "../../remote/types.ts";
import type { ServiceOptions } from "../options.ts";
import { type Consequence, requireConsent } from "../request/consent.ts";
import { type MembershipContext, proposeOnce } from "../request/propose-once.ts";
import { refuseOverlap } from "./add-remote.ts";
import { findRemote, summaryOf } from "./find-remote.ts";
import { checkFolder, onDataDisk } from "./folder-remote.ts";
import { shortenedReach } from "./history.ts";
import { changeOnce, requireUnchanged } from "./operator-request.ts";
import { protectionFields, requireTokenIfProtected } from "./protection.ts";
import { standbyFields } from "./standby.ts";
import { inStep, tryStore, withDeadline } from "./try-store.ts";
import type { RemoteChange, RemoteOperations } from "./types.ts";

type Tried = Omit<CommandOf<"set-remote">, "type" | "remoteId"> & { readonly consequences?: readonly Consequence[] };

const comparisonMs = 10_000;
/** The record's own credentials may be the ones that the request replaces. */
const ownerCheckMs = 5000;

export async function changeRemote(
  options: ServiceOptions,
  name: string,
  change: RemoteChange,
  context: MembershipContext,
): ReturnType<RemoteOperations["set"]> {
  const { replication, remotes, clock, logger } = options;
  const {
    settings: _,
    isStandby: __,
    isHandingOver: ___,
    historyMs,
    isProtected,
    acknowledgesLoss,
    ...others
  } = change;
  const { credentials, rotateKey, takeOver } = others;
  const fingerprint = ["set-remote", name, { ...change, credentials: credentials !== undefined }];
  const earlier = await changeOnce(replication, context, fingerprint, async () => {
    const before = findRemote(replication.catalog, name);
    if (rotateKey) requireTokenIfProtected(options, context, "a new recovery key");
    if (change.address !== undefined) requireTokenIfProtected(options, context, "a new address");
    const protection = protectionFields(options, isProtected);
    const standby = await standbyFields(options, before, change);
    const needsTrial = Object.values(others).some((value) => value !== undefined);
    const { consequences = [], ...tried } = needsTrial ? await tryChange(options, before, change) : {};
    const shortened = shortenedReach(before, { ...standby.settings, historyMs }, clock.wallMs());
    requireConsent(context.consent, [...consequences, ...shortened]);
    return {
      type: "set-remote",
      remoteId: before.id,
      ...standby,
      ...protection,
      historyMs,
      acknowledgesLoss,
      ...tried,
    };
  });
  const record = findRemote(replication.catalog, name);
  const summary = summaryOf(replication.catalog, record);
  if (!rotateKey && !takeOver) return summary;
  if (rotateKey) requireUnchanged(record, earlier);
  const remote = await inStep("open the remote", () => remotes.open(record));
  let keptBackups: number | undefined;
  const claim = inStep("write the remote's owner", () =>
    withDeadline(options, async (signal) => {
      if (!takeOver) return void (await openOwned(options, record.id, signal));
      await takeOwnership(options, record.id, signal);
      await endTakeOver(options, record);
      keptBackups = (await unknownBackups(new RemoteContext(options, record, signal), remote.store)).length;
    }),
  );
  if (!rotateKey) return await claim.then(() => ({ ...summary, keptBackups }));
  // The new key is committed, so the operator must get it whatever the store does.
  const error = await claim.then(() => rekeyMirrors(options, record)).catch(asExpectedError);
  if (error !== undefined) logger.warn({ remote: name, err: error }, "the remote has not got its new key yet");
  return {
    ...summary,
    keptBackups,
    rotation: { recoveryKey: formatRecoveryKey(remote.keys), ...(error && { needsOldKey: true }) },
  };
}

/** Only the old recovery key opens a mirror until its `owner` has the new one. */
async function rekeyMirrors(options: ServiceOptions, record: RemoteRecord): Promise<void> {
  for (const { id } of record.mirrors ?? [])
    await withDeadline(options, (signal) => openOwnedMirror(new RemoteContext(options, record, signal), id));
}

/** Two clusters that may each replace the other would take the remote in turns. */
async function endTakeOver({ replication }: ServiceOptions, { id: remoteId }: RemoteRecord): Promise<void> {
  await proposeOnce(replication, { type: "set-remote", remoteId, takeOverFrom: noPreviousOwner }, {}, "operator");
}

/** Returns the command's fields, which apply only to the record as it was tried. */
async function tryChange(options: ServiceOptions, before: RemoteRecord, change: RemoteChange): Promise<Tried> {
  const { replication, remotes, random } = options;
  const { address, region = before.region, addressing = before.addressing, rotateKey, takeOver } = change;
  const secrets = await remotes.secrets();
  const { keys, credentials } = await inStep("open the remote", async () => ({
    keys: secrets.openKeys(before.sealedKeys),
    credentials: change.credentials ?? secrets.openCredentials(before.sealedCredentials),
  }));
  if (address !== undefined) refuseOverlap(options, address, before);
  const consequences = await checkChangedFolder(options, before, change, credentials);
  const newCertificate = address !== undefined && isFolder(address) ? "" : change.caCertificate;
  const caCertificate = (newCertificate ?? before.caCertificate) || undefined;
  const trial = {
    address: { ...before, ...address, region, addressing, caCertificate },
    credentials,
    mayBeFull: true,
    onlyReads: before.isReadOnly === true && takeOver === undefined,
    isThorough: (change.credentials ?? address) !== undefined,
  };
  const owner = await tryStore(options, trial, async (store, signal) => {
    if ((address ?? takeOver ?? rotateKey) === undefined) return undefined;
    const found = await inStep("read the remote's owner", () => findOwner(store, keys, signal));
    if (address !== undefined && found !== undefined && change.acceptLoss !== true)
      await requireComplete(new RemoteContext(options, before, signal), store);
    return found;
  });
  if (address !== undefined && owner === undefined)
    throw new DepositoError("remote-unusable", "the remote's objects are not at this address: copy them there first");
  const { clusterId } = readMeta(replication.catalog);
  if (rotateKey && !takeOver) await requireOwnedForRotation(options, before, owner, clusterId);
  const newKeys = rotateKey && rotateKeyring(keys, random);
  return {
    consequences,
    seen: before.changedBy,
    ...address,
    region,
    addressing,
    caCertificate: newCertificate,
    ...(change.credentials && { sealedCredentials: secrets.sealCredentials(credentials) }),
    ...(newKeys && { sealedKeys: secrets.sealKeys(newKeys), keyCheck: keyCheckOf(newKeys) }),
    ...(takeOver && { takeOverFrom: owner && owner.clusterId !== clusterId ? owner.clusterId : noPreviousOwner }),
  };
}

async function checkChangedFolder(
  options: ServiceOptions,
  before: RemoteRecord,
  change: RemoteChange,
  credentials: RemoteCredentials,
): Promise<readonly Consequence[]> {
  const { address } = change;
  if ((address ?? change.credentials ?? change.region ?? change.addressing) === undefined) return [];
  const isBackup = before.isBackup || isFolder(before);
  const sharesDisk = await checkFolder(options, { ...before, ...address }, credentials, { ...change, isBackup });
  return address === undefined ? [] : onDataDisk(address, sharesDisk);
}

/** A new key in a copy's catalog would reach nobody, and one in a rehearsal's would pass for the recovery key. */
async function requireOwnedForRotation(
  options: ServiceOptions,
  record: RemoteRecord,
  owner: Owner | undefined,
  clusterId: ClusterId,
): Promise<void> {
  const isForeign =
    ![undefined, record.takeOverFrom, clusterId].includes(owner?.clusterId) ||
    hasCode(
      await withDeadline(options, (signal) => openOwned(options, record.id, signal), ownerCheckMs).catch(
        asExpectedError,
      ),
      "remote-foreign",
    );
  if (isForeign)
    throw new DepositoError(
      "remote-unusable",
      "another cluster owns the remote: rotate the key there, or take it over",
    );
  // Without the new key, an original could neither object nor take the remote back.
  requireUnshared(options, record.id);
}

/** Compares as much of a copy with the catalog as there is time for. The inventory does the rest after the change. */
async function requireComplete(context: RemoteContext, store: RemoteStore): Promise<void> {
  const { clock } = context;
  const endMs = clock.monotonicMs() + comparisonMs;
  const first = await inStep("list the objects", async () => {
    // Backups are replaced all the time, so one of them is enough.
    const [record, nowMs] = [context.record(), clock.wallMs()];
    const backups = keptBackups(record, nowMs);
    const listed = await listBackupObjects(store, context.signal);
    const newest = backups.at(-1);
    if (newest && !backups.some(({ id }) => listed.some((each) => each.id === id))) return backupKey(newest.id);
    // But a copy that lacks a point from before its newest backup would shorten the history.
    const isCopied = ({ id }: RemoteBackup) => listed.some((each) => each.id === id);
    const copiedUpTo = backups.findLast(isCopied)?.index ?? 0;
    const reasons = reasonsToKeep(record, nowMs);
    const isLasting = (backup: RemoteBackup) => reasons.get(backup)?.some((reason) => reason !== "recent");
    const skipped = backups.find((each) => isLasting(each) && each.index < copiedUpTo && !isCopied(each));
    if (skipped !== undefined) return backupKey(skipped.id);
    // The backups that the copy has must be whole.
    const copied = backups.filter(isCopied);
    for await (const { absent } of compareObjects(context, store)) {
      const lacking = absent.find(
        (object) => object.liveBlobs > 0 || copied.some((backup) => mayRefer(backup, object)),
      );
      if (lacking !== undefined || clock.monotonicMs() >= endMs) return lacking && dataKey(lacking.objectId);
    }
    return undefined;
  });
  if (first !== undefined)
    throw new DepositoError(
      "remote-unusable",
      `this address lacks some of the remote's objects, such as ${first}: copy them there first, or pass --accept-data-loss if they are gone`,
    );
}

/** `owner` is sealed under an older key until the last rotation has reached the remote. */
async function findOwner(store: RemoteStore, keys: Keyring, signal: AbortSignal): Promise<Owner | undefined> {
  for (const key of keys.toReversed())
    try {
      return await readOwner(store, key, signal);
    } catch (error) {
      if (!hasCode(error, "remote-foreign")) throw error;
    }
  throw new DepositoError(
    "remote-foreign",
    "it belongs to another remote, or its key was rotated later, which only deposito restore --from-remote with the newest recovery key can follow",
  );
}
