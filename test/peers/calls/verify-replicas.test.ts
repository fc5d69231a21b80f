import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import type { BlobInfo } from "../../../node/catalog/model/types.ts";
import { maxBlobsPerRead } from "../../../node/peers/types.ts";
import { blobInfoOf } from "../support/nodes.ts";
import { alwaysRespond, bytesOf, failsWith, neverAborted, pair, startFakePeer } from "../support/pair.ts";

const blobs = ["one", "two", "three"].map((text) => blobInfoOf(bytesOf(text)));

test("verify: the peer gets the replicas to check, and its results come back in the same order", async () => {
  const requested: BlobInfo[] = [];
  const { coordinator, holder } = await pair({
    prove: async (infos) => {
      requested.push(...infos);
      return infos.map((_, at) => at !== 1);
    },
  });
  assert.deepEqual(await coordinator.client().verify(holder.id, blobs, neverAborted), [true, false, true]);
  assert.deepEqual(requested, blobs);
});

test("verify: the holder stops reading when the caller aborts", async () => {
  const started = Promise.withResolvers<void>();
  const stopped = Promise.withResolvers<void>();
  const { coordinator, holder } = await pair({
    prove: async (_, signal) => {
      started.resolve();
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      stopped.resolve();
      throw signal.reason;
    },
  });
  const caller = new AbortController();
  const verification = coordinator.client().verify(holder.id, blobs, caller.signal);
  const failed = assert.rejects(verification, failsWith("no-quorum"));
  await started.promise;
  caller.abort(new DepositoError("no-quorum", "this node is stopping"));
  await Promise.all([failed, stopped.promise]);
  assert.deepEqual(holder.fatal, []);
});

test("verify: a request with too many replicas, and a response with too few results, are rejected", async () => {
  const { cluster, coordinator, holder } = await pair();
  const many = Array.from({ length: maxBlobsPerRead + 1 }, () => blobs[0] as BlobInfo);
  await assert.rejects(coordinator.client().verify(holder.id, many, neverAborted), DepositoError);
  await startFakePeer(cluster, holder.id, alwaysRespond([true, true]));
  await assert.rejects(coordinator.client().verify(holder.id, blobs, neverAborted), failsWith("peer-refused"));
});
