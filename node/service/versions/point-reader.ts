/**
 * Reads a client's files from a recovery point, beside the present ones. Each request reads the rows that it needs from
 * the remote, so any node can answer, and nothing is kept between requests.
 */

import { mergeRuns } from "../../backup/merge.ts";
import { DepositoError } from "../../base/errors.ts";
import { invariant } from "../../base/invariant.ts";
import { decodeFolder, type Folder } from "../../catalog/folders/folder.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { RemoteBackup, RemoteRecord, SavedCopy } from "../../catalog/model/remote-types.ts";
import type { CatalogReader, CatalogView, FileRecord } from "../../catalog/model/types.ts";
import { hasReplica } from "../../catalog/placement/remote-replica.ts";
import { isWhole } from "../../catalog/remotes/backups.ts";
import { readObject, readRemotes } from "../../catalog/remotes/read-remotes.ts";
import type { KeyRange } from "../../catalog/tables/key-space.ts";
import {
  afterFilePrefix,
  fileRange,
  folderRange,
  parseFileKeyName,
  rangeFrom,
  textAfterClient,
} from "../../catalog/tables/keys.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { fileOfRow, type Row, readFileByBlob, readVersionByBlob } from "../../catalog/tables/read-rows.ts";
import { staysMasked } from "../../encryption/digests.ts";
import { notePointRead } from "../../maintenance/remote-backup/expire.ts";
import { isRemoteLoss, type RemoteBlob, readRemoteReplica, remoteBlobOf } from "../../maintenance/remote-replicas.ts";
import { isBackupDamage, readTwice } from "../../remote/backups/backup-object.ts";
import { type OpenedBackup, openRemoteBackup } from "../../remote/backups/open-backup.ts";
import { sealedSize } from "../../remote/format/sealed-blob.ts";
import type { ServiceOptions } from "../options.ts";
import { type Grant, isListable } from "../request/grant.ts";
import { requireAction, requireFullAccess, requireThroughout } from "../request/permissions.ts";
import { isAsItWas, type PastScope, type PastState } from "./past-state.ts";

export interface PointScope extends Omit<PastScope, "to"> {
  readonly pointId: string;
  readonly signal: AbortSignal;
}

/** A name with a file in the point, at present, or both. */
export interface PointName {
  readonly name: FileName;
  readonly saved: FileRecord | undefined;
}

/** Newest first. A partial backup is no exact state, and is left out. @throws {DepositoError} `forbidden` */
export function listPoints(
  catalog: CatalogView,
  grant: Grant,
): readonly (RemoteBackup & { readonly remote: RemoteRecord })[] {
  // A point has files from before today's rights, which nobody has granted to a restricted key.
  requireFullAccess(grant, "read the backup");
  return readRemotes(catalog)
    .filter(({ state }) => state !== "lost")
    .flatMap((remote) => remote.backups.map((backup) => ({ ...backup, remote })))
    .filter(isWhole)
    .sort((one, other) => other.at - one.at);
}

/** Takes the place of a row that only the present has. */
const absent = new Uint8Array();

export class PointReader {
  readonly #options: ServiceOptions;
  readonly #scope: PointScope;
  #range: KeyRange;
  #opened: OpenedBackup | undefined;
  #point: RemoteBackup | undefined;

  constructor(options: ServiceOptions, scope: PointScope) {
    this.#options = options;
    this.#scope = scope;
    this.#range = fileRange(scope.grant.clientId, scope.folder, scope.after);
  }

  /** Yields the names in order. @throws {DepositoError} `forbidden`, `precondition-failed`, `not-enough-nodes` */
  async *names({ withAdded }: { readonly withAdded: boolean }): AsyncGenerator<PointName, void> {
    const { grant, folder, isExact } = this.#scope;
    for await (const row of this.#rows(withAdded)) {
      const name = parseFileKeyName(row.key);
      if (isExact === true && name !== folder) return;
      requireAction(grant, "list", name);
      yield { name, saved: row.value === absent ? undefined : fileOfRow(row) };
      if (grant.pacer) await grant.pacer.next();
    }
  }

  /** Skips the remaining names that start with `prefix`. */
  skipPrefix(prefix: string): void {
    this.#range = rangeFrom(this.#range, afterFilePrefix(this.#scope.grant.clientId, prefix));
  }

