/**
 * Finds the backup to restore on a remote, with nothing but the recovery key, and verifies it. It only reads: the new
 * cluster takes over the remote at its first start.
 */

import type { BackupHeader } from "../../backup/format.ts";
import type { BackupRow } from "../../backup/read.ts";
import { readRevisedBackup } from "../../backup/revise.ts";
import { BackupSurvey } from "../../backup/survey.ts";
import { DepositoError, hasCode } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import { isHidden, originalName } from "../../catalog/model/names.ts";
import type { RemoteId, RemoteRecord, StandbyState } from "../../catalog/model/remote-types.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { intactLocation } from "../../catalog/placement/remote-replica.ts";
import { defaultBackup, isPartial } from "../../catalog/remotes/backups.ts";
import { readRemote, readRemotes } from "../../catalog/remotes/read-remotes.ts";
import type { ClusterKeysRow } from "../../catalog/tables/cluster-keys.ts";
import { isFileKey } from "../../catalog/tables/keys.ts";
import { fileOfRow } from "../../catalog/tables/read-rows.ts";
import { isRemotesKey } from "../../catalog/tables/remote-keys.ts";
import type { Keyring, MasterKey } from "../format/keyring.ts";
import { keyNumberOf } from "../format/sealed-stream.ts";
import { readKeyChain } from "../key-chain.ts";
import { type Owner, readOwner } from "../owner.ts";
import type { RemoteStore } from "../types.ts";
import { type BackupCover, isBackupDamage, listBackupObjects, readTwice, type StoredBackup } from "./backup-object.ts";
import { type LaterRevocations, withLaterRevocations } from "./later-revocations.ts";
import { findNewerFiles, type NewerFiles } from "./newer-files.ts";
import { openRemoteBackup } from "./open-backup.ts";
import { encryptedRemoteKeys, openSecrets, type RowChanges, restoredRows } from "./restored-rows.ts";
import { defaultPoint, readStoredPoints, type StoredPoint } from "./stored-points.ts";

export interface RestoreRequest
  extends Pick<
    RowChanges,
    "address" | "credentials" | "sealingKeys" | "isEncryptionKeyLost" | "isOnDemand" | "isOnOwnMachine"
  > {
  /** If the files are larger than this, the new cluster leaves them on the remote. */
  readonly roomBytes?: number | undefined;
  readonly store: RemoteStore;
  readonly recoveryKey: MasterKey;
  /** Default: the newest intact recovery point, or before the first one the newest intact backup. */
  readonly backupId: string | undefined;
  /** Leaves out the backups that were made after this time. */
  readonly asOfMs?: number | undefined;
  /** Also brings back the access that a later backup shows as revoked. */
  readonly hasOldAccess?: boolean | undefined;
  /** The rule by which the command and the console choose a point for a time too. This layer cannot import it. */
  readonly choosePoint: (
    points: readonly BackupCover[],
    wanted: { readonly asOfMs: number },
  ) => BackupCover | undefined;
  /** Whether the new cluster takes over the remotes. */
  readonly ownership: "leave" | "take" | "take-if-idle";
  readonly nowMs: number;
  /** Called for each damaged backup that may be newer than the chosen one. */
  readonly onDamaged: (id: string, error: DepositoError) => void;
  readonly onDamagedOwner?: ((error: DepositoError) => void) | undefined;
  readonly signal: AbortSignal;
}

/** The files and versions that had no intact replica on a remote when the backup was made, or whose remote is gone. */
export interface LostFiles {
  count: number;
  bytes: number;
  /** The earliest time at which a current one was stored. Infinite if none is current. */
  oldestMs: number;
  readonly examples: { readonly clientId: ClientId; readonly name: string; readonly isCurrent: boolean }[];
}

