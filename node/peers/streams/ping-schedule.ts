/** Decides when an outgoing stream pings its peer, and when it treats the connection as dead. */

/**
 * An idle stream is pinged at least once in this many ticks, because it may be broken even though the peer's stream
 * works.
 */
const idlePingTicks = 5;

/**
 * A busy stream is pinged on every tick. On an idle stream, the frames that the peer sends anyway replace most pongs,
 * so an unresponsive peer is detected just as fast. The schedule counts ticks instead of time, so that a pause of this
 * process does not count against the peer.
 */
export class PingSchedule {
  readonly #maxUnanswered: number;
  #unansweredPings = 0;
  /** Ticks since anything came from the peer, on either stream. */
  #silentTicks = 0;
  #skippedTicks = 0;
  #hasTraffic = true;

  constructor(maxUnanswered: number) {
    this.#maxUnanswered = maxUnanswered;
  }

  /** The stream carries more than heartbeats and statuses. */
  noteTraffic(): void {
    this.#hasTraffic = true;
  }

  /** A frame arrived on this stream. */
  noteResponse(): void {
    this.#unansweredPings = 0;
    this.#silentTicks = 0;
  }

  /** A frame arrived on the peer's stream to this node. */
  notePeerActivity(): void {
    this.#silentTicks = 0;
  }

  tick(): "ping" | "skip" | "give-up" {
    const missed = Math.max(this.#unansweredPings, this.#silentTicks);
    if (this.#unansweredPings > 0 && missed >= this.#maxUnanswered) return "give-up";
    this.#silentTicks += 1;
    this.#skippedTicks += 1;
    if (missed === 0 && !this.#hasTraffic && this.#skippedTicks < idlePingTicks) return "skip";
    this.#skippedTicks = 0;
    this.#hasTraffic = false;
    this.#unansweredPings += 1;
    return "ping";
  }
}
