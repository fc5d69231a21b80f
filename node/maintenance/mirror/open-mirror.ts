/** Opens a mirror for writing and deleting. Only the cluster that owns the backup may do that. */

import { DepositoError } from "../../base/errors.ts";
import type { CommandOf } from "../../catalog/commands/command-types.ts";
import type { MirrorId } from "../../catalog/model/remote-types.ts";
import { type FoundMirror, mirrorAsRemote, readMirror } from "../../catalog/remotes/mirrors.ts";
import { readLineage } from "../../catalog/tables/lineage.ts";
import { listObjects, marksPrefix, newestPointKey } from "../../remote/layout.ts";
import type { OpenRemote } from "../../remote/open-remote.ts";
import { freeReserve } from "../../remote/reserve-objects.ts";
import type { RemoteContext } from "../remote/context.ts";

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

/**
 * `wasOwnerless` means that the store is new, or may have lost anything.
 * @throws {DepositoError} `remote-foreign`; the errors of both stores and of `propose`
 */
export async function openOwnedMirror(
  context: RemoteContext,
  id: MirrorId,
): Promise<{ readonly remote: OpenRemote; readonly wasOwnerless: boolean }> {
  const { options, signal } = context;
  await context.openForDeleting();
  // A node that is behind could take a promoted mirror for one whose `owner` is wrong.
  await context.barrier();
  const { backup, mirror } = requireMirror(context, id);
  const remote = await openMirror(context, id);
  const [{ clusterId }, ...ancestors] = readLineage(options.replication.catalog);
  const { wasOwnerless } = await remote.requireMirror(
    {
      clusterIds: [clusterId, ...ancestors.map((each) => each.clusterId)],
      mirrorId: id,
      otherMirrorIds: (backup.mirrors ?? []).flatMap((each) => (each.id === id ? [] : each.id)),
      unclaimedAt: mirror.unclaimedAt,
    },
    signal,
  );
  if (mirror.unclaimedAt !== undefined) {
    // What a former backup has, and a mirror does not.
    for await (const marks of listObjects(remote.store, marksPrefix, signal))
      await remote.store.delete([...marks.map(({ key }) => key), newestPointKey], signal);
    await freeReserve(remote.store, signal);
    await noteMirror(context, id, { isClaimed: true });
  }
  return { remote, wasOwnerless };
}
