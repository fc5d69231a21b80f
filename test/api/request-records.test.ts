import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../client/index.ts";
import type { RequestRecordJson } from "../../client/wire/requests.ts";
import { documentOf } from "../service/policy/statements.ts";
import { recordingLogger } from "../support/recording-logger.ts";
import { until } from "../support/until.ts";
import { S3Client } from "./s3/support/s3-client.ts";
import { signRequest } from "./s3/support/sign-request.ts";
import { adminToken, basicOf, startApi } from "./support/running-api.ts";

const { logger, lines } = recordingLogger("warn");
const limits = { failedAuthenticationsPerMinute: 10_000 };
const { cluster, service, http, client, port } = await startApi({
  logger,
  limits,
  allowsUndocumented: true,
  cluster: { clusterSecret: "the secret of the cluster" },
});
const s3 = await S3Client.open(cluster, 0, limits);

const records: RequestRecordJson[] = [];
let isWatched = true;
Object.defineProperties(service.requests.local, {
  add: { value: (record: RequestRecordJson) => records.push(record) },
  isWatched: { get: () => isWatched },
});

type Sent = PromiseLike<{ readonly headers: Readonly<Record<string, unknown>> }>;

async function recordOf(sent: Sent): Promise<RequestRecordJson> {
  const { headers } = await sent;
  const own = () => records.filter(({ requestId }) => requestId === headers["x-request-id"]);
  await until("the request has a record", () => own().length > 0);
  assert.equal(own().length, 1);
  return own()[0] ?? assert.fail();
}

async function assertRecord(sent: Sent, expected: RegExp): Promise<void> {
  const { caller, operation, name, status, errorCode, reason, client: owner } = await recordOf(sent);
  assert.match(`${caller} ${operation} ${name} ${status} ${errorCode}: ${reason}`, expected);
  assert.equal(owner, cluster.client);
}

function postForm(fields: Readonly<Record<string, string>>): Sent {
  const parts = Object.entries({ key: "a", policy: "e30=", ...fields, 'file"; filename="a': "x" }).map(
    ([name, value]) => `--b\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n${value}\r\n`,
  );
  const headers = { "content-type": "multipart/form-data; boundary=b" };
  return s3.send("POST", "/media", { headers, body: `${parts.join("")}--b--\r\n` });
}

const allow = { Effect: "Allow", Action: "s3:*", Resource: "arn:aws:s3:::media*" };
const deny = { Sid: "NoPay", Effect: "Deny", Action: "s3:*", Resource: "arn:aws:s3:::media/pay/*" };
await s3.request("PUT", "/media");
await service.policies.set(cluster.grant, { name: "web", document: JSON.stringify(documentOf(allow, deny)) });

async function newUser(name: string) {
  const secret = `the password of ${name}`;
  await service.users.add(cluster.grant, { name, password: secret, policies: ["web"] });
  return { clientId: name, secret, basic: { authorization: basicOf(name, secret) } };
}
const as = await newUser("app");

test("Records: a success has one only while somebody watches, and a probe has none", async () => {
  const put = await recordOf(s3.request("PUT", "/media/a", { as, body: "x".repeat(5000) }));
  const get = await recordOf(http.get("/v1/files/media/a").set(as.basic));
  assert.partialDeepStrictEqual(put, { api: "s3", caller: "app", operation: "PutObject", status: 200, reason: null });
  assert.partialDeepStrictEqual(get, { api: "http", name: "media/a", errorCode: null });
  const bytes = [put.receivedBytes, put.sentBytes, get.receivedBytes, get.sentBytes];
  assert.deepEqual(
    bytes.map((count) => Math.ceil(count / 5000)),
    [2, 1, 1, 2],
  );

  records.length = 0;
  await http.get("/livez").expect(200);
  await s3.send("GET", "/minio/health/live");
  isWatched = false;
  await s3.request("GET", "/media/a");
  const failed = await recordOf(s3.request("GET", "/media/missing"));
  isWatched = true;
  assert.deepEqual(records, [failed]);
});

test("Records: a wrong secret, host or clock is attributed to the key that the request named", async () => {
  const wrong = { as: { ...as, secret: "mistyped" } };
  await assertRecord(s3.request("HEAD", "/media/a", wrong), /^app HeadObject media\/a 403 Signature.*check the secret/);
  await assertRecord(http.get("/v1/files/a").auth("app", "mistyped"), /^app .* 401 unauthenticated: .*secret/);
  await assertRecord(postForm({ AWSAccessKeyId: "app", signature: "x" }), /^app PostObject .*check the secret/);
  const proxied = { ...s3.sign("GET", "/media/a", { as }), host: "upstream:9000", via: "1.1 proxy" };
  await assertRecord(s3.send("GET", "/media/a", { headers: proxied }), /^app .*changed Host to upstream:9000/);
  const nowMs = cluster.clock.wallMs() - 3_600_000;
  const headers = signRequest({ ...as, method: "GET", url: "/media/a", port: s3.port, nowMs });
  await assertRecord(s3.send("GET", "/media/a", { headers }), /^app .*TooSkewed: .* 6\d minutes behind/);
});

