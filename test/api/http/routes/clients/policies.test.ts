import assert from "node:assert/strict";
import { test } from "node:test";
import { actions, presetActions } from "../../../../../client/base/rights.ts";
import type { BucketPolicyList, PolicyPreview } from "../../../../../client/index.ts";
import { useCheapKeyDerivation } from "../../../../support/cheap-key-derivation.ts";
import { openWithUser } from "../../../s3/support/users.ts";

useCheapKeyDerivation();

const { owner, user, allow } = await openWithUser();
const read = async (path: string, send = owner) => JSON.parse((await send(`GET /v1/${path}`)).text);
const preview = async (body: object): Promise<PolicyPreview> =>
  JSON.parse((await owner("POST /v1/policy-preview", { body })).text);
const statement = (Effect: string, Action: string, path: string, more: object = {}) => ({
  Effect,
  Action,
  Resource: `arn:aws:s3:::${path}`,
  ...more,
});
const documentOf = (...Statement: readonly object[]) => JSON.stringify({ Statement }, undefined, 2);
const everyone = { Principal: "*" };

for (const bucket of ["photos", "docs", "taxes", "site"]) await owner(`PUT /${bucket}`);
for (const name of ["photos/a", "photos/gifts/a", "docs/a", "docs/school/a", "taxes/a"])
  await owner(`PUT /${name}`, { body: "text" });

async function give(body: object): Promise<void> {
  await owner("PUT /v1/policies/family", { body });
  await owner("PATCH /v1/users/alice", { body: { attach: ["family"] } });
}

test("Policies: one made from folders is enforced, and is read back as those folders", async () => {
  const rights = [
    { prefix: "docs/school/", actions: presetActions.read },
    { prefix: "photos/", actions: presetActions.write },
  ];
  const folders = { rights, denied: ["photos/gifts/"] };
  await give({ folders });
  assert.deepEqual((await read("policies/family")).folders, folders);
  for (const line of [
    "PUT /photos/b",
    "DELETE /photos/b",
    "GET /photos?delimiter=/",
    "GET /docs/school/a",
    "GET /docs?prefix=school/",
    "GET /docs?location",
    "GET /",
  ])
    assert.ok((await user(line)).status < 300, line);
  for (const line of [
    "GET /photos/gifts/a",
    "PUT /photos/gifts/b",
    "GET /photos",
    "GET /photos?prefix=gifts/",
    "GET /docs/a",
    "GET /docs",
    "PUT /docs/school/b",
  ])
    assert.equal((await user(line)).status, 403, line);
  assert.equal((await user("PUT /photos/b", { headers: { "x-amz-acl": "public-read" } })).status, 403);
  assert.deepEqual((await read("users/alice")).exceptions.limited, []);
});

test("Policies: a folder without access cannot be opened or emptied through its bucket's settings", async () => {
  await give({ folders: { rights: [{ prefix: "/", actions }], denied: ["photos/gifts/"] } });
  const { revision } = await read("bucket-lifecycle/photos");
  const rules = [{ id: "all", enabled: true, deleteAfterDays: 1 }];
  const open = documentOf(statement("Allow", "s3:GetObject", "photos/*", everyone));
  const responses = [
    await user("PUT /photos?policy", { body: open }),
    await user("PUT /v1/public-folders/photos/gifts/", { body: {} }),
    await user("PUT /photos?acl", { headers: { "x-amz-acl": "public-read" } }),
    await user("PUT /v1/bucket-lifecycle/photos", { body: { revision, rules } }),
    await user("PUT /v1/bucket-lifecycle/docs", { body: { revision, rules } }),
  ];
  assert.deepEqual(
    responses.map(({ status }) => status),
    [403, 403, 403, 403, 200],
  );
});

