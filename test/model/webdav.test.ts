/** Sequences through WebDAV that chance would rarely draw. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { type Outcomes, run } from "./run.ts";
import { startNodes } from "./server.ts";
import { describe } from "./shrink.ts";
import type { Name, Step } from "./steps.ts";

const put = (name: Name, size: number) => ({ operation: "davPut", name, size }) as const;
const move = (name: Name, to: Name) => ({ operation: "davMove", name, to }) as const;
const remove = (name: Name) => ({ operation: "davDelete", name }) as const;
const makeFolders = (["alpha/", "alpha/d/"] as const).map(
  (folder) => ({ operation: "davMakeFolder", folder }) as const,
);

/** Returns the outcomes other than `ok`, with their counts. */
async function refusalsOf(steps: readonly Step[]): Promise<Record<string, number>> {
  const outcomes: Outcomes = new Map();
  const failure = await run(startNodes, steps, { outcomes, readAllEvery: steps.length });
  if (failure !== undefined) assert.fail(describe(failure));
  return Object.fromEntries([...outcomes].filter(([outcome]) => !outcome.endsWith(": ok")));
}

test("Model: a save through WebDAV keeps the file's history, and scratch files stay out of the trash", async () => {
  const steps: readonly Step[] = [
    ...makeFolders,
    { operation: "davLock", path: "alpha/d/b", seconds: 3 },
    { ...put("alpha/d/b", 1000), tokens: true },
    put("alpha/d/._a", 2000),
    put("alpha/a", 3000),
    move("alpha/d/b", "alpha/d/c"),
    move("alpha/a", "alpha/d/b"),
    remove("alpha/d/c"),
    remove("alpha/d/._a"),
    { operation: "restore", name: "alpha/d/b", version: 1 },
    move("alpha/d/b", "alpha/d/._a"),
    remove("alpha/d/._a"),
    { operation: "purgeFile", name: "alpha/d/._a" },
  ];
  assert.deepEqual(await refusalsOf(steps), {});
});

test("Model: a lock holds back other keys until it expires, and a moved folder's bucket stays", async () => {
  const moveFolder = { operation: "davMoveFolder", from: "alpha/d/", into: "beta/d/" } as const;
  const steps: readonly Step[] = [
    { operation: "put", name: "alpha/d/b", size: 1000 },
    { operation: "put", name: "beta/d/b", size: 2000 },
    { operation: "davLock", path: "alpha/d/", seconds: 6, by: "folder" },
    { ...put("alpha/d/b", 3000), by: "several", tokens: true },
    { operation: "davUnlock", path: "alpha/d/", by: "several" },
    { operation: "davList", folder: "alpha/d/" },
    { operation: "s3Put", name: "alpha/d/b", size: 4000 },
    { ...moveFolder, replaces: true },
    moveFolder,
    { ...moveFolder, replaces: true },
    { operation: "davList", folder: "" },
    { operation: "deleteBucket", bucket: "alpha" },
  ];
  assert.deepEqual(await refusalsOf(steps), {
    "davPut: WebDAV lock": 1,
    "davUnlock: rights": 1,
    "davMoveFolder: WebDAV lock": 1,
    "davMoveFolder: name in use": 1,
  });
});

test("Model: a revert does not delete a saved file whose earlier content has been evicted", async () => {
  const steps: readonly Step[] = [
    ...makeFolders,
    put("alpha/d/b", 1000),
    put("alpha/a", 2000),
    move("alpha/d/b", "alpha/d/c"),
    move("alpha/a", "alpha/d/b"),
    remove("alpha/d/c"),
    { operation: "quota", bytes: 2500 },
    { operation: "revertFile", name: "alpha/d/b", back: 1 },
  ];
  assert.deepEqual(await refusalsOf(steps), {});
});

test("Model: a copy that brings only the time from before a move has an event", async () => {
  const steps: readonly Step[] = [
    ...makeFolders,
    put("alpha/d/b", 1000),
    move("alpha/d/b", "alpha/d/c"),
    put("alpha/d/b", 1000),
    { operation: "davCopy", name: "alpha/d/c", to: "alpha/d/b" },
  ];
  assert.deepEqual(await refusalsOf(steps), {});
});
