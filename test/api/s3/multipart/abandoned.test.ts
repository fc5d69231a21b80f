import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClusterStatusJson } from "../../../../client/wire.ts";
import { DepositoError } from "../../../../node/base/errors.ts";
import { activityLagMs } from "../../../../node/catalog/folders/idle-uploads.ts";
import { currentLevel } from "../../../../node/catalog/model/level.ts";
import { uploadName } from "../../../../node/catalog/model/multipart-names.ts";
import { hiddenPrefix } from "../../../../node/catalog/model/names.ts";
import { fileKey } from "../../../../node/catalog/tables/keys.ts";
import { UploadExpiry } from "../../../../node/maintenance/leader/upload-expiry.ts";
import { openBuckets } from "../support/buckets.ts";
import { operatorToken } from "../support/http-client.ts";
import { codeOf, elements, uploadIdOf } from "../support/responses.ts";
import type { S3RequestOptions } from "../support/s3-client.ts";

const minuteMs = 60_000;
const dayMs = 86_400_000;

/** Starts a node with the buckets `one` and `two`. */
async function open(level?: number) {
  const context = await openBuckets(level);
  const { cluster, replication, service, s3, requestOk } = context;
  for (const bucket of ["one", "two"]) await requestOk("PUT", `/${bucket}`);
  const { clientId } = cluster.grant;
  const snapshotCatalog = async () => replication.catalog.snapshot();
  const { signal } = new AbortController();
  const newJob = () => new UploadExpiry({ cluster: replication, clock: cluster.clock, snapshotCatalog, signal });
  return {
    ...context,
    newJob,
    async begin(name: string, { isUnsorted, ...options }: S3RequestOptions & { isUnsorted?: boolean } = {}) {
      const [bucket = "", ...key] = name.split("/");
      const id = isUnsorted
        ? await context.beginUnsorted(bucket, key.join("/"))
        : uploadIdOf(await requestOk("POST", `/${name}?uploads`, options));
      const path = `/${name}?uploadId=${id}`;
      let tag = "";
      const putPart = async () => {
        tag = String((await requestOk("PUT", `${path}&partNumber=1`, { body: "bytes", ...options })).headers.etag);
      };
      const complete = () => {
        const body = `<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>${tag}</ETag></Part></CompleteMultipartUpload>`;
        return s3.request("POST", path, { body, ...options });
      };
      return { id, path, putPart, complete };
    },
    /** Runs one pass, by default of a new leader, and returns the names of the uploads that remain. */
    async expire(job = newJob()) {
      while (await job.step());
      return elements((await requestOk("GET", "/all-files?uploads")).text, "Key");
    },
    setIdle: (folder: string, idleUploadsMs: number) =>
      replication.propose({ type: "set-bucket", clientId, folder, change: { idleUploadsMs }, at: 0 }),
    raiseLevel: () => replication.propose({ type: "raise-level", level: currentLevel }),
    async countHidden() {
      const request = { grant: cluster.grant, prefix: hiddenPrefix, delimiter: undefined, after: undefined };
      return (await service.list({ ...request, limit: 1000, withHidden: true })).records.length;
    },
    /** Runs `other` just before the next command of this type is proposed. */
    before(type: string, other: () => Promise<unknown>) {
      replication.intercept = async (command, propose) => {
        if (command.type !== type) return propose();
        replication.intercept = (_, next) => next();
        await other();
        return propose();
      };
    },
  };
}

test("Abandoned uploads: a new store aborts them seven days after their last part, unless the bucket has a period", async () => {
  const { cluster, begin, expire, setIdle, requestOk, countHidden } = await open();
  await requestOk("PUT", "/kept");
  await setIdle("two/", dayMs);
  await setIdle("kept/", 0);
  const [idle, busy] = [await begin("one/idle"), await begin("one/busy")];
  await Promise.all([idle.putPart(), begin("two/short"), begin("kept/always")]);
  cluster.clock.advance(2 * dayMs);
  await busy.putPart();
  assert.deepEqual(await expire(), ["kept/always", "one/busy", "one/idle"]);
  cluster.clock.advance(5 * dayMs - 1);
  assert.deepEqual(await expire(), ["kept/always", "one/busy", "one/idle"]);
  cluster.clock.advance(1 + activityLagMs);
  assert.deepEqual(await expire(), ["kept/always", "one/busy"]);
  assert.equal(codeOf(await idle.complete()), "NoSuchUpload");
  assert.equal((await busy.complete()).status, 200);
  cluster.clock.advance(8 * dayMs);
  assert.deepEqual([await expire(), await countHidden()], [["kept/always"], 1]);
  assert.equal((await requestOk("GET", "/one/busy")).text, "bytes");
});

