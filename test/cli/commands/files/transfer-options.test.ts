import assert from "node:assert/strict";
import { statSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { contentOf, startInFolder, write } from "../../support/folders.ts";

test("Command line: transfers refuse options that they could not honour", async (t) => {
  const { folder, deposito, client } = await startInFolder(t);
  await client.put("x/a", "a");
  write(folder, { "here/a": "mine" });
  const accepted: string[] = [];
  for (const line of [
    "get x/a --keep --force",
    "get x/a --preserve --range 0-0",
    "get x/a --preserve -o -",
    "get x/ --parallel 4 -o -",
    "get . --file-version 1",
    "cat x/a x/a --file-version 1",
    "put here/a --new --if-match abc",
    "sync x/ ./here --replicas 3",
    "sync x/ ./here --max-delete 1",
    "sync ./here x/ --copy-links --skip-links",
  ])
    if ((await deposito(...line.split(" "))).code !== 2) accepted.push(line);
  assert.deepEqual([accepted, contentOf(folder)], [[], { "here/a": "mine" }]);
});

test("Command line: get honours --keep for a range, and --preserve for an unchanged local file", async (t) => {
  const { folder, deposito, client } = await startInFolder(t);
  await client.put("tool", "0123", { sourceMode: "0750" });
  write(folder, { mine: "mine", tool: "0123" });
  const kept = await deposito("get", "tool", "--range", "0-1", "-o", "mine", "--keep");
  const preserved = await deposito("get", "tool", "--preserve");
  assert.deepEqual(
    [kept.code, preserved.code, contentOf(folder), statSync(join(folder, "tool")).mode & 0o777],
    [5, 0, { mine: "mine", tool: "0123" }, 0o750],
  );
});
