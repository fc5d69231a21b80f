/** Cuts one of the leader's recurring scans into steps, so that the supervisor can interleave several long scans. */

import type { Clock } from "../../base/clock.ts";

/**
 * Processes one page or batch, and returns true if more may remain.
 * @throws {DepositoError} from `propose` or the catalog; the next step starts a new pass
 */
export type ScanStep = () => Promise<boolean>;

export interface Scan {
  /** Yields after each step. */
  readonly pass: () => AsyncGenerator<void, void>;
  /** Checked before each step. If it is false, the pass and the pause after it are abandoned. */
  readonly isWanted?: () => boolean;
  /** The pause after a complete pass. */
  readonly pause?: { readonly clock: Pick<Clock, "monotonicMs">; readonly ms: number };
}

export function inSteps({ pass, isWanted, pause }: Scan): ScanStep {
  let unfinished: AsyncGenerator<void, void> | undefined;
  let dueMs: number | undefined;
  return async () => {
    const steps = unfinished;
    unfinished = undefined;
    if (isWanted?.() === false) {
      dueMs = undefined;
      return false;
    }
    if (pause !== undefined && dueMs !== undefined && pause.clock.monotonicMs() < dueMs) return false;
    const current = steps ?? pass();
    if ((await current.next()).done !== true) unfinished = current;
    else dueMs = pause && pause.clock.monotonicMs() + pause.ms;
    return unfinished !== undefined;
  };
}
