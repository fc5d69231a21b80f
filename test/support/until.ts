/** The tests' one wait in real time. Code on a test clock needs a wait that moves that clock instead. */

import { AssertionError } from "node:assert";
import { setTimeout as delay } from "node:timers/promises";
import { hangTimeoutMs } from "./cluster-options.ts";

export type Condition = () => boolean | Promise<boolean>;

export interface UntilOptions {
  /** Added to the failure: a log, or the state that was last seen. */
  readonly details?: () => string | Promise<string>;
  /** Whether the process that must meet the condition has ended. The wait then fails after one more check. */
  readonly hasEnded?: () => boolean;
  /** Fails with the condition's first error of any kind, for a condition that must never throw. */
  readonly rethrows?: boolean;
  /** The pause between checks doubles from 1 ms up to this. */
  readonly pollMs?: number;
  readonly timeoutMs?: number;
}

const maxRestMs = 1000;

/**
 * Polls until `condition` holds. `what` completes the phrase "waiting until".
 * A failed assertion is a wrong answer, and fails the wait at once. Any other error counts as "not yet".
 * @throws after the deadline, with the condition's last error in the message and as the cause
 */
export async function until(what: string, condition: Condition, options: UntilOptions = {}): Promise<void> {
  const { details, hasEnded, rethrows = false, pollMs = 25, timeoutMs = hangTimeoutMs } = options;
  const deadlineMs = performance.now() + timeoutMs;
  let last: { readonly cause: unknown } | undefined;
  const failure = async (reason: string): Promise<Error> => {
    const lines = [`${reason} waiting until ${what}`, last && `last error: ${String(last.cause)}`, await details?.()];
    return new Error(lines.filter(Boolean).join("\n"), last);
  };
  for (let pauseMs = 1; ; pauseMs = Math.min(2 * pauseMs, pollMs)) {
    const checkedMs = performance.now();
    // Read before the check, because a process may meet the condition just before it ends.
    const hadEnded = hasEnded?.() === true;
    const result = await check(condition, Math.max(timeoutMs, hangTimeoutMs)).catch((cause: unknown) => {
      if (rethrows || cause instanceof AssertionError) throw cause;
      last = { cause };
      return false;
    });
    if (result === "hung") throw await failure("a check hung while");
    if (result) return;
    if (hadEnded) throw await failure("the process ended while");
    if (performance.now() > deadlineMs) throw await failure(`timed out after ${timeoutMs} ms`);
    // A costly check must leave the processor to what it waits for.
    await delay(Math.max(pauseMs, Math.min(performance.now() - checkedMs, maxRestMs)));
  }
}

async function check(condition: Condition, limitMs: number): Promise<boolean | "hung"> {
  const hung = Promise.withResolvers<"hung">();
  const timer = setTimeout(() => hung.resolve("hung"), limitMs);
  try {
    return await Promise.race([condition(), hung.promise]);
  } finally {
    clearTimeout(timer);
  }
}