test("Policies: a denied bucket stays in the list of buckets, so that a mirror does not take it for deleted", async () => {
  for (const prefixes of [["/"], ["photos/", "taxes/"]]) {
    const rights = prefixes.map((prefix) => ({ prefix, actions }));
    await give({ folders: { rights, denied: ["photos/gifts/", "taxes/"] } });
    for (const line of ["GET /", "GET /v1/buckets"])
      assert.deepEqual((await user(line)).text.match(/photos|taxes/g), ["photos", "taxes"], line);
    assert.equal((await user("GET /taxes")).status, 403);
  }
});

test("Policies: the lists of rules and of public folders name no folder of a denied bucket", async () => {
  const folders = ["denied/secret/", "open/known/"];
  for (const folder of folders) {
    await owner("PATCH /v1/rules", { body: { folder, deleteAfterDays: 30 } });
    await owner(`PUT /v1/public-folders/${folder}`, { body: { name: folder.split("/")[1] } });
  }
  await give({ folders: { rights: [{ prefix: "/", actions }], denied: ["denied/"] } });
  for (const path of ["rules", "rule-summary?folder=", "public-folders"]) {
    const [all, seen] = [await owner(`GET /v1/${path}`), await user(`GET /v1/${path}`)];
    assert.match(all.text, /secret/, path);
    assert.match(seen.text, /known/, path);
    assert.doesNotMatch(seen.text, /secret/, path);
  }
  const status = await user("GET /all-files?policyStatus&x-deposito-prefix=");
  assert.deepEqual(status.text.match(/<Exposure>|secret|known/g), ["<Exposure>", "<Exposure>", "known"]);
  assert.equal((await read("rule-summary?folder=", user)).isPartial, true);
  await give({
    document: documentOf(statement("Allow", "s3:GetBucketPolicy*", "*"), statement("Deny", "s3:GetObject", "*")),
  });
  assert.match((await user("GET /v1/public-folders")).text, /secret/, "an auditor");
  for (const folder of folders) await owner(`DELETE /v1/public-folders/${folder}`);
});

test("Policies: an action on a bucket does not reveal the rules and public folders beside a user's subfolder", async () => {
  const folders = ["homes/alice/", "homes/secret/"];
  for (const folder of folders) {
    await owner("PATCH /v1/rules", { body: { folder, deleteAfterDays: 30 } });
    await owner(`PUT /v1/public-folders/${folder}`, { body: { name: `home-${folder.split("/")[1]}` } });
  }
  const published = ["alice", "secret"].map((name) => statement("Allow", "s3:GetObject", `homes/${name}/*`, everyone));
  await owner("PUT /homes?policy", { body: documentOf(...published) });
  // As in Amazon's example of home folders, the user may also list the bucket's top level.
  const topLevel = { StringEquals: { "s3:prefix": "", "s3:delimiter": "/" } };
  const home = documentOf(
    statement("Allow", "s3:ListBucket", "homes", { Condition: topLevel }),
    statement("Allow", "s3:GetBucketLocation", "*"),
    statement("Allow", "s3:ListBucketMultipartUploads", "homes"),
    statement("Allow", "s3:ListBucket", "homes", { Condition: { StringLike: { "s3:prefix": "alice/*" } } }),
    statement("Allow", "s3:*Object", "homes/alice/*"),
  );
  const rights = [{ prefix: "homes/alice/", actions: presetActions.read }];
  for (const policy of [{ document: home }, { folders: { rights, denied: [] } }]) {
    await give(policy);
    for (const path of ["rules", "rule-summary?folder=homes/", "public-folders"]) {
      const [all, seen] = [await owner(`GET /v1/${path}`), await user(`GET /v1/${path}`)];
      assert.match(all.text, /secret/, path);
      assert.match(seen.text, /homes\/alice/, path);
      assert.doesNotMatch(seen.text, /secret/, path);
    }
    assert.match((await user("GET /v1/public-folders")).text, /"patterns":\["alice\/\*"\]/);
    assert.equal((await read("rule-summary?folder=homes/", user)).isPartial, true);
    assert.equal((await user("GET /v1/rule-summary?folder=homes/secret/")).status, 403);
  }
  await give({ folders: { rights, denied: ["homes/alice/"] } });
  for (const path of ["rules", "public-folders"]) assert.deepEqual((await read(path, user)).folders, [], path);
  await owner("DELETE /homes?policy");
  for (const folder of folders) await owner(`DELETE /v1/public-folders/${folder}`);
});

