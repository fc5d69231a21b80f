import assert from "node:assert/strict";
import { test } from "node:test";
import { orphanProblems, replicaCountProblems } from "./convergence-audit.ts";

const records = [
  { placement: [{ node: "n1", state: "present" as const }] },
  {
    placement: [
      { node: "n1", state: "present" as const },
      { node: "n2", state: "present" as const },
    ],
  },
];

test("Convergence audit: a node has orphaned blobs if its blob count differs from the records, or if it has stages", () => {
  assert.deepEqual(orphanProblems("n1", 2, records, []), []);
  assert.deepEqual(orphanProblems("n2", 1, records, []), []);
  assert.deepEqual(orphanProblems("n1", 3, records, ["1", "2"]), [
    { kind: "orphaned blobs", text: "n1 counts 3 blobs, and records place 2 there" },
    { kind: "orphaned blobs", text: "n1 has stages of no deposit: 2, such as 1" },
  ]);
  assert.equal(orphanProblems("n3", undefined, records, []).length, 1, "the node reports no count");
});

test("Convergence audit: each node must count exactly the wanted replicas as present, and no pending deletions", () => {
  const status = (present: number, doomed: number) => ({
    replicas: { wanted: 3, present, missing: 0, damaged: 0, away: 0, unplaced: 0 },
    nodes: [
      {
        id: "n1",
        membership: "voter",
        state: "up",
        condition: "up",
        files: 1,
        replicas: { present: 1, missing: 0, doomed },
      },
    ],
  });
  assert.deepEqual(replicaCountProblems("n1", status(3, 0)), []);
  const kinds = (...args: Parameters<typeof replicaCountProblems>) =>
    replicaCountProblems(...args).map(({ kind }) => kind);
  assert.deepEqual(kinds("n1", status(2, 0)), ["replicas"]);
  assert.deepEqual(kinds("n1", status(4, 0)), ["replicas"]);
  assert.deepEqual(kinds("n1", status(3, 1)), ["replicas"]);
  assert.deepEqual(kinds("n1", undefined), ["not healed"]);
});
