/**
 * Keeps a mirror's `isArchived` up to date: whether the provider has moved objects to an archive storage class, where a
 * restore cannot read them. Such an object is never uploaded again: the bucket's lifecycle rule would archive the new
 * copy too, and the provider would bill each one for months.
 */

import type { MirrorId } from "../../catalog/model/remote-types.ts";
import { backupsPrefix, dataPrefix, listObjects } from "../../remote/layout.ts";
import type { RemoteContext } from "../remote/context.ts";
import { noteMirror, openMirror, requireMirror } from "./open-mirror.ts";

export async function noteArchive(context: RemoteContext, id: MirrorId): Promise<void> {
  if (!requireMirror(context, id).mirror.isArchived) await noteMirror(context, id, { isArchived: true });
}

/**
 * Returns whether an object under these prefixes is archived. If one is, sets the mirror's `isArchived`.
 * @throws the errors of `RemoteStore` and of `propose`
 */
export async function findArchive(
  context: RemoteContext,
  id: MirrorId,
  ...prefixes: readonly string[]
): Promise<boolean> {
  const { store } = await openMirror(context, id);
  for (const prefix of prefixes)
    for await (const page of listObjects(store, prefix, context.signal))
      if (page.some(({ isArchived }) => isArchived)) {
        await noteArchive(context, id);
        return true;
      }
  return false;
}

/**
 * Clears `isArchived` if no object on the mirror is archived any more. This sends no request to the backup, so that a
 * mirror can replace a backup that is dead.
 * @throws like `findArchive`
 */
export async function noteEndOfArchive(context: RemoteContext, id: MirrorId): Promise<void> {
  if (!requireMirror(context, id).mirror.isArchived) return;
  if (!(await findArchive(context, id, backupsPrefix, dataPrefix)))
    await noteMirror(context, id, { isArchived: false });
}
