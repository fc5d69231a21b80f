import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { DepositoClient, type Retry } from "../../../client/index.ts";

// What is sent again, where and when; no node is needed for that, only what it would answer.

type Script = (endpoint: string) => Response | Error;

/** A client of two nodes that answer by `script`, and what it did. */
function scripted(script: Script) {
  const asked: string[] = [];
  const retries: Retry[] = [];
  const keys = new Set<string | null>();
  const fetch = async (asking: string | URL | Request, init?: RequestInit) => {
    const request = new Request(asking, init);
    const { host } = new URL(request.url);
    asked.push(host);
    keys.add(request.headers.get("idempotency-key"));
    const answer = script(host);
    if (answer instanceof Error) throw new TypeError("fetch failed", { cause: answer });
    return answer;
  };
  const retry = { onRetry: (retry: Retry) => retries.push(retry), limitMs: 5000 };
  const endpoints = ["http://one", "http://two"];
  const client = new DepositoClient({ endpoints, clientId: "id", secret: "secret", fetch, retry });
  return { client, asked, keys, retries };
}

const account = () => Response.json({ clientId: "id", files: 1 });
const broken = () => Object.assign(new Error("read ECONNRESET"), { code: "ECONNRESET" });
const refused = () => Object.assign(new Error("connect ECONNREFUSED"), { code: "ECONNREFUSED" });

function problem(status: number, slug: string, headers: Record<string, string> = {}): Response {
  const body = JSON.stringify({ type: `/problems/${slug}`, title: slug, status, detail: "", instance: "" });
  return new Response(body, { status, headers: { "content-type": "application/problem+json", ...headers } });
}

test("Library: a node that fails is left for the next, which is then kept", async () => {
  const { client, asked } = scripted((host) => (host === "one" ? problem(500, "internal-error") : account()));
  await client.account();
  await client.account();
  assert.deepEqual(asked, ["one", "two", "two"]);
});

test("Library: who asks too often waits as long as the node says, and does not turn to another one", async () => {
  let answers = 0;
  const { client, asked, retries } = scripted(() =>
    answers++ === 0 ? problem(429, "too-many-requests", { "retry-after": "1" }) : account(),
  );
  await client.account();
  assert.deepEqual([asked.length, retries[0]?.pauseMs], [2, 1000]);
});

test("Library: a wait that is longer than patience is not begun", async () => {
  const { client, asked } = scripted(() => problem(429, "too-many-requests", { "retry-after": "60" }));
  await assert.rejects(client.account(), { slug: "too-many-requests", retryAfterSeconds: 60 });
  assert.equal(asked.length, 1);
});

test("Library: a new secret whose answer is lost is asked for again by the same key, so that only one is made", async () => {
  let answers = 0;
  const { client, asked, keys } = scripted(() =>
    answers++ === 0 ? broken() : Response.json({ clientId: "id", secret: "new" }),
  );
  assert.equal((await client.rotateSecret()).secret, "new");
  assert.equal(asked.length, 2);
  assert.equal(keys.size, 1);
  assert.match([...keys][0] ?? "", /^"[0-9a-f-]{36}"$/);
});

test("Library: an answer that no node gives is told as such", async () => {
  const { client } = scripted(() => new Response("<h1>Welcome</h1>", { headers: { "content-type": "text/html" } }));
  await assert.rejects(client.account(), { slug: "unexpected-answer", status: 200, endpoint: "http://two" });
});

test("Library: aborting ends a pause, too", async () => {
  const { client, retries } = scripted(refused);
  const stop = new AbortController();
  const reason = new Error("enough");
  const waiting = client.account({ signal: stop.signal });
  while (!retries.some(({ pauseMs }) => pauseMs > 0)) await new Promise(setImmediate);
  stop.abort(reason);
  await assert.rejects(waiting, reason);
});

