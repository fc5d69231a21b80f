import assert from "node:assert/strict";
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { createInterface } from "node:readline";
import { test } from "node:test";
import type { FileEvent } from "../../../../../node/catalog/events/event.ts";
import { parseFileName } from "../../../../../node/catalog/model/names.ts";
import type { minioRecord } from "../../../../../node/service/events/minio-record.ts";
import { S3Client, type S3RequestOptions } from "../../support/s3-client.ts";
import { openWithUser } from "../../support/users.ts";

const { cluster, service, replication, s3, api, owner, user, as, allow, key } = await openWithUser(2);
for (const bucket of ["photos", "other"]) await owner(`PUT /${bucket}`);
const [created, removed, read] = ["Created", "Removed", "Accessed"].map((kind) => `events=s3%3AObject${kind}%3A%2A`);

async function listen(path: string, options: S3RequestOptions = {}, through = s3) {
  const headers = through.sign("GET", path, options);
  const sent = get({ host: "127.0.0.1", port: through.port, path, headers, agent: false });
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  assert.equal(response.statusCode, 200);
  const lines = createInterface({ input: response })
    .on("error", () => undefined)
    [Symbol.asyncIterator]();
  const line = async () => String((await lines.next()).value);
  const record = async () => (JSON.parse(await line()) as { Records: [ReturnType<typeof minioRecord>] }).Records[0];
  return {
    line,
    record,
    async next() {
      const {
        eventName,
        s3: { bucket, object },
      } = await record();
      return `${eventName} ${bucket.name} ${object.key}`;
    },
    /** Resolves to whether the response had a proper end. */
    closed: new Promise((resolve) => response.once("close", () => resolve(response.complete))),
    close: () => sent.destroy(),
  };
}

async function setPolicy(...Statement: readonly object[]): Promise<void> {
  const document = JSON.stringify({ Version: "2012-10-17", Statement });
  await service.policies.set(cluster.grant, { name: "tried", document });
  await service.users.set(cluster.grant, as.clientId, { rights: [], policies: ["tried"] });
}

test("Listening: a stream has the changes through any node that match its events, prefix and suffix", async () => {
  const stream = await listen(`/photos?${read}&${created}&${removed}&ping=1&prefix=a&suffix=.jpg`);
  const [ofAll, ofFiles] = [await listen(`/?${removed}`), await listen(`/all-files?${created}&prefix=other`)];
  for (const name of ["photos/b.jpg", "photos/a.txt", "other/a.jpg", "photos/a b+c.jpg"])
    await cluster.deposit(1, name, Buffer.from("x"));
  await owner("DELETE /photos/a%20b%2Bc.jpg");
  const first = await stream.record();
  assert.deepEqual(
    [first.eventName, first.s3.object.key, first.s3.object.size],
    ["s3:ObjectCreated:Put", "a b+c.jpg", 1],
  );
  assert.ok((await stream.record()).s3.object.sequencer > first.s3.object.sequencer);
  assert.equal(await ofAll.next(), "s3:ObjectRemoved:Delete photos a b+c.jpg");
  assert.equal(await ofFiles.next(), "s3:ObjectCreated:Put all-files other/a.jpg");
  await cluster.pass(1000);
  assert.equal(await stream.line(), '{"Records":null}');
  for (const each of [stream, ofAll, ofFiles]) each.close();
});

test("Listening: a request that could never yield an event is refused", async () => {
  await allow({ "photos/mine/": ["list"], "other/": ["add"] });
  const refusals = [
    [await s3.request("GET", `/photos?${read}`), 400, /no event .*ObjectAccessed/],
    [await s3.request("GET", `/photos?${created}&events=s3%3ANews`), 400, /no event .*s3:News/],
    [await s3.request("GET", `/photos?${created}&ping=0`), 400, /ping must be/],
    [await s3.request("GET", `/missing?${created}`), 404, /NoSuchBucket/],
    [await s3.send("GET", `/photos?${created}`), 403, /needs a signed request/],
    [await user(`GET /photos?${created}&prefix=theirs`), 403, /may not list/],
    [await user(`GET /other?${created}`), 403, /may not list/],
    [await user("GET /v1/cluster/events?changes=other/"), 403, /may not list/],
  ] as const;
  for (const [{ status, text }, expected, message] of refusals) {
    assert.equal(status, expected, text);
    assert.match(text, message);
  }
});

