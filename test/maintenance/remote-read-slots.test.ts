import assert from "node:assert/strict";
import { test } from "node:test";
import { sleep } from "../../node/base/flow/abort.ts";
import { FairSharePool } from "../../node/base/flow/fair-share-pool.ts";
import { newClientId } from "../../node/base/ids.ts";
import type { RemoteId } from "../../node/catalog/model/remote-types.ts";
import { RemoteReadSlots } from "../../node/maintenance/remote-read-slots.ts";
import { ManualClock } from "../support/manual-clock.ts";

test("Remote read slots: a thousand reads wait their turn while a slow remote delivers", async () => {
  const clock = new ManualClock();
  const slots = new RemoteReadSlots(clock, new FairSharePool(64 << 20));
  const client = newClientId();
  async function* slowly(signal: AbortSignal): AsyncGenerator<string> {
    await sleep(clock, 1000, signal);
    yield "bytes";
  }
  const reads = Promise.allSettled(
    Array.from({ length: 1000 }, () => {
      const { signal } = new AbortController();
      return Array.fromAsync(slots.read(1 as RemoteId, client, slowly(signal), signal));
    }),
  );
  for (let seconds = 0; seconds < 20; seconds++) {
    await new Promise(setImmediate);
    clock.advance(1000);
  }
  assert.equal((await reads).filter(({ status }) => status === "fulfilled").length, 1000);
});
