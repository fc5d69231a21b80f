import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, type NodeId, term } from "../../../node/base/ids.ts";
import {
  appliedByOthers,
  type LogDemand,
  LogRetention,
  type LogRetentionOptions,
  logDemandsOf,
} from "../../../node/consensus/log/log-retention.ts";
import type { Gossip } from "../../../node/consensus/types.ts";
import { idleFollower, nodeStatus } from "../../support/node-status.ts";

const at = (index: number) => ({ index: logIndex(index), term: term(1) });

/** A retention whose log has `last` entries of 100 bytes. The catalog has 4,000 bytes. */
function retention(last: number, options: Partial<LogRetentionOptions> = {}) {
  const needs: LogDemand[] = [];
  const disk = { catalogBytes: 4000, freeBytes: 1 << 30 };
  const log = {
    last,
    indexBeforeLast: (sizeBytes: number) => logIndex(Math.max(0, log.last - Math.ceil(sizeBytes / 100))),
    positionAt: at,
  };
  const kept = new LogRetention({
    log,
    demands: () => needs,
    diskUsage: async () => disk,
    keepEntries: 10,
    keepBytes: 1 << 20,
    activePeerBytes: 1 << 30,
    activePeerCatalogRatio: 4,
    awayPeerCatalogRatio: 0.5,
    ...options,
  });
  return { disk, needs, kept, log };
}

const active = (after: number): LogDemand => ({ after: logIndex(after), isActive: true });
const away = (after: number): LogDemand => ({ after: logIndex(after), isActive: false });

test("Log retention: the last entries are kept for slightly lagging followers", async () => {
  const { kept } = retention(100);
  assert.deepEqual(await kept.trimThrough(logIndex(100)), at(90));
  assert.equal(await kept.trimThrough(logIndex(100)), undefined, "nothing is trimmed twice");
});

test("Log retention: only entries that are durable in the catalog are trimmed, even if more are applied", async () => {
  const { kept } = retention(100);
  assert.deepEqual(await kept.trimThrough(logIndex(50)), at(40));
});

test("Log retention: exactly the entries that an active peer needs are kept", async () => {
  const { kept, needs } = retention(100);
  needs.push(active(70), active(30));
  assert.deepEqual(await kept.trimThrough(logIndex(100)), at(30));
  needs.pop();
  assert.deepEqual(await kept.trimThrough(logIndex(100)), at(70));
});

test("Log retention: for an active peer the log may grow to a multiple of the catalog, or to a fixed size if that is larger", async () => {
  const small = retention(400, { activePeerBytes: 10_000 });
  small.needs.push(active(0));
  assert.deepEqual(await small.kept.trimThrough(logIndex(400)), at(240), "16,000 bytes");
  const larger = retention(400, { activePeerBytes: 30_000 });
  larger.needs.push(active(0));
  assert.deepEqual(await larger.kept.trimThrough(logIndex(400)), at(100));
});

test("Log retention: for a peer that is away the log is kept up to a fraction of the catalog, which it could pull instead", async () => {
  const { kept, needs, disk, log } = retention(100);
  needs.push(away(0));
  assert.deepEqual(await kept.trimThrough(logIndex(100)), at(80));
  disk.catalogBytes = 1 << 20;
  log.last = 200;
  assert.equal(await kept.trimThrough(logIndex(200)), undefined);
});

test("Log retention: the log never uses more space than it leaves free", async () => {
  const { kept, needs, disk } = retention(100);
  needs.push(active(0));
  disk.freeBytes = 3000;
  assert.deepEqual(await kept.trimThrough(logIndex(100)), at(70));
  disk.freeBytes = 500;
  assert.deepEqual(await kept.trimThrough(logIndex(100)), at(95), "not even for slightly lagging followers");
});

test("Log retention: nothing is trimmed while the free space cannot be read", async () => {
  const { kept } = retention(100, { diskUsage: () => Promise.reject(new Error("EIO")) });
  assert.equal(await kept.trimThrough(logIndex(100)), undefined);
});

test("Log retention: a large backlog is trimmed in several passes", async () => {
  const { kept } = retention(100_000);
  assert.deepEqual(await kept.trimThrough(logIndex(100_000)), at(32_768));
  assert.deepEqual(await kept.trimThrough(logIndex(100_000)), at(65_536));
});

test("Log retention: of large entries, fewer are kept, unless a peer needs them", async () => {
  const { kept, needs } = retention(1000, { keepEntries: 8192, keepBytes: 2000 });
  needs.push(active(900));
  assert.deepEqual(await kept.trimThrough(logIndex(1000)), at(900));
  needs.pop();
  assert.deepEqual(await kept.trimThrough(logIndex(1000)), at(980));
});

test("Log retention: gossip shows what each peer needs, also when a snapshot is pulled from another node", () => {
  const [n2, n3, n4, n5, n6] = ["n2", "n3", "n4", "n5", "n6"] as [NodeId, NodeId, NodeId, NodeId, NodeId];
  const nowMs = 1_000_000;
  const gossipEntry = (node: NodeId, silentMs: number, serving = 0): ReturnType<Gossip["of"]> => ({
    status: nodeStatus(node, {
      applied: logIndex(7),
      consensus: { ...idleFollower, snapshots: { serving, installing: false } },
    }),
    lastSeenWallMs: nowMs - silentMs,
    alive: silentMs < 1000,
  });
  const gossip = new Map([
    [n2, gossipEntry(n2, 0)],
    [n3, gossipEntry(n3, 0, 1)],
    [n4, gossipEntry(n4, 59_000)],
    [n5, gossipEntry(n5, 61_000, 1)],
  ]);
  assert.deepEqual(
    logDemandsOf([n2, n3, n4, n5, n6], (node) => gossip.get(node), { wallMs: () => nowMs }),
    [active(7), active(0), active(7), away(7), away(0)],
  );
});

test("Applied by others: the index that a majority of voters has applied, counting only live peers", () => {
  const [n1, n2, n3, n4, n5] = ["n1", "n2", "n3", "n4", "n5"] as [NodeId, NodeId, NodeId, NodeId, NodeId];
  const applied = new Map([
    [n1, 90],
    [n2, 50],
    [n3, 70],
    [n4, 60],
  ]);
  const appliedAmong = (voters: readonly NodeId[]) =>
    appliedByOthers(n1, { voters, outgoing: [], learners: [], learnersNext: [] }, (node) => {
      const status = nodeStatus(node, { applied: logIndex(applied.get(node) ?? 99) });
      return { status, lastSeenWallMs: 0, alive: node !== n5 };
    });
  assert.equal(appliedAmong([n1, n2, n3]), 50);
  assert.equal(appliedAmong([n1, n2, n3, n4, n5]), 50);
  assert.equal(appliedAmong([n1, n2, n3, n4]), 50);
  assert.equal(appliedAmong([n2, n3, n4]), 60, "a learner");
  assert.equal(appliedAmong([n1, n2]), 0);
  assert.equal(appliedAmong([n1, n2, n5]), 0);
});
