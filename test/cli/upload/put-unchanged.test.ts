import assert from "node:assert/strict";
import { test } from "node:test";
import { startInFolder, write } from "../support/folders.ts";

const files = { "x/large": "x".repeat(400_000), "x/small": "small" };

test("Command line: put of unchanged files renews their age, and sends no bytes", async (t) => {
  const { folder, deposito, api } = await startInFolder(t);
  write(folder, files);
  assert.equal((await deposito("rule", "set", "x/", "--after", "1d", "delete")).code, 0);
  await deposito("put", "x");
  const changes: string[] = [];
  api.server.on("request", ({ method, url }) => method === "GET" || changes.push(`${method} ${url}`));
  const { code, stdout, stderr } = await deposito("put", "x");
  assert.deepEqual([code, stdout.match(/^unchanged /gm)?.length], [0, 2], stderr);
  for (const name of Object.keys(files)) {
    const { renewedAt = 0, updatedAt } = await api.cluster.record(0, name);
    assert.ok(renewedAt > updatedAt, name);
  }
  assert.deepEqual(new Set(changes), new Set(["POST /v1/changes"]));
});

for (const command of [
  ["put", "x"],
  ["sync", "./x", "x/"],
  ["sync", "./x", "x/", "--checksum"],
])
  test(`Command line: ${command.join(" ")} --replicas records a count that the files had by default`, async (t) => {
    const { folder, deposito, api } = await startInFolder(t);
    write(folder, files);
    await deposito(...command);
    const records = () => Promise.all(Object.keys(files).map((name) => api.cluster.record(0, name)));
    const areDefault = async () => (await records()).map(({ hasDefaultCount }) => hasDefaultCount === true);
    assert.deepEqual(await areDefault(), [true, true]);
    const { code, stderr } = await deposito(...command, "--replicas", `${(await records())[0]?.replicas}`);
    assert.deepEqual([code, await areDefault()], [0, [false, false]], stderr);
  });
