import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { tarEnd, tarHead } from "../../client/tar/write.ts";
import { AuditLog } from "../../node/api/observability/audit-log.ts";
import { DepositoError } from "../../node/base/errors.ts";
import { silentLogger } from "../../node/base/telemetry/logger.ts";
import { createMetrics } from "../../node/base/telemetry/metrics.ts";
import { nodeId } from "../support/in-process-cluster.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { temporaryFolder } from "../support/serve.ts";
import { SteadyClock } from "../support/steady-clock.ts";
import { S3Client } from "./s3/support/s3-client.ts";
import { startS3Nodes } from "./s3/support/start-server.ts";
import { adminToken, newClient, startApi } from "./support/running-api.ts";

type Line = Readonly<Record<string, unknown>>;

/** Opens an audit log. `lines` flushes it and returns the lines of its file. */
function openLog(t: TestContext, file = join(temporaryFolder(t), "audit.log")) {
  const metrics = createMetrics();
  const node = nodeId("n1");
  const log = AuditLog.open({ file, node, clock: new SteadyClock(), logger: silentLogger, metrics });
  assert.ok(log !== undefined);
  const lines = async (): Promise<readonly Line[]> => {
    await log.close();
    return linesOf(file);
  };
  return { log, file, metrics, lines };
}

function linesOf(file: string): readonly Line[] {
  const texts = readFileSync(file, "utf8").split("\n");
  assert.equal(texts.pop(), "");
  return texts.map((text) => JSON.parse(text) as Line);
}

/** The fields of a line, without the time, the ids and the address. */
function summaryOf({ client, operator, method, route, name, status, outcome }: Line): readonly unknown[] {
  return [operator === true ? "operator" : client, method, route, name, status, outcome];
}

test("Audit log: renaming the file under load loses and truncates no line", async (t) => {
  const { log, file, metrics } = openLog(t);
  const all = 20_000;
  for (let count = 0; count < all; count++) {
    log.append({ count });
    if (count % 500 === 0) await new Promise((resolve) => setImmediate(resolve));
    if (count % 2000 === 1999) {
      await log.close(); // makes sure that the file exists
      log.append({ count: "while it is renamed" });
      renameSync(file, `${file}.${String(count).padStart(5, "0")}`);
    }
  }
  await log.close();
  const folder = join(file, "..");
  const files = readdirSync(folder).toSorted((a, b) => a.localeCompare(b));
  const lines = files.flatMap((name) => linesOf(join(folder, name)));
  assert.ok(files.length >= 10, files.join(" "));
  const counted = lines.map(({ count }) => count).filter((count) => typeof count === "number");
  assert.deepEqual(
    counted.toSorted((a, b) => a - b),
    Array.from({ length: all }, (_, count) => count),
  );
  assert.match(await metrics.metrics(), /deposito_audit_lines_total\{result="written"\} 20010\n/);
});

test("Audit log: lines that cannot be written are counted as lost, and later lines are complete", async (t) => {
  const folder = join(temporaryFolder(t), "later");
  const { log, file, metrics } = openLog(t, join(folder, "audit.log"));
  log.append({ count: 1 });
  await log.close();
  assert.match(await metrics.metrics(), /deposito_audit_lines_total\{result="lost"\} 1\n/);
  assert.equal(log.loss?.isFailing, true);
  mkdirSync(folder);
  log.append({ count: 2 });
  await log.close();
  assert.equal(log.loss?.isFailing, false);
  const [blank, ...texts] = readFileSync(file, "utf8").split("\n");
  assert.deepEqual([blank, texts.length], ["", 2], "a newline ends any truncated line");
  assert.match(texts[0] ?? "", /"count":2\}$/);
  rmSync(folder, { recursive: true });
});

test("Audit log: a pipe without a reader does not block the log", async (t) => {
  const pipe = join(temporaryFolder(t), "pipe");
  execFileSync("mkfifo", [pipe]);
  const { log, metrics } = openLog(t, pipe);
  log.append({ count: 1 });
  await log.close();
  assert.match(await metrics.metrics(), /deposito_audit_lines_total\{result="lost"\} 1\n/);
});

