import assert from "node:assert/strict";
import { test } from "node:test";
import { codeOf } from "../support/responses.ts";
import type { S3Client, S3Response } from "../support/s3-client.ts";
import { startS3Server } from "../support/start-server.ts";

const dayMs = 86_400_000;

const { cluster, s3 } = await startS3Server(2);

const send = (...args: Parameters<S3Client["request"]>): Promise<S3Response> => s3.request(...args);
const idOf = ({ headers }: S3Response) => String(headers["x-amz-version-id"]);
const inDays = (days: number) => new Date(cluster.clock.wallMs() + days * dayMs).toISOString();
const bypass = { "x-amz-bypass-governance-retention": "true" };

function retention(mode: string, days: number): string {
  return `<Retention><Mode>${mode}</Mode><RetainUntilDate>${inDays(days)}</RetainUntilDate></Retention>`;
}
function defaultRetention(period: string): string {
  const rule = `<Rule><DefaultRetention><Mode>COMPLIANCE</Mode>${period}</DefaultRetention></Rule>`;
  return `<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>${rule}</ObjectLockConfiguration>`;
}

async function newBucket(name: string): Promise<string> {
  const headers = { "x-amz-bucket-object-lock-enabled": "true" };
  assert.equal((await send("PUT", `/${name}`, { headers })).status, 200);
  return `/${name}`;
}
/** Uploads an object and returns the path of the new version. */
async function put(path: string, body: string, headers = {}): Promise<string> {
  const response = await send("PUT", path, { body, headers });
  assert.equal(response.status, 200, response.text);
  return `${path}?versionId=${idOf(response)}`;
}

test("S3 object lock: a bucket created with object lock has versioning, which cannot be suspended", async () => {
  const bucket = await newBucket("made");
  assert.match((await send("GET", `${bucket}?versioning`)).text, /<Status>Enabled/);
  const body = "<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>";
  assert.equal(codeOf(await send("PUT", `${bucket}?versioning`, { body })), "InvalidBucketState");
  const response = await send("GET", `${bucket}?object-lock`);
  assert.match(response.text, /<ObjectLockEnabled>Enabled<\/ObjectLockEnabled><\/ObjectLockConfiguration>$/);
});

test("S3 object lock: a bucket's default retention round-trips and applies to new objects", async () => {
  const bucket = await newBucket("usual");
  for (const period of ["<Years>1</Years>", "<Days>365</Days>", "<Days>2</Days>"]) {
    assert.equal((await send("PUT", `${bucket}?object-lock`, { body: defaultRetention(period) })).status, 200);
    assert.ok((await send("GET", `${bucket}?object-lock`)).text.includes(period), period);
  }
  const version = await put(`${bucket}/a`, "one");
  const { headers } = await send("HEAD", version);
  assert.deepEqual(
    [headers["x-amz-object-lock-mode"], headers["x-amz-object-lock-retain-until-date"]],
    ["COMPLIANCE", inDays(2)],
  );
  assert.equal(codeOf(await send("DELETE", version, { headers: bypass })), "AccessDenied");
  const without = "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>";
  await send("PUT", `${bucket}?object-lock`, { body: without });
  assert.equal((await send("DELETE", await put(`${bucket}/a`, "two"))).status, 204);
});

test("S3 object lock: an invalid lock is refused with S3's error code, and nothing is stored", async () => {
  const bucket = await newBucket("wrong");
  await put(`${bucket}/a`, "one");
  await send("PUT", "/plain");
  await send("PUT", "/plain/a", { body: "one" });
  const governance = { "x-amz-object-lock-mode": "GOVERNANCE" };
  const until = { "x-amz-object-lock-retain-until-date": inDays(1) };
  const past = { "x-amz-object-lock-retain-until-date": inDays(-1) };
  for (const [url, body, headers, code] of [
    [`${bucket}?object-lock`, defaultRetention(""), {}, "MalformedXML"],
    [`${bucket}?object-lock`, defaultRetention("<Days>1</Days><Years>1</Years>"), {}, "MalformedXML"],
    [`${bucket}?object-lock`, defaultRetention("<Days>0</Days>"), {}, "InvalidRetentionPeriod"],
    [`${bucket}?object-lock`, defaultRetention("<Years>101</Years>"), {}, "InvalidRetentionPeriod"],
    ["/plain?object-lock", defaultRetention("<Days>1</Days>"), {}, "InvalidBucketState"],
    [`${bucket}/a?retention`, retention("governance", 1), {}, "MalformedXML"],
    [`${bucket}/a?retention`, retention("GOVERNANCE", -1), {}, "InvalidArgument"],
    [`${bucket}/a?legal-hold`, "<LegalHold><Status>on</Status></LegalHold>", {}, "MalformedXML"],
    [`${bucket}/b?legal-hold`, "<LegalHold><Status>ON</Status></LegalHold>", {}, "NoSuchKey"],
    ["/plain/a?retention", retention("GOVERNANCE", 1), {}, "InvalidRequest"],
    ["/plain/a", "two", { ...governance, ...until }, "InvalidRequest"],
    [`${bucket}/a`, "two", governance, "InvalidArgument"],
    [`${bucket}/a`, "two", { ...governance, ...past }, "InvalidArgument"],
    [`${bucket}/a`, "two", { "x-amz-object-lock-legal-hold": "yes" }, "InvalidArgument"],
  ] as const)
    assert.equal(codeOf(await send("PUT", url, { body, headers })), code, `${url} ${JSON.stringify(headers)}`);
  for (const path of ["/plain/a", `${bucket}/a`]) assert.equal((await send("GET", path)).text, "one");
  assert.equal(codeOf(await send("GET", "/plain?object-lock")), "ObjectLockConfigurationNotFoundError");
  assert.equal(codeOf(await send("GET", `${bucket}/a?retention`)), "NoSuchObjectLockConfiguration");
});

