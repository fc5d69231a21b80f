/**
 * Changes the address, credentials, settings, key or owner of a remote or a mirror. A change that could lock the
 * cluster out is tested against the store before it is committed.
 */

import { asExpectedError, DepositoError, hasCode } from "../../base/errors.ts";
import type { ClusterId } from "../../base/ids.ts";
import type { CommandOf } from "../../catalog/commands/command-types.ts";
import { placeOf, type RemoteBackup, type RemoteRecord, type StorePlace } from "../../catalog/model/remote-types.ts";
import { mayRefer } from "../../catalog/remotes/backups.ts";
import { readMeta } from "../../catalog/tables/meta.ts";
import { openOwnedMirror, takeOverMirror } from "../../maintenance/mirror/open-mirror.ts";
import { differences } from "../../maintenance/remote/compare.ts";
import { RemoteContext } from "../../maintenance/remote/context.ts";
import { isMissed } from "../../maintenance/remote/inventory.ts";
import { unknownBackups } from "../../maintenance/remote/unknown.ts";
import { keptBackups, reasonsToKeep } from "../../maintenance/remote-backup/retention.ts";
import { openOwned, requireUnshared, takeOwnership } from "../../maintenance/remote-ownership.ts";
import { backupKey, listBackupObjects } from "../../remote/backups/backup-object.ts";
import { keyCheckOf, rotateKeyring } from "../../remote/format/keyring.ts";
import { formatRecoveryKey } from "../../remote/format/recovery-key.ts";
import { dataKey } from "../../remote/layout.ts";
import { noPreviousOwner, type Owner, openOwner } from "../../remote/owner.ts";
import { isFolder, type RemoteCredentials, type RemoteStore } from "../../remote/types.ts";
import type { ServiceOptions } from "../options.ts";
import { type Consequence, requireConsent } from "../request/consent.ts";
import { proposeOnce } from "../request/propose-once.ts";
import { findStore, summaryOf } from "./find-remote.ts";
import { checkFolder, onDataDisk } from "./folder-remote.ts";
import { shortenedReach } from "./history.ts";
import { changeOnce, notApplicable, requireUnchanged } from "./operator-request.ts";
import { refuseTakenPlace } from "./place.ts";
import { protectionFields, requireTokenIfProtected } from "./protection.ts";
import { standbyFields } from "./standby.ts";
import { inStep, requireEmpty, tryStore, withDeadline } from "./try-store.ts";
import type { RemoteChange, RemoteOperations, Store, StoreContext } from "./types.ts";

type Tried = Omit<CommandOf<"set-remote">, "type" | "remoteId"> & {
  readonly consequences?: readonly Consequence[];
  readonly place?: StorePlace;
};

const comparisonMs = 10_000;
/** The record's own credentials may be the ones that the request replaces. */
const ownerCheckMs = 5000;
const otherKeys =
  "it belongs to another remote, or its key was rotated later, which only deposito restore --from-remote with the newest recovery key can follow";

