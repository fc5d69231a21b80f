/** The injected clock: production code uses no other. */
export interface Clock {
  /** Milliseconds on a clock that never goes back; only differences have a meaning. */
  monotonicMs(): number;
  /** Milliseconds since 1970, for what people read; it may jump. */
  wallMs(): number;
  /** Calls `task` once after `delayMs`, or 25 days; the result cancels it. The timer does not keep the process alive. */
  after(delayMs: number, task: () => void): () => void;
  /** Repeated work falls on multiples of this time, so that it wakes an idle process together; left out: whenever it is due. */
  readonly alignMs?: number;
  /** Calls `task` once at the end of this turn of the event loop, so that work of one turn can be gathered. */
  defer(task: () => void): void;
}

/** Injected randomness, uniform in [0, 1). */
export type Random = () => number;

/** 25 days. Node takes a longer time for a millisecond. */
const maxTimerMs = 2 ** 31 - 1;

const systemAlignMs = 250;
const secondMs = 1000;
/** Puts the beats on those of the wall clock, so that an idle node handles its own timers and its peers' messages in one wake-up. */
const phaseMs = performance.timeOrigin % secondMs;
/** Timers that are due within this time after a beat share one timer of Node. */
const alignToleranceMs = 2;
/** A shared timer stays until it is due, even if all its tasks are cancelled. */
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
 * The time until the beat that is next to `delayMs` from now, for work that need not be exact. Work that comes once a second or
 * less often falls on whole seconds.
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

/** Calls `task` about every `everyMs`, the first time after that long; the result ends it. */
export function repeatEvery(clock: Clock, everyMs: number, task: () => void): () => void {
  // The first wait is often a time limit, which must not be off by half a second.
  let cancel = clock.after(delayToMultiple(clock, everyMs, clock.alignMs), tick);
  function tick(): void {
    cancel = clock.after(alignedDelay(clock, everyMs), tick);
    task();
  }
  return () => cancel();
}