export interface RestorePlan {
  readonly id: string;
  /** Describes the rows that `read` passes on, which are the same for the same request and remote. */
  readonly header: BackupHeader;
  readonly read: (onRows: (rows: readonly BackupRow[]) => Promise<void>) => Promise<BackupHeader>;
  readonly lost: LostFiles;
  /** `isSealed`: the new cluster's secret does not open its keys and credentials, so its files cannot be read. */
  readonly otherRemotes: readonly { readonly name: string; readonly isSealed: boolean }[];
  /** Set if the store was a mirror: the name that it has as the new cluster's backup. */
  readonly promotedName?: string | undefined;
  /** The names of those that have files. */
  readonly neededRemotes: readonly string[];
  /** Whether files in it were still waiting for their upload. */
  readonly isPartial: boolean;
  /** Whether the remote was a standby then, and whether the old cluster was handing over. */
  readonly standby: StandbyState | undefined;
  readonly lacksRoom: boolean;
  readonly clusterKeys: ClusterKeysRow;
  /** Downloads the rows of a newer backup, if there is one. */
  readonly findNewerFiles: () => Promise<NewerFiles | undefined>;
  /** The access that stays closed, and the backup that it was compared with. Undefined if there was none. */
  readonly later?: LaterRevocations | undefined;
  /** The ids and times of the newer backups on the remote. */
  readonly newer: readonly string[];
  /** The newest of those that is partial and not after `asOfMs`. */
  readonly nearerId?: string | undefined;
  /** Says so if a rotation has replaced the recovery key, and newer backups may be closed to it. */
  readonly replacedKey?: string | undefined;
}

type BackupChoice = Omit<RestoreRequest, "sealingKeys">;
type Candidate = StoredPoint;

/** What the remote holds. The backups are sorted from newest to oldest. */
interface Survey {
  readonly owner: Owner | undefined;
  readonly keys: Keyring;
  readonly candidates: readonly Candidate[];
  readonly replacedKey: RestorePlan["replacedKey"];
}

const idleMs = 24 * 3_600_000;
const maxExamples = 20;

/** @throws {DepositoError} that says what to do; also the errors of `RemoteStore`. */
export function planRestore(request: RestoreRequest): Promise<RestorePlan> {
  return chooseBackup(request, (survey, chosen) => verify(request, survey, chosen));
}

/** Calls `read` with the best backup, and with the next whenever `read` finds damage. @throws like `planRestore` */
export async function chooseBackup<Result>(
  request: BackupChoice,
  read: (survey: Survey, chosen: Candidate) => Promise<Result>,
): Promise<Result> {
  const { backupId, onDamaged } = request;
  const survey = await surveyRemote(request);
  const wanted = survey.candidates.filter(({ id }) => backupId === undefined || id === backupId);
  if (wanted.length === 0) {
    const listed = survey.candidates.map(({ id, cover }) => `${id} (${timeOf(cover)})`).join(", ");
    throw new DepositoError("config-invalid", `the remote has no intact backup ${backupId}: choose one of ${listed}`);
  }
  const old = wanted.filter(({ cover }) => cover.at <= (request.asOfMs ?? cover.at));
  if (old.length === 0) {
    const oldest = wanted.reduce((one, other) => (other.cover.at < one.cover.at ? other : one));
    throw new DepositoError(
      "config-invalid",
      `the remote has no backup that is so old: the oldest is of ${timeOf(oldest.cover)}`,
    );
  }
  requireConsent(request, survey);
  for (const candidate of byPreference(old, request)) {
    try {
      return await readTwice(() => read(survey, candidate));
    } catch (error) {
      if (!isBackupDamage(error)) throw error;
      onDamaged(`${candidate.id} of ${timeOf(candidate.cover)}`, error);
    }
  }
  throw noIntactBackup(backupId);
}

/** The order in which to try the backups. A predecessor's points come after all backups of its successor. */
function* byPreference(
  newestFirst: readonly Candidate[],
  { asOfMs, choosePoint }: BackupChoice,
): Generator<Candidate, void> {
  for (let left = newestFirst; ;) {
    const ofCluster = left.filter(({ cover }) => cover.clusterId === left[0]?.cover.clusterId);
    const covers = ofCluster.map((each) => each.cover);
    const whole = covers.filter((each) => !isPartial(each));
    const point = asOfMs === undefined ? undefined : choosePoint(whole, { asOfMs });
    const fallback = defaultPoint(left)?.cover;
    // Only where the point has no file to give, a partial backup is better than nothing.
    const isWorse = point?.summary?.files === 0 && fallback !== undefined && isPartial(fallback);
    const cover = point === undefined || isWorse ? fallback : point;
    if (cover === undefined) return;
    yield* left.filter((each) => each.cover === cover);
    left = left.filter((each) => each.cover !== cover);
  }
}