test("Abandoned uploads: an upgraded store keeps them until its operator sets a period, which counts earlier parts", async () => {
  const { cluster, api, begin, expire, raiseLevel, countHidden } = await open(5);
  const headers = { authorization: `Bearer ${operatorToken}`, "content-type": "application/json" };
  const setPeriod = () => api.request("PATCH", "/v1/cluster/settings", { headers, body: '{"idleUploadsDays":2}' });
  const [idle, busy] = [await begin("one/idle", { isUnsorted: true }), await begin("one/busy", { isUnsorted: true })];
  await idle.putPart();
  cluster.clock.advance(9 * dayMs);
  await busy.putPart();
  await raiseLevel();
  assert.deepEqual(await expire(), ["one/busy", "one/idle"]);
  assert.equal((await setPeriod()).text.trim(), '{"idleUploadsDays":2}');
  assert.deepEqual([await expire(), await countHidden()], [["one/busy"], 2]);
});

test("Abandoned uploads: a rule counts an upload's age from its start, whatever parts arrive", async () => {
  for (const isUnsorted of [true, false]) {
    const { cluster, service, begin, expire, countHidden } = await open();
    const [old] = [await begin("one/old", { isUnsorted }), await begin("one/kept/old"), await begin("two/old")];
    cluster.clock.advance(3 * dayMs);
    await Promise.all([old.putPart(), begin("one/young")]);
    await service.rules.set(cluster.grant, "one/kept/", { endUploadsMs: 0 });
    assert.equal((await service.rules.plan(cluster.grant, "one/", { endUploadsMs: 2 * dayMs })).uploads, 1);
    await service.rules.set(cluster.grant, "one/", { endUploadsMs: 2 * dayMs });
    assert.deepEqual([await expire(), await countHidden()], [["one/kept/old", "one/young", "two/old"], 3]);
  }
});

test("Abandoned uploads: the log refuses an expiry that a part or a longer period has overtaken", async () => {
  const { cluster, begin, expire, setIdle, before } = await open();
  const upload = await begin("one/file");
  for (const overtake of [upload.putPart, () => setIdle("one/", 30 * dayMs)]) {
    cluster.clock.advance(8 * dayMs);
    before("batch", overtake);
    assert.deepEqual(await expire(), ["one/file"]);
  }
  assert.equal((await upload.complete()).status, 200);
});

test("Abandoned uploads: an upload is not idle while a part or its completion is in flight, however long", async () => {
  const { cluster, begin, expire, setIdle, before } = await open();
  await setIdle("one/", minuteMs);
  const upload = await begin("one/slow");
  const stall = async () => {
    before("edit", () => Promise.reject(new DepositoError("no-quorum", "one renewal fails")));
    for (let minutes = 0; minutes < 30; minutes += 2) {
      cluster.clock.advance(2 * minuteMs);
      await cluster.settle();
    }
    await expire();
  };
  before("deposit", stall);
  await upload.putPart();
  before("deposit", stall);
  assert.equal((await upload.complete()).status, 200);
});

test("Abandoned uploads: the next leader removes the parts that an interrupted expiry has left", async () => {
  const { cluster, service, begin, newJob, expire, requestOk, countHidden } = await open();
  const [alive, gone] = [await begin("one/alive"), await begin("one/gone")];
  const parts = Array.from({ length: 70 }, (_, at) => `&partNumber=${at + 1}`);
  for (const { path } of [alive, gone]) await Promise.all(parts.map((part) => requestOk("PUT", path + part)));
  const request = { grant: cluster.grant, ifMatch: undefined, ifNoneMatch: undefined };
  await service.remove(uploadName({ id: gone.id, target: "one/gone" }), request);
  const job = newJob();
  await expire(job);
  cluster.clock.advance(10_000);
  assert.deepEqual([await expire(job), await countHidden()], [["one/alive"], 71]);
});

test("Abandoned uploads: the parts stay if damage has hidden their upload's row", async () => {
  const { cluster, replication, begin, newJob, expire, countHidden } = await open();
  const { id, putPart } = await begin("one/file");
  await putPart();
  const key = fileKey(cluster.grant.clientId, uploadName({ id, target: "one/file" }));
  replication.catalog.write([{ key, value: undefined }]);
  const job = newJob();
  await expire(job);
  cluster.clock.advance(10_000);
  await assert.rejects(expire(job), { code: "catalog-damaged" });
  assert.equal(await countHidden(), 1);
});

test("Abandoned uploads: a small store is checked every 10 s, however long other scans have held up a pass", async () => {
  const { cluster, newJob, begin } = await open();
  await begin("one/file");
  const job = newJob();
  while (await job.step()) cluster.clock.advance(minuteMs);
  assert.equal(await job.step(), false);
  cluster.clock.advance(10_000);
  assert.equal(await job.step(), true);
});

