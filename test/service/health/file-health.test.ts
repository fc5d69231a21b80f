import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, type NodeId, newBlobId, parseBlobId, writeSequence } from "../../../node/base/ids.ts";
import type { Holder } from "../../../node/catalog/model/types.ts";
import { healthOf } from "../../../node/service/file-health/file-health.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";

test("Placement: a replica's verification time comes from its holder's scrub, and a missing replica has none", async () => {
  const cluster = await InProcessCluster.start({ nodes: 3 });
  const { replication, service } = cluster.node(0);
  assert.equal(replication.epoch, logIndex(1));
  const status = (await service.clusterStatus()).nodes[1]?.status ?? assert.fail();
  const low = parseBlobId("00000000-0000-4000-8000-000000000000") ?? assert.fail();
  const scrub = { roundStartedAt: 2000, cursor: low, previousRoundStartedAt: 1000 };
  const of = () => ({ status: { ...status, scrub }, lastSeenWallMs: 0, alive: true });
  const present = (node: string): Holder => ({
    node: node as NodeId,
    state: "present",
    writeSequence: writeSequence(1),
    yielding: false,
  });
  const missing: Holder = { node: "n3" as NodeId, state: "missing", lane: "repair", damaged: false };
  const verified = (blobId: typeof low, createdAt = 0) => {
    const blob = { blobId, sizeBytes: 1, sha256: "0".repeat(64) as never };
    const { placement } = healthOf(
      { replication, gossip: { of, refreshLocal: () => undefined, isSilent: () => false } },
      { holders: [present("n2"), missing], blob, createdAt, replicas: 2 as never },
    );
    return placement.map(({ verifiedAt }) => verifiedAt);
  };
  assert.deepEqual(verified(low), [2000, undefined], "the current scrub pass has read the blob");
  assert.deepEqual(verified(newBlobId()), [1000, undefined], "only the previous pass has read the blob");
  assert.deepEqual(verified(low, 2001), [undefined, undefined], "the file was created after the pass started");
});
