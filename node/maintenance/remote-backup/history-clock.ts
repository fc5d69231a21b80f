/**
 * Records for how long the leader has run, which is the evidence by which a remote's history ages (`retention.ts`).
 *
 * The evidence grows faster than the running time only to catch up with the clock. If it ran ahead, a clock that jumps
 * would find that lead ready, and take as much of the history at once.
 *
 * Each record is a log entry, and wakes all disks. So the records of an idle leader grow rarer, down to one a day, and
 * end once no backup needs more evidence. A leader that stops loses at most half of its time. While a change of a
 * protected backup waits, the leader never counts as idle, so that the change comes on time.
 */

import type { RemoteRecord } from "../../catalog/model/remote-types.ts";
import { isOver, waitsOf } from "../../catalog/remotes/protection.ts";
import { noteBackup } from "./expire.ts";
import { unprovenMs } from "./retention.ts";
import type { BackupOptions } from "./write-backup.ts";

const minStepMs = 30 * 60_000;
const maxStepMs = 2 * 86_400_000;
/** A running leader records at least daily. On some systems the monotonic clock also counts a sleep of weeks. */
const maxRanMs = 86_400_000;

/** Lives as long as this node leads. */
export class HistoryClock {
  readonly #options: BackupOptions;
  readonly #rate: number;
  readonly #startedMs: number;
  #recordedMs: number;

  /** `rate` is `RemoteTuning.agingRate`. */
  constructor(options: BackupOptions, rate: number) {
    this.#options = options;
    this.#rate = rate;
    this.#startedMs = this.#recordedMs = options.clock.monotonicMs();
  }

  /** @throws {DepositoError} as `noteBackup` */
  async advance(record: RemoteRecord, { isIdle }: { readonly isIdle: boolean }): Promise<void> {
    const { clock } = this.#options;
    const waits = waitsOf(record);
    const waitedUntil = clock.wallMs();
    if (waits.some((since) => isOver(since, record, waitedUntil)))
      await noteBackup(this.#options, record.id, { waitedUntil });
    const nowMs = clock.monotonicMs();
    const ranMs = Math.min(nowMs - this.#recordedMs, maxRanMs);
    const lagMs = unprovenMs(record, clock.wallMs());
    const agedByMs = Math.floor(Math.min(this.#rate * ranMs, Math.max(ranMs, lagMs ?? 0)));
    const idleStepMs = Math.min(this.#recordedMs - this.#startedMs, maxStepMs / this.#rate, maxRanMs);
    const isNeeded = lagMs !== undefined;
    if (isNeeded && (agedByMs < minStepMs || (isIdle && waits.length === 0 && ranMs < idleStepMs))) return;
    // First, so that a command whose outcome is lost does not count twice.
    this.#recordedMs = nowMs;
    if (isNeeded) await noteBackup(this.#options, record.id, { agedByMs });
  }
}
