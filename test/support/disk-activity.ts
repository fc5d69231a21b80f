/**
 * Tracks the calls in flight on a real disk. A test with a fake clock needs this: fake minutes pass in a millisecond,
 * so whether a read ends before a timer would otherwise depend on the machine's load.
 */

import { setImmediate as nextTurn } from "node:timers/promises";
import type { StorageDisk } from "../../node/storage/disk/storage-disk.ts";

export class DiskActivity {
  readonly #inFlight = new Set<Promise<unknown>>();

  /** Returns `disk` with every call tracked. */
  track(disk: StorageDisk): StorageDisk {
    return new Proxy(disk, {
      get:
        (target, name) =>
        (...args: unknown[]) =>
          this.#add(Reflect.get(target, name).apply(target, args)),
    });
  }

  get isIdle(): boolean {
    return this.#inFlight.size === 0;
  }

  /** Waits for one call in flight, if there is any, and lets the work that follows it run. */
  async step(): Promise<void> {
    if (!this.isIdle) await Promise.race(this.#inFlight);
    await nextTurn();
  }

  #add(result: unknown): unknown {
    if (result instanceof Promise) {
      const remove = () => this.#inFlight.delete(ended);
      const ended: Promise<unknown> = result.then(remove, remove);
      this.#inFlight.add(ended);
    }
    return result;
  }
}
