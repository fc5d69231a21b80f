import assert from "node:assert/strict";
import { test } from "node:test";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { type AccountStep, actions, effects } from "./accounts.ts";
import { withEveryCredential } from "./changes.ts";
import type { Bucket } from "./markers.ts";
import { assertPasses, Coverage } from "./run.ts";
import type { AnyStep, TransferStep } from "./steps.ts";

useCheapKeyDerivation();

const [name, to] = ["bilberry/emerald", "cherries/giraffe"] as const;

async function assertShows(steps: readonly AnyStep[], outcomes: readonly string[]): Promise<void> {
  const coverage = new Coverage();
  await assertPasses("the steps", [...withEveryCredential(name), ...steps], coverage);
  assert.deepEqual(
    outcomes.filter((each) => !coverage.outcomes.has(each)),
    [],
  );
}

const deny = (user: "ann" | "cleo", bucket: Bucket): AccountStep => ({
  account: "setBucketPolicy",
  user,
  bucket,
  rights: [{ prefix: `${bucket}/`, actions: ["list", "get", "delete"], isDenied: true }],
});

test("Access: a person's credentials follow the newest token, and an older token gives nothing back", () => {
  const signIns: readonly AnyStep[] = [
    { signOn: "elsewhere", policies: ["first"], groups: ["guests"] },
    { signOn: "temporary key", policies: ["readwrite"], age: 30 },
    { signOn: "elsewhere", policies: ["first"], groups: ["staff", "guests"] },
    { signOn: "elsewhere", policies: [] },
    { signOn: "session", policies: ["writeonly"] },
    { signOn: "elsewhere", policies: ["readwrite"] },
    {
      account: "setBucketPolicy",
      user: "cleo",
      bucket: "bilberry",
      rights: [{ prefix: "bilberry/", actions: ["get"] }],
    },
  ];
  const attempts: readonly AnyStep[] = [
    { operation: "get", by: "cleo", name },
    { operation: "s3Get", by: "cleo", name },
    { operation: "s3Get", by: "cleo-bot", name },
  ];
  return assertShows(
    signIns.flatMap((step) => [step, ...attempts]),
    ["get: accepted", "get: refused", "s3Get: accepted", "s3Get: refused", "a link: valid", "a link: ended"],
  );
});

test("Access: a bucket's Deny lasts as long as its trash", () =>
  assertShows(
    [
      deny("ann", "bilberry"),
      ...["s3Delete", "deleteBucket", "removeBucket"].map((operation) => ({ operation, name })),
    ],
    ["still denied: ann", "still denied: ann-bot"],
  ));

test("Access: a bucket's Deny outlasts a rename", () =>
  assertShows(
    [
      deny("cleo", "bilberry"),
      { rename: name, to },
      { operation: "createBucket", name: to },
      deny("cleo", "cherries"),
      { rename: name, to },
    ],
    ["rename: refused", "rename: accepted", "still denied: cleo"],
  ));

test("Access: a denied effect is refused in a request that does not name it", () => {
  const rights = effects.map(
    (effect) => ({ prefix: effect === "destroy" ? "bilberry/" : "", actions: [], isDenied: true, effect }) as const,
  );
  return assertShows(
    [
      { account: "setPolicy", policy: "second", rights },
      { account: "attach", user: "ann", policy: "second" },
      { operation: "retagByCopy", by: "ann", name },
      { operation: "grantToEveryone", by: "ann", name },
      { operation: "put", by: "ann", name: to },
      { operation: "move", by: "ann", name, to: "apricots/drawers/caravan" },
      { operation: "s3Put", by: "ann", name },
    ],
    ["retagByCopy: refused", "grantToEveryone: refused", "put: refused", "move: refused", "s3Put: accepted"],
  );
});

test("Access: a transfer ends if and only if the same request would now be refused", () => {
  const changes: readonly TransferStep["during"][] = [
    deny("ann", "apricots"),
    { signOn: "elsewhere", policies: ["first"], groups: ["staff", "guests"] },
    { signOn: "elsewhere", policies: ["readonly"] },
    deny("ann", "bilberry"),
    { account: "setRights", user: "ann", rights: [{ prefix: "", actions: ["add"] }] },
    "expiry",
  ];
  const kinds = ["secret", "session", "temporary key"].flatMap((via) => [`GET with a ${via}`, `PUT with a ${via}`]);
  return assertShows(
    changes.map((during) => ({ transfer: name, during })),
    [...kinds, "GET with a link"].flatMap((kind) => [`${kind}: goes on`, `${kind}: cut`]),
  );
});

