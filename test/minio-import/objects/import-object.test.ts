import assert from "node:assert/strict";
import { test } from "node:test";
import type { StoredObject, StoredVersion } from "../../../node/minio-import/format/types.ts";
import { type ImportContext, importObject } from "../../../node/minio-import/objects/import-object.ts";
import { type Problem, UnreadableError } from "../../../node/minio-import/problems.ts";
import { openBuckets, versioning } from "../../api/s3/support/buckets.ts";
import { elements } from "../../api/s3/support/responses.ts";
import { etag, marker, object, uuid, version } from "./stored-objects.ts";

const { cluster, service, s3, requestOk, status } = await openBuckets();
for (const bucket of ["plain", "kept"]) await requestOk("PUT", `/${bucket}`);
await requestOk("PUT", "/kept?versioning", { body: versioning("Enabled") });
await requestOk("PUT", "/locked", { headers: { "x-amz-bucket-object-lock-enabled": "true" } });

async function run(stored: StoredObject, overrides: Partial<ImportContext> = {}): Promise<readonly string[]> {
  const problems: Problem[] = [];
  const context: ImportContext = {
    service,
    grant: cluster.grant,
    skips: new Set(),
    limits: { maxFileBytes: 1 << 30 },
    report: (problem) => void problems.push(problem),
    onBytes: () => undefined,
    signal: new AbortController().signal,
    ...overrides,
  };
  await importObject(context, stored);
  return problems.map(({ kind, subject, reason }) => `${kind} ${subject}: ${reason}`);
}

/** The ids that S3 lists, newest first. */
async function idsOf({ bucket, key }: StoredObject, query = ""): Promise<readonly string[]> {
  return elements((await requestOk("GET", `/${bucket}?versions&prefix=${key}${query}`)).text, "VersionId");
}

/** A version whose reading fails after the first half. */
function failing(number: number, error: Error, sizeBytes = 2): StoredVersion {
  return version(number, Buffer.alloc(sizeBytes), {
    async *read() {
      yield Buffer.alloc(sizeBytes / 2);
      throw error;
    },
  });
}

const flipped = new UnreadableError("damaged", "a hash differs");
const skipsDamaged = { skips: new Set(["damaged"] as const) };

test("Object import: S3 answers with MinIO's id, time, ETag, headers, parts, checksum, tags and lock", async () => {
  const same = {
    "content-type": "image/*",
    "cache-control": "no-cache",
    "content-encoding": "gzip",
    "content-language": "de",
    "x-amz-meta-empty": "",
    "x-amz-object-lock-mode": "COMPLIANCE",
    "x-amz-object-lock-retain-until-date": "2020-02-01T00:00:00.000Z",
    "x-amz-object-lock-legal-hold": "ON",
  };
  const headers = {
    ...same,
    etag: `${etag}-2`,
    expires: "Wed, 1 Jan 2031 00:00:00 GMT",
    "x-amz-meta-name": "Jörg",
    "x-amz-tagging": "a+b=%C3%A9",
  };
  const parts = [3, 7].map((number) => ({ number, sizeBytes: number }));
  const internal = { "x-minio-internal-crc": Buffer.from("c80100000001020000000200000003", "hex") };
  assert.deepEqual(await run(object("locked/a", version(1, "onesecond!", { headers, parts, internal }))), []);
  const got = await requestOk("GET", "/locked/a?partNumber=2", { headers: { "x-amz-checksum-mode": "ENABLED" } });
  assert.equal(got.text, "second!");
  assert.partialDeepStrictEqual(got.headers, {
    ...same,
    etag: `"${etag}-2"`,
    expires: "Wed, 01 Jan 2031 00:00:00 GMT",
    "last-modified": "Thu, 02 Jan 2020 12:00:00 GMT",
    "x-amz-version-id": uuid(1),
    "x-amz-meta-name": Buffer.from("Jörg").toString("latin1"),
    "x-amz-checksum-crc32": "AAAAAw==",
    "x-amz-mp-parts-count": "2",
  });
  assert.match((await requestOk("GET", "/locked/a?tagging")).text, /<Key>a b<\/Key><Value>é</);
  assert.equal(await status("DELETE", `/locked/a?versionId=${uuid(1)}`), 403);
  await requestOk("PUT", "/locked/a?legal-hold", { body: "<LegalHold><Status>OFF</Status></LegalHold>" });
  assert.equal(await status("DELETE", `/locked/a?versionId=${uuid(1)}`), 204);
});

