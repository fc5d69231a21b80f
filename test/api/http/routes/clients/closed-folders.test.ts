import assert from "node:assert/strict";
import { test } from "node:test";
import { actions, presetActions } from "../../../../../client/base/rights.ts";
import { Pacer } from "../../../../../node/base/flow/pacer.ts";
import { useCheapKeyDerivation } from "../../../../support/cheap-key-derivation.ts";
import { openWithUser } from "../../../s3/support/users.ts";

useCheapKeyDerivation();

const { owner, user, allow, cluster, replication, s3 } = await openWithUser();
const read = async (path: string, send = owner) => JSON.parse((await send(`GET /v1/${path}`)).text);
const statement = (Effect: string, Action: string | readonly string[], path: string, more: object = {}) => ({
  Effect,
  Action,
  Resource: `arn:aws:s3:::${path}`,
  ...more,
});
const documentOf = (...Statement: readonly object[]) => JSON.stringify({ Statement });
const everyone = { Principal: "*" };
const lifecycleOf = (prefix: string, status = "Enabled") =>
  `<LifecycleConfiguration><Rule><ID>a</ID><Filter><Prefix>${prefix}</Prefix></Filter><Status>${status}</Status><Expiration><Days>900</Days></Expiration></Rule></LifecycleConfiguration>`;

async function give(body: object): Promise<void> {
  await owner("PUT /v1/policies/limits", { body });
  await owner("PATCH /v1/users/alice", { body: { attach: ["limits"] } });
}

/** Makes a bucket in which the user has every right, except in `taxes/`. The `Deny` leaves her the bucket's settings. */
async function closeTaxesIn(bucket: string): Promise<void> {
  await owner(`PUT /${bucket}`);
  await allow({ [`${bucket}/`]: actions });
  await give({ document: documentOf(statement("Deny", "s3:*", `${bucket}/taxes/*`)) });
}

async function assertRefused(line: string, body?: string | object): Promise<void> {
  const { status, text } = await user(line, { body });
  assert.equal(status, 403, `${line}: ${text}`);
  assert.doesNotMatch(text, /secret/, line);
}

await owner("PUT /docs");
for (const folder of ["docs/open/", "docs/taxes/secret/"]) {
  await owner("PATCH /v1/rules", { body: { folder, deleteAfterDays: 30 } });
  await owner(`PUT /v1/public-folders/${folder}`, { body: { name: `at-${folder.split("/").at(-2)}` } });
}
const lists = ["rules", "rule-summary?folder=docs/", "public-folders"];
const onFiles = statement("Deny", "s3:*", "docs/taxes/*");
const denials = {
  "made from folders": { folders: { rights: [], denied: ["docs/taxes/"] } },
  "of all actions on its files": { document: documentOf(onFiles) },
  "with a condition that holds": {
    document: documentOf({ ...onFiles, Condition: { NotIpAddress: { "aws:SourceIp": "192.0.2.0/24" } } }),
  },
  "of reading, writing, deleting and listing": {
    document: documentOf(
      statement("Deny", ["s3:GetObject", "s3:PutObject", "s3:DeleteObject"], "docs/taxes/*"),
      statement("Deny", "s3:ListBucket", "docs", { Condition: { StringLike: { "s3:prefix": "taxes/*" } } }),
    ),
  },
};

for (const [what, policy] of Object.entries(denials))
  test(`Closed folders: a Deny ${what} hides a subfolder's rules and public address, and the lists say so`, async () => {
    await give(policy);
    for (const given of [presetActions.write, actions]) {
      await allow({ "": given });
      for (const path of lists) {
        const seen = await read(path, user);
        assert.match(JSON.stringify(seen), /docs\/open/, path);
        assert.doesNotMatch(JSON.stringify(seen), /secret/, path);
        assert.deepEqual([seen.isPartial, (await read(path)).isPartial], [true, undefined], path);
      }
      await assertRefused("GET /v1/rule-summary?folder=docs/taxes/");
      await assertRefused("GET /docs?policyStatus&x-deposito-prefix=taxes/");
      await assertRefused("GET /docs?uploads&prefix=taxes/");
      await assertRefused("GET /docs?lifecycle");
    }
  });

