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

test("Tidiness: a node that counts other blobs than records place there has orphaned blobs, and so has one with stages", () => {
  assert.deepEqual(orphanProblems("n1", 2, records, []), []);
  assert.deepEqual(orphanProblems("n2", 1, records, []), []);
  assert.deepEqual(orphanProblems("n1", 3, records, ["1", "2"]), [
    { kind: "orphaned blobs", text: "n1 counts 3 blobs, and records place 2 there" },
    { kind: "orphaned blobs", text: "n1 has stages of no deposit: 2, such as 1" },
  ]);
  assert.equal(orphanProblems("n3", undefined, records, []).length, 1, "no count at all");
});

test("Tidiness: each node must count as many present replicas as are wanted, and none that is to go", () => {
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
