import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { countFilesToRaise } from "../../../node/catalog/placement/replica-count.ts";
import { allFilesRange } from "../../../node/catalog/tables/keys.ts";
import { fileOfRow } from "../../../node/catalog/tables/read-rows.ts";
import { type CountGrowthOptions, countGrowth } from "../../../node/maintenance/leader/count-growth.ts";
import { S3Client } from "../../api/s3/support/s3-client.ts";
import { InProcessCluster, noPreconditions, someBytes } from "../../support/in-process-cluster.ts";
import { nodeStatus } from "../../support/node-status.ts";

/** Three nodes of which only the first stores replicas, until the others are let in. */
async function startSmall(t: TestContext) {
  const cluster = await InProcessCluster.start({ nodes: 3, reconciling: true, clusterSecret: "a cluster secret" }, t);
  const { replication } = cluster.node(0);
  const setStoring = async (cancel: boolean) => {
    for (const { id: node, membershipEpoch } of replication.members().slice(1))
      await replication.propose({ type: "drain-member", node, membershipEpoch, cancel });
  };
  await setStoring(false);
  const options: CountGrowthOptions = {
    cluster: replication,
    clock: cluster.clock,
    limits: { minFreeBytes: 0 },
    gossipOf: (node) => ({
      status: nodeStatus(node, { freeBytes: cluster.freeBytes.get(node) ?? 1e9, takesBytes: true }),
      lastSeenWallMs: 0,
      alive: true,
    }),
  };
  const job = { step: countGrowth(options) };
  const toRaise = () => countFilesToRaise(replication.totals(), replication.members());
  return {
    cluster,
    job,
    toRaise,
    grow: () => setStoring(true),
    records: async (): Promise<readonly FileRecord[]> =>
      (await replication.catalog.range({ ...allFilesRange(undefined), limit: 1000 })).map(fileOfRow),
    async raiseAll() {
      while (toRaise() > 0) await job.step();
    },
  };
}

describe("count growth: the leader's job", () => {
  test("versions, locked versions and parts are raised, and S3 sees no difference", async (t) => {
    const { cluster, grow, raiseAll, records } = await startSmall(t);
    const s3 = await S3Client.open(cluster, 0);
    const ok = async (...request: Parameters<S3Client["request"]>) => {
      const response = await s3.request(...request);
      assert.equal(response.status, 200, response.text);
      return response;
    };
    await ok("PUT", "/vault", { headers: { "x-amz-bucket-object-lock-enabled": "true" } });
    await ok("PUT", "/vault/a", { body: "old", headers: { "x-amz-object-lock-legal-hold": "ON" } });
    await ok("PUT", "/vault/a", { body: "new" });
    const id = /<UploadId>(.*?)</.exec((await ok("POST", "/vault/big?uploads")).text)?.[1];
    const { etag } = (await ok("PUT", `/vault/big?partNumber=1&uploadId=${id}`, { body: "part" })).headers;
    const listing = (await ok("GET", "/vault?versions")).text;
    assert.match(listing, /<StorageClass>STANDARD</);
    cluster.clock.advance(5000);

    await grow();
    await raiseAll();

    await cluster.until(() => cluster.node(0).replication.totals().short === 0, "all replicas are made");
    assert.equal((await ok("GET", "/vault?versions")).text, listing);
    const body = `<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>${etag}</ETag></Part></CompleteMultipartUpload>`;
    assert.deepEqual(
      (await records()).map(({ replicas }) => replicas),
      [2, 2, 2, 2],
    );
    await ok("POST", `/vault/big?uploadId=${id}`, { body });
    await cluster.untilReplicated("vault/big", 2);
    assert.equal((await ok("GET", "/vault/big")).text, "part");
  });

  test("a deposit that began before the join is stored with the default count", async (t) => {
    const { cluster, grow } = await startSmall(t);
    const bytes = someBytes(200_000);
    async function* body() {
      yield bytes.subarray(0, 100_000);
      await grow();
      yield bytes.subarray(100_000);
    }
    const { record } = await cluster.deposit(0, "a", bytes, { body: body() });
    assert.deepEqual([record.replicas, record.holders.map(({ state }) => state)], [2, ["present", "present"]]);
  });

  test("a file that is moved behind the scan is raised too", async (t) => {
    const { cluster, job, grow, raiseAll, toRaise } = await startSmall(t);
    await Promise.all(Array.from({ length: 300 }, (_, at) => cluster.deposit(0, `f${at + 100}`, someBytes(1))));
    await grow();
    await job.step();
    assert.equal(toRaise(), 300 - 64);
    const move = { name: parseFileName("f399"), newName: parseFileName("a") };
    await cluster.node(0).service.edit({ ...move, grant: cluster.grant, metadata: {}, preconditions: noPreconditions });
    await raiseAll();
    assert.equal((await cluster.record(0, "a")).replicas, 2);
  });

  test("new replicas go to nodes with space; without any, a file is raised and counts as short", async (t) => {
    const { cluster, grow, raiseAll } = await startSmall(t);
    await cluster.deposit(0, "small", someBytes(10));
    await cluster.deposit(0, "large", someBytes(300_000));
    cluster.freeBytes.set(cluster.node(1).id, 0).set(cluster.node(2).id, 100_000);
    await grow();
    await raiseAll();
    assert.deepEqual(
      (await cluster.record(0, "small")).holders.map(({ node }) => node),
      ["n1", "n3"],
    );
    assert.equal((await cluster.record(0, "large")).replicas, 2);
    assert.equal(cluster.node(0).replication.totals().short, 2);
  });

  test("no file is read while none is due", async (t) => {
    const { cluster, job, grow, raiseAll } = await startSmall(t);
    await cluster.deposit(0, "a", someBytes(1));
    const readsOfStep = async () => {
      const range = t.mock.method(cluster.node(0).replication.catalog, "range");
      const stepping = job.step();
      range.mock.restore();
      return [await stepping, range.mock.callCount()];
    };
    assert.deepEqual(await readsOfStep(), [false, 0]);
    await grow();
    assert.deepEqual(await readsOfStep(), [true, 1]);
    await raiseAll();
    assert.deepEqual(await readsOfStep(), [false, 0]);
  });
});
