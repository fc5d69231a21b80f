import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { describe, test } from "node:test";
import { DepositoClient, type PausedUpload, type RetryOptions } from "../../../client/index.ts";
import { DepositoError } from "../../../node/base/errors.ts";
import { startApi } from "../../api/support/running-api.ts";
import { type Interference, type SeenRequest, startLimitingProxy } from "../support/limiting-proxy.ts";

const bytes = randomBytes(3 << 20);
const sha256 = createHash("sha256").update(bytes).digest("hex");
const once = { replicas: 1 };
const resumable = { ...once, resumable: true };

function limitTo(limitBytes: number) {
  return ({ sizeBytes }: SeenRequest) => (sizeBytes > limitBytes ? { status: 413 } : undefined);
}

describe("Library: uploads through a proxy", async () => {
  const api = await startApi({ maxFileBytes: 1e9 });

  async function through(decide: (request: SeenRequest) => Interference | undefined, retry: RetryOptions = {}) {
    const { url, seen } = await startLimitingProxy(api.port, decide);
    const sizesOf = (method: string) => seen.filter((each) => each.method === method).map((each) => each.sizeBytes);
    return { client: new DepositoClient({ endpoints: [url], ...api.client, retry }), seen, sizesOf };
  }

  test("the pieces of one upload come from one read of the source", async () => {
    const { client, sizesOf } = await through(() => undefined);
    let readings = 0;
    const source = async function* () {
      readings++;
      for (let at = 0; at < bytes.length; at += 100_001) yield bytes.subarray(at, at + 100_001);
    };
    assert.equal((await client.put("once", source, { ...resumable, size: bytes.length })).sha256, sha256);
    assert.deepEqual([readings, sizesOf("PATCH")[0]], [1, 1 << 20]);
  });

  test("pieces shrink after a 413, for every kind of source", async () => {
    const { client } = await through(limitTo(400_000));
    for (const [index, source] of [bytes, new Blob([bytes]), () => new Blob([bytes]).stream()].entries())
      assert.equal((await client.put(`shrunk-${index}`, source, { ...resumable, size: bytes.length })).sha256, sha256);
  });

  test("a proxy that refuses even the smallest piece is named as the cause", async () => {
    const { client } = await through(limitTo(1000));
    await assert.rejects(client.put("never", bytes, once), { title: "A proxy refused the size" });
  });

  test("a lack of space is not blamed on a proxy that refuses the file in one request", async () => {
    const { client } = await through(limitTo(1 << 20));
    await client.put("learns-the-limit", bytes, once);
    await client.createBucket("small");
    await client.editBucket("small", { quotaBytes: 1000 });
    await assert.rejects(client.put("small/large", bytes, once), { slug: "not-enough-space" });
  });

  test("after a proxy's 499 or 52x, the upload goes on from its offset", async () => {
    const statuses = [499, 520, 521, 524, 530];
    const { client, seen, sizesOf } = await through(({ method }) => {
      const status = method === "PATCH" ? statuses.pop() : undefined;
      return status === undefined ? undefined : { status, after: 1000 };
    });
    assert.equal((await client.put("cut", bytes, resumable)).sha256, sha256);
    assert.deepEqual([statuses, sizesOf("DELETE")], [[], []]);
    assert.equal(seen.filter(({ path }) => path === "/v1/uploads").length, 1);
  });

  test("an upload outlasts a proxy that fails for longer than the retry timeout", async () => {
    let passing = 0;
    const { client, sizesOf } = await through(() => (passing-- > 0 ? undefined : { status: 521 }), { timeoutMs: 0 });
    let paused: PausedUpload | undefined;
    for (const onPaused of [undefined, (upload: PausedUpload) => (paused = upload)]) {
      passing = 2; // the creation and the first piece
      await assert.rejects(client.put("down", bytes, { ...resumable, onPaused }), { status: 521 });
    }
    assert.deepEqual(sizesOf("DELETE"), []);
    passing = Number.POSITIVE_INFINITY;
    const before = sizesOf("PATCH").length;
    assert.equal((await client.put("down", bytes, { ...once, paused })).sha256, sha256);
    const resent = sizesOf("PATCH").slice(before);
    assert.equal(
      resent.reduce((sum, size) => sum + size),
      2 << 20,
    );
  });

  test("a node that refuses while it stops, and is then away behind its proxy, keeps the upload", async (t) => {
    const status = t.mock.method(api.service.uploads, "status");
    status.mock.mockImplementationOnce(() => Promise.reject(new DepositoError("no-quorum", "this node is stopping")));
    let [patches, awayFor] = [0, 4];
    const { client, seen } = await through(({ method }) => {
      if (method === "PATCH" && ++patches === 2) return { status: 520 };
      return status.mock.callCount() > 0 && awayFor-- > 0 ? { status: 521 } : undefined;
    });
    assert.equal((await client.put("restarted", bytes, resumable)).sha256, sha256);
    assert.equal(seen.filter(({ path }) => path === "/v1/uploads").length, 1);
  });

  test("a smaller file that a proxy refuses goes in pieces, and so does the next one at once", async () => {
    const { client, sizesOf } = await through(limitTo(1 << 20));
    for (const name of ["first", "next"]) assert.equal((await client.put(name, bytes, once)).sha256, sha256);
    assert.equal(sizesOf("PUT").length, 1);
    await assert.rejects(client.put("whole", bytes, { ...once, resumable: false }), { status: 413 });
  });

  test("a smaller file goes in pieces if a proxy ends its request after a long time, or twice", async (t) => {
    const now = performance.now.bind(performance);
    let skippedMs = 0;
    t.mock.method(performance, "now", () => now() + skippedMs);
    for (const [requestMs, attempts] of [
      [20_000, 1],
      [0, 2],
    ] as const) {
      const { client, sizesOf } = await through(({ method }) => {
        if (method !== "PUT") return undefined;
        skippedMs += requestMs;
        return { status: 499 };
      });
      assert.equal((await client.put(`slow-${attempts}`, bytes, once)).sha256, sha256);
      assert.equal(sizesOf("PUT").length, attempts);
    }
  });

  test("a file that goes in pieces after a lost response is deposited only once", async () => {
    for (const ifNoneMatch of [undefined, "*"]) {
      const versions: number[] = [];
      const name = `lost-${ifNoneMatch}`;
      const direct = new DepositoClient({ endpoints: [`http://127.0.0.1:${api.port}`], ...api.client });
      const { client } = await through(({ method }) =>
        method === "PUT" ? { status: 524, after: "response" } : undefined,
      );
      const source = async function* () {
        versions.push(...(await direct.page({ prefix: name })).records.map(({ version }) => version));
        yield bytes;
      };
      const { version } = await client.put(name, source, { ...once, size: bytes.length, ifNoneMatch });
      assert.deepEqual(new Set(versions), new Set([version]));
    }
  });

  test("a batch that a proxy refuses goes in halves", async () => {
    const { client } = await through(limitTo(200_000));
    const files = Array.from({ length: 15 }, (_, at) => ({ name: `batch/${at}`, source: randomBytes(50_000) }));
    const results = await Array.fromAsync(client.putMany(files, once));
    assert.deepEqual(
      results.map((result) => [result.name, "error" in result ? result.error : result.outcome]),
      files.map(({ name }) => [name, "created"]),
    );
  });
});
