import assert from "node:assert/strict";
import { test } from "node:test";
import { blobInfoOf } from "../support/nodes.ts";
import { bytesOf, failsWith, neverAborted, pair } from "../support/pair.ts";

const [one, other] = [Buffer.from(bytesOf("first ")), Buffer.from(bytesOf("second"))];
const parts = [blobInfoOf(one), blobInfoOf(other)] as const;
const whole = blobInfoOf(Buffer.concat([one, other]));

async function pairWithParts(): ReturnType<typeof pair> {
  const nodes = await pair();
  nodes.holder.holder.put(parts[0], one);
  nodes.holder.holder.put(parts[1], other);
  return nodes;
}

for (const hashes of [true, false])
  test(`linkParts: the peer reports ${hashes ? "its" : "no"} sha256, and keeps the blob once it is committed`, async () => {
    const { coordinator, holder } = await pairWithParts();
    const linked = await coordinator
      .client()
      .linkParts(holder.id, { blobId: whole.blobId, parts, hashes }, neverAborted);
    assert.equal(linked.sha256, hashes ? whole.sha256 : undefined);
    assert.equal(holder.holder.blobs.has(whole.blobId), false);
    const writeSequence = await linked.commit(whole, linked.checksum);
    assert.equal(holder.holder.blobs.get(whole.blobId)?.writeSequence, writeSequence);
    assert.deepEqual(holder.holder.checksums, [linked.checksum]);
  });

test("linkParts: a missing part fails with blob-not-found", async () => {
  const { coordinator, holder } = await pair();
  const linking = coordinator
    .client()
    .linkParts(holder.id, { blobId: whole.blobId, parts, hashes: true }, neverAborted);
  await assert.rejects(linking, failsWith("blob-not-found"));
});

for (const when of ["while it reads", "before the commit"])
  test(`linkParts: the peer drops a blob that is aborted ${when}`, async () => {
    const { coordinator, holder } = await pairWithParts();
    const dropped = Promise.withResolvers<void>();
    const caller = new AbortController();
    const link = holder.holder.linkParts.bind(holder.holder);
    holder.holder.linkParts = async (request) => {
      if (when === "while it reads") caller.abort();
      return { ...(await link(request)), abort: async () => dropped.resolve() };
    };
    const linking = coordinator
      .client()
      .linkParts(holder.id, { blobId: whole.blobId, parts, hashes: true }, caller.signal);
    if (when === "while it reads") await assert.rejects(linking, failsWith("peer-unreachable"));
    else await (await linking).abort();
    await dropped.promise;
  });

test("linkParts: the peer learns which digest to compute", async (t) => {
  const { coordinator, holder } = await pairWithParts();
  const { mock } = t.mock.method(holder.holder, "linkParts");
  for (const usesCrc of [true, false]) {
    const request = { blobId: whole.blobId, parts, hashes: true, usesCrc };
    await (await coordinator.client().linkParts(holder.id, request, neverAborted)).abort();
    assert.deepEqual(mock.calls.at(-1)?.arguments[0], request);
  }
});
