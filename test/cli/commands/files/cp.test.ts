import assert from "node:assert/strict";
import { test } from "node:test";
import { HttpClient } from "../../../api/s3/support/http-client.ts";
import { startCliUser } from "../../support/cli-user.ts";

test("Command line: cp copies files and folders within the cluster, with their metadata", async () => {
  const { client, run } = await startCliUser();
  const metadata = { contentType: "text/x-cat", description: "the cat", sourceModifiedAt: "2020-02-03T04:05:06.789Z" };
  await client.put("photos/cat", "miaow", { ...metadata, replicas: 1 });
  await client.put("photos/deep/dog", "woof");
  assert.match((await run(["cp", "photos/cat", "album/"])).stdout, /^copied {2}photos\/cat → album\/cat\n$/);
  const copy = await client.stat("album/cat");
  assert.deepEqual({ ...copy, ...metadata, replicas: 1 }, copy);
  assert.equal((await run(["cp", "photos/", "again/", "--replicas", "2"])).code, 0);
  const names = (await Array.fromAsync(client.list())).map(({ name }) => name);
  assert.deepEqual(names, ["again/cat", "again/deep/dog", "album/cat", "photos/cat", "photos/deep/dog"]);
  assert.equal(await (await client.get("again/deep/dog")).text(), "woof");
  assert.equal((await client.stat("again/cat")).replicas, 2);

  assert.match((await run(["cp", "photos/", "again/", "--replicas", "2"])).stdout, /^unchanged[^]*\nunchanged/);
  assert.equal((await run(["cp", "--new", "photos/deep/dog", "album/cat"])).code, 5);
  assert.equal((await run(["cp", "nothing", "album/cat"])).code, 3);
  assert.equal((await run(["cp", "photos/", "photos/deep/"])).code, 2);
  assert.match((await run(["cp", "again/deep/dog", "album/cat"])).stdout, /^copied .*\nreplaced {2}album\/cat\n$/);
});

test("Library: a copy honours the preconditions of both source and destination", async () => {
  const { client } = await startCliUser();
  const first = await client.put("a", "first");
  const other = await client.put("b", "other");
  const isRefused = { slug: "precondition-failed" };
  await assert.rejects(client.copy("a", "b", { ifMatch: other.etag }), isRefused);
  await assert.rejects(client.copy("a", "b", { replaces: first.etag }), isRefused);
  await assert.rejects(client.copy("a", "b", { overwrite: false }), isRefused);
  await assert.rejects(client.copy("missing", "b"), { slug: "file-not-found" });
  assert.equal((await client.copy("a", "b", { ifMatch: first.etag, replaces: other.etag })).outcome, "replaced");
  assert.equal(await (await client.get("b")).text(), "first");
});

test("HTTP: a retried copy returns the stored response even if the source is gone, and a key's limits apply to both files", async () => {
  const { api, client } = await startCliUser();
  const httpClient = await HttpClient.open(api.cluster, 0);
  await client.put("a", "first");
  await client.put("private/a", "private");
  const copy = (from: string, to: string, as?: { clientId: string; secret: string }) =>
    httpClient.request("POST", `/v1/copies/${to}`, {
      ...(as && { as }),
      headers: { "content-type": "application/json", "idempotency-key": `to ${to}` },
      body: JSON.stringify({ from }),
    });
  const made = await copy("a", "b");
  assert.equal(made.status, 200, made.text);
  await client.remove("a");
  await client.put("b", "later");
  const again = await copy("a", "b");
  assert.deepEqual([again.status, JSON.parse(again.text).sha256], [200, JSON.parse(made.text).sha256]);
  assert.equal(await (await client.get("b")).text(), "later");

  const since = { "content-type": "application/json", "if-unmodified-since": "Sat, 01 Jan 2000 00:00:00 GMT" };
  const tooNew = await httpClient.request("POST", "/v1/copies/b", { headers: since, body: '{"from":"private/a"}' });
  assert.deepEqual([tooNew.status, await (await client.get("b")).text()], [412, "later"]);

  const keyFor = async (can: "read" | "write", folder: string) => {
    const { keyId: clientId, secret } = await client.addKey({ can, folder });
    return { clientId, secret };
  };
  const [reader, ofFolder] = [await keyFor("read", "/"), await keyFor("write", "open/")];
  assert.equal((await copy("b", "c", reader)).status, 403);
  assert.equal((await copy("private/a", "open/a", ofFolder)).status, 404);
  assert.equal((await copy("b", "private/b", ofFolder)).status, 404);
});

test("Command line: the error of cp --new names the existing file and the option", async () => {
  const { client, run } = await startCliUser();
  for (const name of ["p/top", "p/.env", "q/top"]) await client.put(name, name);
  for (const [from, to, existing] of [
    ["p/top", "p/.env", "p/.env"],
    ["p/", "q/", "q/top"],
  ] as const) {
    const { code, stderr } = await run(["cp", from, to, "--new"]);
    assert.equal(code, 5);
    assert.ok(stderr.includes(`${existing} already exists, and --new does not replace it`), stderr);
  }
  const { stdout, stderr } = await run(["cp", "p/top", "p/.env", "--new", "--json"]);
  assert.match(stdout + stderr, /"precondition-failed"/);
});
