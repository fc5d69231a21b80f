/**
 * Adds a remote or a mirror: tests the store, commits its record, and then claims the prefix by writing the `owner`
 * object. In this order, a request that breaks off leaves no `owner` object whose key nobody has. A mirror uses the
 * backup's key, and the leader claims its prefix later.
 */

import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { asExpectedError, DepositoError } from "../../base/errors.ts";
import { logIndex } from "../../base/ids.ts";
import type { MirrorSettings, RemoteRecord, RemoteSettings } from "../../catalog/model/remote-types.ts";
import { defaultHistoryMs, defaultKeepBackups } from "../../catalog/remotes/backups.ts";
import { readBackupRemote } from "../../catalog/remotes/read-remotes.ts";
import { backupEveryMs } from "../../catalog/remotes/standby.ts";
import { readLineage } from "../../catalog/tables/lineage.ts";
import { takeOwnership } from "../../maintenance/remote-ownership.ts";
import { keyCheckOf, newKeyring } from "../../remote/format/keyring.ts";
import { formatRecoveryKey } from "../../remote/format/recovery-key.ts";
import { marksPrefix } from "../../remote/layout.ts";
import { relatedOwner } from "../../remote/owner.ts";
import { type Deletion, isFolder, type RemoteAddress, type RemoteCredentials } from "../../remote/types.ts";
import type { ServiceOptions } from "../options.ts";
import { consequence, requireConsent } from "../request/consent.ts";
import { type MembershipContext, proposeOnce } from "../request/propose-once.ts";
import { findRemote, findStore, storeNamed, summaryOf } from "./find-remote.ts";
import { checkFolder, onDataDisk } from "./folder-remote.ts";
import { changeOnce, requireUnchanged } from "./operator-request.ts";
import { requireOwned } from "./ownership.ts";
import { refuseTakenPlace } from "./place.ts";
import { requireTokenIfProtected } from "./protection.ts";
import { requireStandbyFit } from "./standby.ts";
import { inStep, refuseEnclosingRemote, requireEmpty, type Trial, tryStore, withDeadline } from "./try-store.ts";
import type { AddedStore, NewRemote, RemoteOperations } from "./types.ts";

const defaultSettings: RemoteSettings = {
  maxBytesPerSecond: 0,
  scrubRequestsPerDay: 1000,
  scrubBytesPerDay: 2 ** 30,
  backupEveryMs: backupEveryMs.ordinary,
  keepBackups: defaultKeepBackups,
};
/** `none` exempts a folder. S3 tools give the others a meaning as storage classes. */
const reservedNames = ["none", "standard", "glacier"];

/** A disk may be connected only once a week, while a bucket should always answer. */
export function defaultMirrorSettings(address: Pick<RemoteAddress, "url">): MirrorSettings {
  return { maxBytesPerSecond: 0, copyEveryMs: 5 * 60_000, warnAfterMs: (isFolder(address) ? 10 : 1) * 86_400_000 };
}

function addressOf(request: Omit<NewRemote, "credentials">): RemoteAddress {
  const { url, bucket, prefix, region = "us-east-1", addressing, caCertificate } = request;
  return { url, bucket, prefix, region, addressing, caCertificate: caCertificate || undefined };
}

/**
 * Tests a new store, which must be empty unless it holds a copy of `backup`. Returns `place`, the name, address and
 * sealed credentials for its record, and `isMarked`, whether such a copy has marks (`remote/marks.ts`).
 */
async function admit(options: ServiceOptions, name: string, trial: Trial, backup?: RemoteRecord) {
  const { address, credentials } = trial;
  const secrets = await options.remotes.secrets();
  const keys = backup && (await inStep("open the backup", async () => secrets.openKeys(backup.sealedKeys)));
  let isMarked = false;
  const deletion = await tryStore(options, { ...trial, isThorough: true }, async (store, signal, seen) => {
    const owner = keys && (await inStep("read the store's owner", () => relatedOwner(store, keys, signal)));
    const isCopy = readLineage(options.replication.catalog).some(({ clusterId }) => clusterId === owner?.clusterId);
    if (!isCopy) await requireEmpty(store, signal);
    else
      isMarked = (await inStep("list the marks", () => store.list(marksPrefix, undefined, signal))).objects.length > 0;
    await refuseEnclosingRemote(options, trial, signal);
    return seen;
  });
  return { deletion, isMarked, place: { name, ...address, sealedCredentials: secrets.sealCredentials(credentials) } };
}

