import assert from "node:assert/strict";
import { test } from "node:test";
import { root } from "../support/s3-port.ts";
import { account, documentOf, group, importSettings, policy, read, secret, user, volumeOf } from "./system-volume.ts";

const gets = (...prefixes: readonly string[]) => prefixes.map((prefix) => ({ prefix, actions: ["get"] }));
const unknownCondition = { Condition: { StringEquals: { "ldap:user": "someone" } } };
const policiesByUser = ({ settings }: Awaited<ReturnType<typeof read>>) =>
  Object.fromEntries(settings.users.map(({ name, policies }) => [name, policies]));

test("Import: a service account has no more than its user, and one that is disabled or expired cannot sign in", async (t) => {
  const { rightsOf, reported } = await importSettings(
    t,
    volumeOf(
      policy("docs", "docs/*"),
      user("anna", "docs"),
      user("bob", "docs", { status: "off" }),
      account("wide", "anna", { own: documentOf("*") }),
      account("blank", "anna", { own: { Version: "", Statement: null } }),
      account("of-root", root.clientId, { own: documentOf("logs/*") }),
      account("of-bob", "bob"),
      account("off", "anna", { status: "off" }),
      account("expired", "anna", { expiration: "1971-01-01T00:00:00Z" }),
    ),
  );
  assert.deepEqual(reported, []);
  for (const id of ["anna", "wide", "blank"]) assert.deepEqual(await rightsOf(id), gets("docs/"));
  assert.deepEqual(await rightsOf("of-root"), gets("logs/"));
  for (const id of ["bob", "of-bob", "off", "expired"]) await assert.rejects(rightsOf(id), { code: "unauthenticated" });
});

test("Import: a user keeps its other policies beside a refused one, unless that one denies something", async () => {
  const result = await read(
    volumeOf(
      policy("deny", "secret/*", { Effect: "Deny", ...unknownCondition }),
      policy("single", "docs/a.txt", unknownCondition),
      group("guests", "deny", ["carl"]),
      group("paused,long", "", ["dora"], "disabled"),
      user("anna", "readwrite,single,removed"),
      ...["bob", "carl", "dora"].map((name) => user(name, name === "bob" ? "readwrite,deny" : "readwrite")),
      user("emil", "diagnostics,readonly"),
    ),
  );
  assert.deepEqual(policiesByUser(result), { anna: ["readwrite"], bob: [], carl: [], dora: [], emil: ["readonly"] });
  assert.deepEqual(result.reported, [
    "policy: policy deny",
    "policy: policy single",
    "policy: group paused,long",
    ...["bob", "carl", "dora", "emil"].map((name) => `policy: policies of user ${name}`),
  ]);
});

test("Import: groups keep their members, policies and status", async (t) => {
  const { rightsOf, reported } = await importSettings(
    t,
    volumeOf(
      policy("docs", "docs/*"),
      policy("deny", "secret/*", { Effect: "Deny" }),
      group("staff", "docs,deny", ["anna", "bob", "removed"]),
      group("paused", "", ["bob"], "disabled"),
      user("anna"),
      user("bob", "readwrite"),
    ),
  );
  assert.deepEqual([reported, await rightsOf("anna"), await rightsOf("bob")], [[], gets("docs/"), []]);
});

test("Import: a redefined built-in policy never gives the built-in rights", async () => {
  const result = await read(
    volumeOf(
      policy("readwrite", "docs/*"),
      policy("writeonly", "docs/a.txt", unknownCondition),
      policy("readonly", "*"),
      user("anna", "readonly,readwrite,writeonly"),
    ),
  );
  assert.deepEqual(policiesByUser(result), { anna: ["readonly", "readwrite-minio"] });
  assert.deepEqual(result.reported, ["policy: policy writeonly"]);
});

test("Import: nobody gets a policy if a file that may hold a Deny is damaged or encrypted", async () => {
  for (const path of ["policies/p/policy.json", "groups/g/members.json", "policydb/groups/g.json"])
    for (const content of [null, Buffer.from("{"), Buffer.from([0xff, 0xfe])]) {
      const result = await read(volumeOf(user("anna", "readwrite"), { [`config/iam/${path}`]: content }));
      assert.deepEqual(policiesByUser(result), { anna: [] });
      assert.deepEqual(result.reported.slice(1), ["policy: policies of user anna"]);
    }
});

test("Import: users and service accounts that cannot be kept are reported, without their secrets", async () => {
  const { settings, reported, problems } = await read(
    volumeOf(
      user("a/b"),
      user("console", "", { secretKey: "console123" }),
      user("padded", "", { secretKey: ` ${secret}` }),
      user(root.clientId),
      user("anna"),
      { "config/iam/users/cut/identity.json": Buffer.from(`{"credentials":{"secretKey":${secret}`) },
      { "config/iam/policydb/sts-users/uid=x.json": { policy: "readwrite" } },
      account("denying", "anna", { own: documentOf("*", { Effect: "Deny", ...unknownCondition }) }),
      account("of-namesake", root.clientId),
      account("of-old-root", "minioadmin"),
      account("swapped", "other", { parentUser: "anna" }),
    ),
  );
  assert.deepEqual([settings.users.map(({ name }) => name), settings.serviceAccounts], [["anna"], []]);
  assert.deepEqual(reported, [
    "user: .minio.sys/config/iam/users/cut/identity.json",
    "user: LDAP or OpenID identity uid=x",
    ...["a/b", "console", "padded", root.clientId].map((name) => `user: user ${name}`),
    ...["denying", "of-namesake", "of-old-root", "swapped"].map((id) => `user: service account ${id}`),
  ]);
  assert.doesNotMatch(JSON.stringify(problems), /a-secret|console123/);
});

test("Import: what exceeds the limits on keys and policies is reported, whatever the order of the files", async () => {
  const numbers = Array.from({ length: 1001 }, (_, at) => String(1000 + at));
  const files = [
    ...numbers.map((number) => policy(number, `${number}/*`)),
    ...numbers.slice(2).map((number) => user(number)),
    user("1001", numbers.slice(0, 11).join()),
  ];
  const { settings, reported } = await read(volumeOf(...files));
  assert.deepEqual(reported, ["policy: policy 2000", "policy: policies of user 1001", "user: user 2000"]);
  assert.equal(JSON.stringify((await read(volumeOf(...files.toReversed()))).settings), JSON.stringify(settings));
});
