/**
 * Slows the transfers of a remote while this node serves clients, since sealing and authenticating use their event
 * loop. `BackgroundThrottle` does not fit: it runs one step at a time, so a hung remote would hold up all other work.
 */

import type { Clock } from "../../base/clock.ts";
import { sleep } from "../../base/flow/abort.ts";
import { ByteThrottle } from "../../base/flow/byte-throttle.ts";
import type { ClientTraffic } from "../client-traffic.ts";

const busyMiBPerSecond = 32;
/** Reading a blob and deriving its key cost about as much as encrypting this many bytes. */
export const blobOverheadBytes = 32 << 10;

export class ClientPacer {
  readonly #clock: Clock;
  readonly #clients: Pick<ClientTraffic, "isIdle">;
  readonly #throttle: ByteThrottle;

  constructor(clock: Clock, clients: Pick<ClientTraffic, "isIdle">) {
    this.#clock = clock;
    this.#clients = clients;
    this.#throttle = new ByteThrottle(clock, busyMiBPerSecond);
  }

  /** Call after processing `bytes`. Resolves when the next bytes may follow. @throws the signal's reason */
  async pace(bytes: number, signal: AbortSignal): Promise<void> {
    if (!this.#clients.isIdle) {
      this.#throttle.charge(bytes);
      await sleep(this.#clock, this.#throttle.debtMs, signal);
    }
    signal.throwIfAborted();
  }
}
