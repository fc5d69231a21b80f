/** What the APIs add to an event. The reference model and `test/catalog/events/` show which changes have one. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../../../client/index.ts";
import { signPolicy } from "../../../../node/api/s3/auth/signature-v4.ts";
import type { FileEvent } from "../../../../node/catalog/events/event.ts";
import { HttpClient } from "../support/http-client.ts";
import { uploadIdOf } from "../support/responses.ts";
import { S3Client } from "../support/s3-client.ts";
import { startS3Nodes } from "../support/start-server.ts";

const cluster = await startS3Nodes(2);
const [http, s3] = [await HttpClient.open(cluster, 0), await S3Client.open(cluster, 0)];
const { client: clientId, secret } = cluster;
const library = new DepositoClient({ endpoints: [`http://127.0.0.1:${http.port}`], clientId, secret });
const { replication } = cluster.node(1);
await replication.propose({
  type: "set-webhook",
  name: "hook",
  url: "http://127.0.0.1:1/",
  clientId,
  pausedFor: "operator",
});
const subscriptions = [{ id: "", webhook: "hook", events: ["s3:ObjectCreated:*"] }];
await replication.propose({ type: "set-bucket", clientId, folder: "box/", change: { subscriptions }, at: 1 });

async function eventsDuring(act: () => Promise<unknown>, { events } = replication): Promise<readonly FileEvent[]> {
  const seen: FileEvent[] = [];
  const stop = events.listen((applied) => seen.push(...applied));
  await act();
  stop();
  return seen;
}

async function postForm(key: string): Promise<void> {
  const now = new Date(cluster.clock.wallMs());
  const scope = { date: now.toISOString().slice(0, 10).replaceAll("-", ""), region: "us-east-1" };
  const given = { key, "x-amz-credential": `${clientId}/${scope.date}/${scope.region}/s3/aws4_request` };
  const expiration = new Date(now.getTime() + 60_000).toISOString();
  const conditions = [{ bucket: "box" }, ...Object.entries(given).map(([field, value]) => ({ [field]: value }))];
  const policy = btoa(JSON.stringify({ expiration, conditions }));
  const form = new FormData();
  const fields = { ...given, policy, "x-amz-signature": signPolicy(secret, scope, policy), file: "form" };
  for (const [field, value] of Object.entries(fields)) form.append(field, value);
  const sent = new Response(form);
  await s3.request("POST", "/box", {
    headers: { "content-type": sent.headers.get("content-type") ?? "" },
    body: await sent.text(),
  });
}

async function uploadInParts(path: string): Promise<void> {
  const url = `${path}?uploadId=${uploadIdOf(await s3.request("POST", `${path}?uploads`))}`;
  const { headers } = await s3.request("PUT", `${url}&partNumber=1`, { body: "part" });
  const part = `<Part><PartNumber>1</PartNumber><ETag>${headers.etag}</ETag></Part>`;
  await s3.request("POST", url, { body: `<CompleteMultipartUpload>${part}</CompleteMultipartUpload>` });
}

const tags = "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>";
const both = "<Delete><Object><Key>form</Key></Object><Object><Key>parts</Key></Object></Delete>";

/** Each works on the files of the earlier ones. */
const changes: readonly (readonly [string, string, () => Promise<unknown>])[] = [
  ["PutObject", "Put s3", () => s3.request("PUT", "/box/s3", { body: "s3" })],
  ["a form", "Post form", () => postForm("form")],
  ["a multipart upload", "CompleteMultipartUpload parts", () => uploadInParts("/box/parts")],
  ["CopyObject", "Copy copy", () => s3.request("PUT", "/box/copy", { headers: { "x-amz-copy-source": "/box/s3" } })],
  ["PutObjectTagging", "PutTagging s3", () => s3.request("PUT", "/box/s3?tagging", { body: tags })],
  ["DeleteObjectTagging", "DeleteTagging s3", () => s3.request("DELETE", "/box/s3?tagging")],
  ["DeleteObject", "Delete s3", () => s3.request("DELETE", "/box/s3")],
  ["DeleteObjects", "Delete form, Delete parts", () => s3.request("POST", "/box?delete", { body: both })],
  ["a deposit", "Put http", () => library.put("box/http", "http")],
  ["a large deposit", "Put large", () => library.put("box/large", "x".repeat(100_000))],
  ["a copy", "Copy second", () => library.copy("box/http", "box/second")],
  ["a move", "Copy moved, Delete second", () => library.move("box/second", "box/moved")],
  [
    "a batch of deposits",
    "Put one, Put two",
    () => Array.fromAsync(library.putMany(["one", "two"].map((each) => ({ name: `box/${each}`, source: each })))),
  ],
  [
    "a batch of edits",
    "Copy one",
    () => Array.fromAsync(library.editMany([{ name: "box/one", change: { contentType: "text/html" } }])),
  ],
  [
    "a batch of removals",
    "Delete one, Delete two",
    () => Array.fromAsync(library.removeMany([{ name: "box/one" }, { name: "box/two" }])),
  ],
];

for (const [title, expected, act] of changes)
  test(`Events: another node sees the event of ${title}, with its key and request`, async () => {
    const events = await eventsDuring(act);
    const texts = events.map(({ name, file }) => `${name.split(":")[1]} ${file.slice("box/".length)}`);
    assert.equal(texts.toSorted().join(", "), expected);
    for (const { principal, request } of events)
      assert.deepEqual([principal, request?.address, typeof request?.id], [clientId, "127.0.0.1", "string"]);
  });

test("Events: a tus upload has one event, when it is complete", async () => {
  const source = () => new Blob(["tus"]).stream();
  const events = await eventsDuring(() => library.put("box/tus", source, { size: 3, resumable: true }));
  assert.deepEqual(
    events.map(({ name, file, principal }) => [name, file, principal]),
    [["ObjectCreated:Put", "box/tus", clientId]],
  );
});

test("Events: a request is described within bounds, and only in a bucket with a subscription", async () => {
  const headers = { "user-agent": "a".repeat(1000), "x-request-id": "request-1" };
  const events = await eventsDuring(async () => {
    for (const name of ["box/described", "c/plain"])
      await http.request("PUT", `/v1/files/${name}`, { headers, body: "a" });
  });
  assert.deepEqual(
    events.map(({ request }) => request),
    [{ id: "request-1", address: "127.0.0.1", userAgent: "a".repeat(256) }, undefined],
  );
});

test("Events: a retry from another program has no second event", async () => {
  const events = await eventsDuring(async () => {
    await library.put("box/retried", "a");
    for (const agent of ["first", "second"]) {
      const headers = { "user-agent": agent, "idempotency-key": "the-same-request" };
      assert.ok((await http.request("DELETE", "/v1/files/box/retried", { headers })).status < 300);
    }
  });
  assert.deepEqual(
    events.map(({ name }) => name),
    ["ObjectCreated:Put", "ObjectRemoved:Delete"],
  );
});
