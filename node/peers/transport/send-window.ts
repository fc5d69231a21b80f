/**
 * Flow control for bulk frames on a peer stream. It limits the bytes in flight, so that heartbeats and votes are not
 * stuck behind them on a slow link.
 */

import type { Clock } from "../../base/clock.ts";

/**
 * The window is as many bytes as the link carries in one round trip plus `delayMs`, which bounds the delay of urgent
 * frames. Kernels and routers buffer megabytes, so only the receiver can confirm what has arrived.
 *
 *   sent ░░░░░░░░░▓▓▓▓▓▓▓▓▓▓▓▓▓▓▓▓▓▓▓     a ping follows each quarter of the window,
 *                 └──── in flight ──┘     and its pong acknowledges everything before it
 */
export class SendWindow {
  readonly #clock: Clock;
  readonly #delayMs: number;
  /** The round-trip time with nothing in flight. */
  #roundTripMs = Number.POSITIVE_INFINITY;
  #sizeBytes = minWindowBytes;
  #sentBytes = 0;
  #ackedBytes = 0;
  /** The unanswered pings, oldest first. */
  readonly #pings: { readonly atMs: number; readonly sentBytes: number; readonly inFlightBytes: number }[] = [];

  constructor(clock: Clock, delayMs: number) {
    this.#clock = clock;
    this.#delayMs = delayMs;
  }

  /** How many more bytes may be sent. Negative if urgent frames exceeded the window. */
  get availableBytes(): number {
    return this.#sizeBytes - (this.#sentBytes - this.#ackedBytes);
  }

  /** Whether a quarter of the window has been sent since the last ping. Without pings, nothing is acknowledged. */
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

  /** Acknowledges the bytes sent before the oldest ping, and resizes the window by how long they took. */
  onPong(): void {
    const ping = this.#pings.shift();
    if (ping === undefined) return;
    this.#ackedBytes = ping.sentBytes;
    const elapsedMs = Math.max(this.#clock.monotonicMs() - ping.atMs, 1);
    this.#roundTripMs = ping.inFlightBytes === 0 ? elapsedMs : Math.min(elapsedMs, this.#roundTripMs);
    const targetMs = this.#roundTripMs + this.#delayMs;
    const capacityBytes = (ping.inFlightBytes * targetMs) / elapsedMs;
    // A late pong with few bytes in flight means that the peer is busy, not that the link is slow.
    const isSlow = elapsedMs > targetMs && 2 * ping.inFlightBytes >= this.#sizeBytes;
    const wantedBytes = isSlow ? capacityBytes : Math.max(capacityBytes, this.#sizeBytes);
    this.#sizeBytes = Math.min(Math.max(wantedBytes, minWindowBytes), maxWindowBytes);
  }
}

/** Takes about 50 ms on a link of 0.3 MB/s. */
const minWindowBytes = 16 * 1024;
const maxWindowBytes = 1024 * 1024;
