/** Notifies listeners on this node when applied log entries change file records in the catalog. */

import type { ClientId } from "../base/ids.ts";
import { Listeners } from "../base/listeners.ts";
import type { FileName } from "../catalog/model/names.ts";
import type { FileRecord } from "../catalog/model/types.ts";
import { fileNameOffset } from "../catalog/tables/key-space.ts";
import { clientFilesKey, fileKey, keyText, parseFileKey } from "../catalog/tables/keys.ts";
import type { ChangedRow } from "../catalog/tables/overlay.ts";
import { fileOfRow } from "../catalog/tables/read-rows.ts";

/** A file's record before and after an apply; undefined where the file did not or does not exist. */
export interface FileChange {
  readonly name: FileName;
  readonly before: FileRecord | undefined;
  readonly after: FileRecord | undefined;
}

/** Called for each changed record, after the change is visible in the catalog. */
export type FileListener = (change: FileChange) => void;

/** Listeners for changes of one file, of all files of a client, or of all files. */
export class FileWatch {
  readonly #globalListeners = new Listeners<readonly ChangedRow[]>();
  readonly #byKey = new Map<string, { readonly listeners: Listeners<FileChange>; count: number }>();

  /**
   * Watches one file, or all of the client's files if `name` is undefined. Call the result exactly once to unsubscribe.
   */
  watch(clientId: ClientId, name: FileName | undefined, listener: FileListener): () => void {
    const key = keyText(name === undefined ? clientFilesKey(clientId) : fileKey(clientId, name));
    const watched = this.#byKey.get(key) ?? { listeners: new Listeners(), count: 0 };
    this.#byKey.set(key, watched);
    watched.count += 1;
    const remove = watched.listeners.add(listener);
    return () => {
      remove();
      watched.count -= 1;
      if (watched.count === 0) this.#byKey.delete(key);
    };
  }

  /** Reports the file table rows that each apply changed. Call the result to unsubscribe. */
  watchAll(listener: (rows: readonly ChangedRow[]) => void): () => void {
    return this.#globalListeners.add(listener);
  }

  /** Passes the file table rows that an apply changed to the matching listeners. */
  notify(rows: readonly ChangedRow[]): void {
    if (rows.length > 0) this.#globalListeners.emit(rows);
    if (this.#byKey.size === 0) return;
    for (const row of rows) {
      const key = keyText(row.key);
      const watched = [this.#byKey.get(key), this.#byKey.get(key.slice(0, fileNameOffset))];
      const matching = watched.filter((entry) => entry !== undefined);
      if (matching.length === 0) continue;
      const change = changeOf(row);
      for (const { listeners } of matching) listeners.emit(change);
    }
  }
}

function changeOf({ key, before, value }: ChangedRow): FileChange {
  const recordOf = (row: Uint8Array | undefined) => (row === undefined ? undefined : fileOfRow({ key, value: row }));
  return { name: parseFileKey(key).name, before: recordOf(before), after: recordOf(value) };
}
