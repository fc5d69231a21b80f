import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoError, type ErrorCode } from "../../node/base/errors.ts";
import { newBlobId, newClientId, newIncarnation, newUploadId, parseClusterId } from "../../node/base/ids.ts";
import { InvariantError } from "../../node/base/invariant.ts";
import { errorOfRefusal, refusalOf } from "../../node/peers/transport/refusal.ts";
import { freePorts } from "../support/free-ports.ts";
import { blobInfoOf, nodeId, ok, PeerCluster } from "./support/nodes.ts";
import {
  alwaysRespond,
  bytesOf,
  failsWith,
  KeepAliveClock,
  neverAborted,
  pair,
  rawServer,
  start,
  startFakePeer,
} from "./support/pair.ts";
import { storeOne } from "./support/store-one.ts";

test("hello: a node identifies itself to a caller that knows only its address and the secret", async () => {
  const { cluster, coordinator, holder } = await pair();
  const unknownNode = cluster.directory(coordinator.id, { incarnation: newIncarnation(), clusterId: undefined });
  const client = coordinator.client({ directory: unknownNode });
  const hello = await client.hello(ok(cluster.members.get(holder.id)).address);
  assert.deepEqual(hello, { self: cluster.record(holder.id), roster: undefined });
});

test("hello: a caller with a different secret or from another cluster is refused", async () => {
  const { cluster, coordinator, holder } = await pair();
  const { address } = ok(cluster.members.get(holder.id));
  await assert.rejects(
    coordinator.client({ secret: "another secret at all" }).hello(address),
    failsWith("not-a-member"),
  );
  const clusterId = ok(parseClusterId("99999999-2222-3333-4444-555555555555"));
  const other = coordinator.client({ directory: cluster.directory(coordinator.id, { clusterId }) });
  await assert.rejects(other.hello(address), failsWith("not-a-member"));
});

test("Every call to a node that is not listening, or is unknown, fails as unreachable", async () => {
  const cluster = new PeerCluster();
  const [n1, n2] = [cluster.add("n1"), cluster.add("n2")];
  const coordinator = await start(cluster, n1);
  const gone = await start(cluster, n2);
  await gone.close();
  const client = coordinator.client();
  const bytes = bytesOf("x");
  const blobInfo = blobInfoOf(bytes);
  for (const to of [n2, nodeId("n9")]) {
    const calls = [
      () => storeOne(client, to, blobInfo, bytes),
      () => client.openSink(to, blobInfo.blobId),
      () => client.readBlob(to, blobInfo.blobId, { start: 0, end: 1 }, neverAborted),
      () => client.requestPull(to, n1, blobInfo),
      () => client.discard(to, [blobInfo.blobId]),
      () => client.snapshotChunk(to, undefined),
    ];
    for (const call of calls) await assert.rejects(call(), failsWith("peer-unreachable"), call.toString());
  }
});

test("Every call except hello from a removed member fails as not-a-member", async () => {
  const { cluster, coordinator, holder } = await pair();
  const client = coordinator.client({
    directory: cluster.directory(coordinator.id, { incarnation: newIncarnation() }),
  });
  const bytes = bytesOf("x");
  const blobInfo = blobInfoOf(bytes);
  const calls = [
    () => storeOne(client, holder.id, blobInfo, bytes),
    () => client.openSink(holder.id, blobInfo.blobId),
    () => client.readBlob(holder.id, blobInfo.blobId, { start: 0, end: 1 }, neverAborted),
    () => client.requestPull(holder.id, coordinator.id, blobInfo),
    () => client.discard(holder.id, [blobInfo.blobId]),
    () => client.snapshotChunk(holder.id, undefined),
  ];
  for (const call of calls) await assert.rejects(call(), failsWith("not-a-member"), call.toString());
  assert.equal(holder.holder.blobs.size, 0);
});

test("A node that is still starting is unreachable for every call except hello", async () => {
  const { cluster, coordinator, holder } = await pair({ services: () => undefined });
  const client = coordinator.client();
  await client.hello(ok(cluster.members.get(holder.id)).address);
  await assert.rejects(client.snapshotChunk(holder.id, undefined), failsWith("peer-unreachable"));
  await assert.rejects(client.openSink(holder.id, newBlobId()), failsWith("peer-unreachable"));
});

test("A node without a catalog fails calls with no-catalog, which distinguishes it from one that is still starting", async () => {
  const unavailableError = () => new DepositoError("no-catalog", "n2 has none itself");
  const { coordinator, holder } = await pair({ services: () => undefined, unavailableError });
  await assert.rejects(coordinator.client().snapshotChunk(holder.id, undefined), failsWith("no-catalog"));
});

for (const [what, args] of [
  ["nothing", null],
  ["something else", { writeSequence: -1, self: 1 }],
  ["one result too many", [1, 2]],
] as const)
  test(`A response with ${what} is rejected as malformed, for every call`, async () => {
    const { cluster, coordinator, holder } = await pair();
    await startFakePeer(cluster, holder.id, alwaysRespond(args));
    const client = coordinator.client();
    const blobInfo = blobInfoOf(bytesOf("x"));
    for (const call of [
      () => client.hello(ok(cluster.members.get(holder.id)).address),
      () => client.requestPull(holder.id, coordinator.id, blobInfo),
      () => client.openSink(holder.id, blobInfo.blobId),
      () => storeOne(client, holder.id, blobInfo, bytesOf("x")),
      () => client.uploads(holder.id).status({ clientId: newClientId(), uploadId: newUploadId(holder.id) }),
    ])
      await assert.rejects(call(), failsWith("peer-refused"), call.toString());
  });

