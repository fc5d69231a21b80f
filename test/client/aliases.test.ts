/** Checks that each deprecated name of the library behaves like the name that replaces it. */

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import type * as library from "../../client/index.ts";
import {
  DepositoClient,
  NodesUnreachable,
  OperatorClient,
  type PausedUpload,
  type RetryOptions,
} from "../../client/index.ts";
import { startApi } from "../api/support/running-api.ts";

/** Compiles only if the two types of each pair are assignable to each other. */
type Same<A, B> = [A, B] extends [B, A] ? true : false;
void ([true, true, true, true, true, true] satisfies [
  Same<library.BatchingClient, library.Together>,
  Same<library.CreatedKey, library.MadeKey>,
  Same<library.ClusterLevel, library.GroupLevel>,
  Same<library.DepositResult, library.DepositAnswerJson>,
  Same<library.FailedAttempt, library.BrokenAttempt>,
  Same<library.PublishOptions, library.Publishing>,
]);

describe("Library: deprecated names", async () => {
  const api = await startApi();
  const endpoints = [`http://127.0.0.1:${api.port}`];
  const clientWith = (fetch: typeof globalThis.fetch, retry?: RetryOptions) =>
    new DepositoClient({ endpoints, ...api.client, fetch, retry });

  /** Runs `action` against the node, and returns the method and route of each request that it sent. */
  async function requestsOf(action: (client: DepositoClient) => Promise<unknown>): Promise<string[]> {
    const requests: string[] = [];
    await action(
      clientWith((url, init) => {
        requests.push(`${init?.method} ${new URL(new Request(url).url).pathname.split("/")[2]}`);
        return fetch(url, init);
      }),
    );
    return requests;
  }

  test("a change to the retry options applies to later calls", async () => {
    let retries = 0;
    const retry = { limitMs: 1000, onRetry: () => void (retries += 1) };
    const client = clientWith(() => Promise.reject(new TypeError("fetch failed")), retry);
    retry.limitMs = 0;
    await assert.rejects(client.account(), NodesUnreachable);
    assert.equal(retries, 0);
  });

  for (const method of ["batch", "together"] as const)
    test(`${method}() merges concurrent calls into one request, and honours its signal`, async () => {
      const requests = await requestsOf((client) => {
        const batch = client[method]();
        return Promise.all([batch.put(`${method}/a`, "a"), batch.put(`${method}/b`, "b")]);
      });
      assert.deepEqual(requests, ["POST archive"]);
      const aborted = clientWith(fetch)[method]({ signal: AbortSignal.abort() });
      await assert.rejects(aborted.remove(`${method}/a`), { name: "AbortError" });
    });

  for (const method of ["drainBlockers", "heldFiles"] as const)
    test(`${method}() lists the files that block a drain, and honours its signal`, async () => {
      const files = [{ state: "at-risk", remedy: "add-node" }];
      const operator = new OperatorClient({
        endpoints,
        adminToken: "token",
        fetch: async (url, init) => {
          init?.signal?.throwIfAborted();
          assert.equal(url, `${endpoints[0]}/v1/cluster/nodes/n2/drain?limit=1000`);
          return Response.json({ files, next: null });
        },
      });
      assert.deepEqual(await Array.fromAsync(operator[method]("n2")), files);
      await assert.rejects(operator[method]("n2", { signal: AbortSignal.abort() }).next(), { name: "AbortError" });
    });

  for (const option of ["checkExisting", "isAskedFirst"] as const)
    test(`${option} decides whether putMany checks digests before it uploads`, async () => {
      const putMany = (value: boolean) =>
        requestsOf((client) =>
          Array.fromAsync(client.putMany([{ name: `${option}/${value}`, source: "new" }], { [option]: value })),
        );
      assert.deepEqual(await putMany(true), ["POST changes", "POST archive"]);
      assert.deepEqual(await putMany(false), ["POST archive"]);
    });

  for (const option of ["resumable", "inParts"] as const)
    test(`${option} selects a resumable upload, also in a batch`, async () => {
      const tus = ["POST uploads", "PATCH uploads", "GET records"];
      const options = { [option]: true };
      assert.deepEqual(await requestsOf((client) => client.put(`${option}/a`, "a", options)), tus);
      assert.deepEqual(await requestsOf((client) => client.batch().put(`${option}/b`, "b", options)), tus);
      assert.deepEqual(await requestsOf((client) => client.put(`${option}/c`, "c", { [option]: false })), [
        "PUT files",
      ]);
    });

  for (const option of ["onStarted", "onBegun"] as const)
    test(`${option} is called once when a resumable upload starts`, async () => {
      const started: PausedUpload[] = [];
      const callback = (upload: PausedUpload) => started.push(upload);
      await clientWith(fetch).put(option, "bytes", { resumable: true, [option]: callback });
      assert.equal(started.length, 1);
      assert.match(started[0]?.path ?? "", /^\/v1\/uploads\//);
    });

  for (const option of ["timeoutMs", "limitMs"] as const)
    test(`retry.${option} of 0 sends a request only once`, async (t) => {
      const failing = t.mock.fn(() => Promise.reject(new TypeError("fetch failed")));
      await assert.rejects(clientWith(failing, { [option]: 0 }).account(), NodesUnreachable);
      assert.equal(failing.mock.callCount(), 1);
    });

  for (const option of ["idleTimeoutMs", "silenceMs"] as const)
    test(`retry.${option} drops an idle connection`, async () => {
      const hanging: typeof fetch = (_, init) =>
        new Promise((_resolve, reject) => init?.signal?.addEventListener("abort", reject));
      await assert.rejects(clientWith(hanging, { timeoutMs: 0, [option]: 7 }).account(), /for 7 ms/);
    });

  test("two names of one option with different values are a TypeError, and nothing is sent", async () => {
    const conflict = (name: string) => ({ name: "TypeError", message: new RegExp(`^${name}: conflicts with`) });
    assert.throws(() => clientWith(fetch, { timeoutMs: 0, limitMs: 1 }), conflict("timeoutMs"));
    assert.throws(() => clientWith(fetch, { idleTimeoutMs: 1, silenceMs: 2 }), conflict("idleTimeoutMs"));
    const requests = await requestsOf(async (client) => {
      assert.throws(() => client.putMany([], { checkExisting: true, isAskedFirst: false }), conflict("checkExisting"));
      for (const target of [client, client.batch()]) {
        await assert.rejects(target.put("x", "x", { resumable: false, inParts: true }), conflict("resumable"));
        await assert.rejects(target.put("x", "x", { onStarted: () => 1, onBegun: () => 2 }), conflict("onStarted"));
      }
    });
    assert.deepEqual(requests, []);
  });

  test("two names of one option are accepted if they agree, or if one is undefined", async (t) => {
    const client = clientWith(fetch, { timeoutMs: 0, limitMs: 0, idleTimeoutMs: undefined, silenceMs: 60_000 });
    const callback = t.mock.fn();
    await client.put("both", "bytes", { resumable: true, inParts: undefined, onStarted: callback, onBegun: callback });
    assert.equal(callback.mock.callCount(), 1);
  });
});
