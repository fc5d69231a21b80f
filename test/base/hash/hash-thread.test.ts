import assert from "node:assert/strict";
import { hash, randomBytes } from "node:crypto";
import { syncBuiltinESMExports } from "node:module";
import os from "node:os";
import { mock, test } from "node:test";
import { Worker } from "node:worker_threads";
import type { BodyHash } from "../../../node/base/hash/body-hash.ts";

// The module counts them when it is loaded.
mock.method(os, "availableParallelism", () => 3);
syncBuiltinESMExports();
const { hashInline, hashInWorker } = await import("../../../node/base/hash/body-hash.ts");

test("Hash thread: concurrent bodies get the same digests as on the event loop, however they are chunked", async () => {
  const bodies = Array.from({ length: 40 }, (_, at) => randomBytes(at * 30_011));
  const cutAndHashed = async (body: Buffer, hashing: BodyHash, chunkBytes: number) => {
    for (let at = 0; at < body.length; at += chunkBytes) {
      const chunk = Buffer.from(body.subarray(at, at + chunkBytes));
      await hashing.add([chunk.subarray(0, 1000), chunk.subarray(1000)]);
      chunk.fill(0); // the caller may reuse the buffer
    }
    return await hashing.digests().finally(() => hashing.drop());
  };
  const inOneStage = (algorithms: readonly "md5"[]) => hashInWorker(algorithms, undefined, 1 << 20);
  for (const createHash of [hashInWorker, inOneStage, hashInline]) {
    const digests = await Promise.all(
      bodies.map((body, at) => cutAndHashed(body, createHash(["md5"]), 1 + at * 20_000)),
    );
    assert.deepEqual(
      digests,
      bodies.map((body) => ({ sha256: hash("sha256", body), md5: hash("md5", body) })),
    );
  }
});

test("Hash thread: asking for the digests again returns the same ones, and harms no other body", async () => {
  const body = randomBytes(1000);
  const expected = { sha256: hash("sha256", body), md5: hash("md5", body) };
  // A lone body is hashed by OpenSSL, and several in lanes.
  for (const length of [1, 4]) {
    const hashes = Array.from({ length }, () => hashInWorker(["md5"]));
    for (const hashing of hashes) {
      await hashing.add([body]);
      assert.deepEqual([await hashing.digests(), await hashing.digests()], [expected, expected]);
    }
    for (const hashing of hashes) hashing.drop();
  }
});

test("Hash thread: each section gets its digest however it lies among the chunks, and a failed check fails the body", async () => {
  const body = randomBytes(3_000_000);
  const sections = [
    [0, 1],
    [1, 700_000],
    [700_001, 700_002],
    [900_000, 2_999_999],
  ] as const;
  for (const createHash of [hashInWorker, hashInline])
    for (const failing of [undefined, 0, 3]) {
      const hashing = createHash();
      const seen: string[] = [];
      const hashAll = async () => {
        for (const [from, until] of [
          [0, 700_000],
          [700_000, 900_001],
          [900_001, body.length],
        ] as const) {
          for (const [at, [start, end]] of sections.entries())
            if (from <= start && start < until)
              hashing.hashSection({ start, end }, (sha256) =>
                at === failing ? assert.fail("refused") : seen.push(sha256),
              );
          await hashing.add([body.subarray(from, from + 1), body.subarray(from + 1, until)]);
        }
        return await hashing.digest();
      };
      if (failing === undefined) {
        assert.equal(await hashAll(), hash("sha256", body));
        assert.deepEqual(
          seen,
          sections.map((section) => hash("sha256", body.subarray(...section))),
        );
      } else await assert.rejects(hashAll(), /refused/);
      hashing.drop();
    }
});

test("Hash thread: concurrent bodies are spread over threads", async (t) => {
  const post = t.mock.method(Worker.prototype, "postMessage");
  const hashes = [hashInWorker(), hashInWorker()];
  assert.equal(new Set(post.mock.calls.map((call) => call.this)).size, 2);
  for (const hashing of hashes) hashing.drop();
});

test("Hash thread: a body passes through two threads only if it needs a SHA beside its MD5", async (t) => {
  const posts = t.mock.method(Worker.prototype, "postMessage").mock;
  const bytes = randomBytes(100_000);
  const crc = { algorithm: "crc64nvme", prefix: "" } as const;
  for (const [scheme, hasSection, threadCount] of [
    [crc, false, 1],
    [crc, true, 2],
    [undefined, false, 2],
  ] as const) {
    posts.resetCalls();
    const [hash, inline] = [hashInWorker(["md5", "crc32"], scheme), hashInline(["md5", "crc32"], scheme)];
    if (hasSection) hash.hashSection({ start: 0, end: 10 }, () => undefined);
    for (const each of [hash, inline]) await each.add([bytes]);
    assert.deepEqual(await hash.digests(), await inline.digests());
    hash.drop();
    assert.equal(new Set(posts.calls.map((call) => call.this)).size, threadCount);
  }
});

test("Hash thread: bodies that are dropped midway release their capacity", async () => {
  const chunk = Buffer.alloc(256 * 1024);
  const abandoned = Array.from({ length: 50 }, () => hashInWorker(["md5"]));
  const adding = abandoned.map(async (hashing) => await hashing.add([chunk]));
  for (const hashing of abandoned) {
    hashing.drop();
    hashing.drop();
  }
  await Promise.all(adding);
  const hashing = hashInWorker();
  for (let times = 0; times < 50; times += 1) await hashing.add([chunk]);
  assert.equal(await hashing.digest(), hash("sha256", Buffer.alloc(50 * chunk.length)));
  hashing.drop();
});

test("Hash thread: a thread failure fails its current bodies, and the next body gets a new thread", async (t) => {
  const chunk = Buffer.alloc(10);
  const hashing = hashInWorker();
  await hashing.add([chunk]);
  const post = t.mock.method(Worker.prototype, "postMessage", function fail(this: Worker) {
    this.emit("error", new Error("out of memory"));
  });
  await assert.rejects(hashing.digest(), /out of memory/);
  post.mock.restore();
  await assert.rejects(async () => await hashing.add([chunk]), /out of memory/);
  await assert.rejects(hashing.digest(), /out of memory/);
  hashing.drop();
  const next = hashInWorker();
  await next.add([chunk]);
  assert.equal(await next.digest(), hash("sha256", chunk));
  next.drop();
});
