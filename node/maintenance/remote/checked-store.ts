/** What `remote verify` and the scrub need of a store. Stores differ in what they record and repair, not in what is read. */

import type { ObjectId, RemoteObject } from "../../catalog/model/remote-types.ts";
import type { OpenRemote } from "../../remote/open-remote.ts";
import { checkBackup, checkRun } from "./check-backup.ts";
import { type ObjectCheck, remoteCheck } from "./check-object.ts";
import type { RemoteContext } from "./context.ts";
import { type HistoryCache, HistoryReader, type PointStore } from "./history-reader.ts";
import { isNeeded } from "./inventory.ts";

export interface CheckedStore extends PointStore, ObjectCheck {
  /** The context of the remote whose rows name the objects. For a mirror, that remote is the backup. */
  readonly context: RemoteContext;
  /** Opens the store for writing, and writes its `owner` object again if that is gone or damaged. */
  openOwned(): Promise<OpenRemote>;
  history(cache?: HistoryCache): HistoryReader;
  /** Yields the objects that a file or a point needs in this store, by id, from `first` on. */
  objectsFrom(history: HistoryReader, first: ObjectId | undefined): AsyncGenerator<RemoteObject, void>;
  /** Like `checkRun` in `check-backup.ts`. */
  checkRun(history: HistoryReader, run: RemoteObject): Promise<boolean>;
}

/** The backup, or cold storage. */
export function checkedRemote(context: RemoteContext): CheckedStore {
  return {
    context,
    ...remoteCheck(context),
    record: () => context.record(),
    openOwned: () => context.openForDeleting(),
    history: (cache) => new HistoryReader(context, cache),
    async *objectsFrom(_, first) {
      for await (const object of context.objectsFrom(first)) if (isNeeded(context, object)) yield object;
    },
    checkCover: (backup, readsRuns) => checkBackup(context, backup, readsRuns),
    checkRun: (_, run) => checkRun(context, run),
  };
}
