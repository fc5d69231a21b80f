import assert from "node:assert/strict";
import { test } from "node:test";
import { silentLogger } from "../../../../../node/base/telemetry/logger.ts";
import { migration } from "../../../../../node/maintenance/leader/migration.ts";
import { type Buckets, documents, lifecycle, openBuckets, publicRead, versioning } from "../../support/buckets.ts";
import { codeOf, elements } from "../../support/responses.ts";

const withLocks = { "x-amz-bucket-object-lock-enabled": "true" };

async function raise({ replication }: Buckets): Promise<void> {
  await replication.propose({ type: "raise-level", level: 4 });
}

async function migrate({ replication }: Buckets): Promise<void> {
  const step = migration({ cluster: replication, logger: silentLogger });
  while (await step());
}

const stages = {
  "at level 3": [],
  "during the migration": [raise],
  "after the migration": [raise, migrate],
} as const;

for (const [stage, steps] of Object.entries(stages)) {
  test(`Upgrade: level 3 buckets can be read, changed and deleted ${stage}`, async () => {
    const buckets = await openBuckets(3);
    const { requestOk, status, settings, anonymousStatus, listBuckets, s3 } = buckets;
    for (const name of ["plain", "full", "open"]) await requestOk("PUT", `/${name}`);
    await requestOk("PUT", "/vault", { headers: withLocks });
    for (const [name, body] of Object.entries(documents)) await requestOk("PUT", `/full?${name}`, { body });
    await requestOk("PUT", "/plain?versioning", { body: versioning("Suspended") });
    await requestOk("PUT", "/open/logo", { headers: publicRead, body: "x" });
    for (const step of steps) await step(buckets);

    assert.deepEqual(await listBuckets(), ["full", "open", "plain", "vault"]);
    assert.deepEqual(await settings("full"), Object.keys(documents));
    assert.deepEqual(elements((await requestOk("GET", "/plain?versioning")).text, "Status"), ["Suspended"]);
    assert.equal(await anonymousStatus("/open/logo"), 200);
    const suspension = await s3.request("PUT", "/vault?versioning", { body: versioning("Suspended") });
    assert.equal(codeOf(suspension), "InvalidBucketState");

    await requestOk("PUT", "/open?publicAccessBlock", { body: documents.publicAccessBlock });
    assert.equal(await anonymousStatus("/open/logo"), 403);
    await requestOk("DELETE", "/open?publicAccessBlock");
    assert.equal(await anonymousStatus("/open/logo"), 200);
    for (const name of ["tagging", "cors", "lifecycle"]) await requestOk("DELETE", `/full?${name}`);
    assert.deepEqual(await settings("full"), ["publicAccessBlock", "ownershipControls", "website"]);

    await requestOk("PUT", "/full?lifecycle", { body: documents.lifecycle });
    assert.equal(await status("DELETE", "/open"), 409);
    for (const name of ["plain", "full", "vault"]) await requestOk("DELETE", `/${name}`);
    assert.deepEqual(await listBuckets(), ["open"]);
    await requestOk("PUT", "/full");
    assert.deepEqual(await settings("full"), []);
    await raise(buckets);
    await migrate(buckets);
    assert.deepEqual([await listBuckets(), await settings("full")], [["full", "open"], []]);
  });
}

test("Upgrade: level 3 stores settings in the format that released nodes read", async () => {
  const { requestOk, cluster, api, anonymousStatus } = await openBuckets(3);
  await requestOk("PUT", "/marked");
  await requestOk("PUT", "/marked/logo", { headers: publicRead, body: "x" });
  for (const [name, body] of Object.entries(documents)) await requestOk("PUT", `/marked?${name}`, { body });
  await requestOk("PUT", "/marked?versioning", { body: versioning("Suspended") });
  const { tags, metadata } = (await cluster.record(0, "marked/")).attributes ?? {};
  assert.deepEqual({ ...tags }, { team: "red" });
  assert.deepEqual(
    { ...metadata },
    {
      "cors-rules": '[{"AllowedMethod":["GET"],"AllowedOrigin":["https://a.example"]}]',
      "setting-ownershipcontrols": '{"Rule":{"ObjectOwnership":"BucketOwnerEnforced"}}',
      "setting-publicaccessblock":
        '{"BlockPublicAcls":false,"IgnorePublicAcls":true,"BlockPublicPolicy":false,"RestrictPublicBuckets":false}',
      "setting-versioning": '"Suspended"',
    },
  );
  assert.equal((await api.request("DELETE", "/v1/files/marked/")).status, 204);
  assert.equal(await anonymousStatus("/marked/logo"), 403, "the publication has a copy of the public access block");
});