test("Object import: MinIO's ids select versions and markers in reads, lists, copies, edits and deletions", async () => {
  const stored = object("kept/ids", version(1, "one"), version(2, "two", { id: undefined }), marker(3), marker(4));
  await run(stored);
  assert.deepEqual(await idsOf(stored), [uuid(4), uuid(3), "null", uuid(1)]);
  assert.deepEqual(await idsOf(stored, `&key-marker=ids&version-id-marker=${uuid(3)}`), ["null", uuid(1)]);
  assert.equal((await s3.request("GET", "/kept/ids")).headers["x-amz-version-id"], uuid(4));
  assert.equal(await status("GET", `/kept/ids?versionId=${uuid(3)}`), 405);
  assert.equal(await status("GET", `/kept/other?versionId=${uuid(1)}`), 404);
  await requestOk("PUT", "/kept/copy", { headers: { "x-amz-copy-source": `/kept/ids?versionId=${uuid(1)}` } });
  assert.equal((await requestOk("GET", "/kept/copy")).text, "one");
  await requestOk("PUT", `/kept/ids?tagging&versionId=${uuid(1)}`, {
    body: "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>",
  });
  for (const id of [uuid(4), "null", uuid(3)]) await requestOk("DELETE", `/kept/ids?versionId=${id}`);
  const { text, headers } = await requestOk("GET", "/kept/ids");
  assert.deepEqual(
    [text, headers["x-amz-version-id"], headers["last-modified"], headers["x-amz-tagging-count"]],
    ["one", uuid(1), "Thu, 02 Jan 2020 12:00:00 GMT", "1"],
  );
});

test("Object import: it resumes in the middle of a key, and reads no bytes that are stored", async () => {
  const crash = new Error("killed");
  await assert.rejects(run(object("kept/resumed", version(1, "one"), marker(2), failing(3, crash))), crash);
  const stored = object("kept/resumed", failing(1, crash), marker(2), version(3, "three"));
  let progress = 0;
  assert.deepEqual(await run(stored, { onBytes: (count) => void (progress += count) }), []);
  assert.deepEqual([await idsOf(stored), progress], [[3, 2, 1].map(uuid), 7]);
});

test("Object import: two attempts that overlap store each version once", async () => {
  const stored = object("kept/twice", version(1, "same"), version(2, "same"), marker(3));
  assert.deepEqual(await Promise.all([run(stored), run(stored)]), [[], []]);
  assert.deepEqual(await idsOf(stored), [3, 2, 1].map(uuid));
});

test("Object import: damage stops a key until its kind is skipped, and every later run reports it again", async () => {
  for (const sizeBytes of [2, 4 << 20]) {
    const key = `damaged-${sizeBytes}`;
    const stored = object(`kept/${key}`, version(1, "one"), failing(2, flipped, sizeBytes), version(3, "three"));
    const problems = (reason: string) => [`damaged kept/${key} (version ${uuid(2)}): ${reason}`];
    assert.deepEqual([await run(stored), await idsOf(stored)], [problems("a hash differs"), [uuid(1)]]);
    for (const reason of ["a hash differs", "an earlier attempt could not read it"])
      assert.deepEqual([await run(stored, skipsDamaged), await idsOf(stored)], [problems(reason), [3, 1].map(uuid)]);
  }
});

test("Object import: a version is stored without its storage class only if that is skipped", async () => {
  const stored = object("kept/class", version(1, "one", { headers: { "x-amz-storage-class": "GLACIER" } }));
  assert.deepEqual([(await run(stored)).length, await idsOf(stored)], [1, []]);
  assert.deepEqual(
    [(await run(stored, { skips: new Set(["storage-class"]) })).length, await idsOf(stored)],
    [1, [uuid(1)]],
  );
});

test("Object import: if the newest version is left out, one marker keeps the older ones from being current", async () => {
  const stored = object("kept/newest", version(1, "one"), failing(2, flipped), failing(3, flipped));
  await run(stored, skipsDamaged);
  const healed = object("kept/newest", version(1, "one"), version(2, "two"), failing(3, flipped));
  assert.match(String(await run(healed, skipsDamaged)), /an earlier attempt could not read it/);
  assert.deepEqual([await status("GET", "/kept/newest"), (await idsOf(stored)).slice(1)], [404, [uuid(1)]]);
  const lost = object("kept/lost", failing(1, flipped), failing(2, flipped));
  assert.deepEqual([(await run(lost, skipsDamaged)).length, await idsOf(lost)], [2, []]);
});

test("Object import: a bucket without versioning takes a null version", async () => {
  assert.deepEqual(await run(object("plain/folder/", version(1, "", { id: undefined }))), []);
  assert.equal((await requestOk("HEAD", "/plain/folder/")).headers.etag, `"${etag}"`);
});

test("Object import: an abort ends it in the middle of a version, which is then not stored", async () => {
  const stop = new AbortController();
  const stored = object("kept/aborted", version(1, "one"));
  await assert.rejects(run(stored, { signal: stop.signal, onBytes: () => stop.abort() }));
  assert.deepEqual(await idsOf(stored), []);
});