export async function addMirror(
  options: ServiceOptions,
  { credentials, ...request }: NewRemote,
  context: MembershipContext,
): Promise<AddedStore> {
  const { replication, clock, logger } = options;
  const { name, url, bucket, prefix } = request;
  const address = addressOf(request);
  const sharesDisk = await checkFolder(options, address, credentials, { ...request, isBackup: true });
  let deletion: Deletion = { keepsVersions: false };
  await changeOnce(replication, context, ["add-mirror", request], async () => {
    const backup = readBackupRemote(replication.catalog);
    if (backup === undefined)
      throw new DepositoError(
        "precondition-failed",
        "a mirror copies the backup, and there is none: add this store with --backup instead",
      );
    requireOwned(backup);
    requireFreeName(options, name);
    await refuseTakenPlace(options, address, credentials);
    const { place, ...tried } = await admit(options, name, { address, credentials }, backup);
    // A store with marks needs consent: nothing shows whether this cluster left them, or a copy of it that still runs.
    const taken = tried.isMarked ? [consequence("store-taken", name, 1)] : [];
    requireConsent(context.consent, [...onDataDisk(address, sharesDisk), ...taken]);
    deletion = tried.deletion;
    const settings = { ...defaultMirrorSettings(address), ...request.settings };
    return { type: "add-mirror", place, settings, at: clock.wallMs() };
  });
  logger.info({ mirror: name, url, bucket, prefix }, "added a mirror");
  return { ...summaryOf(replication.catalog, findStore(replication.catalog, name)), ...deletion, sharesDisk };
}

export async function addRemote(
  options: ServiceOptions,
  { credentials, ...request }: NewRemote,
  context: MembershipContext,
): ReturnType<RemoteOperations["add"]> {
  const { replication, remotes, random, logger } = options;
  const { name, url, bucket, prefix, isBackup, isStandby, isProtected, historyMs } = request;
  const address = addressOf(request);
  if (isStandby) requireStandbyFit(request);
  const interval = isStandby && { backupEveryMs: backupEveryMs.standby };
  const settings = { ...defaultSettings, ...interval, ...request.settings };
  // `fields` recognizes a repeated request. A request without `historyMs` matches a backup with any history, because an
  // operator may have changed the history since the first attempt.
  const standby = isStandby && ("following" as const);
  const fields = { name, ...address, settings, standby, ...(historyMs !== undefined && { historyMs }) };
  const sharesDisk = await checkFolder(options, address, credentials, request);
  const repeated = isBackup && (await findSameBackup(options, fields, credentials));
  if (repeated && [undefined, repeated.protection !== undefined].includes(isProtected)) {
    const { keys } = await inStep("open the remote", () => remotes.open(repeated));
    const seen = await tryAgain(options, { address, credentials });
    const summary = summaryOf(replication.catalog, { record: repeated });
    return { ...summary, recoveryKey: formatRecoveryKey(keys), ...seen, sharesDisk };
  }
  let deletion: Deletion | undefined;
  const earlier = await changeOnce(replication, context, ["add-remote", request], async () => {
    if (isBackup) requireNoBackup(options);
    requireFreeName(options, name);
    requireTokenIfProtected(options, context, "adding a remote other than a mirror");
    await refuseTakenPlace(options, address, credentials);
    requireConsent(context.consent, onDataDisk(address, sharesDisk));
    const { place, ...tried } = await admit(options, name, { address, credentials });
    deletion = tried.deletion;
    const [secrets, keys] = [await remotes.secrets(), newKeyring(random)];
    const getsHistory = isBackup && request.settings?.keepBackups === undefined;
    return {
      type: "add-remote",
      remote: { ...place, sealedKeys: secrets.sealKeys(keys), keyCheck: keyCheckOf(keys), settings },
      isBackup,
      isStandby,
      isProtected: (isProtected ?? isBackup) || undefined,
      historyMs: historyMs ?? (getsHistory ? defaultHistoryMs : undefined),
    };
  });
  const record = findRemote(replication.catalog, name);
  requireUnchanged(record, earlier);
  const remote = await inStep("open the remote", () => remotes.open(record));
  try {
    await inStep("claim the prefix", () =>
      withDeadline(options, (signal) => takeOwnership(options, record.id, signal, "change")),
    );
  } catch (error) {
    // If only the log was slow, the leader claims the prefix, and may have written a backup that needs this key.
    if (asExpectedError(error).code === "remote-unusable" && (await undo(options, record))) throw error;
  }
  const { keepsVersions } = deletion ?? (await tryAgain(options, { address, credentials }));
  logger.info({ remote: name, url, bucket, prefix, keepsVersions }, "added a remote");
  return {
    ...summaryOf(replication.catalog, { record }),
    recoveryKey: formatRecoveryKey(remote.keys),
    keepsVersions,
    sharesDisk,
  };
}

