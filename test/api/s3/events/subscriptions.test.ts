import assert from "node:assert/strict";
import { test } from "node:test";
import { openWithUser } from "../support/users.ts";

const { cluster, service, s3, owner, user, allow } = await openWithUser();
const { replication } = cluster.node(0);
const define = (name: string, clientId = cluster.client) =>
  replication.propose({ type: "set-webhook", name, url: `http://127.0.0.1:${s3.port}/`, clientId });
await define("hook");
await define("foreign", (await service.registerClient(undefined)).client.clientId);

const created = "<Event>s3:ObjectCreated:*</Event>";
const reads = "<Event>s3:ObjectAccessed:*</Event>";
const rule = (name: string, value: string) => `<FilterRule><Name>${name}</Name><Value>${value}</Value></FilterRule>`;
const filter = (...rules: readonly string[]) => `<Filter><S3Key>${rules.join("")}</S3Key></Filter>`;
const queue = (content = created, target = ":hook:webhook") =>
  `<QueueConfiguration>${content}<Queue>arn:minio:sqs:${target}</Queue></QueueConfiguration>`;
const documentOf = (...queues: readonly string[]) => ({
  body: `<NotificationConfiguration>${queues.join("")}</NotificationConfiguration>`,
});
const queuesOf = async (bucket: string, send = owner) =>
  (await send(`GET /${bucket}?notification`)).text.match(/<QueueConfiguration>.*<\/QueueConfiguration>/)?.[0];

test("Subscriptions: a bucket returns what was set, and an empty document removes it", async () => {
  await owner("PUT /kept");
  const full = queue(`<Id>one</Id>${filter(rule("prefix", "a&amp;b/"), rule("suffix", ".jpg"))}${created}`);
  const loose = queue(filter(rule("Prefix", "*"), rule("Suffix", "*.png")) + created, "eu-west-1:hook:webhook");
  await owner("PUT /kept?notification", documentOf(full, loose));
  assert.equal(await queuesOf("kept"), full + queue(`<Id></Id>${filter(rule("suffix", ".png"))}${created}`));
  await owner("PUT /kept?notification", documentOf());
  assert.equal(await queuesOf("kept"), undefined);
});

test("Subscriptions: read events beside others are left out", async () => {
  await owner("PUT /reads");
  await owner("PUT /reads?notification", documentOf(queue(reads + created)));
  assert.equal(await queuesOf("reads"), queue(`<Id></Id>${created}`));
});

test("Subscriptions: what cannot be honoured is refused by name, and changes nothing", async () => {
  await owner("PUT /strict");
  const long = Array.from({ length: 20 }, (_, at) => queue(filter(rule("prefix", "x".repeat(1000) + at)) + created));
  for (const [content, expected] of [
    [queue(reads), /^400 .*ObjectAccessed:\* is not.*--event put,delete/s],
    [queue("<Event>s3:ObjectCreated:P*</Event>"), /^400 .*ObjectCreated:P\* is not/s],
    [queue(""), /^400 .*at least one Event/s],
    [queue(created, ":HOOK:webhook"), /^400 .*no webhook HOOK.*deposito webhook add/s],
    [queue(created, ":foreign:webhook"), /^400 .*no webhook foreign/s],
    [queue(created, ":hook:kafka"), /^400 .*kafka targets.*bridge/s],
    [queue(created, "hook"), /^400 .*must be like/s],
    [queue(filter(rule("infix", "a")) + created), /^400 .*one FilterRule/s],
    [queue(filter(rule("prefix", "a"), rule("prefix", "b")) + created), /^400 .*one FilterRule/s],
    [queue(filter(rule("prefix", "a/*/b")) + created), /^400 .*no wildcards/s],
    [queue() + queue(), /^400 .*overlapping prefixes/s],
    [long.join(""), /^400 .*characters in total/s],
    ["<TopicConfiguration/>", /^501 .*TopicConfiguration.*only to webhooks/s],
  ] as const) {
    const { status, text } = await s3.request("PUT", "/strict?notification", documentOf(content));
    assert.match(`${status} ${text}`, expected);
  }
  assert.equal(await queuesOf("strict"), undefined);
  assert.equal((await s3.request("PUT", "/missing?notification", documentOf(queue()))).status, 404);
});

test("Subscriptions: one whose webhook is gone stays, and does not keep the bucket from adding another", async () => {
  await owner("PUT /stale");
  await define("gone");
  const stale = queue(created, ":gone:webhook");
  await owner("PUT /stale?notification", documentOf(stale));
  await replication.propose({ type: "remove-webhook", name: "gone" });
  await owner("PUT /stale?notification", documentOf(stale, queue()));
  assert.match(String(await queuesOf("stale")), /:gone:.*:hook:/);
});

test("Subscriptions: a key for one folder neither sees nor changes them", async () => {
  await owner("PUT /shared");
  await owner("PUT /shared?notification", documentOf(queue(filter(rule("prefix", "secret/")) + created)));
  await allow({ "shared/own/": ["list", "get", "add", "put"] });
  assert.equal(await queuesOf("shared", user), undefined);
  assert.equal((await user("PUT /shared?notification", documentOf())).status, 403);
  await allow({ "shared/": ["bucket"] });
  assert.match(String(await queuesOf("shared", user)), /secret/);
});

test("Subscriptions: admin info lists the ARNs of the caller's webhooks", async () => {
  assert.deepEqual(JSON.parse((await owner("GET /minio/admin/v3/info")).text).sqsARN, ["arn:minio:sqs::hook:webhook"]);
});
