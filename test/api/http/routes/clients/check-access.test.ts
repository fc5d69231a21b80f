import assert from "node:assert/strict";
import { test } from "node:test";
import type { AccessAnswer } from "../../../../../client/index.ts";
import { useCheapKeyDerivation } from "../../../../support/cheap-key-derivation.ts";
import { openWithUser, type SendOptions } from "../../../s3/support/users.ts";

useCheapKeyDerivation();

const { cluster, service, s3, api, as: alice, owner, allow } = await openWithUser();
const { users, groups, policies } = service;
const { grant } = cluster;
type Key = typeof alice;

const statement = (Effect: string, Action: string, path: string, more: object = {}) => ({
  Effect,
  Action,
  Resource: `arn:aws:s3:::${path}`,
  ...more,
});
const documentOf = (...Statement: readonly object[]) => JSON.stringify({ Version: "2012-10-17", Statement });
const when = (operator: string, key: string, value: string) => ({ Condition: { [operator]: { [key]: value } } });

for (const bucket of ["own", "docs", "team", "shared"]) await owner(`PUT /${bucket}`);
for (const name of ["own/a", "own/kept", "own/inbox/a", "docs/a", "docs/secret/a", "docs/near/a", "docs/far/a"])
  await owner(`PUT /${name}`, { body: "text" });
for (const name of ["team/a", "shared/a"]) await owner(`PUT /${name}`, { body: "text" });
await allow({ "own/": ["list", "get", "delete"], "own/inbox/": ["add"] });
await policies.set(grant, {
  name: "docs",
  document: documentOf(
    statement("Allow", "s3:GetObject", "docs/*"),
    statement("Deny", "s3:GetObject", "docs/secret/*", { Sid: "NoSecrets" }),
    statement("Deny", "s3:GetObject", "docs/near/*", when("NotIpAddress", "aws:SourceIp", "127.0.0.0/8")),
    statement("Deny", "s3:GetObject", "docs/far/*", when("IpAddress", "aws:SourceIp", "127.0.0.0/8")),
    statement("Allow", "s3:ListBucket", "docs", when("StringEquals", "s3:prefix", "near/")),
    statement("Allow", "s3:PutObject", "docs/tagged/*", when("StringEquals", "s3:RequestObjectTag/team", "red")),
    statement("Allow", "s3:PutObject", "docs/acl/*", when("StringEquals", "s3:x-amz-acl", "private")),
  ),
});
await policies.set(grant, { name: "team", document: documentOf(statement("Allow", "s3:GetObject", "team/*")) });
await users.set(grant, "alice", { attach: ["docs"] });
await groups.set(grant, "staff", { addMembers: ["alice"], attach: ["team"] });
await owner("PUT /own?policy", {
  body: documentOf(statement("Deny", "s3:DeleteObject", "own/kept", { Principal: "*" })),
});
await owner("PUT /shared?policy", {
  body: documentOf(statement("Allow", "s3:GetObject", "shared/*", { Principal: { AWS: "arn:aws:iam:::user/alice" } })),
});
const bot = { clientId: "alice-bot", secret: "the secret of the bot" };
await users.addServiceAccount(grant, {
  parent: "alice",
  id: bot.clientId,
  secret: bot.secret,
  policy: documentOf(statement("Allow", "s3:GetObject", "*/a")),
});

/** `question` is `ACTION PATH`. The client itself asks, unless `as` is given. */
function ask(name: string, question: string, as?: Key) {
  const [action, path] = question.split(" ");
  const headers = { "content-type": "application/json" };
  const body = JSON.stringify({ action, path });
  return api.request("POST", `/v1/users/${name}/can`, { headers, body, ...(as && { as }) });
}

/** Each request is `METHOD path` with its options, and whether it succeeds. */
type Requests = readonly (readonly [line: string, succeeds: boolean, options?: Pick<SendOptions, "headers">])[];

async function assertAgrees(as: Key, question: string, expected: RegExp, requests: Requests): Promise<void> {
  const { text } = await ask(as.clientId, question);
  const { answer, statement: decider, obstacle } = JSON.parse(text) as AccessAnswer;
  assert.match(`${answer}: ${obstacle ?? decider?.source ?? "nothing"}`, expected, `${question}: ${text}`);
  for (const [line, succeeds, options] of requests) {
    const [method = "", path = ""] = line.split(" ");
    const response = await (path.startsWith("/v1/") ? api : s3).request(method, path, { ...options, as });
    assert.equal(response.status < 300, succeeds, `${question}, and ${line}: ${response.status} ${response.text}`);
    if (answer !== "depends") assert.equal(succeeds, answer === "allowed", line);
  }
}

