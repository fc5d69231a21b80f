/** Resolves after `ms`. @throws the signal's reason, at once when it aborts. */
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

/** The result of `promise`. @throws its error, or the signal's reason as soon as that aborts. */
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

/** All calls share one listener: adding one to a signal takes time in proportion to those it has, and a folder has thousands of files. */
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
