/**
 * Decides whether a folder's replica count *reaches* its noncurrent versions, that is, applies to them too. The count
 * reaches them only after a request has lowered it (`Folder.countsVersions`). The caution is needed because no rule
 * ever raises a version's count again.
 *
 * Suppose that `/` has one replica and `ledger/` three. Deleting the bucket `ledger` removes its rule, so `/` then
 * covers the files in its trash. Nobody has asked to destroy two of their replicas, so that removal ends the reach of `/`.
 */

import type { ClientId, ReplicaCount } from "../../base/ids.ts";
import type { CatalogView } from "../model/types.ts";
import type { Rules } from "../tables/rules.ts";
import type { Folder } from "./folder.ts";
import { enclosingRows } from "./read-folders.ts";

/**
 * Whether a request for the count `after` lowers the count in force, `before`. Setting a first count is taken as a
 * lowering, because the files had the cluster's default, which may be higher.
 */
export function isLowering(before: ReplicaCount | undefined, after: ReplicaCount | undefined): boolean {
  return after !== undefined && (before === undefined || after < before);
}

/**
 * Whether this change of a folder's rules must end the reach of the counts around it. That is so if the change removes
 * something that has kept the folder's versions at more replicas, such as the folder's own count.
 */
export function endsReach(before: Rules | undefined, after: Rules | undefined): boolean {
  if (before?.replicas !== undefined && after?.replicas === undefined) return true;
  // A version keeps its replicas while it waits for its upload to the remote.
  if (before?.remote !== undefined && before.remote !== after?.remote) return true;
  return before?.later?.replicas !== after?.later?.replicas && !isLowering(before?.replicas, after?.replicas);
}

/** Whether the count that applies to this name also applies to its noncurrent versions. */
export function countReachesVersions(view: CatalogView, clientId: ClientId, name: string): boolean {
  const rows = enclosingRows(view, clientId, name);
  return rows.findLast(({ rules }) => rules?.replicas !== undefined)?.countsVersions === true;
}

/**
 * Returns the rows of the folder `prefix` and of its enclosing folders that have `countsVersions`, with that flag
 * cleared. Write them when `endsReach` holds for the folder.
 */
export function withoutReach(view: CatalogView, clientId: ClientId, prefix: string): readonly Folder[] {
  const reaching = enclosingRows(view, clientId, prefix).filter(({ countsVersions }) => countsVersions);
  return reaching.map((row) => ({ ...row, countsVersions: undefined }));
}