test("A member with an IPv6 address is dialed at that address", async () => {
  const { cluster, coordinator, holder } = await pair();
  const [port = 0] = await freePorts(1);
  ok(cluster.members.get(holder.id)).address = { host: "::1", port };
  await assert.rejects(
    coordinator.client().snapshotChunk(holder.id, undefined),
    new RegExp(`node n2: connect E\\w+ ::1:${port}`),
  );
});

test("A failed hello names the address in its error, because the node id is unknown", async () => {
  const { coordinator } = await pair();
  const { server, port } = await rawServer(() => {});
  server.close();
  await assert.rejects(coordinator.client().hello({ host: "127.0.0.1", port }), new RegExp(`^.*127.0.0.1:${port}: `));
});

const refusals: readonly (readonly [told: ErrorCode, here: ErrorCode])[] = [
  ["size-mismatch", "size-mismatch"],
  ["no-catalog", "no-catalog"],
  ["no-quorum", "peer-unreachable"],
  ["upload-aborted", "peer-unreachable"],
  ["unauthenticated", "not-a-member"],
  ["peer-unreachable", "peer-refused"],
  ["storage-unreadable", "peer-refused"],
];
for (const [remoteCode, localCode] of refusals)
  test(`A peer's ${remoteCode} error becomes ${localCode} for the caller, and names the peer`, () => {
    const error = errorOfRefusal("node n2", ok(refusalOf(new DepositoError(remoteCode, "why"))));
    assert.equal(error.code, localCode);
    assert.match(error.message, /^node n2 answered .*why/);
  });

test("abortCalls fails every in-flight call to the peer, and the next call reconnects", async () => {
  const { cluster, coordinator, holder } = await pair();
  const client = coordinator.client();
  const blobInfo = blobInfoOf(bytesOf("x"));
  holder.holder.put(blobInfo, bytesOf("x"));
  // Idle connections are not reused either, because bytes written to them would be lost.
  await client.snapshotChunk(holder.id, undefined);
  client.abortCalls(holder.id);
  const { address } = ok(cluster.members.get(holder.id));
  let callCount = 0;
  const allReceived = Promise.withResolvers<void>();
  await startFakePeer(cluster, holder.id, () => {
    callCount += 1;
    if (callCount === 4) allReceived.resolve();
  });
  const calls = [
    client.openSink(holder.id, newBlobId()),
    client.readBlob(holder.id, blobInfo.blobId, { start: 0, end: 100_000 }, neverAborted),
    client.requestPull(holder.id, coordinator.id, blobInfo),
    client.snapshotChunk(holder.id, undefined),
  ];
  const failed = Promise.all(calls.map((call) => assert.rejects(call, failsWith("peer-unreachable"))));
  await allReceived.promise;
  client.abortCalls(holder.id);
  await failed;
  ok(cluster.members.get(holder.id)).address = address;
  await client.snapshotChunk(holder.id, undefined);
  client.abortCalls(nodeId("n9"));
});

test("requestPull: the peer gets the source node and the blob, and may take longer than the deadline", async () => {
  const clock = new KeepAliveClock();
  const { coordinator, holder } = await pair({ clock });
  holder.holder.beforePull = () => clock.advancePastTimeout();
  const info = blobInfoOf(bytesOf("to be pulled"));
  const writeSequence = await coordinator
    .client({ clock, deadlines: clock })
    .requestPull(holder.id, coordinator.id, info);
  assert.equal(writeSequence, 77);
  assert.deepEqual(holder.holder.pulls, [{ from: coordinator.id, info }]);
});

test("requestPull: the peer's error is returned, and an unreachable third node does not make the peer unreachable", async () => {
  const { coordinator, holder } = await pair();
  const blobInfo = blobInfoOf(bytesOf("to be pulled"));
  const pull = () => coordinator.client().requestPull(holder.id, coordinator.id, blobInfo);
  holder.holder.refuseWith = new DepositoError("not-enough-space", "full");
  await assert.rejects(pull(), failsWith("not-enough-space"));
  holder.holder.refuseWith = new DepositoError("peer-unreachable", "n3 is gone");
  await assert.rejects(pull(), failsWith("peer-refused"));
  holder.holder.refuseWith = new TypeError("an ordinary mistake");
  await assert.rejects(pull(), failsWith("peer-refused"));
  assert.deepEqual(holder.fatal, []);
});

test("A failed disk, a damaged catalog or a bug is fatal on the peer, and is not returned to the caller", async () => {
  const { coordinator, holder } = await pair();
  const bytes = bytesOf("x");
  const failures = [
    new DepositoError("storage-failed", "EIO"),
    new DepositoError("catalog-damaged", "a wrong checksum"),
    new InvariantError("1 is not 2"),
  ];
  for (const failure of failures) {
    holder.holder.refuseWith = failure;
    await assert.rejects(
      storeOne(coordinator.client(), holder.id, blobInfoOf(bytes), bytes),
      failsWith("peer-unreachable"),
    );
  }
  assert.deepEqual(holder.fatal, failures);
});

test("discard: deletes any number of blobs on the peer", async () => {
  const { coordinator, holder } = await pair();
  const blobs = Array.from({ length: 12_000 }, () => blobInfoOf(bytesOf("x")));
  for (const blobInfo of blobs) holder.holder.put(blobInfo, bytesOf("x"));
  await coordinator.client().discard(
    holder.id,
    blobs.slice(1).map(({ blobId }) => blobId),
  );
  assert.deepEqual([...holder.holder.blobs.keys()], [blobs[0]?.blobId]);
});
