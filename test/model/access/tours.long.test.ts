import assert from "node:assert/strict";
import { test } from "node:test";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { isLongForm } from "../../support/long-form.ts";
import { type Action, actions, effects, type Rights } from "./accounts.ts";
import { expressible } from "./admin-operations.ts";
import { operations } from "./operations.ts";
import { assertPasses, Coverage } from "./run.ts";
import { type AnyStep, type Step, type Tour, tour } from "./steps.ts";

useCheapKeyDerivation();

/** `put` includes `add`. */
const allBut = (missing: Action) =>
  actions.filter((action) => action !== missing && !(missing === "add" && action === "put"));
const undoHistory = { name: "bilberry/emerald", to: "bilberry/flannel" } as const;

test("Access: a user with every action can use every operation that is not the owner's", async () => {
  const coverage = new Coverage();
  const emptyBucket = [
    "createBucket",
    "deleteBucket",
    "makeBucket",
    "removeBucket",
    "davMakeBucket",
    "davDeleteFolder",
    "createPublicBucket",
    "suspendVersioning",
  ];
  const steps: readonly Step[] = [
    ...tour([{ prefix: "", actions }]),
    ...emptyBucket.map((operation) => ({ operation, by: "ann", name: "cherries/giraffe" }) as const),
  ];
  await assertPasses("the tour", steps, coverage);
  // No bucket has that setting, and no right on a folder reaches the uploads of other keys.
  const impossible = ["get replication", "cleanUpUploads"];
  const expected = [...operations].filter(([name, { isForOwner }]) => !isForOwner && !impossible.includes(name));
  assert.deepEqual(
    expected.map(([name]) => name).filter((name) => !coverage.outcomes.has(`${name}: accepted`)),
    [],
    "never accepted, so their checks prove little",
  );
});

for (const action of actions) {
  test(`Access: the action ${action} alone allows what it names and no more`, () =>
    assertPasses(action, tour([{ prefix: "apricots/", actions: [action] }], { replaces: action === "put" })));

  test(`Access: no other actions make up for ${action}, even if the user has it elsewhere`, async () => {
    const elsewhere = { prefix: "cherries/", actions } as const;
    const replaces = action === "put" || action === "delete";
    await assertPasses(action, tour([{ prefix: "", actions: allBut(action) }, elsewhere], { replaces }));
    if (isLongForm)
      await assertPasses(
        action,
        tour([{ prefix: "", actions: allBut(action) }, elsewhere], { ...undoHistory, replaces: !replaces }),
      );
  });
}

for (const missing of ["get", "delete"] as const)
  test(`Access: every action at the target does not make up for ${missing} at the source`, () =>
    assertPasses(
      missing,
      tour(
        [
          { prefix: "bilberry/", actions: allBut(missing) },
          { prefix: "apricots/", actions },
        ],
        { name: undoHistory.name },
      ),
    ));

test("Access: every action at the source gives nothing at the target", () =>
  assertPasses("the tour", tour([{ prefix: "apricots/drawers/bassoon", actions }], { replaces: true })));

test("Access: a policy for a part of a bucket shows nothing of the folder beside it", async () => {
  const beside = { name: "apricots/drawers/bassoon", folder: "apricots/drawers/" } as const;
  const first: readonly Step[] = [
    { operation: "setRule", ...beside },
    { operation: "publish", ...beside },
    { account: "setPolicy", policy: "first", rights: expressible([{ prefix: "apricots/anchovy", actions }]) },
    { account: "attach", user: "ann", policy: "first" },
  ];
  await assertPasses("the tour", tour([], { name: "apricots/anchovy", to: "bilberry/flannel", first }));
});

