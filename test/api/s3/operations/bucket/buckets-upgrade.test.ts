import assert from "node:assert/strict";
import { test } from "node:test";
import { silentLogger } from "../../../../../node/base/telemetry/logger.ts";
import { Migration } from "../../../../../node/maintenance/leader/migration.ts";
import { type Buckets, documents, lifecycle, openBuckets, publicRead, versioning } from "../../support/buckets.ts";
import { codeOf, elements } from "../../support/responses.ts";

const withLocks = { "x-amz-bucket-object-lock-enabled": "true" };

async function raise({ replication }: Buckets): Promise<void> {
  await replication.propose({ type: "raise-level", level: 4 });
}

async function migrate({ replication }: Buckets): Promise<void> {
  const migration = new Migration({ cluster: replication, logger: silentLogger });
  while (await migration.step());
}

const stages = {
  "at level 3": [],
  "during the migration": [raise],
  "after the migration": [raise, migrate],
} as const;

for (const [stage, steps] of Object.entries(stages)) {
  test(`Upgrade: buckets of level 3 are read, changed and deleted ${stage}`, async () => {
    const buckets = await openBuckets(3);
    const { must, status, settings, anonymous, listed, door } = buckets;
    for (const name of ["plain", "full", "open"]) await must("PUT", `/${name}`);
    await must("PUT", "/vault", { headers: withLocks });
    for (const [name, body] of Object.entries(documents)) await must("PUT", `/full?${name}`, { body });
    await must("PUT", "/plain?versioning", { body: versioning("Suspended") });
    await must("PUT", "/open/logo", { headers: publicRead, body: "x" });
    for (const step of steps) await step(buckets);

    assert.deepEqual(await listed(), ["full", "open", "plain", "vault"]);
    assert.deepEqual(await settings("full"), Object.keys(documents));
    assert.deepEqual(elements((await must("GET", "/plain?versioning")).text, "Status"), ["Suspended"]);
    assert.equal(await anonymous("/open/logo"), 200);
    const suspension = await door.ask("PUT", "/vault?versioning", { body: versioning("Suspended") });
    assert.equal(codeOf(suspension), "InvalidBucketState");

    await must("PUT", "/open?publicAccessBlock", { body: documents.publicAccessBlock });
    assert.equal(await anonymous("/open/logo"), 403);
    await must("DELETE", "/open?publicAccessBlock");
    assert.equal(await anonymous("/open/logo"), 200);
    for (const name of ["tagging", "cors", "lifecycle"]) await must("DELETE", `/full?${name}`);
    assert.deepEqual(await settings("full"), ["publicAccessBlock", "ownershipControls", "website"]);

    await must("PUT", "/full?lifecycle", { body: documents.lifecycle });
    assert.equal(await status("DELETE", "/open"), 409);
    for (const name of ["plain", "full", "vault"]) await must("DELETE", `/${name}`);
    assert.deepEqual(await listed(), ["open"]);
    await must("PUT", "/full");
    assert.deepEqual(await settings("full"), []);
    await raise(buckets);
    await migrate(buckets);
    assert.deepEqual([await listed(), await settings("full")], [["full", "open"], []]);
  });
}

test("Upgrade: level 3 stores settings as released nodes read them", async () => {
  const { must, cluster, api, anonymous } = await openBuckets(3);
  await must("PUT", "/marked");
  await must("PUT", "/marked/logo", { headers: publicRead, body: "x" });
  for (const [name, body] of Object.entries(documents)) await must("PUT", `/marked?${name}`, { body });
  await must("PUT", "/marked?versioning", { body: versioning("Suspended") });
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
  assert.equal((await api.ask("DELETE", "/v1/files/marked/")).status, 204);
  assert.equal(await anonymous("/marked/logo"), 403, "the publication has a copy of the blocks");
});

test("Upgrade: ExpiredObjectDeleteMarker of level 3 becomes a rule", async () => {
  const buckets = await openBuckets(3);
  const body = lifecycle("<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>");
  await buckets.must("PUT", "/tidy");
  await buckets.must("PUT", "/tidy?lifecycle", { body });
  await raise(buckets);
  await migrate(buckets);
  const rules = await buckets.service.rules.list(buckets.cluster.grant);
  assert.deepEqual(rules.at(-1), { folder: "tidy/logs/", expiresLoneMarkers: true });
});

/** The level is raised, and the migration finished, just before the request's first command. */
function upgradeFirst(buckets: Buckets): void {
  const { replication } = buckets;
  replication.interfere = async (_, order) => {
    replication.interfere = (__, next) => next();
    await raise(buckets);
    await migrate(buckets);
    return order();
  };
}

const invocation = { "amz-sdk-invocation-id": "one", "amz-sdk-request": "attempt=1" };

for (const [name, body] of Object.entries(documents))
  test(`Upgrade: ${name} is set though the level is raised during the request`, async () => {
    const buckets = await openBuckets(3);
    await buckets.must("PUT", "/raced");
    upgradeFirst(buckets);
    await buckets.must("PUT", `/raced?${name}`, { body, headers: invocation });
    assert.deepEqual(await buckets.settings("raced"), [name]);
  });

test("Upgrade: a bucket is created though the level is raised during the request", async () => {
  const buckets = await openBuckets(3);
  upgradeFirst(buckets);
  const headers = { ...invocation, ...withLocks, "x-amz-object-ownership": "ObjectWriter" };
  await buckets.must("PUT", "/raced", { headers });
  assert.deepEqual(await buckets.settings("raced"), ["ownershipControls"]);
  await buckets.must("GET", "/raced?object-lock");
});

for (const setting of ["tagging", "lifecycle", "website"] as const)
  test(`Upgrade: a bucket with ${setting} is deleted though the level is raised during the request`, async () => {
    const buckets = await openBuckets(3);
    await buckets.must("PUT", "/raced");
    await buckets.must("PUT", `/raced?${setting}`, { body: documents[setting] });
    upgradeFirst(buckets);
    await buckets.must("DELETE", "/raced", { headers: invocation });
    assert.deepEqual(await buckets.listed(), []);
  });

for (const level of [3, 4])
  test(`Upgrade: at level ${level}, a retried CreateBucket does not undo what was set in between`, async () => {
    const { must, anonymous } = await openBuckets(level);
    await must("PUT", "/again", { headers: { ...invocation, ...publicRead } });
    await must("PUT", "/again?acl", { headers: { "x-amz-acl": "private" } });
    await must("PUT", "/again", { headers: { ...invocation, ...publicRead, "amz-sdk-request": "attempt=2" } });
    assert.equal(await anonymous("/again"), 403);
  });

test("Upgrade: a marker file that an add-only key writes during the migration sets nothing", async () => {
  const buckets = await openBuckets(3);
  const as = await buckets.key("add");
  await buckets.must("PUT", "/all-files/files/one", { body: "x" });
  await raise(buckets);
  await buckets.must("PUT", "/all-files/files/", { as, headers: { "x-amz-tagging": "a=b" } });
  assert.deepEqual(await buckets.settings("files"), []);
  await migrate(buckets);
  assert.deepEqual(await buckets.settings("files"), []);
});
