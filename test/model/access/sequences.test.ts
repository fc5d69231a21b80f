import assert from "node:assert/strict";
import { test } from "node:test";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { actions } from "./accounts.ts";
import { httpOperations } from "./http-operations.ts";
import { operations } from "./operations.ts";
import { routesForKeys } from "./routes.ts";
import { assertPasses, Coverage, stepsOfSeed } from "./run.ts";
import { type Step, tour } from "./steps.ts";

useCheapKeyDerivation();

test("Access: a user with every action in one bucket gets nothing from another, through any route", async () => {
  const coverage = new Coverage();
  const steps = tour([{ prefix: "cherries/", actions }]);
  await assertPasses("the tour", steps, coverage);
  const routes = await routesForKeys();
  for (const known of ["GET /v1/archive", "s3 PUT /{bucket}?policy", "admin PUT add-user"])
    assert.ok(routes.includes(known), known);
  assert.deepEqual(
    routes.filter((route) => !coverage.routes.has(route)),
    [],
    "no step calls these routes: add them to the operations",
  );
});

test("Access: a narrowed temporary key and the key of a link get nothing more of their user's rights", async () => {
  const name = "apricots/drawers/bassoon";
  const first: readonly Step[] = [
    { account: "assumeRole", user: "ann", rights: [{ prefix: "apricots/drawers/", actions: ["list", "put"] }] },
    { operation: "link", by: "ann", name },
  ];
  for (const via of ["temporary key", "link"] as const) {
    const coverage = new Coverage();
    await assertPasses(via, tour([{ prefix: "", actions }], { name, first, via }), coverage);
    for (const status of [200, 403]) assert.ok(coverage.outcomes.has(`with a ${via}: ${status}`), `${via} ${status}`);
  }
});

test("Access: links, event streams, sessions, temporary keys and service accounts follow each change of their user", async () => {
  const name = "bilberry/emerald";
  const reader = [{ prefix: "bil", actions: ["list", "get"] }] as const;
  const changes: readonly Step[] = [
    { account: "setAdmin", user: "ann", admin: true },
    { account: "setAdmin", user: "ann", admin: false },
    { account: "attach", user: "ann", policy: "first" },
    { account: "setPolicy", policy: "first", rights: [{ prefix: "apricots/", actions: ["get"] }] },
    { account: "join", user: "ann" },
    { account: "setGroupPolicy", policy: "readonly" },
    { account: "disableGroup" },
    { account: "leave", user: "ann" },
    { account: "setRights", user: "ann", rights: reader },
    { account: "signOut", user: "ann" },
    { account: "assumeRole", user: "ann" },
    { account: "endLinks", user: "ann" },
    { account: "disable", user: "ann" },
    { account: "enable", user: "ann" },
    { account: "signIn", user: "ann" },
    { account: "assumeRole", user: "ann" },
    { account: "changePassword", user: "ann" },
    { account: "removeUser", user: "ann" },
  ];
  const attempts: readonly Step[] = [
    { operation: "put", name },
    { operation: "setReplicas", name },
    { operation: "link", by: "ann", name },
    { operation: "link", by: "ann-bot", name },
    { operation: "get", by: "ann", via: "session", name },
    { operation: "s3Get", by: "ann", via: "temporary key", name },
  ];
  const coverage = new Coverage();
  const steps: readonly Step[] = [
    { account: "addUser", user: "ann", rights: [] },
    { account: "setPolicy", policy: "first", rights: reader },
    { account: "addServiceAccount", user: "ann" },
    { account: "signIn", user: "ann" },
    { account: "assumeRole", user: "ann" },
    ...changes.flatMap((change) => [change, ...attempts]),
  ];
  await assertPasses("the changes", steps, coverage);
  for (const outcome of [
    "a link: valid",
    "a link: ended",
    "events: received",
    "get: accepted",
    "with a temporary key: 200",
    "with a temporary key: ended",
  ])
    assert.ok(coverage.outcomes.has(outcome), outcome);
});

