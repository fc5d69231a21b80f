/**
 * Reads and authenticates every backup on a remote, and every blob that a file or a backup needs,
 * for `remote verify`. Any node can do it. The work is cut into pages, so that no request of the operator runs for
 * hours. It keeps to the rate limit, but not to the scrub's budget.
 */

import { DepositoError, hasCode } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { ObjectId, RemoteRecord } from "../../catalog/model/remote-types.ts";
import { defaultBackupOf, isRun, isUnreadable } from "../../catalog/remotes/backups.ts";
import type { PackedBlob } from "../../remote/format/sealed-blob.ts";
import { ownerKey } from "../../remote/layout.ts";
import { unlessForeign } from "../../remote/owner.ts";
import type { MaintenanceOptions } from "../options.ts";
import { keptBackups } from "../remote-backup/retention.ts";
import { checkBackup, checkRun, retryUnreadable } from "./check-backup.ts";
import { finishCheck, neededBlobsOf, slicesOf } from "./check-object.ts";
import { RemoteContext } from "./context.ts";
import type { Losses } from "./history-damage.ts";
import { HistoryCache, HistoryReader, type PlacedBackup } from "./history-reader.ts";
import { isNeeded } from "./inventory.ts";
import { confirmDamage } from "./read-object.ts";
import { idInKey } from "./unknown.ts";

export interface VerifiedPage {
  /** The replicas whose check ended in this page, damaged ones included. */
  readonly files: number;
  readonly bytes: number;
  readonly damagedFiles: number;
  /** The first page checks the retained backups. */
  readonly backups: number;
  readonly damagedBackups: number;
  /** The blobs that only backups need, and whose check ended in this page. */
  readonly historyFiles: number;
  readonly historyBytes: number;
  /** The backups, on any remote, that lack files because of the damage. */
  readonly damagedPoints: readonly PlacedBackup[];
  /** How many files they lack, and the first of those. */
  readonly lostFiles: number;
  readonly losses: readonly LostFile[];
  /** Other remotes with backups that could not be read. The blobs that only those need were not checked. */
  readonly skippedRemotes: readonly string[];
  /** Pass it as `after` for the next page. Undefined after the last. */
  readonly next: string | undefined;
}

interface LostFile {
  readonly clientId: ClientId;
  /** As the newest of `backups` has it. */
  readonly name: FileName;
  /** Oldest first. */
  readonly backups: readonly PlacedBackup[];
}

const maxNamedFiles = 100;
/** What a node's last page has read of the backups, until the next page takes it. */
const caches = new WeakMap<MaintenanceOptions, HistoryCache>();

/** Call `keep` if another page follows. */
export function takeHistoryCache(options: MaintenanceOptions): {
  readonly cache: HistoryCache;
  readonly keep: () => void;
} {
  const cache = caches.get(options) ?? new HistoryCache();
  caches.delete(options);
  return { cache, keep: () => void caches.set(options, cache) };
}

export const emptyPage: VerifiedPage = {
  files: 0,
  bytes: 0,
  damagedFiles: 0,
  backups: 0,
  damagedBackups: 0,
  historyFiles: 0,
  historyBytes: 0,
  damagedPoints: [],
  lostFiles: 0,
  losses: [],
  skippedRemotes: [],
  next: undefined,
};

/** An object, and how many of its slices have been found intact. */
interface Cursor {
  readonly objectId: ObjectId;
  readonly slices: number;
}

/**
 * Verifies one page, and records lost and found replicas in the catalog.
 * @throws {DepositoError} `invalid-request` for a wrong cursor; the errors of `RemoteStore` and of `propose`
 */