const tagged = { headers: { "x-amz-tagging": "team=red" } };
const privateAcl = { headers: { "x-amz-acl": "private" } };

test("Can: the answer names the deciding statement, and agrees with the request", async () => {
  const table: readonly (readonly [Key, string, RegExp, ...Requests])[] = [
    [
      alice,
      "get own/a",
      /^allowed: the rights of the user alice$/,
      ["GET /own/a", true],
      ["GET /v1/files/own/a", true],
    ],
    [alice, "list own", /^allowed/, ["GET /own", true], ["GET /v1/records?prefix=own/", true]],
    [alice, "list team/", /^refused: nothing$/, ["GET /team", false], ["GET /v1/records?prefix=team/", false]],
    [alice, "add own/inbox/", /^allowed/, ["PUT /own/inbox/b", true]],
    [alice, "put own/inbox/a", /^refused/, ["PUT /own/inbox/a", false]],
    [alice, "s3:PutObject own/inbox/", /^depends/, ["PUT /own/inbox/c", true], ["PUT /own/inbox/a", false]],
    [alice, "s3:GetBucketLocation own/a", /^allowed/, ["GET /own?location", true]],
    [alice, "s3:DeleteBucket own", /^refused/, ["DELETE /own", false]],
    [alice, "S3:GETOBJECT docs/a", /^allowed: statement 1 of the policy docs$/, ["GET /docs/a", true]],
    [alice, "s3:GetObjectTagging docs/a", /^refused: nothing$/, ["GET /docs/a?tagging", false]],
    [alice, "get docs/secret/", /^refused: statement 2 \(NoSecrets\) of/, ["GET /docs/secret/a", false]],
    [alice, "get docs/", /^depends: statement [234]/, ["GET /docs/a", true], ["GET /docs/secret/a", false]],
    [alice, "get docs/near/a", /^depends: statement 3/, ["GET /docs/near/a", true]],
    [alice, "get docs/far/a", /^depends: statement 4/, ["GET /docs/far/a", false]],
    [alice, "s3:ListBucket docs/near/", /^allowed: statement 5/, ["GET /docs?prefix=near/", true]],
    [alice, "s3:ListBucket docs/near/x/", /^refused/, ["GET /docs?prefix=near/x/", false]],
    [alice, "add docs/tagged/a", /^depends/, ["PUT /docs/tagged/a", false], ["PUT /docs/tagged/a", true, tagged]],
    [alice, "add docs/acl/a", /^depends/, ["PUT /docs/acl/a", false], ["PUT /docs/acl/a", true, privateAcl]],
    [alice, "get team/a", /^allowed: statement 1 of the policy team of the group staff$/, ["GET /team/a", true]],
    [alice, "delete own/kept", /^refused: statement 1 of the policy of the bucket own$/, ["DELETE /own/kept", false]],
    [alice, "get shared/a", /^allowed: statement 1 of the policy of the bucket shared$/, ["GET /shared/a", true]],
    [bot, "get own/a", /^allowed/, ["GET /own/a", true]],
    [bot, "get own/", /^depends: .* service account alice-bot$/, ["GET /own/a", true], ["GET /own/kept", false]],
    [bot, "delete own/a", /^refused/, ["DELETE /own/a", false]],
  ];
  for (const [as, question, expected, ...requests] of table) await assertAgrees(as, question, expected, requests);
});

