import assert from "node:assert/strict";
import { test } from "node:test";
import { toReadableStream } from "../../client/base/source.ts";
import { DepositoClient, DepositoProblem, DigestMismatch, NodesUnreachable, type Retry } from "../../client/index.ts";
import { dropResponse, flipAfter, startFaultyProxy } from "../client/support/faulty-proxy.ts";
import { pseudoBytes } from "../client/support/pseudo-bytes.ts";
import { startCluster } from "../support/cluster.ts";

/** More than the socket buffers hold, so a killed node cannot already have sent all of it. */
const sizeBytes = 24 * 1024 * 1024;

test("Library: killed nodes, broken connections and corrupted bytes", async (t) => {
  const cluster = await startCluster(t);
  const endpoints = cluster.members.map(({ api }) => api);
  const credentials = await DepositoClient.register({ endpoints });
  const retries: Retry[] = [];
  const retry = { onRetry: (retry: Retry) => retries.push(retry) };
  const client = new DepositoClient({ endpoints, ...credentials, retry });
  /** A client with these endpoints: usually a faulty proxy first, then a real node for the retries. */
  const through = (...urls: readonly string[]) => new DepositoClient({ endpoints: urls, ...credentials, retry });
  const [first, second, third] = endpoints as [string, string, string];
  t.beforeEach(() => void retries.splice(0));

  await t.test("a deposit fails over to another node when its coordinator is killed midway", async () => {
    const coordinator = cluster.node(0);
    const halfThenKill = async function* () {
      let sent = 0;
      for await (const piece of pseudoBytes(sizeBytes)) {
        if (sent === sizeBytes / 2 && coordinator.isRunning) await coordinator.kill();
        sent += piece.length;
        yield piece;
      }
    };
    const record = await client.put("killed/put", halfThenKill, { replicas: 2, size: sizeBytes });
    assert.deepEqual([record.outcome, record.size], ["created", sizeBytes]);
    assert.equal(retries[0]?.endpoint, first);
    coordinator.start();
    await cluster.waitReady();
  });

  await t.test("a download resumes at another node when its coordinator is killed", async () => {
    const reader = through(second, third, first);
    const coordinator = cluster.node(1);
    const file = await reader.get("killed/put");
    const expected = pseudoBytes(sizeBytes);
    let read = 0;
    let rest = Buffer.alloc(0);
    for await (const piece of file.stream) {
      rest = Buffer.concat([rest, piece]);
      read += piece.length;
      if (coordinator.isRunning) await coordinator.kill();
      for (; rest.length >= 256 * 1024; rest = rest.subarray(256 * 1024))
        assert.ok(
          rest.subarray(0, 256 * 1024).equals((await expected.next()).value as Uint8Array),
          `near byte ${read}`,
        );
    }
    assert.deepEqual([read, retries[0]?.endpoint], [sizeBytes, second]);
    coordinator.start();
    await cluster.waitReady();
  });

  await t.test("a deposit, an edit and a removal succeed although their first responses are lost", async () => {
    const lossy = () => startFaultyProxy(second, { toClient: () => dropResponse });
    const created = await through(await lossy(), third).put("lost", "once", { ifNoneMatch: "*", replicas: 1 });
    assert.equal(created.outcome, "created");
    const ifMatch = `"v${created.version}"`;
    const edited = await through(await lossy(), third).edit("lost", { replicas: 2 }, { ifMatch });
    assert.equal(edited.replicas, 2);
    await through(await lossy(), third).remove("lost");
    assert.equal(retries.length, 3);
    await assert.rejects(client.stat("lost"), { slug: "file-not-found" });
  });

  await t.test("a retry is still refused if another writer caused the failed precondition", async () => {
    await client.put("taken", "by another");
    const lossy = await startFaultyProxy(second, { toClient: () => dropResponse });
    await assert.rejects(through(lossy, third).put("taken", "mine", { ifNoneMatch: "*" }), {
      slug: "precondition-failed",
    });
  });

  await t.test("bytes corrupted in transit are detected in both directions", async () => {
    const toNode = () => startFaultyProxy(second, { toNode: () => flipAfter(sizeBytes / 2) });
    const inMemory = await new Response(toReadableStream(pseudoBytes(sizeBytes))).bytes();
    await assert.rejects(through(await toNode()).put("damaged", inMemory), { slug: "digest-mismatch", status: 422 });
    await assert.rejects(client.stat("damaged"), { slug: "file-not-found" });
    const damaging = through(await toNode());
    await assert.rejects(
      damaging.put("damaged", () => pseudoBytes(sizeBytes)),
      DigestMismatch,
    );
    const toClient = await startFaultyProxy(second, { toClient: () => flipAfter(sizeBytes / 2) });
    const file = await through(toClient).get("killed/put");
    await assert.rejects(file.bytes(), DigestMismatch);
  });

  await t.test("a stream that can be read only once is not retried", async () => {
    let passed = 0;
    const broken = await startFaultyProxy(second, {
      toNode: () => (bytes) => ((passed += bytes.length) > sizeBytes / 2 ? undefined : bytes),
    });
    await assert.rejects(through(broken, third).put("once", pseudoBytes(sizeBytes)), NodesUnreachable);
    await assert.rejects(client.stat("once"), { slug: "file-not-found" });
  });

  await t.test("an aborted transfer stops immediately and stores nothing", async () => {
    const stop = new AbortController();
    const reason = new Error("changed my mind");
    const onProgress = ({ bytes }: { readonly bytes: number }) => bytes > sizeBytes / 4 && stop.abort(reason);
    const { signal } = stop;
    await assert.rejects(
      client.put("aborted", () => pseudoBytes(sizeBytes), { signal, onProgress }),
      reason,
    );
    await assert.rejects(client.stat("aborted"), { slug: "file-not-found" });
    const half = new AbortController();
    const file = await client.get("killed/put", {
      signal: half.signal,
      onProgress: ({ bytes }) => bytes > sizeBytes / 4 && half.abort(reason),
    });
    await assert.rejects(file.bytes(), reason);
  });

  await t.test("without a majority the client honours Retry-After, and succeeds once a majority is back", async () => {
    await cluster.node(1).kill();
    await cluster.node(2).kill();
    const seen: Retry[] = [];
    const onRetry = (retry: Retry) => {
      seen.push(retry);
      for (const member of cluster.members) if (retry.pauseMs > 0 && !member.isRunning) member.start();
    };
    const retryingClient = new DepositoClient({ endpoints, ...credentials, retry: { timeoutMs: 60_000, onRetry } });
    assert.equal((await retryingClient.put("quorum", "x")).size, 1);
    const refusal = seen.map(({ error }) => error).find((error) => error instanceof DepositoProblem);
    assert.deepEqual([refusal?.slug, refusal?.status, refusal?.retryAfterSeconds], ["no-quorum", 503, 1]);
    const pauses = seen.map(({ pauseMs }) => pauseMs);
    assert.ok(Math.max(...pauses) >= 1000, `Retry-After was 1, but the client paused for ${pauses.join(", ")} ms`);
  });

  await t.test("when no node responds, the error lists each node with its reason", async () => {
    await Promise.all(cluster.members.map((member) => member.kill()));
    await assert.rejects(
      new DepositoClient({ endpoints, ...credentials, retry: { timeoutMs: 500 } }).cluster(),
      (error) => {
        assert.ok(error instanceof NodesUnreachable);
        const refused = endpoints.map((endpoint) => ({ endpoint, reason: "ECONNREFUSED" }));
        assert.deepEqual(
          error.attempts.toSorted((one, other) => one.endpoint.localeCompare(other.endpoint)),
          refused.toSorted((one, other) => one.endpoint.localeCompare(other.endpoint)),
        );
        return true;
      },
    );
  });
});
