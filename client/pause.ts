/** Resolves after `ms`. @throws the signal's reason, at once when it aborts. */
export async function pause(ms: number, signal: AbortSignal | undefined): Promise<void> {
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
    const waiting = waitingFor(signal);
    waiting.rejects.add(reject);
    const end = () => {
      waiting.rejects.delete(reject);
      if (waiting.rejects.size > 0) return;
      signal.removeEventListener("abort", waiting.listener);
      waitingBySignal.delete(signal);
    };
    void promise.then(resolve, reject).then(end);
  });
}

interface Waiting {
  readonly rejects: Set<(reason: unknown) => void>;
  readonly listener: () => void;
}

/** All calls share one listener: adding one to a signal takes time in proportion to those it has, and a folder has thousands of files. */
const waitingBySignal = new WeakMap<AbortSignal, Waiting>();

function waitingFor(signal: AbortSignal): Waiting {
  const known = waitingBySignal.get(signal);
  if (known !== undefined) return known;
  const rejects = new Set<(reason: unknown) => void>();
  const listener = () => {
    for (const reject of rejects) reject(signal.reason);
  };
  signal.addEventListener("abort", listener);
  const waiting = { rejects, listener };
  waitingBySignal.set(signal, waiting);
  return waiting;
}
