/**
 * Helpers for waiting that stop as soon as an `AbortSignal` fires. The library uses them for backoff and queued calls.
 */

/** Resolves after `ms`. @throws the signal's reason as soon as the signal aborts. */
export async function sleep(ms: number, signal: AbortSignal | undefined): Promise<void> {
  signal?.throwIfAborted();
  if (ms === 0) return;
  await new Promise<void>((resolve) => {
    const wake = () => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", wake);
      resolve();
    };
    const timer = setTimeout(wake, ms);
    signal?.addEventListener("abort", wake);
  });
  signal?.throwIfAborted();
}

/**
 * Returns the result of `promise`.
 * @throws the promise's error, or the signal's reason as soon as the signal aborts.
 */
export function orAborted<T>(promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return promise;
  return new Promise((resolve, reject) => {
    if (signal.aborted) reject(signal.reason);
    const waiters = waitersFor(signal);
    waiters.rejects.add(reject);
    const cleanUp = () => {
      waiters.rejects.delete(reject);
      if (waiters.rejects.size > 0) return;
      signal.removeEventListener("abort", waiters.listener);
      waitersBySignal.delete(signal);
    };
    void promise.then(resolve, reject).then(cleanUp);
  });
}

interface AbortWaiters {
  readonly rejects: Set<(reason: unknown) => void>;
  readonly listener: () => void;
}

/**
 * All waiters on a signal share one listener. Adding a listener is O(n) in the existing listeners, and a folder can
 * have thousands of files.
 */
const waitersBySignal = new WeakMap<AbortSignal, AbortWaiters>();

function waitersFor(signal: AbortSignal): AbortWaiters {
  const existing = waitersBySignal.get(signal);
  if (existing !== undefined) return existing;
  const rejects = new Set<(reason: unknown) => void>();
  const listener = () => {
    for (const reject of rejects) reject(signal.reason);
  };
  signal.addEventListener("abort", listener);
  const waiters = { rejects, listener };
  waitersBySignal.set(signal, waiters);
  return waiters;
}
