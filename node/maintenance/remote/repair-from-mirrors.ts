/** Writes damaged objects of the backup again from its mirrors. Nothing else can repair what only the history has. */

import { asExpectedError } from "../../base/errors.ts";
import type { MirrorId, MirrorRecord, RemoteObject } from "../../catalog/model/remote-types.ts";
import { mirrorAsRemote } from "../../catalog/remotes/mirrors.ts";
import { copyBackup } from "../../remote/backups/copy-backup.ts";
import type { PackedBlob } from "../../remote/format/sealed-blob.ts";
import { unlessForeign } from "../../remote/owner.ts";
import type { RemoteCallState } from "../../remote/remotes.ts";
import type { RemoteContext } from "./context.ts";
import { copyBlobs, readerOf } from "./copy-object.ts";
import type { ObjectReader } from "./read-object.ts";

/** Leaves out those that have just failed to answer, or each damaged object would wait for their deadlines. */
function usableMirrors(context: RemoteContext): readonly MirrorRecord[] {
  const { options, clock, tuning } = context;
  const isSilent = ({ failure, lastError }: RemoteCallState) =>
    failure === "remote-unreachable" && Math.abs(clock.wallMs() - (lastError?.at ?? 0)) < tuning.maxRetryMs;
  const silent = options.remotes.states().filter(isSilent);
  return (context.record().mirrors ?? []).filter(({ id }) => silent.every((each) => each.id !== id));
}

export function mirrorReaders(context: RemoteContext, except?: MirrorId): readonly ObjectReader[] {
  const backup = context.record();
  return usableMirrors(context)
    .filter(({ id }) => id !== except)
    .map((mirror) => readerOf(context, () => context.options.remotes.open(mirrorAsRemote({ backup, mirror }))));
}

/** Returns those of `damaged` that still are. A repair that fails must not keep the damage from being recorded. */
export async function repairBlobs(
  context: RemoteContext,
  object: RemoteObject,
  blobs: readonly PackedBlob[],
  damaged: readonly PackedBlob[],
): Promise<readonly PackedBlob[]> {
  const mirrors = damaged.length === 0 ? [] : mirrorReaders(context);
  if (mirrors.length === 0) return damaged;
  try {
    const target = await unlessForeign(context.openForDeleting());
    if (target === undefined) return damaged;
    const transfer = { context, sources: [context, ...mirrors], target };
    // A blob that passed the check, and has failed now, must not be overwritten.
    const isBetter = (left: readonly PackedBlob[]) =>
      left.length < damaged.length && left.every((blob) => damaged.includes(blob));
    const left = await copyBlobs(transfer, object, blobs, isBetter);
    if (!isBetter(left)) return damaged;
    context.logger.warn({ objectId: object.objectId }, "repaired a damaged object of the backup from a mirror");
    return left;
  } catch (error) {
    context.signal.throwIfAborted();
    context.logger.warn({ err: asExpectedError(error) }, "could not repair an object of the backup from a mirror");
    return damaged;
  }
}

/** Writes the backup's cover again, and those of its runs that are damaged. Returns whether a mirror had them. */
export async function repairBackup(context: RemoteContext, id: string): Promise<boolean> {
  const backup = context.record();
  for (const mirror of usableMirrors(context).filter(({ backups }) => backups.some((each) => each.id === id)))
    try {
      const source = await context.options.remotes.open(mirrorAsRemote({ backup, mirror }));
      await copyBackup({ source, target: await context.openForDeleting(), id }, context.signal);
      context.logger.warn({ backup: id, mirror: mirror.name }, "repaired a backup from a mirror");
      return true;
    } catch (error) {
      context.signal.throwIfAborted();
      context.logger.debug({ err: asExpectedError(error) }, "could not repair a backup from a mirror");
    }
  return false;
}