/** A retry has skipped the trial. It needs the warning too, but it needs the recovery key whatever the store does. */
async function tryAgain(options: ServiceOptions, trial: Trial): Promise<Deletion> {
  const deletion = await tryStore(options, trial, async (_store, _signal, seen) => seen).catch(
    (error: unknown) => void asExpectedError(error),
  );
  return { keepsVersions: deletion?.keepsVersions ?? false };
}

/**
 * The backup that an identical request has set up. A backup fills by itself, so an operator whose first attempt broke
 * off must be able to get its recovery key. The store's secret key takes the place of an idempotency key.
 */
async function findSameBackup(
  { replication, remotes }: ServiceOptions,
  fields: Partial<RemoteRecord>,
  credentials: RemoteCredentials,
): Promise<RemoteRecord | undefined> {
  await replication.barrier();
  const backup = readBackupRemote(replication.catalog);
  if (backup === undefined || backup.isReadOnly) return undefined;
  if (!Object.entries(fields).every(([field, value]) => isDeepStrictEqual(backup[field as keyof RemoteRecord], value)))
    return undefined;
  const stored = await inStep("open the remote", async () =>
    (await remotes.secrets()).openCredentials(backup.sealedCredentials),
  );
  // Digests, so that the time of the comparison says nothing about the secret.
  const digest = (key: RemoteCredentials) => hash("sha256", `${key.accessKeyId} ${key.secretAccessKey}`);
  if (digest(stored) !== digest(credentials)) return undefined;
  requireUnchanged(backup, logIndex(backup.id));
  return backup;
}

function requireNoBackup({ replication: { catalog } }: ServiceOptions): void {
  const name = readBackupRemote(catalog)?.name;
  if (name !== undefined)
    throw new DepositoError(
      "name-taken",
      `the remote ${name} is the backup already, with another name, address, key or setting: change it with deposito remote set ${name}, or add the new store with --mirror, and then make it the backup with deposito remote promote`,
    );
}

/** Returns false if the remote is in use already. It then stays, and its operator needs the recovery key. */
async function undo(options: ServiceOptions, record: RemoteRecord): Promise<boolean> {
  const { replication, remotes } = options;
  const remote = await remotes.open(record);
  const command = { type: "forget-remote", remoteId: record.id, acceptLoss: false } as const;
  const outcome = await proposeOnce(replication, command, {}, "operator");
  if (outcome.type === "refused") return false;
  // Only the response to the claim may have been lost. If the store is still down, the error to report is the first.
  await withDeadline(options, (signal) => remote.releaseOwner(signal), 5000).catch(() => undefined);
  remotes.forget(record.id);
  return true;
}

function requireFreeName({ replication }: ServiceOptions, name: string): void {
  const lowerCase = name.toLowerCase();
  const refuse = (cause: string) => new DepositoError("name-taken", `${cause}: choose another name`);
  if (reservedNames.includes(lowerCase)) throw refuse(`${name} has a meaning in rules or as an S3 storage class`);
  if (replication.members().some(({ id }) => id === lowerCase)) throw refuse(`a node is named ${lowerCase}`);
  if (storeNamed(replication.catalog, name) !== undefined)
    throw new DepositoError("name-taken", `a remote is named ${name}: choose another name, or use deposito remote set`);
}
