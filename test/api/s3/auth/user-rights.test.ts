/** What follows when a user's actions are not one of the presets, or differ between prefixes. */

import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { test } from "node:test";
import { suggestPublicName } from "../../../../client/base/bucket-names.ts";
import { presetActions } from "../../../../node/catalog/model/rights.ts";
import { useCheapKeyDerivation } from "../../../support/cheap-key-derivation.ts";
import { documents, publicRead, versioning } from "../support/buckets.ts";
import { elements, uploadIdOf } from "../support/responses.ts";
import { openWithUser, type Send, type SendOptions } from "../support/users.ts";

useCheapKeyDerivation();

const secretBytes = "the secret bytes";
const sha256 = hash("sha256", secretBytes);
const described = { "content-type": "text/x-hidden", "deposito-description": "hidden", "cache-control": "hidden" };

async function expectStatuses(send: Send, rows: readonly (readonly [number, string, SendOptions?])[]): Promise<void> {
  for (const [expected, line, options] of rows) {
    const { status, text } = await send(line, options);
    assert.equal(status, expected, `${line} ${JSON.stringify(options)}: ${text}`);
  }
}

function parse({ text }: { readonly text: string }): Record<string, unknown> {
  return JSON.parse(text) as Record<string, unknown>;
}

test("A write-only user cannot confirm a guess about a file through a condition", async () => {
  const { owner, user, allow } = await openWithUser();
  const { headers } = await owner("PUT /v1/files/box/a", { body: secretBytes });
  await owner("PUT /box?versioning", { body: versioning("Enabled") });
  await allow({ "box/": ["put", "delete"] });
  const lines = ["PUT /box/a", "PUT /v1/files/box/a", "DELETE /v1/files/box/a", "DELETE /box/a?versionId=null"];
  const conditions = [
    { "if-match": String(headers.etag) },
    { "if-match": '"wrong"' },
    { "if-none-match": String(headers.etag) },
    { "if-unmodified-since": "Sun, 06 Nov 1994 08:49:37 GMT" },
  ];
  for (const line of [...lines, "DELETE /box/a?tagging&versionId=null"])
    for (const condition of conditions) await expectStatuses(user, [[403, line, { headers: condition }]]);
  await expectStatuses(user, [[403, "DELETE /box/a", { headers: { "x-amz-if-match-size": "1" } }]]);
  for (const line of ["PUT /v1/files/box/a", "DELETE /v1/files/box/a"]) {
    const { status, text } = await user(line, { headers: { "if-none-match": "*" } });
    assert.deepEqual([status, text.includes(sha256)], [412, false], text);
  }
});

test("A write-only user's deposit is answered alike whatever the file held", async () => {
  const { owner, user, allow } = await openWithUser();
  await allow({ "": ["put"] });
  const answers: unknown[] = [];
  for (const body of [secretBytes, "other bytes"]) {
    await owner("PUT /v1/files/box/a", { body, headers: described });
    const byDigest = { changes: [{ name: "box/a", deposit: { sha256, size: secretBytes.length } }] };
    assert.match((await user("POST /v1/changes", { body: byDigest })).text, /bytes-needed/);
    const response = await user("PUT /v1/files/box/a", { body: secretBytes });
    assert.doesNotMatch(response.text + JSON.stringify((await owner("GET /box/a")).headers), /hidden/);
    answers.push([response.status, parse(response)["outcome"]]);
  }
  assert.deepEqual(answers, Array(2).fill([200, "replaced"]));
});

test("A repeated batch does not show a user what others have since put where it may not read", async () => {
  const { owner, user, allow } = await openWithUser();
  await owner("PUT /v1/files/own/a", { body: "mine" });
  await allow({ "own/": presetActions.write, "box/": ["add"] });
  const move = { body: { changes: [{ name: "own/a", edit: { name: "box/a" } }] }, headers: { "idempotency-key": "k" } };
  for (const attempt of ["first", "retry"])
    assert.match((await user("POST /v1/changes", move)).text, /edited/, attempt);
  await owner("PUT /v1/files/box/a", { body: secretBytes });
  assert.equal((await user("POST /v1/changes", move)).text.includes(sha256), false);
});