test("Records: the reason names the bucket, right, statement or quota, also where the caller is not told", async (t) => {
  await assertRecord(s3.request("PUT", "/medai/a"), /404 NoSuchBucket: .*medai$/);
  await assertRecord(s3.request("PUT", "/other/a", { as }), /403 AccessDenied: s3:PutObject .*nothing allows it/);
  await assertRecord(s3.request("HEAD", `/media/pay/${"a".repeat(900)}`, { as }), /Denied: .{0,590}\(NoPay\).* web/);
  await assertRecord(http.get("/v1/files/media/pay/a").set(as.basic), /\(NoPay\).* web/);
  for (const hidden of [http.get("/v1/files/other/a"), http.delete("/v1/files/other/a")]) {
    await assertRecord(hidden.set(as.basic), /404 file-not-found: this user may not .*ask an administrator/);
    assert.doesNotMatch((await hidden).text, /may not/);
  }
  await s3.request("PUT", "/site");
  const everyone = { Principal: "*", Action: "s3:GetObject" };
  const policy = documentOf(
    { ...allow, ...everyone, Resource: "arn:aws:s3:::site/*" },
    { ...deny, ...everyone, Resource: "arn:aws:s3:::site/pay/*" },
  );
  await s3.request("PUT", "/site?policy", { body: JSON.stringify(policy) });
  await assertRecord(s3.send("GET", "/site/pay/a"), /^null GetObject .*\(NoPay\)/);
  await assertRecord(s3.request("GET", "/media?max-keys=x"), /InvalidArgument: .*non-negative integer/);

  t.after(() => service.editClient(cluster.client, { quotaBytes: 0 }));
  await service.editClient(cluster.client, { quotaBytes: 77 });
  await assertRecord(
    s3.request("PUT", "/media/b", { as, body: "x".repeat(99) }),
    /507 \w+: the client may store 77 bytes/,
  );
});

test("Records: only the record says that a user is disabled or a key has expired", async () => {
  const owner = new DepositoClient({ endpoints: [`http://127.0.0.1:${port}`], ...client });
  const user = await newUser("former");
  await owner.setUser("former", { disabled: true });
  const { key, secret } = await service.addKey(cluster.grant, { label: undefined, can: "read", folder: "", endsAt: 1 });
  for (const [as, reason] of [
    [user, /: this user is disabled$/],
    [{ clientId: key.keyId, secret }, /: this key expired at \d/],
  ] as const)
    for (const sent of [s3.request("GET", "/media/a", { as }), http.get("/v1/files/a").auth(as.clientId, as.secret)]) {
      await assertRecord(sent, reason);
      assert.doesNotMatch((await sent).text, /this user is disabled|expired at/);
    }
});

test("Records: only the record says whether the name or the password was wrong", async () => {
  await newUser("forgetful");
  const told = new Set<string>();
  for (const [name, expected] of [
    ["forgetful", "forgetful: the password or secret is wrong"],
    [client.clientId, `${client.clientId}: the password or secret is wrong`],
    ["nobody", "null: no active user, key or client has this name"],
  ] as const)
    for (const sent of [http.get("/v1/files/a"), http.put("/v1/files/a")]) {
      const { caller, reason } = await recordOf(sent.auth(name, "mistyped"));
      assert.equal(`${caller}: ${reason}`, expected);
      const { text, headers } = await sent;
      told.add(text.replace(String(headers["x-request-id"]), ""));
    }
  assert.equal(told.size, 1);
  assert.doesNotMatch([...told].join(), /secret is wrong|no active/);
});

test("Records: a request that cannot be parsed has one under the id of its response", async () => {
  const record = await recordOf(http.get("/v1/files/a").set("x-padding", "x".repeat(20_000)));
  assert.partialDeepStrictEqual(record, { status: 431, errorCode: "headers-too-large", address: "127.0.0.1" });
});

test("Records: a limit gives its reason", async () => {
  const strict = await S3Client.open(cluster, 0, { failedAuthenticationsPerMinute: 1 });
  const guess = () => strict.request("GET", "/", { as: { ...client, secret: "mistyped" } });
  await guess();
  await assertRecord(guess(), /ListBuckets null 503 SlowDown: too many wrong signatures/);
});

test("Records: a refused file inside a 200 is a failure", async () => {
  const body = "<Delete><Object><Key>b</Key></Object><Object><Key>pay/a</Key></Object></Delete>";
  await assertRecord(s3.request("POST", "/media?delete", { as, body }), /DeleteObjects media\/pay\/a 200 .*NoPay/);
  const changes = [{ name: "media/pay/a", remove: true }];
  await assertRecord(http.post("/v1/changes").set(as.basic).send({ changes }), /media\/pay\/a 200 .*NoPay/);
});

