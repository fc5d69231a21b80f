import assert from "node:assert/strict";
import { createHmac, randomUUID } from "node:crypto";
import { test } from "node:test";
import { shareLink } from "../../../../client/operations/share-link.ts";
import type { ClientKeys, NewKey } from "../../../../client/wire.ts";
import { signPolicy } from "../../../../node/api/s3/auth/signature-v4.ts";
import { guessesPerMinute } from "../../../../node/service/access/guess-limit.ts";
import { HttpClient } from "../support/http-client.ts";
import { startS3Server } from "../support/start-server.ts";

interface Key {
  readonly clientId: string;
  readonly secret: string;
}

const { cluster, s3 } = await startS3Server(2);
const [api, otherApi] = [await HttpClient.open(cluster, 0), await HttpClient.open(cluster, 1)];
const s3Url = `http://127.0.0.1:${s3.port}`;
await s3.request("PUT", "/bucket");
await s3.request("PUT", "/bucket/file", { body: "text" });

function addKey(key: Partial<NewKey>, headers: Record<string, string> = {}, to = api) {
  const body = JSON.stringify({ can: "write", ...key });
  return to.request("POST", "/v1/keys", { headers: { "content-type": "application/json", ...headers }, body });
}

async function chosenKey(clientId: string, secret = "correct horse"): Promise<Key> {
  const { status, text } = await addKey({ keyId: clientId, secret });
  assert.equal(status, 201, text);
  return { clientId, secret };
}

const basic = ({ clientId, secret }: Key) => ({
  authorization: `Basic ${Buffer.from(`${clientId}:${secret}`).toString("base64")}`,
});
const signV2 = (secret: string, text: string) => createHmac("sha1", secret).update(text).digest("base64");
const now = () => new Date(cluster.clock.wallMs());

/** Every way to present a key, each over a new connection. Returns the status. */
const ways: Readonly<Record<string, (key: Key) => Promise<number>>> = {
  "Basic, for a read": async (key) => (await api.request("GET", "/v1/records", { headers: basic(key) })).status,
  "Basic, for a deposit": async (key) =>
    (await api.request("PUT", `/v1/files/bucket/${randomUUID()}`, { headers: basic(key), body: "a" })).status,
  "version 4": async (as) => (await s3.request("GET", "/bucket/file", { as })).status,
  "version 2": async ({ clientId, secret }) => {
    const date = now().toUTCString();
    const authorization = `AWS ${clientId}:${signV2(secret, `GET\n\n\n${date}\n/bucket/file`)}`;
    return (await s3.send("GET", "/bucket/file", { headers: { date, authorization } })).status;
  },
  "presigned URL": async (key) => {
    const link = shareLink({ ...key, s3: s3Url, name: "bucket/file", seconds: 60, now: now() });
    return (await s3.send("GET", link.slice(s3Url.length))).status;
  },
  form: async ({ clientId, secret }) => {
    const scope = { date: now().toISOString().slice(0, 10).replaceAll("-", ""), region: "us-east-1" };
    const credential = `${clientId}/${scope.date}/${scope.region}/s3/aws4_request`;
    const conditions = [{ bucket: "bucket" }, { key: "form" }, { "x-amz-credential": credential }];
    const policy = btoa(JSON.stringify({ expiration: new Date(now().getTime() + 60_000), conditions }));
    const signature = signPolicy(secret, scope, policy);
    const form = new FormData();
    const fields = { key: "form", policy, "x-amz-credential": credential, "x-amz-signature": signature };
    for (const [field, value] of Object.entries(fields)) form.set(field, value);
    form.set("file", new Blob(["text"]), "file");
    const encoded = new Response(form);
    const headers = { "content-type": encoded.headers.get("content-type") ?? "" };
    return (await s3.send("POST", "/bucket", { headers, body: Buffer.from(await encoded.arrayBuffer()) })).status;
  },
};

const outcomeOf = (status: number) =>
  status < 300 ? "accepted" : ({ 401: "wrong", 403: "wrong", 429: "unchecked", 503: "unchecked" }[status] ?? status);
const tryAll = async (key: Key) =>
  new Set(await Promise.all(Object.values(ways).map((way) => way(key).then(outcomeOf))));

