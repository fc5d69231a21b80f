import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { brotliDecompressSync } from "node:zlib";
import { DepositoError } from "../../node/base/errors.ts";
import { Jobs } from "../../node/base/flow/job.ts";
import { type CommandId, logIndex, type NodeId, term } from "../../node/base/ids.ts";
import { silentLogger } from "../../node/base/telemetry/logger.ts";
import type { Command } from "../../node/catalog/commands/command-types.ts";
import { currentLevel, oldestServedLevel } from "../../node/catalog/model/level.ts";
import { readBucketTotals } from "../../node/catalog/tables/bucket-totals.ts";
import { readLevel, readMembers } from "../../node/catalog/tables/read-rows.ts";
import { isMigrated } from "../../node/catalog/versions/legacy-versions.ts";
import { Conversion, type ConversionOptions } from "../../node/migrations/conversion.ts";
import { ann, deposit, founding, nodes, onlyOne, TestCatalog } from "../catalog/support/fixture.ts";
import { allFiles, checkCatalog } from "../catalog/support/invariant-checker.ts";
import { walkMembers } from "../catalog/support/random-commands.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { nodeStatus } from "../support/node-status.ts";

/** Node n1 of a cluster. It leads, and all other members are connected and have this release, unless `state` is changed. */
function start(catalog: TestCatalog) {
  const clock = new ManualClock();
  const state = {
    leader: "n1",
    /** The levels of the members with another release; null for an absent one. */
    levels: {} as Record<string, number | null>,
    progressOfLeader: undefined as string | undefined,
    backup: { save: () => true, skipIfNoRoom: () => false, failure: undefined as string | undefined },
    /** Whether the first attempt of each command takes effect, but its outcome is lost. */
    losesOutcomes: false,
  };
  const [commands, reasons, successors]: [Command[], string[], string[]] = [[], [], []];
  const cluster = {
    catalog: { get: (key) => catalog.get(key), range: async (range) => catalog.range(range).slice(0, range.limit) },
    members: () => readMembers(catalog),
    totals: () => catalog.meta.totals,
    barrier: async () => undefined,
    raft: () => ({ role: state.leader === "n1" ? "leader" : "follower", leader: state.leader }),
    configuration: () => ({ voters: nodes(3), learners: [], outgoing: [], learnersNext: [] }),
    transferLeadership: (to) => void successors.push(to),
    readiness: () => ({ ready: true, reasons: [] }),
    async propose(command) {
      const isNew = !commands.some((earlier) => isDeepStrictEqual(earlier, command));
      commands.push(command);
      const outcome = onlyOne(
        catalog.applyEntries([catalog.entry(command, randomUUID() as CommandId)]).results,
      ).outcome;
      if (state.losesOutcomes && isNew) throw new DepositoError("no-quorum", "another node leads");
      return outcome;
    },
  } satisfies Omit<ConversionOptions["cluster"], "raft"> & { raft: unknown };
  const gossipOf = (node: NodeId) => {
    const { [node]: level = currentLevel } = state.levels;
    if (level === null) return undefined;
    const status = nodeStatus(node, { build: { version: "1.0.0", level }, conversion: state.progressOfLeader });
    return { status, lastSeenWallMs: 0, alive: true };
  };
  const conversion = new Conversion({
    cluster: cluster as unknown as ConversionOptions["cluster"],
    gossipOf,
    levelBackup: state.backup,
    defaultReplicas: 3,
    limits: { minFreeBytes: 0 },
    clock,
    jobs: new Jobs({ clock, logger: silentLogger, onFatal: assert.ifError }),
    logger: silentLogger,
  });
  let converted: Promise<void> | undefined;
  /** Runs for up to that many seconds, and returns whether the node may serve. */
  async function run(seconds = 1000): Promise<boolean> {
    converted ??= conversion.run((reason) => reasons.push(reason.replace(/^.*?: /, "")));
    const isOver = converted.then(() => true);
    for (let second = 0; second < seconds; second++) {
      if (await Promise.race([isOver, setImmediate(false)])) return true;
      clock.advance(1000);
    }
    return false;
  }
  return { state, commands, reasons, successors, run };
}

const atLevel = (level: number) => new TestCatalog({ ...founding(nodes(3)), level });

