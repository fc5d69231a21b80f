import assert from "node:assert/strict";
import { test } from "node:test";
import { tableLines } from "../../../cli/output/table.ts";

test("Table: columns are as wide as a terminal shows them, and numbers align to the right", async () => {
  const rows = [
    ["写真", 7, "a\nb"],
    ["é", "1.5 KiB", ""],
  ];
  assert.deepEqual(await tableLines(["name", "size", "note"], rows), [
    "name     size  note",
    "写真        7  a\\u000ab",
    "é     1.5 KiB",
  ]);
});

test("Table: it has a line for each of the most users that a client can have", async () => {
  const rows = Array.from({ length: 100_000 }, (_, at) => [at]);
  assert.equal((await tableLines(["n"], rows)).at(-1), "99999");
});
