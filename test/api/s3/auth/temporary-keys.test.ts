import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { once } from "node:events";
import { request } from "node:http";
import { test } from "node:test";
import aws4 from "aws4";
import { localSessionTokens } from "../../../../node/api/admission/session-tokens.ts";
import type { AuditLog } from "../../../../node/api/observability/audit-log.ts";
import { sha256Hex } from "../../../../node/api/s3/auth/canonical-request.ts";
import { signChunk, signingKey, signPolicy } from "../../../../node/api/s3/auth/signature-v4.ts";
import { until } from "../../../support/until.ts";
import { documents } from "../support/buckets.ts";
import { codeOf, elements, uploadIdOf } from "../support/responses.ts";
import { S3Client, type S3RequestOptions, type S3Response } from "../support/s3-client.ts";
import { openWithUser } from "../support/users.ts";

type Key = NonNullable<S3RequestOptions["as"]>;
type Fields = Readonly<Record<string, string>>;

const { cluster, service, s3, api, owner, allow, as: alice, key: accessKey } = await openWithUser(2);
const client = { clientId: cluster.client, secret: cluster.secret };
const form = { "content-type": "application/x-www-form-urlencoded" };
await owner("PUT /photos");
for (const name of ["a/cat", "b/dog"]) await owner(`PUT /photos/${name}`, { body: name });
const allowAll = () => allow({ "photos/": ["list", "get", "add", "put", "delete"] });
await allowAll();

function bodyOf(fields: Fields): string {
  return String(new URLSearchParams({ Action: "AssumeRole", Version: "2011-06-15", ...fields }));
}

function call(as: Key, fields: Fields = {}, server = s3): Promise<S3Response> {
  return server.request("POST", "/", { as, service: "sts", headers: form, body: bodyOf(fields) });
}

async function assume(as: Key, fields: Fields = {}, server = s3): Promise<Required<Key>> {
  return keyIn(await call(as, fields, server));
}

function keyIn({ status, text }: S3Response): Required<Key> {
  assert.equal(status, 200, text);
  const field = (name: string) => elements(text, name)[0] ?? "";
  return { clientId: field("AccessKeyId"), secret: field("SecretAccessKey"), token: field("SessionToken") };
}

function policyOf(Action: string, Resource: string): string {
  return JSON.stringify({ Statement: [{ Effect: "Allow", Action, Resource: `arn:aws:s3:::${Resource}` }] });
}

function outcomeOf(response: S3Response): string {
  return response.status < 300 ? "ok" : `${response.status} ${codeOf(response)}`;
}

async function attempt(as: Key, line = "GET /photos/a/cat", options: S3RequestOptions = {}): Promise<string> {
  const [method = "", path = ""] = line.split(" ");
  return outcomeOf(await s3.request(method, path, { ...options, as }));
}

const compactNow = () => new Date(cluster.clock.wallMs()).toISOString().replace(/[-:]|\.\d{3}/g, "");

test("Temporary keys: a failed sign-in is listed under the key's parent", async () => {
  assert.equal(await attempt({ ...(await assume(alice)), secret: "wrong" }), "403 SignatureDoesNotMatch");
  const listed = () => service.requests.failures(cluster.client, { caller: alice.clientId });
  await until("the failure is listed", async () => (await listed()).failures.length === 1);
});

