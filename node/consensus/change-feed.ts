/** Tells this node's backups and scans whether the catalog has changed, and in which rows. */

import type { LogIndex } from "../base/ids.ts";
import { Listeners } from "../base/listeners.ts";
import type { AppliedEntries } from "../catalog/apply/apply.ts";
import type { CatalogMeta } from "../catalog/tables/meta.ts";

export interface AppliedRows extends Pick<AppliedEntries, "writes" | "fileRows" | "ruleRows" | "changedAt"> {
  readonly applied: LogIndex;
}

export class ChangeFeed {
  /** No later entry has changed anything that a restore needs. */
  changedAt: LogIndex;
  readonly #listeners = new Listeners<AppliedRows>();

  constructor({ changedAt, applied }: CatalogMeta) {
    this.changedAt = changedAt ?? applied.index;
  }

  /** Calls `listener` with every write to the catalog, before a snapshot can show it. Call the result to unsubscribe. */
  listen(listener: (changes: AppliedRows) => void): () => void {
    return this.#listeners.add(listener);
  }

  notify(changes: AppliedRows): void {
    this.changedAt = changes.changedAt ?? this.changedAt;
    this.#listeners.emit(changes);
  }
}
