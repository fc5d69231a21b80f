import assert from "node:assert/strict";
import { test } from "node:test";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { actions } from "./accounts.ts";
import { assertPasses, Coverage } from "./run.ts";
import type { AnyStep } from "./steps.ts";

useCheapKeyDerivation();

const [name, sibling, outside] = ["apricots/drawers/bassoon", "apricots/drawers/caravan", "apricots/drawing"] as const;
const folder = "apricots/drawers/";
const addAnn = { account: "addUser", user: "ann", rights: [{ prefix: "", actions }] } as const;
const share: readonly AnyStep[] = ["viewLink", "uploadLink"].map((operation) => ({
  operation,
  by: "ann",
  name,
  folder,
}));

/** Ann shares the folder in both ways before the steps. */
async function assertAfter(steps: readonly AnyStep[], ...expected: readonly string[]): Promise<void> {
  const coverage = new Coverage();
  const files = [name, outside].map((each) => ({ operation: "put", name: each }));
  await assertPasses("the steps", [...files, addAnn, ...share, ...steps], coverage);
  for (const outcome of [`${name} read`, "uploads", ...expected])
    assert.ok(coverage.outcomes.has(`a folder link: ${outcome}`), outcome);
}

test("Access: a folder link shows a new file, but none that is moved out or whose bucket is renamed", () =>
  assertAfter(
    [
      { operation: "put", name: sibling },
      { operation: "move", name, to: outside },
      { rename: sibling, to: "bilberry/flannel" },
    ],
    `${sibling} read`,
    `${name} refused`,
  ));

test("Access: a folder link has no more than its maker after narrowing, and after a Deny of a policy or a bucket", async () => {
  const denied = [{ prefix: folder, actions: ["list", "get", "put"], isDenied: true }] as const;
  const changes: readonly (readonly AnyStep[])[] = [
    [{ account: "setRights", user: "ann", rights: [{ prefix: "bilberry/", actions }] }],
    [
      { account: "setPolicy", policy: "first", rights: denied },
      { account: "attach", user: "ann", policy: "first" },
    ],
    [{ account: "setBucketPolicy", user: "ann", rights: denied }],
  ];
  for (const steps of changes) await assertAfter(steps, `${name} refused`, "cannot upload");
});

test("Access: a folder link pauses with its maker, and ends on request, at its expiry, and with a removed maker", async () => {
  const ends: readonly (readonly AnyStep[])[] = [
    [
      { account: "disable", user: "ann" },
      { account: "enable", user: "ann" },
    ],
    [{ account: "endLinks", user: "ann" }],
    [{ transfer: name, during: "expiry" }],
    [{ account: "removeUser", user: "ann" }, addAnn],
  ];
  for (const steps of ends) await assertAfter(steps, "ended");
});
