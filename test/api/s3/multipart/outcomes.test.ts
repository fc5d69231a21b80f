import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { DepositoError } from "../../../../node/base/errors.ts";
import type { Attempt } from "../../../../node/service/multipart/running-completions.ts";
import { openBuckets, publicRead } from "../support/buckets.ts";
import { codeOf, uploadIdOf } from "../support/responses.ts";

/** Begins an upload of `/vault/file` with the given parts. */
async function begin(context: Awaited<ReturnType<typeof openBuckets>>, parts: readonly string[], headers = {}) {
  const { s3, requestOk } = context;
  await requestOk("PUT", "/vault", { headers: { "x-amz-bucket-object-lock-enabled": "true" } });
  const path = `/vault/file?uploadId=${uploadIdOf(await s3.request("POST", "/vault/file?uploads", { headers }))}`;
  const tags: unknown[] = [];
  for (const [at, body] of parts.entries())
    tags.push((await s3.request("PUT", `${path}&partNumber=${at + 1}`, { body })).headers.etag);
  const complete = (numbers = [1], options = {}) => {
    const listed = numbers.map(
      (at) => `<Part><PartNumber>${at}</PartNumber><ETag>${String(tags[at - 1])}</ETag></Part>`,
    );
    const body = `<CompleteMultipartUpload>${listed.join("")}</CompleteMultipartUpload>`;
    return s3.request("POST", path, { body, ...options });
  };
  return { complete, abort: () => s3.request("DELETE", path) };
}

/** Runs `other` just before the next command of this type is proposed. */
function before({ replication }: Awaited<ReturnType<typeof openBuckets>>, type: string, other: () => Promise<unknown>) {
  replication.intercept = async (command, propose) => {
    if (command.type !== type) return propose();
    replication.intercept = (_, next) => next();
    await other();
    return propose();
  };
}

test("Uploads: an aborted upload cannot be completed, even if the object has the same ETag", async () => {
  const context = await openBuckets();
  assert.equal((await (await begin(context, ["same"])).complete()).status, 200);
  const { complete, abort } = await begin(context, ["same"]);
  assert.equal((await abort()).status, 204);
  assert.equal(codeOf(await complete()), "NoSuchUpload");
});

test("Uploads: a completion is recognised by the object that it made, when the log has no response for the request", async () => {
  const context = await openBuckets();
  const { complete } = await begin(context, ["one"]);
  const first = await complete();
  const again = await complete([1], { as: await context.key("write", "") });
  assert.deepEqual([again.status, again.headers["x-amz-version-id"]], [200, first.headers["x-amz-version-id"]]);
});

test("Uploads: of two concurrent completions with different parts, one succeeds, whichever keys they use", async () => {
  for (const isSameKey of [true, false]) {
    const context = await openBuckets();
    const { complete } = await begin(context, ["one", "two"]);
    const options = isSameKey ? {} : { as: await context.key("write", "") };
    const responses = await Promise.all([complete([1]), complete([2], options)]);
    const statuses = responses.map(({ status }) => status);
    assert.deepEqual(
      statuses.toSorted((one, other) => one - other),
      [200, 404],
    );
    assert.equal((await context.s3.request("GET", "/vault/file")).text, statuses[0] === 200 ? "one" : "two");
  }
});

