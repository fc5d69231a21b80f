import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { test } from "node:test";
import { formatBucketMetrics, maxBucketsInMetrics } from "../../../node/api/observability/bucket-metrics.ts";
import { HttpMetrics } from "../../../node/api/observability/http-metrics.ts";
import { createMetrics } from "../../../node/base/telemetry/metrics.ts";
import { InProcessCluster, minFreeBytes } from "../../support/in-process-cluster.ts";
import { InProcessPeers } from "../../support/in-process-peers.ts";
import { S3Client } from "./support/s3-client.ts";

const clusterSecret = "the secret of the cluster";
const cluster = await InProcessCluster.start({ nodes: 3, hosts: ["a", "a", "b"], clusterSecret });
const { service, replication } = cluster.node(0);
for (const node of cluster.nodes) {
  node.replication.setLeader(cluster.node(0).id);
  cluster.statusOverrides.set(node.id, { api: { host: "s", port: 9001 }, s3: { host: "s", port: 9000 } });
}
const root = { clientId: "admin", secret: "the root password" };
const { grant: owner } = await service.ensureRootKey({ id: root.clientId, secret: root.secret });
const other = { clientId: cluster.client, secret: cluster.secret };
const s3 = await S3Client.openMonitored(cluster, { metrics: "admin" });
for (const [path, body] of [["/photos"], ["/empty"], ["/photos/cat", "a cat"]] as const)
  await s3.request("PUT", path, { as: root, body: body ?? "" });
await s3.request("PUT", "/private");

function tokenOf({ clientId, secret }: typeof root, claims: object = {}, header: object = {}): string {
  const exp = cluster.clock.wallMs() / 1000 + 60;
  const signed = [
    { alg: "HS512", typ: "JWT", ...header },
    { iss: "prometheus", sub: clientId, exp, ...claims },
  ]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  return `${signed}.${createHmac("sha512", secret).update(signed).digest("base64url")}`;
}

function scrape(path: string, token = tokenOf(root), port = s3) {
  return port.send("GET", `/minio/${path}`, { headers: { authorization: `Bearer ${token}` } });
}

/** The values of the samples with these names, in the order of the page. */
async function valuesAt(path: string, ...names: string[]): Promise<number[]> {
  const { text } = await scrape(path);
  const samples = (name: string) => Array.from(text.matchAll(new RegExp(`^minio_${name}(?:\\{.*\\})? (.*)`, "gm")));
  return names.flatMap((name) => samples(name).map(([, value]) => Number(value)));
}

async function outcomeOf(token: string, port = s3): Promise<string> {
  const { status, text } = await scrape("v2/metrics/cluster", token, port);
  return status === 200 ? "200" : `${status} ${/<Code>(.*)<\/Code>/.exec(text)?.[1]}`;
}

test("Scrapes: each of MinIO's paths has deposito's metrics, and its own names", async () => {
  const pages = {
    "v2/metrics/cluster": 'minio_cluster_usage_total_bytes{server="s:9000"} 5',
    "v2/metrics/node": 'minio_node_drive_total{server="s:9000"} 2',
    "v2/metrics/bucket": 'minio_bucket_usage_object_total{bucket="empty",server="s:9000"} 0',
    "v2/metrics/resource": 'minio_node_drive_used_bytes{drive="n2",server="s:9000"} 0',
    "metrics/v3": 'minio_system_drive_health{drive="n1",server="s:9000"} 1',
    "metrics/v3/cluster": 'minio_cluster_erasure_set_health{pool_id="0",set_id="0"} 1',
    "metrics/v3/cluster/usage/buckets": 'minio_cluster_usage_buckets_total_bytes{bucket="photos"} 5',
    "metrics/v3/bucket/api/photos": "deposito_cluster_machines 2",
    "prometheus/metrics": 'bucket_objects_count{bucket="photos"} 1',
  };
  for (const [path, sample] of Object.entries(pages)) {
    const { text } = await scrape(path);
    assert.ok(text.includes(`\n${sample}\n`) && text.includes("\ndeposito_cluster_files{"), `${path}: ${text}`);
    assert.doesNotMatch(text, /"private"/, "another client's bucket");
  }
  assert.doesNotMatch((await scrape("metrics/v3/cluster/health")).text, /minio_system|minio_cluster_usage/);
  for (const path of ["metrics/v3/clu", "metrics/v3/", "v2/metrics/other", "metrics/v3?list"])
    assert.equal((await scrape(path)).status, 400, path);
});