for (const given of [allBut("configure"), actions])
  test(`Access: a denied subfolder stays hidden from a user who may ${given.includes("configure") ? "configure" : "write to"} its bucket`, () => {
    const denied = { name: "apricots/drawers/bassoon", folder: "apricots/drawers/" } as const;
    const first: readonly Step[] = [
      { operation: "setRule", ...denied },
      { operation: "publish", ...denied },
      {
        account: "setPolicy",
        policy: "first",
        rights: expressible([{ prefix: denied.folder, actions, isDenied: true }]),
      },
      { account: "attach", user: "ann", policy: "first" },
    ];
    const where = { name: "apricots/anchovy", to: "bilberry/flannel", first } as const;
    const inside = ["setRule", "publish", "unpublish"].map(
      (operation) => ({ operation, by: "ann", ...denied }) as const,
    );
    return assertPasses("the tour", [...tour([{ prefix: "apricots/", actions: given }], where), ...inside]);
  });

test("Access: a person gets only what both the own token and the newest give, through any route", () => {
  const signIns: readonly AnyStep[] = [
    { account: "setPolicy", policy: "first", rights: expressible([{ prefix: "apricots/", actions, group: "staff" }]) },
    { account: "setPolicy", policy: "second", rights: [{ prefix: "", actions: ["list", "get", "put"] }] },
    { signOn: "elsewhere", policies: ["second"] },
    { signOn: "session", policies: ["first"], groups: ["staff"], age: 5 },
    { signOn: "temporary key", policies: ["first"], groups: ["staff"], age: 5 },
  ];
  const steps = tour([]).map((step): Step => ("by" in step ? { ...step, by: "cleo" } : step));
  return assertPasses("the tour", [...signIns, ...steps]);
});

for (const effect of effects)
  test(`Access: no operation has the effect ${effect} where a policy denies it`, () => {
    const prefix = effect === "createBucket" ? "cherries/" : "bilberry/";
    const first: readonly Step[] = [
      { account: "setPolicy", policy: "first", rights: [{ prefix, actions: [], isDenied: true, effect }] },
      { account: "attach", user: "ann", policy: "first" },
    ];
    const to = effect === "createBucket" || effect === "destroy" ? "cherries/giraffe" : undoHistory.to;
    return assertPasses(effect, tour([{ prefix: "", actions }], { name: undoHistory.name, to, first }));
  });

const denials: readonly (readonly [what: string, denied: Rights[number], where: Tour])[] = [
  ["everything in a folder", { prefix: "apricots/drawers/", actions }, { to: "bilberry/flannel" }],
  ["reading a file", { prefix: "apricots/drawers/bassoon", actions: ["get"] }, {}],
  [
    "changes in a folder",
    { prefix: "apricots/drawers/", actions: ["put", "delete"] },
    { name: "apricots/anchovy", replaces: true },
  ],
];

for (const [at, [what, denied, where]] of denials.entries()) {
  const given = [{ prefix: "", actions: ["list", "get", "put", "delete", "lock"] }] as const;
  const rights = expressible([{ ...denied, isDenied: true }]);
  const places = {
    "a user's policy": [
      { account: "setPolicy", policy: "first", rights },
      { account: "attach", user: "ann", policy: "first" },
    ],
    "a bucket policy": [{ account: "setBucketPolicy", user: "ann", rights }],
  } as const;
  // Both places have the same evaluator, so the short form tries the second only once.
  for (const [place, steps] of Object.entries(places).slice(0, isLongForm || at === 0 ? 2 : 1))
    test(`Access: a Deny of ${what} in ${place} holds in every operation and in events`, async () => {
      const coverage = new Coverage();
      // Setting the rights opens a new event stream.
      const first = [...steps, { account: "setRights", user: "ann", rights: given } as const];
      const edits = (["apricots/drawers/bassoon", "apricots/drawing"] as const).map(
        (name) => ({ operation: "setReplicas", name }) as const,
      );
      await assertPasses(what, tour(given, { ...where, first: [...first, ...edits] }), coverage);
      for (const outcome of ["events: received", "search: accepted"])
        assert.ok(coverage.outcomes.has(outcome), outcome);
    });
}