test("Audit log: records each change and each refusal with its requester, but no secrets and no reads", async (t) => {
  const { log, file, lines } = openLog(t);
  const { http, client, service } = await startApi({ audit: log });
  const other = await newClient(service);
  const put = http.put("/v1/files/letters/a%20b").set("Authorization", client.basic).set("X-Request-Id", "r-1");
  await put.send("a letter").expect(201);
  await http.get("/v1/files/letters/a%20b").set("Authorization", client.basic).expect(200);
  await http.delete("/v1/files/letters/a%20b").set("Authorization", other.basic).expect(404);
  await http
    .get("/v1/files/letters/a%20b")
    .set("Authorization", `${client.basic.slice(0, -4)}AAA=`)
    .expect(401);
  await http.put("/v1/files/%00").set("Authorization", client.basic).send("x").expect(400);
  const edit = http.patch(`/v1/clients/${other.clientId}`).set("Authorization", `Bearer ${adminToken}`);
  await edit.send({ label: "a private word" }).expect(200);
  await http.get("/v1/cluster/backup").set("Authorization", `Bearer ${adminToken}`).expect(200);
  const written = await lines();
  assert.deepEqual(
    written.slice(0, 3).map(({ errorCode }) => errorCode),
    [undefined, "file-not-found", "unauthenticated"],
  );
  assert.deepEqual(written.map(summaryOf), [
    [client.clientId, "PUT", "/v1/files/{name}", "letters/a b", 201, "done"],
    [other.clientId, "DELETE", "/v1/files/{name}", "letters/a b", 404, "refused"],
    [undefined, "GET", "/v1/files/{name}", "letters/a b", 401, "refused"],
    [client.clientId, "PUT", "/v1/files/{name}", undefined, 400, "refused"],
    ["operator", "PATCH", "/v1/clients/{id}", undefined, 200, "done"],
    ["operator", "GET", "/v1/cluster/backup", undefined, 200, "done"],
  ]);
  const [first, , , , edited] = written;
  assert.deepEqual([first?.["node"], first?.["requestId"], first?.["address"]], ["n1", "r-1", "127.0.0.1"]);
  assert.equal(edited?.["path"], `/v1/clients/${other.clientId}`);
  const text = readFileSync(file, "utf8");
  for (const secret of [client.secret, other.secret, adminToken, "a letter", "a private word"])
    assert.ok(!text.includes(secret), secret);
});

test("Audit log: records the file name of a resumable upload", async (t) => {
  const { log, lines } = openLog(t);
  const { http, client } = await startApi({ audit: log });
  const fields = { Authorization: client.basic, "Tus-Resumable": "1.0.0" };
  const metadata = `name ${Buffer.from("films/long").toString("base64")}`;
  const created = await http.post("/v1/uploads").set(fields).set({ "Upload-Length": "4", "Upload-Metadata": metadata });
  assert.equal(created.status, 201);
  const part = { "Upload-Offset": "0", "Content-Type": "application/offset+octet-stream" };
  await http.patch(String(created.headers["location"])).set(fields).set(part).send("film").expect(204);
  assert.deepEqual((await lines()).map(summaryOf), [
    [client.clientId, "POST", "/v1/uploads", "films/long", 201, "done"],
    [client.clientId, "PATCH", "/v1/uploads/{id}", "films/long", 204, "done"],
  ]);
});

test("Audit log: records both names of a renamed file", async (t) => {
  const { log, lines } = openLog(t);
  const { http, client } = await startApi({ audit: log });
  await http.put("/v1/files/draft").set("Authorization", client.basic).send("a letter").expect(201);
  const rename = http.patch("/v1/records/draft").set("Authorization", client.basic);
  await rename.send({ name: "final" }).expect(200);
  assert.deepEqual((await lines()).slice(1).map(summaryOf), [
    [client.clientId, "PATCH", "/v1/records/{name}", "draft", 200, "done"],
    [client.clientId, "PATCH", "/v1/records/{name}", "final", 200, "done"],
  ]);
});