async function surveyRemote({
  store,
  recoveryKey,
  ownership,
  onDamaged,
  onDamagedOwner,
  signal,
}: BackupChoice): Promise<Survey> {
  const readRecord = () => readOwner(store, recoveryKey, signal);
  let keyRefusal: DepositoError | undefined;
  const owner = await readTwice(readRecord)
    .then((found) => found ?? readRecord())
    .catch((error: unknown) => {
      if (hasCode(error, "remote-foreign")) keyRefusal = error;
      // Only a take-over needs it, because each backup has the earlier keys too.
      else if (ownership === "leave" && hasCode(error, "remote-damaged")) onDamagedOwner?.(error);
      else throw error;
      return undefined;
    });
  const stored = await listBackupObjects(store, signal);
  if (stored.length === 0)
    throw (
      keyRefusal ??
      new DepositoError(
        "remote-not-found",
        owner === undefined
          ? "no cluster has used this bucket and prefix: give the address exactly as in deposito remote add"
          : "the remote has no backup: if the cluster still runs, make one with deposito remote backup",
      )
    );
  const keys = owner?.keys ?? (await readKeyChain(store, recoveryKey, signal));
  const opened: StoredBackup[] = [];
  for (const backup of stored) {
    const keyNumber = keyRefusal && (await keyNumberOf(store.get(backup.key, undefined, signal)).catch(ignoreDamage));
    if ((keyNumber ?? 0) <= recoveryKey.number) opened.push(backup);
  }
  const closed = stored.length - opened.length;
  const reading = { ownerId: owner?.clusterId, stored: opened };
  const { points: candidates, damaged } = await readStoredPoints({ store, keys }, signal, reading);
  // To the key of another remote, every backup looks damaged.
  if (candidates.length === 0 && keyRefusal !== undefined) throw keyRefusal;
  for (const { id, error } of damaged) onDamaged(`${id} of unknown age`, error);
  if (candidates.length === 0) throw noIntactBackup(undefined);
  const replacedKey =
    keyRefusal &&
    `a key rotation has replaced this recovery key, and the remote has ${closed} newer ${closed === 1 ? "backup" : "backups"} that it does not open`;
  return { owner, keys, candidates, replacedKey };
}

/** The reading of the cover reports it. */
function ignoreDamage(error: unknown): undefined {
  if (!isBackupDamage(error)) throw error;
  return undefined;
}

function requireConsent({ ownership, nowMs, asOfMs, backupId }: BackupChoice, survey: Survey): void {
  const { candidates, replacedKey } = survey;
  const last = replacedKey && defaultBackup(candidates.map(({ id, cover }) => ({ id, ...cover })).toReversed());
  // An old point must not pass for the newest, and only the newest key can claim `owner`.
  if (last && ((backupId ?? asOfMs) === undefined || ownership !== "leave"))
    throw new DepositoError(
      "remote-foreign",
      `${replacedKey}: use the newest recovery key. To get the state of ${timeOf(last)} with this one, pass --backup ${last.id} to deposito export, or to deposito restore --read-only`,
    );
  // Most people who ask for the past have a running server, which writes nothing while it is only read.
  if (ownership === "take-if-idle" && asOfMs !== undefined)
    throw new DepositoError(
      "remote-foreign",
      "--as-of needs --read-only if the cluster still runs, or --take-over if it is gone for good",
    );
  if (survey.owner?.mirrorId !== undefined) requireChoice(ownership, "this store is a mirror");
  const recent = candidates.find(({ cover }) => nowMs - cover.at < idleMs);
  if (recent !== undefined) requireChoice(ownership, `a cluster wrote to this remote at ${timeOf(recent.cover)}`);
}

/** An idle store speaks for a dead cluster only if that cluster has no other store to go on with. */
function requireChoice(ownership: RestoreRequest["ownership"], sign: string): void {
  if (ownership === "take-if-idle")
    throw new DepositoError(
      "remote-foreign",
      `${sign}, so the old cluster may still be running: pass --take-over if it is gone for good, or --read-only to rehearse`,
    );
}