test("Temporary keys: one works on another node, in both kinds of link, in a form and in a chunked upload", async () => {
  const as = await assume(alice, {}, await S3Client.open(cluster, 1));
  const { clientId, secret, token } = as;
  assert.equal(await attempt(as), "ok");

  const signedAt = compactNow();
  const { path = "" } = aws4.sign(
    { host: `127.0.0.1:${s3.port}`, path: `/photos/a/cat?X-Amz-Date=${signedAt}`, service: "s3", signQuery: true },
    { accessKeyId: clientId, secretAccessKey: secret, sessionToken: token },
  );
  assert.equal((await s3.send("GET", path)).text, "a/cat");

  const Expires = String(Math.floor(cluster.clock.wallMs() / 1000) + 60);
  const text = `GET\n\n\n${Expires}\nx-amz-security-token:${token}\n/photos/a/cat`;
  const Signature = createHmac("sha1", secret).update(text).digest("base64");
  const query = new URLSearchParams({ AWSAccessKeyId: clientId, Expires, Signature, "x-amz-security-token": token });
  assert.equal((await s3.send("GET", `/photos/a/cat?${query.toString()}`)).text, "a/cat");

  const scope = { date: signedAt.slice(0, 8), region: "us-east-1" };
  const credential = `${clientId}/${scope.date}/us-east-1/s3/aws4_request`;
  const given = { key: "form", "x-amz-credential": credential, "x-amz-security-token": token };
  const expiration = new Date(cluster.clock.wallMs() + 60_000).toISOString();
  const policy = btoa(JSON.stringify({ expiration, conditions: [{ bucket: "photos" }, given] }));
  const fields = { ...given, policy, "x-amz-signature": signPolicy(secret, scope, policy), file: "posted" };
  const parts = Object.entries(fields).map(
    ([name, value]) => `--b\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n${value}\r\n`,
  );
  const multipart = { "content-type": "multipart/form-data; boundary=b" };
  await s3.send("POST", "/photos", { headers: multipart, body: `${parts.join("")}--b--\r\n` });
  const posted = await owner("GET /photos/form");
  assert.equal(posted.text, "posted");
  assert.ok(!JSON.stringify(posted.headers).includes(token));

  const streaming = {
    "x-amz-content-sha256": "STREAMING-AWS4-HMAC-SHA256-PAYLOAD",
    "x-amz-decoded-content-length": "3",
  };
  const headers = s3.sign("PUT", "/photos/chunked", { as, headers: streaming });
  const seed = headers["authorization"]?.slice(-64) ?? "";
  const signing = { key: signingKey(secret, scope), signedAt: headers["x-amz-date"] ?? "", scope, seed };
  const first = signChunk(signing, seed, sha256Hex("abc"));
  const body = `3;chunk-signature=${first}\r\nabc\r\n0;chunk-signature=${signChunk(signing, first, sha256Hex(""))}\r\n\r\n`;
  await s3.send("PUT", "/photos/chunked", { headers, body });
  assert.equal((await owner("GET /photos/chunked")).text, "abc");
});

test("Temporary keys: a missing, altered, foreign or other key's token is refused, and a token alone gives nothing", async () => {
  const [as, other] = [await assume(alice), await assume(alice)];
  const { clientId, secret, token } = as;
  assert.equal(await attempt(as), "ok");
  assert.equal(await attempt({ clientId, secret }), "403 InvalidAccessKeyId");
  const flipped = `${token.slice(0, 60)}${token[60] === "A" ? "B" : "A"}${token.slice(61)}`;
  for (const wrong of [flipped, `${token}=`, token.slice(0, -4), "junk", other.token])
    assert.equal(await attempt({ ...as, token: wrong }), "400 InvalidToken");
  for (const id of [other.clientId, alice.clientId])
    assert.equal(await attempt({ ...as, clientId: id }), "400 InvalidToken");
  const session = { id: cluster.client, fingerprint: cluster.grant.sessionFingerprint, expiresAtMs: 2 ** 50 };
  const { accessKeyId, ...foreign } = await localSessionTokens().issueKey(session);
  assert.equal(await attempt({ ...foreign, clientId: accessKeyId }), "400 InvalidToken");
  assert.equal(await attempt({ ...as, secret: alice.secret }), "403 SignatureDoesNotMatch");
  for (const password of [token, token.replace("deposito-key.", "deposito-session.")]) {
    const response = await api.request("GET", "/v1/clients/me", { as: { clientId: "alice", secret: password } });
    assert.equal(response.status, 401);
  }
  assert.equal(await attempt({ ...alice, token: "of another service" }), "ok");
});

test("Temporary keys: one has its parent's present rights, and ends with its password, its sessions and its removal", async () => {
  const as = await assume(alice);
  await allow({ "photos/b/": ["get"] });
  assert.deepEqual([await attempt(as), await attempt(as, "GET /photos/b/dog")], ["403 AccessDenied", "ok"]);
  await allowAll();

  const bob = { clientId: "bob", secret: "the password of bob" };
  await service.users.add(cluster.grant, { name: "bob", password: bob.secret });
  for (const end of [
    () => api.request("DELETE", "/v1/sessions", { as: bob }),
    () => service.users.set(cluster.grant, "bob", { password: (bob.secret = "another password") }),
    () => service.users.remove(cluster.grant, "bob"),
  ]) {
    const ofBob = await assume(bob);
    await end();
    assert.equal(await attempt(ofBob), "403 InvalidAccessKeyId");
  }
});

test("Temporary keys: a policy narrows a user and the owner alike, and never widens", async () => {
  for (const parent of [alice, client]) {
    const as = await assume(parent, { Policy: policyOf("s3:*", "photos/a/*") });
    const sibling = await assume(parent, { Policy: policyOf("s3:*", "photos/b/*") });
    const uploadId = uploadIdOf(await s3.request("POST", "/photos/b/big?uploads", { as: sibling }));
    assert.equal(await attempt(as), "ok");
    assert.deepEqual(elements((await s3.request("GET", "/", { as })).text, "Name"), ["photos"]);
    for (const line of [
      "GET /photos/b/dog",
      "GET /all-files/photos/b/dog",
      "DELETE /photos/b/dog",
      `DELETE /photos/b/big?uploadId=${uploadId}`,
      "GET /photos?list-type=2",
      "PUT /other",
      "DELETE /photos?policy",
      "GET /minio/admin/v3/info",
    ])
      assert.match(await attempt(as, line), /^403/, line);
    const headers = { "x-amz-copy-source": "/photos/b/dog" };
    assert.equal(await attempt(as, "PUT /photos/a/copy", { headers }), "403 AccessDenied");
  }
  assert.equal(await attempt(await assume(alice, { Policy: policyOf("s3:*", "*") }), "PUT /other"), "403 AccessDenied");
});