test("Policies: a right on a subfolder and another action on its bucket do not add up to the bucket's settings", async () => {
  await owner("PUT /desks");
  const Condition = { StringLike: { "aws:Referer": "secret" } };
  await owner("PUT /desks?policy", {
    body: documentOf(statement("Allow", "s3:GetObject", "desks/secret/*", { ...everyone, Condition })),
  });
  await owner("PUT /desks?tagging", {
    body: "<Tagging><TagSet><Tag><Key>secret</Key><Value>a</Value></Tag></TagSet></Tagging>",
  });
  await allow({ "desks/alice/": presetActions.read });
  const paths = [
    "/desks?policy",
    "/desks?tagging",
    "/desks?policyStatus&x-deposito-prefix=",
    "/v1/bucket-subscriptions/desks",
  ];
  const statuses = async () =>
    (await Promise.all(paths.map((path) => user(`GET ${path}`)))).map(({ status }) => status);
  await give({ folders: { rights: [{ prefix: "desks/shared/", actions: presetActions.read }], denied: [] } });
  assert.deepEqual(await statuses(), [403, 404, 403, 403]);
  await give({ document: documentOf(statement("Allow", "s3:GetBucket*", "desks")) });
  assert.deepEqual(await statuses(), [200, 200, 200, 200]);
  // A program that reads a setting and writes it back must not take it for absent.
  await give({
    document: documentOf(
      statement("Allow", "s3:PutBucketTagging", "desks"),
      statement("Allow", "s3:PutBucketNotification", "desks"),
    ),
  });
  assert.deepEqual(await statuses(), [403, 200, 403, 200]);
  await allow({});
  const unlessTagged = { ...everyone, Condition: { StringNotEquals: { "s3:ExistingObjectTag/ok": "yes" } } };
  await owner("PUT /desks?policy", { body: documentOf(statement("Deny", "s3:*", "desks/*", unlessTagged)) });
  assert.match((await owner("GET /desks?tagging")).text, /secret/);
  await owner("DELETE /desks?policy");
});

test("Policies: folders and documents are never converted inexactly", async () => {
  for (const right of [
    { prefix: "a*/", actions },
    { prefix: "photos", actions },
    { prefix: "docs/school/", actions },
    { prefix: "photos/", actions: ["add"] },
  ])
    assert.match(
      (await preview({ name: "new", folders: { rights: [right], denied: [] } })).error?.message ?? "",
      /a policy cannot/,
    );
  assert.equal(
    (await preview({ name: "new", document: documentOf(statement("Allow", "s3:GetObject", "photos/*")) })).folders,
    undefined,
  );
});

test("Policies: the summaries of a user, its key and its policy name what is denied or limited", async () => {
  const all = statement("Allow", "s3:*", "*");
  const limited = (action: string) => ({ denied: [], limited: [{ prefix: "docs/", actions: [action] }] });
  const fromOffice = { Condition: { IpAddress: { "aws:SourceIp": "10.0.0.0/8" } } };
  await give({ document: documentOf(all) });
  await user("POST /v1/keys", { body: { can: "write" } });
  for (const [statements, expected] of [
    [[all], undefined],
    [[all, statement("Deny", "s3:*", "taxes/*")], { denied: [{ prefix: "taxes/", actions }], limited: [] }],
    [[all, statement("Deny", "s3:GetObject", "docs/*", fromOffice)], limited("get")],
    [[all, statement("Deny", "s3:DeleteObjectVersion", "docs/*")], limited("delete")],
    [[statement("Allow", "s3:GetObject", "docs/*.pdf")], limited("get")],
  ] as const) {
    await give({ document: documentOf(...statements) });
    for (const shown of [await read("users/alice"), await read("clients/me", user), await read("policies/family")])
      assert.deepEqual(shown.exceptions, expected);
    assert.deepEqual((await read("keys", user)).keys[0].exceptions?.limited, expected?.limited);
  }
});

