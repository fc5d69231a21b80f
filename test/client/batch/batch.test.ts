import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import type { PutManyOptions } from "../../../client/batch/batch-puts.ts";
import { DepositoClient, DepositoProblem, type FileToPut } from "../../../client/index.ts";
import { DepositoError } from "../../../node/base/errors.ts";
import { HttpClient } from "../../api/s3/support/http-client.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";

/** The client's requests, as method and path. */
let requests: string[] = [];
/** Called after the node has handled a request. It may throw to simulate a lost response. */
let onResponse: (path: string) => void = () => undefined;
const cluster = await InProcessCluster.start({ nodes: 3 });
const api = await HttpClient.open(cluster, 0);

function client(): DepositoClient {
  requests = [];
  onResponse = () => undefined;
  const fetch: typeof globalThis.fetch = async (input, init) => {
    const url = new URL(input as string);
    const { pathname } = url;
    requests.push(`${init?.method} ${pathname}`);
    const response = await globalThis.fetch(url, init);
    onResponse(pathname);
    return response;
  };
  const { client: clientId, secret } = cluster;
  return new DepositoClient({ endpoints: [`http://127.0.0.1:${api.port}`], clientId, secret, fetch });
}

const files = (folder: string, count: number): FileToPut[] =>
  Array.from({ length: count }, (_, at) => ({ name: `${folder}/${at}`, source: `${folder} ${at}` }));

const all = <T>(results: AsyncIterable<T>): Promise<T[]> => Array.fromAsync(results);

const outcomes = (results: readonly object[]) =>
  results.map((result) => {
    if ("outcome" in result) return result.outcome;
    return "error" in result && result.error instanceof DepositoProblem ? result.error.slug : result;
  });

test("Library: many small files are deposited, retrieved, edited and removed in a few requests", async () => {
  const own = client();
  const large = someBytes(200_000);
  const put = await all(own.putMany([...files("few", 100), { name: "few/large", source: large }], { replicas: 2 }));
  assert.deepEqual(new Set(outcomes(put)), new Set(["created"]));
  assert.deepEqual(
    put.map(({ name }) => name),
    [...files("few", 100).map(({ name }) => name), "few/large"],
  );
  assert.deepEqual(requests.toSorted(), ["POST /v1/archive", "POST /v1/changes", "PUT /v1/files/few/large"]);

  const records = await all(own.list({ prefix: "few/" }));
  requests = [];
  const got = await all(own.getMany(records));
  assert.equal(requests.length, 1);
  for (const file of got) {
    assert.ok("bytes" in file);
    const { name, bytes } = file;
    assert.ok(name === "few/large" ? large.equals(bytes) : Buffer.from(bytes).toString() === name.replace("/", " "));
  }

  requests = [];
  const edited = await all(
    own.editMany(records.map(({ name, etag }) => ({ name, ifMatch: etag, change: { replicas: 1 } }))),
  );
  assert.ok(edited.every((result) => "replicas" in result && result.replicas === 1));
  const removed = await all(own.removeMany(records));
  assert.deepEqual(new Set(outcomes(removed)), new Set(["removed"]));
  assert.deepEqual(requests, ["POST /v1/changes", "POST /v1/changes"]);
  assert.deepEqual(await all(own.list({ prefix: "few/" })), []);
});

test("Library: concurrent copies share a request, and one with invalid options does not fail the others", async () => {
  const own = client();
  await all(own.putMany(files("originals", 3)));
  const { records } = await own.page({ prefix: "originals/" });
  const copyAll = (folder: string, replicas: number) => {
    const batch = own.batch();
    requests = [];
    return Promise.allSettled(
      records.map(({ name }, at) => batch.copy(name, `${folder}/${at}`, { replicas: at || replicas })),
    );
  };
  const statuses = (results: readonly PromiseSettledResult<unknown>[]) => results.map(({ status }) => status);
  assert.deepEqual(statuses(await copyAll("valid", 1)), ["fulfilled", "fulfilled", "fulfilled"]);
  assert.deepEqual(requests, ["POST /v1/changes"]);
  assert.deepEqual(statuses(await copyAll("mixed", 0.5)), ["rejected", "fulfilled", "fulfilled"]);
});

test("Library: putMany does not upload files that the cluster already has", async () => {
  const own = client();
  await all(own.putMany(files("known", 20)));
  requests = [];
  const again = await all(own.putMany(files("known", 20)));
  assert.deepEqual(new Set(outcomes(again)), new Set(["unchanged"]));
  assert.deepEqual(requests, ["POST /v1/changes"]);
});

