import { dirname, resolve } from "node:path";
import { syncFolder } from "../../node/storage/system/atomic-file.ts";

/**
 * Makes the names of many new files durable, with those of the folders that were made for them. Files whose names come while their
 * folder is being synced share its next sync.
 */
export class FolderFsync {
  /** Those that have not begun. */
  readonly #queued = new Map<string, Promise<void>>();
  readonly #latest = new Map<string, Promise<void>>();
  /** Folders that were made, and once a file in them was reported, the sync of their own names. */
  readonly #createdFolders = new Map<string, Promise<void> | undefined>();

  markCreated(folder: string): void {
    this.#createdFolders.set(resolve(folder), undefined);
  }

  /** Resolves when all names that are in `folder` now would outlive a loss of power. */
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
    await last?.catch(() => undefined); // told to those who waited for it
    this.#queued.delete(path);
    await syncFolder(path);
  }
}