test("Listening: a limited key sees only what a listing would show it, until its rights change", async () => {
  await allow({ "photos/mine/": ["list"], "photos/theirs/": ["get"] });
  const stream = await listen(`/photos?${created}`, { as });
  for (const name of ["theirs/a", "mine/a"])
    await owner(`PUT /photos/${name}`, { body: "x", headers: { "x-amz-meta-note": "secret" } });
  const line = await stream.line();
  assert.match(line, /"key":"mine\/a"/);
  assert.doesNotMatch(line, new RegExp(`secret|${cluster.client}`));
  await allow({ "other/": ["list"] });
  await owner("PUT /photos/mine/b", { body: "x" });
  assert.equal(await stream.closed, false);
  await assert.rejects(stream.line());
});

test("Listening: a policy must allow the call, and its conditions see the present time", async () => {
  const [Effect, Resource] = ["Allow", "arn:aws:s3:::*"];
  await setPolicy({ Effect, Resource, Action: "s3:ListBucket" });
  assert.match((await user(`GET /photos?${created}`)).text, /s3:ListenBucketNotification is refused/);
  assert.match((await user(`GET /?${created}`)).text, /s3:ListenNotification is refused/);
  const Condition = { DateLessThan: { "aws:CurrentTime": new Date(cluster.clock.wallMs() + 2000).toISOString() } };
  await setPolicy({ Effect, Resource, Action: "s3:ListBucket", Condition }, { Effect, Resource, Action: "s3:Listen*" });
  const stream = await listen(`/photos?${created}`, { as });
  await owner("PUT /photos/early", { body: "x" });
  assert.equal(await stream.next(), "s3:ObjectCreated:Put photos early");
  await cluster.pass(3000);
  await owner("PUT /photos/late", { body: "x" });
  await cluster.pass(2000);
  await assert.rejects(stream.line());
});

test("Listening: a stream follows the current files, as a mirror does, and has nothing of older versions", async () => {
  await owner("PUT /kept");
  await owner("PUT /kept?versioning", {
    body: "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>",
  });
  const pathAfter = async (line: string, body = "") =>
    `/kept/a?versionId=${String((await owner(line, { body })).headers["x-amz-version-id"])}`;
  const [oldest, older] = [await pathAfter("PUT /kept/a", "1"), await pathAfter("PUT /kept/a", "22")];
  const [newest, marker] = [await pathAfter("PUT /kept/a", "333"), await pathAfter("DELETE /kept/a")];
  await setPolicy({ Effect: "Allow", Resource: "arn:aws:s3:::*", Action: ["s3:ListBucket", "s3:Listen*"] });
  const stream = await listen(`/kept?${created}&${removed}`, { as });
  await owner(`PUT ${oldest}&tagging`, {
    body: "<Tagging><TagSet><Tag><Key>k</Key><Value>v</Value></Tag></TagSet></Tagging>",
  });
  for (const path of [oldest, marker, newest, older]) await owner(`DELETE ${path}`);
  const seen = [await stream.record(), await stream.record(), await stream.record()];
  assert.deepEqual(
    seen.map(({ eventName, s3: { object } }) => `${eventName} ${object.size}`),
    ["s3:ObjectCreated:Copy 3", "s3:ObjectCreated:Copy 2", "s3:ObjectRemoved:Delete undefined"],
  );
  stream.close();
});

test("Listening: a key that may only list gets the ETag of a listing", async () => {
  await allow({ "photos/": ["list"] });
  const stream = await listen(`/photos?${created}`, { as });
  const { headers } = await owner("PUT /photos/listed", { body: "x" });
  assert.equal(`"${(await stream.record()).s3.object.eTag}"`, headers["etag"]);
  stream.close();
});

test("Listening: the tags of a later file do not reveal the metadata of an earlier one", async (t) => {
  const [Effect, Resource] = ["Allow", "arn:aws:s3:::*"];
  const Condition = { StringEquals: { "s3:ExistingObjectTag/open": "yes" } };
  await setPolicy(
    { Effect, Resource, Action: ["s3:ListBucket", "s3:Listen*"] },
    { Effect, Resource, Action: "s3:GetObject", Condition },
  );
  const feed = t.mock.method(replication.events, "listen", () => () => undefined);
  const stream = await listen(`/photos?${created}`, { as });
  feed.mock.restore();
  // As on a node that applies both writes at once.
  const events: FileEvent[] = [];
  t.after(replication.events.listen((applied) => events.push(...applied)));
  await owner("PUT /photos/tagged", { body: "x", headers: { "x-amz-meta-note": "secret" } });
  await owner("PUT /photos/tagged", { body: "y", headers: { "x-amz-meta-note": "open", "x-amz-tagging": "open=yes" } });
  feed.mock.calls[0]?.arguments[0]?.(events);
  assert.doesNotMatch(await stream.line(), /secret/);
  assert.match(await stream.line(), /Note":"open/);
  stream.close();
});

