import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../../node/base/ids.ts";
import { stallCause } from "../../../node/consensus/requests/stall-cause.ts";

/** One voter for each of `machines`, named n1, n2 and so on. */
function causeOf(machines: readonly string[], down: readonly string[] = []): string {
  const members = machines.map((machine, at) => ({
    id: `n${at + 1}` as NodeId,
    machine,
    peer: { host: "h", port: 1 },
  }));
  const configuration = { voters: members.map(({ id }) => id), outgoing: [], learners: [], learnersNext: [] };
  return stallCause({ members, configuration, blankNodes: [], isUp: (node) => !down.includes(node) });
}

test("Stall cause: a lone node or machine is told of its load or its disks, and never of voters", () => {
  const causes = [causeOf(["a"]), causeOf(["a", "a", "a"], ["n3"]), causeOf(["a", "a", "a"], ["n2", "n3"])];
  assert.deepEqual(
    causes.map((cause) => cause.split(";")[0]),
    [
      "this machine's disk or processor is too busy",
      "this machine's disk or processor is too busy",
      "n2, n3 do not respond on this machine",
    ],
  );
  assert.doesNotMatch(causes.join(), /voter|majority/);
});

test("Stall cause: several machines are said to lack a majority only if they do, and the silent voters are named", () => {
  assert.match(causeOf(["a", "b", "c"], ["n3"]), /^enough nodes are up, /);
  assert.match(causeOf(["a", "b", "c"], ["n2", "n3"]), /^n2, n3 do not respond, so the voters lack a majority; /);
});
