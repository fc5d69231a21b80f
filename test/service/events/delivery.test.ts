import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { DepositoError } from "../../../node/base/errors.ts";
import { unlessAborted } from "../../../node/base/flow/abort.ts";
import { readWebhooks } from "../../../node/catalog/events/webhooks.ts";
import { wholeOutboxRange } from "../../../node/catalog/tables/event-keys.ts";
import { bucketPoliciesRange } from "../../../node/catalog/tables/keys.ts";
import { RemoteSecrets } from "../../../node/remote/secrets.ts";
import { minioRecord } from "../../../node/service/events/minio-record.ts";
import type { PostEvent } from "../../../node/service/options.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";
import { InProcessPeers } from "../../support/in-process-peers.ts";
import { testKeys } from "../../support/test-keys.ts";

const url = "http://user:password@hook.invalid/in?secret=1";
type Options = Partial<Parameters<typeof InProcessCluster.start>[0]>;

/** Two nodes, a webhook `hook`, and a bucket `bin` that subscribes to it. */
async function start(t: TestContext, options: Options = {}) {
  const target = {
    accepted: [] as string[],
    tokens: new Set<string | undefined>(),
    statusOf: (_name: string): number | Promise<number> => 200,
  };
  const postEvent: PostEvent = async ({ token, body }, signal) => {
    const { Key: name, Records: records } = JSON.parse(body);
    target.tokens.add(token);
    const status = await unlessAborted(signal, Promise.resolve(target.statusOf(name)));
    if (status === 200) target.accepted.push(`${name} ${records[0]?.s3.object.size}`);
    return { status };
  };
  const cluster = await InProcessCluster.start({ nodes: 2, postEvent, ...options }, t);
  const { service, replication } = cluster.node(1);
  const { webhooks, buckets } = service;
  const definition = { name: "hook", url, token: "sesame", clientId: cluster.client };
  await webhooks.set(definition);
  const subscriptions = [{ id: "", webhook: "hook", events: ["s3:ObjectCreated:*"] }];
  await buckets.create(cluster.grant, "bin/", {});
  await buckets.set(cluster.grant, "bin/", { subscriptions });
  const lead = (at: number) => {
    for (const node of cluster.nodes) node.replication.setLeader(cluster.node(at).id);
  };
  lead(0);
  for (const node of cluster.nodes) node.service.start();
  const status = async () => (await webhooks.list())[0] ?? assert.fail("no webhook");
  return {
    cluster,
    target,
    webhooks,
    definition,
    status,
    lead,
    put: (name: string, sizeBytes = 1) => cluster.deposit(0, `bin/${name}`, Buffer.alloc(sizeBytes)),
    untilBacklog: (count: number) =>
      cluster.until(async () => (await status()).backlog === count, `a backlog of ${count}`),
    outboxRows: async () => (await replication.catalog.range({ ...wholeOutboxRange, limit: 10 })).length,
  };
}

test("a failing event holds back only its own name, and a new leader goes on in order", async (t) => {
  const { cluster, target, put, untilBacklog, status, lead } = await start(t);
  target.statusOf = (name) => (name === "bin/a" ? 500 : 200);
  await put("a", 1);
  await put("a", 2);
  await put("b", 3);
  await untilBacklog(2);
  const { lastError, lastDeliveryAt, oldestAgeMs = 0, url: shown } = await status();
  assert.equal(lastError?.message, "the target responded with status 500");
  assert.ok(lastDeliveryAt !== undefined && oldestAgeMs > 0);
  assert.equal(shown, "http://hook.invalid/in");
  const metrics = await cluster.node(0).metrics.metrics();
  assert.match(metrics, /^deposito_webhook_backlog_events\{webhook="hook"\} 2$/m);
  assert.match(metrics, /^deposito_webhook_oldest_age_seconds\{webhook="hook"\} 0\.\d+$/m);
  lead(1);
  target.statusOf = () => 200;
  await untilBacklog(0);
  assert.deepEqual(target.accepted, ["bin/b 3", "bin/a 1", "bin/a 2"]);
  assert.deepEqual([...target.tokens], ["sesame"]);
});