test("Listening: a stream shows each name by the current rights, and ends when it may show none", async () => {
  await service.users.set(cluster.grant, as.clientId, { policies: [] });
  await allow({ "photos/": ["list"] });
  const stream = await listen(`/photos?${created}`, { as });
  for (const folder of ["one", "two"]) {
    await allow({ [`photos/${folder}/`]: ["list"] });
    for (const name of ["photos/one/a", "photos/two/a"]) await cluster.deposit(0, name, Buffer.from(folder));
    assert.equal(await stream.next(), `s3:ObjectCreated:Put photos ${folder}/a`);
  }
  await allow({ "photos/": ["get"] });
  await cluster.pass(1000);
  assert.equal(await stream.closed, false);
});

test("Listening: the stream of a removed key ends, also if nothing happens", async () => {
  const reader = await key("read");
  const stream = await listen(`/photos?${created}`, { as: reader });
  await owner(`DELETE /v1/keys/${reader.clientId}`);
  await cluster.pass(1000);
  assert.equal(await stream.closed, false);
});

test("Listening: a node that is cut off from the leader ends the streams of changes in both APIs", async () => {
  const stream = await listen(`/photos?${created}`);
  const ended = once((await api.openResponse("GET", "/v1/cluster/events?changes=")).resume(), "end");
  replication.isPartitioned = true;
  await cluster.pass(5000);
  replication.isPartitioned = false;
  assert.equal(await stream.closed, false);
  await ended;
});

test("Listening: a large batch is passed on in steps, and one beyond the limit ends the stream", async (t) => {
  const feed = t.mock.method(replication.events, "listen");
  const [steps, lost] = [Promise.withResolvers<number>(), t.mock.fn()];
  service.fileChanges(cluster.grant, "")({ onEvents: ({ length }) => steps.resolve(length), onLost: lost });
  const event = { name: "ObjectRemoved:Delete", clientId: cluster.client, file: "a", at: 0 } as FileEvent;
  const emit = (length: number) => feed.mock.calls[0]?.arguments[0](Array.from({ length }, () => event));
  emit(1000);
  assert.equal(await steps.promise, 256);
  assert.equal(lost.mock.callCount(), 0);
  emit(20_001);
  assert.equal(lost.mock.callCount(), 1);
});

test("Listening: slow decisions make the steps smaller", async (t) => {
  const feed = t.mock.method(replication.events, "listen");
  const { grant } = cluster;
  const step = Promise.withResolvers<number>();
  t.after(service.fileChanges(grant, "")({ onEvents: ({ length }) => step.resolve(length), onLost: assert.fail }));
  const decisions = t.mock.method(grant, "mayAlso");
  const startMs = cluster.clock.monotonicMs();
  t.mock.method(cluster.clock, "monotonicMs", () => startMs + 4 * decisions.mock.callCount());
  const event = { name: "ObjectRemoved:Delete", clientId: cluster.client, file: "a", at: 0 } as FileEvent;
  feed.mock.calls[0]?.arguments[0](Array.from({ length: 100 }, () => event));
  assert.equal(await step.promise, 3);
});

test("Listening: a node that skips entries of the log ends the stream", async () => {
  const stream = await listen(`/photos?${created}`);
  replication.events.end();
  assert.equal(await stream.closed, false);
});

test("Listening: streams are limited, and take no slots of requests", async () => {
  const small = await S3Client.open(cluster, 0, { eventStreams: 5, requestsInFlight: 2 });
  const streams = [];
  for (const _ of [1, 2, 3]) streams.push(await listen(`/photos?${created}`, {}, small));
  assert.match((await small.request("GET", `/photos?${created}`)).text, /too many event streams/);
  assert.equal((await small.request("GET", "/photos")).status, 200);
  for (const each of streams) each.close();
});

test("Listening: under a policy, events about replicas wait for their step, and too many end the stream", async (t) => {
  const { grant } = cluster;
  const watch = t.mock.method(replication.files, "watch");
  const lost = t.mock.fn();
  await owner("PUT /photos/repaired", { body: "x" });
  const { record } = await service.retrieve(grant, parseFileName("photos/repaired"));
  t.after(service.replicaEvents(grant, () => undefined, lost));
  t.mock.getter(grant, "hasDocuments", () => true);
  const notify = watch.mock.calls.at(-1)?.arguments[2] as (change: object) => void;
  const decisions = t.mock.method(grant, "mayAlso");
  for (let count = 0; count <= 20_000; count += 1) notify({ before: record, after: record });
  assert.deepEqual([decisions.mock.callCount(), lost.mock.callCount()], [0, 1]);
});
