import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { DepositoClient, type FileFilter } from "../../../../../client/index.ts";
import { assertProblem } from "../../../support/problem-assertions.ts";
import { startApi } from "../../../support/running-api.ts";

describe("Filters of listings and totals", async () => {
  const api = await startApi();
  const client = new DepositoClient({ endpoints: [`http://127.0.0.1:${api.port}`], ...api.client });
  await client.put("d/Café.pdf", "12345", { replicas: 2 });
  await client.put("d/a.pdf/notes", "", { replicas: 3 });
  await api.cluster.pass(1000);
  const since = new Date((await client.put("d/sub/bobcat.pdf", "123456", { replicas: 3 })).updatedAt);
  await client.put("outside.pdf", "12345");

  /** Also checks that the totals cover the same files. */
  async function found(filter: FileFilter): Promise<readonly string[]> {
    const records = await Array.fromAsync(client.list({ prefix: "d/", ...filter }));
    const { files, bytes } = await client.usage({ prefix: "d/", ...filter });
    assert.deepEqual([files, bytes], [records.length, records.reduce((sum, { size }) => sum + size, 0)]);
    return records.map(({ name }) => name.slice("d/".length));
  }

  test("a name must match as a whole, without its folders unless the pattern has a slash", async () => {
    assert.deepEqual(await found({ name: "*.PDF" }), ["Café.pdf", "sub/bobcat.pdf"]);
    assert.deepEqual(await found({ name: "cafe.pdf" }), ["Café.pdf"]);
    assert.deepEqual(await found({ name: "cat.pdf" }), []);
    assert.deepEqual(await found({ name: "*.pdf/*" }), ["a.pdf/notes"]);
    assert.deepEqual(await found({ name: "d/*" }), []);
  });

  test("both sizes are inclusive, and all conditions must hold", async () => {
    assert.deepEqual(await found({ minSize: 5, maxSize: 5 }), ["Café.pdf"]);
    assert.deepEqual(await found({ maxSize: 0 }), ["a.pdf/notes"]);
    assert.deepEqual(await found({ minSize: 5, replicas: 3 }), ["sub/bobcat.pdf"]);
  });

  test("a time splits the files in two, and a new replica count is no change", async () => {
    await client.edit("d/Café.pdf", { replicas: 1 });
    assert.deepEqual(await found({ changedSince: since }), ["sub/bobcat.pdf"]);
    assert.deepEqual(await found({ changedBefore: since }), ["Café.pdf", "a.pdf/notes"]);
    await client.remove("d/Café.pdf");
  });

  test("replicas on a node that is down do not count as present", async (t) => {
    const both = ["a.pdf/notes", "sub/bobcat.pdf"];
    assert.deepEqual(await found({ presentReplicas: 3, lacksReplicas: false, state: ["safe"] }), both);
    for (const filter of [{ presentReplicas: 2 }, { lacksReplicas: true }, { state: ["short", "lost"] }] as const) {
      assert.deepEqual(await found(filter), []);
      api.cluster.takeDown(2);
      t.after(() => api.cluster.bringUp(2));
      assert.deepEqual(await found(filter), both);
      api.cluster.bringUp(2);
    }
  });

  test("a page ends at its limit, and the next one has the other matches", async () => {
    const first = await client.page({ prefix: "d/", replicas: 3, limit: 1 });
    const second = await client.page({ prefix: "d/", replicas: 3, limit: 1, after: first.next ?? "" });
    const names = [...first.records, ...second.records].map(({ name }) => name);
    assert.deepEqual([names, second.next], [["d/a.pdf/notes", "d/sub/bobcat.pdf"], null]);
  });

  test("a condition that cannot be honoured is refused", async () => {
    for (const query of [
      "name=",
      "minSize=1K",
      "replicas=",
      "changedSince=yesterday",
      "state=",
      "state=safe,fine",
      "lacksReplicas=1",
      "minSize=1&delimiter=/",
    ])
      assertProblem(await api.http.get(`/v1/records?${query}`).set("Authorization", api.client.basic), "invalid-query");
  });
});