test("Library: in putMany, each file's options and refusal apply to that file only", async () => {
  const own = client();
  await own.put("said/there", "old");
  const results = await all(
    own.putMany(
      [
        { name: "said/plain", source: "a", replicas: 1, contentType: "text/x-own", description: "s\u00fc\u00df" },
        { name: "said/there", source: "new" },
        { name: "said/../up", source: "a" },
        { name: "said/there", source: "newer", ifNoneMatch: undefined, ifMatch: '"other"' },
        { name: "said/late", source: "late" },
      ],
      { ifNoneMatch: "*" },
    ),
  );
  assert.deepEqual(outcomes(results), [
    "created",
    "precondition-failed",
    "invalid-name",
    "precondition-failed",
    "created",
  ]);
  const { replicas, contentType, description } = await own.stat("said/plain");
  assert.deepEqual([replicas, contentType, description], [1, "text/x-own", "s\u00fc\u00df"]);
});

test("Library: putMany is idempotent when a response is lost", async () => {
  const own = client();
  const other = client();
  let lost = 0;
  onResponse = (path) => {
    if (path !== "/v1/archive" || lost++ > 0) return;
    throw new TypeError("the connection broke");
  };
  const results = await all(own.putMany(files("once", 10), { ifNoneMatch: "*" }));
  assert.deepEqual(new Set(outcomes(results)), new Set(["created"]));
  assert.equal(lost, 2);
  assert.equal((await all(other.list({ prefix: "once/" }))).length, 10);
});

test("Library: if putMany gets one name twice, the last file wins, regardless of sizes and of the existing content", async () => {
  const own = client();
  const large = "large".repeat(20_000);
  for (const [name, sources] of Object.entries({
    "twice/known": ["other", "there"],
    "twice/large": [large, "small"],
  })) {
    await own.put(name, "there");
    await all(own.putMany(sources.map((source) => ({ name, source }))));
    assert.equal(String(await cluster.retrieve(0, name)), sources.at(-1));
  }
});

test("Library: a batch request waits for a request in flight that changes the same name", async () => {
  const events: string[] = [];
  const fetch: typeof globalThis.fetch = async (_, init) => {
    const { changes } = JSON.parse(init?.body as string) as { changes: { name: string }[] };
    events.push(`asked ${changes.length}`);
    await setImmediate();
    events.push(`answered ${changes.length}`);
    return Response.json({ results: changes.map(({ name }) => ({ name, outcome: "edited" })) });
  };
  const own = new DepositoClient({ endpoints: ["http://127.0.0.1"], clientId: "id", secret: "secret", fetch });
  const older = Array.from({ length: 1000 }, (_, at) => ({ name: `log/${at}`, change: { name: `old/${at}` } }));
  await all(own.editMany([...older, { name: "next", change: { name: "log/999" } }]));
  assert.deepEqual(events, ["asked 1000", "answered 1000", "asked 1", "answered 1"]);
});

test("Library: batched calls for the same file all take effect, even if the node fails partway", async (t) => {
  const { service } = cluster.node(0);
  const depositBatch = service.depositBatch.bind(service);
  let calls = 0;
  t.mock.method(service, "depositBatch", (...requests: Parameters<typeof depositBatch>) =>
    (calls += 1) === 2
      ? Promise.reject(new DepositoError("no-quorum", "no majority answered"))
      : depositBatch(...requests),
  );
  const batch = client().batch();
  const results = await Promise.all(["one", "two"].map((text) => batch.put("at-once", text)));
  assert.deepEqual(new Set(outcomes(results)), new Set(["created", "replaced"]));
});

test("Library: an option that a file leaves undefined takes the common value, for small and large files", async () => {
  const unset = { description: undefined, ifNoneMatch: undefined };
  const both = (text: string) => [
    { name: "unsaid/small", source: text, ...unset },
    { name: "unsaid/large", source: text.repeat(70_000), ...unset },
  ];
  const put = (text: string, options: PutManyOptions) => all(client().putMany(both(text), options));
  for (const description of ["first", "second"])
    for (const result of await put("1", { description }))
      assert.equal("description" in result && result.description, description, result.name);
  assert.deepEqual(outcomes(await put("2", { ifNoneMatch: "*" })), ["precondition-failed", "precondition-failed"]);
});