  /** The point's configured folders in a bucket. Call it after `names` has yielded. @throws as `names` does */
  async foldersIn(bucket: string): Promise<readonly Folder[]> {
    invariant(this.#opened !== undefined, () => "the point has not been opened");
    try {
      const pages = await Array.fromAsync(this.#opened.rowsIn(folderRange(this.#scope.grant.clientId, bucket)));
      return pages.flat().map(({ key, value }) => decodeFolder(textAfterClient(key), value));
    } catch (error) {
      throw this.#errorOf(error);
    }
  }

  /** Call it after `names` has yielded the file. */
  mayBeDamaged(saved: FileRecord): boolean {
    invariant(this.#point !== undefined, () => "the point has not been opened");
    return mayBeDamaged(this.#options, this.#point, saved);
  }

  async *#rows(withAdded: boolean): AsyncGenerator<Row, void> {
    const { replication, remotes } = this.#options;
    const { grant, folder, pointId: id, signal } = this.#scope;
    const point = listPoints(replication.catalog, grant).find((each) => each.id === id);
    if (point === undefined)
      throw new DepositoError(
        "precondition-failed",
        `the backup has no recovery point ${id}, or no longer: choose another`,
      );
    this.#point = point;
    requireThroughout(grant, ["list"], folder);
    if (!isListable(folder)) return;
    await notePointRead(this.#options, point.remote.id, point);
    const isWanted = ({ key }: Row) => Buffer.compare(key, this.#range.from) >= 0;
    try {
      const { store, keys } = await remotes.open(point.remote);
      this.#opened = await readTwice(() => openRemoteBackup({ store, keys, id }, signal));
      const { rowsIn } = this.#opened;
      for (let seeks = true; seeks;) {
        seeks = false;
        const saved = rowsIn(this.#range);
        for await (const rows of withAdded ? mergeRuns([presentKeys(replication, this.#range), saved]) : saved) {
          // A skipped folder that fills a whole page may fill many more.
          seeks = rows.length > 0 && !rows.some(isWanted);
          if (seeks) break;
          for (const row of rows) if (isWanted(row)) yield row;
        }
      }
    } catch (error) {
      throw this.#errorOf(error);
    }
  }

  #errorOf(cause: unknown): unknown {
    if (!isBackupDamage(cause)) return unavailable(this.#options, cause);
    const message = `the recovery point ${this.#scope.pointId} is damaged: choose another`;
    return new DepositoError("precondition-failed", message, { cause });
  }
}

async function* presentKeys(
  source: { readonly catalog: CatalogReader },
  range: KeyRange,
): AsyncGenerator<readonly Row[], void> {
  for await (const rows of rangePages(source, range)) yield rows.map(({ key }) => ({ key, value: absent }));
}

/** Compares a file of a point, or its absence, with the file that it would replace. */
export function pointStateOf(
  options: ServiceOptions,
  saved: FileRecord | undefined,
  current: FileRecord | undefined,
): PastState {
  const { clusterKeys } = options;
  if (saved === undefined) return { type: current === undefined ? "same" : "differs", source: saved, current };
  if (current !== undefined && hasReplica(current) && isAsItWas(options, saved, current))
    return { type: "same", source: saved, current };
  const { seal } = saved.blob;
  const lacksKey = seal?.kind !== "customer" && staysMasked(clusterKeys, seal);
  const isLost = lacksKey || (storedVersion(options, saved) ?? savedReplica(options, saved)) === undefined;
  return { type: isLost ? "lost" : "differs", source: isLost ? undefined : saved, current };
}

/**
 * Whether a revert would read the file from an object in which a check has found damage. An object can be a pack of many
 * files, so only reading the file tells whether it is lost.
 */
export function mayBeDamaged(options: ServiceOptions, point: RemoteBackup, saved: FileRecord): boolean {
  if (point.hasDamage !== true || storedVersion(options, saved) !== undefined) return false;
  const replica = savedReplica(options, saved);
  return replica !== undefined && point.damagedObjects?.includes(replica.objectId) !== false;
}

/** The version that still has the bytes of a point's file, under any name. */
export function storedVersion({ replication }: ServiceOptions, { blob }: FileRecord): FileRecord | undefined {
  const stored = readVersionByBlob(replication.catalog, blob.blobId);
  return stored?.blob.blobId === blob.blobId && hasReplica(stored) ? stored : undefined;
}

function savedReplica({ replication }: ServiceOptions, saved: FileRecord): RemoteBlob | undefined {
  const replica = remoteBlobOf(saved);
  return replica && readObject(replication.catalog, replica.remoteId, replica.objectId) && replica;
}

/**
 * Yields the blob of a point's file from its remote. Returns where it has read all of it, if that is certain.
 * @throws {DepositoError} `file-lost`, `not-enough-nodes`
 */
export async function* readSaved(
  options: ServiceOptions,
  saved: FileRecord,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, SavedCopy | undefined> {
  const lost = (cause?: unknown) => new DepositoError("file-lost", "the backup lacks the file's content", { cause });
  const replica = savedReplica(options, saved);
  if (replica === undefined) throw lost();
  const { remoteId, objectId, offset, blobId, sealedId = blobId, sizeBytes } = replica;
  // A read that fails continues wherever the blob's present file has it.
  const mayMove = readFileByBlob(options.replication.catalog, blobId) !== undefined;
  try {
    const blocks = readRemoteReplica(options, replica, { start: 0, end: sizeBytes }, signal);
    yield* options.clients.remoteReads.read(remoteId, saved.clientId, blocks, signal);
    return mayMove ? undefined : { remoteId, objectId, offset, sealedId, sealedBytes: sealedSize(sizeBytes) };
  } catch (error) {
    throw isRemoteLoss(error) ? lost(error) : unavailable(options, error);
  }
}

/** The remote's own message may contain its address, which is not for clients. */
export function unavailable({ logger }: ServiceOptions, error: unknown): unknown {
  if (!(error instanceof DepositoError) || !error.code.startsWith("remote-")) return error;
  logger.warn({ err: error }, "reading a recovery point failed");
  const message =
    "the backup cannot be read now: deposito remote ls shows an operator why. Repeat the request afterwards";
  return new DepositoError("not-enough-nodes", message, { cause: error });
}
