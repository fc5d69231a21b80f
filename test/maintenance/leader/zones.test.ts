import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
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
import { rankCandidates } from "../../../node/maintenance/replica-ranking.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";
import { unreachable } from "../../support/in-process-peers.ts";
import { nodeStatus } from "../../support/node-status.ts";

const zones = ["a", "a", "b", "b"];
const cluster = await InProcessCluster.start({ nodes: 4, zones });
afterEach(() => {
  cluster.onCall = () => undefined;
});

function zonesOf({ holders }: FileRecord): string {
  const has = (zone: string) => holders.some(({ node }) => zones[cluster.ids.indexOf(node)] === zone);
  return ["a", "b"].filter(has).join();
}

test("Zones: raising the replica count adds a replica in another zone, whichever node coordinated the deposit", async () => {
  for (let file = 0; file < 40; file++) {
    await cluster.deposit(file % 4, `raised/${file}`, someBytes(100), { replicas: 1 });
    assert.equal(zonesOf(await cluster.setReplicas(`raised/${file}`, 2)), "a,b", `file ${file}`);
  }
});

for (const sizeBytes of [500, 300_000])
  test(`Zones: if a node in another zone fails to take a copy of ${sizeBytes} bytes, the next node in that zone gets it`, async () => {
    for (const fails of ["n3", "n4"] as NodeId[]) {
      cluster.onCall = ({ to }) => {
        if (to === fails) throw unreachable(to);
      };
      for (let file = 0; file < 6; file++) {
        const { record } = await cluster.deposit(0, `${fails}/${file}`, someBytes(sizeBytes), { replicas: 2 });
        assert.equal(zonesOf(record), "a,b", `file ${file} without ${fails}`);
        const third = await cluster.deposit(0, `${fails}/${file}/3`, someBytes(sizeBytes), { replicas: 3 });
        assert.equal(zonesOf(third.record), "a,b");
      }
    }
  });

test("Zones: a replica that is being pulled counts for its zone, so the next one goes to another zone", () => {
  const members = ["a", "b", "b", "c", "c"].map((zone, at) => {
    return {
      id: `n${at + 1}`,
      zone,
      machine: `m${at}`,
      state: "member",
      away: false,
      role: "voter",
      membershipEpoch: logIndex(1),
    };
  }) as unknown as readonly MemberRecord[];
  for (let file = 0; file < 100; file++) {
    const record = {
      clientId: newClientId(),
      name: parseFileName("f"),
      blob: { blobId: newBlobId(), sizeBytes: 1, sha256: "ab".repeat(32) as Sha256 },
      replicas: 3 as ReplicaCount,
      holders: [
        { node: "n1", state: "present" },
        { node: "n2", state: "missing", lane: "repair" },
      ],
    } as unknown as FileRecord;
    const gossipOf = (node: NodeId) => ({
      status: nodeStatus(node, { freeBytes: 1e12 }),
      lastSeenWallMs: 0,
      alive: true,
    });
    const known = { gossipOf, totals: { nodes: new Map() }, limits: { minFreeBytes: 1000 } };
    const { fit } = rankCandidates(record, members, known as unknown as Parameters<typeof rankCandidates>[2]);
    assert.equal(fit[0], "n2");
    assert.ok(["n4", "n5"].includes(fit[1] ?? ""));
  }
});