async function verify(request: RestoreRequest, survey: Survey, chosen: Candidate): Promise<RestorePlan> {
  const { store, signal } = request;
  const { id } = chosen;
  const { keys, owner } = survey;
  const opened = await openRemoteBackup({ store, keys, id }, signal);
  const { cover, fileBytes = 0 } = opened;
  const takeOver = request.ownership === "leave" ? undefined : { owner: owner?.clusterId };
  const lacksRoom = fileBytes > (request.roomBytes ?? fileBytes);
  const isOnDemand = request.isOnDemand === true || lacksRoom;
  const restoreRow = restoredRows(cover, {
    ...request,
    isOnDemand,
    keys,
    takeOver,
    mirrorId: owner?.mirrorId,
    backup: chosen,
  });
  let standby: StandbyState | undefined;
  const revise: typeof restoreRow = (row) => {
    // The old cluster does not look for a successor on a mirror.
    if (isRemotesKey(row.key) && owner?.mirrorId === undefined)
      standby = readRemote({ get: () => row.value }, cover.remoteId as RemoteId)?.standby;
    return restoreRow(row);
  };
  const newer = survey.candidates.slice(0, survey.candidates.indexOf(chosen));
  const laterIds = request.hasOldAccess === true ? [] : newer.map((each) => each.id);
  const { read: readStored, later } = await withLaterRevocations(opened, { store, keys }, laterIds, signal);
  const read: RestorePlan["read"] = (onRows) => readRevisedBackup(readStored, revise, onRows);
  const removed = new Set(newer.flatMap((each) => removedSince(cover, each.cover)));
  const lost: LostFiles = { count: 0, bytes: 0, oldestMs: Number.POSITIVE_INFINITY, examples: [] };
  let others: readonly RemoteRecord[] = [];
  let ownName: string | undefined;
  const usedIds = new Set<RemoteId | undefined>();
  const newKeys = [...request.sealingKeys.remotes, ...encryptedRemoteKeys(cover)];
  const contents = new BackupSurvey();
  const header = await read(async (rows) => {
    contents.add(rows);
    for (const row of rows) {
      if (isFileKey(row.key)) {
        const file = fileOfRow(row);
        countIfLost(lost, file, removed);
        if (intactLocation(file) !== undefined) usedIds.add(file.remote?.id);
      }
      if (!isRemotesKey(row.key)) continue;
      const remotes = readRemotes({ get: () => row.value });
      others = remotes.filter((remote) => remote.id !== cover.remoteId);
      ownName = remotes.find((remote) => remote.id === cover.remoteId)?.name;
      const names = [...others, ...remotes.flatMap(({ mirrors = [] }) => mirrors)].map(({ name }) => name);
      if (names.length > 0) requireChoice(request.ownership, `the backup names other stores (${names.join(", ")})`);
    }
  });
  return {
    id,
    header,
    read,
    lost,
    otherRemotes: others.map((remote) => ({ name: remote.name, isSealed: !openSecrets(remote, newKeys) })),
    promotedName: owner?.mirrorId === undefined ? undefined : ownName,
    neededRemotes: others.filter((remote) => usedIds.has(remote.id)).map(({ name }) => name),
    // A successor may have taken changes without saving a point.
    standby: standby && (owner?.clusterId === cover.clusterId ? standby : "following"),
    lacksRoom,
    later,
    clusterKeys: contents.clusterKeys,
    findNewerFiles: () =>
      findNewerFiles(
        { store, keys, id },
        newer.map((each) => each.id),
        signal,
      ),
    isPartial: isPartial(cover),
    nearerId: newer.find((each) => isPartial(each.cover) && each.cover.at <= (request.asOfMs ?? -1))?.id,
    replacedKey: survey.replacedKey,
    newer: newer.map((each) => `${each.id} (${timeOf(each.cover)})`),
  };
}

function removedSince(older: BackupCover, { drainedRemotes = [], remoteIds }: BackupCover): readonly number[] {
  return [...drainedRemotes, ...(older.remoteIds ?? []).filter((id) => remoteIds?.includes(id) === false)];
}

function countIfLost(lost: LostFiles, file: FileRecord, removedRemotes: ReadonlySet<number>): void {
  const { clientId, name, blob } = file;
  const original = originalName(name);
  const isUploadPart = isHidden(name) && original === undefined;
  if (isUploadPart || (intactLocation(file) !== undefined && !removedRemotes.has(file.remote?.id ?? 0))) return;
  lost.count += 1;
  lost.bytes += blob.sizeBytes;
  if (original === undefined) lost.oldestMs = Math.min(lost.oldestMs, file.updatedAt);
  if (lost.examples.length < maxExamples)
    lost.examples.push({ clientId, name: original ?? name, isCurrent: original === undefined });
}

function noIntactBackup(backupId: string | undefined): DepositoError {
  return new DepositoError(
    "backup-damaged",
    backupId === undefined
      ? "every backup on the remote is damaged, or needs another recovery key: try again, or restore from another remote or a file"
      : `backup ${backupId} is damaged: leave out --backup to get the newest intact one`,
  );
}

function timeOf({ at }: BackupCover): string {
  return new Date(at).toISOString();
}