test("Audit log: records S3 objects like other files, including each object of a batch delete", async (t) => {
  const { log, lines } = openLog(t);
  const cluster = await startS3Nodes();
  const s3 = await S3Client.open(cluster, 0, {}, undefined, log);
  await s3.request("PUT", "/photos");
  await s3.request("PUT", "/photos/cat", { body: "a cat" });
  await s3.request("GET", "/photos/cat");
  const objects = "<Object><Key>cat</Key></Object><Object><Key>dog</Key><VersionId>7</VersionId></Object>";
  await s3.request("POST", "/photos?delete", { body: `<Delete>${objects}</Delete>` });
  await s3.request("GET", "/photos/cat", { as: { clientId: cluster.client, secret: "another" } });
  const { client } = cluster;
  const all = (await lines()).map(summaryOf);
  assert.deepEqual(all.slice(0, 2), [
    [client, "PUT", "s3 PUT /{bucket}", "photos/", 200, "done"],
    [client, "PUT", "s3 PUT /{bucket}/{key}", "photos/cat", 200, "done"],
  ]);
  assert.deepEqual(all.slice(2), [
    [client, "POST", "s3 POST /{bucket}?delete", "photos/cat", undefined, "done"],
    [client, "POST", "s3 POST /{bucket}?delete", "photos/dog", undefined, "refused"],
    [client, "POST", "s3 POST /{bucket}?delete", "photos/", 200, "done"],
    [undefined, "GET", "s3 GET /{bucket}/{key}", "photos/cat", 403, "refused"],
  ]);
});

const requestFields = /^(time|node|requestId|address|client|operator|method|route|path|status)$/;

/** An API with an audit log; `changes` returns the lines about changes that were written since its last call. */
async function startAuditedApi(t: TestContext) {
  const { log, lines } = openLog(t);
  const clock = new ManualClock();
  const api = await startApi({ audit: log, clock });
  const send = (method: "put" | "post" | "patch" | "delete", path: string, body?: string | object) =>
    api.http[method](path).set("Authorization", api.client.basic).send(body);
  let seen = 0;
  const changes = async () => {
    const all = await lines();
    const fresh = all.slice(seen).filter(({ change, outcome }) => change !== undefined || outcome === "refused");
    seen = all.length;
    return fresh.map((line) => Object.fromEntries(Object.entries(line).filter(([key]) => !requestFields.test(key))));
  };
  await send("patch", "/v1/rules", { folder: "", keepVersionsDays: 1 }).expect(200);
  await changes();
  return { ...api, send, changes, clock };
}

test("Audit log: records each file of a revert, and both names of a move in a batch", async (t) => {
  const { http, client, send, changes, clock } = await startAuditedApi(t);
  await send("put", "/v1/files/r/old", "sound");
  const to = new Date(clock.wallMs()).toISOString();
  clock.advance(1000);
  await send("put", "/v1/files/r/old", "spoiled");
  await send("put", "/v1/files/r/new", "new");
  await changes();
  await send("post", "/v1/reverts", { prefix: "r/", to }).expect(200);
  const { version } = (await http.get("/v1/records/r/old").set("Authorization", client.basic)).body;
  assert.deepEqual(await changes(), [
    { outcome: "done", change: "delete", name: "r/new" },
    { outcome: "done", change: "restore", name: "r/old", version },
  ]);
  const moved = await send("post", "/v1/changes", { changes: [{ name: "r/old", edit: { name: "r/moved" } }] });
  assert.deepEqual(await changes(), [
    { outcome: "done", change: "move", name: "r/old", to: "r/moved" },
    { outcome: "done", change: "move", name: "r/moved", from: "r/old", version: moved.body.results[0].version },
  ]);
});

test("Audit log: records key ids, the folders of rules, and each deleted version", async (t) => {
  const { send, changes } = await startAuditedApi(t);
  const { keyId } = (await send("post", "/v1/keys", { can: "read" })).body;
  await send("delete", `/v1/keys/${keyId}`);
  await send("patch", "/v1/rules", { folder: "logs/", deleteAfterDays: 1 });
  assert.deepEqual(await changes(), [
    { outcome: "done", change: "add-key", keyId },
    { outcome: "done", change: "remove-key", keyId },
    { outcome: "done", change: "set-rules", folder: "logs/" },
  ]);
  const versions = [];
  for (const text of ["one", "two", "three"]) versions.push((await send("put", "/v1/files/a", text)).body.version);
  await changes();
  await send("delete", "/v1/versions/a").expect(204);
  assert.deepEqual(
    await changes(),
    versions.slice(0, 2).map((version) => ({ outcome: "done", change: "delete-version", name: "a", version })),
  );
});

