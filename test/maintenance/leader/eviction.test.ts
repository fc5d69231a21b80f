import assert from "node:assert/strict";
import { test } from "node:test";
import { TemporaryCopies } from "../../../node/base/flow/temporary-copies.ts";
import type { NodeId } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { readClient } from "../../../node/catalog/tables/read-rows.ts";
import type { RulesChange } from "../../../node/catalog/tables/rules.ts";
import { expiryRange } from "../../../node/catalog/tables/version-keys.ts";
import { undoBytesOf } from "../../../node/maintenance/leader/eviction.ts";
import { VersionExpiry } from "../../../node/maintenance/leader/version-expiry.ts";
import { HttpClient } from "../../api/s3/support/http-client.ts";
import { startS3Server } from "../../api/s3/support/start-server.ts";
import { grantOf } from "../../support/grants.ts";
import { noPreconditions } from "../../support/in-process-cluster.ts";
import { nodeStatus } from "../../support/node-status.ts";

const dayMs = 86_400_000;
const enabled = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";

/** Starts one node with both APIs, a client that keeps an undo history, and the leader's version expiry. */
async function start(rules: RulesChange = { restorableMs: 99 * dayMs }) {
  const { cluster, s3 } = await startS3Server();
  const http = await HttpClient.open(cluster, 0);
  const { service, replication } = cluster.node(0);
  await service.rules.set(cluster.grant, "", rules);
  const disk = { bytes: 1_000_000, freeBytes: 1_000_000 };
  // Nothing deletes replicas in this setup, so hide the pending deletions that the leader would wait for.
  const nodes = new Map();
  const totals = () => ({ ...replication.totals(), nodes });
  const leader = {
    catalog: replication.catalog,
    changes: replication.changes,
    members: () => replication.members(),
    propose: replication.propose.bind(replication),
    totals,
  };
  const peer = { lastSeenWallMs: 0, alive: true };
  const gossipOf = (node: NodeId) => ({ status: nodeStatus(node, disk), ...peer });
  const jobs = { temporaryCopies: new TemporaryCopies(cluster.clock) };
  const reported: number[] = [];
  const expiry = new VersionExpiry({
    onEvicted: (count) => reported.push(count),
    jobs,
    cluster: leader,
    gossipOf,
    limits: { minFreeBytes: 0 },
    clock: cluster.clock,
  });
  let sent = 0;
  return {
    cluster,
    s3,
    http,
    disk,
    nodes,
    peer,
    reported,
    jobs,
    service,
    async round() {
      cluster.clock.advance(10_000);
      while (await expiry.step());
    },
    /** Deposits different bytes each time. */
    async put(name: string, sizeBytes: number, options: Parameters<HttpClient["request"]>[2] = {}) {
      cluster.clock.advance(1000);
      const body = `${++sent}`.padEnd(sizeBytes, ".");
      return (await http.request("PUT", `/v1/files/${name}`, { ...options, body })).status;
    },
    async key(can: "add" | "write", folder: string) {
      const { key, secret } = await service.addKey(cluster.grant, { label: undefined, can, folder, endsAt: undefined });
      return { clientId: key.keyId, secret };
    },
    undoBytes(clientId = cluster.client) {
      const client = readClient(replication.catalog, clientId);
      assert.ok(client);
      return undoBytesOf(client);
    },
    async listed(bucket: string) {
      const { text } = await s3.request("GET", `/${bucket}?versions`);
      return [...text.matchAll(/<(Version|DeleteMarker)>/g)].map(([, kind]) => kind);
    },
  };
}

test("Eviction: an add-only key that completes a multipart upload evicts nothing, even while its parts still exist", async () => {
  const node = await start();
  const { s3, cluster } = node;
  await node.service.editClient(cluster.client, { quotaBytes: 10_000 });
  for (let at = 0; at < 3; at++) await node.put("documents/a", 2000);
  await s3.request("PUT", "/inbox");
  const as = await node.key("add", "inbox/");
  const upload = async (name: string) => {
    const id = /<UploadId>(.*?)</.exec((await s3.request("POST", `/inbox/${name}?uploads`, { as })).text)?.[1];
    const url = `/inbox/${name}?uploadId=${id}`;
    const part = await s3.request("PUT", `${url}&partNumber=1`, { as, body: name.repeat(3000) });
    if (part.status !== 200) return part.status;
    const body = `<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>${part.headers.etag}</ETag></Part></CompleteMultipartUpload>`;
    return (await s3.request("POST", url, { as, body })).status;
  };
  let rounds = 0;
  cluster.node(0).replication.intercept = async (command, propose) => {
    const outcome = propose();
    if (command.type === "deposit" && command.name === "inbox/a") await node.round().then(() => rounds++);
    return outcome;
  };
  assert.equal(await upload("a"), 200);
  assert.equal(rounds, 1);
  assert.notEqual(await upload("b"), 200);
  await node.round();
  assert.equal(node.undoBytes(), 4000);
});

