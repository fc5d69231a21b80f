/** An answer that omits names is marked or refused, whether or not files have those names. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { openWithUser } from "../support/users.ts";

const { cluster, service, owner, user, as, allow, s3 } = await openWithUser();
await owner("PUT /bkt");
await owner("PUT /bkt/open/a", { body: "a" });

const documentOf = (...Statement: readonly object[]) => JSON.stringify({ Version: "2012-10-17", Statement });
const allowing = (Action: readonly string[], path: string) => ({
  Effect: "Allow",
  Action,
  Resource: `arn:aws:s3:::${path}`,
});

test("Every answer about a folder above the caller's own is marked, although no file is hidden", async () => {
  await allow({ "bkt/open/": ["list", "get", "put", "delete"] });
  const to = "2100-01-01T00:00:00Z";
  for (const [prefix, mark] of [
    ["bkt/", true],
    ["bkt/open/", undefined],
  ] as const) {
    for (const path of [
      "records?",
      "records?search=a&",
      "records?minSize=0&",
      "usage?",
      "usage?minSize=0&",
      "versions?",
      "versions?deleted=true&",
      `past?at=${to}&`,
    ])
      assert.equal(JSON.parse((await user(`GET /v1/${path}prefix=${prefix}`)).text).isPartial, mark, path);
    for (const [path, body] of [
      ["purges", { prefix }],
      ["reverts?dryRun=true", { prefix, to }],
    ] as const)
      assert.equal(JSON.parse((await user(`POST /v1/${path}`, { body })).text).isPartial, mark, path);
    assert.equal((await user(`GET /v1/archive?prefix=${prefix}`)).headers["deposito-partial"], mark && "true");
  }
  for (const line of ["GET /v1/buckets", "GET /v1/cluster/unsafe-files"]) {
    assert.equal(JSON.parse((await user(line)).text).isPartial, true, line);
    assert.equal(JSON.parse((await owner(line)).text).isPartial, undefined, line);
  }
});

test("A listing of all-files is refused, with the bucket's name, if a Deny would take a bucket out of it", async () => {
  await owner("PUT /tls-only");
  const Condition = { Bool: { "aws:SecureTransport": "false" } };
  const body = documentOf({ ...allowing(["s3:*"], "tls-only/*"), Effect: "Deny", Principal: "*", Condition });
  await owner("PUT /tls-only?policy", { body });
  for (const query of ["list-type=2", "delimiter=/", "versions", "uploads"]) {
    await allow({ "bkt/": ["list", "put"], "tls-only/": ["list", "put"] });
    for (const { status, text } of [
      await s3.request("GET", `/all-files?${query}`),
      await user(`GET /all-files?${query}`),
    ]) {
      assert.equal(status, 403, query);
      assert.match(text, /omit names in tls-only\//);
    }
    await owner(`GET /all-files?${query}&prefix=bkt/`);
    await allow({ "bkt/": ["list", "put"] });
    assert.equal((await user(`GET /all-files?${query}`)).status, 200, "a key without that bucket still lists its own");
  }
  await owner("DELETE /tls-only?policy");
});

test("A policy's actions cover other keys' uploads under its resources, and a right on a folder does not", async () => {
  /** Whether the owner's upload is listed, and the statuses of adding a part, listing the parts and aborting. */
  const tryOn = async (name: string) => {
    const [, id = ""] = /<UploadId>([^<]+)/.exec((await owner(`POST /${name}?uploads`)).text) ?? [];
    const path = `/${name}?uploadId=${id}`;
    await owner(`PUT ${path}&partNumber=1`, { body: "part" });
    const results: unknown[] = [(await user("GET /all-files?uploads")).text.includes(id)];
    for (const line of [`PUT ${path}&partNumber=2`, `GET ${path}`, `DELETE ${path}`])
      results.push((await user(line)).status);
    return results;
  };
  await owner("PUT /other");
  await allow({ "": ["list", "get", "put", "delete"] });
  const document = documentOf(
    allowing(["s3:ListBucketMultipartUploads"], "bkt"),
    allowing(["s3:PutObject", "s3:ListMultipartUploadParts", "s3:AbortMultipartUpload"], "bkt/open/*"),
  );
  await service.policies.set(cluster.grant, { name: "cleaner", document });
  await service.users.set(cluster.grant, as.clientId, { policies: ["cleaner"] });
  assert.deepEqual(await tryOn("bkt/open/film"), [true, 404, 200, 204]);
  assert.deepEqual(await tryOn("bkt/film"), [true, 404, 404, 404]);
  assert.deepEqual(await tryOn("other/film"), [false, 404, 404, 404]);
  await service.users.set(cluster.grant, as.clientId, { policies: ["readwrite"] });
  assert.deepEqual(await tryOn("other/film"), [true, 404, 200, 204]);
});

test("A question about all files names the Deny of a foreign bucket only to the owner", async () => {
  await service.users.set(cluster.grant, as.clientId, { policies: [] });
  await allow({ "bkt/": ["list", "get"] });
  await owner("PUT /salaries");
  const body = documentOf({ ...allowing(["s3:*"], "salaries/*"), Effect: "Deny", Principal: "*" });
  await owner("PUT /salaries?policy", { body });
  const sourceFor = async (send: typeof user, path: string) =>
    JSON.parse((await send("POST /v1/users/alice/can", { body: { action: "get", path } })).text).statement.source;

  assert.doesNotMatch((await user("GET /")).text, /salaries/);
  assert.equal(await sourceFor(user, "/"), "the policy of a bucket");
  assert.match(await sourceFor(user, "salaries/a"), /salaries/);
  assert.match(await sourceFor(owner, "/"), /salaries/);
  await owner("DELETE /salaries?policy");
});

test("A refused listing of a prefix names the statement of its own bucket", async () => {
  await allow({ "bkt/": ["list", "get"] });
  const body = documentOf({ ...allowing(["s3:ListBucket"], "bkt"), Effect: "Deny", Principal: "*" });
  await owner("PUT /bkt?policy", { body });
  const { text } = await user("GET /bkt?list-type=2&prefix=open/");
  assert.match(text, /this prefix in bkt\/: statement 1 of the policy of the bucket bkt denies it/);
  await owner("DELETE /bkt?policy");
});