export async function changeRemote(
  options: ServiceOptions,
  name: string,
  change: RemoteChange,
  context: StoreContext,
): ReturnType<RemoteOperations["set"]> {
  const { replication, remotes, clock, logger } = options;
  const { settings, isStandby: _, isHandingOver: __, historyMs, isProtected, acknowledgesLoss, ...others } = change;
  const { credentials, rotateKey, takeOver } = others;
  const hasCredentials = { credentials: credentials !== undefined };
  const fingerprint = context.onlyMirrors
    ? ["set-mirror", name, settings, { ...others, ...hasCredentials }]
    : ["set-remote", name, { ...change, ...hasCredentials }];
  const earlier = await changeOnce(replication, context, fingerprint, async () => {
    const store = findStore(replication.catalog, name, context);
    const { record: before, mirror } = store;
    requireApplicable(store, change);
    if (rotateKey) requireTokenIfProtected(options, context, "a new recovery key");
    // The new host would get requests that are signed with the store's key, and could pass them on.
    if (change.address !== undefined) requireTokenIfProtected(options, context, "a new address");
    const protection = protectionFields(options, isProtected);
    const standby = await standbyFields(options, before, change);
    const needsTrial = Object.values(others).some((value) => value !== undefined);
    const { consequences = [], place, ...tried } = needsTrial ? await tryChange(options, store, change) : {};
    const shortened = shortenedReach(before, { ...standby.settings, historyMs }, clock.wallMs());
    requireConsent(context.consent, [...consequences, ...shortened]);
    const fields = { ...standby, ...protection, historyMs, acknowledgesLoss, ...tried };
    if (mirror === undefined) return { type: "set-remote", remoteId: before.id, ...fields };
    const changed = { settings: { ...mirror.settings, ...settings }, ...(place && { place }) };
    return { type: "set-mirror", mirrorId: mirror.id, seen: mirror.changedBy, ...changed };
  });
  const summary = summaryOf(replication.catalog, findStore(replication.catalog, name, context));
  const { record } = summary;
  if (!rotateKey && !takeOver) return summary;
  if (rotateKey) requireUnchanged(record, earlier);
  const remote = await inStep("open the remote", () => remotes.open(record));
  let keptBackups: number | undefined;
  const claim = inStep("write the remote's owner", () =>
    withDeadline(options, async (signal) => {
      if (!takeOver) return void (await openOwned(options, record.id, signal));
      if (summary.mirror) return await takeOverMirror(options, summary, signal);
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

const periods = ["copyEveryMs", "warnAfterMs"];
const placeFields = ["address", "region", "addressing", "caCertificate", "credentials"];
const mirrorFields = [...placeFields, ...periods, "takeOver", "maxBytesPerSecond"];

function requireApplicable({ record: { name }, backup }: Store, { settings, ...change }: RemoteChange): void {
  const given = Object.entries({ ...change, ...settings }).flatMap(([key, value]) => (value === undefined ? [] : key));
  if (backup === undefined && given.some((key) => periods.includes(key)))
    throw notApplicable(name, "only a mirror has --copy-every and --warn-after");
  if (backup !== undefined && given.some((key) => !mirrorFields.includes(key)))
    throw notApplicable(
      name,
      `a mirror has only an address, credentials, --take-over, --limit-rate, --copy-every and --warn-after. Set the rest on ${backup.name}`,
    );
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
async function tryChange(options: ServiceOptions, changed: Store, change: RemoteChange): Promise<Tried> {
  const { record: before, mirror } = changed;
  const { replication, remotes, random } = options;
  const { address, region = before.region, addressing = before.addressing, rotateKey, takeOver } = change;
  const secrets = await remotes.secrets();
  const { keys, credentials } = await inStep("open the remote", async () => ({
    keys: secrets.openKeys(before.sealedKeys),
    credentials: change.credentials ?? secrets.openCredentials(before.sealedCredentials),
  }));
  if (address !== undefined) await refuseTakenPlace(options, address, credentials, before);
  const consequences = await checkChangedFolder(options, changed, change, credentials);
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
    if (address === undefined && (mirror !== undefined || (takeOver ?? rotateKey) === undefined)) return undefined;
    const found = await inStep("read the remote's owner", () => openOwner(store, keys, signal, otherKeys));
    if (address === undefined) return found;
    // A mirror that has no recovery point yet may move to an empty address.
    if (found === undefined && mirror?.backups.length === 0) await requireEmpty(store, signal);
    else if (found === undefined)
      throw new DepositoError("remote-unusable", "the remote's objects are not at this address: copy them there first");
    // Only a remote must be complete at the new address. The leader copies what a mirror lacks.
    else if (mirror === undefined && change.acceptLoss !== true)
      await requireComplete(new RemoteContext(options, before, signal), store);
    return found;
  });
  const { clusterId } = readMeta(replication.catalog);
  if (rotateKey && !takeOver) await requireOwnedForRotation(options, before, owner, clusterId);
  const newKeys = rotateKey && rotateKeyring(keys, random);
  const sealed = change.credentials && { sealedCredentials: secrets.sealCredentials(credentials) };
  return {
    consequences,
    place: placeOf({ ...trial.address, ...sealed }),
    seen: seenOf(before, change),
    ...address,
    region: change.region,
    addressing: change.addressing,
    caCertificate: newCertificate,
    ...sealed,
    ...(newKeys && { sealedKeys: secrets.sealKeys(newKeys), keyCheck: keyCheckOf(newKeys) }),
    ...(takeOver && { takeOverFrom: owner && owner.clusterId !== clusterId ? owner.clusterId : noPreviousOwner }),
  };
}

/**
 * The `seen` field, which makes the command fail if the record has changed since the test. A plain take-over has none:
 * a restored server changes the record as it completes its own take-over, and that must not fail the operator's.
 */
function seenOf({ changedBy }: RemoteRecord, { takeOver, ...others }: RemoteChange): Tried["seen"] {
  const changesMore = Object.values({ ...others, ...others.settings, settings: undefined }).some(
    (each) => each !== undefined,
  );
  return takeOver && !changesMore ? undefined : changedBy;
}

async function checkChangedFolder(
  options: ServiceOptions,
  { record: before, mirror }: Store,
  change: RemoteChange,
  credentials: RemoteCredentials,
): Promise<readonly Consequence[]> {
  const { address } = change;
  if ((address ?? change.credentials ?? change.region ?? change.addressing) === undefined) return [];
  const isBackup = before.isBackup || isFolder(before) || mirror !== undefined;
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
    for await (const difference of differences(context, store)) {
      const object = difference.type === "page" ? undefined : difference.object;
      const isWanted = object !== undefined && (object.liveBlobs > 0 || copied.some((each) => mayRefer(each, object)));
      if (isWanted && (await isMissed(context, object))) return dataKey(object.objectId);
      if (clock.monotonicMs() >= endMs) break;
    }
    return undefined;
  });
  if (first !== undefined)
    throw new DepositoError(
      "remote-unusable",
      `this address lacks some of the remote's objects, such as ${first}: copy them there first, or pass --accept-data-loss if they are gone`,
    );
}
