import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { toReadableStream } from "../../../client/base/source.ts";
import {
  DepositoClient,
  DepositoProblem,
  type PausedUpload,
  type PutOptions,
  type Retry,
  type Source,
} from "../../../client/index.ts";
import { DepositoError } from "../../../node/base/errors.ts";
import { startApi } from "../../api/support/running-api.ts";
import { startFaultyProxy } from "../support/faulty-proxy.ts";
import { pseudoBytes } from "../support/pseudo-bytes.ts";

const sizeBytes = 2 * 1024 * 1024;
const open = () => pseudoBytes(sizeBytes);
const resumable = { resumable: true, size: sizeBytes };

describe("Library: resumable uploads", async () => {
  const api = await startApi({ maxFileBytes: 4 * sizeBytes });
  const direct = `http://127.0.0.1:${api.port}`;
  const retries: Retry[] = [];
  const clientOf = (endpoint: string) =>
    new DepositoClient({
      endpoints: [endpoint],
      ...api.client,
      retry: { onRetry: (retry) => retries.push(retry) },
    });
  const client = clientOf(direct);

  test("after a broken connection, only the rest is sent", async () => {
    // No connection carries more than a third of the file, so restarting from zero would never finish.
    const breaking = await startFaultyProxy(direct, {
      toNode: () => {
        let passed = 0;
        return (bytes) => ((passed += bytes.length) > sizeBytes / 3 ? undefined : bytes);
      },
    });
    const seen: number[] = [];
    const record = await clientOf(breaking).put("broken", open, {
      ...resumable,
      replicas: 2,
      contentType: "text/plain",
      onProgress: ({ bytes }) => seen.push(bytes),
    });
    assert.deepEqual(
      [record.outcome, record.size, record.replicas, record.contentType],
      ["created", sizeBytes, 2, "text/plain"],
    );
    assert.equal(seen.at(-1), sizeBytes);
    assert.ok(retries.length >= 3, `${retries.length} breaks`);
    assert.deepEqual(await (await client.get("broken")).bytes(), await new Response(toReadableStream(open())).bytes());
  });

  test("after an outage longer than the retry timeout, only the rest is sent", async () => {
    let passed = 0;
    let isAway = false;
    const breaking = await startFaultyProxy(direct, {
      toNode: () => (bytes) => {
        const before = passed;
        passed += bytes.length;
        isAway ||= before < sizeBytes / 2 && passed >= sizeBytes / 2;
        return isAway ? undefined : bytes;
      },
    });
    let createdUploads = 0;
    api.server.on("request", ({ url }) => (createdUploads += url === "/v1/uploads" ? 1 : 0));
    let count = 0;
    const onRetry = ({ pauseMs }: Retry) => {
      // The backoff grows until a request times out, and starts again with the next. The network is back for that one.
      if (++count > 1 && pauseMs <= 100) isAway = false;
    };
    const away = new DepositoClient({ endpoints: [breaking], ...api.client, retry: { timeoutMs: 1000, onRetry } });
    assert.equal((await away.put("away", open, resumable)).outcome, "created");
    assert.equal(createdUploads, 1);
  });

  test("a later call resumes an interrupted upload if the source has the same prefix and the options match", async () => {
    const interrupted = async (name: string): Promise<PausedUpload> => {
      let passed = 0;
      const interruption = new AbortController();
      const half = await startFaultyProxy(direct, {
        toNode: () => (bytes) => {
          if ((passed += bytes.length) <= sizeBytes / 2) return bytes;
          interruption.abort();
          return Buffer.alloc(0);
        },
      });
      const paused = Promise.withResolvers<PausedUpload>();
      const ended = clientOf(half).put(name, open, {
        ...resumable,
        signal: interruption.signal,
        onPaused: paused.resolve,
      });
      await assert.rejects(ended, { name: "AbortError" });
      return JSON.parse(JSON.stringify(await paused.promise)) as PausedUpload;
    };
    let sent = 0;
    const counting = await startFaultyProxy(direct, { toNode: () => (bytes) => ((sent += bytes.length), bytes) });
    const put = async (name: string, source: Source, options: PutOptions) => {
      sent = 0;
      const { outcome } = await clientOf(counting).put(name, source, { ...resumable, ...options });
      return { outcome, isRest: sent < 0.7 * sizeBytes };
    };
    const other = async function* () {
      for await (const piece of open()) yield piece.map((byte) => ~byte);
    };
    assert.deepEqual(await put("rest", open, { paused: await interrupted("rest") }), {
      outcome: "created",
      isRest: true,
    });
    assert.deepEqual(await (await client.get("rest")).bytes(), await new Response(toReadableStream(open())).bytes());
    const restarted = { outcome: "created", isRest: false };
    assert.deepEqual(await put("other bytes", other, { paused: await interrupted("other bytes") }), restarted);
    assert.deepEqual(
      await (await client.get("other bytes")).bytes(),
      await new Response(toReadableStream(other())).bytes(),
    );
    const paused = await interrupted("other name");
    assert.deepEqual(await put("another", open, { paused }), restarted);
    assert.deepEqual(await put("other name", open, { paused, replicas: 2 }), restarted);
    const early = await interrupted("twice");
    const interruption = new AbortController();
    const kept: PausedUpload[] = [];
    const ended = async function* () {
      interruption.abort();
      interruption.signal.throwIfAborted(); // like a file that is read with the same signal
      yield* open();
    };
    const again = put("twice", ended, {
      paused: early,
      signal: interruption.signal,
      onPaused: (upload) => kept.push(upload),
    });
    await assert.rejects(again, { name: "AbortError" });
    assert.deepEqual(kept, [early], "an interruption before any byte is sent keeps the paused upload unchanged");
    assert.deepEqual(await put("twice", open, { paused: early }), { outcome: "created", isRest: true });
  });

  test("a source that returns different bytes when it is reread is not deposited", async () => {
    const size = 4 * sizeBytes; // more than the sockets buffer, so that a break interrupts the reading
    let breaks = 0;
    const breaking = await startFaultyProxy(direct, {
      toNode: () => {
        let left = breaks < 2 ? size / 4 : Number.POSITIVE_INFINITY;
        return (bytes) => ((left -= bytes.length) < 0 ? void breaks++ : bytes);
      },
    });
    let readings = 0;
    const changing = async function* () {
      const isOther = ++readings > 1;
      for await (const piece of pseudoBytes(size)) yield isOther ? piece.map((byte) => ~byte) : piece;
    };
    await assert.rejects(
      clientOf(breaking).put("changing", changing, { ...resumable, size }),
      /different bytes when it was read again/,
    );
    assert.ok(readings > 2, `${readings} readings`);
    await assert.rejects(client.stat("changing"), { slug: "file-not-found" });
  });

  test("refusals and outcomes are the same as for a deposit in one request", async () => {
    const { etag } = await client.put("standing", "x");
    retries.splice(0);
    await assert.rejects(client.put("standing", open, { ...resumable, ifNoneMatch: "*" }), {
      slug: "precondition-failed",
    });
    await assert.rejects(client.put("standing", open, { ...resumable, replicas: 99 }), {
      slug: "replicas-out-of-range",
    });
    const tooLarge = { resumable: true, size: 5 * sizeBytes };
    await assert.rejects(
      client.put("standing", () => pseudoBytes(5 * sizeBytes), tooLarge),
      DepositoProblem,
    );
    assert.equal(retries.length, 0);
    assert.equal((await client.put("standing", open, { ...resumable, ifMatch: etag })).outcome, "replaced");
    assert.equal((await client.put("standing", open, { ...resumable, waitSeconds: 5 })).outcome, "unchanged");
  });

  test("a source that fails or has the wrong size is not treated as a node failure", async () => {
    const failing = async function* () {
      yield new Uint8Array(1000);
      throw new Error("the disk broke");
    };
    await assert.rejects(client.put("failing", failing, resumable), /the disk broke/);
    await assert.rejects(
      client.put("short", () => pseudoBytes(sizeBytes - 1), resumable),
      RangeError,
    );
    await assert.rejects(client.put("once", open(), resumable), TypeError);
  });
});

test("Library: a large file is sent in one request if the node has no space for a resumable upload", async () => {
  const api = await startApi();
  const size = 64 * 1024 * 1024;
  api.service.uploads.create = () => Promise.reject(new DepositoError("not-enough-space", "no room for its parts"));
  // Reaching the deposit is enough, and costs less than storing 64 MiB.
  api.service.failure = new DepositoError("precondition-failed", "the request has arrived");
  const put = (options: { readonly resumable?: boolean }) =>
    new DepositoClient({ endpoints: [`http://127.0.0.1:${api.port}`], ...api.client }).put(
      "large",
      () => pseudoBytes(size),
      { size, replicas: 1, ...options },
    );
  await assert.rejects(put({}), { detail: "the request has arrived" });
  await assert.rejects(
    put({ resumable: true }),
    { slug: "not-enough-space" },
    "an explicitly resumable upload does not fall back",
  );
});