test("Audit log: records the version id that S3 deletes, and the version that becomes current", async (t) => {
  const { log, lines } = openLog(t);
  const s3 = await S3Client.open(await startS3Nodes(), 0, {}, undefined, log);
  await s3.request("PUT", "/photos");
  const body = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
  await s3.request("PUT", "/photos?versioning", { body });
  const ids = [];
  for (const text of ["one", "two"])
    ids.push((await s3.request("PUT", "/photos/cat", { body: text })).headers["x-amz-version-id"]);
  await s3.request("DELETE", `/photos/cat?versionId=${String(ids[1])}`);
  const changes = (await lines()).filter(({ name }) => name === "photos/cat");
  assert.deepEqual(
    changes.map(({ change, versionId }) => [change, versionId]),
    [
      ["deposit", ids[0]],
      ["deposit", ids[1]],
      ["restore", ids[0]],
      ["delete-version", ids[1]],
    ],
  );
});

test("Audit log: a change is logged when it is applied, and a change with an unknown outcome is marked as broken off", async (t) => {
  const { send, changes, cluster } = await startAuditedApi(t);
  for (const name of ["a", "b"]) await send("put", `/v1/files/${name}`, name);
  await changes();
  const loggedMidBatch = Promise.withResolvers<Awaited<ReturnType<typeof changes>>>();
  let batches = 0;
  cluster.node(0).replication.intercept = async (command, propose) => {
    if (command.type !== "batch" || ++batches === 1) return propose();
    loggedMidBatch.resolve(await changes());
    propose();
    throw new DepositoError("upload-aborted", "the client went away");
  };
  // Two changes to one name need two entries in the Raft log.
  const batch = [
    { name: "a", remove: true },
    { name: "b", edit: {} },
    { name: "b", remove: true },
  ];
  await assert.rejects(send("post", "/v1/changes", { changes: batch }));
  assert.deepEqual((await loggedMidBatch.promise)[0], { outcome: "done", change: "delete", name: "a" });
  assert.deepEqual((await changes())[0], { outcome: "broken-off", change: "delete", name: "b" });
});

test("Audit log: refused archive entries with huge names do not displace other lines", async (t) => {
  const { http, client, changes } = await startAuditedApi(t);
  const names = [...Array(18).fill("n".repeat(1_000_000)), "last"];
  const heads = names.map((name) => tarHead({ name, sizeBytes: 0, modifiedMs: 0, mode: 0o644, records: new Map() }));
  const post = http.post("/v1/archive").set({ Authorization: client.basic, "Content-Type": "application/x-tar" });
  await post.send(Buffer.concat([...heads, tarEnd]));
  const lines = await changes();
  assert.equal(lines.length, names.length);
  assert.ok(lines.some(({ errorCode }) => errorCode === "invalid-name"));
  assert.deepEqual(
    lines.filter(({ outcome }) => outcome === "done").map(({ name }) => name),
    ["last"],
  );
  assert.ok(JSON.stringify(lines).length < 50_000);
});

test("Audit log: records the files of a client that an operator removes", async (t) => {
  const { http, send, changes, client } = await startAuditedApi(t);
  await send("put", "/v1/files/a", "a");
  await changes();
  await http.delete(`/v1/clients/${client.clientId}`).set("Authorization", `Bearer ${adminToken}`).expect(200);
  assert.deepEqual(await changes(), [
    { outcome: "done", change: "delete-version", name: "a" },
    { outcome: "done", change: "set-rules", folder: "" },
  ]);
});

test("Audit log: a dry run is marked as a dry run", async (t) => {
  const { log, lines } = openLog(t);
  const { http, client } = await startApi({ audit: log });
  for (const query of ["?dryRun=true", ""])
    await http.patch(`/v1/rules${query}`).set("Authorization", client.basic).send({ folder: "a/", deleteAfterDays: 1 });
  const requests = (await lines()).filter(({ status }) => status === 200);
  assert.deepEqual(
    requests.map(({ dryRun }) => dryRun),
    [true, undefined],
  );
});