test("A write-only user finishes its own uploads, but copies no part and stops when its right is gone", async () => {
  const { owner, user, allow } = await openWithUser();
  await owner("PUT /v1/files/box/a", { body: secretBytes });
  const foreign = uploadIdOf(await owner("POST /box/a?uploads"));
  await allow({ "": ["put"] });
  const id = uploadIdOf(await user("POST /box/a?uploads"));
  const part = `PUT /box/a?partNumber=1&uploadId=${id}`;
  const { headers } = await user(part, { body: "in parts" });
  assert.deepEqual(elements((await user("GET /box?uploads")).text, "UploadId"), [id]);
  const body = `<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>${headers.etag}</ETag></Part></CompleteMultipartUpload>`;
  await expectStatuses(user, [
    [404, `GET /box/a?uploadId=${foreign}`],
    [403, part, { headers: { "x-amz-copy-source": "/box/a" } }],
    [200, `POST /box/a?uploadId=${id}`, { body }],
    [200, `POST /box/a?uploadId=${id}`, { body }],
  ]);
  assert.equal((await owner("GET /box/a")).text, "in parts");

  const tus = { "tus-resumable": "1.0.0" };
  const startTus = async () => {
    const creation = { ...tus, "upload-length": "3", "upload-metadata": `name ${btoa("box/a")}` };
    const { location } = (await user("POST /v1/uploads", { headers: creation })).headers;
    return `PATCH ${new URL(String(location), "http://localhost").pathname}`;
  };
  const bytes = (text: string) => ({
    body: text,
    headers: { ...tus, "upload-offset": "0", "content-type": "application/offset+octet-stream" },
  });
  await expectStatuses(user, [[204, await startTus(), bytes("tus")]]);
  const [lateTus, lateId] = [await startTus(), uploadIdOf(await user("POST /box/a?uploads"))];
  await allow({ "box/": ["get"], "other/": ["put"] });
  await expectStatuses(user, [
    [403, lateTus, bytes("new")],
    [403, `PUT /box/a?partNumber=1&uploadId=${lateId}`, { body: "new" }],
    [204, `DELETE /box/a?uploadId=${lateId}`],
  ]);
  assert.equal((await owner("GET /box/a")).text, "tus");
});

test("A listing has metadata and tags only for the files that the user may read", async () => {
  const { owner, user, allow } = await openWithUser();
  await owner("PUT /box");
  for (const name of ["hidden", "shown"]) {
    const headers = {
      "x-amz-meta-a": `${name}-1`,
      "x-amz-tagging": `a=${name}-2`,
      "deposito-description": `${name}-3`,
    };
    await owner(`PUT /box/${name}`, { headers });
  }
  await allow({ "box/": ["list", "delete"], "box/sh": ["get", "delete"] });
  for (const line of ["GET /box?list-type=2&metadata=true", "GET /box?versions&metadata=true", "GET /v1/records"]) {
    const { text } = await user(line);
    assert.deepEqual([/hidden/.test(text), /hidden-\d/.test(text), /shown-\d/.test(text)], [true, false, true], line);
  }
});

test("A prefix need not end in a slash, and any action in a bucket shows the bucket and nothing else", async () => {
  const { owner, user, allow } = await openWithUser();
  for (const name of ["example-1/a", "example-2/a", "exit/a", "logs/app-1", "logs/db-1", "private/a"])
    await owner(`PUT /v1/files/${name}`);
  for (const bucket of ["example-3", "inbox"]) await owner(`PUT /${bucket}`);
  await allow({ example: ["get"], "logs/app": ["list"], "inbox/a/": ["add"] });
  const buckets = ["example-1", "example-2", "example-3", "inbox", "logs"];
  assert.deepEqual(elements((await user("GET /")).text, "Name"), buckets);
  for (const bucket of buckets)
    await expectStatuses(user, [
      [200, `HEAD /${bucket}`],
      [200, `GET /${bucket}?location`],
    ]);
  await expectStatuses(user, [
    [404, "HEAD /example-4"],
    [403, "HEAD /exit"],
    [403, "GET /logs/db-1"],
    [403, "GET /logs/app-1"],
    [403, "GET /logs/app-missing"],
  ]);
  await expectStatuses(user, [[403, "GET /all-files?list-type=2"]]);
  assert.deepEqual(elements((await user("GET /all-files?list-type=2&prefix=logs/app")).text, "Key"), ["logs/app-1"]);
  await allow({});
  await expectStatuses(user, [
    [403, "GET /"],
    [403, "GET /v1/records?delimiter=/"],
  ]);
});

