import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, type TestContext, test } from "node:test";
import { DepositoError } from "../../../../node/base/errors.ts";
import type { ListRequest } from "../../../../node/service/read/list-types.ts";
import { temporaryFolder } from "../../../support/serve.ts";
import { jsonLines, startCliUser } from "../../support/cli-user.ts";
import { contentOf, longAgo, write } from "../../support/folders.ts";

describe("Commands on a folder of more than one page", async () => {
  const { api, client, run } = await startCliUser();
  const names = Array.from({ length: 45 }, (_, at) => `many/${1000 + at}`);
  await Array.fromAsync(client.putMany(names.map((name) => ({ name, source: "x" }))));

  /** Limits pages to 30 names and records the node's calls in order. Consecutive calls of `call` are recorded once. */
  function watch(t: TestContext, call: "changeBatch" | "retrieve"): string[] {
    const calls: string[] = [];
    const list = api.service.list.bind(api.service);
    t.mock.method(api.service, "list", (request: ListRequest) => {
      if (request.limit > 1) calls.push("list");
      return list({ ...request, limit: Math.min(30, request.limit) });
    });
    const original = api.service[call].bind(api.service) as (...given: unknown[]) => never;
    t.mock.method(api.service, call, (...given: unknown[]) => {
      if (calls.at(-1) !== call) calls.push(call);
      return original(...given);
    });
    return calls;
  }

  test("get retrieves the files of one page before it lists the next, so it never holds the whole list", async (t) => {
    const calls = watch(t, "retrieve");
    const { stdout, code } = await run(["get", "many/", "--output", "-"]);
    assert.deepEqual([code, stdout.length], [0, names.length]);
    assert.deepEqual(calls, ["list", "list", "list", "retrieve", "list", "retrieve"]);
  });

  test("cp copies the small files in one request and one log entry, and a large file in its own", async (t) => {
    await client.put("many/large", "x".repeat(100_000));
    const requests: string[] = [];
    const note = ({ url = "" }) => /^\/v1\/(changes|copies)/.test(url) && requests.push(url);
    api.server.on("request", note);
    t.after(() => api.server.off("request", note));
    const { code, stdout } = await run(["cp", "--json", "many/", "copies/"]);
    assert.equal(code, 0);
    assert.deepEqual(requests.toSorted(), ["/v1/changes", "/v1/copies/copies/large"]);
    assert.equal(jsonLines(stdout).length, names.length + 1);
    const { records } = await client.page({ prefix: "copies/1" });
    assert.deepEqual([records.length, new Set(records.map(({ version }) => version)).size], [names.length, 1]);
    assert.equal((await run(["rm", "-rf", "--quiet", "copies/", "many/large"])).code, 0);
  });

  test("rm removes all the files in a few requests", async (t) => {
    const calls = watch(t, "changeBatch");
    let requests = 0;
    const count = ({ url = "" }) => {
      if (url.startsWith("/v1/changes")) requests += 1;
    };
    api.server.on("request", count);
    t.after(() => api.server.off("request", count));
    assert.equal((await run(["rm", "-rf", "--quiet", "many/"])).code, 0);
    assert.equal(calls.filter((call) => call === "list").length, 2);
    assert.ok(requests <= 3, `${requests}`);
    assert.deepEqual((await client.page()).records, []);
  });
});

describe("Commands that download many small files", async () => {
  const { api, client, run } = await startCliUser();
  const files = Object.fromEntries(Array.from({ length: 30 }, (_, at) => [`${100 + at}`, `bytes of ${at}`]));
  await Array.fromAsync(
    client.putMany(Object.entries(files).map(([name, source]) => ({ name: `small/${name}`, source }))),
  );
  let calls: string[] = [];
  api.server.on("request", ({ url = "" }) => calls.push(url));
  const singleRequests = () => calls.filter((url) => url.startsWith("/v1/files/"));

  test("get downloads them in a few requests, and requests a file that is missing from the batch separately", async (t) => {
    const folder = temporaryFolder(t);
    calls = [];
    const retrieve = api.service.retrieve.bind(api.service);
    let failures = 1;
    t.mock.method(api.service, "retrieve", async (...given: Parameters<typeof retrieve>) => {
      if (given[1] === "small/120" && failures-- > 0) throw new DepositoError("file-lost", "not now");
      return await retrieve(...given);
    });
    const { code, stderr } = await run(["get", "small/", "--output", folder]);
    assert.deepEqual([code, stderr, contentOf(join(folder, "small"))], [0, "", files]);
    assert.deepEqual(singleRequests(), ["/v1/files/small/120"]);
  });

  test("get skips local files that match the listed digest, and downloads the others", async (t) => {
    const folder = temporaryFolder(t);
    const get = () => run(["get", "small/", "--output", folder, "--json"]);
    assert.equal((await get()).code, 0);
    calls = [];
    const { code, stdout } = await get();
    const outcomes = jsonLines(stdout).map(({ outcome }) => outcome);
    assert.deepEqual([code, outcomes], [0, Object.keys(files).map(() => "unchanged")]);
    assert.deepEqual(
      calls.filter((url) => !url.startsWith("/v1/records?")),
      [],
    );
    write(folder, { "small/101": "other bytes" }, longAgo);
    assert.equal((await get()).code, 0);
    assert.deepEqual([contentOf(join(folder, "small")), singleRequests()], [files, []]);
  });

  test("sync downloads them in a few requests, and replaces local files that differ", async (t) => {
    const folder = temporaryFolder(t);
    write(folder, { "101": "other bytes" }, longAgo);
    calls = [];
    const { code } = await run(["sync", "small/", folder]);
    assert.deepEqual([code, contentOf(folder), singleRequests()], [0, files, []]);
  });
});