test("Can: an access key is answered by its preset and folder, and asks only about itself", async () => {
  const app = { clientId: "app", secret: "the secret of the app" };
  const body = JSON.stringify({ keyId: app.clientId, secret: app.secret, can: "read", folder: "own/" });
  const made = await api.request("POST", "/v1/keys", { headers: { "content-type": "application/json" }, body });
  assert.equal(made.status, 201, made.text);
  await assertAgrees(app, "get own/a", /^allowed: the key's preset read$/, [["GET /own/a", true]]);
  await assertAgrees(app, "put own/a", /^refused: nothing$/, [["PUT /own/a", false]]);
  await assertAgrees(app, "get docs/a", /^refused: nothing$/, [["GET /docs/a", false]]);
  assert.equal((await ask("app", "get own/a", app)).status, 200);
  assert.equal((await ask("alice", "get own/a", app)).status, 403);
  assert.equal((await ask("app", "get own/a", alice)).status, 403);
});

test("Can: a disabled group or user refuses everything, also for a service account", async () => {
  const assertRefused = async (expected: RegExp) => {
    for (const as of [alice, bot]) await assertAgrees(as, "get own/a", expected, [["GET /own/a", false]]);
  };
  await groups.set(grant, "staff", { isDisabled: true });
  await assertRefused(/^refused: group-disabled$/);
  await groups.set(grant, "staff", { isDisabled: false });
  await users.set(grant, "alice", { isDisabled: true });
  await assertRefused(/^refused: disabled$/);
  await users.set(grant, "alice", { isDisabled: false });
});

test("Can: a user asks only about itself and its service accounts, and a wrong question is refused", async () => {
  await users.add(grant, { name: "bert", password: "the password of bert" });
  for (const [name, question, as, expected] of [
    ["alice", "get docs/near/a", alice, /^200 .*depends/],
    ["alice-bot", "get /", alice, /^200 .*"path":"\/"/],
    ["alice", "get own/a", bot, /^403/],
    ["bert", "get own/a", alice, /^403/],
    ["nobody", "get own/a", alice, /^403/],
    ["nobody", "get own/a", undefined, /^404/],
    ["alice", "read own/a", undefined, /^400 .*list, get, add, put, delete, lock, bucket, configure, or an S3 action/],
    ["alice", "s3:Get* own/a", undefined, /^400/],
    ["alice", "get ", undefined, /^400/],
    ["alice", "get /own/a", undefined, /^400 .*invalid-name/],
  ] as const) {
    const { status, text } = await ask(name, question, as);
    assert.match(`${status} ${text}`, expected, `${name} ${question}`);
  }
});

test("Rights: users and service accounts are shown with what a Deny takes and a bucket policy gives", async () => {
  const noDeleting = documentOf(statement("Deny", "s3:DeleteObject", "*"));
  await policies.set(grant, { name: "no-deleting", document: noDeleting });
  await users.set(grant, "alice", { policies: ["no-deleting"] });
  await allow({ "own/": ["get", "delete"] });
  const heir = await users.addServiceAccount(grant, { parent: "alice" });
  const expected = ["own/", "shared/", "team/"].map((prefix) => ({ prefix, actions: ["get"] }));
  const current = await service.authenticate({ clientId: cluster.client, secret: cluster.secret });
  const listed = (await service.keys(current)).find(({ keyId }) => keyId === heir.key.keyId);
  assert.deepEqual((await users.get(current, "alice")).effectiveRights, expected);
  assert.deepEqual(listed?.effectiveRights, expected);
  assert.deepEqual((await service.authenticate(alice)).rights, expected);
});

test("Can: a path without its slash is the folder that exists or that a right names, unless it is a file", async () => {
  const as = { clientId: "clara", secret: "the password of clara" };
  const current = await service.authenticate({ clientId: cluster.client, secret: cluster.secret });
  const document = documentOf(
    statement("Allow", "s3:GetObject", "team/*"),
    statement("Allow", "s3:GetObject", "later/*"),
    ...["secret/*", "planned/*", "both/*", "exact"].map((path) => statement("Deny", "s3:GetObject", `team/${path}`)),
  );
  await policies.set(current, { name: "clara", document });
  await users.add(current, { name: as.clientId, password: as.secret, policies: ["clara"] });
  for (const name of ["team/secret/a", "team/open/a", "team/both", "team/both/a"])
    assert.equal((await owner(`PUT /${name}`, { body: "text" })).status, 200);
  for (const [question, expected, asker] of [
    ["get team/secret", "refused team/secret/"],
    ["s3:GetObject team/secret", "refused team/secret/"],
    ["get team/planned", "refused team/planned/"],
    ["get team/open", "allowed team/open/"],
    ["get team", "depends team/"],
    ["get later", "allowed later/"],
    ["get shared", "refused shared/"],
    ["get team/both", "allowed team/both"],
    ["get team/exact", "refused team/exact"],
    ["get team/new.txt", "allowed team/new.txt"],
    ["get team/secret", "refused team/secret/", as],
    // She may not list these, so she must not learn that they exist.
    ["get team/open", "allowed team/open", as],
    ["get docs/secret", "refused docs/secret", as],
  ] as const) {
    const { answer, path } = JSON.parse((await ask("clara", question, asker)).text) as AccessAnswer;
    assert.equal(`${answer} ${path}`, expected, question);
  }
});