test("Policies: one that only denies is summed up by its denials", async () => {
  await give({ document: documentOf(statement("Deny", "s3:*", "taxes/*")) });
  assert.deepEqual((await read("policies/family")).exceptions.denied, [{ prefix: "taxes/", actions }]);
});

test("Policies: a dry run gives the position of a mistake", async () => {
  const good = statement("Allow", "s3:GetObject", "docs/*");
  for (const [document, expected] of [
    ['{\n  "Statement": oops }', [2, 16]],
    ['{"Id": "a",\n "Id": "b"}', [2, 2]],
    [documentOf(good, { ...good, Action: "s3:Gte" }), [10, 17]],
    [documentOf(good, { ...good, Effect: "Permit" }), [9, 7]],
    [documentOf(good, { Effect: "Deny" }), [8, 5]],
  ] as const) {
    const { error } = await preview({ name: "new", document });
    assert.deepEqual([error?.line, error?.column], expected, document);
  }
});

test("Policies: a dry run for a bucket says what becomes public, also when only a Deny goes", async () => {
  const open = statement("Allow", "s3:GetObject", "site/*", everyone);
  const denial = statement("Deny", "s3:*", "site/*", everyone);
  const document = documentOf(open, denial);
  const first = await preview({ bucket: "site", document: documentOf(open) });
  assert.deepEqual([first.becomesPublic, first.public?.reads], [true, ["site/*"]]);
  assert.deepEqual((await read("bucket-policies")).policies, []);

  await owner("PUT /v1/bucket-policies/site", { body: { document } });
  assert.equal((await owner("GET /site?policy")).text, document);
  assert.deepEqual((await read("bucket-policies")).policies, [{ bucket: "site", document }]);
  assert.equal((await preview({ bucket: "site", document })).becomesPublic, false);
  assert.equal((await preview({ bucket: "site", document: documentOf(open) })).becomesPublic, true);
  assert.equal((await preview({ bucket: "site" })).becomesPublic, false);
  await owner("DELETE /v1/bucket-policies/site");
  assert.equal((await read("bucket-policies/site")).document, null);

  await owner("PUT /site/a", { headers: { "x-amz-acl": "public-read" } });
  await owner("PUT /v1/bucket-policies/site", { body: { document: documentOf(denial) } });
  assert.equal((await preview({ bucket: "site" })).becomesPublic, true);
});

test("Policies: the list of bucket policies has pages and a search", async () => {
  const names = ["paged-a", "paged-b", "paged-c"];
  for (const name of names) {
    await owner(`PUT /${name}`);
    const document = documentOf(statement("Allow", "s3:GetObject", `${name}/*`, everyone));
    await owner(`PUT /v1/bucket-policies/${name}`, { body: { document } });
  }
  await owner("PUT /paged-d");
  await owner("PUT /v1/public-folders/paged-d/open/", { body: { name: "paged-open" } });
  const first = await read("bucket-policies?search=PAGED&limit=2");
  const second = await read(`bucket-policies?search=PAGED&limit=2&after=${first.next}`);
  const bucketsIn = (page: BucketPolicyList) => page.policies.map(({ bucket }) => bucket);
  assert.deepEqual([bucketsIn(first), bucketsIn(second), second.next], [names.slice(0, 2), ["paged-c"], undefined]);
  assert.equal((await user("GET /v1/bucket-policies?limit=2")).status, 403);
});
