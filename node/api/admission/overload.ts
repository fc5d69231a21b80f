/** Counts the requests and connections that this node has turned away for lack of room, for the list of problems. */

import type { Clock } from "../../base/clock.ts";

/** An overload has ended when nobody was turned away for this long. */
const rememberedMs = 15 * 60_000;

export class Overload {
  readonly #clock: Pick<Clock, "monotonicMs">;
  #count = 0;
  #untilMs = 0;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /** How many were turned away since the overload began, or 0 if there is none. */
  get turnedAway(): number {
    return this.#clock.monotonicMs() < this.#untilMs ? this.#count : 0;
  }

  noteTurnedAway(): void {
    this.#count = this.turnedAway + 1;
    this.#untilMs = this.#clock.monotonicMs() + rememberedMs;
  }
}
