/** A `Deny` must hold however a request is spelled, and whichever API carries it. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { Principal } from "../../../../node/service/policy/principal.ts";
import { openWithUser } from "../support/users.ts";

const arn = "arn:aws:s3:::";
const everything = { Effect: "Allow", Action: "s3:*", Resource: "*" };
const deny = (Action: string | string[], path: string, Condition?: object) => ({
  Effect: "Deny",
  Action,
  Resource: arn + path,
  Condition,
});
const documentOf = (...Statement: readonly object[]) => JSON.stringify({ Version: "2012-10-17", Statement });
const versioning = (status: string) => ({
  body: `<VersioningConfiguration><Status>${status}</Status></VersioningConfiguration>`,
});

const { cluster, service, owner, user, as, s3 } = await openWithUser();
await owner("PUT /bkt");
await owner("PUT /bkt/secret/s", { body: "secret", headers: { "x-amz-tagging": "class=secret" } });

async function attach(...statements: readonly object[]) {
  await service.policies.set(cluster.grant, { name: "tried", document: documentOf(...statements) });
  await service.users.set(cluster.grant, as.clientId, { policies: ["tried"] });
}
const statusOf = async (...request: Parameters<typeof user>) => (await user(...request)).status;

test("Deny: an upload id in the query does not hide a request's headers", async () => {
  await attach(everything, deny("s3:PutObject*", "*", { StringEquals: { "s3:x-amz-acl": "public-read" } }));
  const headers = { "x-amz-acl": "public-read" };
  for (const line of ["PUT /bkt/secret/s?acl&uploadId=x", "POST /bkt/new?uploads&uploadId=x"])
    assert.equal(await statusOf(line, { headers }), 403, line);
});

test("Deny: a condition on the source of a copy sees the file that is read, also for a part", async () => {
  await attach(everything, deny("s3:PutObject", "*", { StringLike: { "s3:x-amz-copy-source": "bkt/secret/*" } }));
  const [, id] = /<UploadId>(.*?)</.exec((await user("POST /bkt/copy?uploads")).text) ?? [];
  for (const line of ["PUT /bkt/copy", `PUT /bkt/copy?partNumber=1&uploadId=${id}`])
    for (const source of ["/bkt/%73ecret/s", "all-files/bkt/secret/s"])
      assert.equal(await statusOf(line, { headers: { "x-amz-copy-source": source } }), 403, `${line} ${source}`);
  assert.equal(await statusOf("PUT /bkt/copy", { body: "plain" }), 200);
});

test("Deny: without versioning, the version null is the object itself", async () => {
  await attach(everything, deny(["s3:GetObject", "s3:DeleteObject"], "bkt/secret/*"));
  for (const method of ["GET", "DELETE"]) assert.equal(await statusOf(`${method} /bkt/secret/s?versionId=null`), 403);
});

test("Deny: of an object is also one of its versions", async () => {
  await attach(everything, deny(["s3:GetObject", "s3:DeleteObject", "s3:ListBucket"], "versioned/*"));
  await owner("PUT /versioned");
  await owner("PUT /versioned?versioning", versioning("Enabled"));
  const { headers } = await owner("PUT /versioned/a");
  const version = `/versioned/a?versionId=${String(headers["x-amz-version-id"])}`;
  for (const line of [`GET ${version}`, `DELETE ${version}`, "GET /versioned?versions"])
    assert.equal(await statusOf(line), 403, line);
});

test("Deny: an empty referrer is that of a request without the header", async () => {
  await attach(everything, deny("s3:GetObject", "*", { StringEquals: { "aws:Referer": "" } }));
  assert.equal(await statusOf("GET /bkt/secret/s"), 403);
  assert.equal(await statusOf("GET /bkt/secret/s", { headers: { referer: "http://127.0.0.1/" } }), 200);
});

test("Deny: a listing says that it may hide names", async () => {
  await attach(everything, deny("s3:ListBucket", "bkt", { StringLike: { "s3:prefix": "secret/*" } }));
  const isPartial = async (prefix: string) =>
    JSON.parse((await user(`GET /v1/records?prefix=${prefix}`)).text).isPartial;
  assert.deepEqual([await isPartial("bkt/"), await isPartial("bkt/open/")], [true, undefined]);
});

test("Deny: the refusal of a prefix does not claim that the bucket cannot be listed", async () => {
  await attach(everything, deny("s3:ListBucket", "bkt", { StringLike: { "s3:prefix": "secret/*" } }));
  assert.match((await user("GET /bkt?prefix=secret/")).text, /s3:ListBucket is refused for this prefix in bkt\//);
});

test("Deny: a policy that allows nothing applies anew when it is replaced", async () => {
  await attach(everything);
  for (const [path, status] of [
    ["other/*", 200],
    ["bkt/*", 403],
    ["other/*", 200],
  ] as const) {
    await service.policies.set(cluster.grant, { name: "only", document: documentOf(deny("s3:GetObject", path)) });
    if (!(await service.users.get(cluster.grant, as.clientId)).policies.includes("only"))
      await service.users.set(cluster.grant, as.clientId, { attach: ["only"] });
    assert.equal(await statusOf("GET /bkt/secret/s"), status, path);
  }
});

test("Deny: a condition on tags holds for those that a move takes along", async () => {
  await attach(
    everything,
    deny("s3:PutObject", "bkt/out/*", { StringEquals: { "s3:RequestObjectTag/class": "secret" } }),
  );
  assert.equal(await statusOf("PATCH /v1/records/bkt/secret/s", { body: { name: "bkt/out/s" } }), 403);
});

test("Deny: a condition on the connection holds for each request of a resumable upload", async () => {
  await attach(everything, deny("s3:PutObject", "*", { StringEquals: { "aws:UserAgent": "other" } }));
  const tus = { "tus-resumable": "1.0.0" };
  const created = await user("POST /v1/uploads", {
    headers: { ...tus, "upload-length": "1", "upload-metadata": `name ${btoa("bkt/resumed")}` },
  });
  const line = `PATCH ${new URL(String(created.headers.location), "http://127.0.0.1").pathname}`;
  const headers = { ...tus, "upload-offset": "0", "content-type": "application/offset+octet-stream" };
  assert.equal(await statusOf(line, { headers: { ...headers, "user-agent": "other" }, body: "x" }), 403);
  assert.equal(await statusOf(line, { headers, body: "x" }), 204);
});

test("Deny: whoever may not delete destroys no old version by writing, with or without a key", async () => {
  await attach(everything, deny("s3:Delete*", "*"));
  await owner("PUT /kept");
  for (const key of ["a", "b", "c"]) await owner(`PUT /kept/${key}`, { body: "first" });
  await owner("PUT /kept?versioning", versioning("Enabled"));
  for (const key of ["a", "b", "c"]) await owner(`PUT /kept/${key}`, { body: "second" });
  await owner("PUT /kept?versioning", versioning("Suspended"));
  const open = { Effect: "Allow", Principal: "*", Action: "s3:PutObject", Resource: `${arn}kept/*` };
  await owner("PUT /kept?policy", { body: documentOf(open) });
  assert.equal(await statusOf("PUT /kept/a", { body: "third" }), 200);
  assert.equal((await s3.send("PUT", "/kept/b", { body: "third" })).status, 200);
  await attach(everything, deny("s3:Delete*", "kept/*"));
  await owner("PUT /bkt/moved", { body: "third" });
  assert.equal(await statusOf("PATCH /v1/records/bkt/moved", { body: { name: "kept/c" } }), 200);
  for (const key of ["a", "b", "c"])
    assert.equal((await owner(`GET /kept?versions&prefix=${key}`)).text.match(/<Version>/g)?.length, 3, key);
});

test("A policy for one's own key can neither ask about tags nor keep a node busy", async () => {
  const grant = await service.authenticate(as);
  const add = (statement: object) =>
    service.users.addServiceAccount(grant, { parent: as.clientId, policy: documentOf(everything, statement) });
  const byTag = deny("s3:GetObject", "*", { StringEquals: { "s3:ExistingObjectTag/class": "secret" } });
  await assert.rejects(add(byTag), { message: /^statement 2: only an administrator/ });
  await assert.rejects(add(deny("s3:*", "*a".repeat(300))), { message: /512 characters together/ });
  await add(deny("s3:*", "bkt/*.tmp"));
});

function denying(count: number) {
  const Resource = Array.from({ length: count }, (_, at) => `${arn}bkt/${at}/*/private/*`);
  return { ...deny("s3:DeleteObject", ""), Resource };
}

test("Policies: a key with full access may write any number of wildcards", async () => {
  const policy = documentOf(denying(400));
  await attach(denying(400));
  await service.users.addServiceAccount(cluster.grant, { parent: as.clientId, policy });
  assert.equal(service.policies.checkTemporaryKey(cluster.grant, policy), policy);
});

test("Policies: a bucket's user may fill its policy with wildcards", async (t) => {
  t.after(() => owner("DELETE /bkt?policy"));
  await attach({ ...everything, Resource: `${arn}bkt/*` });
  assert.equal(await statusOf("PUT /bkt?policy", { body: documentOf({ ...denying(550), Principal: "*" }) }), 204);
  assert.equal(await statusOf("DELETE /bkt/549/a/private/b"), 403);
});

test("Policies: many requests, or one for many names, let the event loop turn between slow decisions", async (t) => {
  const keys = Array.from({ length: 60 }, (_, at) => `many/${at}`);
  for (const key of keys) await owner(`PUT /bkt/${key}`, { body: "x" });
  await Promise.all(keys.map((key) => owner(`POST /bkt/${key}?uploads`)));
  await attach(everything, deny("s3:ListBucket", "bkt", { StringLike: { "s3:prefix": "*/secret/*" } }));
  // Each name takes 5 ms in each tick that asks about it.
  const inTick = new Set<string>();
  let [addedMs, most] = [0, 0];
  const monotonicMs = cluster.clock.monotonicMs.bind(cluster.clock);
  t.mock.method(cluster.clock, "monotonicMs", () => monotonicMs() + addedMs);
  const { decide } = Principal.prototype;
  t.mock.method(Principal.prototype, "decide", function (this: Principal, question: Parameters<typeof decide>[0]) {
    if (inTick.size === 0) setImmediate(() => inTick.clear());
    if (!inTick.has(question.name)) addedMs += 5;
    most = Math.max(most, inTick.add(question.name).size);
    return decide.call(this, question);
  });
  const body = `<Delete>${keys.map((key) => `<Object><Key>${key}</Key></Object>`).join("")}</Delete>`;
  const deletion = ["POST /bkt?delete", { body }] as const;

  const stalling: string[] = [];
  const check = async (...request: Parameters<typeof user>) => {
    most = 0;
    assert.equal(await statusOf(...request), 200, request[0]);
    if (most === 0 || most >= 20) stalling.push(`${request[0]}: ${most} names in one tick`);
  };

  await check("GET /v1/records?prefix=bkt/many/");
  await Promise.all(keys.map((key) => check(`GET /bkt/${key}`)));
  // A listing that hides nothing asks about no name, so it cannot pace the decisions that follow it.
  await attach(everything, deny("s3:*", "other/*/secret/*"));
  const to = new Date(cluster.clock.wallMs()).toISOString();
  await check("GET /bkt?uploads");
  await check("GET /v1/archive?prefix=bkt/many/");
  await check("POST /v1/archive/selection", { body: { names: keys.map((key) => `bkt/${key}`), folder: "bkt/" } });
  await check("POST /v1/reverts", { body: { prefix: "bkt/many/", to } });
  await check(...deletion);
  await check(...deletion);
  await check("POST /v1/purges", { body: { prefix: "bkt/many/" } });
  assert.deepEqual(stalling, []);
});
