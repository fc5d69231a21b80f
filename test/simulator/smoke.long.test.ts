import assert from "node:assert/strict";
import { test } from "node:test";
import { currentLevel } from "../../node/catalog/model/level.ts";
import { runCampaign } from "./campaign.ts";
import { runSeed } from "./run-seed.ts";

// The few runs that every merge must pass. Further runs belong in simulator.long.test.ts.

test("Simulator: a campaign runs the seeds 7 to 10, and they pass all checks", async () => {
  const seeds = [7, 8, 9, 10];
  const report = await runCampaign({ seeds, overrides: { durationMs: 4000 }, jobs: 1 });

  assert.deepEqual(
    report.failed.map(({ seed, violation }) => `${seed}: ${violation?.message}`),
    [],
  );
  assert.deepEqual(report.finished, seeds);
});

test("Simulator: what the nodes say about their health holds when acted on, and the run replays identically", async () => {
  const overrides = { checksClaims: true };
  const [first, replay] = [await runSeed(12, overrides), await runSeed(12, overrides)];

  assert.equal(first.violation, undefined);
  assert.equal(replay.traceHash, first.traceHash);
  const reached = [...new Map(first.coverage).keys()];
  for (const state of ["stops allowed", "forecasts tried", "good reports tried", "advice"])
    assert.ok(
      reached.some((key) => key.startsWith(`state ${state}`)),
      `the seed no longer reaches "${state}"; choose another`,
    );
});

test("Simulator: a nearly full store is encrypted, rotated and restored without a loss, and replays identically", async () => {
  const overrides = { encryptsStore: true };
  const [first, replay] = [await runSeed(2, overrides), await runSeed(2, overrides)];

  assert.equal(first.violation, undefined);
  assert.equal(replay.traceHash, first.traceHash);
  const reached = new Map(first.coverage);
  for (const state of ["encryptions on nearly full disks", "encryption keys rotated", "outdated backups replaced"])
    assert.ok(reached.get(`state ${state}`), `the seed no longer reaches "${state}"; choose another`);
});

test("Simulator: a sole node survives damage to each file of its metadata, and the run replays identically", async () => {
  const run = (seed: number) => runSeed(seed, { damagesSoleNode: true });
  const [first, replay, other] = [await run(1), await run(1), await run(2)];

  assert.deepEqual([first.violation, other.violation], [undefined, undefined]);
  assert.equal(replay.traceHash, first.traceHash);
  const reached = new Map([...first.coverage, ...other.coverage]);
  for (const state of ["metadata of a sole node damaged", "crashes while writing a spare", "crashes during a repair"])
    assert.ok(reached.get(`state ${state}`), `the seeds no longer reach "${state}"; choose others`);
});

test("Simulator: every recovery point of a store in use restores the files of its time", async () => {
  const run = (seed: number, nodes: number) => runSeed(seed, { restoresPoints: true, nodes, durationMs: 6000 });
  const runs = [await run(5, 1), await run(6, 3), await run(7, 1)];

  for (const { violation } of runs) assert.equal(violation, undefined);
  const reached = new Map(runs.flatMap(({ coverage }) => [...coverage]));
  const restored = ["plain points restored", "encrypted points restored", "points restored from several runs"];
  const damaged = ["dead objects damaged", "dead parts of packs damaged", "checks of the history failed"];
  for (const state of [...restored, ...damaged, "counts of points compared", "files reverted to their old place"])
    assert.ok(reached.get(`state ${state}`), `the seeds no longer reach "${state}"; choose others`);
});

test("Simulator: every point on a mirror restores from there alone, through promotions and new keys", async () => {
  const { violation, coverage } = await runSeed(1, { copiesToMirrors: true, mishaps: [], durationMs: 10_000 });

  assert.equal(violation, undefined);
  const reached = new Map(coverage);
  const changed = ["mirrors promoted", "keys of mirrors rotated", "remote replicas rewritten"];
  for (const state of [...changed, "points restored from a mirror", "remote objects collected"])
    assert.ok(reached.get(`state ${state}`), `the seed no longer reaches "${state}"; choose another`);
});

test("Simulator: the status names what a restore gives, through a long absence, a rollback, a clone and a take-over", async () => {
  const mishaps = ["long absence", "rollback", "clone", "take-over"] as const;
  const { violation, coverage } = await runSeed(4, { copiesToMirrors: true, nodes: 1, mishaps });

  assert.equal(violation, undefined);
  const reached = new Map(coverage);
  for (const state of ["times in the status restored", "advised take-overs of mirrors", "unknown points aged out"])
    assert.ok(reached.get(`state ${state}`), `the seed no longer reaches "${state}"; choose another`);
});

test("Simulator: an upgrade from the previous level under load passes all checks, and replays identically", async () => {
  const overrides = {
    upgradesFrom: currentLevel - 1,
    durationMs: 10_000,
    nodes: 3,
    remotes: false,
    others: ["versioner"],
  } as const;
  const [first, replay] = [await runSeed(13, overrides), await runSeed(13, overrides, { keepsTrace: true })];

  assert.equal(first.violation, undefined);
  assert.deepEqual([replay.traceHash, replay.steps], [first.traceHash, first.steps]);
  const reached = new Map(first.coverage);
  for (const state of ["levels raised under load", "deposits acknowledged", "S3 version listings compared"])
    assert.ok(reached.get(`state ${state}`), `the seed no longer reaches "${state}"; choose another`);
});