test("Scrapes: each node that answers has its own series of S3 requests, and the cluster's path has all servers", async (t) => {
  const peer = new HttpMetrics(createMetrics());
  for (const status of [200, 304, 403, 404, 503, 0])
    peer.recordResponse("s3 GET /{bucket}/{key}", "GET", status, 0.07, 1, 10, undefined);
  for (const route of ["s3 public GET /{bucket}/{key}", "s3 GET /minio/health", "s3 admin", "/v1/files"])
    peer.recordResponse(route, "GET", 200, 0.01, 1, 10, undefined);
  const seriesAt = async (path: string) => (await scrape(path)).text.split("\n");
  assert.equal((await valuesAt("v2/metrics/cluster", "s3_traffic_sent_bytes")).length, 1, "the peers do not answer");
  t.mock.method(InProcessPeers.prototype, "counters", async () => peer.counters(undefined));
  const before = cluster.statusOverrides.get(cluster.node(2).id) ?? {};
  t.after(() => cluster.statusOverrides.set(cluster.node(2).id, before));
  cluster.statusOverrides.set(cluster.node(2).id, { s3: { host: "far", port: 9000 } });
  const [v2, v3] = [await seriesAt("v2/metrics/cluster"), await seriesAt("metrics/v3/api/requests")];
  const [near, far] = ['drive="n2",server="s:9000"', 'drive="n3",server="far:9000"'];
  const counts = { total: 7, errors_total: 3, "4xx_errors_total": 2, "5xx_errors_total": 1, canceled_total: 1 };
  for (const [name, count] of Object.entries(counts)) {
    assert.ok(v2.includes(`minio_s3_requests_${name}{api="getobject",${far}} ${count}`), name);
    assert.ok(v3.includes(`minio_api_requests_${name}{name="GetObject",type="s3",${near}} ${count}`), name);
  }
  for (const line of [
    "# TYPE minio_s3_requests_total counter",
    'minio_s3_requests_5xx_errors_total{api="putbucket",drive="n1",server="s:9000"} 0',
    `minio_s3_requests_ttfb_seconds_distribution{api="getobject",le="0.050",${far}} 1`,
    `minio_s3_requests_ttfb_seconds_distribution{api="getobject",le="+Inf",${far}} 7`,
    `minio_s3_traffic_received_bytes{${near}} 7`,
    `minio_s3_traffic_sent_bytes{${far}} 70`,
  ])
    assert.ok(v2.includes(line), line);
  assert.equal((await valuesAt("v2/metrics/cluster", "node_process_resident_memory_bytes")).length, 3);
  assert.doesNotMatch([...v3, ...(await seriesAt("v2/metrics/node"))].join(), /far:9000/);
});

test("Scrapes: public traffic does not reveal the size of another client's request", async () => {
  const open = await S3Client.openMonitored(cluster, { publicMetrics: true });
  const sentBytes = async () =>
    Number(/^minio_s3_traffic_sent_bytes\S* (\d+)/m.exec((await open.send("GET", "/minio/v2/metrics/node")).text)?.[1]);
  await open.request("GET", "/private");
  assert.equal(await sentBytes(), 0);
  await open.request("GET", "/photos/cat", { as: root });
  assert.ok((await sentBytes()) >= "a cat".length);
});

test("Scrapes: a dead disk is an offline drive, a dead server an offline node, and neither needs a majority", async (t) => {
  const names = ["drive_offline_total", "nodes_offline_total", "nodes_online_total", "health_status"];
  const read = () => valuesAt("v2/metrics/cluster", ...names.map((name) => `cluster_${name}`));
  t.after(() => {
    replication.isPartitioned = false;
    for (const at of [1, 2]) cluster.bringUp(at);
  });
  assert.deepEqual(await read(), [0, 0, 2, 1]);
  cluster.takeDown(1);
  assert.deepEqual(await read(), [1, 0, 2, 1]);
  assert.deepEqual(await valuesAt("metrics/v3/system", "system_drive_health"), [1, 0]);
  cluster.takeDown(2);
  replication.isPartitioned = true;
  assert.deepEqual(await read(), [2, 1, 1, 0]);
});

