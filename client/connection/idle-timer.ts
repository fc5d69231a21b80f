interface IdleTimerOptions {
  /** The longest time without a byte moving. */
  readonly limitMs: number;
  readonly caller?: AbortSignal | undefined;
  /** Probes the node when nothing has moved for a while. */
  readonly isAlive?: (() => Promise<boolean>) | undefined;
}

/** The time without a byte after which the node is probed. */
const probeAfterMs = 1500;

/**
 * Watches one request: its signal aborts with the caller's, when nothing has moved for too long, or when the node does
 * not answer a probe.
 */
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

  /** Notes that bytes have moved; the next ones may take `graceMs` longer than the limit. */
  reset(graceMs = 0): void {
    this.#lastActivityMs = performance.now() + graceMs;
  }

  /** Notes that bytes have moved, and keeps a longer grace. */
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
    if (remainingMs <= 0) return this.#controller.abort(new Error(`nothing came or went for ${limitMs} ms`));
    const shouldProbe = isAlive !== undefined && this.idleMs >= Math.min(probeAfterMs, limitMs);
    if (shouldProbe && !(await isAlive()) && this.idleMs >= probeAfterMs && !this.#isStopped)
      return this.#controller.abort(new Error("the node does not answer"));
    if (this.#isStopped) return;
    this.#arm(isAlive === undefined ? Math.min(remainingMs, limitMs) : Math.min(remainingMs, probeAfterMs));
  }
}
