/** A `Deny` holds for what a request would change, and for as long as the bytes exist. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { openWithUser } from "../support/users.ts";

const allow = (...Action: readonly string[]) => ({ Effect: "Allow", Action, Resource: "*" });
const deny = (Action: string, path = "*", Condition?: object) => ({
  Effect: "Deny",
  Action,
  Resource: `arn:aws:s3:::${path}`,
  Condition,
});
const documentOf = (...Statement: readonly object[]) => JSON.stringify({ Version: "2012-10-17", Statement });

const { cluster, service, owner, user, as } = await openWithUser();

async function attach(...statements: readonly object[]) {
  await service.policies.set(cluster.grant, { name: "tried", document: documentOf(...statements) });
  await service.users.set(cluster.grant, as.clientId, { policies: ["tried"] });
}

async function expect(status: number, caller: typeof user, ...request: Parameters<typeof user>): Promise<string> {
  const response = await caller(...request);
  assert.equal(response.status, status, `${request[0]}: ${response.text}`);
  return response.text;
}

/** The bucket gets the file `a`, which has a tag. */
async function create(bucket: string, keepVersionsDays = 7) {
  await expect(200, owner, `PUT /${bucket}`);
  await expect(200, owner, "PATCH /v1/rules", { body: { folder: `${bucket}/`, keepVersionsDays } });
  await expect(200, owner, `PUT /${bucket}/a`, { body: "a", headers: { "x-amz-tagging": "class=secret" } });
}

function denyInBucket(bucket: string, action: string, keys = "*") {
  const Principal = { AWS: `arn:aws:iam:::user/${as.clientId}` };
  const body = documentOf({ ...deny(action, `${bucket}/${keys}`), Principal });
  return expect(204, owner, `PUT /${bucket}?policy`, { body });
}

