/** Writes the objects of one backup, and reads each back. `back-up.ts` records them in the catalog. */

import { runRow } from "../../backup/merge.ts";
import { verifyRows } from "../../backup/read.ts";
import { headerOf, writeRows } from "../../backup/write.ts";
import { DepositoError, hasCode } from "../../base/errors.ts";
import { Pacer } from "../../base/flow/pacer.ts";
import { hasFeature } from "../../catalog/model/level.ts";
import type { BackupSummary, RemoteBackup, RemoteId, RemoteRecord } from "../../catalog/model/remote-types.ts";
import type { CatalogReader, CatalogView, Write } from "../../catalog/model/types.ts";
import { isPoint, policyOf, rankOf } from "../../catalog/remotes/backups.ts";
import { isDrained, readRemote, readRemotes } from "../../catalog/remotes/read-remotes.ts";
import { readClusterKeys } from "../../catalog/tables/cluster-keys.ts";
import { allRowsRange, levelKey } from "../../catalog/tables/keys.ts";
import { readMeta } from "../../catalog/tables/meta.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import {
  type BackupCover,
  type BackupObject,
  backupKey,
  lateRowPrefix,
  writeBackupObject,
} from "../../remote/backups/backup-object.ts";
import { openRemoteBackup } from "../../remote/backups/open-backup.ts";
import { copiesOf, type Run, RunReader, runWriter, verifyCopy } from "../../remote/backups/runs.ts";
import { dataKey } from "../../remote/layout.ts";
import type { OpenRemote } from "../../remote/open-remote.ts";
import { freeReserve } from "../../remote/reserve-objects.ts";
import { abortUploads } from "../../remote/upload-stream.ts";
import type { CatalogSnapshot } from "../../storage/types.ts";
import type { MaintenanceOptions } from "../options.ts";
import { openOwned, requireRemote } from "../remote-ownership.ts";
import type { BackupMemory } from "./backup-memory.ts";
import type { Chain, NextRun } from "./chain.ts";
import type { ContentsCounter } from "./count-contents.ts";
import { expireBackups } from "./expire.ts";
import { supersededBackups } from "./retention.ts";

export interface BackupOptions
  extends Pick<MaintenanceOptions, "replication" | "remotes" | "clock" | "random" | "logger" | "remoteTuning"> {
  readonly snapshotCatalog: () => Promise<CatalogSnapshot>;
  readonly backupMemory: BackupMemory;
  /** Undefined in a cluster that serves no S3, and so seals no client's secret. */
  readonly sealedSecrets?: { sealingKeys(): Promise<readonly Uint8Array[]> } | undefined;
}

export interface BackupJob extends BackupOptions, Pick<RemoteBackup, "id" | "at"> {
  readonly remoteId: RemoteId;
  /** The remote's name when it was opened. */
  readonly name: string;
  readonly remote: OpenRemote;
  readonly signal: AbortSignal;
}

export async function coverOf(
  { remoteId, at, remotes, sealedSecrets }: BackupJob,
  view: CatalogView,
): Promise<BackupCover> {
  const encode = (keys: readonly Uint8Array[] = []) => keys.map((key) => Buffer.from(key).toString("base64"));
  const { clusterId, applied } = readMeta(view);
  const record = readRemote(view, remoteId);
  return {
    clusterId,
    remoteId,
    index: applied.index,
    at,
    mark: rankOf(record ?? {}),
    ...(hasFeature(readLevel(view), "oneKindOfStore") && { lastPointId: record?.backups.findLast(isPoint)?.id }),
    drainedRemotes: readRemotes(view).flatMap((each) => (isDrained(view, each) ? each.id : [])),
    // Read after the snapshot, so that they open whatever it holds.
    sealingKeys: {
      clients: encode(await sealedSecrets?.sealingKeys()),
      remotes: encode((await remotes.secrets()).sealingKeys),
    },
    encryptedRemoteKeys: encode(remotes.encryptionKeys()),
  };
}