test("Scrapes: usable space is what fits with two replicas on different disks", async (t) => {
  t.after(() => cluster.freeBytes.clear());
  const read = (...disks: number[]) => {
    for (const [at, free] of disks.entries()) cluster.freeBytes.set(cluster.node(at).id, free * 1e9 + minFreeBytes);
    return valuesAt("v2/metrics/cluster", "cluster_capacity_usable_free_bytes", "cluster_capacity_raw_free_bytes");
  };
  assert.deepEqual(await read(4, 4, 4), [6e9, 12e9 + 3 * minFreeBytes]);
  assert.deepEqual(await read(100, 1, 2), [3e9, 103e9 + 3 * minFreeBytes]);
});

test("mc admin: info has each drive's state and space, which only the root key's client sees exactly", async (t) => {
  t.after(() => {
    cluster.freeBytes.clear();
    cluster.bringUp(2);
  });
  cluster.freeBytes.set(cluster.node(0).id, 1_234_567_890);
  cluster.takeDown(2);
  for (const [as, freeBytes] of [
    [root, 1_234_567_890],
    [other, 1_200_000_000],
  ] as const) {
    const { servers, backend } = JSON.parse((await s3.request("GET", "/minio/admin/v3/info", { as })).text);
    const [[up], [down]] = [servers[0].drives, servers[2].drives];
    assert.deepEqual([up.state, up.availspace, up.totalspace - up.usedspace], ["ok", freeBytes, freeBytes]);
    assert.deepEqual(
      [down.state, down.totalspace, backend.onlineDisks, backend.offlineDisks],
      ["offline", undefined, 2, 1],
    );
  }
});

test("Scrapes: only a current token for Prometheus, signed with its subject's secret, is accepted", async () => {
  const nowSeconds = cluster.clock.wallMs() / 1000;
  const mismatch = "403 SignatureDoesNotMatch";
  for (const [token, expected] of [
    [tokenOf(root, { exp: undefined }), "200"],
    [tokenOf(root, { exp: nowSeconds - 1 }), "403 AccessDenied"],
    [tokenOf(root, { nbf: nowSeconds + 1 }), "403 AccessDenied"],
    [tokenOf(root, { iss: "console" }), mismatch],
    [tokenOf(root, { sub: "nobody" }), "403 InvalidAccessKeyId"],
    [tokenOf(root, {}, { alg: "none" }), mismatch],
    [tokenOf(root, {}, { alg: "HS256" }), mismatch],
    [tokenOf(root, {}, { crit: ["b64"] }), mismatch],
    [tokenOf({ ...root, secret: "another password" }), mismatch],
    [tokenOf(root).replace(/[^.]*$/, ""), mismatch],
  ] as const)
    assert.equal(await outcomeOf(token), expected, token);
  assert.match((await s3.send("GET", "/minio/v2/metrics/cluster")).text, /AccessDenied.*mc admin prometheus generate/);
});

test("Scrapes: wrong tokens count as guesses at a chosen secret", async () => {
  const user = { clientId: "guessed", secret: "a password" };
  await service.users.add(owner, { name: user.clientId, password: user.secret, policies: ["consoleAdmin"] });
  const guesser = await S3Client.openAsProxy(cluster, 0);
  const guess = async (secret: string) => {
    const headers = { authorization: `Bearer ${tokenOf({ ...user, secret })}`, "x-forwarded-for": "192.0.2.1" };
    return (await guesser.send("GET", "/minio/v2/metrics/node", { headers })).status;
  };
  const statuses: number[] = [];
  while (statuses.length < 200 && statuses.at(-1) !== 503) statuses.push(await guess(`guess ${statuses.length}`));
  assert.deepEqual([statuses[0], statuses.at(-1), await guess(user.secret)], [403, 503, 503]);
});

