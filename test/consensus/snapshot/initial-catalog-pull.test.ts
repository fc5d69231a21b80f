import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoError, hasCode } from "../../../node/base/errors.ts";
import { logIndex, type NodeId, term } from "../../../node/base/ids.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { applyEntries, foundingWrites, readMeta } from "../../../node/catalog/apply/apply.ts";
import { commandWindowEntries } from "../../../node/catalog/model/limits.ts";
import { InitialCatalogPull } from "../../../node/consensus/snapshot/initial-catalog-pull.ts";
import { SnapshotServer } from "../../../node/consensus/snapshot/snapshot-server.ts";
import type { Entry } from "../../../node/raft/types.ts";
import { lastCommittedCommand } from "../../../node/startup/open-stores.ts";
import type { CatalogStore } from "../../../node/storage/types.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { MapCatalog } from "../../support/map-catalog.ts";
import { recordingLogger } from "../../support/recording-logger.ts";
import { commandEntries, commandEntry, foundingOf, member } from "../support/node-disk.ts";

const [n2, n3] = ["n2", "n3"] as [NodeId, NodeId];

/** Starts a pull on a node without a catalog. Each peer fails with its error in `responses`. */
function startPull(responses: Map<NodeId, DepositoError>, atLeast = 5) {
  const clock = new ManualClock();
  const { logger, messages } = recordingLogger(atLeast === 0 ? "info" : "error");
  const requested: NodeId[] = [];
  const stop = new AbortController();
  const first = new InitialCatalogPull({
    self: member("n1"),
    peers: {
      snapshotChunk: (from) => {
        requested.push(from);
        return Promise.reject(responses.get(from) ?? new Error("not asked"));
      },
    },
    sources: () => [...responses.keys()],
    createInstaller: () => Promise.reject(new Error("nothing to write")),
    minIndex: () => logIndex(atLeast),
    clock,
    logger,
    signal: stop.signal,
  });
  const pulled = first.pull();
  pulled.catch(() => undefined);
  const ended = async () => {
    stop.abort(new Error("enough"));
    await assert.rejects(pulled, /enough/);
  };
  return { clock, said: messages, requested, first, ended };
}

const turn = () => new Promise((resolve) => setImmediate(resolve));

test("Initial catalog pull: the node waits while a peer may still have a catalog, and reports the peers' errors", async () => {
  const none = new DepositoError("no-catalog", "node n2 has none itself");
  const { first, said, clock, ended } = startPull(
    new Map([
      [n2, none],
      [n3, new DepositoError("peer-unreachable", "node n3 does not answer")],
    ]),
  );
  await turn();
  assert.deepEqual(first.reasons, [
    "this node has no usable catalog and is waiting for one from a peer",
    "node n2 has none itself",
  ]);
  clock.advance(5000);
  await turn();
  assert.deepEqual(first.reasons.slice(1), ["node n2 has none itself", "node n3 does not answer"]);
  assert.deepEqual(said, []);
  await ended();
});

test("Initial catalog pull: if no peer has a catalog, the node reports that and what to do", async () => {
  const responses = new Map([n2, n3].map((id) => [id, new DepositoError("no-catalog", `node ${id} has none itself`)]));
  const { first, said, requested, clock, ended } = startPull(responses);
  await turn();
  assert.deepEqual(said, []);
  clock.advance(5000);
  await turn();
  assert.match(said.join("\n"), /^no node of the cluster has a usable catalog\. .*docs\/how-to\/recovery\.md$/);
  assert.deepEqual(first.reasons.slice(1), ["node n2 has none itself", "node n3 has none itself"]);
  for (let round = 0; round < 10; round += 1) {
    clock.advance(5000);
    await turn();
  }
  assert.equal(said.length, 1, "logged once a minute, although the retries continue");
  assert.ok(requested.length > 5);
  responses.set(n3, new DepositoError("peer-unreachable", "node n3 does not answer"));
  for (let round = 0; round < 4; round += 1) {
    clock.advance(5000);
    await turn();
  }
  assert.match(first.reasons[0] ?? "", /is waiting for one from a peer/);
  await ended();
});

