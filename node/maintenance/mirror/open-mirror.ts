/**
 * Opens a mirror, and makes this cluster its owner. From then on, `../remote-ownership.ts` guards the mirror as it
 * guards a remote.
 */

import { DepositoError, hasCode } from "../../base/errors.ts";
import type { CommandOf } from "../../catalog/commands/command-types.ts";
import { hasFeature } from "../../catalog/model/level.ts";
import type { MirrorId, RemoteRecord } from "../../catalog/model/remote-types.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { type FoundMirror, mirrorAsRemote, readMirror } from "../../catalog/remotes/mirrors.ts";
import { readLineage } from "../../catalog/tables/lineage.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import { isAbsent, marksPrefix, newestPointKey, ownerKey } from "../../remote/layout.ts";
import type { OpenRemote } from "../../remote/open-remote.ts";
import { type Owner, relatedOwner } from "../../remote/owner.ts";
import { freeReserve } from "../../remote/reserve-objects.ts";
import type { MaintenanceOptions } from "../options.ts";
import { RemoteContext } from "../remote/context.ts";
import { openOwned, takeOwnership } from "../remote-ownership.ts";

export type MirrorNote = Omit<CommandOf<"note-mirror">, "type" | "mirrorId">;

/** @throws {DepositoError} `precondition-failed` if the mirror has been removed or promoted */
export function requireMirror({ options }: RemoteContext, id: MirrorId): FoundMirror {
  const found = readMirror(options.replication.catalog, id);
  if (found === undefined) throw new DepositoError("precondition-failed", "the mirror has been removed or promoted");
  return found;
}

export function openMirror(context: RemoteContext, id: MirrorId): Promise<OpenRemote> {
  return context.options.remotes.open(mirrorAsRemote(requireMirror(context, id)));
}

export function noteMirror(context: RemoteContext, mirrorId: MirrorId, note: MirrorNote): Promise<void> {
  return context.propose({ type: "note-mirror", mirrorId, ...note });
}

/** Why this cluster may not write to the backup's mirrors, or undefined if it may. */
export function whyNoCopying(view: CatalogView, backup: RemoteRecord): string | undefined {
  if (!hasFeature(readLevel(view), "oneKindOfStore"))
    return "mirrors wait for the end of the upgrade: run deposito node raise-level";
  // A restored cluster has its predecessor's mark until it has taken the backup over.
  if (backup.isReadOnly || backup.isForeign || backup.mark?.clusterId !== readLineage(view)[0].clusterId)
    return `this cluster does not own ${backup.name}: if its owner is gone for good, first run deposito remote set ${backup.name} --take-over`;
  return undefined;
}

/** Opens a mirror for writing and deleting. @throws {DepositoError} as `openOwned` */
export async function openOwnedMirror(context: RemoteContext, id: MirrorId, maxAgeMs = 0): Promise<OpenRemote> {
  await claimIfNew(context, id);
  return await openOwned(context.options, id, context.signal, maxAgeMs);
}

/**
 * Claims a mirror that is still unclaimed: a store that was just added, or a former backup. The operator has chosen the
 * store, so no take-over is needed. But a store is refused if it has an unrelated owner, or is the backup or another
 * mirror.
 * @throws like `openOwnedMirror`
 */
export async function claimIfNew(context: RemoteContext, id: MirrorId): Promise<void> {
  const { options, signal } = context;
  const { mirror } = requireCopied(context, id);
  if (mirror.unclaimedAt === undefined) return;
  const remote = await openMirror(context, id);
  if (mirror.mark !== undefined) await openOwned(options, id, signal);
  else {
    const owner = await findOwner(context, remote);
    const lineage = readLineage(options.replication.catalog).map(({ clusterId }) => clusterId);
    if ((owner && !lineage.includes(owner.clusterId)) || (await isOtherStore(context, id, remote, owner)))
      throw remote.noteForeign(otherStore());
    await takeOwnership(options, id, signal, "change");
  }
  await finishClaim(context, id, remote);
}

/** Takes a mirror from whichever cluster has it, for `remote set --take-over`. @throws like `openOwnedMirror` */
export async function takeOverMirror(
  options: MaintenanceOptions,
  { backup: { id: backupId }, mirror: { id, name } }: FoundMirror,
  signal: AbortSignal,
): Promise<void> {
  const context = new RemoteContext(options, { id: backupId, name }, signal);
  requireCopied(context, id);
  const remote = await openMirror(context, id);
  if (await isOtherStore(context, id, remote, await findOwner(context, remote))) throw otherStore();
  await takeOwnership(options, id, signal);
  await finishClaim(context, id, remote);
}

function requireCopied(context: RemoteContext, id: MirrorId): FoundMirror {
  const found = requireMirror(context, id);
  const reason = whyNoCopying(context.options.replication.catalog, found.backup);
  if (reason !== undefined) throw new DepositoError("precondition-failed", reason);
  return found;
}

/**
 * Reads the store's `owner` object. Undefined if that is absent or damaged.
 * @throws {DepositoError} `remote-foreign` if `owner` was written with other keys than this cluster's
 */
async function findOwner({ signal }: RemoteContext, remote: OpenRemote): Promise<Owner | undefined> {
  try {
    const owner = await relatedOwner(remote.store, remote.keys, signal);
    if (owner !== undefined || (await isAbsent(remote.store, ownerKey, signal))) return owner;
  } catch (error) {
    if (hasCode(error, "remote-damaged")) return undefined;
    throw error;
  }
  throw remote.noteForeign(otherStore());
}

/** Whether the mirror's address leads to another mirror of the same backup, or to the backup itself. */
async function isOtherStore(
  context: RemoteContext,
  id: MirrorId,
  { store }: OpenRemote,
  owner: Owner | undefined,
): Promise<boolean> {
  const { mirrors = [] } = context.record();
  if (owner?.mirrorId !== undefined) return owner.mirrorId !== id && mirrors.some((each) => each.id === owner.mirrorId);
  const hasBackupsMark = async (fields: readonly ("name" | "previous")[]) => {
    const before = context.record().mark;
    const { objects } = await store.list(marksPrefix, undefined, context.signal);
    await context.barrier();
    const keys = [before, context.record().mark].flatMap((mark) => fields.map((field) => marksPrefix + mark?.[field]));
    return objects.some(({ key }) => keys.includes(key));
  };
  if (!(await hasBackupsMark(["name", "previous"]))) return false;
  // The store has the backup's mark, but so would a copy that somebody has made by hand. So write a new mark on the
  // backup, and see whether it appears in this store.
  await context.openForDeleting();
  return await hasBackupsMark(["name"]);
}

/** Deletes the objects that only a backup needs, in case the store was one, and records the claim. */
async function finishClaim(context: RemoteContext, id: MirrorId, { store }: OpenRemote): Promise<void> {
  await store.delete([newestPointKey], context.signal);
  await freeReserve(store, context.signal);
  await noteMirror(context, id, { isClaimed: true });
}

function otherStore(): DepositoError {
  return new DepositoError(
    "remote-foreign",
    "this store is a backup or another mirror, so nothing is copied there: remove this mirror, which deletes nothing",
  );
}