test("a follower lists and exports a failing webhook as a problem, until its events are taken", async (t) => {
  const { cluster, target, put, untilBacklog } = await start(t);
  const { service, metrics } = cluster.node(1);
  const samples = async () => {
    await service.refreshFacts();
    return (await metrics.metrics()).match(/^deposito_problems\{code="webhook.*/gm)?.join();
  };
  target.statusOf = () => 500;
  await put("a");
  await cluster.pass(50_000, 1000);
  const { problems, nowMs } = await service.clusterStatus();
  const { sinceMs = nowMs } = problems.find(({ subject }) => subject === "hook") ?? {};
  assert.ok(nowMs - sinceMs >= 15_000, "the node noticed it before anybody asked");
  assert.equal(
    await samples(),
    'deposito_problems{code="webhook-failing",severity="warning",subject="hook",own="false"} 1',
  );
  target.statusOf = () => 200;
  await untilBacklog(0);
  assert.equal(await samples(), undefined);
});

test("a scrape does not wait for a frozen leader, and shows its last answer beside the current backlog", async (t) => {
  const { cluster, target, put } = await start(t);
  const { service } = cluster.node(1);
  target.statusOf = () => 500;
  await put("a");
  await cluster.pass(20_000, 1000);
  t.mock.method(InProcessPeers.prototype, "jobs", () => new Promise(() => undefined));
  await put("b");
  void service.refreshFacts();
  let isDone = false;
  void service.refreshLocalFacts().then(() => {
    isDone = true;
  });
  await cluster.until(async () => isDone, "the scrape's facts");
  const [{ backlog, lastError } = assert.fail()] = (await service.clusterStatus()).webhooks;
  assert.deepEqual([backlog, lastError?.message], [2, "the target responded with status 500"]);
});

test("watching a backlog reads no bucket policies", async (t) => {
  const { cluster, target, put } = await start(t);
  const { service, replication } = cluster.node(1);
  target.statusOf = () => 500;
  await put("a");
  const { mock } = t.mock.method(replication.catalog, "range");
  const policyReads = () =>
    mock.calls.filter(({ arguments: [range] }) => isDeepStrictEqual(range, { ...range, ...bucketPoliciesRange }))
      .length;
  await cluster.pass(20_000, 1000);
  assert.equal(policyReads(), 0);
  await service.refreshFacts();
  assert.equal(policyReads(), 1);
});

test("the metrics show an event's age also after a clock was ahead", async (t) => {
  const { cluster, target, put, untilBacklog } = await start(t);
  const aheadMs = cluster.clock.wallMs() + 3_600_000;
  const wallMs = t.mock.method(cluster.clock, "wallMs", () => aheadMs);
  // The cluster's time follows within a second.
  await cluster.pass(1000);
  await put("a");
  wallMs.mock.restore();
  await cluster.pass(1000);
  await untilBacklog(0);
  target.statusOf = () => 503;
  await put("b");
  await cluster.pass(2000);
  assert.match(await cluster.node(0).metrics.metrics(), /^deposito_webhook_oldest_age_seconds\{webhook="hook"\} 2/m);
});

test("a request that hangs ends at its deadline, and the event is sent again", async (t) => {
  const { target, put, untilBacklog, status } = await start(t);
  target.statusOf = () => {
    target.statusOf = () => 200;
    return new Promise(() => {});
  };
  await put("a");
  await untilBacklog(0);
  assert.deepEqual(target.accepted, ["bin/a 1"]);
  assert.equal((await status()).lastError?.message, "the request failed: no response within 60 s");
});

test("an event that is given up is counted, and its name goes on", async (t) => {
  const { cluster, target, put, untilBacklog, status } = await start(t);
  let isFirst = true;
  target.statusOf = (name) => (name === "bin/a" && isFirst ? 400 : 200);
  await put("a", 1);
  await put("a", 2);
  await cluster.pass(1000);
  for (const other of "bcdefghijk") {
    await put(other);
    await cluster.pass(100_000, 20_000);
  }
  await put("last");
  await untilBacklog(1);
  isFirst = false;
  await untilBacklog(0);
  assert.equal((await status()).givenUp, 1);
  assert.equal(target.accepted.at(-1), "bin/a 2");
});

for (const refusal of [400, 403])
  test(`a name that gets ${refusal} and fills the backlog makes room for others`, async (t) => {
    const { cluster, target, webhooks, definition, put, status } = await start(t);
    await webhooks.set({ ...definition, limit: 5 });
    target.statusOf = (name) => (name === "bin/a" ? refusal : 200);
    for (const [at, name] of "aaaaaab".split("").entries()) {
      await put(name, at + 1);
      await cluster.pass(500);
    }
    const { dropped, givenUp, backlog } = await status();
    assert.deepEqual([target.accepted, dropped, givenUp + backlog], [["bin/b 7"], 0, 6]);
  });

test("an outage with 500 loses nothing up to the limit, nor when the limit is lowered", async (t) => {
  const { cluster, target, webhooks, definition, put, untilBacklog } = await start(t);
  await webhooks.set({ ...definition, limit: 10 });
  target.statusOf = () => 500;
  for (const name of "abcdefghij") await put(name);
  await cluster.pass(2000);
  await webhooks.set({ ...definition, limit: 5 });
  await cluster.pass(2000);
  target.statusOf = () => 200;
  await untilBacklog(0);
  assert.equal(target.accepted.length, 10);
});

test("a name goes on only once the log says that its earlier event was given up", async (t) => {
  const { cluster, target, webhooks, definition, put, untilBacklog, lead } = await start(t);
  await webhooks.set({ ...definition, limit: 5 });
  await webhooks.pause("hook");
  for (const size of [1, 2, 3, 4, 5, 6]) await put("a", size);
  let requests = 0;
  target.statusOf = () => (++requests === 1 ? 400 : 200);
  t.mock.method(cluster.node(0).replication, "propose", () => new Promise(() => undefined));
  await webhooks.resume("hook");
  await cluster.pass(900);
  lead(1);
  await untilBacklog(0);
  assert.deepEqual(target.accepted, target.accepted.toSorted());
});

test("events that wait for a missing key have an age", async (t) => {
  const { cluster, target, webhooks, put } = await start(t);
  await webhooks.pause("hook");
  await put("a");
  t.mock.method(RemoteSecrets.prototype, "openToken", () => {
    throw new DepositoError("encryption-key-missing", "this node lacks the key");
  });
  await webhooks.resume("hook");
  await cluster.pass(2000);
  assert.deepEqual(target.accepted, []);
  assert.match(await cluster.node(0).metrics.metrics(), /^deposito_webhook_oldest_age_seconds\{webhook="hook"\} 2/m);
});

test("a paused webhook collects up to its limit, and only resume sends that", async (t) => {
  const { cluster, target, webhooks, definition, put, untilBacklog, status } = await start(t);
  assert.equal(await webhooks.set(definition), false);
  await webhooks.pause("hook");
  assert.equal(await webhooks.set({ ...definition, token: "other", limit: 1 }), true);
  await put("a");
  await put("b");
  await cluster.pass(1000);
  assert.partialDeepStrictEqual(await status(), { pausedFor: "operator", backlog: 1, dropped: 1 });
  await webhooks.resume("hook");
  await untilBacklog(0);
  assert.deepEqual([target.accepted, [...target.tokens]], [["bin/a 1"], ["other"]]);
});

test("the leader deletes the events of a removed webhook", async (t) => {
  const { cluster, target, webhooks, put, outboxRows } = await start(t);
  target.statusOf = () => 503;
  await put("a");
  await assert.rejects(webhooks.remove("hook"), { code: "precondition-failed" });
  await webhooks.remove("hook", { discardsBacklog: true });
  await cluster.until(async () => (await outboxRows()) === 0, "the outbox is empty");
  await assert.rejects(webhooks.pause("hook"), { code: "webhook-unknown" });
});

test("a test event reports the target's status, or why there is none", async (t) => {
  const { target, webhooks } = await start(t);
  target.statusOf = () => 401;
  assert.equal((await webhooks.test("hook")).status, 401);
  target.statusOf = () => Promise.reject(new Error("connect ECONNREFUSED"));
  await assert.rejects(webhooks.test("hook"), { code: "webhook-unusable", message: /ECONNREFUSED; check that/ });
});

test("a resealed token does not replace a newer one", async (t) => {
  const { cluster, webhooks, definition } = await start(t);
  const { replication } = cluster.node(1);
  const { sealedToken } = readWebhooks(replication.catalog)[0] ?? assert.fail();
  const reseal = { type: "set-webhook", name: "hook", sealedToken, replacesToken: sealedToken } as const;
  assert.equal((await replication.propose(reseal)).type, "done");
  await webhooks.set({ ...definition, token: "newer" });
  assert.equal((await replication.propose(reseal)).type, "refused");
});

test("a record has MinIO's form", async (t) => {
  const { cluster } = await start(t);
  const attributes = { metadata: { "my-name": Buffer.from("é").toString("latin1") }, isHeld: true };
  const { record } = await cluster.deposit(0, "bin/x/a b+é~*", Buffer.alloc(0), { contentType: "text/plain" });
  const event = { ...record, name: "ObjectCreated:Put", file: record.name, at: record.createdAt } as const;
  const options = { encodeKey: true, region: undefined, deploymentId: "test", clusterKeys: testKeys };
  const { s3 } = minioRecord({ ...event, record: { ...record, attributes } }, 1_798_608_929_801_000, options);
  assert.partialDeepStrictEqual(s3.object, {
    key: "x%2Fa+b%2B%C3%A9~%2A",
    size: undefined,
    userMetadata: { "content-type": "text/plain", "X-Amz-Meta-My-Name": "é", "x-amz-object-lock-legal-hold": "ON" },
    sequencer: "18F5F14ACEA25440",
  });
});

for (const [copied, pausedFor, accepted] of [
  ["n1", "copied", []],
  ["n2", undefined, ["bin/a 1"]],
] as const)
  test(`a copied directory ${pausedFor ? "that leads pauses the webhooks" : "that follows pauses nothing"}`, async (t) => {
    let isAccepted = false;
    const accept = async () => void (isAccepted = true);
    const { cluster, target, put, status, lead } = await start(t, {
      copiedDirectory: (node) => (node === copied ? { accept } : undefined),
    });
    await cluster.until(() => isAccepted, "the copy is accepted");
    lead(1);
    await put("a");
    await cluster.pass(1000);
    assert.deepEqual([(await status()).pausedFor, target.accepted], [pausedFor, accepted]);
  });
