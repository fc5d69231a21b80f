/** Group commit for directory fsyncs: makes the directory entries of many downloaded files durable with few fsyncs. */

import { dirname, resolve } from "node:path";
import { syncFolder } from "../../node/storage/system/atomic-file.ts";

/**
 * Syncs the folders of new files, and the parents of newly created folders. All files added to a folder during one
 * fsync share the next.
 */
export class FolderFsync {
  /** The fsyncs that have not started yet, by folder. */
  readonly #queued = new Map<string, Promise<void>>();
  readonly #latest = new Map<string, Promise<void>>();
  /** The newly created folders. The value is the fsync of the parent, which starts when the folder is first synced. */
  readonly #createdFolders = new Map<string, Promise<void> | undefined>();

  markCreated(folder: string): void {
    this.#createdFolders.set(resolve(folder), undefined);
  }

  /** Resolves when all current entries of `folder` would survive a power loss. */
  async sync(folder: string): Promise<void> {
    const path = resolve(folder);
    await Promise.all([this.#syncEntries(path), this.#syncParent(path)]);
  }

  #syncParent(path: string): Promise<void> | undefined {
    if (!this.#createdFolders.has(path)) return undefined;
    const synced = this.#createdFolders.get(path) ?? this.sync(dirname(path));
    this.#createdFolders.set(path, synced);
    synced.catch(() => this.#createdFolders.set(path, undefined)); // the next file tries again
    return synced;
  }

  #syncEntries(path: string): Promise<void> {
    const queued = this.#queued.get(path) ?? this.#syncAfter(path, this.#latest.get(path));
    this.#queued.set(path, queued);
    this.#latest.set(path, queued);
    return queued;
  }

  async #syncAfter(path: string, last: Promise<void> | undefined): Promise<void> {
    await last?.catch(() => undefined); // its own callers get the error
    this.#queued.delete(path);
    await syncFolder(path);
  }
}