test("A user creates the bucket that its rights name, and cannot delete it over files that it cannot list", async () => {
  const { owner, user, allow, listBuckets } = await openWithUser();
  await allow({ "box/": ["bucket"] });
  await expectStatuses(user, [[200, "PUT /box"]]);
  assert.deepEqual(await listBuckets(), ["box"]);
  await owner("PUT /box/a");
  await expectStatuses(user, [
    [409, "DELETE /box"],
    [403, "PUT /other"],
  ]);
  await owner("DELETE /box/a");
  await expectStatuses(user, [[204, "DELETE /box"]]);
  assert.deepEqual(await listBuckets(), []);
});

test("Without delete, a user destroys no noncurrent version by writing or moving over it", async () => {
  const { owner, user, allow } = await openWithUser();
  await allow({ "own/": presetActions.write, "box/": ["put"] });
  await owner("PUT /v1/files/own/a", { body: "moved" });
  for (const name of ["a", "b"]) await owner(`PUT /v1/files/box/${name}`, { body: "the null version" });
  await owner("PUT /box?versioning", { body: versioning("Enabled") });
  for (const name of ["a", "b"]) await owner(`PUT /box/${name}`, { body: "a version" });
  await owner("PUT /box?versioning", { body: versioning("Suspended") });
  await expectStatuses(user, [
    [200, "PUT /box/a", { body: "new" }],
    [200, "PATCH /v1/records/own/a", { body: { name: "box/b" } }],
  ]);
  const keys = elements((await owner("GET /box?versions")).text, "Key");
  assert.deepEqual(keys, ["a", "a", "a", "b", "b", "b"]);
});

test("A revert takes no bytes from where the user may not read, and is refused where it may not write", async () => {
  const { cluster, owner, user, allow } = await openWithUser();
  await owner("PATCH /v1/rules", { body: { folder: "", keepVersionsDays: 30 } });
  const { version } = parse(await owner("PUT /v1/files/own/a", { body: secretBytes }));
  const to = new Date(cluster.clock.wallMs()).toISOString();
  cluster.clock.advance(1000);
  await owner("PATCH /v1/records/own/a", { body: { name: "vault/a" } });
  await allow({ "own/": presetActions.write, "vault/": ["list", "put", "delete"] });
  await expectStatuses(user, [
    [404, `GET /v1/files/own/a?version=${String(version)}`],
    [404, "POST /v1/versions/own/a", { body: { version } }],
    [403, "POST /v1/versions/own/b", { body: { version, from: "vault/a" } }],
    [403, "POST /v1/reverts", { body: { prefix: "", all: true, to } }],
  ]);
  assert.deepEqual(parse(await user("POST /v1/reverts", { body: { prefix: "own/", to } }))["lostNames"], ["own/a"]);
  await allow({ "own/": presetActions.write, "vault/": ["get", "put"] });
  assert.doesNotMatch((await user("GET /v1/versions/own/a")).text, /vault/);
  assert.equal(parse(await user("POST /v1/reverts", { body: { prefix: "own/", to } }))["reverted"], 1);
  await expectStatuses(owner, [[200, "GET /v1/files/vault/a"]]);
});

