import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../../client/index.ts";
import { HttpClient } from "../../api/s3/support/http-client.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";

async function setUp() {
  const cluster = await InProcessCluster.start({ nodes: 1 });
  const endpoints = [`http://127.0.0.1:${(await HttpClient.open(cluster, 0)).port}`];
  const client = new DepositoClient({ endpoints, clientId: cluster.client, secret: cluster.secret });
  await client.rules.set({ folder: "", keepVersionsDays: 7 });
  return { client, endpoints };
}

/** The history as lines such as `a=text` for a version, which is read, and `a>b` for a move. */
async function historyOf(client: DepositoClient, name: string): Promise<readonly string[]> {
  return await Array.fromAsync(client.versions.entries(name, { followMoves: true }), async (entry) => {
    if ("type" in entry) return `${entry.name}>${entry.to ?? entry.type}`;
    return `${entry.name}=${await (await client.get(entry.name, { version: entry.version })).text()}`;
  });
}

test("History: it follows a file through its moves, and omits what its old names held afterwards", async () => {
  const { client } = await setUp();
  await client.put("c", "replaced");
  for (const text of ["1", "2"]) await client.put("a", text);
  await client.move("a", "b");
  await client.move("b", "c");
  await client.edit("c", { description: "edited" });
  await client.put("c", "3");
  for (const name of ["a", "b"]) await client.put(name, "another file");
  assert.deepEqual(await historyOf(client, "c"), ["c=3", "c=2", "b>c", "a>b", "a=1", "c=replaced"]);
  const plain = await Array.fromAsync(client.versions.entries("c"));
  assert.deepEqual([plain.length, plain.some((entry) => "movedFrom" in entry)], [3, false]);
});

test("History: a file that returns to a name lists each entry once, and none of a file that left that name", async () => {
  const { client } = await setUp();
  for (const text of ["other 1", "other 2"]) await client.put("a", text);
  await client.move("a", "other");
  for (const text of ["1", "2"]) await client.put("a", text);
  await client.move("a", "b");
  await client.move("b", "a");
  await client.move("a", "b");
  assert.deepEqual(await historyOf(client, "b"), ["b=2", "a>b", "b>a", "a>b", "a=1"]);
});

test("History: a version from before a move is restored under the new name, and the link outlasts a restore", async () => {
  const { client } = await setUp();
  const first = await client.put("a", "1");
  await client.put("a", "2");
  const moved = await client.move("a", "b");
  await assert.rejects(client.versions.revert("b", first.version), { slug: "file-not-found" });
  await client.versions.revert("b", first.version, { from: "a" });
  await client.versions.revert("b", moved.version);
  assert.deepEqual(await historyOf(client, "b"), ["b=2", "b=1", "b>b", "a>b", "a=1"]);
});

test("History: it follows the move of an S3 version, which is a copy", async () => {
  const { client } = await setUp();
  await client.rules.set({ folder: "v/", lock: {} });
  for (const text of ["1", "2"]) await client.put("v/a", text);
  await client.move("v/a", "v/b");
  assert.deepEqual(await historyOf(client, "v/b"), ["v/b=2", "v/a=2", "v/a=1"]);
});

test("History: a restricted key neither sees nor restores what a file was outside its folders", async () => {
  const { client, endpoints } = await setUp();
  const first = await client.put("secret/a", "1");
  await client.put("secret/a", "2");
  await client.move("secret/a", "open/a");
  await client.move("open/a", "open/b");
  await client.put("secret/c", "3");
  await client.move("secret/c", "open/b");
  const { keyId, secret } = await client.addKey({ can: "write", folders: ["open/"] });
  const restricted = new DepositoClient({ endpoints, clientId: keyId, secret });
  assert.deepEqual(await historyOf(restricted, "open/b"), ["open/b=3", "open/b=2", "open/a>open/b"]);
  const entries = await Array.fromAsync(restricted.versions.entries("open/b", { followMoves: true }));
  assert.doesNotMatch(JSON.stringify(entries), /secret/);
  await assert.rejects(restricted.versions.revert("open/b", first.version, { from: "secret/a" }), {
    slug: "file-not-found",
  });
});

for (const isVersioned of [false, true])
  test(`Purge: it takes the versions that the history shows, and none of a file that left the name${isVersioned ? ", in a bucket with S3 versions" : ""}`, async () => {
    const { client } = await setUp();
    if (isVersioned) await client.rules.set({ folder: "v/", lock: {} });
    const kept = () => Array.fromAsync(client.versions.list({ prefix: "v/" }), ({ name, size }) => `${name} ${size}`);
    for (const text of ["1", "22"]) await client.put("v/a", text);
    await client.move("v/a", "v/b");
    const ofMoved = await kept();
    await client.put("v/a", "333");
    await client.remove("v/a");
    const shown = (await historyOf(client, "v/a")).filter((line) => line.includes("="));
    assert.deepEqual(shown, ["v/a=333"]);
    await client.versions.remove("v/a");
    await assert.rejects(client.versions.remove("v/a"), { slug: "file-not-found" });
    assert.deepEqual(await kept(), ofMoved);
    await client.put("v/a", "4444");
    await client.remove("v/a");
    await client.remove("v/b");
    await client.versions.remove("v/b");
    assert.deepEqual(await kept(), ["v/a 4"]);
  });

test("Purge: it does not follow a move that is newer than its bound", async () => {
  const { client } = await setUp();
  for (const text of ["1", "2"]) await client.put("other", text);
  const { version: upTo } = await client.put("a", "seen");
  await client.remove("a");
  await client.move("other", "a");
  await client.versions.remove("a", { upTo });
  assert.deepEqual(await Array.fromAsync(client.versions.list(), ({ name }) => name), ["other"]);
});

for (const isVersioned of [false, true])
  for (const way of ["is deleted before an upload", "is deleted before a move", "is replaced by a move"])
    test(`Trash: a file that ${way} stays with its name when the next file leaves${isVersioned ? ", with S3 versions" : ""}`, async () => {
      const { client } = await setUp();
      if (isVersioned) await client.rules.set({ folder: "v/", lock: {} });
      const contentsOf = async (name: string) =>
        (await historyOf(client, name)).flatMap((line) => line.split("=").slice(1));
      for (const text of ["old draft", "old"]) await client.put("v/a", text);
      if (way.includes("deleted")) await client.remove("v/a");
      const first = way.includes("move") ? "v/first" : "v/a";
      for (const text of ["1", "2"]) await client.put(first, text);
      if (first !== "v/a") await client.move(first, "v/a");
      await client.move("v/a", "v/b");

      assert.deepEqual([...new Set(await contentsOf("v/b"))], ["2", "1"]);
      assert.deepEqual(await contentsOf("v/a"), ["old", "old draft"]);
      const trash = await Array.fromAsync(client.versions.list({ deleted: true }), ({ name, size }) => [name, size]);
      assert.deepEqual(trash, [["v/a", "old".length]]);
      await client.versions.remove("v/b");
      assert.deepEqual(await Array.fromAsync(client.versions.list(), ({ size }) => size), [3, 9]);
    });