test("Temporary keys: a role that names a policy narrows the key to what that policy says now", async () => {
  const define = (resource: string) =>
    service.policies.set(cluster.grant, { name: "cats", document: policyOf("s3:GetObject", resource) });
  await define("photos/a/*");
  const as = await assume(client, { RoleArn: "arn:aws:iam::123456789012:role/cats" });
  assert.deepEqual([await attempt(as), await attempt(as, "GET /photos/b/dog")], ["ok", "403 AccessDenied"]);
  await define("photos/b/*");
  assert.deepEqual([await attempt(as), await attempt(as, "GET /photos/b/dog")], ["403 AccessDenied", "ok"]);
  await service.policies.remove(cluster.grant, "cats");
  assert.equal(await attempt(as, "GET /photos/b/dog"), "403 AccessDenied");
});

test("Temporary keys: the owner's sets up buckets, but none makes keys or users", async () => {
  const as = await assume(client, { RoleArn: "arn:xxx:xxx:xxx:xxxx", RoleSessionName: "terraform" });
  assert.equal(await attempt(as, "PUT /made"), "ok");
  assert.equal(await attempt(as, "PUT /made?lifecycle", { body: documents.lifecycle }), "ok");
  const quota = { body: '{"quota":1000,"quotatype":"hard"}' };
  assert.equal(await attempt(as, "PUT /minio/admin/v3/set-bucket-quota?bucket=made", quota), "ok");
  assert.equal(await attempt(as, "DELETE /made"), "ok");
  for (const key of [as, await assume(alice)]) {
    assert.equal(outcomeOf(await call(key)), "403 AccessDenied");
    for (const name of ["add-service-account", "add-user?accessKey=eve", "add-canned-policy?name=all"])
      assert.match(await attempt(key, `PUT /minio/admin/v3/${name}`), /^403/, name);
  }
  assert.equal(outcomeOf(await call(await accessKey("write"))), "403 AccessDenied");
});

test("STS: GetCallerIdentity names the caller, or a temporary key's parent", async () => {
  for (const as of [alice, await assume(alice)]) {
    const { text } = await call(as, { Action: "GetCallerIdentity" });
    assert.match(text, /<GetCallerIdentityResult><Arn>arn:aws:iam::(\d{12}):user\/alice<.*<Account>\1</);
  }
});

test("STS: a bucket policy can name a user by the ARN that GetCallerIdentity gives", async () => {
  const [AWS] = elements((await call(alice, { Action: "GetCallerIdentity" })).text, "Arn");
  const Statement = [{ Effect: "Allow", Principal: { AWS }, Action: "s3:GetObject", Resource: "arn:aws:s3:::named/*" }];
  await owner("PUT /named");
  await owner("PUT /named/a", { body: "a" });
  assert.equal(await attempt(client, "PUT /named?policy", { body: JSON.stringify({ Statement }) }), "ok");
  assert.equal(await attempt(alice, "GET /named/a"), "ok");
});

test("STS: session tags are accepted, because no policy can depend on them", async () => {
  const tags = { "Tags.member.1.Key": "team", "Tags.member.1.Value": "a", "TransitiveTagKeys.member.1": "team" };
  assert.equal(await attempt(await assume(client, tags)), "ok");
  for (const key of ["aws:PrincipalTag/team", "aws:RequestTag/team", "aws:TagKeys", "sts:TransitiveTagKeys"])
    for (const use of [{ Condition: { StringEquals: { [key]: "a" } } }, { Resource: `arn:aws:s3:::\${${key}}` }]) {
      const document = JSON.stringify({ Statement: { Effect: "Deny", Action: "s3:*", Resource: "*", ...use } });
      await assert.rejects(service.policies.set(cluster.grant, { name: "tagged", document }), /unknown/);
    }
});

test("STS: a policy's Principal stays out of the token", async () => {
  const plain = policyOf("s3:GetObject", "photos/a/*");
  const key = await assume(client, { Policy: plain.replace('"Effect"', '"Principal":{"AWS":["*"]},"Effect"') });
  assert.deepEqual([await attempt(key), await attempt(key, "GET /photos/b/dog")], ["ok", "403 AccessDenied"]);
  assert.equal(key.token.length, (await assume(client, { Policy: plain })).token.length);
});

