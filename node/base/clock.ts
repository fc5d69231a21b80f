/**
 * The `Clock` interface, its system implementation, and helpers for periodic timers. The clock is injected so that
 * tests and the simulator can control time. Periodic timers are aligned, so that an idle process wakes up rarely.
 */

/** The only source of time and timers in production code. */
export interface Clock {
  /** Monotonic time in milliseconds. Only differences are meaningful. */
  monotonicMs(): number;
  /** Milliseconds since 1970, for timestamps that people read. May jump. */
  wallMs(): number;
  /**
   * Calls `task` once after `delayMs`, capped at 25 days. Returns a function that cancels the timer. The timer does not
   * keep the process alive.
   */
  after(delayMs: number, task: () => void): () => void;
  /** Periodic work is aligned to multiples of this interval, so that it shares wake-ups. Undefined: no alignment. */
  readonly alignMs?: number;
  /** Calls `task` once at the end of the current event loop tick, so that the work of one tick can be batched. */
  defer(task: () => void): void;
}

/** Injected randomness, uniform in [0, 1). */
export type Random = () => number;

/** About 25 days. Node treats a longer delay as 1 ms. */
const maxTimerMs = 2 ** 31 - 1;

const systemAlignMs = 250;
const secondMs = 1000;
/**
 * Aligns the timer grid with the wall clock, so that an idle node handles its own timers and its peers' messages in one
 * wake-up.
 */
const phaseMs = performance.timeOrigin % secondMs;
/** Timers that are due within this time after a grid point share one Node timer. */
const alignToleranceMs = 2;
/** Longer timers are not shared, because a shared timer lives until it is due even if all its tasks are cancelled. */
const maxSharedTimerMs = 10_000;
const tasksByDueTime = new Map<number, Set<{ readonly task: () => void }>>();

export const systemClock: Clock = {
  alignMs: systemAlignMs,
  monotonicMs: () => performance.now() + phaseMs,
  wallMs: () => Date.now(),
  after(delayMs, task) {
    const nowMs = performance.now() + phaseMs;
    const dueMs = Math.floor((nowMs + delayMs) / systemAlignMs) * systemAlignMs;
    if (dueMs > nowMs && nowMs + delayMs < dueMs + alignToleranceMs && delayMs <= maxSharedTimerMs)
      return addToSharedTimer(dueMs, nowMs, task);
    const timer = setTimeout(task, Math.min(delayMs, maxTimerMs));
    timer.unref();
    return () => clearTimeout(timer);
  },
  defer(task) {
    setImmediate(task);
  },
};

function addToSharedTimer(dueMs: number, nowMs: number, task: () => void): () => void {
  const tasks = tasksByDueTime.get(dueMs) ?? new Set();
  if (!tasksByDueTime.has(dueMs)) {
    tasksByDueTime.set(dueMs, tasks);
    const runAll = (): void => {
      tasksByDueTime.delete(dueMs);
      for (const scheduled of tasks) scheduled.task();
    };
    setTimeout(runAll, Math.ceil(dueMs + alignToleranceMs - nowMs)).unref();
  }
  const entry = { task };
  tasks.add(entry);
  return () => void tasks.delete(entry);
}

/**
 * Returns the delay to the grid point nearest to `delayMs` from now, for work whose timing need not be exact. Delays of
 * a second or more are aligned to whole seconds.
 */
export function alignedDelay(clock: Clock, delayMs: number): number {
  const { alignMs } = clock;
  return delayToMultiple(clock, delayMs, alignMs !== undefined && delayMs >= secondMs ? secondMs : alignMs);
}

function delayToMultiple(clock: Clock, delayMs: number, stepMs: number | undefined): number {
  if (stepMs === undefined || delayMs < stepMs) return delayMs;
  const nowMs = clock.monotonicMs();
  return Math.ceil(Math.round((nowMs + delayMs) / stepMs) * stepMs - nowMs);
}

/** Calls `task` about every `everyMs`, starting after one interval. Returns a function that stops the timer. */
export function repeatEvery(clock: Clock, everyMs: number, task: () => void): () => void {
  // The first delay uses the finer grid: it often serves as a timeout, which must not be off by half a second.
  let cancel = clock.after(delayToMultiple(clock, everyMs, clock.alignMs), tick);
  function tick(): void {
    cancel = clock.after(alignedDelay(clock, everyMs), tick);
    task();
  }
  return () => cancel();
}
