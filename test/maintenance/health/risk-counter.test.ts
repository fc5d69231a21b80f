import assert from "node:assert/strict";
import { test } from "node:test";
import { unthrottled } from "../../../node/base/flow/background-throttle.ts";
import { logIndex, type NodeId } from "../../../node/base/ids.ts";
import { allPartsPrefix } from "../../../node/catalog/model/multipart-names.ts";
import type { CatalogReader } from "../../../node/catalog/model/types.ts";
import { noFilesAtRisk, RiskCounter } from "../../../node/maintenance/health/risk-counter.ts";
import type { Counts } from "../../../node/storage/saved-counts.ts";
import type { CatalogSnapshot } from "../../../node/storage/types.ts";
import { FakeFiles } from "../../consensus/support/fake-files.ts";
import { foundingOf } from "../../consensus/support/node-disk.ts";
import { InProcessLog, InProcessReplication } from "../../support/in-process-log.ts";
import { testJobs } from "../../support/jobs.ts";
import { ManualClock } from "../../support/manual-clock.ts";

const all = ["n1", "n2", "n3", "n4"] as NodeId[];
const [n1, n2, n3, n4] = all as [NodeId, NodeId, NodeId, NodeId];

/** A cluster of four nodes, and the risk counter of n1. */
async function setUp() {
  const log = new InProcessLog(foundingOf(...all));
  const replication = new InProcessReplication(n1, log);
  const files = await FakeFiles.open({ id: n1, replicated: replication });
  let pages = 0;
  const snapshotCatalog = async (): Promise<CatalogSnapshot> => {
    const frozen = replication.catalog.snapshot();
    const range: CatalogReader["range"] = async (bounds) => {
      pages += 1;
      await meanwhile();
      return await frozen.range(bounds);
    };
    await meanwhile();
    return { ...frozen, range };
  };
  let meanwhile = async () => undefined as unknown;
  let readCounts = (): unknown => undefined;
  const create = (previous: Counts) =>
    new RiskCounter({
      counts: { previous, provide: (_kind, read) => (readCounts = read) },
      cluster: replication,
      snapshotCatalog,
      isSilent: () => false,
      remotes: () => [],
      keys: () => [],
      clock: new ManualClock(),
      throttle: unthrottled,
      jobs: testJobs(),
    });
  const survey = create({});
  return {
    create,
    saved: () => JSON.parse(JSON.stringify({ placements: readCounts() })) as Counts,
    log,
    files,
    replication,
    survey,
    pages: () => pages,
    /** Sets an action that runs before each read of the catalog. */
    meanwhile: (act: () => Promise<unknown>) => {
      meanwhile = act;
    },
    note: async (node: NodeId, away: boolean) => {
      await replication.propose({ type: "note-away", node, membershipEpoch: logIndex(1), away });
    },
    /** Reads the counter, waits for the scan that this may start, and reads it again. */
    counted: async () => {
      survey.read();
      for (let tick = 0; tick < 50; tick++) await new Promise((resolve) => setImmediate(resolve));
      return survey.read();
    },
  };
}

test("Risk: each file is counted once, across several pages", async () => {
  const { files, note, counted, pages } = await setUp();
  for (let file = 0; file < 400; file++) await files.deposit(`f${file}`, file % 2 === 0 ? [n1, n2] : [n2, n3], 2);
  await note(n2, true);
  await note(n3, true);
  assert.deepEqual(await counted(), { short: 400, colocated: 0, atRisk: 200, unreadable: 200, lost: 0, isExact: true });
  assert.equal(pages(), 3);
});

test("Risk: a file whose holders are all reachable is not counted, and one that was already short is counted once", async () => {
  const { files, note, counted } = await setUp();
  await files.deposit("short before", [n1, n2], 3);
  await files.deposit("whole", [n1, n3], 2);
  await files.deposit("single", [n2], 1);
  await note(n2, true);
  assert.deepEqual(await counted(), { short: 2, colocated: 0, atRisk: 1, unreadable: 1, lost: 0, isExact: true });
});

test("Risk: changes after the scan show at once, without reading any file", async () => {
  const { files, replication, note, counted, survey, pages } = await setUp();
  await files.deposit("f", [n2], 2);
  await files.deposit("g", [n1, n2, n3], 3);
  await note(n2, true);
  assert.deepEqual(await counted(), { short: 2, colocated: 0, atRisk: 0, unreadable: 1, lost: 0, isExact: true });
  const { clientId, name } = files.record("f");
  const preconditions = { ifMatch: undefined, ifNoneMatch: undefined };
  await replication.propose({ type: "remove", clientId, name, preconditions, at: 1 });
  await files.deposit("h", [n1, n2], 2);
  assert.deepEqual(survey.read(), { short: 2, colocated: 0, atRisk: 1, unreadable: 0, lost: 0, isExact: true });
  await note(n2, false);
  await note(n3, true);
  assert.deepEqual(survey.read(), { short: 1, colocated: 0, atRisk: 0, unreadable: 0, lost: 0, isExact: true });
  assert.equal(pages(), 1);
});

