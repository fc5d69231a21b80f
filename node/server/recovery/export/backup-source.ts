/** A backup on a remote as the source of an export. Each block is authenticated under a key of its blob. */

import { choosePoint } from "../../../../client/base/choose-point.ts";
import { systemClock } from "../../../base/clock.ts";
import type { DepositoError } from "../../../base/errors.ts";
import { freeBuffer } from "../../../base/transient-buffers.ts";
import type { CatalogReader, FileRecord } from "../../../catalog/model/types.ts";
import { isPartial } from "../../../catalog/remotes/backups.ts";
import { readObject } from "../../../catalog/remotes/read-remotes.ts";
import { tablesRange } from "../../../catalog/salvage/remains.ts";
import { type KeyRange, table } from "../../../catalog/tables/key-space.ts";
import { isPacked, isRemoteLoss, type RemoteBlob, remoteBlobOf, runsOf } from "../../../maintenance/remote-replicas.ts";
import type { BackupCover, BackupObject } from "../../../remote/backups/backup-object.ts";
import { openRemoteBackup } from "../../../remote/backups/open-backup.ts";
import { chooseBackup } from "../../../remote/backups/plan-restore.ts";
import { savedKeys } from "../../../remote/backups/restored-rows.ts";
import { newestKey } from "../../../remote/format/keyring.ts";
import { parseRecoveryKey } from "../../../remote/format/recovery-key.ts";
import { readPacked, readSealed } from "../../../remote/format/sealed-blob.ts";
import { type RemoteSource, withSourceStore } from "../remote-restore.ts";
import { remoteAdvice } from "./elsewhere.ts";
import { selectedClients, selectedRange } from "./selection.ts";
import type { Copies, ExportContext, ExportReport, ExportSource } from "./types.ts";

interface Backup extends BackupObject {
  readonly cover: BackupCover;
  readonly catalog: CatalogReader;
}

const absence = "its bytes on the remote are damaged or gone";
/** One wrong response does not prove a wrong object. */
const attempts = 2;

/** Chooses the backup as a restore does. */
export async function withBackupSource(
  context: ExportContext & { readonly report: ExportReport },
  remote: RemoteSource,
  use: (source: ExportSource) => Promise<void>,
): Promise<void> {
  const { report, stop: signal } = context;
  const recoveryKey = parseRecoveryKey(remote.recoveryKey);
  const onDamaged = (id: string, { message }: DepositoError) =>
    report[remote.backupId === undefined ? "doubt" : "note"](`passing over backup ${id}: ${message}`);
  let newerBackups = 0;
  await withSourceStore(remote, context, async (store) => {
    const backup = await chooseBackup(
      {
        ...remote,
        store,
        recoveryKey,
        ownership: "leave",
        nowMs: systemClock.wallMs(),
        choosePoint,
        onDamaged,
        signal,
      },
      ({ keys, candidates, replacedKey }, chosen) => {
        if (replacedKey !== undefined) report.note(replacedKey);
        const newer = candidates.slice(0, candidates.indexOf(chosen));
        newerBackups = newer.length;
        const partial = newer.find(({ cover }) => isPartial(cover) && cover.at <= (remote.asOfMs ?? cover.at));
        if (partial) report.note(`a partial backup may have newer files: export it too, with --backup ${partial.id}`);
        return fetchRows(context, { store, keys, id: chosen.id });
      },
    );
    const { id, cover, catalog } = backup;
    const madeAt = new Date(cover.at).toISOString();
    report.onBackup({ backupId: id, madeAt, isPartial: isPartial(cover), newerBackups });
    report.note(`this is ${isPartial(cover) ? "the partial " : ""}backup ${id} of ${madeAt}`);
    await use({
      catalog,
      placeOf: (file) => file.remote?.location?.objectId ?? "",
      read: (files) => readObjectFiles(backup, files, signal),
    });
  });
}

/** All rows come before any file, so that a damaged backup is passed over whole. */
async function fetchRows({ selection, scratch, stop }: ExportContext, object: BackupObject): Promise<Backup> {
  const opened = await openRemoteBackup(object, stop);
  const { cover } = opened;
  const catalog = await scratch.rows();
  const copy = async (range: KeyRange) => {
    for await (const rows of opened.rowsIn(range)) await catalog.write(rows);
  };
  // A backup without runs would be downloaded again for each range.
  if (cover.runs === undefined) await opened.read((rows) => catalog.write(rows));
  else {
    await copy(tablesRange(table.clusterKeys, table.client));
    for (const { clientId } of await selectedClients(catalog, selection))
      await copy(selectedRange(clientId, selection));
    // An object's row is needed only for the number of its key.
    if (newestKey(object.keys).number > 1) await copy(tablesRange(table.remoteObject));
  }
  return { ...object, keys: [...(savedKeys(catalog, cover) ?? []), ...object.keys], cover, catalog };
}

async function* readObjectFiles(
  backup: Backup,
  files: readonly FileRecord[],
  signal: AbortSignal,
): AsyncGenerator<Copies> {
  const { store, cover, catalog } = backup;
  const packed = new Map<RemoteBlob, FileRecord>();
  for (const file of files) {
    const blob = remoteBlobOf(file);
    if (blob === undefined || blob.remoteId !== cover.remoteId)
      yield {
        file,
        copies: [],
        absence: remoteAdvice(catalog, file) ?? "it was on no remote when the backup was made",
      };
    else if (isPacked(blob)) packed.set(blob, file);
    else yield { file, copies: Array.from({ length: attempts }, () => readLarge(backup, blob, signal)), absence };
  }
  for (let attempt = 0; attempt < attempts; attempt++)
    for (const { first, run } of runsOf(packed.keys()))
      try {
        for await (const { entry, chunks } of readPacked(store, keyOf(backup, first), first.objectId, run, signal)) {
          if (chunks === undefined) continue;
          yield { file: packed.get(entry) as FileRecord, copies: [chunks], absence };
          packed.delete(entry);
          for (const chunk of chunks) freeBuffer(chunk);
        }
      } catch (error) {
        if (!isRemoteLoss(error)) throw error;
      }
  for (const file of packed.values()) yield { file, copies: [], absence };
}

async function* readLarge(backup: Backup, blob: RemoteBlob, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  for await (const chunk of readSealed(backup.store, keyOf(backup, blob), blob, blob, undefined, signal)) {
    yield chunk;
    freeBuffer(chunk);
  }
}

function keyOf({ keys, catalog }: Backup, { remoteId, objectId }: RemoteBlob): Uint8Array {
  const keyNumber = readObject(catalog, remoteId, objectId)?.keyNumber;
  return (keys.find(({ number }) => number === keyNumber) ?? newestKey(keys)).key;
}