test("a bucket stays while its policy guards something in its trash", async () => {
  await attach(allow("s3:*"));
  await create("wages");
  await denyInBucket("wages", "s3:GetObject");
  await owner("DELETE /wages/a");
  assert.match(await expect(409, user, "DELETE /wages"), /deposito purge wages\//);
  await expect(412, user, "DELETE /v1/buckets/wages");
  await expect(200, owner, "POST /v1/purges", { body: { prefix: "wages/" } });
  await expect(204, owner, "DELETE /wages");
  await owner("PUT /wages");
  await expect(404, user, "GET /wages?policy");
});

test("a Deny that guards nothing in the trash does not keep its bucket", async () => {
  for (const [action, keys] of [
    ["s3:PutObject", "*"],
    ["s3:GetObject", "other/*"],
  ] as const) {
    await create("loose");
    await denyInBucket("loose", action, keys);
    await owner("DELETE /loose/a");
    await expect(204, owner, "DELETE /loose");
  }
});

test("a bucket is renamed only to where its denials hold, and the answer says that its policy stays", async () => {
  await attach(allow("s3:*"));
  await create("before");
  await denyInBucket("before", "s3:GetObject");
  const rename = { body: { from: "before/", to: "after/" } };
  for (const query of ["", "?dryRun=true"]) await expect(412, user, `POST /v1/rule-moves${query}`, rename);
  await owner("PUT /after");
  await denyInBucket("after", "s3:GetObject", "other/*");
  await expect(412, user, "POST /v1/rule-moves", rename);
  await denyInBucket("after", "s3:GetObject");
  await expect(200, owner, "POST /v1/rule-moves", rename);
  await expect(200, owner, "PATCH /v1/records/before/a", { body: { name: "after/a" } });
  assert.match(await expect(200, owner, "POST /v1/rule-moves", rename), /s3-settings/);
});

test("neither a move nor a rule takes the trash from a file that the key must not destroy", async () => {
  await create("kept");
  await create("kept-briefly", 1);
  await create("purgeable");
  await attach(allow("s3:*"), deny("s3:DeleteObjectVersion", "kept*"));
  for (const name of ["kept-briefly/b", "purgeable/b"])
    await expect(403, user, "PATCH /v1/records/kept/a", { body: { name } });
  await expect(403, user, "PATCH /v1/rules", { body: { folder: "kept/", keepVersionsDays: 0 } });
  await expect(200, user, "PATCH /v1/rules", { body: { folder: "kept/", keepVersionsDays: 8 } });
  await expect(200, user, "PATCH /v1/records/kept/a", { body: { name: "kept/b" } });
});

test("a grant to everyone counts as the ACL public-read, in a header and in a document", async () => {
  await create("acls");
  await attach(allow("s3:*"), deny("s3:*", "*", { StringEquals: { "s3:x-amz-acl": "public-read" } }));
  const uri = "http://acs.amazonaws.com/groups/global/AllUsers";
  const grant = `<Grant><Grantee><URI>${uri}</URI></Grantee><Permission>READ</Permission></Grant>`;
  const body = (await owner("GET /acls/a?acl")).text.replace("<Grant>", `${grant}<Grant>`);
  const edits = ["PUT /acls/a?acl", "PUT /acls?acl"];
  for (const line of edits) await expect(403, user, line, { body });
  for (const line of [...edits, "PUT /acls/b", "POST /acls/b?uploads", "PUT /listed"])
    await expect(403, user, line, { headers: { "x-amz-grant-read": `uri="${uri}"` } });
});

test("no request creates a bucket for a key that must not", async () => {
  await create("gone");
  const { version } = JSON.parse((await owner("GET /v1/records/gone/a")).text);
  await owner("DELETE /gone/a");
  await expect(204, owner, "DELETE /gone");
  await owner("PUT /v1/files/implied/a", { body: "a" });
  await attach(allow("s3:*"), deny("s3:CreateBucket"));
  const tus = { "tus-resumable": "1.0.0", "upload-length": "1", "upload-metadata": `name ${btoa("gone/b")}` };
  const requests: readonly Parameters<typeof user>[] = [
    ["PUT /v1/files/gone/b", { body: "b" }],
    ["PUT /all-files/gone/b", { body: "b" }],
    ["POST /v1/uploads", { headers: tus }],
    ["PATCH /v1/records/implied/a", { body: { name: "gone/b" } }],
    ["POST /v1/versions/gone/a", { body: { version } }],
    ["PATCH /v1/rules", { body: { folder: "gone/", keepVersionsDays: 9 } }],
    ["PUT /v1/public-folders/gone/", { body: {} }],
  ];
  for (const request of requests) assert.match(await expect(403, user, ...request), /s3:CreateBucket/);
  await expect(201, user, "PUT /v1/files/implied/b", { body: "b" });
});

const retag = (source: string, tags: string, more: object = {}) => ({
  headers: { "x-amz-copy-source": source, "x-amz-tagging-directive": "REPLACE", "x-amz-tagging": tags, ...more },
});

test("a copy onto itself changes no tags for a key that must not", async () => {
  await create("tagged");
  await attach(allow("s3:*"), deny("s3:*ObjectTagging"));
  for (const more of [{}, { "x-amz-checksum-algorithm": "CRC32" }])
    for (const tags of ["class=open", ""]) await expect(403, user, "PUT /tagged/a", retag("tagged/a", tags, more));
  await expect(200, user, "PUT /tagged/a", retag("tagged/a", "class=secret"));
  await attach(allow("s3:*"), deny("s3:PutObjectTagging"));
  await expect(204, user, "DELETE /tagged/a?tagging");
});

test("an implied action needs no Allow", async () => {
  await create("plain");
  await attach(allow("s3:GetObject", "s3:PutObject", "s3:DeleteObject"));
  await expect(200, user, "PUT /plain/a", retag("plain/a", "class=open"));
  await expect(200, user, "PATCH /v1/records/plain/a", { body: { name: "fresh/a" } });
});

test("a bucket stays while its history has the denied names of files that were moved away", async () => {
  await attach(allow("s3:*"));
  await create("left");
  await denyInBucket("left", "s3:ListBucket");
  await owner("PATCH /v1/records/left/a", { body: { name: "elsewhere/b" }, headers: { "deposito-consent": "*" } });
  await expect(409, user, "DELETE /left");
  await owner("POST /v1/purges", { body: { prefix: "left/" } });
  await expect(204, user, "DELETE /left");
});

test("a Deny of requests without TLS keeps nobody out, so its bucket can be renamed and deleted", async () => {
  await attach(allow("s3:*"));
  for (const [bucket, secure, renamed, deleted] of [
    ["tls-only", "false", 200, 204],
    ["plain-only", "true", 412, 409],
  ] as const) {
    await create(bucket);
    const denial = deny("s3:GetObject*", `${bucket}/*`, { Bool: { "aws:SecureTransport": secure } });
    await expect(204, owner, `PUT /${bucket}?policy`, { body: documentOf({ ...denial, Principal: "*" }) });
    await expect(renamed, user, "POST /v1/rule-moves?dryRun=true", { body: { from: `${bucket}/`, to: "new/" } });
    await owner(`DELETE /${bucket}/a`);
    await expect(deleted, user, `DELETE /${bucket}`);
  }
});

test("a user cannot move a file out from under a Deny of reading or deleting it", async () => {
  await attach(allow("s3:*"));
  await create("guarded");
  for (const action of ["s3:GetObject", "s3:DeleteObject", "s3:DeleteObjectVersion", "s3:*"]) {
    await denyInBucket("guarded", action);
    await expect(403, user, "PATCH /v1/records/guarded/a", { body: { name: "open/a" } });
  }
});

test("neither a move nor a copy takes tags out from under a Deny of reading them", async () => {
  await attach(allow("s3:*"));
  await create("labels");
  await create("outside");
  await denyInBucket("labels", "s3:GetObjectTagging");
  await expect(403, user, "PUT /outside/b", { headers: { "x-amz-copy-source": "labels/a" } });
  await expect(403, user, "PATCH /v1/records/labels/a", { body: { name: "outside/b" } });
  await expect(403, user, "POST /v1/copies/outside/b", { body: { from: "labels/a" } });
  await expect(200, user, "PUT /outside/b", retag("labels/a", ""));
  await expect(200, user, "PATCH /v1/records/labels/a", { body: { name: "labels/b" } });
});

/** The present state of a file, as the requests that would bring it back. */
async function remember(name: string, prefix: string) {
  const { version, updatedAt } = JSON.parse(await expect(200, owner, `GET /v1/records/${name}`));
  cluster.clock.advance(1000);
  return { file: { body: { version, from: name } }, folder: { body: { prefix, to: updatedAt } } };
}

test("no revert brings back a version that the key must not read", async () => {
  await attach(allow("s3:*"));
  await create("redacted");
  const { file, folder } = await remember("redacted/a", "redacted/");
  await owner("PUT /redacted/a", { body: "b" });
  await denyInBucket("redacted", "s3:GetObjectVersion");
  await expect(403, user, "POST /v1/versions/redacted/a", file);
  await expect(403, user, "POST /v1/reverts", folder);
  assert.equal(await expect(200, user, "GET /redacted/a"), "b");
});

test("no revert follows a file to where the key must not read it, or its tags", async () => {
  await attach(allow("s3:*"));
  await create("lobby");
  await create("vault");
  const { file, folder } = await remember("lobby/a", "lobby/");
  await expect(200, owner, "PATCH /v1/records/lobby/a", { body: { name: "vault/b" } });
  await denyInBucket("vault", "s3:GetObject");
  await expect(404, user, `GET /v1/files/lobby/a?version=${file.body.version}`);
  await expect(404, user, "POST /v1/versions/lobby/a", file);
  assert.equal(JSON.parse(await expect(200, user, "POST /v1/reverts", folder)).lost, 1);
  await denyInBucket("vault", "s3:GetObjectTagging");
  await expect(200, user, `GET /v1/files/lobby/a?version=${file.body.version}`);
  await expect(403, user, "POST /v1/versions/lobby/a", file);
  await expect(403, user, "POST /v1/reverts", folder);
});

test("a revert does not take the trash from a file that the key must not destroy", async () => {
  await create("filed");
  const { folder } = await remember("filed/a", "filed/");
  await expect(200, owner, "PATCH /v1/records/filed/a", { body: { name: "filed/kept/a" } });
  await attach(allow("s3:*"), deny("s3:DeleteObjectVersion", "filed/kept/*"));
  await expect(200, user, "POST /v1/reverts", folder);
  await expect(200, user, "GET /filed/a");
  assert.equal(JSON.parse(await expect(200, owner, "GET /v1/versions?prefix=filed/kept/")).versions.length, 1);
});

test("a revert of a folder stores no tags that the key must not store", async () => {
  await create("classed");
  const { file, folder } = await remember("classed/a", "classed/");
  await owner("DELETE /classed/a");
  await attach(allow("s3:*"), deny("s3:PutObject", "*", { StringEquals: { "s3:RequestObjectTag/class": "secret" } }));
  await expect(403, user, "POST /v1/versions/classed/a", file);
  await expect(403, user, "POST /v1/reverts", folder);
});
