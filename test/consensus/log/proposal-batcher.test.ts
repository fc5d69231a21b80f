import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { logIndex } from "../../../node/base/ids.ts";
import { ProposalBatcher } from "../../../node/consensus/log/proposal-batcher.ts";
import { n1, n2, n3 } from "../../raft/support/fixtures.ts";
import { ManualClock } from "../../support/manual-clock.ts";

/** The batcher of a leader that accepts every command. `appended` lists the commands of each batch. */
function build(options: { readonly refuses?: boolean } = {}) {
  const clock = new ManualClock();
  const appended: string[] = [];
  let last = 0;
  const batcher = new ProposalBatcher(clock, 1 << 20, (commands) => {
    appended.push(commands.map((command) => Buffer.from(command).toString("latin1", 0, 8)).join(" "));
    last += commands.length;
    return options.refuses === true ? undefined : logIndex(last);
  });
  const add = (...commands: string[]) =>
    batcher.add(
      commands.map((command) => Buffer.from(command)),
      n1,
    );
  return { clock, appended, batcher, add };
}

/** Waits for more event loop ticks than the batcher ever does. */
async function manyTicks(): Promise<void> {
  for (let count = 0; count < 20; count += 1) await turn();
}

test("Proposal batcher: concurrent commands from several coordinators share one append, without waiting for a timer", async () => {
  const { appended, add } = build();
  add("a", "b");
  add("c");
  await manyTicks();
  assert.deepEqual(appended, ["a b c"]);
});

test("Proposal batcher: it waits for fewer event loop ticks when ticks are slow", async () => {
  const { clock, appended, add } = build();
  add("a");
  await turn();
  assert.deepEqual(appended, []);
  clock.advance(10);
  await turn();
  assert.deepEqual(appended, ["a"]);
});

test("Proposal batcher: single commands wait one tick; after a batch of several, the next command waits longer", async () => {
  const { appended, batcher, add } = build();
  const isAppendedNextTick = async (...commands: string[]) => {
    const before = appended.length;
    add(...commands);
    await turn();
    const isAppended = appended.length > before;
    await manyTicks();
    batcher.finishBatch();
    return isAppended;
  };
  const steps = [["a"], ["b"], ["c", "d"], ["e"], ["f"]];
  const found: boolean[] = [];
  for (const commands of steps) found.push(await isAppendedNextTick(...commands));
  assert.deepEqual(found, [false, true, true, false, true]);
});

test("Proposal batcher: commands that arrive while a batch is in flight are appended once it is fully committed", async () => {
  const { appended, batcher, add } = build();
  add("a", "b");
  await manyTicks();
  add("c");
  add("d");
  batcher.committed(logIndex(1));
  await manyTicks();
  assert.deepEqual(appended, ["a b"]);
  batcher.committed(logIndex(2));
  await manyTicks();
  assert.deepEqual(appended, ["a b", "c d"]);
});

test("Proposal batcher: after the local sync, a slow majority delays the next batch by only a few milliseconds", async () => {
  const { clock, appended, batcher, add } = build();
  add("a");
  await manyTicks();
  add("b");
  clock.advance(60_000);
  await manyTicks();
  assert.deepEqual(appended, ["a"], "while the disk is slow, queued commands should share one write");
  batcher.synced(logIndex(1));
  clock.advance(10);
  await manyTicks();
  assert.deepEqual(appended, ["a", "b"]);
});

test("Proposal batcher: a queue that reaches the byte limit is flushed even with a batch in flight", async () => {
  const { appended, add } = build();
  add("a");
  await manyTicks();
  add("b");
  add("large".padEnd(1 << 20));
  assert.deepEqual(appended, ["a", "b large   "]);
});

test("Proposal batcher: a refused batch, as on a node that is not the leader, does not delay the next one", async () => {
  const { appended, add } = build({ refuses: true });
  add("a");
  await manyTicks();
  add("b");
  await manyTicks();
  assert.deepEqual(appended, ["a", "b"]);
});

test("Proposal batcher: a batch abandoned after a leader change does not delay the next one", async () => {
  const { appended, batcher, add } = build();
  add("a");
  await manyTicks();
  add("b");
  batcher.finishBatch();
  await manyTicks();
  assert.deepEqual(appended, ["a", "b"]);
});

test("Proposal batcher: each append lists the proposers of its commands, once each", async () => {
  const proposerLists: (readonly string[])[] = [];
  const batcher = new ProposalBatcher(
    new ManualClock(),
    1 << 20,
    (_commands, proposers) => void proposerLists.push(proposers),
  );
  for (const proposer of [n2, n1, n2]) batcher.add([Buffer.from("a")], proposer);
  await manyTicks();
  batcher.add([Buffer.from("b")], n3);
  await manyTicks();
  assert.deepEqual(proposerLists, [[n2, n1], [n3]]);
});

test("Proposal batcher: a single batch sets no timer, and a command that arrives after the pipeline delay does not wait", async (t) => {
  const { clock, appended, batcher, add } = build();
  const timers = t.mock.method(clock, "after").mock;
  add("a");
  await manyTicks();
  batcher.synced(logIndex(1));
  clock.advance(5);
  add("b");
  await manyTicks();
  assert.deepEqual([appended, timers.callCount()], [["a", "b"], 0]);
});