test("Library: what a page bundles of it has no module of Node and one package", () => {
  const root = join(import.meta.dirname, "../../../client");
  const files = new Set(["index.ts"]);
  const packages = new Set<string>();
  for (const file of files) {
    for (const [, target = ""] of readFileSync(join(root, file), "utf8").matchAll(
      /^(?:import|export) (?!type )[^;]*? from "([^"]+)";$/gm,
    ))
      if (target.startsWith(".")) files.add(join(file, "..", target));
      else packages.add(target);
  }
  assert.deepEqual(
    new Set([...packages].map((name) => name.split("/").slice(0, 2).join("/"))),
    new Set(["@noble/hashes"]),
  );
});

test("Library: a change keeps its key where the way to the node was lost after the connection was made", async () => {
  for (const [syscall, keyCount] of [
    ["read", 1],
    ["write", 1],
    ["connect", 2],
  ] as const) {
    const lost = Object.assign(new Error(`${syscall} EHOSTUNREACH`), { code: "EHOSTUNREACH", syscall });
    const { client, keys } = scripted((host) =>
      host === "one" ? lost : Response.json({ name: "a", sha256: "", placement: [] }),
    );
    await client.edit("a", { replicas: 2 });
    assert.equal(keys.size, keyCount, syscall);
  }
});

test("Library: files of many that are done stay so, whatever the request for the others comes to", async () => {
  const later = { type: "/problems/no-quorum", status: 503, title: "", detail: "" };
  const results = [
    { name: "a", outcome: "removed" },
    { name: "b", outcome: "refused", problem: later },
  ];
  const { client } = scripted((host) =>
    host === "one" ? Response.json({ results }) : problem(401, "unauthenticated"),
  );
  const told = await Array.fromAsync(client.removeMany([{ name: "a" }, { name: "b" }]));
  assert.deepEqual(
    told.map((each) => "error" in each),
    [false, true],
  );
});

test("Library: the rest of many is not done one by one with all others at a node of an earlier release", async () => {
  const removed = (name: string) => ({ name, outcome: "removed" });
  const later = { type: "/problems/no-quorum", status: 503, title: "", detail: "" };
  const answers = [[removed("a"), { name: "b", outcome: "refused", problem: later }], [removed("b")]];
  const { client, keys } = scripted((host) =>
    host === "one" ? Response.json({ results: answers.shift() }) : problem(404, "no-such-route"),
  );
  assert.deepEqual(await Array.fromAsync(client.removeMany([{ name: "a" }, { name: "b" }])), ["a", "b"].map(removed));
  assert.equal(keys.size, 1);
});

test("Library: files that were deposited without their bytes stay so where the bytes of the others are refused", async () => {
  const unknown = { type: "/problems/file-not-found", status: 404, title: "", detail: "" };
  const results = [
    { name: "a", outcome: "created", sha256: "" },
    { name: "b", outcome: "refused", problem: unknown },
  ];
  const answers = [Response.json({ results })];
  const { client } = scripted(() => answers.shift() ?? problem(401, "unauthenticated"));
  const told = await Array.fromAsync(client.putMany(["a", "b"].map((name) => ({ name, source: name }))));
  assert.deepEqual(
    told.map((each) => "error" in each),
    [false, true],
  );
});

test("Library: a call that waits for others ends with its own signal, and is not sent", async () => {
  const { client, asked } = scripted(() => problem(403, "forbidden"));
  const together = client.batch();
  const stop = new AbortController();
  const { signal } = stop;
  const calls = () => [
    together.put("a", "text", { signal }),
    together.edit("b", { replicas: 1 }, { signal }),
    together.remove("c", { signal }),
  ];
  const waiting = calls();
  stop.abort(new Error("enough"));
  await Promise.all([...waiting, ...calls()].map((call) => assert.rejects(call, /enough/)));
  await assert.rejects(together.remove("d"), { slug: "forbidden" });
  assert.equal(asked.length, 1);
});
