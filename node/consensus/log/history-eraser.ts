/** Removes the catalog's earlier states from this node's disk: its replaced rows, and the entries that wrote them. */

import { type LogIndex, logIndex, type Term } from "../../base/ids.ts";
import type { LogPosition } from "../../raft/types.ts";
import type { CatalogSpace, CatalogStore, LogStore } from "../../storage/types.ts";
import type { LogRetention } from "./log-retention.ts";

export interface HistoryEraserOptions {
  readonly catalog: Pick<CatalogStore, "eraseDeleted">;
  readonly log: Pick<LogStore, "size" | "indexBeforeLast" | "positionAt" | "eraseTrimmed">;
  readonly retention: LogRetention;
  readonly diskUsage: () => Promise<CatalogSpace>;
  readonly applied: () => LogIndex;
  readonly term: () => Term;
  readonly trim: (through: LogPosition) => Promise<void>;
}

/** LevelDB rewrites no more than this at once. */
const maxCompactionBytes = 128 << 20;

/** A step that resolves to false must be called again later. */
export class HistoryEraser {
  /** While this is set, the erasure waits for every snapshot of the catalog to be closed. */
  isErasingCatalog = false;
  readonly #options: HistoryEraserOptions;
  /** The catalog has synced the entries up to this one. */
  #durable = logIndex(0);

  constructor(options: HistoryEraserOptions) {
    this.#options = options;
  }

  /** The space that a compaction may take while it runs. */
  async compactionBytes(): Promise<number> {
    const { diskUsage, log } = this.#options;
    const { catalogBytes } = await diskUsage();
    return Math.min(maxCompactionBytes, 2 * (catalogBytes + log.size.sizeBytes));
  }

  async eraseCatalog(signal: AbortSignal): Promise<boolean> {
    const applied = this.#options.applied();
    this.isErasingCatalog = true;
    const isErased = await this.#options.catalog.eraseDeleted(signal).finally(() => (this.isErasingCatalog = false));
    this.#durable = applied;
    return isErased;
  }

  /** Trims only what `eraseCatalog` has synced, and nothing that a member lacks, even one that is down. */
  async trimLog(through: LogIndex): Promise<boolean> {
    const { retention, trim } = this.#options;
    while (this.#base < through) {
      if (through > this.#durable || !this.#isWritten(through) || retention.isDemanded(through)) return false;
      const next = await retention.trimThrough(through, { keepsRecent: false });
      if (next === undefined) return false;
      await trim(next);
    }
    return true;
  }

  eraseLog(signal: AbortSignal): Promise<boolean> {
    return this.#options.log.eraseTrimmed(signal);
  }

  get #base(): LogIndex {
    return this.#options.log.indexBeforeLast(Number.POSITIVE_INFINITY);
  }

  /** An entry can be applied before this disk has it. Until it has one of this term, its last ones may be replaced. */
  #isWritten(index: LogIndex): boolean {
    const { log, term } = this.#options;
    const last = log.positionAt(logIndex(this.#base + log.size.entries));
    return last.index >= index && last.term === term();
  }
}
