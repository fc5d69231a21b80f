import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../../../../client/index.ts";
import { InProcessCluster } from "../../../../support/in-process-cluster.ts";
import { HttpClient } from "../../../s3/support/http-client.ts";
import { S3Client } from "../../../s3/support/s3-client.ts";

const dayMs = 86_400_000;
const unfinished = { outcome: "copied", reason: "source-has-files" };

async function setUp(options: { readonly level?: number } = {}) {
  const cluster = await InProcessCluster.start({ nodes: 1, clusterSecret: "the secret of the cluster", ...options });
  const s3 = await S3Client.open(cluster, 0);
  const endpoints = [`http://127.0.0.1:${(await HttpClient.open(cluster, 0)).port}`];
  const client = new DepositoClient({ endpoints, clientId: cluster.client, secret: cluster.secret });
  const { rules } = client;
  const ruled = async () => (await rules.list()).map(({ folder }) => folder);
  const keptDays = async (name: string) =>
    (await Array.fromAsync(client.versions.list({ prefix: name }))).map(
      ({ keptUntil, endedAt }) => (Date.parse(keptUntil ?? "") - Date.parse(endedAt ?? "")) / dayMs,
    );
  return { cluster, s3, endpoints, client, rules, ruled, keptDays };
}

test("Rule moves: rules are copied first, and leave the source once it is empty, whose versions keep their period", async () => {
  const { client, rules, ruled, keptDays } = await setUp();
  const root = { folder: "", deleteAfterDays: 1, keepVersionsDays: 1 };
  const own = { deleteAfterDays: 0, keepVersionsDays: 90, replicas: 1, remote: "none" };
  const inner = { later: { afterDays: 3, replicas: 1 }, endUploadsAfterDays: 2 };
  for (const edit of [root, { folder: "old/", ...own }, { folder: "old/in/", ...inner }]) await rules.set(edit);
  for (const text of ["one", "two"]) await client.put("old/a", text);
  await client.put("old/b", "b");

  assert.deepEqual(await rules.move("old/", "new/", { dryRun: true }), unfinished);
  assert.deepEqual(await ruled(), ["", "old/", "old/in/"]);
  for (const name of ["a", "b"]) {
    assert.deepEqual(await rules.move("old/", "new/"), unfinished);
    assert.deepEqual(await ruled(), ["", "new/", "new/in/", "old/", "old/in/"]);
    await client.move(`old/${name}`, `new/${name}`);
  }
  assert.deepEqual(await rules.move("old/", "new/"), { outcome: "moved" });
  assert.deepEqual(await rules.list(), [root, { folder: "new/", ...own }, { folder: "new/in/", ...inner }]);
  assert.deepEqual(await keptDays("old/a"), [90]);
  assert.deepEqual(await rules.move("old/", "new/"), { outcome: "none" });
});

test("Rule moves: rules are not imposed on the destination's files or uploads, and replace none of its rules", async () => {
  const { client, rules, s3 } = await setUp();
  await rules.set({ folder: "old/", deleteAfterDays: 1, keepVersionsDays: 1 });
  await rules.set({ folder: "locked/", keepVersionsDays: 1, lock: {} });
  await client.put("files/deep/a", "a");
  await rules.set({ folder: "ruled/", deleteAfterDays: 2 });
  await rules.set({ folder: "vault/", lock: {} });
  await s3.request("PUT", "/uploads");
  assert.equal((await s3.request("POST", "/uploads/big?uploads")).status, 200);
  const before = await rules.list();
  for (const [to, reason] of [
    ["files/", "destination-has-files"],
    ["uploads/", "destination-has-files"],
    ["ruled/", "destination-has-rules"],
  ] as const)
    assert.deepEqual(await rules.move("old/", to), { outcome: "stayed", reason }, to);
  assert.deepEqual(await rules.move("locked/", "vault/"), { outcome: "stayed", reason: "destination-has-rules" });
  assert.deepEqual(await rules.list(), before);
  for (const to of ["old/", "old/in/", "new"]) await assert.rejects(rules.move("old/", to), { slug: "invalid-body" });
});

