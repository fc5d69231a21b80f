/**
 * Reads and authenticates every backup on a mirror, and every blob that those need, for `remote verify`. It takes the
 * blobs' ids from the mirror's own runs, so it needs the backup only to repair what it finds damaged.
 */

import { asExpectedError } from "../../base/errors.ts";
import { Pacer } from "../../base/flow/pacer.ts";
import type { MirrorId, RemoteObject } from "../../catalog/model/remote-types.ts";
import { defaultBackup, isRun, mayRefer } from "../../catalog/remotes/backups.ts";
import { type FoundMirror, mirrorAsRemote } from "../../catalog/remotes/mirrors.ts";
import { isReadable } from "../../remote/backups/backup-object.ts";
import { copyBackup, copyRun } from "../../remote/backups/copy-backup.ts";
import { openRemoteBackup } from "../../remote/backups/open-backup.ts";
import { copiesOf, verifyCopy } from "../../remote/backups/runs.ts";
import type { PackedBlob } from "../../remote/format/sealed-blob.ts";
import { ownerKey } from "../../remote/layout.ts";
import type { OpenRemote } from "../../remote/open-remote.ts";
import type { MaintenanceOptions } from "../options.ts";
import { neededBlobsOf, slicesOf } from "../remote/check-object.ts";
import { RemoteContext } from "../remote/context.ts";
import { copyBlobs, readerOf } from "../remote/copy-object.ts";
import { HistoryReader } from "../remote/history-reader.ts";
import { confirmDamage } from "../remote/read-object.ts";
import { mirrorReaders } from "../remote/repair-from-mirrors.ts";
import { bytesOf, emptyPage, parseCursor, takeHistoryCache, type VerifiedPage } from "../remote/verify-remote.ts";
import { noteMirror, openMirror, openOwnedMirror, requireMirror } from "./open-mirror.ts";

/** @throws {DepositoError} `invalid-request` for a wrong cursor; the errors of the mirror's `RemoteStore` */
export async function verifyMirror(
  options: MaintenanceOptions,
  { backup, mirror: { id, name } }: FoundMirror,
  after: string | undefined,
  signal: AbortSignal,
): Promise<VerifiedPage> {
  const context = new RemoteContext(options, { ...backup, name }, signal);
  const { clock, tuning } = context;
  const cursor = after === undefined ? undefined : parseCursor(after);
  const endMs = clock.monotonicMs() + tuning.verifyPageMs;
  const page = { ...emptyPage, ...(cursor === undefined && (await verifyCovers(context, id))) };
  const { cache, keep } = takeHistoryCache(options);
  const history = new HistoryReader(context, cache, [mirrorAsRemote(requireMirror(context, id))]);
  const reader = readerOf(context, () => openMirror(context, id));
  const isNeeded = (object: RemoteObject) =>
    object.state !== "uploading" &&
    object.sizeBytes > 0 &&
    requireMirror(context, id).mirror.backups.some((each) => mayRefer(each, object));
  const pageUpTo = (next: string | undefined): VerifiedPage => {
    if (next !== undefined) keep();
    return { ...page, skippedRemotes: [...history.skippedRemotes], next };
  };
  let hasRead = false;
  for await (const object of context.objectsFrom(cursor?.objectId)) {
    if (!isNeeded(object)) continue;
    const { objectId } = object;
    if (hasRead && clock.monotonicMs() >= endMs) return pageUpTo(`${objectId}.0`);
    hasRead = true;
    if (isRun(object)) {
      const mirror = await reader.open();
      if ((await isReadable(() => verifyCopy(mirror, objectId, signal))) || !isNeeded(object)) continue;
      page.damagedBackups += 1;
      await repair(context, id, async (target) =>
        copyRun({ source: await context.open(), target }, objectId, object.sizeBytes, signal),
      );
      // Either copy is enough for a restore.
      let hasCopy = false;
      for (const copy of copiesOf(objectId)) hasCopy ||= await isReadable(() => verifyCopy(mirror, copy, signal));
      if (!hasCopy) await noteMirror(context, id, { damagedObject: objectId });
      continue;
    }
    const { all, live } = await neededBlobsOf(context, history, object);
    const first = objectId === cursor?.objectId ? cursor.slices : 0;
    let damaged: readonly PackedBlob[] = [];
    for (const [at, slice] of slicesOf(context, object, all).slice(first).entries()) {
      if (at > 0 && clock.monotonicMs() >= endMs) return pageUpTo(`${objectId}.${first + at}`);
      damaged = await confirmDamage(reader, slice);
      if (damaged.length > 0) break;
    }
    page.files += live.length;
    page.bytes += bytesOf(live);
    page.historyFiles += all.length - live.length;
    page.historyBytes += bytesOf(all) - bytesOf(live);
    if (damaged.length === 0 || !isNeeded(object)) continue;
    page.damagedFiles += damaged.length;
    const sources = [reader, context, ...mirrorReaders(context, id)];
    const isBetter = (left: readonly PackedBlob[]) => left.every((blob) => damaged.includes(blob));
    const left = await repair(context, id, (target) => copyBlobs({ context, sources, target }, object, all, isBetter));
    if (left?.length !== 0) await noteMirror(context, id, { damagedObject: objectId });
  }
  return pageUpTo(undefined);
}

async function verifyCovers(
  context: RemoteContext,
  id: MirrorId,
): Promise<Pick<VerifiedPage, "backups" | "damagedBackups">> {
  const { signal } = context;
  const mirror = await openMirror(context, id);
  // One without backups must answer too.
  await mirror.store.list(ownerKey, undefined, signal);
  const listed = () => requireMirror(context, id).mirror.backups;
  const backups = listed();
  const pacer = new Pacer(context.clock);
  let damagedBackups = 0;
  for (const backup of backups) {
    const read = async () => {
      const opened = await openRemoteBackup({ store: mirror.store, keys: mirror.keys, id: backup.id }, signal);
      if (opened.cover.runs === undefined || backup === defaultBackup(backups)) await opened.read(() => pacer.next());
    };
    if (await isReadable(read)) continue;
    await context.barrier();
    // The leader deletes the cover of an expired backup before it says so.
    if (context.record().backups.some((each) => each.id === backup.id)) {
      damagedBackups += 1;
      await repair(context, id, async (target) =>
        copyBackup({ source: await context.open(), target, id: backup.id }, signal),
      );
    }
    if (!(await isReadable(read))) await noteMirror(context, id, { damagedCover: backup.id });
  }
  return { backups: backups.length, damagedBackups };
}

/** The damage is reported whether or not this succeeds. Returns undefined if it fails. */
async function repair<Result>(
  context: RemoteContext,
  id: MirrorId,
  write: (target: OpenRemote) => Promise<Result>,
): Promise<Result | undefined> {
  try {
    return await write(await openOwnedMirror(context, id));
  } catch (error) {
    context.signal.throwIfAborted();
    context.logger.warn({ err: asExpectedError(error) }, "could not repair a damaged object of a mirror");
    return undefined;
  }
}