test("Risk: saved counts spare the next start its scan, unless the catalog has changed since", async () => {
  const { files, note, counted, pages, create, saved } = await setUp();
  await files.deposit("f", [n2], 2);
  await files.deposit("g", [n1, n2, n3], 3);
  await note(n2, true);
  assert.deepEqual(saved(), {}, "nothing is counted yet");
  const before = await counted();
  const counts = saved();
  const { groups = [] } = counts.placements ?? {};
  assert.deepEqual(
    groups[0],
    { kind: "current", replicas: 2, nodes: [n2], files: 1, bytes: files.record("f").blob.sizeBytes },
    "no name",
  );
  const next = create(counts);
  assert.deepEqual(next.read(), before);
  await files.deposit("h", [n1, n2], 2);
  assert.deepEqual(next.read(), { short: 3, colocated: 0, atRisk: 1, unreadable: 1, lost: 0, isExact: true });
  assert.equal(pages(), 1);
  assert.equal(create(counts).read().isExact, false);
});

test("Risk: the number of folder markers is saved, and counts that lack it are not used", async () => {
  const { files, counted, create, saved } = await setUp();
  await files.deposit("f", [n2], 2);
  await counted();
  const placements = saved().placements ?? assert.fail("nothing was saved");
  assert.equal(placements.folderMarkers, 0);
  assert.equal(create({ placements: { ...placements, folderMarkers: 2 } }).folderMarkers(), 2);
  assert.equal(create({ placements: { ...placements, folderMarkers: undefined } }).uploads(), undefined);
});

test("Risk: a file that is created, replaced or deleted during the scan is counted at most once", async () => {
  const { files, replication, note, counted, meanwhile } = await setUp();
  for (let file = 0; file < 500; file++) await files.deposit(`f${file}`, [n1, n2], 2);
  await note(n2, true);
  let tick = 0;
  const remove = (file: string) => {
    const { clientId, name } = files.record(file);
    const preconditions = { ifMatch: undefined, ifNoneMatch: undefined };
    return replication.propose({ type: "remove", clientId, name, preconditions, at: 1 });
  };
  meanwhile(async () => {
    tick += 1;
    await remove(`f${tick * 100}`);
    await remove(`f${tick}`);
    await files.deposit(`f${tick}`, [n1, n3], 2);
    await files.deposit(`new ${tick}`, [n1, n2], 2);
  });
  const { short } = await counted();
  assert.deepEqual([tick, short], [4, 500 - tick]);
});

test("Risk: the counts drop to zero without a new scan once an absent node's replicas are rebuilt", async () => {
  const { files, log, replication, note, counted, survey, pages } = await setUp();
  await files.deposit("f", [n1, n2], 2);
  await note(n2, true);
  assert.equal((await counted()).short, 1);
  files.serveTasksOn({ id: n3, replicated: new InProcessReplication(n3, log) });
  const { clientId, name, blob } = files.record("f");
  await replication.propose({
    type: "reassign-replicas",
    files: [{ clientId, name, blobId: blob.blobId, ranking: [n3, n4] }],
  });
  for (let tick = 0; tick < 20; tick++) await new Promise((resolve) => setImmediate(resolve));
  assert.equal(files.holders("f"), "n1 n3");
  assert.deepEqual(survey.read(), { short: 0, colocated: 0, atRisk: 0, unreadable: 0, lost: 0, isExact: true });
  assert.equal(pages(), 1);
});

test("Risk: until the files are counted, nothing is claimed about replicas that may share a machine", async () => {
  const { files, replication, survey, counted } = await setUp();
  await files.deposit("f", [n1, n2], 2);
  await replication.propose({ type: "set-member", node: n4, membershipEpoch: logIndex(1), machine: "other" });
  assert.deepEqual([survey.read().isExact, survey.filesAtStake(() => "all")], [false, undefined]);
  assert.deepEqual(await counted(), { short: 1, colocated: 1, atRisk: 0, unreadable: 0, lost: 0, isExact: true });
});

test("Risk: a file is at stake where it has its only readable replica, or on each away node if it has none", async () => {
  const { files, survey, note, counted } = await setUp();
  await files.deposit("both up", [n1, n4], 2, 1);
  await files.deposit("one up", [n1, n2], 2, 10);
  await files.deposit("none up", [n2, n3], 2, 100);
  for (const node of [n2, n3]) await note(node, true);
  await counted();
  assert.deepEqual(Object.fromEntries(survey.filesAtStake(String) ?? []), {
    n1: { files: 1, bytes: 10 },
    n2: { files: 1, bytes: 100 },
    n3: { files: 1, bytes: 100 },
  });
});

test("Risk: the parts of an unfinished upload are no files at stake or at risk, but a stop can ask for them", async () => {
  const { files, survey, note, counted } = await setUp();
  await files.deposit(`${allPartsPrefix}1`, [n1], 1);
  await files.deposit(`${allPartsPrefix}2`, [n1, n2], 3);
  assert.deepEqual(await counted(), { ...noFilesAtRisk, isExact: true });
  assert.equal(survey.filesAtStake(String)?.size, 0);
  assert.deepEqual(await survey.assumingDown(new Set([n1])), noFilesAtRisk);
  assert.equal((await survey.assumingDown(new Set([n1]), { withUploads: true })).unreadable, 1);
  await note(n1, true);
  assert.deepEqual(await counted(), { ...noFilesAtRisk, isExact: true });
});
