/** The injected clock: production code uses no other. */
export interface Clock {
  /** Milliseconds on a clock that never goes back; only differences have a meaning. */
  monotonicMs(): number;
  /** Milliseconds since 1970, for what people read; it may jump. */
  wallMs(): number;
  /** Calls `task` once after `delayMs`, or 25 days; the result cancels it. The timer does not keep the process alive. */
  after(delayMs: number, task: () => void): () => void;
  /** Repeated work falls on multiples of this time, so that it wakes an idle process together; left out: whenever it is due. */
  readonly beatMs?: number;
  /** Calls `task` once at the end of this turn of the event loop, so that work of one turn can be gathered. */
  soon(task: () => void): void;
}

/** Injected randomness, uniform in [0, 1). */
export type Random = () => number;

/** 25 days. Node takes a longer time for a millisecond. */
const longestTimerMs = 2 ** 31 - 1;

const systemBeatMs = 250;
const secondMs = 1000;
/** Puts the beats on those of the wall clock, so that an idle node handles its own timers and its peers' messages in one wake-up. */
const phaseMs = performance.timeOrigin % secondMs;
/** Timers that are due within this time after a beat share one timer of Node. */
const beatLengthMs = 2;
/** A shared timer stays until it is due, even if all its tasks are cancelled. */
const longestSharedMs = 10_000;
const tasksByBeat = new Map<number, Set<{ readonly task: () => void }>>();

export const systemClock: Clock = {
  beatMs: systemBeatMs,
  monotonicMs: () => performance.now() + phaseMs,
  wallMs: () => Date.now(),
  after(delayMs, task) {
    const nowMs = performance.now() + phaseMs;
    const beat = Math.floor((nowMs + delayMs) / systemBeatMs) * systemBeatMs;
    if (beat > nowMs && nowMs + delayMs < beat + beatLengthMs && delayMs <= longestSharedMs)
      return onBeat(beat, nowMs, task);
    const timer = setTimeout(task, Math.min(delayMs, longestTimerMs));
    timer.unref();
    return () => clearTimeout(timer);
  },
  soon(task) {
    setImmediate(task);
  },
};

function onBeat(beat: number, nowMs: number, task: () => void): () => void {
  const tasks = tasksByBeat.get(beat) ?? new Set();
  if (!tasksByBeat.has(beat)) {
    tasksByBeat.set(beat, tasks);
    const runAll = (): void => {
      tasksByBeat.delete(beat);
      for (const each of tasks) each.task();
    };
    setTimeout(runAll, Math.ceil(beat + beatLengthMs - nowMs)).unref();
  }
  const entry = { task };
  tasks.add(entry);
  return () => void tasks.delete(entry);
}

/**
 * The time until the beat that is next to `delayMs` from now, for work that need not be exact. Work that comes once a second or
 * less often falls on whole seconds.
 */
export function untilBeat(clock: Clock, delayMs: number): number {
  const { beatMs } = clock;
  return untilMultiple(clock, delayMs, beatMs !== undefined && delayMs >= secondMs ? secondMs : beatMs);
}

function untilMultiple(clock: Clock, delayMs: number, stepMs: number | undefined): number {
  if (stepMs === undefined || delayMs < stepMs) return delayMs;
  const nowMs = clock.monotonicMs();
  return Math.ceil(Math.round((nowMs + delayMs) / stepMs) * stepMs - nowMs);
}

/** Calls `task` about every `everyMs`, the first time after that long; the result ends it. */
export function repeatedly(clock: Clock, everyMs: number, task: () => void): () => void {
  // The first wait is often a time limit, which must not be off by half a second.
  let cancel = clock.after(untilMultiple(clock, everyMs, clock.beatMs), again);
  function again(): void {
    cancel = clock.after(untilBeat(clock, everyMs), again);
    task();
  }
  return () => cancel();
}
