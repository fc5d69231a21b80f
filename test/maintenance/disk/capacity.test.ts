import assert from "node:assert/strict";
import { test } from "node:test";
import {
  logIndex,
  type NodeId,
  newBlobId,
  newClientId,
  type ReplicaCount,
  type Sha256,
} from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { FileRecord, MemberRecord } from "../../../node/catalog/model/types.ts";
import { noNodeTotals } from "../../../node/catalog/tables/totals.ts";
import { SpaceBudget } from "../../../node/maintenance/disk/space-budget.ts";
import { rankCandidates } from "../../../node/maintenance/replica-ranking.ts";
import type { ServiceOptions } from "../../../node/service/options.ts";
import { chooseNodes } from "../../../node/service/placement/choose-nodes.ts";
import { InProcessCluster, minFreeBytes, someBytes } from "../../support/in-process-cluster.ts";
import { nodeStatus } from "../../support/node-status.ts";
import { neverLate } from "../../support/peer-delays.ts";

const [n1, n2] = ["n1", "n2"] as NodeId[] as [NodeId, NodeId];
const limits = { minFreeBytes: 1000 };
const member = {
  id: n2,
  membershipEpoch: logIndex(1),
  zone: "a",
  machine: "m",
  role: "voter",
  state: "member",
  away: false,
};
const members = [member] as unknown as readonly MemberRecord[];

interface Case {
  readonly sizeBytes: number;
  readonly freeBytes: number;
  /** Size of the replicas that the node has yet to pull. */
  readonly missingBytes?: number;
}

/** Whether n2 has space for a file, according to its own disk, a deposit's coordinator, and the leader's repair. */
function verdicts({ sizeBytes, freeBytes, missingBytes = 0 }: Case): readonly boolean[] {
  const gossipOf = () => ({ status: nodeStatus(n2, { freeBytes }), lastSeenWallMs: 0, alive: true });
  const totals = { nodes: new Map([[n2, { ...noNodeTotals, missingBytes }]]) };
  const budget = new SpaceBudget({
    replicaBytes: () => ({ usedBytes: 0, missingBytes: 0 }),
    freeBytes: () => freeBytes - missingBytes,
    ...limits,
  });
  const takes = () => {
    try {
      budget.reserve(sizeBytes).release();
      return true;
    } catch {
      return false;
    }
  };
  const replication = { members: () => members, totals: () => totals };
  const options = {
    delays: neverLate(),
    self: n1,
    replication,
    gossip: { of: gossipOf },
    limits,
    freeBytes: () => 0,
  };
  const blob = { blobId: newBlobId(), sizeBytes, sha256: "ab".repeat(32) as Sha256 };
  const chosen = chooseNodes(options as unknown as ServiceOptions, blob.blobId, sizeBytes, () => missingBytes);
  const record = { clientId: newClientId(), name: parseFileName("f"), blob, replicas: 1 as ReplicaCount, holders: [] };
  const known = { gossipOf, limits, totals } as unknown as Parameters<typeof rankCandidates>[2];
  const { fit } = rankCandidates(record as unknown as FileRecord, members, known);
  return [takes(), chosen.candidates.includes(n2), fit.includes(n2)];
}

test("Capacity: the disk, the coordinator and the leader agree on whether a node can take a replica", () => {
  const cases: readonly (readonly [Case, boolean])[] = [
    [{ sizeBytes: 50, freeBytes: 1050 }, true],
    [{ sizeBytes: 51, freeBytes: 1050 }, false],
    [{ sizeBytes: 500, freeBytes: 900 }, false],
    [{ sizeBytes: 0, freeBytes: 1001 }, true],
    [{ sizeBytes: 0, freeBytes: 1000 }, false],
    [{ sizeBytes: 50, freeBytes: 1100, missingBytes: 50 }, true],
    [{ sizeBytes: 50, freeBytes: 1100, missingBytes: 51 }, false],
  ];
  for (const [testCase, expected] of cases)
    assert.deepEqual(verdicts(testCase), [expected, expected, expected], JSON.stringify(testCase));
});

test("Capacity: if two deposits do not both fit on a peer, the second is refused while the first is still in flight", async () => {
  const cluster = await InProcessCluster.start({ nodes: 2 });
  cluster.freeBytes.set(cluster.node(1).id, minFreeBytes + 1_000_000);
  const bytes = someBytes(600_000);
  const [started, mayFinish] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  async function* slowly() {
    yield bytes.subarray(0, 100_000);
    started.resolve();
    await mayFinish.promise;
    yield bytes.subarray(100_000);
  }
  const first = cluster.deposit(0, "first", bytes, { replicas: 2, body: slowly() });
  await started.promise;
  const second = cluster.deposit(0, "second", bytes, { replicas: 2 });
  await assert.rejects(second, { code: "not-enough-space" });
  mayFinish.resolve();
  assert.equal((await first).outcome, "created");
});