test("Scrapes: a user needs admin:Prometheus, which gives no right to files", async () => {
  const scraper = { Effect: "Allow", Action: "admin:Prometheus" };
  const on = (path: string, Action = "*", Effect = "Allow") => ({ Effect, Action, Resource: `arn:aws:s3:::${path}` });
  const cases = [
    [200, [scraper]],
    [200, [on("*", "admin:Prometheus")]],
    [200, [on("empty/*", "admin:Prometheus")]],
    [200, [on("*")]],
    [200, [scraper, on("photos/*", "*", "Deny")]],
    [403, [scraper, on("*", "*", "Deny")]],
    [403, [on("*", "s3:*")]],
    [403, [on("photos/*")]],
    [403, "readwrite"],
    [200, "consoleAdmin"],
  ] as const;
  const user = { clientId: "scraper", secret: "a password" };
  await service.users.add(owner, { name: user.clientId, password: user.secret });
  const attach = async (Statement: string | readonly object[]) => {
    const name = typeof Statement === "string" ? Statement : "custom";
    if (name === "custom") await service.policies.set(owner, { name, document: JSON.stringify({ Statement }) });
    await service.users.set(owner, user.clientId, { policies: [name] });
  };
  for (const [expected, policy] of cases) {
    await attach(policy);
    assert.equal((await scrape("v2/metrics/bucket", tokenOf(user))).status, expected, JSON.stringify(policy));
  }
  await attach([on("*", "admin:Prometheus")]);
  for (const line of ["HEAD /photos", "GET /photos", "GET /photos/cat"]) {
    const [method = "", path = ""] = line.split(" ");
    assert.equal((await s3.request(method, path, { as: user })).status, 403, line);
  }
});

test("Scrapes: another client is no operator, and where metrics are open it sees only its own buckets", async () => {
  assert.equal(await outcomeOf(tokenOf(other)), "403 AccessDenied");
  const { text } = await scrape("v2/metrics/bucket", tokenOf(other), await S3Client.openMonitored(cluster, {}));
  assert.deepEqual([text.includes('"private"'), text.includes('"photos"')], [true, false]);
});

test("Scrapes: public metrics need no token, round what other clients change, and open nothing else", async (t) => {
  const open = await S3Client.openMonitored(cluster, { metrics: "admin", publicMetrics: true });
  t.after(() => cluster.freeBytes.clear());
  cluster.freeBytes.set(cluster.node(0).id, 1_234_567_890);
  const { text } = await open.send("GET", "/minio/metrics/v3");
  assert.match(text, /^minio_system_drive_free_bytes\{drive="n1".*\} 1230000000$/m);
  assert.deepEqual([text.includes('"private"'), text.includes('"photos"')], [false, true]);
  assert.equal(await outcomeOf("not a token", open), "200");
  for (const path of ["/photos/cat", "/minio/admin/v3/info", "/minio/v2/metrics"])
    assert.equal((await open.send("GET", path)).status, 403, path);

  await open.request("PUT", "/minio");
  await open.request("PUT", "/minio/v2/metrics/node", { body: "an object" });
  assert.equal((await open.request("GET", "/minio/v2/metrics/node")).text, "an object");
  const byHost = await open.send("GET", "/minio/v2/metrics/node", { headers: { host: "photos.s3.test" } });
  assert.equal(byHost.status, 403);
});

test("Bucket metrics: only the largest buckets get series", async () => {
  const none = { files: 0, bytes: 0 };
  const buckets = Array.from({ length: maxBucketsInMetrics + 1 }, (_, bytes) => ({
    versions: none,
    trash: none,
    uploads: none,
    replicaBytes: bytes,
    folderMarkers: 0,
    clientId: cluster.client,
    name: `b-${bytes}`,
    quotaBytes: 7,
    current: { files: 1, bytes },
  }));
  const text = await formatBucketMetrics(buckets);
  assert.equal(text.match(/^deposito_bucket_quota_bytes\{.* 7$/gm)?.length, maxBucketsInMetrics);
  assert.doesNotMatch(text, /"b-0"/);
});