test("Rule moves: a folder's own files do not count as files of the parent that it moves to", async () => {
  const { client, rules } = await setUp();
  for (const parent of ["alone", "before", "after"]) {
    await rules.set({ folder: `${parent}/m/`, deleteAfterDays: 1 });
    await client.put(`${parent}/m/file`, "x");
  }
  for (const name of ["before/a", "after/z"]) await client.put(name, "x");
  assert.deepEqual(await rules.move("alone/m/", "alone/"), unfinished);
  for (const to of ["before/", "after/"])
    assert.equal((await rules.move(`${to}m/`, to)).reason, "destination-has-files");
});

test("Rule moves: a restricted key changes nothing, and learns nothing about other folders", async () => {
  const { client, rules, ruled, endpoints } = await setUp();
  for (const folder of ["a/old/", "b/"]) await rules.set({ folder, keepVersionsDays: 7 });
  const { keyId, secret } = await client.addKey({ can: "write", folders: ["a/"] });
  const restricted = new DepositoClient({ endpoints, clientId: keyId, secret }).rules;
  assert.deepEqual(await restricted.move("a/old/", "a/new/"), { outcome: "stayed", reason: "restricted-key" });
  assert.deepEqual(await restricted.move("b/", "a/new/"), { outcome: "none" });
  assert.deepEqual(await ruled(), ["a/old/", "b/"]);
});

test("Rule moves: the destination's trash keeps its period", async () => {
  const { client, rules, keptDays } = await setUp();
  await rules.set({ folder: "", keepVersionsDays: 30 });
  await rules.set({ folder: "old/", keepVersionsDays: 0 });
  await client.put("new/a", "a");
  await client.remove("new/a");
  assert.deepEqual(await rules.move("old/", "new/"), { outcome: "moved" });
  assert.deepEqual(await keptDays("new/a"), [30]);
});

test("Rule moves: a bucket keeps its lock and its lifecycle configuration, and only own rules move", async () => {
  const { rules, s3 } = await setUp();
  await rules.set({ folder: "vault/", lock: {} });
  assert.deepEqual(await rules.move("vault/", "safe/"), { outcome: "stayed", reason: "s3-settings" });
  await s3.request("PUT", "/logs");
  const rule = "<Status>Enabled</Status><Filter><Prefix>old/</Prefix></Filter><Expiration><Days>9</Days></Expiration>";
  const body = `<LifecycleConfiguration><Rule>${rule}</Rule></LifecycleConfiguration>`;
  assert.equal((await s3.request("PUT", "/logs?lifecycle", { body })).status, 200);
  const before = await rules.list();
  assert.deepEqual(await rules.move("logs/old/", "archive/"), { outcome: "stayed", reason: "s3-settings" });
  await rules.set({ folder: "logs/old/", keepVersionsDays: 5 });
  assert.deepEqual(await rules.move("logs/old/", "archive/"), { outcome: "copied", reason: "s3-settings" });
  assert.deepEqual((await rules.list())[0], { folder: "archive/", keepVersionsDays: 5 });

  await rules.set({ folder: "logs/old/", keepVersionsDays: null });
  await rules.set({ folder: "logs/own/", deleteAfterDays: 9 });
  assert.equal((await rules.move("logs/own/", "logs/old/")).reason, "destination-has-rules");
  assert.deepEqual(await rules.move("logs/own/", "a/"), { outcome: "moved" });
  assert.deepEqual((await rules.list()).slice(2), before);
});