test("Access: a pause, a new secret or a narrower policy ends a service account's transfers and links", () => {
  const edit = { account: "editServiceAccount", user: "ann" } as const;
  const changes: readonly AccountStep[] = [
    { ...edit, isDisabled: true },
    { ...edit, rotates: true },
    { account: "revokeTokens", user: "ann" },
    { ...edit, rights: [{ prefix: "apricots/", actions: ["get"] }] },
  ];
  return assertShows(
    changes.flatMap((during): readonly AnyStep[] => [
      { operation: "link", by: "ann-bot", name },
      { transfer: name, during },
      { ...edit, isDisabled: false },
      { operation: "s3Get", by: "ann-bot", via: "link", name },
      { operation: "s3Get", by: "ann-bot", via: "old secret", name },
    ]),
    ["GET with a secret: cut", "PUT with a secret: cut", "GET with a link: cut", "GET with a temporary key: cut"],
  );
});

const descriptions = ["account", "users", "keys"];
const described = descriptions.map((operation) => `${operation}: accepted`);

test("Access: an earlier session is told the rights that its person has gained, but cannot use them", () =>
  assertShows(
    [
      { account: "setPolicy", policy: "first", rights: [{ prefix: "bilberry/", actions: ["get"], group: "guests" }] },
      { signOn: "elsewhere", policies: ["first"], groups: ["guests"] },
      ...[...descriptions, "get"].map((operation) => ({ operation, by: "cleo" as const, name })),
    ],
    [...described, "get: refused"],
  ));

test("Access: users and keys are told which folder a policy denies them", () =>
  assertShows(
    [
      {
        account: "setPolicy",
        policy: "first",
        rights: [{ prefix: "bilberry/", actions: actions.filter((each) => each !== "add"), isDenied: true }],
      },
      { account: "attach", user: "ann", policy: "first" },
      ...(["ann", "ann-bot"] as const).flatMap((by) => descriptions.map((operation) => ({ operation, by, name }))),
    ],
    described,
  ));

test("Access: a statement for another group shows a person no bucket", () =>
  assertShows(
    [
      { signOn: "elsewhere", policies: ["first"], groups: ["guests"] },
      ...(["cleo", "cleo-bot"] as const).flatMap((by) =>
        ["buckets", "listBuckets"].map((operation) => ({ operation, by, name })),
      ),
    ],
    ["buckets: accepted", "listBuckets: refused"],
  ));

test("Access: an upload with a public ACL cannot be completed once the right to publish is lost", () =>
  assertShows(
    [
      ...["createPublicUpload", "putPart"].map((operation) => ({ operation, by: "ann" as const, name })),
      { account: "setRights", user: "ann", rights: [{ prefix: "", actions: ["put"] }] },
      { operation: "completePublic", by: "ann", name },
    ],
    ["createPublicUpload: accepted", "completePublic: refused"],
  ));

test("Access: a Deny of deletions refuses a shorter trash", () =>
  assertShows(
    [deny("ann", "apricots"), { operation: "keepHistory", by: "ann", name, folder: "apricots/" }],
    ["keepHistory: refused"],
  ));

test("Access: a Deny of deletions allows the trash to be set to the period that it has", () =>
  assertShows(
    [
      { operation: "keepHistory", name, folder: "apricots/" },
      deny("ann", "apricots"),
      { operation: "keepHistory", by: "ann", name, folder: "apricots/" },
    ],
    ["keepHistory: accepted"],
  ));

test("Access: the rights from a bucket's policy go when a user deletes the bucket", async () => {
  for (const user of ["ann", "cleo"] as const)
    await assertShows(
      [
        { operation: "createBucket", name: to },
        deny(user, "cherries"),
        { operation: "removeBucket", by: "ann", name: to },
      ],
      ["removeBucket: accepted"],
    );
});

test("Access: a refused listing of everything does not name a bucket that is hidden from the caller", () =>
  assertPasses("the steps", [
    { operation: "put", name },
    {
      account: "setPolicy",
      policy: "first",
      rights: [
        { prefix: "apricots/drawers/", actions: ["list", "get", "put"] },
        { prefix: "apricots/", isDenied: true, actions: ["list", "get", "put", "delete", "lock"] },
      ],
    },
    { signOn: "session", policies: ["first"] },
    deny("cleo", "bilberry"),
    { operation: "list", by: "cleo", name, folder: "" },
  ]));