for (const what of ["a disk", "the quota"])
  test(`Eviction: when ${what} is full, the undo history is evicted and S3 versions stay`, async () => {
    const node = await start();
    await node.s3.request("PUT", "/photos");
    await node.s3.request("PUT", "/photos?versioning", { body: enabled });
    for (const name of ["photos/a", "photos/a", "photos/a", "notes", "notes"]) await node.put(name, 100);
    await node.s3.request("DELETE", "/photos/a");
    await node.round();
    if (what === "a disk") node.disk.freeBytes = 0;
    else await node.service.editClient(node.cluster.client, { quotaBytes: 1 });
    for (let at = 0; at < 3; at++) await node.round();
    assert.equal(node.undoBytes(), 0);
    assert.deepEqual(node.reported, [1]);
    assert.deepEqual(await node.listed("photos"), ["DeleteMarker", "Version", "Version", "Version"]);
    const proposed = node.cluster
      .node(0)
      .replication.proposed.flatMap((each) => (each.type === "batch" ? each.commands : []));
    assert.deepEqual(
      proposed.map((each) => each.type === "remove" && each.isEviction),
      [true],
    );
  });

test("Eviction: a quota affects only its own client, and a full disk only the clients over their share", async () => {
  const node = await start();
  const { cluster, service } = node;
  const { client, secret } = await service.registerClient("modest");
  const as = { clientId: client.clientId, secret };
  await service.rules.set(grantOf(cluster.node(0).replication.catalog, as.clientId), "", { restorableMs: 99 * dayMs });
  for (let at = 0; at < 3; at++) await node.put("a", 100, { as });
  for (let at = 0; at < 11; at++) await node.put("a", 100);
  cluster.clock.advance(50 * dayMs);
  await node.round();
  node.disk.freeBytes = 0;
  await node.round();
  assert.deepEqual(
    [node.undoBytes(), node.undoBytes(as.clientId)],
    [200, 200],
    "although the other client's versions are older",
  );
  node.disk.freeBytes = 1_000_000;
  await service.editClient(cluster.client, { quotaBytes: 1 });
  await node.round();
  assert.deepEqual([node.undoBytes(), node.undoBytes(as.clientId)], [0, 200]);
});

test("Expiry: delete markers and moves expire with the undo history", async () => {
  const node = await start({ restorableMs: dayMs });
  const { cluster, service } = node;
  await node.put("a", 10);
  const names = { name: parseFileName("a"), newName: parseFileName("b") };
  await service.edit({ grant: cluster.grant, ...names, metadata: {}, preconditions: noPreconditions });
  await node.http.request("DELETE", "/v1/files/b");
  const left = async () => {
    await node.round();
    return (await cluster.node(0).replication.catalog.range({ ...expiryRange(cluster.client), limit: 10 })).length;
  };
  assert.equal(await left(), 3);
  cluster.clock.advance(dayMs);
  assert.equal(await left(), 0);
});

test("Expiry: an S3 delete marker stays as long as it hides a version", async () => {
  const node = await start();
  const { cluster, s3 } = node;
  await s3.request("PUT", "/vault", { headers: { "x-amz-bucket-object-lock-enabled": "true" } });
  await node.service.rules.set(cluster.grant, "vault/", { restorableMs: dayMs });
  const attributes = { retention: { mode: "compliance", until: cluster.clock.wallMs() + 5 * dayMs } } as const;
  await cluster.deposit(0, "vault/a", Buffer.from("a"), { attributes });
  for (let at = 0; at < 2; at++) await s3.request("DELETE", "/vault/a");
  cluster.clock.advance(2 * dayMs);
  await node.round();
  assert.deepEqual(await node.listed("vault"), ["DeleteMarker", "DeleteMarker", "Version"]);
  cluster.clock.advance(4 * dayMs);
  await node.round();
  assert.deepEqual(await node.listed("vault"), []);
});