/** Sends a completion, and holds its deposit until `second` has passed its checks. Then it goes on, or fails. */
async function overlap(
  t: TestContext,
  second: { readonly headers?: object; readonly hasOtherKey?: true },
  failure?: Error,
) {
  const context = await openBuckets();
  const { service } = context;
  const { complete } = await begin(context, ["one"]);
  const options = { headers: second.headers, as: second.hasOtherKey && (await context.key("write", "")) };
  const [started, arrived] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const deposit = service.deposit.bind(service);
  const deposits = t.mock.method(service, "deposit");
  deposits.mock.mockImplementationOnce(async (request) => {
    started.resolve();
    await arrived.promise;
    if (failure !== undefined) throw failure;
    return await deposit(request);
  });
  const first = complete();
  await started.promise;
  const { completions } = service.multipart;
  const runOrWait = completions.runOrWait.bind(completions);
  completions.runOrWait = <T>(attempt: Attempt, work: () => Promise<T>) => {
    arrived.resolve();
    return runOrWait(attempt, work);
  };
  const responses = await Promise.all([first, complete([1], options)]);
  return {
    statuses: responses.map(({ status }) => status),
    versions: new Set(responses.flatMap(({ headers }) => headers["x-amz-version-id"] ?? [])).size,
    deposits: deposits.mock.callCount(),
  };
}

test("Uploads: a retry waits for the running completion, and runs by itself only if that fails", async (t) => {
  assert.deepEqual(await overlap(t, {}), { statuses: [200, 200], versions: 1, deposits: 1 });
  const failure = new DepositoError("not-enough-nodes", "a holder is away");
  assert.deepEqual(await overlap(t, {}, failure), { statuses: [503, 200], versions: 1, deposits: 2 });
});

test("Uploads: a completion with another key or other conditions does not wait for the running one", async (t) => {
  assert.equal((await overlap(t, { hasOtherKey: true })).deposits, 2);
  assert.equal((await overlap(t, { headers: { "if-none-match": "*" } })).deposits, 2);
});

test("Uploads: a retry that has waited is refused if it declares a checksum that the object lacks", async (t) => {
  assert.deepEqual((await overlap(t, { headers: { "x-amz-checksum-crc32": "AAAAAA==" } })).statuses, [200, 400]);
});

test("Uploads: of an abort and a completion that race, only the first to commit succeeds", async () => {
  const context = await openBuckets();
  const statuses: number[] = [];
  const aborted = await begin(context, ["aborted"]);
  before(context, "deposit", async () => statuses.push((await aborted.abort()).status));
  statuses.push((await aborted.complete()).status);
  const completed = await begin(context, ["completed"]);
  before(context, "batch", async () => statuses.push((await completed.abort()).status));
  statuses.push((await completed.complete()).status);
  assert.deepEqual(statuses, [204, 404, 404, 200]);
});

test("Uploads: a completion may repeat the lock and the ACL of its upload, and is refused if it asks for more", async () => {
  const context = await openBuckets();
  const lock = {
    "x-amz-object-lock-mode": "COMPLIANCE",
    "x-amz-object-lock-retain-until-date": "2200-01-01T00:00:00Z",
  };
  const { complete } = await begin(context, ["one"], publicRead);
  for (const headers of [lock, { "x-amz-object-lock-legal-hold": "ON" }, { "x-amz-acl": "private" }])
    assert.equal(codeOf(await complete([1], { headers })), "InvalidRequest");
  assert.equal((await (await begin(context, ["two"], lock)).complete([1], { headers: lock })).status, 200);
});

test("Uploads: a repeated completion is refused if it asks for a protection that its object lacks", async () => {
  const { complete } = await begin(await openBuckets(), ["one"], publicRead);
  assert.equal((await complete()).status, 200);
  for (const headers of [
    { "x-amz-object-lock-legal-hold": "ON" },
    { "x-amz-acl": "private" },
    { "x-amz-mp-object-size": "9" },
  ])
    assert.equal(codeOf(await complete([1], { headers })), "InvalidRequest");
  assert.equal((await complete([1], { headers: publicRead })).status, 200);
});

test("Uploads: an empty last part is read without a Content-Range", async () => {
  const context = await openBuckets();
  await (await begin(context, ["x".repeat(5 * 1024 * 1024), ""])).complete([1, 2]);
  const { status, headers, text } = await context.s3.request("GET", "/vault/file?partNumber=2");
  assert.deepEqual([status, headers["content-range"], text], [200, undefined, ""]);
});
