import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { DepositoClient } from "../../../../../client/index.ts";
import { readDeletedBucket } from "../../../../../node/catalog/folders/deleted-buckets.ts";
import { readKeptPeriods } from "../../../../../node/catalog/folders/kept-periods.ts";
import { InProcessCluster } from "../../../../support/in-process-cluster.ts";
import { HttpClient } from "../../../s3/support/http-client.ts";

/** `trash` is the folder whose rule keeps the bucket's deleted file. */
async function withDeletedBucket(t: TestContext, trash = "studio/") {
  const cluster = await InProcessCluster.start({ nodes: 1 }, t);
  const endpoints = [`http://127.0.0.1:${(await HttpClient.open(cluster, 0)).port}`];
  const client = new DepositoClient({ endpoints, clientId: cluster.client, secret: cluster.secret });
  const { service, replication } = cluster.node(0);
  await client.rules.set({ folder: trash, keepVersionsDays: 30 });
  await client.rules.set({ folder: "studio/raw/", replicas: 1, deleteAfterDays: 90 });
  await service.buckets.set(cluster.grant, "studio/", { quotaBytes: 1000 });
  const { version } = await client.put("studio/scan", "original");
  cluster.clock.advance(1000);
  const to = new Date(cluster.clock.wallMs());
  cluster.clock.advance(1000);
  await client.remove("studio/scan");
  await client.deleteBucket("studio");
  cluster.clock.advance(1000);
  const settings = () => {
    const row = (folder: string) => service.buckets.row(cluster.grant, folder);
    return [row("studio/")?.settings?.quotaBytes, row("studio/raw/")?.rules];
  };
  return { cluster, replication, client, version, to, settings };
}

for (const trash of ["studio/", ""])
  test(`Deleted buckets: one returns with its rules and quota, and its history has no gap (trash of "${trash}")`, async (t) => {
    const { client, to, settings } = await withDeletedBucket(t, trash);
    const restored = [...(trash === "" ? [] : ["trash"]), "replicas", "quota"];
    for (const dryRun of [true, false]) {
      assert.deepEqual(settings(), [undefined, undefined]);
      const { buckets, completeSince = "" } = await client.versions.revertFolder({ prefix: "studio/", to, dryRun });
      assert.partialDeepStrictEqual(buckets, [{ name: "studio/", restored, omitted: ["expiry"] }]);
      assert.ok(Date.parse(completeSince) <= to.getTime());
    }
    assert.deepEqual(settings(), [1000, { replicas: 1 }]);
    await client.put("studio/scan", "mistake");
    assert.equal((await Array.fromAsync(client.versions.history("studio/scan"))).length, 2);
  });

test("Deleted buckets: the settings return with a single file, but do not pass to a new bucket of that name", async (t) => {
  const { client, version, settings } = await withDeletedBucket(t);
  await client.versions.revert("studio/scan", version);
  assert.equal(settings()[0], 1000);
  const { version: second } = await client.stat("studio/scan");
  await client.remove("studio/scan");
  await client.deleteBucket("studio");
  await client.put("studio/other", "of the next owner");
  await client.remove("studio/other");
  await client.versions.revert("studio/scan", second);
  assert.deepEqual(settings(), [undefined, undefined]);
});

type Deleted = Awaited<ReturnType<typeof withDeletedBucket>>;
const idleRequests: Record<string, (deleted: Deleted) => Promise<unknown>> = {
  "removing one of its rules": ({ client }) => client.rules.set({ folder: "studio/raw/", deleteAfterDays: null }),
  "unpublishing it": ({ cluster, replication }) =>
    replication.propose({ type: "set-publication", clientId: cluster.client, folder: "studio/", name: null }),
  // Both requests saw the bucket, and this one was slower.
  "a second deletion": async ({ cluster, replication }) => {
    const at = cluster.clock.wallMs();
    const command = { type: "delete-bucket", clientId: cluster.client, folder: "studio/", at } as const;
    await replication.propose(command);
    await replication.propose({ ...command, emptyAt: replication.applied });
  },
};
for (const [what, request] of Object.entries(idleRequests))
  test(`Deleted buckets: ${what} does not create the bucket again, so the settings still return`, async (t) => {
    const deleted = await withDeletedBucket(t);
    await request(deleted);
    await deleted.client.versions.revert("studio/scan", deleted.version);
    assert.deepEqual(deleted.settings(), [1000, { replicas: 1 }]);
  });

test("Deleted buckets: the settings are forgotten with the last period of the trash", async (t) => {
  const { cluster, replication } = await withDeletedBucket(t, "");
  const { catalog } = replication;
  const clientId = cluster.client;
  assert.equal(readDeletedBucket(catalog, clientId, "studio/").length, 2);
  await replication.propose({ type: "forget-periods", clientId, periods: readKeptPeriods(catalog, clientId) });
  assert.deepEqual(readDeletedBucket(catalog, clientId, "studio/"), []);
});

test("Reverts: without `overwrite`, one does not replace a newer file", async (t) => {
  const { client, version } = await withDeletedBucket(t, "");
  await client.put("studio/scan", "newer");
  await assert.rejects(client.versions.revert("studio/scan", version, { overwrite: false }), {
    slug: "precondition-failed",
  });
  assert.equal(await (await client.get("studio/scan")).text(), "newer");
});

test("Reverts and purges: an empty prefix selects all files only together with `all`", async (t) => {
  const { client, to } = await withDeletedBucket(t);
  const { versions, space } = client;
  const calls = [
    () => versions.purge({ prefix: "" }),
    () => versions.purge({ prefix: "studio/", all: true }),
    () => versions.revertFolder({ to }),
    () => space.plan({ kind: "versions", prefix: "" }),
    () => space.plan({ kind: "uploads", prefix: "" }),
  ];
  for (const call of calls) await assert.rejects(call, { slug: "invalid-body" });
  assert.equal((await versions.purge({ prefix: "", all: true })).versions, 1);
});
