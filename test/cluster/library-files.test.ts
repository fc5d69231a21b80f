import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient, DepositoProblem, type FileRecordJson } from "../../client/index.ts";
import { startCluster } from "../support/cluster.ts";

test("Library: file operations on a healthy cluster", async (t) => {
  const cluster = await startCluster(t);
  const endpoints = cluster.members.map(({ api }) => api);
  const registered = await DepositoClient.register({ endpoints, label: "library" });
  const client = new DepositoClient({ endpoints, ...registered });

  await t.test("a deposited file is read back with its metadata", async () => {
    const record = await client.put("notes/olá.txt", "good morning", { replicas: 3, contentType: "text/plain" });
    assert.equal(record.outcome, "created");
    const file = await client.get("notes/olá.txt");
    assert.equal(await file.text(), "good morning");
    assert.deepEqual(
      [file.size, file.sha256, file.etag, file.contentType, file.version, file.replicas],
      [12, record.sha256, record.etag, "text/plain", record.version, 3],
    );
  });

  await t.test("every kind of source arrives bit for bit", async () => {
    const bytes = Uint8Array.from({ length: 1_000_000 }, (_, index) => index ** 2 % 251);
    const halves = async function* () {
      yield bytes.subarray(0, 400_000);
      yield bytes.subarray(400_000);
    };
    const sources = {
      bytes,
      blob: new Blob([bytes]),
      stream: new Blob([bytes]).stream(),
      iterable: halves(),
      opened: halves,
    };
    for (const [kind, source] of Object.entries(sources)) {
      const seen: number[] = [];
      const { size } = await client.put(kind, source, { onProgress: ({ bytes }) => seen.push(bytes) });
      assert.deepEqual([size, seen.at(-1)], [bytes.length, bytes.length], kind);
      assert.deepEqual(await (await client.get(kind)).bytes(), bytes, kind);
    }
  });

  await t.test("get supports ranges and ifNoneMatch", async () => {
    const { etag } = await client.put("part", "0123456789");
    const part = await client.get("part", { range: { start: 2, end: 5 } });
    assert.deepEqual([await part.text(), part.range, part.size], ["234", { start: 2, end: 5 }, 10]);
    assert.equal(await (await client.get("part", { range: { start: 8 } })).text(), "89");
    assert.equal(await client.get("part", { ifNoneMatch: etag }), undefined);
    await assert.rejects(client.get("part", { range: { start: 5, end: 5 } }), RangeError);
  });

  await t.test("a record is read, edited with ifMatch, and removed", async () => {
    await client.put("edited", "x", { replicas: 1 });
    const plan = await client.planEdit("edited", { replicas: 3 });
    assert.equal(plan.copyTo.length, 2);
    const seen = await client.stat("edited");
    const ifMatch = `"v${seen.version}"`;
    const raised = await client.edit("edited", { replicas: 3 }, { ifMatch, waitSeconds: 30 });
    assert.equal(raised.placement.filter(({ state }) => state === "present").length, 3);
    await assert.rejects(client.edit("edited", { replicas: 2 }, { ifMatch }), { slug: "precondition-failed" });
    await client.remove("edited");
    await assert.rejects(client.stat("edited"), { slug: "file-not-found", status: 404 });
  });

  await t.test("records are listed in name order, and a delimiter groups them into folders", async () => {
    const names = ["l/a", "l/b/1", "l/b/2", "l/c", "l/\u{ff5e}", "l/\u{1f600}"];
    for (const name of names) await client.put(name, name);
    const listed: FileRecordJson[] = [];
    for await (const record of client.list({ prefix: "l/" })) listed.push(record);
    assert.deepEqual(
      listed.map(({ name }) => name),
      names,
    );
    const entries: string[] = [];
    for await (const entry of client.list({ prefix: "l/", delimiter: "/" }))
      entries.push("prefix" in entry ? entry.prefix : entry.name);
    assert.deepEqual(entries, ["l/a", "l/b/", "l/c", "l/\u{ff5e}", "l/\u{1f600}"]);
    assert.equal((await client.page({ prefix: "l/", limit: 2 })).next, "l/b/1");
  });

  await t.test(
    "a name that URL normalization would change is refused, and nothing is deposited under another name",
    async () => {
      for (const name of ["a/../b", "./a", "", "\ud800"])
        await assert.rejects(
          async () => await client.put(name, "x"),
          (error) => error instanceof DepositoProblem && error.slug === "invalid-name" && error.status === 400,
        );
      await assert.rejects(client.stat("b"), { slug: "file-not-found" });
    },
  );

  await t.test("a client reads its account and rotates its secret", async () => {
    const { clientId, label } = await client.account();
    assert.deepEqual([clientId, label], [registered.clientId, "library"]);
    const renewed = await client.rotateSecret();
    await assert.rejects(client.account(), { slug: "unauthenticated", status: 401 });
    assert.equal((await new DepositoClient({ endpoints, ...renewed }).cluster()).nodes.length, 3);
  });
});
