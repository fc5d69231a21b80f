import assert from "node:assert/strict";
import { createServer } from "node:net";
import { describe, test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { DepositoClient } from "../../../client/index.ts";
import { KeepAliveStream } from "../../../client/upload/keep-alive-stream.ts";
import { DepositoError } from "../../../node/base/errors.ts";
import { startApi } from "../../api/support/running-api.ts";
import { listenOnFreePort } from "../../support/listen-on-free-port.ts";
import { startFaultyProxy } from "../support/faulty-proxy.ts";
import { pseudoBytes } from "../support/pseudo-bytes.ts";

/** A hung node: it accepts connections and never responds. */
async function hungNode(): Promise<string> {
  const server = createServer((socket) => socket.on("error", () => undefined));
  return `http://127.0.0.1:${await listenOnFreePort(server)}`;
}

describe("Library: hung nodes and slow sources", async () => {
  const uploadIdleMs = 3000;
  const api = await startApi({ uploadIdleMs, maxFileBytes: 1e9 });
  const endpoint = `http://127.0.0.1:${api.port}`;
  const client = new DepositoClient({ endpoints: [endpoint], ...api.client });

  test("with the default settings, the client fails over from a hung node and then avoids it", async () => {
    const hung = await hungNode();
    const left: string[] = [];
    const retry = { onRetry: (failed: { readonly endpoint: string }) => left.push(failed.endpoint) };
    const both = new DepositoClient({ endpoints: [hung, endpoint], ...api.client, retry });
    assert.equal((await both.put("hung", "bytes")).outcome, "created");
    assert.equal(await (await both.get("hung")).text(), "bytes");
    await both.remove("hung");
    assert.deepEqual(left, [hung]);
  });

  test("a large deposit fails over from a hung node", async () => {
    const both = new DepositoClient({ endpoints: [await hungNode(), endpoint], ...api.client });
    const bytes = Buffer.alloc(3_000_000, "x");
    const source = async function* () {
      yield bytes;
    };
    assert.equal((await both.put("large", source)).size, bytes.length);
  });

  test("a retried removal does not remove a file that was deposited after the first attempt", async () => {
    await client.put("raced", "old");
    let responses = 0;
    const proxy = await startFaultyProxy(endpoint, {
      toClient: () => (bytes) => (responses++ === 0 ? undefined : bytes),
    });
    let newer: Promise<unknown> | undefined;
    // The retry waits for the other program's deposit.
    const racingFetch = async (...input: Parameters<typeof fetch>) => {
      if (responses > 0) await (newer ??= client.put("raced", "newer", { ifNoneMatch: "*" }));
      return await fetch(...input);
    };
    await new DepositoClient({ endpoints: [proxy], ...api.client, fetch: racingFetch }).remove("raced");
    assert.equal(await (await client.get("raced")).text(), "newer");
  });

  test("after a broken connection, the source is reread before the next request starts", async () => {
    const sizeBytes = 1024 * 1024;
    let connections = 0;
    const proxy = await startFaultyProxy(endpoint, {
      toNode: () => {
        let left = ++connections === 2 ? sizeBytes / 2 : Number.POSITIVE_INFINITY;
        return (bytes) => ((left -= bytes.length) < 0 ? undefined : bytes);
      },
    });
    let readings = 0;
    const source = async function* () {
      if (++readings > 1) await delay(2 * uploadIdleMs);
      yield* pseudoBytes(sizeBytes);
    };
    const through = new DepositoClient({ endpoints: [proxy], ...api.client });
    assert.equal((await through.put("again", source, { resumable: true, size: sizeBytes })).outcome, "created");
    assert.equal(readings, 2);
  });

  test("a source may reuse one buffer, as Node's `read` does", async () => {
    const sizeBytes = 1024 * 1024;
    const source = async function* () {
      const buffer = Buffer.alloc(16 * 1024);
      for (let at = 0; at < sizeBytes; at += buffer.length) yield buffer.fill(at / buffer.length);
    };
    const { sha256 } = await client.put("buffer", source, { size: sizeBytes });
    assert.equal((await client.stat("buffer")).sha256, sha256);
  });

  test("while a source stalls, the reserve is sent byte by byte, and the last byte only after the source has ended", async (t) => {
    t.mock.timers.enable({ apis: ["setTimeout"] });
    const end = Promise.withResolvers<void>();
    const slow = async function* () {
      yield Buffer.from("abc");
      await end.promise;
    };
    const pieces = new KeepAliveStream(slow())[Symbol.asyncIterator]();
    const next = async () => {
      const piece = pieces.next();
      for (let tick = 0; tick < 20; tick++) await Promise.resolve();
      t.mock.timers.tick(5000);
      return Buffer.from((await piece).value ?? []).toString();
    };
    assert.deepEqual([await next(), await next()], ["a", "b"]);
    const last = next();
    t.mock.timers.tick(60_000);
    end.resolve();
    assert.equal(await last, "c");
  });
});

describe("Library: the result and cleanup of a resumable upload", async () => {
  const api = await startApi();
  const endpoint = `http://127.0.0.1:${api.port}`;
  const other = new DepositoClient({ endpoints: [endpoint], ...api.client });

  /** Returns a client whose request for the record is delayed until `act` has finished. */
  function overtakenBy(act: () => Promise<unknown>): DepositoClient {
    let done: Promise<unknown> | undefined;
    const overtaken = async (input: string | URL | Request, init?: RequestInit) => {
      const { pathname } = new URL(input instanceof Request ? input.url : input);
      if (pathname.startsWith("/v1/records/")) await (done ??= act());
      return await fetch(input, init);
    };
    return new DepositoClient({ endpoints: [endpoint], ...api.client, fetch: overtaken });
  }

  test("the result has the upload's own entity tag, not that of a file that has replaced it since", async () => {
    const client = overtakenBy(() => other.put("own", "another's, never seen here"));
    const mine = await client.put("own", new Blob(["mine"]), { resumable: true });
    assert.deepEqual([mine.outcome, mine.size], ["created", 4]);
    await assert.rejects(client.put("own", "more", { ifMatch: mine.etag }), { slug: "precondition-failed" });
  });

  test("the upload succeeds even if the file has been removed since", async () => {
    const client = overtakenBy(() => other.remove("gone"));
    assert.equal((await client.put("gone", new Blob(["mine"]), { resumable: true })).outcome, "created");
  });

  test("a refused upload leaves nothing on the node", async () => {
    const locations: string[] = [];
    const noting = async (...input: Parameters<typeof fetch>) => {
      const response = await fetch(...input);
      locations.push(response.headers.get("location") ?? "");
      return response;
    };
    const client = new DepositoClient({ endpoints: [endpoint], ...api.client, fetch: noting });
    api.cluster.onCall = () => {
      throw new DepositoError("not-enough-space", "no node has room");
    };
    const refused = client.put("refused", new Blob([Buffer.alloc(1_000_000)]), { resumable: true });
    await assert.rejects(refused, { slug: "not-enough-space" });
    const [path] = locations.filter((location) => location !== "");
    const headers = { authorization: api.client.basic, "tus-resumable": "1.0.0" };
    assert.ok(path !== undefined);
    assert.equal((await fetch(`${endpoint}${path}`, { method: "HEAD", headers })).status, 404);
  });
});
