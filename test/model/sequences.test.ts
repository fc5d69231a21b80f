import assert from "node:assert/strict";
import { test } from "node:test";
import { examples } from "../support/long-form.ts";
import { type Outcomes, run, runSeeds } from "./run.ts";
import { startNodes } from "./server.ts";
import { type Name, operations } from "./steps.ts";

// DEPOSITO_MODEL_SEEDS=1001-2000 runs other sequences, so that processes can share a range.
const [first = 1, last = first] = (process.env["DEPOSITO_MODEL_SEEDS"] ?? `1-${examples(4, 200)}`)
  .split("-")
  .map(Number);
const readAllEvery = Number(process.env["DEPOSITO_MODEL_READ_ALL_EVERY"] ?? 20);

/** Even 200 random sequences may not renew or release a lock, or unpublish a folder of a public bucket. */
const rareSteps = [
  { operation: "put", name: "alpha/d/b", size: 1000 },
  { operation: "davLock", path: "alpha/d/b", seconds: 3 },
  { operation: "davRenew", path: "alpha/d/b", seconds: 60 },
  { operation: "davList", folder: "alpha/d/" },
  { operation: "davPut", name: "alpha/d/b", size: 2000, by: "folder" },
  { operation: "davUnlock", path: "alpha/d/b" },
  { operation: "davPut", name: "alpha/d/b", size: 2000, by: "folder" },
  { operation: "publish", folder: "alpha/" },
  { operation: "unpublish", folder: "alpha/d/" },
] as const;

test(`Model: a node agrees with the reference model on the sequences ${first} to ${last}`, async (t) => {
  const outcomes: Outcomes = new Map();
  assert.equal(await run(startNodes, rareSteps, { outcomes }), undefined);
  // The test runner ends a file that reports nothing for long.
  for (let from = first; from <= last; from += 20) {
    const seeds = { first: from, last: Math.min(last, from + 19), operations, outcomes, readAllEvery };
    await t.test(`from ${from}`, () => runSeeds(startNodes, seeds));
  }
  t.diagnostic(
    [...outcomes]
      .map(([outcome, count]) => `${outcome} ${count}`)
      .toSorted()
      .join(", "),
  );
  // Rare outcomes need many sequences.
  if (last - first + 1 < 200) return;
  const seen = [...outcomes.keys()];
  const isRefused = (operation: string) =>
    seen.some((outcome) => outcome.startsWith(`${operation}: `) && !/ok$|idle$|skipped$/.test(outcome));
  assert.deepEqual(
    operations.filter((operation) => !outcomes.has(`${operation}: ok`)),
    [],
    "never accepted",
  );
  assert.deepEqual(
    operations.filter((operation) => !isRefused(operation)),
    ["quota", "storeEncryption", "wait"],
    "never refused",
  );
  for (const reason of [
    "quota",
    "bucket quota",
    "locked",
    "bucket not empty",
    "ACLs are off",
    "public through the bucket",
    "blocked",
    "earlier expiry",
    "versioning without versions",
    "upload aborted",
    "WebDAV lock",
    "no such folder",
  ])
    assert.ok(
      seen.some((outcome) => outcome.endsWith(`: ${reason}`)),
      `never refused as: ${reason}`,
    );
});

const lastWithRemote = process.env["DEPOSITO_MODEL_SEEDS"] === undefined ? examples(2, 40) : last;

test(`Model: a node with a remote agrees with the model on the sequences ${first} to ${lastWithRemote}`, async () => {
  const outcomes: Outcomes = new Map();
  const seeds = { first, last: lastWithRemote, operations, hasRemote: true, outcomes, readAllEvery };
  await runSeeds(() => startNodes({ hasRemote: true }), seeds);
  if (lastWithRemote - first + 1 >= 40)
    assert.ok([...outcomes.keys()].some((each) => each.endsWith("too many replicas")));
});

test("Model: under a lowered quota, a stored part may be repeated but not replaced", async () => {
  for (const size of [4000, 67_000])
    for (const fields of [{}, { encryption: "sse-s3" }, { encryption: "sse-c" }] as const) {
      const outcomes: Outcomes = new Map();
      const part = { operation: "uploadPart", name: "alpha/a", size } as const;
      const steps = [
        { operation: "createBucket", bucket: "alpha" },
        { operation: "createUpload", name: "alpha/a", ...fields },
        part,
        { operation: "bucketQuota", bucket: "alpha", bytes: 3000 },
        part,
        { ...part, size: 3500 },
      ] as const;
      assert.equal(await run(startNodes, steps, { outcomes }), undefined);
      assert.deepEqual([outcomes.get("uploadPart: ok"), outcomes.get("uploadPart: bucket quota")], [2, 1]);
    }
});

test("Model: an upload takes no further part once its folder's rule no longer allows its count", async () => {
  const outcomes: Outcomes = new Map();
  const part = { operation: "uploadPart", name: "alpha/d/b", size: 4000 } as const;
  const steps = [
    { operation: "rule", folder: "alpha/", rules: { remote: "far" } },
    { operation: "createUpload", name: "alpha/d/b", replicas: 4 },
    part,
    { operation: "rule", folder: "alpha/d/", rules: { remote: "none" } },
    part,
    { ...part, size: 3500 },
  ] as const;
  assert.equal(await run(() => startNodes({ hasRemote: true }), steps, { outcomes }), undefined);
  assert.deepEqual([outcomes.get("uploadPart: ok"), outcomes.get("uploadPart: too many replicas")], [1, 2]);
});