export async function verifyRemote(
  options: MaintenanceOptions,
  record: RemoteRecord,
  after: string | undefined,
  signal: AbortSignal,
): Promise<VerifiedPage> {
  const context = new RemoteContext(options, record, signal);
  const { clock, tuning } = context;
  const cursor = after === undefined ? undefined : parseCursor(after);
  const endMs = clock.monotonicMs() + tuning.verifyPageMs;
  const backups = cursor === undefined ? keptBackups(record, clock.wallMs()) : [];
  const totals = { ...emptyPage, backups: backups.length };
  if (cursor === undefined) await verifyOwner(context);
  if (cursor === undefined) {
    await retryUnreadable(context, endMs);
    totals.backups += record.backups.filter(isUnreadable).length;
    totals.damagedBackups += context.record().backups.filter(isUnreadable).length;
  }
  const chosen = defaultBackupOf(record);
  for (const backup of backups)
    if (!(await checkBackup(context, backup, () => backup === chosen))) totals.damagedBackups += 1;
  const { cache, keep } = takeHistoryCache(options);
  const history = new HistoryReader(context, cache);
  const damagedPoints = new Map<string, PlacedBackup>();
  const named: LostFile[] = [];
  const pageUpTo = (next: string | undefined): VerifiedPage => {
    if (next !== undefined) keep();
    return {
      ...totals,
      damagedBackups: totals.damagedBackups + history.damagedBackups,
      damagedPoints: [...damagedPoints.values()],
      losses: named,
      skippedRemotes: [...history.skippedRemotes],
      next,
    };
  };
  let hasRead = false;
  for await (const object of context.objectsFrom(cursor?.objectId)) {
    if (!isNeeded(context, object)) continue;
    if (hasRead && clock.monotonicMs() >= endMs) return pageUpTo(`${object.objectId}.0`);
    hasRead = true;
    if (isRun(object)) {
      if (!(await checkRun(context, object))) totals.damagedBackups += 1;
      continue;
    }
    const blobs = await neededBlobsOf(context, history, object);
    const first = object.objectId === cursor?.objectId ? cursor.slices : 0;
    let damaged: readonly PackedBlob[] = [];
    for (const [at, slice] of slicesOf(context, object, blobs.all).slice(first).entries()) {
      if (at > 0 && clock.monotonicMs() >= endMs) return pageUpTo(`${object.objectId}.${first + at}`);
      damaged = await confirmDamage(context, slice);
      if (damaged.length > 0) break;
    }
    const losses = await finishCheck(context, history, object, blobs, damaged);
    if (losses === undefined) continue;
    const live = new Set(blobs.live.map(({ blobId }) => blobId));
    totals.files += live.size;
    totals.bytes += bytesOf(blobs.live);
    totals.damagedFiles += damaged.filter(({ blobId }) => live.has(blobId)).length;
    totals.historyFiles += blobs.all.length - live.size;
    totals.historyBytes += bytesOf(blobs.all) - bytesOf(blobs.live);
    if (losses.keys().some((blobId) => !live.has(blobId))) totals.damagedBackups += 1;
    totals.lostFiles += losses.size;
    for (const costed of losses.values()) for (const backup of costed) damagedPoints.set(backup.id, backup);
    named.push(...(await nameFiles(history, losses, maxNamedFiles - named.length)));
  }
  // A remote without replicas must answer too, or a dead one would pass.
  if (!hasRead) await (await context.open()).store.list(ownerKey, undefined, signal);
  return pageUpTo(undefined);
}

export function bytesOf(blobs: readonly PackedBlob[]): number {
  return blobs.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

async function nameFiles(history: HistoryReader, losses: Losses, limit: number): Promise<readonly LostFile[]> {
  const files: LostFile[] = [];
  for (const [blobId, backups] of losses.entries().take(limit)) {
    const newest = backups.at(-1);
    const row = newest && (await history.blobIn(newest, blobId));
    if (row !== undefined) files.push({ clientId: row.clientId, name: row.name, backups });
  }
  return files;
}

/** While `owner` is damaged, there is neither a backup nor a restore. @throws {DepositoError} if it cannot be repaired */
async function verifyOwner(context: RemoteContext): Promise<void> {
  try {
    await unlessForeign((await context.open()).findOwner(context.signal));
  } catch (error) {
    if (!hasCode(error, "remote-damaged")) throw error;
    await context.openForDeleting();
  }
}

export function parseCursor(text: string): Cursor {
  const [, id = "", slices] = /^(.{36})\.(\d{1,9})$/.exec(text) ?? [];
  const objectId = idInKey("", id);
  if (objectId !== undefined) return { objectId, slices: Number(slices) };
  throw new DepositoError(
    "invalid-request",
    "the cursor is not one that a verification returned: start again without it",
  );
}
