import assert from "node:assert/strict";
import { test } from "node:test";
import { sealedBlockBytes } from "../../node/remote/format/blocks.ts";
import { InProcessCluster, someBytes } from "../support/in-process-cluster.ts";
import { testKey } from "../support/test-keys.ts";

test("Encrypted read: a range asks its holder only for the blocks that contain it, through any node", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 2 }, t);
  const bytes = someBytes(40 * 65_536);
  await cluster.deposit(0, "large", bytes, { encryption: { kind: "s3", key: testKey }, replicas: 1 });
  const reads = cluster.nodes.map(({ holder }) => t.mock.method(holder, "read").mock);
  for (const [start, end, firstBlock, endBlock] of [
    [0, 1, 0, 1],
    [20 * 65_536, 21 * 65_536, 20, 21],
    [20 * 65_536 - 1, 20 * 65_536 + 1, 19, 21],
    [bytes.length - 1, bytes.length, 39, 40],
  ] as const)
    for (const at of [0, 1]) {
      for (const read of reads) read.resetCalls();
      assert.ok((await cluster.retrieve(at, "large", { start, end })).equals(bytes.subarray(start, end)));
      assert.deepEqual(
        reads.flatMap(({ calls }) => calls.map(({ arguments: [, range] }) => ({ start: range.start, end: range.end }))),
        [{ start: firstBlock * sealedBlockBytes, end: endBlock * sealedBlockBytes }],
      );
    }
});
