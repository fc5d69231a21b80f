/**
 * Streams a consistent backup of this node's catalog. Only one backup runs at a time, because its frozen view keeps old
 * LevelDB tables on disk.
 */

import { writeBackup } from "../../backup/write.ts";
import type { Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { readMeta } from "../../catalog/tables/meta.ts";
import type { CatalogStore } from "../../storage/types.ts";

export interface BackupSourceOptions {
  readonly store: () => Pick<CatalogStore, "snapshot">;
  readonly barrier: () => Promise<void>;
  readonly clock: Clock;
  /** Called with the last log index in a backup, once its reader has saved it. */
  readonly onSaved?: (index: number) => void;
}

export class BackupSource {
  readonly #options: BackupSourceOptions;
  #isReading = false;
  #lastReadIndex = 0;

  constructor(options: BackupSourceOptions) {
    this.#options = options;
  }

  /**
   * Yields the backup in chunks of about 1 MiB. It contains every change that was acknowledged before the read started.
   * The reader may stop after any chunk.
   * @throws {DepositoError} `too-many-requests` while another backup is being read; `no-quorum`; `catalog-damaged`
   */
  async *read(): AsyncGenerator<Buffer, void, void> {
    const { store, barrier, clock } = this.#options;
    if (this.#isReading)
      throw new DepositoError("too-many-requests", "a backup of this node is already running; try again later");
    this.#isReading = true;
    try {
      await barrier();
      const view = await store().snapshot();
      try {
        this.#lastReadIndex = readMeta(view).applied.index;
        yield* writeBackup(view, new Date(clock.wallMs()));
      } finally {
        await view.close();
      }
    } finally {
      this.#isReading = false;
    }
  }

  /**
   * Records that a backup up to this log index is saved. Reading it does not count, because the reader's disk may be full.
   * @throws {DepositoError} `precondition-failed` for a later index than was read, which would cover future changes
   */
  confirm(index: number): void {
    if (index > this.#lastReadIndex)
      throw new DepositoError(
        "precondition-failed",
        `this node has sent no backup up to entry ${index}: make a new backup`,
      );
    this.#options.onSaved?.(index);
  }
}