test("Records: a valid key's first refusals are logged with their ids, and a missing file is not", async () => {
  const { basic } = await newUser("noisy");
  const ids: string[] = [];
  for (const bucket of ["media", "b", "c", "d", "e"])
    ids.push((await recordOf(http.get(`/v1/files/${bucket}/missing`).set(basic))).requestId);
  assert.deepEqual(
    ids.filter((id) => lines.some((line) => line.includes(id))),
    ids.slice(1, 4),
  );
});

test("Records: no secret gets into one, in whatever field and form it is sent", async () => {
  const customerKeys = ["", "copy-source-"].flatMap((of) =>
    ["key", "key-md5", "algorithm"].map((part) => `x-amz-${of}server-side-encryption-customer-${part}`),
  );
  const headerNames = [
    ...customerKeys,
    ..."cookie referer proxy-authorization idempotency-key if-match".split(" "),
    ..."security-token acl content-sha256 date server-side-encryption-context".split(" ").map((end) => `x-amz-${end}`),
  ];
  const parameters = "X-Amz-Signature X-Amz-Security-Token X-Amz-Credential Signature uploadId code events".split(" ");
  const operator = { authorization: `Bearer ${adminToken}` };
  const asForm = { "content-type": "application/x-www-form-urlencoded" };
  const scope = "20260101/us-east-1/s3/aws4_request";
  for (const secret of ["Planted0Planted0", "Planted/+ a 'Planted'="]) {
    const encoded = encodeURIComponent(secret);
    for (const authorization of [
      ...["", "Basic ", "Bearer ", "AWS ", `AWS ${client.clientId}:`].map((scheme) => scheme + secret),
      `AWS4-HMAC-SHA256 Credential=${secret}/${scope}, SignedHeaders=host, Signature=${secret}`,
      basicOf(secret, "app"),
      basicOf(client.clientId, secret),
    ]) {
      await recordOf(http.get("/v1/cluster").set({ authorization }));
      for (const path of ["/media/a", "/minio/v2/metrics/cluster", "/minio/admin/v3/info"])
        await recordOf(s3.send("GET", path, { headers: { ...s3.sign("GET", path), authorization } }));
    }
    await recordOf(s3.request("GET", "/media/a", { as: { clientId: secret, secret: "app", token: secret } }));
    await recordOf(s3.send("GET", "/", { headers: { ...s3.sign("GET", "/"), host: `app:${encoded}@s3.test` } }));
    for (const name of headerNames) {
      await recordOf(s3.request("PUT", "/media/c", { headers: { [name]: secret }, body: secret }));
      await recordOf(http.put("/v1/files/media/c").set(as.basic).set(name, secret).send(secret));
    }
    const malformed = [`${encoded}&${encoded}`, `X-Amz-Signature%3D${encoded}`];
    for (const query of [...parameters.map((name) => `${name}=${encoded}`), ...malformed]) {
      await recordOf(s3.request("GET", `/media?${query}`));
      await recordOf(s3.request("DELETE", `/media/c?${query}`));
      await recordOf(http.get(`/v1/files/media/c?${query}`).set(as.basic));
      await recordOf(http.get(`/oauth_callback?${query}`));
    }
    const link = `X-Amz-Security-Token=${encoded}&X-Amz-Signature=${encoded}`;
    await recordOf(s3.send("GET", `/media/a?AWSAccessKeyId=${encoded}&Signature=${encoded}&Expires=99999999999`));
    for (const path of [`/other/a%3F${link}`, `/other/a${encodeURIComponent(`?${link}`)}`])
      await recordOf(s3.request("GET", path, { as }));
    for (const route of ["users", "keys", "uploads", "clients", "unknown"])
      for (const headers of [operator, { authorization: client.basic }, as.basic])
        await recordOf(http.delete(`/v1/${route}/${encoded}`).set(headers));
    for (const call of ["user-info", "info-service-account"])
      for (const key of [client, as])
        await recordOf(s3.request("GET", `/minio/admin/v3/${call}?accessKey=${encoded}`, { as: key }));
    for (const name of ["AWSAccessKeyId", "signature", "policy", "x-amz-credential", "x-amz-security-token"])
      await recordOf(postForm({ AWSAccessKeyId: client.clientId, signature: "x", [name]: secret }));
    for (const field of [`WebIdentityToken=${encoded}`, `${encoded}=1`, ...malformed]) {
      const body = `Action=AssumeRoleWithWebIdentity&Version=2011-06-15&${field}`;
      await recordOf(s3.send("POST", "/", { headers: asForm, body }));
    }
    for (const json of [{ name: "app", password: secret }, { [secret]: 1 }, documentOf({ ...allow, Action: secret })]) {
      await recordOf(http.post("/v1/users").set({ authorization: client.basic }).send(json));
      await recordOf(s3.request("PUT", "/media?policy", { body: JSON.stringify(json) }));
    }
  }
  const leak = new RegExp(`planted|${as.secret}|${adminToken}`, "i");
  const texts = [...records.map((record) => JSON.stringify(record)), ...lines];
  assert.deepEqual(
    texts.filter((text) => leak.test(text) || text.includes(client.secret)),
    [],
  );
});