test("Chosen keys: an id and a secret with unusual characters work in every way, until the key is removed", async () => {
  const key = await chosenKey("a+b@c.%41&?#\"\\'", "pä:ss wörd/+");
  assert.deepEqual(await tryAll(key), new Set(["accepted"]));
  assert.deepEqual(await tryAll({ ...key, secret: "another secret" }), new Set(["wrong"]));
  const { keys } = JSON.parse((await api.request("GET", "/v1/keys")).text) as ClientKeys;
  assert.ok(keys.some(({ keyId }) => keyId === key.clientId));
  assert.equal((await api.request("DELETE", `/v1/keys/${encodeURIComponent(key.clientId)}`)).status, 204);
  assert.deepEqual(await tryAll(key), new Set(["wrong"]));
  assert.deepEqual(await tryAll(await chosenKey(key.clientId, "a new secret")), new Set(["accepted"]));
});

test("Chosen keys: two keys may have the same secret and keep their own rights, but not the same id", async () => {
  const writer = await chosenKey("writer");
  assert.equal((await addKey({ keyId: "reader", secret: writer.secret, can: "read" })).status, 201);
  const put = async (as: Key) => (await s3.request("PUT", "/bucket/twins", { as })).status;
  assert.deepEqual([await put(writer), await put({ ...writer, clientId: "reader" })], [200, 403]);
  assert.equal((await addKey({ keyId: "writer" })).status, 409);
});

test("Chosen keys: an invalid id or secret is refused, and the refusal does not quote the secret", async () => {
  const ids = ["ab", "a b", "a:b", "a/b", "a,b", "a=b", "äbc", "abc\n", "a".repeat(129), randomUUID().toUpperCase()];
  const secrets = ["7 bytes", "ends in a line\n", " padded secret", "s".repeat(201)];
  const keys = [
    ...ids.map((keyId) => ({ keyId, secret: "long enough" })),
    ...secrets.map((secret) => ({ keyId: "valid", secret })),
    { secret: "has no chosen id" },
  ];
  for (const key of keys) {
    const { status, text } = await addKey(key);
    assert.deepEqual([status, text.includes(key.secret.trim())], [400, false], JSON.stringify(key));
  }
  assert.deepEqual(await tryAll(await chosenKey("l".repeat(128), "s".repeat(200))), new Set(["accepted"]));
});

test("Chosen keys: a retry through another node gets the same key, and another secret is not taken for a retry", async () => {
  const headers = { "idempotency-key": `"${randomUUID()}"` };
  const key = { keyId: "retried", secret: "first secret" };
  assert.deepEqual([(await addKey(key, headers)).status, (await addKey(key, headers, otherApi)).status], [201, 201]);
  assert.match((await addKey({ ...key, secret: "second secret" }, headers)).text, /a different access key/);
});

test("Chosen keys: guesses in all ways at once share one budget, beyond which the right secret is not checked", async () => {
  const key = await chosenKey("guessed");
  for (const clientId of [key.clientId, "unknown"]) {
    const guesses = Object.values(ways).flatMap((way) =>
      [1, 2, 3, 4, 5].map((at) => way({ clientId, secret: `guess no. ${at}` })),
    );
    const counts = Map.groupBy((await Promise.all(guesses)).map(outcomeOf), (outcome) => outcome);
    assert.deepEqual([counts.get("wrong")?.length, counts.get("unchecked")?.length], [guessesPerMinute.program, 20]);
  }
  assert.deepEqual(await tryAll(key), new Set(["unchecked"]));
  const refusals = [
    await s3.request("GET", "/bucket/file", { as: key }),
    await api.request("GET", "/v1/records", { headers: basic(key) }),
  ] as const;
  assert.match(refusals[0].text, /SlowDown.*too many wrong secrets/);
  for (const { headers, text } of refusals) assert.match(text, new RegExp(`retry in ${headers["retry-after"]} s`));
  const headers = { "user-agent": "another program" };
  assert.equal((await s3.request("GET", "/bucket/file", { as: key, headers })).status, 200);
});

test("Chosen keys: a node that has not hashed the secret yet accepts many first requests, and no padded secret", async () => {
  const key = await chosenKey("popular");
  const get = async (as: Key) => (await otherApi.request("GET", "/v1/records", { as })).status;
  assert.equal(await get({ ...key, secret: `${key.secret}\0` }), 401);
  assert.deepEqual(new Set(await Promise.all(Array.from({ length: 40 }, () => get(key)))), new Set([200]));
});
