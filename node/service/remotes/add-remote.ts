/**
 * Adds a remote: tries the store, commits the record, and then claims the prefix. In this order, a request that breaks
 * off leaves no `owner` object whose key nobody has.
 */

import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { asExpectedError, DepositoError } from "../../base/errors.ts";
import { logIndex } from "../../base/ids.ts";
import type { RemoteRecord, RemoteSettings } from "../../catalog/model/remote-types.ts";
import { defaultHistoryMs, defaultKeepBackups } from "../../catalog/remotes/backups.ts";
import { mirrorAsRemote, readMirrorByName, readMirrors } from "../../catalog/remotes/mirrors.ts";
import { readBackupRemote, readRemoteByName, readRemotes } from "../../catalog/remotes/read-remotes.ts";
import { backupEveryMs } from "../../catalog/remotes/standby.ts";
import { takeOwnership } from "../../maintenance/remote-ownership.ts";
import { keyCheckOf, newKeyring } from "../../remote/format/keyring.ts";
import { formatRecoveryKey } from "../../remote/format/recovery-key.ts";
import { type Deletion, isFolder, type RemoteCredentials } from "../../remote/types.ts";
import type { ServiceOptions } from "../options.ts";
import { requireConsent } from "../request/consent.ts";
import { type MembershipContext, proposeOnce } from "../request/propose-once.ts";
import { findRemote, summaryOf } from "./find-remote.ts";
import { checkFolder, onDataDisk } from "./folder-remote.ts";
import { changeOnce, requireUnchanged } from "./operator-request.ts";
import { requireTokenIfProtected } from "./protection.ts";
import { requireStandbyFit } from "./standby.ts";
import { inStep, refuseEnclosingRemote, requireEmpty, tryStore, withDeadline } from "./try-store.ts";
import type { NewRemote, RemoteOperations, RemotePlace } from "./types.ts";

const defaultSettings: RemoteSettings = {
  maxBytesPerSecond: 0,
  scrubRequestsPerDay: 1000,
  scrubBytesPerDay: 2 ** 30,
  backupEveryMs: backupEveryMs.ordinary,
  keepBackups: defaultKeepBackups,
};
/** `none` exempts a folder. S3 tools give the others a meaning as storage classes. */
const reservedNames = ["none", "standard", "glacier"];

export async function addRemote(
  options: ServiceOptions,
  { credentials, ...request }: NewRemote,
  context: MembershipContext,
): ReturnType<RemoteOperations["add"]> {
  const { replication, remotes, random, logger } = options;
  const { name, url, bucket, prefix, region = "us-east-1", addressing, caCertificate, isBackup, historyMs } = request;
  const address = { url, bucket, prefix, region, addressing, caCertificate: caCertificate || undefined };
  const { isStandby, isProtected } = request;
  if (isStandby) requireStandbyFit(request);
  const interval = isStandby && { backupEveryMs: backupEveryMs.standby };
  const settings = { ...defaultSettings, ...interval, ...request.settings };
  // A repetition without a period matches any: an operator may have changed the default since.
  const standby = isStandby && ("following" as const);
  const fields = { name, ...address, settings, standby, ...(historyMs !== undefined && { historyMs }) };
  const sharesDisk = await checkFolder(options, address, credentials, request);
  const repeated = isBackup && (await findSameBackup(options, fields, credentials));
  if (repeated && [undefined, repeated.protection !== undefined].includes(isProtected)) {
    const { keys } = await inStep("open the remote", () => remotes.open(repeated));
    const seen = await tryAgain(options, { address, credentials });
    return { ...summaryOf(replication.catalog, repeated), recoveryKey: formatRecoveryKey(keys), ...seen, sharesDisk };
  }
  let deletion: Deletion | undefined;
  const earlier = await changeOnce(replication, context, ["add-remote", request], async () => {
    if (isBackup) requireNoBackup(options);
    requireFreeName(options, name);
    requireTokenIfProtected(options, context, "adding a remote other than a mirror");
    refuseOverlap(options, address);
    requireConsent(context.consent, onDataDisk(address, sharesDisk));
    deletion = await tryStore(options, { address, credentials, isThorough: true }, async (store, signal, seen) => {
      await requireEmpty(store, signal);
      await refuseEnclosingRemote(options, { address, credentials }, signal);
      return seen;
    });
    const [secrets, keys] = [await remotes.secrets(), newKeyring(random)];
    const sealed = { sealedCredentials: secrets.sealCredentials(credentials), sealedKeys: secrets.sealKeys(keys) };
    const getsHistory = isBackup && request.settings?.keepBackups === undefined;
    return {
      type: "add-remote",
      remote: { name, ...address, ...sealed, keyCheck: keyCheckOf(keys), settings },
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
    ...summaryOf(replication.catalog, record),
    recoveryKey: formatRecoveryKey(remote.keys),
    keepsVersions,
    sharesDisk,
  };
}

/** A retry has skipped the trial. It needs the warning too, but it needs the recovery key whatever the store does. */
async function tryAgain(options: ServiceOptions, trial: Parameters<typeof tryStore>[1]): Promise<Deletion> {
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

export function requireFreeName({ replication }: ServiceOptions, name: string): void {
  const lowerCase = name.toLowerCase();
  const refuse = (cause: string) => new DepositoError("name-taken", `${cause}: choose another name`);
  if (reservedNames.includes(lowerCase)) throw refuse(`${name} has a meaning in rules or as an S3 storage class`);
  if (replication.members().some(({ id }) => id === lowerCase)) throw refuse(`a node is named ${lowerCase}`);
  if ((readRemoteByName(replication.catalog, name) ?? readMirrorByName(replication.catalog, name)) !== undefined)
    throw new DepositoError("name-taken", `a remote is named ${name}: choose another name, or use deposito remote set`);
}

/** One remote's prefix would list the objects of the other as its own. */
export function refuseOverlap(
  { replication }: ServiceOptions,
  place: RemotePlace,
  self?: Pick<RemoteRecord, "id">,
): void {
  const other = [...readRemotes(replication.catalog), ...readMirrors(replication.catalog).map(mirrorAsRemote)].find(
    ({ id, url, bucket, prefix }) =>
      id !== self?.id &&
      url === place.url &&
      // Disks that take turns at one path are told apart by their markers.
      !isFolder(place) &&
      bucket === place.bucket &&
      (prefix.startsWith(place.prefix) || place.prefix.startsWith(prefix)),
  );
  if (other !== undefined)
    throw new DepositoError(
      "remote-unusable",
      `this prefix overlaps that of the remote ${other.name}: choose another one`,
    );
}
