/** An idle stream is pinged at least at every so many ticks: it may be broken although the peer's own stream works. */
const idlePingTicks = 5;

/**
 * When to ping a stream, and when to give it up. A stream in use is pinged at every tick. On an idle one, the frames that the peer
 * sends anyway stand in for most answers, so a peer that falls silent is given up just as soon. Ticks are counted, not timed, so
 * that a pause of this process does not count against the peer.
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

  /** Something has arrived on this stream. */
  noteResponse(): void {
    this.#unansweredPings = 0;
    this.#silentTicks = 0;
  }

  /** Something has arrived on the peer's own stream. */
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