test("Model: the same bytes again make another S3 version only if they are streamed", async () => {
  for (const size of [4000, 67_000]) {
    const put = { operation: "put", name: "alpha/a", size } as const;
    const versioning = { operation: "versioning", bucket: "alpha", status: "Enabled" } as const;
    const steps = [{ operation: "createBucket", bucket: "alpha" }, versioning, put, put] as const;
    assert.equal(await run(startNodes, steps, { outcomes: new Map() }), undefined);
  }
});

test("Model: a purge follows a file through renames, and spares the other files that had its names", async () => {
  const put = (size: number) => ({ operation: "put", name: "alpha/a", size }) as const;
  const move = (name: Name, to: Name) => ({ operation: "move", name, to }) as const;
  const purge = (name: Name) =>
    [
      { operation: "delete", name },
      { operation: "purgeFile", name },
    ] as const;
  const versioning = { operation: "versioning", bucket: "alpha", status: "Enabled" } as const;
  for (const setUp of [[], [versioning]]) {
    const outcomes: Outcomes = new Map();
    const steps = [
      { operation: "rule", folder: "alpha/", rules: { keepVersionsDays: 3 } },
      ...setUp,
      put(1000),
      put(2000),
      move("alpha/a", "alpha/d/b"),
      put(3000),
      ...purge("alpha/a"),
      move("alpha/d/b", "alpha/a"),
      put(4000),
      move("alpha/a", "alpha/d/b"),
      put(1000),
      ...purge("alpha/d/b"),
    ] as const;
    assert.equal(await run(startNodes, steps, { outcomes }), undefined);
    assert.equal(outcomes.get("purgeFile: ok"), 2);
  }
});

test("Model: a folder's purge follows the files that were moved in, and spares those that were moved out", async () => {
  const put = (name: Name, size: number) => ({ operation: "put", name, size }) as const;
  const move = (name: Name, to: Name) => ({ operation: "move", name, to }) as const;
  const versioning = { operation: "versioning", bucket: "alpha", status: "Enabled" } as const;
  for (const setUp of [[], [versioning]]) {
    const steps = [
      { operation: "rule", folder: "", rules: { keepVersionsDays: 3 } },
      ...setUp,
      ...[1000, 2000].flatMap((size) => [put("alpha/a", size), put("alpha/d/b", size)]),
      move("alpha/d/b", "beta/a"),
      move("alpha/a", "alpha/d/c"),
      { operation: "purgeFolder", folder: "alpha/d/" },
      move("beta/a", "alpha/d/c"),
      move("alpha/d/c", "alpha/a"),
      { operation: "purgeFolder", folder: "alpha/d/" },
      { operation: "purgeFolder", folder: "alpha/" },
    ] as const;
    assert.equal(await run(startNodes, steps, { outcomes: new Map() }), undefined);
  }
});

test("Model: a file that was deleted or replaced by a move does not leave with the next file of its name", async () => {
  const put = (name: Name, size: number) => ({ operation: "put", name, size }) as const;
  const move = (name: Name, to: Name) => ({ operation: "move", name, to }) as const;
  const versioning = { operation: "versioning", bucket: "alpha", status: "Enabled" } as const;
  const reuses = [
    [{ operation: "delete", name: "alpha/a" } as const, put("alpha/a", 2000)],
    [put("alpha/d/b", 2000), move("alpha/d/b", "alpha/a")],
  ];
  for (const setUp of [[], [versioning]])
    for (const reuse of reuses) {
      const steps = [
        { operation: "rule", folder: "", rules: { keepVersionsDays: 3 } },
        ...setUp,
        put("alpha/a", 1000),
        ...reuse,
        move("alpha/a", "alpha/d/c"),
        { operation: "purgeFolder", folder: "alpha/d/" },
        { operation: "purgeFile", name: "alpha/a" },
      ] as const;
      assert.equal(await run(startNodes, steps, { outcomes: new Map() }), undefined);
    }
});

test("Model: a rule's count is a floor for a key, `auto` returns to it, and the trash follows it down", async () => {
  const outcomes: Outcomes = new Map();
  const put = { operation: "put", name: "alpha/d/b", size: 1000 } as const;
  const steps = [
    { operation: "rule", folder: "alpha/", rules: { keepVersionsDays: 3, replicas: 3 } },
    { ...put, replicas: 1, by: "folder" },
    { ...put, replicas: 1 },
    { operation: "edit", name: put.name, replicas: "auto", by: "folder" },
    { ...put, size: 2000 },
    { operation: "rule", folder: "alpha/", rules: { replicas: 1 } },
    { operation: "restore", name: put.name, version: 0 },
  ] as const;
  assert.equal(await run(startNodes, steps, { outcomes }), undefined);
  assert.deepEqual([outcomes.get("put: too few replicas"), outcomes.get("edit: ok")], [1, 1]);
});

test("Model: a deleted bucket returns with its settings, unless its name was used again", async () => {
  const [put, remove] = [
    { operation: "put", name: "alpha/a", size: 1000 },
    { operation: "delete", name: "alpha/a" },
  ] as const;
  for (const between of [[], [{ ...put, size: 2000 }, remove]]) {
    const outcomes: Outcomes = new Map();
    const steps = [
      { operation: "rule", folder: "alpha/", rules: { keepVersionsDays: 3, replicas: 3, deleteAfterDays: 3 } },
      put,
      remove,
      { operation: "deleteBucket", bucket: "alpha" } as const,
      ...between,
      { operation: "restore", name: "alpha/a", version: 0 },
      { ...put, size: 3000 },
    ] as const;
    assert.equal(await run(startNodes, steps, { outcomes }), undefined);
    assert.deepEqual([outcomes.get("deleteBucket: ok"), outcomes.get("restore: ok")], [1, 1]);
  }
});