for (const [what, rule, afterMs] of [
  ["at once", { expiresLoneMarkers: true }, 0],
  ["at the age at which files expire", { removeAfterMs: 30 * dayMs }, 31 * dayMs],
] as const)
  test(`Expiry: a rule removes a delete marker without versions ${what}`, async () => {
    const node = await start();
    const { cluster, s3 } = node;
    await s3.request("PUT", "/photos");
    await s3.request("PUT", "/photos?versioning", { body: enabled });
    await node.put("photos/hidden", 10);
    for (const name of ["hidden", "lone", "replaced"]) await s3.request("DELETE", `/photos/${name}`);
    await node.put("photos/replaced", 10);
    await node.service.rules.set(cluster.grant, "photos/", rule);
    if (afterMs > 0) {
      await node.round();
      assert.equal((await node.listed("photos")).length, 5);
    }
    cluster.clock.advance(afterMs);
    await node.round();
    assert.deepEqual(await node.listed("photos"), ["DeleteMarker", "Version", "Version", "DeleteMarker"]);
  });

test("Eviction: nothing is evicted for space that compaction can free", async () => {
  const node = await start();
  for (let at = 0; at < 2; at++) await node.put("a", 100);
  node.disk.freeBytes = 0;
  for (const [reclaimableBytes, undoBytes] of [
    [60_000, 100],
    [40_000, 0],
  ]) {
    Object.assign(node.disk, { reclaimableBytes });
    for (let at = 0; at < 3; at++) await node.round();
    assert.equal(node.undoBytes(), undoBytes);
  }
});

test("Eviction: it waits for a pending deletion, but not for one that is kept for a recovery point", async () => {
  const node = await start();
  for (let at = 0; at < 2; at++) await node.put("a", 100);
  node.nodes.set(node.cluster.node(0).id, { pendingDeletion: 1 });
  for (const [kept, undoBytes] of [
    [undefined, 100],
    [{ blobs: 1, bytes: 10 }, 0],
  ]) {
    Object.assign(node.disk, { freeBytes: 10, kept });
    for (let at = 0; at < 3; at++) await node.round();
    assert.equal(node.undoBytes(), undoBytes);
  }
});

test("Eviction: nothing is evicted for a job's temporary copy, but only on the nodes that may hold it", async () => {
  const node = await start();
  for (let at = 0; at < 2; at++) await node.put("a", 100);
  node.disk.freeBytes = 0;
  const undoBytesDuringCopy = (id: NodeId) =>
    node.jobs.temporaryCopies.whileCopyingReplicas({ nodes: [id], sizeBytes: 60_000 }, async () => {
      for (let at = 0; at < 3; at++) await node.round();
      return node.undoBytes();
    });
  assert.equal(await undoBytesDuringCopy(node.cluster.node(0).id), 100);
  assert.equal(await undoBytesDuringCopy("other" as NodeId), 0);
});

for (const [what, outdated] of [
  ["is down", { alive: false, isDeleting: undefined }],
  ["has deleted replicas since", { alive: true, isDeleting: true }],
] as const)
  test(`Eviction: nothing is evicted for the last report of a node that ${what}`, async () => {
    const node = await start();
    for (let at = 0; at < 2; at++) await node.put("a", 100);
    const undoBytes: number[] = [];
    for (const { alive, isDeleting } of [outdated, { alive: true, isDeleting: undefined }]) {
      node.peer.alive = alive;
      Object.assign(node.disk, { freeBytes: 0, isDeleting });
      for (let at = 0; at < 3; at++) await node.round();
      undoBytes.push(node.undoBytes());
    }
    assert.deepEqual(undoBytes, [100, 0]);
  });

test("Eviction: a version that was replaced while the clock was ahead can be evicted", async (t) => {
  const node = await start();
  const aheadMs = node.cluster.clock.wallMs() + dayMs;
  const { mock } = t.mock.method(node.cluster.clock, "wallMs", () => aheadMs);
  for (let at = 0; at < 2; at++) await node.put("a", 100);
  mock.restore();
  assert.equal(node.undoBytes(), 100);
  node.disk.freeBytes = 0;
  for (let at = 0; at < 3; at++) await node.round();
  assert.equal(node.undoBytes(), 0);
});

test("Eviction: a link of a client with full access evicts nothing", async () => {
  const node = await start();
  const { service, cluster } = node;
  await service.editClient(cluster.client, { quotaBytes: 10_000 });
  for (let at = 0; at < 3; at++) await node.put("documents/a", 2000);
  const wanted = { kind: "upload", folder: "inbox/", expiresInSeconds: 3600, limitBytes: 2 ** 34 } as const;
  const { link, secret } = await service.folderLinks.create(cluster.grant, wanted);
  const as = { clientId: link.name ?? "", secret };
  const send = (name: string) => node.put(`inbox/2030-01-01%20abcdefghijkl/${name}`, 3000, { as });
  assert.deepEqual([await send("a"), await send("b")], [201, 507]);
  await node.round();
  assert.equal(node.undoBytes(), 4000);
});