test("Abandoned uploads: the status counts them apart from files", async () => {
  const { api, begin, requestOk } = await open();
  const headers = { authorization: `Bearer ${operatorToken}` };
  const counts = async () => {
    const status = JSON.parse((await api.request("GET", "/v1/cluster", { headers })).text) as ClusterStatusJson;
    return [status.files.total, status.unfinishedUploads, status.settings];
  };
  await requestOk("PUT", "/one/file");
  const [upload] = [await begin("one/a"), await begin("two/b")];
  await upload.putPart();
  assert.deepEqual(await counts(), [1, { count: 2, parts: 1, bytes: 5 }, { idleUploadsDays: 7 }]);
  await upload.complete();
  assert.deepEqual(await counts(), [2, { count: 1, parts: 0, bytes: 0 }, { idleUploadsDays: 7 }]);
});

test("Uploads: neither a new upload nor the listing of a key or of a page reads all the others", async (t) => {
  const { replication, begin, requestOk } = await open();
  for (let round = 0; round < 10; round++)
    await Promise.all(Array.from({ length: 40 }, (_, at) => begin(`one/many/${round}/${at}`)));
  const range = t.mock.method(replication.catalog, "range");
  await begin("two/other");
  await begin("one/z");
  for (const [query, found] of [
    ["prefix=many/7/39", ["many/7/39"]],
    ["key-marker=many/9/9", ["z"]],
    ["max-uploads=1&key-marker=many/4", ["many/4/0"]],
    ["delimiter=/", ["z"]],
  ] as const)
    assert.deepEqual(elements((await requestOk("GET", `/one?uploads&${query}`)).text, "Key"), found);
  const reads = await Promise.all(range.mock.calls.map(async ({ result }) => (await result) ?? []));
  assert.ok(reads.flat().length < 300, `${reads.flat().length} rows were read`);
});

test("Uploads: those from before level 6 are listed in order with the later ones, continued, completed and aborted", async () => {
  const { cluster, begin, requestOk, status, countHidden } = await open();
  let isUnsorted = true;
  const beginLater = async (key: string) => {
    cluster.clock.advance(1);
    return await begin(`one/${key}`, { isUnsorted });
  };
  const [b1, b2, d] = [await beginLater("b"), await beginLater("b"), await beginLater("d"), await beginLater("c/old")];
  isUnsorted = false;
  const [b3, b4, a] = [await beginLater("b"), await beginLater("b"), await beginLater("a"), await beginLater("c/new")];
  const listed: string[] = [];
  for (let markers: string | undefined = ""; markers !== undefined;) {
    const { text } = await requestOk("GET", `/one?uploads&max-uploads=1&delimiter=/${markers}`);
    listed.push(...elements(text, "UploadId"), ...elements(text, "Prefix").filter(Boolean));
    const [[key], [id = ""]] = [elements(text, "NextKeyMarker"), elements(text, "NextUploadIdMarker")];
    markers = key && `&key-marker=${key}&upload-id-marker=${id}`;
  }
  assert.deepEqual(listed, [a.id, b1.id, b2.id, b3.id, b4.id, "c/", d.id]);
  await b1.putPart();
  assert.deepEqual([(await b1.complete()).status, await status("DELETE", b2.path)], [200, 204]);
  await requestOk("DELETE", "/one/b");
  await requestOk("DELETE", "/one");
  assert.equal(await countHidden(), 0);
});

test("Uploads: an object's name cannot hand its upload to another key, and may have the greatest length", async () => {
  const { begin, key, status, requestOk } = await open();
  const as = await key("write", "one/");
  const tag = as.clientId.replaceAll("-", "").slice(0, 10);
  const upload = await begin(`one/${tag}`.padEnd(1028, "x"));
  await upload.putPart();
  assert.deepEqual(elements((await requestOk("GET", "/one?uploads", { as })).text, "Key"), []);
  assert.equal(await status("DELETE", upload.path, { as }), 404);
  assert.equal((await upload.complete()).status, 200);
});

test("Uploads: one whose record names no target, as early releases stored it, is listed and is never idle", async () => {
  const { cluster, service, begin, expire, raiseLevel } = await open(5);
  const name = uploadName({ id: (await begin("one/early", { isUnsorted: true })).id, target: "" });
  const preconditions = { ifMatch: undefined, ifNoneMatch: undefined };
  await service.edit({ grant: cluster.grant, name, metadata: { attributes: { metadata: {} } }, preconditions });
  await raiseLevel();
  await service.setStoreSettings({ idleUploadsMs: 1 });
  cluster.clock.advance(dayMs);
  assert.deepEqual(await expire(), ["one/early"]);
});

test("Uploads: a listing leaves out an upload that ends while the page is read", async (t) => {
  const { service, begin, requestOk } = await open();
  const [ended] = [await begin("one/a"), await begin("one/b")];
  const list = service.multipart.list.bind(service.multipart);
  t.mock.method(service.multipart, "list", async (request: Parameters<typeof list>[0]) => {
    const page = await list(request);
    await requestOk("DELETE", ended.path);
    return page;
  });
  assert.deepEqual(elements((await requestOk("GET", "/one?uploads")).text, "Key"), ["b"]);
});