test("Rule moves: in a versioned bucket, the source keeps the period of its S3 versions", async () => {
  const { client, rules, keptDays } = await setUp();
  await rules.set({ folder: "vault/", lock: {} });
  await rules.set({ folder: "vault/old/", keepVersionsDays: 1 });
  await client.put("vault/old/a", "a");
  await rules.move("vault/old/", "vault/new/");
  await client.move("vault/old/a", "vault/new/a");
  assert.deepEqual(await rules.move("vault/old/", "vault/new/"), { outcome: "copied", reason: "source-has-versions" });
  assert.deepEqual(await keptDays("vault/old/a"), [1]);
});

test("Rule moves: a trash that moves into a versioned bucket does not expire its S3 versions", async () => {
  const { client, rules, keptDays } = await setUp();
  await client.createBucket("old", { trashDays: 30 });
  await rules.set({ folder: "vault/", lock: {} });
  assert.deepEqual(await rules.move("old/", "vault/new/"), { outcome: "moved" });
  for (const text of ["one", "two"]) await client.put("vault/new/a", text);
  assert.deepEqual(await keptDays("vault/new/a"), [36_500]);
  assert.deepEqual((await rules.overview()).folders.at(-1), { folder: "vault/new/", trashDays: 30 });
});

test("Rule moves: a rule that the lifecycle configuration overrides does not take over at the new name", async () => {
  for (const [ruled, prefix, expected] of [
    ["old/", "", { "new/": 365 }],
    ["old/", "keep/", { "new/": 1, "new/keep/": 365 }],
    ["", "", { "new/": 365 }],
  ] as const) {
    const { rules, s3 } = await setUp();
    await s3.request("PUT", "/old");
    await rules.set({ folder: ruled, deleteAfterDays: 1 });
    const rule = `<Status>Enabled</Status><Filter><Prefix>${prefix}</Prefix></Filter><Expiration><Days>365</Days></Expiration>`;
    await s3.request("PUT", "/old?lifecycle", {
      body: `<LifecycleConfiguration><Rule>${rule}</Rule></LifecycleConfiguration>`,
    });
    for (const _ of ["before the files", "after them"])
      assert.deepEqual(await rules.move("old/", "new/"), { outcome: "copied", reason: "s3-settings" });
    const moved = (await rules.list()).filter(({ folder }) => folder.startsWith("new/"));
    assert.deepEqual(Object.fromEntries(moved.map((each) => [each.folder, each.deleteAfterDays])), expected);
  }
});

test("Rule moves: an overridden period for S3 versions does not take over either, and becomes a trash without versioning", async () => {
  const { client, rules, s3, keptDays } = await setUp();
  for (const folder of ["src/", "dst/"]) await rules.set({ folder, lock: {} });
  await rules.set({ folder: "src/a/", keepVersionsDays: 1 });
  const action = "<NoncurrentVersionExpiration><NoncurrentDays>365</NoncurrentDays></NoncurrentVersionExpiration>";
  const rule = `<Rule><Status>Enabled</Status><Filter><Prefix>a/</Prefix></Filter>${action}</Rule>`;
  await s3.request("PUT", "/src?lifecycle", { body: `<LifecycleConfiguration>${rule}</LifecycleConfiguration>` });
  for (const to of ["dst/a/", "plain/"]) {
    for (const _ of ["before the files", "after them"])
      assert.equal((await rules.move("src/a/", to)).outcome, "copied");
    for (const text of ["one", "two"]) await client.put(`${to}file`, text);
    assert.deepEqual(await keptDays(`${to}file`), [365], to);
  }
});

test("Rule moves: rules stay if both names together would have too many", async () => {
  const { cluster, rules } = await setUp();
  const many = Array.from({ length: 1251 }, (_, at) => ({ folder: `home/users/${1000 + at}/`, s3VersionsMs: dayMs }));
  await cluster.node(0).service.rules.replace(cluster.grant, "home/", () => many, { acceptsEarlierExpiry: true });
  assert.deepEqual(await rules.move("home/users/", "home/people/"), { outcome: "stayed", reason: "too-many-rules" });
});
