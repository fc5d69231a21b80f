/**
 * The idle timeout of one request: aborts the request when no bytes move for too long, or when its node fails a
 * liveness probe.
 */

interface IdleTimerOptions {
  /** The longest allowed time without a byte sent or received. */
  readonly limitMs: number;
  readonly caller?: AbortSignal | undefined;
  /** Probes the node. Called when the request has been idle for a while. */
  readonly isAlive?: (() => Promise<boolean>) | undefined;
}

/** The idle time after which the node is probed. */
const probeAfterMs = 1500;

/** Provides a signal that aborts when the caller aborts, the idle timeout expires, or a probe fails. */
export class IdleTimer {
  readonly #controller = new AbortController();
  readonly #options: IdleTimerOptions;
  readonly #forwardAbort = () => this.#controller.abort(this.#options.caller?.reason);
  #timer: ReturnType<typeof setTimeout> | undefined;
  #lastActivityMs = performance.now();
  #isStopped = false;

  constructor(options: IdleTimerOptions) {
    const { limitMs, caller, isAlive } = options;
    this.#options = options;
    if (caller?.aborted === true) this.#forwardAbort();
    caller?.addEventListener("abort", this.#forwardAbort);
    this.#arm(isAlive === undefined ? limitMs : Math.min(probeAfterMs, limitMs));
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  get idleMs(): number {
    return Math.max(0, performance.now() - this.#lastActivityMs);
  }

  /** Records activity, and allows the next bytes to take `graceMs` longer than the limit. */
  reset(graceMs = 0): void {
    this.#lastActivityMs = performance.now() + graceMs;
  }

  /** Records activity without shortening a grace period. */
  touch(): void {
    this.#lastActivityMs = Math.max(this.#lastActivityMs, performance.now());
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    this.#options.caller?.removeEventListener("abort", this.#forwardAbort);
  }

  // The timer checks the time of the last byte when it fires, which is cheaper than a new timer for every chunk.
  #arm(ms: number): void {
    this.#timer = setTimeout(() => void this.#check(), ms);
  }

  async #check(): Promise<void> {
    const { limitMs, isAlive } = this.#options;
    const remainingMs = limitMs - this.idleMs;
    if (remainingMs <= 0) return this.#controller.abort(new Error(`no data was sent or received for ${limitMs} ms`));
    const shouldProbe = isAlive !== undefined && this.idleMs >= Math.min(probeAfterMs, limitMs);
    if (shouldProbe && !(await isAlive()) && this.idleMs >= probeAfterMs && !this.#isStopped)
      return this.#controller.abort(new Error("the node does not respond"));
    if (this.#isStopped) return;
    this.#arm(isAlive === undefined ? Math.min(remainingMs, limitMs) : Math.min(remainingMs, probeAfterMs));
  }
}