export function summarize(view: CatalogView, counts: ContentsCounter, isPoint: boolean): BackupSummary {
  const wraps = readClusterKeys(view).keys.at(-1)?.wraps ?? [];
  const keyNames = wraps.map(({ name }) => name);
  return { isPoint, ...counts.totals(), keyNames, keyFingerprints: wraps.map(({ fingerprint }) => fingerprint) };
}

/** Writes the chain's next run. A base is verified against the catalog's digest, and counted. */
export async function saveRun(
  job: BackupJob,
  view: CatalogReader,
  chain: Chain,
  { id, ...next }: NextRun & Pick<Run, "id">,
): Promise<Run> {
  const { remote, random, clock, signal } = job;
  const header = headerOf(view, new Date(job.at));
  const copies = copiesOf(id);
  const pacer = new Pacer(clock);
  const write = runWriter({ ...objectOf(job), id }, chain.rows(view, next, pacer), random, signal);
  const run = await makingRoom(job, copies.map(dataKey), write);
  if (next.earlier.length > 0) await verifyCopy(remote, copies[0], signal);
  else
    await verifyRows(header, new RunReader(remote, run, signal, [copies[0]]).rowsIn(allRowsRange), (rows) => {
      chain.counts.add(rows);
      return pacer.next();
    });
  await verifyCopy(remote, copies[1], signal);
  return run;
}

/** Writes the object that makes a backup of the cover's runs, which with `changes` give `view`. Returns its size. */
export async function saveCover(
  job: BackupJob,
  view: CatalogView,
  cover: BackupCover,
  changes: readonly Write[] = [],
): Promise<number> {
  const late = changes.map(({ key, value }) => ({ key: Buffer.concat([Buffer.of(lateRowPrefix), key]), value }));
  const rows = [{ key: levelKey, value: view.get(levelKey) }, ...late]
    .map(runRow)
    .sort((a, b) => Buffer.compare(a.key, b.key));
  const sizeBytes = await saveObject(job, cover, () => writeRows(headerOf(view, new Date(job.at)), [rows]));
  const found = await openRemoteBackup(objectOf(job), job.signal);
  if (isPoint(found.cover) !== isPoint(cover))
    throw new DepositoError("remote-damaged", `the remote still returns the earlier form of backup ${job.id}`);
  return sizeBytes;
}

function saveObject(job: BackupJob, cover: BackupCover, file: () => AsyncIterable<Uint8Array>): Promise<number> {
  return makingRoom(job, [backupKey(job.id)], () => {
    // Nothing would ever delete the object of a backup that has expired.
    listedBackup(job);
    return writeBackupObject(objectOf(job), { cover, file: file() }, job.random, job.signal);
  });
}

/** @throws {DepositoError} `node-busy` if the backup has expired */
export function listedBackup(job: BackupJob): RemoteBackup {
  const backup = requireRemote(job, job.remoteId).backups.find(({ id }) => id === job.id);
  if (backup !== undefined) return backup;
  throw new DepositoError("node-busy", "a later backup has overtaken this one: see deposito remote ls");
}

function objectOf({ remote: { store, keys }, id }: BackupJob): BackupObject {
  return { store, keys, id };
}

/** Makes room on a full remote: first the reserve, then the backups that only their count keeps, but never the newest. */
async function makingRoom<Result>(
  job: BackupJob,
  keys: readonly string[],
  write: () => Promise<Result>,
): Promise<Result> {
  const { remote, remoteId, clock, signal } = job;
  const oldestSpare = (record: RemoteRecord) =>
    supersededBackups(record, clock.wallMs(), policyOf(record, { keepBackups: 1 })).slice(0, 1);
  for (let failures = 0; ; failures++)
    try {
      return await write();
    } catch (error) {
      if (!hasCode(error, "remote-full")) throw error;
      await openOwned(job, remoteId, signal);
      for (const key of keys) await abortUploads(remote.store, key, signal);
      if (failures === 0) await freeReserve(remote.store, signal);
      else if ((await expireBackups(job, remoteId, oldestSpare, signal)).length === 0) throw error;
    }
}
