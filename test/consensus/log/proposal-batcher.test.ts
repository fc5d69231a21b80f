import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { logIndex } from "../../../node/base/ids.ts";
import { ProposalBatcher } from "../../../node/consensus/log/proposal-batcher.ts";
import { n1, n2, n3 } from "../../raft/support/fixtures.ts";
import { ManualClock } from "../../support/manual-clock.ts";

/** Rounds of a leader whose log takes every command; each round is told as the commands in it. */
function build(options: { readonly refuses?: boolean } = {}) {
  const clock = new ManualClock();
  const appended: string[] = [];
  let last = 0;
  const rounds = new ProposalBatcher(clock, 1 << 20, (commands) => {
    appended.push(commands.map((command) => Buffer.from(command).toString("latin1", 0, 8)).join(" "));
    last += commands.length;
    return options.refuses === true ? undefined : logIndex(last);
  });
  const add = (...commands: string[]) =>
    rounds.add(
      commands.map((command) => Buffer.from(command)),
      n1,
    );
  return { clock, appended, rounds, add };
}

/** More turns of the event loop than anything gathers. */
async function turns(): Promise<void> {
  for (let count = 0; count < 20; count += 1) await turn();
}

test("Rounds: commands of several doors that come at the same time are one append, and no timer is waited for", async () => {
  const { appended, add } = build();
  add("a", "b");
  add("c");
  await turns();
  assert.deepEqual(appended, ["a b c"]);
});

test("Rounds: where the turns of the event loop are long, few of them are waited for", async () => {
  const { clock, appended, add } = build();
  add("a");
  await turn();
  assert.deepEqual(appended, []);
  clock.advance(10);
  await turn();
  assert.deepEqual(appended, ["a"]);
});

test("Rounds: while commands come singly each waits for one turn, and once several have come, for more again", async () => {
  const { appended, rounds, add } = build();
  const isAppendedNextTurn = async (...commands: string[]) => {
    const before = appended.length;
    add(...commands);
    await turn();
    const isAppended = appended.length > before;
    await turns();
    rounds.finishBatch();
    return isAppended;
  };
  const steps = [["a"], ["b"], ["c", "d"], ["e"], ["f"]];
  const found: boolean[] = [];
  for (const commands of steps) found.push(await isAppendedNextTurn(...commands));
  assert.deepEqual(found, [false, true, true, false, true]);
});

test("Rounds: what comes while a round is under way is the next one, once a majority has all of the former", async () => {
  const { appended, rounds, add } = build();
  add("a", "b");
  await turns();
  add("c");
  add("d");
  rounds.committed(logIndex(1));
  await turns();
  assert.deepEqual(appended, ["a b"]);
  rounds.committed(logIndex(2));
  await turns();
  assert.deepEqual(appended, ["a b", "c d"]);
});

test("Rounds: a majority that is slower than this node's disk is not waited for longer than some milliseconds", async () => {
  const { clock, appended, rounds, add } = build();
  add("a");
  await turns();
  add("b");
  clock.advance(60_000);
  await turns();
  assert.deepEqual(appended, ["a"], "the disk is slow: what waits for it had better be one write");
  rounds.synced(logIndex(1));
  clock.advance(10);
  await turns();
  assert.deepEqual(appended, ["a", "b"]);
});

test("Rounds: a lot of bytes is a round at once, whatever is under way", async () => {
  const { appended, add } = build();
  add("a");
  await turns();
  add("b");
  add("large".padEnd(1 << 20));
  assert.deepEqual(appended, ["a", "b large   "]);
});

test("Rounds: after a round that was refused, as by a node that does not lead, the next one waits for nothing", async () => {
  const { appended, add } = build({ refuses: true });
  add("a");
  await turns();
  add("b");
  await turns();
  assert.deepEqual(appended, ["a", "b"]);
});

test("Rounds: a round that this node will not see committed, since another one leads, holds up no other", async () => {
  const { appended, rounds, add } = build();
  add("a");
  await turns();
  add("b");
  rounds.finishBatch();
  await turns();
  assert.deepEqual(appended, ["a", "b"]);
});

test("Rounds: each append names the proposers of its own commands, once each", async () => {
  const named: (readonly string[])[] = [];
  const rounds = new ProposalBatcher(new ManualClock(), 1 << 20, (_commands, proposers) => void named.push(proposers));
  for (const proposer of [n2, n1, n2]) rounds.add([Buffer.from("a")], proposer);
  await turns();
  rounds.add([Buffer.from("b")], n3);
  await turns();
  assert.deepEqual(named, [[n2, n1], [n3]]);
});

test("Rounds: a lone round sets no timer, and a command that comes after the patience does not wait for it", async (t) => {
  const { clock, appended, rounds, add } = build();
  const timers = t.mock.method(clock, "after").mock;
  add("a");
  await turns();
  rounds.synced(logIndex(1));
  clock.advance(5);
  add("b");
  await turns();
  assert.deepEqual([appended, timers.callCount()], [["a", "b"], 0]);
});