/** The catalogs that the release of this level made from random logs; see `catalog/released-log.test.ts`. */
function releasedCatalogs(level: number, count: number): readonly TestCatalog[] {
  const file = readFileSync(new URL(`../catalog/released-log/level-${level}.br`, import.meta.url));
  const logs: readonly { foundedAt?: number; entries: string[] }[] = JSON.parse(brotliDecompressSync(file).toString());
  return logs.slice(-count).map(({ foundedAt = level, entries }) => {
    const catalog = new TestCatalog({ ...founding(walkMembers), level: foundedAt }, []);
    catalog.applyEntries(
      entries.map((text, at) => ({
        index: logIndex(at + 2),
        term: term(1),
        kind: text[0] === "+" ? "command" : "configuration",
        data: Buffer.from(text.slice(1), "latin1"),
      })),
    );
    return catalog;
  });
}

for (const level of [2, 3, 4, 5, 6, 7, 8, 9])
  test(`Conversion: a catalog of level ${level} keeps its files, although the leader changes after each command`, async () => {
    for (const catalog of releasedCatalogs(level, level === 3 ? 20 : 3)) {
      const blobs = () => allFiles(catalog).map(({ name, blob }) => [name, blob]);
      const before = blobs();
      const { state, run } = start(catalog);
      state.losesOutcomes = true;

      assert.equal(await run(), true);

      assert.equal(readLevel(catalog), currentLevel);
      assert.deepEqual(blobs(), before);
      assert.ok(allFiles(catalog).every(isMigrated));
      checkCatalog(catalog, true);
    }
  });

test("Conversion: it shows its progress, and the next leader counts only the remaining files", async () => {
  const catalog = atLevel(5);
  for (let at = 1; at <= 600; at++) catalog.deposited(deposit("xx", at, nodes(3), { name: `old/${at}` }));
  const { state, commands, reasons, run } = start(catalog);
  state.losesOutcomes = true;

  await run();

  const pages = commands.flatMap((command) => (command.type === "count-files" ? command.files.length : []));
  assert.deepEqual(pages, [256, 256, 88, 0]);
  assert.equal(readBucketTotals(catalog, ann, "old/").current.files, 600);
  assert.ok(reasons.includes("512 of 600 files are counted"), reasons.join());
});

test("Conversion: it waits for a connected node of an older release, but not for an absent one", async () => {
  const catalog = atLevel(9);
  const { state, reasons, run } = start(catalog);
  state.levels = { n3: 9 };
  assert.equal(await run(3), false);
  assert.deepEqual(
    [readLevel(catalog), reasons.at(-1)],
    [9, "waiting until the older release stops on n3; then only a backup leads back"],
  );

  state.levels = { n3: null };
  assert.equal(await run(), true);
});

test("Conversion: a leader that must wait hands over to an older node, whose jobs still run", async () => {
  const { state, successors, run } = start(atLevel(9));
  state.levels = { n3: 9 };
  await run(3);
  assert.deepEqual(successors, ["n3"]);
});

test("Conversion: a follower names a leader of the last release, which does not convert at once", async () => {
  const { state, reasons, run } = start(atLevel(9));
  Object.assign(state, { leader: "n2", levels: { n2: oldestServedLevel, n3: oldestServedLevel } });
  await run(3);
  assert.equal(reasons.at(-1), "waiting until the older release stops on n2; then only a backup leads back");
});

test("Conversion: the level stays at what a connected node of the last release supports", async () => {
  const catalog = atLevel(9);
  const { state, run } = start(catalog);
  state.levels = { n2: oldestServedLevel };
  await run();
  assert.equal(readLevel(catalog), oldestServedLevel);
});

test("Conversion: the level stays until the backup is saved, unless the disk has no room for it", async () => {
  const catalog = atLevel(9);
  const { state, reasons, run } = start(catalog);
  state.backup.save = () => false;
  assert.equal(await run(3), false);
  assert.deepEqual([readLevel(catalog), reasons.at(-1)], [9, "saving a backup"]);

  state.backup.failure = "EDQUOT";
  assert.equal(await run(3), false);
  assert.deepEqual([readLevel(catalog), reasons.at(-1)], [9, "cannot save a backup: EDQUOT"]);

  state.backup.skipIfNoRoom = () => true;
  assert.equal(await run(), true);
});

test("Conversion: a follower proposes nothing, and shows the leader's progress", async () => {
  const { state, commands, reasons, run } = start(atLevel(5));
  Object.assign(state, { leader: "n2", progressOfLeader: "1 of 2 files are counted" });
  assert.equal(await run(3), false);
  assert.deepEqual([commands, reasons.at(-1)], [[], "1 of 2 files are counted"]);
});
