import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as tick } from "node:timers/promises";
import { blobOverheadBytes, ClientPacer } from "../../../node/maintenance/remote/client-pacer.ts";
import { ManualClock } from "../../support/manual-clock.ts";

const { signal } = new AbortController();

test("ClientPacer: transfers wait only while the node serves clients", async () => {
  const clock = new ManualClock();
  const clients = { isIdle: true, isCrowded: false };
  const pacer = new ClientPacer(clock, clients);
  await pacer.pace(2 ** 30, signal);
  clients.isIdle = false;
  const paced = pacer.pace(2 ** 20, signal).then(() => "done");
  assert.equal(await Promise.race([paced, tick("waiting")]), "waiting");
  clock.advance(1000);
  assert.equal(await paced, "done");
});

test("ClientPacer: transfers wait four times as long while requests queue", async () => {
  const waitOf = async (isCrowded: boolean) => {
    const clock = new ManualClock();
    const paced = new ClientPacer(clock, { isIdle: false, isCrowded }).pace(32 * 2 ** 20, signal);
    let seconds = 0;
    for (; await Promise.race([paced, tick(true)]); seconds++) clock.advance(1000);
    return seconds;
  };
  assert.deepEqual([await waitOf(false), await waitOf(true)], [1, 4]);
});

test("ClientPacer: on an idle node, a long run of work lets other events through", async () => {
  const clock = new ManualClock();
  const pacer = new ClientPacer(clock, { isIdle: true, isCrowded: false });
  let blobs = 0;
  const seen = tick().then(() => blobs);
  for (; blobs < 100; blobs++) await pacer.pace(blobOverheadBytes, signal);
  assert.ok((await seen) < 20);
});
