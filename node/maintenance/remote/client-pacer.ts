/**
 * Slows the transfers of a remote while this node serves clients, since sealing and authenticating use their event
 * loop. `BackgroundThrottle` does not fit: it runs one step at a time, so a hung remote would hold up all other work.
 */

import type { Clock } from "../../base/clock.ts";
import { sleep } from "../../base/flow/abort.ts";
import { ByteThrottle } from "../../base/flow/byte-throttle.ts";
import type { ClientTraffic } from "../client-traffic.ts";

const busyMiBPerSecond = 32;
/** When requests queue, all other work adds to their latency. An uploaded file costs the nodes about as much as a deposit. */
const crowdedSlowdown = 4;
/** Reading a blob and deriving its key cost about as much as encrypting this many bytes. */
export const blobOverheadBytes = 128 << 10;
/**
 * The work between two pauses. Reads from a cache never yield to the event loop by themselves, and a pause for each
 * small blob would starve the transfer on a busy one.
 */
const burstBytes = 1 << 20;

export class ClientPacer {
  readonly #clock: Clock;
  readonly #clients: Pick<ClientTraffic, "isIdle" | "isCrowded">;
  readonly #throttle: ByteThrottle;
  #unpacedBytes = 0;
  #pause: Promise<void> | undefined;

  constructor(clock: Clock, clients: Pick<ClientTraffic, "isIdle" | "isCrowded">) {
    this.#clock = clock;
    this.#clients = clients;
    this.#throttle = new ByteThrottle(clock, busyMiBPerSecond);
  }

  /** Call after processing `bytes`. Resolves when the next bytes may follow. @throws the signal's reason */
  async pace(bytes: number, signal: AbortSignal): Promise<void> {
    this.#unpacedBytes += bytes;
    if (this.#unpacedBytes >= burstBytes) this.#pause ??= this.#wait(signal).finally(() => (this.#pause = undefined));
    // All transfers share the pause, or each would add a burst of its own to a client's wait.
    if (this.#pause !== undefined) await this.#pause;
    signal.throwIfAborted();
  }

  #wait(signal: AbortSignal): Promise<void> {
    const bytes = this.#unpacedBytes;
    this.#unpacedBytes = 0;
    if (this.#clients.isIdle) return new Promise((resolve) => this.#clock.defer(resolve));
    this.#throttle.charge(this.#clients.isCrowded ? crowdedSlowdown * bytes : bytes);
    return sleep(this.#clock, this.#throttle.debtMs, signal);
  }
}
