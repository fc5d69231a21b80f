import assert from "node:assert/strict";
import { hash, randomBytes } from "node:crypto";
import { test } from "node:test";
import { Worker } from "node:worker_threads";
import { type BodyHash, hashInline, hashInWorker } from "../../../node/base/hash/hash-thread.ts";

test("Hash thread: concurrent bodies get the same digests as on the event loop, however they are chunked", async () => {
  const bodies = Array.from({ length: 40 }, (_, at) => randomBytes(at * 30_011));
  const cutAndHashed = async (body: Buffer, hashing: BodyHash, chunkBytes: number) => {
    for (let at = 0; at < body.length; at += chunkBytes) {
      const chunk = Buffer.from(body.subarray(at, at + chunkBytes));
      await hashing.add([chunk.subarray(0, 1000), chunk.subarray(1000)]);
      chunk.fill(0); // the caller may reuse the buffer
    }
    return await hashing.digest().finally(() => hashing.drop());
  };
  for (const createHash of [hashInWorker, hashInline]) {
    const digests = await Promise.all(bodies.map((body, at) => cutAndHashed(body, createHash(), 1 + at * 20_000)));
    assert.deepEqual(
      digests,
      bodies.map((body) => hash("sha256", body)),
    );
  }
});

test("Hash thread: bodies that are dropped midway release their capacity", async () => {
  const chunk = Buffer.alloc(256 * 1024);
  const abandoned = Array.from({ length: 50 }, hashInWorker);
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