test("S3 object lock: a retention can be shortened only in governance mode, and only with the bypass header", async () => {
  const bucket = await newBucket("shorter");
  const version = await put(`${bucket}/a`, "one");
  await put(`${bucket}/a`, "two");
  const change = async (body: string, headers = {}) =>
    (await send("PUT", version.replace("?", "?retention&"), { body, headers })).status;
  assert.equal(await change(retention("GOVERNANCE", 3)), 200);
  assert.equal(await change(retention("GOVERNANCE", 2)), 403);
  assert.equal(await change("<Retention/>"), 403);
  assert.equal(await change("<Retention/>", bypass), 200);
  assert.equal(await change(retention("GOVERNANCE", 2)), 200);
  assert.equal((await send("DELETE", version)).status, 403);
  assert.equal(await change(retention("COMPLIANCE", 2), bypass), 200);
  assert.equal(await change(retention("COMPLIANCE", 1), bypass), 403);
  assert.equal((await send("DELETE", version, { headers: bypass })).status, 403);
  assert.equal((await send("GET", version)).text, "one");
  const response = await send("GET", version.replace("?", "?retention&"));
  assert.match(response.text, new RegExp(`<Mode>COMPLIANCE</Mode><RetainUntilDate>${inDays(2)}`));
});

test("S3 object lock: a version cannot be deleted until its legal hold is released, and a copy inherits no locks", async () => {
  const bucket = await newBucket("held");
  const version = await put(`${bucket}/a`, "one", { "x-amz-object-lock-legal-hold": "ON" });
  assert.equal((await send("DELETE", `${bucket}/a`)).status, 204, "this only adds a delete marker");
  assert.equal((await send("DELETE", version, { headers: bypass })).status, 403);
  assert.equal((await send("HEAD", version)).headers["x-amz-object-lock-legal-hold"], "ON");
  const copied = await send("PUT", `${bucket}/b`, { headers: { "x-amz-copy-source": version } });
  assert.equal(copied.status, 200);
  const copy = `${bucket}/b?versionId=${idOf(copied)}`;
  assert.equal((await send("DELETE", copy)).status, 204);
  const end = { body: "<LegalHold><Status>OFF</Status></LegalHold>" };
  assert.equal((await send("PUT", version.replace("?", "?legal-hold&"), end)).status, 200);
  assert.match((await send("GET", version.replace("?", "?legal-hold&"))).text, /<Status>OFF</);
  assert.equal((await send("DELETE", version)).status, 204);
});

test("S3 object lock: DeleteObjects keeps locked versions, and an add-only key cannot bypass a retention", async () => {
  const bucket = await newBucket("many");
  const lock = { "x-amz-object-lock-mode": "GOVERNANCE", "x-amz-object-lock-retain-until-date": inDays(1) };
  const [locked, free] = [await put(`${bucket}/a`, "one", lock), await put(`${bucket}/b`, "two")];
  const objects = [locked, free].map((path) => {
    const [, key, id] = /([ab])\?versionId=(.*)/.exec(path) ?? [];
    return `<Object><Key>${key}</Key><VersionId>${id}</VersionId></Object>`;
  });
  const batch = { body: `<Delete>${objects.join("")}</Delete>` };
  const { text } = await send("POST", `${bucket}?delete`, batch);
  assert.match(text, /<Deleted><Key>b<.*<Error><Key>a<.*AccessDenied/);
  const { service } = cluster.node(0);
  const { key, secret } = await service.addKey(cluster.grant, {
    label: undefined,
    can: "add",
    folder: "many/",
    endsAt: undefined,
  });
  const as = { clientId: key.keyId, secret };
  assert.equal((await send("DELETE", locked, { headers: bypass, as })).status, 403);
  const shorter = { headers: bypass, body: "<Retention/>", as };
  assert.equal((await send("PUT", locked.replace("?", "?retention&"), shorter)).status, 403);
  assert.match((await send("POST", `${bucket}?delete`, { ...batch, headers: bypass })).text, /<Deleted><Key>a</);
});