test("Closed folders: a drop box and an auditor without access to any file still see rules and public folders", async () => {
  await allow({});
  for (const statements of [
    [statement("Allow", "s3:*", "docs/*"), statement("Deny", "s3:GetObject", "docs/taxes/*")],
    [statement("Allow", "s3:GetBucketPolicy", "*"), statement("Deny", "s3:*Object", "*")],
  ]) {
    await give({ document: documentOf(...statements) });
    for (const path of lists) assert.match((await user(`GET /v1/${path}`)).text, /secret/, path);
  }
});

test("Closed folders: a bucket is none, so an auditor who is denied its files by a wildcard reads its policy", async () => {
  await owner("PUT /prod-a");
  await owner("PUT /prod-a?policy", { body: documentOf(statement("Allow", "s3:ListBucket", "prod-a", everyone)) });
  await allow({});
  await give({
    document: documentOf(statement("Allow", "s3:GetBucketPolicy", "*"), statement("Deny", "s3:*Object", "prod-*")),
  });
  assert.equal((await user("GET /prod-a?policy")).status, 200);
});

test("Closed folders: the search for a rule's prefix gives way to other requests at each folder", async (t) => {
  await closeTaxesIn("many");
  for (let n = 0; n < 20; n++) await owner("PATCH /v1/rules", { body: { folder: `many/${n}/`, deleteAfterDays: 30 } });
  const { mock } = t.mock.method(Pacer.prototype, "next");
  const { status } = await user("PATCH /v1/rules", { body: { folder: "many/none", deleteAfterDays: 3 } });
  assert.deepEqual([status, mock.callCount() >= 20], [400, true]);
});

test("Closed folders: a right to configure the bucket does not reach their rules and publications", async () => {
  await closeTaxesIn("docs");
  const folder = "docs/taxes/secret/";
  const attempts = [
    await user("PATCH /v1/rules", { body: { folder, endUploadsAfterDays: 1 } }),
    await user(`PUT /v1/public-folders/${folder}`, { body: {} }),
    await user(`DELETE /v1/public-folders/${folder}`),
  ];
  assert.deepEqual(
    attempts.map(({ status }) => status),
    [403, 403, 403],
  );
  await assertRefused("PATCH /v1/rules?dryRun=true", { folder: "docs/taxes/", deleteAfterDays: 1 });
});

test("Closed folders: a refusal does not name the hidden rule that is in the way", async () => {
  await closeTaxesIn("history");
  await owner("PATCH /v1/rules", { body: { folder: "history/taxes/secret/", deleteAfterDays: 30 } });
  await owner("PATCH /v1/rules", { body: { folder: "history/open/", deleteAfterDays: 30 } });
  const { text } = await owner("GET /history?lifecycle");
  await assertRefused("PUT /history?lifecycle", text.replace(/<Rule>(?:(?!<Rule>).)*secret.*?<\/Rule>/s, ""));
});

