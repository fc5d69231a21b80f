/**
 * Spreads the scrub's requests and bytes evenly over the day. Work is paid for by waiting before it starts, so neither
 * an idle period nor a change of leader allows a burst, and nothing has to be stored.
 */

import { sleep } from "../../base/flow/abort.ts";
import type { RemoteContext } from "./context.ts";

const dayMs = 86_400_000;

export interface Cost {
  readonly requests: number;
  readonly bytes: number;
}

/** Resolves when the budget has covered `cost`. Only one call may wait at a time. @throws the signal's reason */
export async function earn(context: RemoteContext, { requests, bytes }: Cost): Promise<void> {
  const { clock, tuning, signal } = context;
  const startedMs = clock.monotonicMs();
  for (;;) {
    signal.throwIfAborted();
    // The operator may change the budget meanwhile. One of 0 covers nothing.
    const { scrubRequestsPerDay, scrubBytesPerDay } = context.record().settings;
    const costMs = dayMs * Math.max(requests / scrubRequestsPerDay, bytes / scrubBytesPerDay);
    const remainingMs = startedMs + costMs - clock.monotonicMs();
    if (remainingMs <= 0) return;
    await sleep(clock, Math.min(Math.ceil(remainingMs), tuning.probeEveryMs), signal);
  }
}
