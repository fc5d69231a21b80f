import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { type NodeId, term } from "../../../node/base/ids.ts";
import { acknowledgement, entry, envelope } from "../support/scripted-core.ts";
import { buildDriver } from "../support/scripted-driver.ts";

describe("driver: bounded memory", () => {
  test("under backpressure, entries are neither written nor acknowledged; messages that need no sync are sent", async () => {
    const { log, step, sent, gates, driver } = buildDriver();
    const { promise, resolve } = Promise.withResolvers<void>();
    gates.backpressure = promise;
    step({
      append: [entry(2, 1, Buffer.alloc(100))],
      messages: [envelope(1)],
      messagesAfterSync: [acknowledgement(2)],
    });
    await turn();
    assert.deepEqual([log.started, sent], [[], [envelope(1)]]);
    assert.deepEqual(driver.unwritten, { count: 1, sizeBytes: 100 });
    gates.backpressure = undefined;
    resolve();
    assert.equal(await log.finishNext(), "persist 2@1");
    await turn();
    assert.deepEqual(sent, [envelope(1), acknowledgement(2)]);
    assert.deepEqual(driver.unwritten, { count: 0, sizeBytes: 0 });
  });

  test("votes do not wait for the catalog", async () => {
    const { log, step, gates } = buildDriver();
    gates.backpressure = new Promise(() => undefined);
    step({ hardState: { term: term(2), votedFor: undefined }, messagesAfterSync: [envelope(1)] });
    assert.equal(await log.finishNext(), "persist term 2 vote -");
  });

  test("under backpressure, a vote is written and sent ahead of queued entries, while acknowledgements wait", async () => {
    const { log, step, sent, gates } = buildDriver();
    const { promise, resolve } = Promise.withResolvers<void>();
    gates.backpressure = promise;
    step({ append: [entry(2)], messagesAfterSync: [acknowledgement(2)] });
    step({ hardState: { term: term(2), votedFor: "n2" as NodeId }, messagesAfterSync: [envelope(2)] });
    step({ hardState: { term: term(3), votedFor: undefined }, append: [entry(3, 3)] });
    assert.equal(await log.finishNext(), "persist term 3 vote -");
    await turn();
    assert.deepEqual(sent, [envelope(2)]);
    step({ messagesAfterSync: [envelope(3)] });
    await turn();
    assert.deepEqual(sent, [envelope(2), envelope(3)]);
    assert.equal(log.started.length, 1, "no entry was written");
    gates.backpressure = undefined;
    resolve();
    assert.equal(await log.finishNext(), "persist 2@1 3@3");
    await turn();
    assert.deepEqual(sent, [envelope(2), envelope(3), acknowledgement(2)]);
  });

  test("a write without entries is not held up by later entries that are under backpressure", async () => {
    const { log, step, sent, gates } = buildDriver();
    gates.backpressure = new Promise(() => undefined);
    step({ hardState: { term: term(2), votedFor: undefined }, messagesAfterSync: [acknowledgement(1)] });
    step({ append: [entry(2)], messagesAfterSync: [acknowledgement(2)] });
    assert.equal(await log.finishNext(), "persist term 2 vote -");
    await turn();
    assert.deepEqual([sent, log.started.length], [[acknowledgement(1)], 1]);
  });

  test("each time backpressure eases, all queued entries are written, including those queued in the meantime", async () => {
    const { log, step, gates } = buildDriver();
    for (const index of [2, 4, 6]) {
      const { promise, resolve } = Promise.withResolvers<void>();
      gates.backpressure = promise;
      step({ append: [entry(index)] });
      await turn();
      step({ append: [entry(index + 1)] });
      gates.backpressure = undefined;
      resolve();
      assert.equal(await log.finishNext(), `persist ${index}@1 ${index + 1}@1`);
      await turn();
    }
  });

  test("while the disk is stalled, identical responses to the leader's heartbeats are queued only once", async () => {
    const { log, step, sent } = buildDriver();
    step({ append: [entry(2)] });
    for (let beat = 0; beat < 1000; beat++) step({ messagesAfterSync: [acknowledgement(2)] });
    step({ append: [entry(3)], messagesAfterSync: [acknowledgement(3)] });
    await log.finishNext();
    await log.finishNext();
    await turn();
    assert.deepEqual(sent, [acknowledgement(2), acknowledgement(3)]);
  });

  test("a node that stops under backpressure writes nothing more", async () => {
    const { log, step, gates, driver } = buildDriver();
    const { promise, resolve } = Promise.withResolvers<void>();
    gates.backpressure = promise;
    step({ append: [entry(2)] });
    const stopped = driver.stop();
    resolve();
    await stopped;
    assert.deepEqual(log.started, []);
  });

  test("proposals are refused while too many bytes are unwritten, and accepted again afterwards", async () => {
    const { core, log, step, driver } = buildDriver();
    step({ append: [entry(2, 1, Buffer.alloc(64 << 20))] });
    const propose = () => driver.step({ type: "propose", commands: [Buffer.from("x")] }).refusedProposals;
    assert.equal(propose(), "too-many-uncommitted");
    assert.equal(core.inputs.length, 1, "the proposal did not reach the core");
    await log.finishNext();
    await turn();
    assert.equal(propose(), undefined);
  });
});