test("Any right shows what is public where it applies, also through a parent folder, and nothing else", async () => {
  const { owner, user, allow } = await openWithUser();
  for (const name of ["team/own/a", "team/other/a"]) await owner(`PUT /v1/files/${name}`);
  await owner("PUT /v1/public-folders/team/other/", { body: { name: "others" } });
  const Resource = ["own/*.jpg", "other/unlisted"].map((pattern) => `arn:aws:s3:::team/${pattern}`);
  const Statement = [{ Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource }];
  await owner("PUT /team?policy", { body: JSON.stringify({ Version: "2012-10-17", Statement }) });
  await allow({ "team/own/": ["add"] });
  const { text } = await user("GET /v1/public-folders");
  assert.match(text, /"folder":"team\/".*"patterns":\["own\/\*\.jpg"\]/);
  assert.doesNotMatch(text, /other/);
});

test("The action configure inside a prefix changes nothing outside it", async () => {
  const { owner, user, allow, anonymousStatus } = await openWithUser();
  for (const name of ["team/own/a", "team/other/a", "photos/a"]) await owner(`PUT /v1/files/${name}`);
  await owner("PUT /v1/public-folders/team/other/", { body: { name: "others" } });
  await allow({ "team/": presetActions.write, "team/own/": ["configure"] });
  const rule = (folder: string) => ({ body: { folder, deleteAfterDays: 1 } });
  await expectStatuses(user, [
    [403, "PATCH /v1/rules", rule("")],
    [403, "PATCH /v1/rules", rule("team/")],
    [200, "PATCH /v1/rules", rule("team/own/x/")],
    [403, "PUT /team?lifecycle", { body: documents.lifecycle }],
    [403, "PUT /team?versioning", { body: versioning("Enabled") }],
    [403, "PUT /team/own/b", { headers: publicRead }],
    [403, "DELETE /v1/public-folders/team/other/"],
    [200, "PUT /v1/public-folders/team/own/", { body: { name: "team-own" } }],
  ]);
  const moved = await user("POST /v1/rule-moves", { body: { from: "team/own/x/", to: "team/y/" } });
  assert.deepEqual(parse(moved), { outcome: "stayed", reason: "restricted-key" });
  assert.equal(await anonymousStatus("/team-own/a"), 200);
});

test("A user's public name is that of a bucket that it may configure, or comes from the folder's path", async () => {
  const { owner, user, allow } = await openWithUser();
  await owner("PUT /v1/files/team-own-old/a");
  await allow({
    "team/own/": ["configure"],
    "site/": ["configure"],
    "写真/": ["configure"],
    "www/写真/": ["configure"],
  });
  const publish = (folder: string) => `PUT /v1/public-folders/${encodeURI(folder)}`;
  const as = (name: string) => ({ body: { name } });
  await expectStatuses(user, [
    [403, publish("team/own/"), as("www")],
    [403, publish("team/own/"), as("team")],
    [403, publish("team/own/"), as("team-owners")],
    [403, publish("写真/www/"), as("www")],
    [403, publish("www/写真/"), as("www")],
    [409, publish("team/own/"), as("team-own-old")],
    [200, publish("team/own/"), as("team-own-2")],
    [200, publish("team/own/Férias 2026/"), as(suggestPublicName("team/own/Férias 2026/"))],
    [200, publish("site/"), { body: {} }],
  ]);
  assert.match((await user(publish("team/own/"), as("www"))).text, /such as team-own, or ask the owner/);
});

test("Events and predictions name only the files that the user may list", async () => {
  const { service, as, owner, user, allow } = await openWithUser(2);
  const names = ["listed/a", "read/a"];
  for (const name of names) await owner(`PUT /v1/files/${name}`, { headers: { "deposito-replicas": "1" }, body: "a" });
  const whatIf = async () => parse(await user("GET /v1/cluster/what-if?nodes=n1,n2"))["names"];
  await allow({ "read/": ["get"] });
  assert.deepEqual(await whatIf(), []);
  await allow({ "listed/": ["list"], "read/": ["get"] });
  assert.deepEqual(await whatIf(), ["listed/a"]);
  const seen = new Set<string>();
  const stop = service.replicaEvents(await service.authenticate(as), ({ name }) => seen.add(name));
  for (const name of names.toReversed()) await owner(`PATCH /v1/records/${name}`, { body: { replicas: 2 } });
  stop();
  assert.deepEqual([...seen], ["listed/a"]);
});