test("Closed folders: a rename does not claim to have moved the rules that are hidden", async () => {
  await closeTaxesIn("moves");
  await allow({ "": actions });
  for (const folder of ["moves/", "moves/taxes/secret/"])
    await owner("PATCH /v1/rules", { body: { folder, deleteAfterDays: 30 } });
  const { text } = await user("POST /v1/rule-moves", { body: { from: "moves/", to: "moved/" } });
  assert.deepEqual(JSON.parse(text).reason, "restricted-key");
  assert.doesNotMatch((await owner("GET /v1/rules")).text, /moved\//);
});

test("Closed folders: a lifecycle configuration that names one is neither shown nor replaced", async () => {
  await closeTaxesIn("cycles");
  assert.equal((await user("PUT /cycles?lifecycle", { body: lifecycleOf("open/") })).status, 200);
  assert.equal((await user("GET /cycles?lifecycle")).status, 200);
  await assertRefused("PUT /cycles?lifecycle", lifecycleOf("taxes/"));
  for (const status of ["Enabled", "Disabled"]) {
    await owner("PUT /cycles?lifecycle", { body: lifecycleOf("taxes/secret/", status) });
    const { revision } = await read("bucket-lifecycle/cycles");
    await assertRefused("GET /cycles?lifecycle");
    await assertRefused("GET /v1/bucket-lifecycle/cycles");
    await assertRefused("PUT /cycles?lifecycle", lifecycleOf("open/"));
    await assertRefused("DELETE /cycles?lifecycle");
    for (const query of ["", "?dryRun=true"])
      await assertRefused(`PUT /v1/bucket-lifecycle/cycles${query}`, { rules: [], revision });
  }
});

test("Closed folders: subscriptions that name one are neither shown nor replaced", async () => {
  await closeTaxesIn("events");
  const url = `http://127.0.0.1:${s3.port}/`;
  await replication.propose({ type: "set-webhook", name: "hook", url, clientId: cluster.client });
  const subscribe = async (prefix: string, send = owner) => {
    const subscriptions = [{ id: "a", webhook: "hook", events: ["s3:ObjectCreated:*"], prefix }];
    const { revision } = await read("bucket-subscriptions/events");
    return (await send("PUT /v1/bucket-subscriptions/events", { body: { subscriptions, revision } })).status;
  };
  assert.deepEqual([await subscribe("open/", user), await subscribe("taxes/", user)], [200, 403]);
  assert.equal((await user("GET /events?notification")).status, 200);
  await subscribe("taxes/secret/");
  await assertRefused("GET /events?notification");
  await assertRefused("GET /v1/bucket-subscriptions/events");
  await assertRefused("PUT /events?notification", "<NotificationConfiguration/>");
  assert.equal(await subscribe("open/", user), 403);
});

test("Closed folders: a bucket's policy and website are refused if they name more than the user's own Deny", async () => {
  await closeTaxesIn("site");
  const setPolicy = (...statements: readonly object[]) =>
    owner("PUT /site?policy", { body: documentOf(...statements) });
  const open = statement("Allow", "s3:GetObject", "site/open/*", everyone);
  await setPolicy(open, statement("Deny", "s3:*", "site/taxes/*", { Principal: { AWS: "arn:aws:iam:::user/alice" } }));
  assert.equal((await user("GET /site?policy")).status, 200);
  for (const naming of [
    statement("Allow", "s3:GetObject", "site/taxes/secret/*", everyone),
    statement("Deny", "s3:DeleteObject", "site/taxes/secret/*", everyone),
    statement("Allow", "s3:ListBucket", "site", {
      ...everyone,
      Condition: { StringLike: { "s3:prefix": "taxes/secret/*" } },
    }),
  ]) {
    await setPolicy(open, naming);
    await assertRefused("GET /site?policy");
    assert.doesNotMatch((await user("GET /v1/public-folders")).text, /secret/);
  }
  await owner("PUT /site?website", {
    body: "<WebsiteConfiguration><IndexDocument><Suffix>index.html</Suffix></IndexDocument><ErrorDocument><Key>taxes/secret.html</Key></ErrorDocument></WebsiteConfiguration>",
  });
  await assertRefused("GET /site?website");
  assert.doesNotMatch((await user("GET /v1/public-folders")).text, /secret/);
});

test("CreateBucket: a user who may not see a bucket's tags cannot confirm a guess at them", async () => {
  const create = (value: string, send = owner) =>
    send("PUT /tagged", {
      body: `<CreateBucketConfiguration><Tags><Tag><Key>a</Key><Value>${value}</Value></Tag></Tags></CreateBucketConfiguration>`,
    });
  await create("right");
  await give(denials["made from folders"]);
  const guesses = async () => [(await create("right", user)).status, (await create("wrong", user)).status];
  await allow({ "tagged/alice/": presetActions.write });
  assert.deepEqual(await guesses(), [409, 409]);
  await allow({ "tagged/": presetActions.write });
  assert.deepEqual(await guesses(), [200, 409]);
});
