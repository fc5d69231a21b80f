/**
 * Reads and authenticates every backup and replica on a remote, for `remote verify`. Any node can do it. The work is cut into
 * pages, so that no request of the operator runs for hours. It keeps to the rate limit, but not to the scrub's budget.
 */

import { DepositoError, hasCode } from "../../base/errors.ts";
import type { ObjectId, RemoteObject, RemoteRecord } from "../../catalog/model/remote-types.ts";
import { defaultBackupOf, isRun, isUnreadable } from "../../catalog/remotes/backups.ts";
import type { PackedBlob } from "../../remote/format/sealed-blob.ts";
import { ownerKey } from "../../remote/layout.ts";
import { unlessForeign } from "../../remote/owner.ts";
import type { MaintenanceOptions } from "../options.ts";
import { keptBackups } from "../remote-backup/retention.ts";
import { checkBackup, checkHistoryObject, checkRun, retryUnreadable } from "./check-backup.ts";
import { liveBlobsOf, reportCheck, slicesOf } from "./check-object.ts";
import { RemoteContext } from "./context.ts";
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
  /** Pass it as `after` for the next page. Undefined after the last. */
  readonly next: string | undefined;
}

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
  const totals = { files: 0, bytes: 0, damagedFiles: 0, backups: backups.length, damagedBackups: 0 };
  if (cursor === undefined) await verifyOwner(context);
  if (cursor === undefined) {
    await retryUnreadable(context, endMs);
    totals.backups += record.backups.filter(isUnreadable).length;
    totals.damagedBackups += context.record().backups.filter(isUnreadable).length;
  }
  const chosen = defaultBackupOf(record);
  for (const backup of backups)
    if (!(await checkBackup(context, backup, () => backup === chosen))) totals.damagedBackups += 1;
  let hasRead = false;
  for await (const object of objectsFrom(context, cursor?.objectId)) {
    if (object.liveBlobs === 0) {
      if (hasRead && clock.monotonicMs() >= endMs) return { ...totals, next: `${object.objectId}.0` };
      hasRead = true;
      if (!(await (isRun(object) ? checkRun : checkHistoryObject)(context, object))) totals.damagedBackups += 1;
      continue;
    }
    const blobs = await liveBlobsOf(context, object);
    let slices = object.objectId === cursor?.objectId ? cursor.slices : 0;
    let damaged: readonly PackedBlob[] = [];
    for (const slice of slicesOf(context, object, blobs).slice(slices)) {
      if (hasRead && clock.monotonicMs() >= endMs) return { ...totals, next: `${object.objectId}.${slices}` };
      hasRead = true;
      damaged = await confirmDamage(context, slice);
      if (damaged.length > 0) break;
      slices += 1;
    }
    await reportCheck(context, object, blobs, damaged);
    totals.files += blobs.length;
    totals.bytes += blobs.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    totals.damagedFiles += damaged.length;
  }
  // A remote without replicas must answer too, or a dead one would pass.
  if (!hasRead) await (await context.open()).store.list(ownerKey, undefined, signal);
  return { ...totals, next: undefined };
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

async function* objectsFrom(context: RemoteContext, first: ObjectId | undefined): AsyncGenerator<RemoteObject, void> {
  const resumed = first && context.object(first);
  if (resumed !== undefined && isNeeded(context, resumed)) yield resumed;
  for await (const objects of context.objects(first))
    for (const object of objects) if (isNeeded(context, object)) yield object;
}

function parseCursor(text: string): Cursor {
  const [, id = "", slices] = /^(.{36})\.(\d{1,9})$/.exec(text) ?? [];
  const objectId = idInKey("", id);
  if (objectId !== undefined) return { objectId, slices: Number(slices) };
  throw new DepositoError(
    "invalid-request",
    "the cursor is not one that a verification returned: start again without it",
  );
}
