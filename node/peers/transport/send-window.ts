import type { Clock } from "../../base/clock.ts";

/**
 * How many bytes may be under way on one connection: as many as its link carries in a round trip and `delayMs`, so that nothing
 * urgent waits longer behind them. Kernels and routers hold megabytes, so only the other end can tell what has arrived.
 *
 *   sent ░░░░░░░░░▓▓▓▓▓▓▓▓▓▓▓▓▓▓▓▓▓▓▓     a ping leaves behind each quarter of the window,
 *                 └──── under way ──┘     and its pong says that all before it has arrived
 */
export class SendWindow {
  readonly #clock: Clock;
  readonly #delayMs: number;
  /** With nothing under way. */
  #roundTripMs = Number.POSITIVE_INFINITY;
  #sizeBytes = minWindowBytes;
  #sentBytes = 0;
  #ackedBytes = 0;
  /** The pings that were not answered yet. */
  readonly #pings: { readonly atMs: number; readonly sentBytes: number; readonly inFlightBytes: number }[] = [];

  constructor(clock: Clock, delayMs: number) {
    this.#clock = clock;
    this.#delayMs = delayMs;
  }

  /** What may still leave; below zero where urgent frames went beyond it. */
  get availableBytes(): number {
    return this.#sizeBytes - (this.#sentBytes - this.#ackedBytes);
  }

  /** Whether a ping must follow, or nothing would say what has arrived. */
  get isPingDue(): boolean {
    const unmarkedBytes = this.#sentBytes - (this.#pings.at(-1)?.sentBytes ?? this.#ackedBytes);
    return unmarkedBytes >= this.#sizeBytes / 4;
  }

  onSent(sizeBytes: number): void {
    this.#sentBytes += sizeBytes;
  }

  onPing(): void {
    const inFlightBytes = this.#sentBytes - this.#ackedBytes;
    this.#pings.push({ atMs: this.#clock.monotonicMs(), sentBytes: this.#sentBytes, inFlightBytes });
  }

  /** The oldest ping was answered: what was under way with it took so long. */
  onPong(): void {
    const ping = this.#pings.shift();
    if (ping === undefined) return;
    this.#ackedBytes = ping.sentBytes;
    const elapsedMs = Math.max(this.#clock.monotonicMs() - ping.atMs, 1);
    this.#roundTripMs = ping.inFlightBytes === 0 ? elapsedMs : Math.min(elapsedMs, this.#roundTripMs);
    const targetMs = this.#roundTripMs + this.#delayMs;
    const capacityBytes = (ping.inFlightBytes * targetMs) / elapsedMs;
    // A late answer to few bytes says that the other end is busy, and nothing of the link.
    const isSlow = elapsedMs > targetMs && 2 * ping.inFlightBytes >= this.#sizeBytes;
    const wantedBytes = isSlow ? capacityBytes : Math.max(capacityBytes, this.#sizeBytes);
    this.#sizeBytes = Math.min(Math.max(wantedBytes, minWindowBytes), maxWindowBytes);
  }
}

/** Passes within a twentieth of a second where a link carries 0.3 MB/s. */
const minWindowBytes = 16 * 1024;
const maxWindowBytes = 1024 * 1024;
