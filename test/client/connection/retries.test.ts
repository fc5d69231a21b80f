import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { DepositoClient, type Retry } from "../../../client/index.ts";

// Which requests are retried, on which node and when. Scripted responses stand in for the nodes.

type Script = (endpoint: string) => Response | Error;

/** Returns a client of two nodes that respond according to `script`, and records its requests, keys and retries. */
function scripted(script: Script) {
  const hosts: string[] = [];
  const retries: Retry[] = [];
  const keys = new Set<string | null>();
  const fetch = async (input: string | URL | Request, init?: RequestInit) => {
    const request = new Request(input, init);
    const { host } = new URL(request.url);
    hosts.push(host);
    keys.add(request.headers.get("idempotency-key"));
    const response = script(host);
    if (response instanceof Error) throw new TypeError("fetch failed", { cause: response });
    return response;
  };
  const retry = { onRetry: (retry: Retry) => retries.push(retry), timeoutMs: 5000 };
  const endpoints = ["http://one", "http://two"];
  const client = new DepositoClient({ endpoints, clientId: "id", secret: "secret", fetch, retry });
  return { client, hosts, keys, retries };
}

const account = () => Response.json({ clientId: "id", files: 1 });
const broken = () => Object.assign(new Error("read ECONNRESET"), { code: "ECONNRESET" });
const refused = () => Object.assign(new Error("connect ECONNREFUSED"), { code: "ECONNREFUSED" });

function problem(status: number, slug: string, headers: Record<string, string> = {}): Response {
  const body = JSON.stringify({ type: `/problems/${slug}`, title: slug, status, detail: "", instance: "" });
  return new Response(body, { status, headers: { "content-type": "application/problem+json", ...headers } });
}

test("Library: the client fails over to the next node and stays with it", async () => {
  const { client, hosts } = scripted((host) => (host === "one" ? problem(500, "internal-error") : account()));
  await client.account();
  await client.account();
  assert.deepEqual(hosts, ["one", "two", "two"]);
});

test("Library: a rate-limited client waits as long as Retry-After says", async () => {
  let responses = 0;
  const { client, hosts, retries } = scripted(() =>
    responses++ === 0 ? problem(429, "too-many-requests", { "retry-after": "1" }) : account(),
  );
  await client.account();
  assert.deepEqual([hosts.length, retries[0]?.pauseMs], [2, 1000]);
});

test("Library: a Retry-After beyond the retry timeout fails immediately", async () => {
  const { client, hosts } = scripted(() => problem(429, "too-many-requests", { "retry-after": "60" }));
  await assert.rejects(client.account(), { slug: "too-many-requests", retryAfterSeconds: 60 });
  assert.equal(hosts.length, 1);
});

test("Library: a secret rotation whose response is lost is retried with the same key, so only one secret is created", async () => {
  let responses = 0;
  const { client, hosts, keys } = scripted(() =>
    responses++ === 0 ? broken() : Response.json({ clientId: "id", secret: "new" }),
  );
  assert.equal((await client.rotateSecret()).secret, "new");
  assert.equal(hosts.length, 2);
  assert.equal(keys.size, 1);
  assert.match([...keys][0] ?? "", /^"[0-9a-f-]{36}"$/);
});

test("Library: a response that does not come from a node is reported as unexpected", async () => {
  const { client } = scripted(() => new Response("<h1>Welcome</h1>", { headers: { "content-type": "text/html" } }));
  await assert.rejects(client.account(), { slug: "unexpected-answer", status: 200, endpoint: "http://two" });
});

test("Library: an abort interrupts the backoff", async () => {
  const { client, retries } = scripted(refused);
  const stop = new AbortController();
  const reason = new Error("enough");
  const waiting = client.account({ signal: stop.signal });
  while (!retries.some(({ pauseMs }) => pauseMs > 0)) await new Promise(setImmediate);
  stop.abort(reason);
  await assert.rejects(waiting, reason);
});

test("Library: the browser bundle imports no Node module and only one package", () => {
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

test("Library: a change keeps its idempotency key if the host becomes unreachable after connecting", async () => {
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

test("Library: files that succeeded in a batch keep their result when the retry for the others fails", async () => {
  const later = { type: "/problems/no-quorum", status: 503, title: "", detail: "" };
  const results = [
    { name: "a", outcome: "removed" },
    { name: "b", outcome: "refused", problem: later },
  ];
  const { client } = scripted((host) =>
    host === "one" ? Response.json({ results }) : problem(401, "unauthenticated"),
  );
  const outcomes = await Array.fromAsync(client.removeMany([{ name: "a" }, { name: "b" }]));
  assert.deepEqual(
    outcomes.map((each) => "error" in each),
    [false, true],
  );
});

test("Library: files deposited by digest keep their result when the upload of the others is refused", async () => {
  const unknown = { type: "/problems/file-not-found", status: 404, title: "", detail: "" };
  const results = [
    { name: "a", outcome: "created", sha256: "" },
    { name: "b", outcome: "refused", problem: unknown },
  ];
  const responses = [Response.json({ results })];
  const { client } = scripted(() => responses.shift() ?? problem(401, "unauthenticated"));
  const outcomes = await Array.fromAsync(client.putMany(["a", "b"].map((name) => ({ name, source: name }))));
  assert.deepEqual(
    outcomes.map((each) => "error" in each),
    [false, true],
  );
});

test("Library: a queued batch call is aborted by its own signal, and is not sent", async () => {
  const { client, hosts } = scripted(() => problem(403, "forbidden"));
  const batch = client.batch();
  const stop = new AbortController();
  const { signal } = stop;
  const calls = () => [
    batch.put("a", "text", { signal }),
    batch.edit("b", { replicas: 1 }, { signal }),
    batch.remove("c", { signal }),
  ];
  const waiting = calls();
  stop.abort(new Error("enough"));
  await Promise.all([...waiting, ...calls()].map((call) => assert.rejects(call, /enough/)));
  await assert.rejects(batch.remove("d"), { slug: "forbidden" });
  assert.equal(hosts.length, 1);
});