test("Access: an administrator's service account and temporary key manage nothing, nor does a demoted user", () => {
  const name = "apricots/drawing";
  const tries = [...operations].flatMap(([operation, { isForOwner }]) =>
    isForOwner ? ({ operation, name } as const) : [],
  );
  return assertPasses("the steps", [
    { operation: "put", name },
    { account: "addUser", user: "ann", rights: [] },
    { account: "addUser", user: "bob", rights: [] },
    { account: "setAdmin", user: "ann", admin: true },
    { account: "addServiceAccount", user: "ann" },
    { account: "assumeRole", user: "ann" },
    { account: "signIn", user: "ann" },
    ...tries.map((step): Step => ({ ...step, by: "ann-bot" })),
    ...tries
      .filter(({ operation }) => !(operation in httpOperations))
      .map((step): Step => ({ ...step, by: "ann", via: "temporary key" })),
    { account: "setAdmin", user: "ann", admin: false },
    ...tries.map((step): Step => ({ ...step, by: "ann", via: "session" })),
  ]);
});

test("Access: a key that an administrator made for another outlasts her, until her keys are removed", () => {
  const name = "apricots/drawing";
  const changes: readonly Step[] = [
    { account: "addAccountOfOther", user: "ann", other: "bob" },
    { account: "setAdmin", user: "ann", admin: true },
    { account: "addAccountOfOther", user: "ann", other: "bob" },
    { account: "disable", user: "ann" },
    { account: "removeLastingKeys", user: "bob" },
    { account: "removeLastingKeys", user: "ann" },
  ];
  return assertPasses("the steps", [
    { operation: "put", name },
    { account: "addUser", user: "ann", rights: [] },
    { account: "addUser", user: "bob", rights: [{ prefix: "", actions: ["get"] }] },
    ...changes.flatMap((change): Step[] => [change, { operation: "s3Get", by: "bob-bot", name }]),
  ]);
});

test("Access: an ignored public ACL needs no right, and a disabled group's member gets nothing from a bucket policy", async () => {
  const name = "apricots/drawing";
  const coverage = new Coverage();
  const steps: readonly Step[] = [
    { operation: "put", name },
    { account: "addUser", user: "ann", rights: [{ prefix: "apricots/draw", actions: ["put"] }] },
    { operation: "put publicAccessBlock", name },
    { operation: "putPublic", by: "ann", name },
    { account: "setBucketPolicy", user: "ann", rights: [{ prefix: "apricots/", actions: ["get"] }] },
    { account: "join", user: "ann" },
    { account: "disableGroup" },
    { operation: "s3Get", by: "ann", name },
    { operation: "listBuckets", by: "ann", name },
  ];
  await assertPasses("the steps", steps, coverage);
  for (const outcome of ["putPublic: accepted", "s3Get: refused", "listBuckets: refused"])
    assert.ok(coverage.outcomes.has(outcome), outcome);
});

test("Access: a service account that lists only where its user does not still gets its account", () =>
  assertPasses("the steps", [
    { account: "addUser", user: "ann", rights: [{ prefix: "apricots/", actions: ["list", "get"] }] },
    { account: "addServiceAccount", user: "ann", rights: [{ prefix: "cherries/", actions: ["list", "get"] }] },
    { operation: "account", by: "ann-bot", name: "apricots/drawing" },
  ]));

test("Access: a user learns who stored and deleted a file only with the right to configure its folder", async () => {
  const name = "bilberry/emerald";
  const coverage = new Coverage();
  const steps: readonly Step[] = [
    { operation: "keepHistory", name, folder: "" },
    { account: "addUser", user: "ann", rights: [{ prefix: "bil", actions: ["list", "get", "put"] }] },
    { account: "addUser", user: "bob", rights: [{ prefix: "bil", actions: ["list", "delete", "configure"] }] },
    { operation: "put", by: "ann", name },
    { operation: "delete", name },
    { operation: "versions", by: "bob", name, folder: "" },
    { operation: "versions", by: "ann", name, folder: "" },
  ];
  await assertPasses("the steps", steps, coverage);
  assert.ok(coverage.outcomes.has("authors: shown to bob"));
});

test("Access: users, policies and their rights agree with the model on a short sequence", async () =>
  assertPasses("seed 1", await stepsOfSeed(1, 40)));
