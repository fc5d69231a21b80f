import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, type NodeId, newBlobId, writeSequence } from "../../../node/base/ids.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { foundingWrites } from "../../../node/catalog/apply/founding.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import type { Outcome } from "../../../node/catalog/model/types.ts";
import { lastReportKey, membersKey } from "../../../node/catalog/tables/keys.ts";
import { encodeMembers } from "../../../node/catalog/tables/member-codec.ts";
import { readMembers } from "../../../node/catalog/tables/read-rows.ts";
import { encodeLastReport } from "../../../node/catalog/tables/row-codec.ts";
import { StartCounter } from "../../../node/consensus/membership/start-counter.ts";
import type { Replication } from "../../../node/consensus/types.ts";
import { ReplicaReporter } from "../../../node/maintenance/holder/replica-reporter.ts";
import { foundingOf } from "../../consensus/support/node-disk.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { MapCatalog } from "../../support/map-catalog.ts";

const tick = () => new Promise((resolve) => setImmediate(resolve));

/** A reporter with a manual clock, whose proposals the test resolves by hand. */
function reporting(
  reported?: { readonly boots: number; readonly membershipEpoch?: number },
  fence = 0,
  peers = ["n2", "n3"],
) {
  const commands: { readonly position: number; readonly reports: number }[] = [];
  const answers: (() => void)[] = [];
  const propose = (command: Command): Promise<Outcome> => {
    assert.ok(command.type === "report-replicas");
    commands.push({ position: command.position, reports: command.reports.length });
    return new Promise((resolve) => answers.push(() => resolve({ type: "done" })));
  };
  const self = "n1" as NodeId;
  const catalog = new MapCatalog();
  if (reported !== undefined) {
    const last = {
      node: self,
      membershipEpoch: logIndex(reported.membershipEpoch ?? 1),
      position: reported.boots * 2 ** 30 + 7,
    };
    catalog.write([{ key: lastReportKey(self), value: encodeLastReport(last) }]);
  }
  catalog.write(foundingWrites(foundingOf("n1", ...peers)).writes);
  const members = readMembers(catalog).map((member) => ({ ...member, collectionFence: writeSequence(fence) }));
  catalog.write([{ key: membersKey, value: encodeMembers(members) }]);
  const caughtUp = Promise.resolve();
  const replication = {
    propose,
    catalog,
    caughtUp,
    epoch: logIndex(1),
    startCounter: new StartCounter(2, async () => undefined),
  } as Partial<Replication> as Replication;
  const clock = new ManualClock();
  const fatal: unknown[] = [];
  const onFatal = (error: unknown) => fatal.push(error);
  const holder = { lastWriteSequence: writeSequence(500) };
  const reports = new ReplicaReporter({ self, replication, holder, clock, logger: silentLogger, onFatal });
  const lose = () => reports.add({ type: "lost", blobId: newBlobId() });
  return { reports, lose, clock, commands, answers, fatal };
}

test("Reports: the first report after a quiet time shares its command with those of the same batch", async () => {
  const { lose, commands, answers } = reporting();
  const lost = Promise.all([lose(), lose(), lose()]);
  await tick();
  assert.deepEqual(
    commands.map(({ reports }) => reports),
    [3],
  );
  answers[0]?.();
  await lost;
});

test("Reports: a node's commands are proposed in order, including the one that announces its start", async () => {
  const { reports, lose, clock, commands, answers } = reporting();
  const lost = lose();
  await tick();
  const announced = reports.announceStart();
  await tick();
  clock.advance(1000);
  await tick();
  assert.equal(commands.length, 1, "the second waits for the first");
  answers[0]?.();
  await lost;
  await tick();
  assert.equal(commands.length, 2);
  answers[1]?.();
  await announced;
  const [first, second] = commands;
  assert.ok(first !== undefined && second !== undefined);
  assert.ok(first.position >= 2 ** 31 && second.position > first.position);
});

test("Reports: the first report is proposed at once, and those soon after it share a command", async () => {
  const { lose, clock, commands, answers } = reporting();
  const first = lose();
  await tick();
  answers[0]?.();
  await first;
  const others = [lose(), lose()];
  clock.advance(20);
  others.push(lose());
  assert.equal(commands.length, 1);
  clock.advance(1000);
  await tick();
  answers[1]?.();
  await Promise.all(others);
  assert.deepEqual(
    commands.map(({ reports }) => reports),
    [1, 3],
  );
});

test("Reports: a node on an older copy of its data directory exits before it reports anything", async () => {
  for (const boots of [2, 3]) {
    const { reports, commands, fatal } = reporting({ boots });
    await assert.rejects(reports.announceStart(), { code: "no-quorum" });
    assert.deepEqual([commands, fatal.length], [[], 1]);
    assert.match(String(fatal[0]), /an older copy.*deposito node remove n1/);
  }
});

test("Reports: a directory that was copied while its node ran is detected by a fence above its last staged number", async () => {
  const { reports, commands, fatal } = reporting({ boots: 1 }, 501);
  await assert.rejects(reports.announceStart(), { code: "no-quorum" });
  assert.deepEqual([commands, fatal.length], [[], 1]);
  const { reports: sound, answers, fatal: none } = reporting({ boots: 1 }, 500);
  const announced = sound.announceStart();
  await tick();
  answers[0]?.();
  await announced;
  assert.deepEqual(none, []);
});

test("Reports: a node that was killed, or rejoined in another membership epoch, is not mistaken for an older copy", async () => {
  for (const reported of [{ boots: 1 }, { boots: 9, membershipEpoch: 5 }]) {
    const { reports, answers, fatal } = reporting(reported);
    const announced = reports.announceStart();
    await tick();
    answers[0]?.();
    await announced;
    assert.deepEqual(fatal, []);
  }
});

test("Reports: the only member is not advised to give up its outdated directory", async () => {
  const { reports, clock, fatal } = reporting({ boots: 5 }, 0, []);
  void reports.announceStart().catch(() => undefined);
  await tick();
  clock.advance(1000);
  await tick();
  assert.match(String(fatal[0]), /Put the newest directory back/);
  assert.doesNotMatch(String(fatal[0]), /node remove/);
});
