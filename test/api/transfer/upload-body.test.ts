import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { describe, test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { UploadBody } from "../../../node/api/transfer/upload-body.ts";
import { largeChunkBytes } from "../../../node/base/buffer-pool.ts";
import type { Clock } from "../../../node/base/clock.ts";
import { DepositoError } from "../../../node/base/errors.ts";
import { freeTransient } from "../../../node/base/transient-buffers.ts";
import { listenOnFreePort } from "../../support/listen-on-free-port.ts";
import { until } from "../../support/until.ts";
import { head, RawConnection } from "../support/raw-http.ts";

/** A clock whose timers fire only when the test calls them. */
class ManualClock implements Clock {
  readonly armed = new Set<() => void>();
  nowMs = 0;
  monotonicMs(): number {
    return this.nowMs;
  }
  wallMs(): number {
    return 0;
  }
  after(_delayMs: number, task: () => void): () => void {
    this.armed.add(task);
    return () => this.armed.delete(task);
  }
  defer(task: () => void): void {
    setImmediate(task);
  }
}

describe("an upload's body", async () => {
  const server = createServer();
  const port = await listenOnFreePort(server);

  /** Starts a request and returns its server side, with the body still in flight. */
  async function receive(...lines: readonly string[]) {
    return receiveUpTo(1e9, ...lines);
  }

  async function receiveUpTo(maxBytes: number, ...lines: readonly string[]) {
    const connection = await RawConnection.open(port);
    const arrived = once(server, "request");
    connection.write(head("PUT / HTTP/1.1", "Host: x", ...lines));
    const [request, response] = (await arrived) as [IncomingMessage, ServerResponse];
    const clock = new ManualClock();
    const tooLarge = () => new DepositoError("file-too-large", "too large");
    const body = new UploadBody({ request, response, limit: { maxBytes, tooLarge }, idleMs: 100, clock });
    return { connection, request, clock, body };
  }

  test("a body that has fully arrived is returned as one chunk, without a timer", async () => {
    for (const maxBytes of [6, 5]) {
      const { connection, request, clock, body } = await receiveUpTo(maxBytes, "Content-Length: 6");
      connection.write("abc");
      connection.write("def");
      await until("the request is complete", () => request.complete);
      const chunks = body[Symbol.asyncIterator]();
      const first = chunks.next();
      assert.equal(clock.armed.size, 0);
      if (maxBytes === 6) {
        assert.equal(String((await first).value), "abcdef");
        assert.equal((await chunks.next()).done, true);
      } else await assert.rejects(first, { code: "file-too-large" });
      assert.equal(body.receivedBytes, 6);
      connection.socket.destroy();
    }
  });

  test("a body that arrived in several chunks before the first read is complete", async () => {
    const { connection, request, body } = await receive("Content-Length: 6");
    connection.write("abc");
    await until("the first bytes arrive", () => request.readableLength >= 3);
    connection.write("def");
    await until("the request is complete", () => request.complete);
    const chunks = await Array.fromAsync(body);
    assert.equal(Buffer.concat(chunks).toString(), "abcdef");
  });

  test("the first read fails at once if the client sent everything and then disconnected", async () => {
    const { connection, request, clock, body } = await receive("Content-Length: 6");
    connection.write("abcdef");
    await until("the request is complete", () => request.complete);
    connection.socket.destroy();
    await until("the request is closed", () => request.closed);
    const first = body[Symbol.asyncIterator]().next();
    assert.equal(clock.armed.size, 0);
    await assert.rejects(first, { code: "upload-aborted" });
  });

  test("a reader that cancels while it waits does not stop others from reading the rest", async () => {
    const { connection, request, body } = await receive("Content-Length: 6");
    const chunks = body[Symbol.asyncIterator]();
    const first = chunks.next();
    const closed = chunks.return?.();
    const rest: string[] = [];
    request.on("data", (chunk) => rest.push(String(chunk)));
    connection.write("abc");
    await Promise.all([first, closed]);
    connection.write("def");
    await once(request, "end");
    assert.deepEqual(rest, ["abc", "def"]);
  });

  test("bytes that arrived before a disconnect are delivered before the error", async () => {
    const { connection, request, body } = await receive("Content-Length: 6");
    const chunks = body[Symbol.asyncIterator]();
    const first = chunks.next();
    connection.write("abc");
    assert.equal(String((await first).value), "abc");
    connection.write("de");
    await until("the first bytes arrive", () => request.readableLength >= 2);
    connection.socket.destroy();
    await until("the request is closed", () => request.closed);
    assert.equal(String((await chunks.next()).value), "de");
    await assert.rejects(chunks.next(), { code: "upload-aborted" });
  });

  test("the idle timer runs only while a chunk is awaited, so a slow disk does not time out the client", async () => {
    const { connection, clock, body } = await receive("Content-Length: 6");
    const chunks = body[Symbol.asyncIterator]();
    assert.equal(clock.armed.size, 0);
    const first = chunks.next();
    connection.write("abc");
    assert.equal(String((await first).value), "abc");
    assert.equal(clock.armed.size, 0, "the reader is busy now");
    const second = chunks.next();
    assert.equal(clock.armed.size, 1);
    for (const fire of clock.armed) fire();
    await assert.rejects(second, { code: "upload-timeout" });
  });

  test("chunks are gathered up to the size that the reader wants, and a client that keeps sending does not time out", async () => {
    const { connection, request, clock, body } = await receive("Content-Length: 9");
    body.gather(() => 4);
    const chunks = body[Symbol.asyncIterator]();
    const send = async (text: string) => {
      clock.nowMs += 60;
      const arrived = once(request, "data");
      connection.write(text);
      await arrived;
    };
    const fireTimer = () => [...clock.armed].slice(-1)[0]?.();
    const first = chunks.next();
    await send("ab");
    clock.nowMs += 60;
    fireTimer();
    await send("cde");
    assert.equal(String((await first).value), "abcde");
    const second = chunks.next();
    await send("f");
    clock.nowMs += 100;
    fireTimer();
    assert.equal(String((await second).value), "f");
    await assert.rejects(chunks.next(), { code: "upload-timeout" });
    connection.socket.destroy();
  });

  test("a reader that wants large pieces gets every byte once, in pieces of exactly that size", async () => {
    const bytes = randomBytes(2 * largeChunkBytes + 12_345);
    const { connection, body } = await receive(`Content-Length: ${bytes.length}`);
    body.gather(() => largeChunkBytes);
    connection.socket.write(bytes);
    const pieces: Buffer[] = [];
    for await (const piece of body) {
      pieces.push(Buffer.from(piece));
      freeTransient([piece]);
      assert.equal(piece.length, 0, "a freed piece shows nothing of the next that uses its memory");
    }
    assert.deepEqual(
      pieces.map(({ length }) => length),
      [largeChunkBytes, largeChunkBytes, 12_345],
    );
    assert.ok(Buffer.concat(pieces).equals(bytes));
    connection.socket.destroy();
  });

  test("clientWaitMs excludes the time that the reader took", async () => {
    const { connection, clock, body } = await receive("Content-Length: 6");
    const chunks = body[Symbol.asyncIterator]();
    const first = chunks.next();
    clock.nowMs += 70;
    connection.write("abc");
    await first;
    clock.nowMs += 1000;
    const second = chunks.next();
    clock.nowMs += 5;
    connection.write("def");
    await second;
    assert.equal(body.clientWaitMs, 75);
  });

  test("a paused reader applies backpressure to the socket, so memory use is bounded", async () => {
    const { connection, request, body } = await receive("Content-Length: 100000000");
    const chunks = body[Symbol.asyncIterator]();
    const sending = Buffer.alloc(1024 * 1024);
    for (let megabyte = 0; megabyte < 64; megabyte++) connection.write(sending);
    await chunks.next();
    // Data in flight still arrives before the socket pauses.
    await until("the first bytes arrive", () => request.readableLength > 0);
    const taken = request.socket.bytesRead;
    await delay(50);
    assert.equal(request.socket.bytesRead, taken, "nothing is read while the reader is paused");
    assert.ok(taken < 2.5 * 64 * 1024, `${taken} bytes: one chunk was consumed, and one is buffered`);
    while (body.receivedBytes < 32 * 1024 * 1024) await chunks.next();
    connection.socket.destroy();
    await assert.rejects(
      async () => {
        while ((await chunks.next()).done !== true);
      },
      { code: "upload-aborted" },
    );
  });

  test("nothing is read, and no 100 Continue is sent, before the first chunk is requested", async () => {
    const { connection, request, body } = await receive("Content-Length: 3");
    connection.write("abc");
    await delay(20);
    assert.equal(request.readableFlowing, null);
    assert.equal(body.receivedBytes, 0);
  });
});