test("STS: what a call cannot honour is refused, and its signature must cover its body", async () => {
  const tagged = { Condition: { StringEquals: { "s3:ExistingObjectTag/a": "b" } } };
  for (const fields of [
    ...["899", "31536001", "1e3", ""].map((DurationSeconds) => ({ DurationSeconds })),
    ...["", "{}", policyOf("s3:Fly", "*"), policyOf("s3:*", "*").padEnd(2049)].map((Policy) => ({ Policy })),
    { Policy: JSON.stringify({ Statement: { Effect: "Allow", Action: "s3:GetObject", Resource: "*", ...tagged } }) },
    { "PolicyArns.member.1.arn": "arn:aws:iam::aws:policy/ReadOnly" },
    { TokenCode: "123456" },
    { RoleSessionName: "n".repeat(257) },
    { Policy: "p".repeat(148_000) },
  ])
    assert.equal(
      outcomeOf(await call(alice, fields)),
      "400 InvalidParameterValue",
      JSON.stringify(fields).slice(0, 99),
    );
  assert.equal(outcomeOf(await call(alice, { Version: "1" })), "400 MissingParameter");
  assert.equal(outcomeOf(await call({ ...alice, clientId: "nobody" })), "403 InvalidClientTokenId");

  const [body, as] = [bodyOf({ DurationSeconds: "900" }), alice];
  const send = async (headers: Fields, sent = body) => outcomeOf(await s3.send("POST", "/", { headers, body: sent }));
  const signed = s3.sign("POST", "/", { as, service: "sts", headers: form, body });
  assert.equal(await send(signed, body.replace("900", "999")), "403 SignatureDoesNotMatch");
  assert.equal(await send(s3.sign("POST", "/", { as, headers: form, body })), "400 IncompleteSignature");
  assert.equal(await send(form), "403 AccessDenied");
  const date = new Date(cluster.clock.wallMs()).toUTCString();
  const v2 = createHmac("sha1", as.secret).update(`POST\n\n${form["content-type"]}\n${date}\n/`).digest("base64");
  assert.equal(await send({ ...form, date, authorization: `AWS alice:${v2}` }), "403 AccessDenied");
  assert.equal(await attempt(as, "GET /photos/a/cat", { service: "sts" }), "400 AuthorizationHeaderMalformed");
});

test("Temporary keys: the audit log has the parent and the key's id, and neither its token nor its secret", async () => {
  const lines: Readonly<Record<string, unknown>>[] = [];
  const { promise: logged, resolve } = Promise.withResolvers<void>();
  const audit = { append: (line: (typeof lines)[number]) => lines.push(line) && line["method"] === "PUT" && resolve() };
  const audited = await S3Client.open(cluster, 0, {}, undefined, audit as unknown as AuditLog);
  // STS takes a call as a GET too, which the audit log otherwise omits.
  const query = bodyOf({ RoleSessionName: "nightly" });
  const as = keyIn(await audited.request("GET", `/?${query}`, { as: alice, service: "sts" }));
  await audited.request("PUT", "/photos/audited", { as });
  await logged;
  assert.partialDeepStrictEqual(lines, [
    { route: "s3 STS AssumeRole", key: "alice", issuedKey: as.clientId, sessionName: "nightly" },
    { name: "photos/audited", key: "alice", temporaryKey: as.clientId },
  ]);
  assert.ok(![as.token, as.secret].some((text) => JSON.stringify(lines).includes(text)));
});

test("Temporary keys: expiry lets a running upload finish, ends a stream of events, and refuses further requests", async () => {
  const as = await assume(client, { DurationSeconds: "900" });
  cluster.clock.advance(890_000);
  const headers = s3.sign("PUT", "/photos/slow", { as, body: "slow", headers: { expect: "100-continue" } });
  const sent = request({
    host: "127.0.0.1",
    port: s3.port,
    method: "PUT",
    path: "/photos/slow",
    headers,
    agent: false,
  });
  await once(sent, "continue");
  const path = "/photos?events=s3%3AObjectRemoved%3A%2A";
  const listening = request({
    host: "127.0.0.1",
    port: s3.port,
    path,
    headers: s3.sign("GET", path, { as }),
    agent: false,
  });
  const [stream] = await once(listening.end(), "response");
  const answered = once(sent, "response");
  cluster.clock.advance(11_000);
  await assert.rejects(stream.toArray(), { code: "ECONNRESET" });
  sent.end("slow");
  assert.equal((await answered)[0].resume().statusCode, 200);
  assert.equal(await attempt(as), "400 ExpiredToken");
  assert.equal(outcomeOf(await call(as, { Action: "GetCallerIdentity" })), "403 ExpiredToken");
});