test("Upgrade: a level 3 ExpiredObjectDeleteMarker is migrated to a rule", async () => {
  const buckets = await openBuckets(3);
  const body = lifecycle("<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>");
  await buckets.requestOk("PUT", "/tidy");
  await buckets.requestOk("PUT", "/tidy?lifecycle", { body });
  await raise(buckets);
  await migrate(buckets);
  const rules = await buckets.service.rules.changeable(buckets.cluster.grant);
  assert.deepEqual(rules.at(-1), { folder: "tidy/logs/", expiresLoneMarkers: true });
});

/** Raises the level and finishes the migration just before the next request's first command. */
function upgradeFirst(buckets: Buckets): void {
  const { replication } = buckets;
  replication.intercept = async (_, propose) => {
    replication.intercept = (__, next) => next();
    await raise(buckets);
    await migrate(buckets);
    return propose();
  };
}

const invocation = { "amz-sdk-invocation-id": "one", "amz-sdk-request": "attempt=1" };

for (const [name, body] of Object.entries(documents))
  test(`Upgrade: ${name} is set even if the level is raised during the request`, async () => {
    const buckets = await openBuckets(3);
    await buckets.requestOk("PUT", "/raced");
    upgradeFirst(buckets);
    await buckets.requestOk("PUT", `/raced?${name}`, { body, headers: invocation });
    assert.deepEqual(await buckets.settings("raced"), [name]);
  });

test("Upgrade: a bucket is created even if the level is raised during the request", async () => {
  const buckets = await openBuckets(3);
  upgradeFirst(buckets);
  const headers = { ...invocation, ...withLocks, "x-amz-object-ownership": "ObjectWriter" };
  await buckets.requestOk("PUT", "/raced", { headers });
  assert.deepEqual(await buckets.settings("raced"), ["ownershipControls"]);
  await buckets.requestOk("GET", "/raced?object-lock");
});

for (const setting of ["tagging", "lifecycle", "website"] as const)
  test(`Upgrade: a bucket with ${setting} is deleted even if the level is raised during the request`, async () => {
    const buckets = await openBuckets(3);
    await buckets.requestOk("PUT", "/raced");
    await buckets.requestOk("PUT", `/raced?${setting}`, { body: documents[setting] });
    upgradeFirst(buckets);
    await buckets.requestOk("DELETE", "/raced", { headers: invocation });
    assert.deepEqual(await buckets.listBuckets(), []);
  });

for (const level of [3, 4])
  test(`Upgrade: at level ${level}, a retried CreateBucket does not undo a later change`, async () => {
    const { requestOk, anonymousStatus } = await openBuckets(level);
    await requestOk("PUT", "/again", { headers: { ...invocation, ...publicRead } });
    await requestOk("PUT", "/again?acl", { headers: { "x-amz-acl": "private" } });
    await requestOk("PUT", "/again", { headers: { ...invocation, ...publicRead, "amz-sdk-request": "attempt=2" } });
    assert.equal(await anonymousStatus("/again"), 403);
  });

test("Upgrade: a marker file that an add-only key writes during the migration changes no bucket settings", async () => {
  const buckets = await openBuckets(3);
  const as = await buckets.key("add");
  await buckets.requestOk("PUT", "/all-files/files/one", { body: "x" });
  await raise(buckets);
  await buckets.requestOk("PUT", "/all-files/files/", { as, headers: { "x-amz-tagging": "a=b" } });
  assert.deepEqual(await buckets.settings("files"), []);
  await migrate(buckets);
  assert.deepEqual(await buckets.settings("files"), []);
});
