/** Deletes what the catalog does not know (`unknown.ts`), for `remote prune`. Any node can do it, page by page. */

import { DepositoError } from "../../base/errors.ts";
import { sleep } from "../../base/flow/abort.ts";
import { unthrottled } from "../../base/flow/background-throttle.ts";
import { logIndex } from "../../base/ids.ts";
import type { RemoteRecord } from "../../catalog/model/remote-types.ts";
import type { StoredBackup } from "../../remote/backups/backup-object.ts";
import { readStoredPoints, type StoredPoint } from "../../remote/backups/stored-points.ts";
import { dataPrefix } from "../../remote/layout.ts";
import type { OpenRemote } from "../../remote/open-remote.ts";
import type { ObjectPage, RemoteStore } from "../../remote/types.ts";
import { maxSuspects } from "../confirm-unused.ts";
import type { MaintenanceOptions } from "../options.ts";
import { lacksProof } from "../remote-ownership.ts";
import { RemoteContext } from "./context.ts";
import { noteUnknown } from "./inventory.ts";
import { currentHolds, isUnknownKey, unknownBackups, unknownObjects, unknownUploads } from "./unknown.ts";

/** Ends a request, also on a store that invents keys. */
const maxListings = 256;

export interface PruneRequest {
  readonly isDryRun: boolean;
  /** `next` of the previous page. */
  readonly after: string | undefined;
  readonly signal: AbortSignal;
}

export interface PrunedPage {
  /** `at` is undefined if the backup cannot be read. */
  readonly backups: readonly { readonly id: string; readonly at: number | undefined; readonly sizeBytes: number }[];
  /** Unfinished uploads count as objects without bytes. */
  readonly objects: number;
  readonly bytes: number;
  /** The other remotes with unknown backups. Those may need the unknown objects, which therefore stay. */
  readonly keptFor: readonly string[];
  readonly next: string | undefined;
}

/** @throws {DepositoError} `invalid-request` for a wrong cursor; the errors of `openForEmptying` */
export async function pruneRemote(
  options: MaintenanceOptions,
  record: RemoteRecord,
  { isDryRun, after, signal }: PruneRequest,
): Promise<PrunedPage> {
  if (after !== undefined && !after.startsWith(dataPrefix))
    throw new DepositoError("invalid-request", "the cursor is not one that a prune returned: start again without it");
  const context = new RemoteContext(options, record, signal);
  // Also in a dry run: for any other cluster, the owner's work is unknown.
  const remote = await context.openForDeleting();
  const since = logIndex(options.replication.applied);
  const confirm = async <Listed extends { readonly key: string }>(unknown: readonly Listed[]) =>
    isDryRun
      ? []
      : await context.confirmUnused(unknown, (view, { key }) => isUnknownKey(view, record.id, key), unthrottled);
  // Ownership is checked again after each listing, so what it shows is not the work of a cluster that has taken over.
  const remove = async (unknown: readonly { readonly key: string }[]) => {
    const keys = (await confirm(unknown)).map(({ key }) => key);
    if (keys.length > 0) await (await openOnceProven(context)).store.delete(keys, signal);
  };

  // Backups go first, so that an interrupted prune leaves none whose objects are gone.
  const stored = await unknownBackups(context, remote.store);
  const { points } = await readStoredPoints(remote, signal, { stored });
  const backups = datedBackups(stored, points);
  const page = { backups: after === undefined ? backups : [], objects: 0, bytes: 0, next: undefined };
  await remove(stored);
  if (!isDryRun) await noteUnknown(context, since, { objects: 0, bytes: 0, ...record.unknown, backups: 0 });

  const { unknown, next } = await gatherUnknown(context, remote.store, after);
  const uploads = next === undefined ? await unknownUploads(context, remote.store) : [];
  const holds = unknown.length + uploads.length > 0 ? await currentHolds(context) : [];
  const keptFor = holds.map(({ name }) => name).filter((name) => name !== record.name);
  if (keptFor.length > 0) return { ...page, keptFor };
  await remove(unknown);
  const abandoned = await confirm(uploads);
  if (abandoned.length > 0) {
    const { store } = await openOnceProven(context);
    for (const { key, uploadId } of abandoned) await store.abortUpload(key, uploadId, signal);
  }
  if (!isDryRun && next === undefined) await noteUnknown(context, since, { objects: 0, bytes: 0, backups: 0 });
  const bytes = unknown.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  return { ...page, objects: unknown.length + uploads.length, bytes, keptFor: [], next };
}

/** Each deletion checks the whole catalog, so one takes the unknown objects of many listings. */
async function gatherUnknown(
  context: RemoteContext,
  store: RemoteStore,
  after: string | undefined,
): Promise<{ readonly unknown: ObjectPage["objects"]; readonly next: string | undefined }> {
  const unknown: ObjectPage["objects"][number][] = [];
  for (let listings = 1, from = after; ; listings++) {
    const { objects: listed, isTruncated } = await store.list(dataPrefix, from, context.signal);
    const next = isTruncated ? listed.at(-1)?.key : undefined;
    const found = await unknownObjects(context, store, { listed, after: from });
    if (unknown.push(...found) >= maxSuspects || next === undefined || listings === maxListings)
      return { unknown, next };
    from = next;
  }
}

/** Soon after an election, the request waits for the leader's proof. */
async function openOnceProven(context: RemoteContext): Promise<OpenRemote> {
  const { options, id, clock, tuning, signal } = context;
  const endMs = clock.monotonicMs() + 2 * tuning.objectionMs;
  while (lacksProof(options, id) && clock.monotonicMs() < endMs) await sleep(clock, tuning.pollMs, signal);
  return await context.openForEmptying();
}

export function datedBackups(stored: readonly StoredBackup[], points: readonly StoredPoint[]): PrunedPage["backups"] {
  return stored.map(({ id, sizeBytes }) => ({ id, sizeBytes, at: points.find((each) => each.id === id)?.cover.at }));
}
