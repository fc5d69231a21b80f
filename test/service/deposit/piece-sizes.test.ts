import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { chunksOf, InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";

const mebibyte = 1024 * 1024;
const cluster = await InProcessCluster.start({ nodes: 1 });
afterEach(() => {
  cluster.onCall = () => undefined;
});

/** Deposits the bytes and reads them back. Returns the sizes of the pieces that the holder got, except the last. */
async function piecesOf(name: string, bytes: Buffer, chunkBytes?: number): Promise<readonly number[]> {
  const starts: number[] = [];
  cluster.onCall = ({ type, bytes: sentBytes }) => {
    if (type === "write") starts.push(sentBytes);
  };
  await cluster.deposit(0, name, bytes, { body: chunksOf(bytes, chunkBytes), replicas: 1 });
  assert.ok((await cluster.retrieve(0, name)).equals(bytes));
  return starts.slice(1).map((start, at) => start - (starts[at] ?? 0));
}

test("Deposit: the pieces of a large body grow to 1 MiB", async () => {
  const pieces = await piecesOf("large", someBytes(4 * mebibyte + 1));
  assert.ok((pieces[0] ?? 0) <= 256 * 1024);
  assert.deepEqual(pieces.slice(-2), [mebibyte, mebibyte]);
});

test("Deposit: a short body travels in full pieces from its start", async () => {
  assert.deepEqual(await piecesOf("one piece", someBytes(mebibyte)), []);
  assert.deepEqual(await piecesOf("two pieces", someBytes(2 * mebibyte)), [mebibyte]);
  assert.deepEqual(await piecesOf("medium pieces", someBytes(mebibyte / 2)), [mebibyte / 4]);
});

test("Deposit: tiny chunks are forwarded in small pieces, to avoid concatenating them repeatedly", async () => {
  const pieces = await piecesOf("tiny chunks", someBytes(mebibyte), 200);
  assert.ok(Math.max(...pieces) < 64 * 1024, `${Math.max(...pieces)} bytes`);
});

/** Starts deposits whose bodies stall before the first byte. Returns the function that completes them. */
async function stall(folder: string, count: number, bytes: Buffer): Promise<() => Promise<void>> {
  const resume = Promise.withResolvers<void>();
  const paused: Promise<unknown>[] = [];
  for (let at = 0; at < count; at++) {
    const started = Promise.withResolvers<void>();
    const body = (async function* () {
      started.resolve();
      await resume.promise;
      yield bytes;
    })();
    paused.push(cluster.deposit(0, `${folder}/${at}`, bytes, { body, replicas: 1 }));
    await started.promise;
  }
  return async () => {
    resume.resolve();
    await Promise.all(paused);
  };
}

test("Deposit: only a few of a client's bodies use large pieces at a time, and the next body does once they finish", async () => {
  const bytes = someBytes(4 * mebibyte);
  const complete = await stall("paused", 10, bytes);
  assert.ok(Math.max(...(await piecesOf("beside", bytes))) <= 256 * 1024);
  await complete();
  assert.equal(Math.max(...(await piecesOf("after", bytes))), mebibyte);
});

test("Deposit: short bodies leave a large piece to a long body", async () => {
  const complete = await stall("short", 10, someBytes(mebibyte));
  assert.equal(Math.max(...(await piecesOf("long", someBytes(4 * mebibyte)))), mebibyte);
  await complete();
});