test("Initial catalog pull: a node removed before its first catalog asks to be added; one that had a catalog keeps waiting", async () => {
  const nonMember = new DepositoError("not-a-member", "this incarnation of node n1 is not a member");
  const responses = new Map([
    [n2, nonMember],
    [n3, new DepositoError("peer-unreachable", "node n3 does not answer")],
  ]);
  const blank = startPull(responses, 0);
  await turn();
  assert.match(blank.first.reasons[0] ?? "", /^not in the cluster any more: add this node with deposito node add n1 /);
  assert.ok(blank.said.some((line) => line.includes("add this node with deposito node add")));
  await blank.ended();
  const previousMember = startPull(responses, 5);
  await turn();
  assert.match(
    previousMember.first.reasons[0] ?? "",
    /is waiting for one from a peer/,
    "a node that has taken part cannot simply be added again",
  );
  await previousMember.ended();
});

test("Initial catalog pull: a node without peers reports that there is no usable catalog", async () => {
  const { first, said, ended } = startPull(new Map());
  assert.match(first.reasons[0] ?? "", /no node of the cluster has a usable catalog/);
  assert.equal(said.length, 1);
  await ended();
});

const pullWith = async (...args: Parameters<typeof pullOf>) => (await pullOf(...args)).pull();

/** A pull of the catalog of a cluster that has applied `applied`, for a node whose log holds `logged`, all committed. */
async function pullOf(
  logged: readonly Entry[],
  applied: readonly Entry[],
  { signal } = new AbortController(),
  clock = new ManualClock(),
): Promise<InitialCatalogPull> {
  const founding = foundingOf("n1", "n2");
  const [self] = founding.members;
  assert.ok(self);
  const catalog = new MapCatalog();
  catalog.write(foundingWrites(founding).writes);
  catalog.write(applyEntries(catalog, readMeta(catalog), applied).writes);
  const source = new SnapshotServer({
    store: () => ({ snapshot: async () => catalog.snapshot() }) as Partial<CatalogStore> as CatalogStore,
    term: () => term(1),
    clock,
    random: systemRandom,
    limits: { chunkBytes: 1 << 20, pageRows: 100 },
    onChunk: () => undefined,
  });
  const recovered = { base: { index: logIndex(1), term: term(1) }, commitIndex: logIndex(logged.length + 1) };
  return new InitialCatalogPull({
    self,
    peers: { snapshotChunk: (_from, at) => source.chunk(self.id, at) },
    sources: () => [n2],
    createInstaller: () => Promise.reject(new Error("the install started")),
    minIndex: () => logIndex(1),
    lastCommand: await lastCommittedCommand({ recovered, read: async () => logged }, commandWindowEntries),
    clock,
    logger: silentLogger,
    signal,
  });
}

test("Initial catalog pull: a catalog that lacks the last command in this node's log is refused", async () => {
  const entries = commandEntries(2, 9);
  const last = commandEntry(10);
  await assert.rejects(pullWith([...entries, last], [...entries, commandEntry(10)]), (error) =>
    hasCode(error, "data-directory-foreign"),
  );
  await assert.rejects(pullWith([...entries, last], [...entries, last, commandEntry(11)]), /the install started/);
});

test("Initial catalog pull: a source that only lags behind is not treated as data loss, and is retried", async () => {
  const entries = commandEntries(2, 9);
  const stop = new AbortController();
  const pulled = pullWith([...entries, commandEntry(10)], entries, stop);
  pulled.catch(() => undefined);
  for (let ticks = 0; ticks < 20; ticks += 1) await turn();
  stop.abort(new Error("enough"));
  await assert.rejects(pulled, /enough/);
});

test("Initial catalog pull: a command that is in the log twice counts at the index where it was decided", async () => {
  const entries = commandEntries(2, 9);
  const last = { ...(entries[7] as Entry), index: logIndex(10) };
  await assert.rejects(pullWith([...entries, last], [...entries, last]), /the install started/);
});

test("Initial catalog pull: a restore is advised once every source has stayed behind this node's log", async () => {
  const clock = new ManualClock();
  const stop = new AbortController();
  const entries = commandEntries(2, 9);
  const first = await pullOf([...entries, commandEntry(10)], entries, stop, clock);
  const ended = assert.rejects(first.pull(), /enough/);
  const seen: string[] = [];
  for (let round = 0; round < 5; round += 1) {
    for (let ticks = 0; ticks < 20; ticks += 1) await turn();
    seen.push(first.reasons.join("; "));
    clock.advance(5000);
  }
  stop.abort(new Error("enough"));
  await ended;
  assert.match(seen[0] ?? "", /waiting for one from a peer; the catalog of n2 is at index 9/);
  assert.match(seen[4] ?? "", /Restore the cluster/);
});
