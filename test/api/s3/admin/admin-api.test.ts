import assert from "node:assert/strict";
import crypto from "node:crypto";
import { test } from "node:test";
import { systemRandom } from "../../../../node/base/random-source.ts";
import { Envelopes } from "../../../../node/s3-format/admin/envelope.ts";
import { useCheapKeyDerivation } from "../../../support/cheap-key-derivation.ts";
import { startS3Server } from "../support/start-server.ts";

useCheapKeyDerivation();

const { cluster, s3 } = await startS3Server(2);
const envelopes = new Envelopes({ clock: cluster.clock, random: systemRandom });
const owner = { clientId: cluster.client, secret: cluster.secret };
const base = "/minio/admin/v3/";
await s3.request("PUT", "/photos");
await s3.request("PUT", "/photos/cat", { body: "a cat" });

interface Key {
  readonly clientId: string;
  readonly secret: string;
}

interface Answer {
  readonly status: number;
  readonly json: Readonly<Record<string, unknown>>;
}

/** `line` is `<method> <call>`. An object is sent encrypted, and a text as it is. */
async function admin(line: string, content?: object | string, as: Key = owner): Promise<Answer> {
  const [method = "", call] = line.split(" ");
  const body = typeof content === "object" ? await sealed(JSON.stringify(content), as) : content;
  const headers = s3.sign(method, base + call, { as, body: body ?? "" });
  const response = await fetch(`http://127.0.0.1:${s3.port}${base}${call}`, { method, headers, body: body ?? null });
  const bytes = Buffer.from(await response.arrayBuffer());
  const isSealed = response.headers.get("content-type") === "application/octet-stream";
  const text = String(isSealed ? await envelopes.open(bytes, as) : bytes);
  return { status: response.status, json: JSON.parse(text || "{}") as Answer["json"] };
}

function sealed(text: string, as: Key = owner): Promise<Buffer<ArrayBuffer>> {
  return envelopes.seal(Buffer.from(text), as).then((bytes) => Buffer.from(bytes));
}

async function ok(...call: Parameters<typeof admin>): Promise<Answer["json"]> {
  const { status, json } = await admin(...call);
  assert.ok(status < 300, `${call[0]}: ${JSON.stringify(json)}`);
  return json;
}

/** Matches `<status> <code> <message>`. */
async function refused(expected: RegExp, ...call: Parameters<typeof admin>): Promise<void> {
  const { status, json } = await admin(...call);
  assert.match([status, json["Code"], json["Message"]].join(" "), expected);
}

async function addUser(clientId: string, policies?: string): Promise<Key> {
  await ok(`PUT add-user?accessKey=${clientId}`, { secretKey: "a password", status: "enabled" });
  if (policies) await ok(`PUT set-user-or-group-policy?isGroup=false&policyName=${policies}&userOrGroup=${clientId}`);
  return { clientId, secret: "a password" };
}

const policy = (Action: string, path = "photos/*") => ({
  Version: "2012-10-17",
  Statement: [{ Effect: "Allow", Action, Resource: `arn:aws:s3:::${path}` }],
});
const read = async (as: Key) => (await s3.request("GET", "/photos/cat", { as })).status;
const write = async (as: Key) => (await s3.request("PUT", "/photos/cat", { as, body: "a cat" })).status;

test("mc admin: a user is added, listed, disabled, given a new password and removed", async () => {
  const ana = await addUser("ana", "readonly");
  const info = { policyName: "readonly", status: "enabled" };
  assert.deepEqual([await ok("GET user-info?accessKey=ana"), (await ok("GET list-users"))["ana"]], [info, info]);
  assert.deepEqual([await read(ana), await write(ana)], [200, 403]);
  await ok("PUT set-user-status?accessKey=ana&status=disabled");
  assert.deepEqual([await read(ana), (await ok("GET user-info?accessKey=ana"))["status"]], [403, "disabled"]);
  await ok("PUT add-user?accessKey=ana", { secretKey: "another password", status: "enabled" });
  assert.deepEqual([await read(ana), await read({ ...ana, secret: "another password" })], [403, 200]);
  await ok("DELETE remove-user?accessKey=ana");
  await refused(/^404 XMinioAdminNoSuchUser/, "GET user-info?accessKey=ana");
});

test("mc admin: an administrator is shown with consoleAdmin, and detaching that demotes", async () => {
  const chief = await addUser("chief");
  await cluster.node(0).service.users.set(cluster.grant, "chief", { isAdministrator: true });
  const info = { policyName: "consoleAdmin", status: "enabled" };
  assert.deepEqual([await ok("GET user-info?accessKey=chief"), (await ok("GET list-users"))["chief"]], [info, info]);
  assert.deepEqual((await ok("GET idp/builtin/policy-entities?policy=consoleAdmin"))["policyMappings"], [
    { policy: "consoleAdmin", users: ["chief"], groups: null },
  ]);
  await ok("POST idp/builtin/policy/detach", { user: "chief", policies: ["consoleAdmin"] });
  assert.deepEqual([await read(chief), await ok("GET user-info?accessKey=chief")], [403, { status: "enabled" }]);
});

test("mc admin: a policy gives its rights while it is attached, and is not removed meanwhile", async () => {
  const rui = await addUser("rui", "readonly");
  const attachment = { user: "rui", policies: ["photos"] };
  await refused(/^404 XMinioAdminNoSuchPolicy/, "POST idp/builtin/policy/attach", attachment);
  await ok("PUT add-canned-policy?name=photos", JSON.stringify(policy("s3:PutObject")));
  assert.deepEqual(await ok("GET info-canned-policy?name=photos"), policy("s3:PutObject"));
  assert.deepEqual((await ok("GET list-canned-policies"))["photos"], policy("s3:PutObject"));
  assert.deepEqual((await ok("POST idp/builtin/policy/attach", attachment))["policiesAttached"], ["photos"]);
  await refused(/^400 XMinioAdminPolicyChangeAlreadyApplied/, "POST idp/builtin/policy/attach", attachment);
  assert.equal(await write(rui), 200);
  await refused(/^400 XMinioIAMPolicyInUse/, "DELETE remove-canned-policy?name=photos");
  await ok("POST idp/builtin/policy/detach", attachment);
  assert.equal(await write(rui), 403);
  await ok("DELETE remove-canned-policy?name=photos");
  await refused(/^404 XMinioAdminNoSuchPolicy/, "GET info-canned-policy?name=photos&v=2");
});

test("mc admin: a user who may read a bucket sees the settings that its policy allows it to get", async () => {
  await s3.request("PUT", "/settings", { headers: { "x-amz-bucket-object-lock-enabled": "true" } });
  const anyone = policy("s3:GetObject", "settings/*").Statement.map((each) => ({ ...each, Principal: "*" }));
  const cors = "<CORSRule><AllowedOrigin>*</AllowedOrigin><AllowedMethod>GET</AllowedMethod></CORSRule>";
  const documents = {
    policy: JSON.stringify({ Statement: anyone }),
    cors: `<CORSConfiguration>${cors}</CORSConfiguration>`,
    tagging: "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>",
  };
  for (const [name, body] of Object.entries(documents))
    assert.ok((await s3.request("PUT", `/settings?${name}`, { body })).status < 300, name);
  await ok("PUT add-canned-policy?name=reader", JSON.stringify(policy("s3:Get*", "settings/*")));
  const reader = await addUser("reader", "reader");
  const names = [...Object.keys(documents), "location", "versioning", "object-lock", "policyStatus"];
  const readAll = (as: Key) =>
    Promise.all(names.map(async (name) => (await s3.request("GET", `/settings?${name}`, { as })).text));
  assert.deepEqual(await readAll(reader), await readAll(owner));
  assert.equal((await s3.request("GET", "/settings?uploads", { as: reader })).status, 403);
  assert.equal((await s3.request("DELETE", "/settings")).status, 204);
});

test("mc admin: a service account has its parent's rights, narrowed by its policy", async () => {
  await addUser("eva", "readwrite");
  const expiration = new Date(cluster.clock.wallMs() + 60_000).toISOString();
  const fields = { name: "backup", description: "at night", expiration };
  const created = { ...fields, targetUser: "eva", policy: policy("s3:GetObject") };
  const { credentials } = await ok("PUT add-service-account", created);
  const { accessKey, secretKey } = credentials as { accessKey: string; secretKey: string };
  const key = { clientId: accessKey, secret: secretKey };
  assert.deepEqual([await read(key), await write(key)], [200, 403]);
  const listed = { ...fields, accessKey, parentUser: "eva", accountStatus: "on", impliedPolicy: false };
  assert.deepEqual(await ok("GET list-service-accounts?user=eva"), { accounts: [listed] });
  const info = await ok(`GET info-service-account?accessKey=${accessKey}`);
  assert.deepEqual(info, { ...listed, policy: JSON.stringify(created.policy) });
  await ok("PUT add-service-account", { targetUser: "eva", accessKey: "lasting", secretKey: "never expires" });
  assert.ok(!("expiration" in (await ok("GET info-service-account?accessKey=lasting"))));
  await refused(/^404 XMinioInvalidIAMCredentials/, "DELETE delete-service-account?accessKey=eva");
  await ok(`DELETE delete-service-account?accessKey=${accessKey}`);
  assert.equal(await read(key), 403);
});

test("mc admin: Go's zero time means no expiry, for a new service account and in an edit", async () => {
  const zero = "0001-01-01T00:00:00Z";
  const expires = async () => "expiration" in (await ok("GET info-service-account?accessKey=zero"));
  await ok("PUT add-service-account", { accessKey: "zero", secretKey: "never expires", expiration: zero });
  assert.equal(await expires(), false);
  for (const newExpiration of [new Date(cluster.clock.wallMs() + 3_600_000).toISOString(), zero]) {
    await ok("POST update-service-account?accessKey=zero", { newExpiration });
    assert.equal(await expires(), newExpiration !== zero);
  }
  await ok("DELETE delete-service-account?accessKey=zero");
});

test("mc admin: info reports the nodes and the caller's files", async () => {
  cluster.takeDown(1);
  const { buckets, objects, usage, servers } = await ok("GET info?metrics=false").finally(() => cluster.bringUp(1));
  assert.deepEqual([buckets, objects, usage], [{ count: 1 }, { count: 1 }, { size: 5 }]);
  assert.deepEqual(
    (servers as { state: string }[]).map(({ state }) => state),
    ["online", "offline"],
  );
});

test("mc admin: a group gives its policy to its members, and is removed only when it is empty", async () => {
  const member = await addUser("member");
  const update = (fields: object) => JSON.stringify({ group: "team", groupStatus: "", ...fields });
  await refused(/^404 XMinioAdminNoSuchUser/, "PUT update-group-members", update({ members: ["nobody"] }));
  await ok("PUT update-group-members", update({ members: ["member"], isRemove: false }));
  await ok("POST idp/builtin/policy/attach", { group: "team", policies: ["readonly"] });
  assert.equal(await read(member), 200);
  assert.deepEqual(await ok("GET user-info?accessKey=member"), { memberOf: ["team"], status: "enabled" });
  await ok("PUT set-group-status?group=team&status=disabled");
  const { status, members, policy: attached } = await ok("GET group?group=team");
  assert.deepEqual([status, members, attached], ["disabled", ["member"], "readonly"]);
  assert.equal(await read(member), 403);
  const removal = update({ members: null, isRemove: true });
  await refused(/^400 XMinioAdminGroupNotEmpty/, "PUT update-group-members", removal);
  await ok("PUT update-group-members", update({ members: ["member"], isRemove: true }));
  await ok("PUT update-group-members", removal);
  assert.deepEqual(await ok("GET groups"), []);
});

test("mc admin: a user manages its own service accounts, and no others", async () => {
  const maker = await addUser("maker", "readonly");
  const job = { clientId: "maker-job", secret: "a password" };
  await ok("PUT add-service-account", { accessKey: job.clientId, secretKey: job.secret }, maker);
  assert.deepEqual([await read(job), await write(job)], [200, 403]);
  await refused(/^403/, "PUT add-service-account", {}, job);
  await refused(/^403/, "PUT add-service-account", { targetUser: owner.clientId }, maker);
  await refused(/^403/, "DELETE delete-service-account?accessKey=maker-job", undefined, await addUser("neighbour"));
  await ok("DELETE delete-service-account?accessKey=maker-job", undefined, maker);
  assert.deepEqual(await ok("GET list-service-accounts", undefined, maker), { accounts: [] });
});

test("mc admin: no key is derived for a caller without full access, or for a call that is refused anyway", async (t) => {
  const user = await addUser("boss", "consoleAdmin");
  const derivations = t.mock.method(crypto, "argon2");
  const [call, body] = ["PUT add-user?accessKey=new", "\0".repeat(100)];
  await refused(/^403 AccessDenied/, call, body, user);
  await refused(/^403 AccessDenied/, "GET list-users", undefined, user);
  await refused(/^403 SignatureDoesNotMatch/, call, body, { ...owner, secret: "a guess" });
  await refused(/^400 .*must not contain "policy"/, `${call}&policy=readwrite`, body);
  await refused(/^400 EntityTooLarge/, call, "\0".repeat(33 * 1024));
  assert.equal((await s3.send("GET", `${base}list-users`)).status, 403);
  const date = new Date(cluster.clock.wallMs()).toUTCString();
  const signature = crypto.createHmac("sha1", owner.secret).update(`GET\n\n\n${date}\n${base}list-users`);
  const headers = { date, authorization: `AWS ${owner.clientId}:${signature.digest("base64")}` };
  assert.match((await s3.send("GET", `${base}list-users`, { headers })).text, /signature of version 4/);
  assert.equal(derivations.mock.callCount(), 0);
});

test("mc admin: a body that differs from the signed one changes nothing", async () => {
  const url = `${base}add-canned-policy?name=swapped`;
  const headers = s3.sign("PUT", url, { body: JSON.stringify(policy("s3:GetObject")) });
  const { text } = await s3.send("PUT", url, { headers, body: JSON.stringify(policy("s3:PutObject")) });
  assert.match(text, /XAmzContentSHA256Mismatch/);
  await refused(/^404/, "GET info-canned-policy?name=swapped");
});

test("mc admin: every call and field that is not honoured is refused by name", async () => {
  const denial = JSON.stringify(policy("s3:*")).replace("Allow", "Deny");
  const create = "PUT add-canned-policy?name=bad";
  await refused(/^400 XMinioMalformedIAMPolicy .*Effect/, create, denial.replace("Deny", "Forbid"));
  await refused(/has the field Effect twice/, create, denial.replace('"Deny"', '"Deny","Effect":"Allow"'));
  await refused(/^400 .*takes no body/, "PUT set-user-status?accessKey=eva&status=enabled", "text");
  await refused(/^400 .*accessKey in the query is missing/, "GET user-info");
  await refused(/^400 .*must be encrypted/, "PUT add-user?accessKey=new", "{}");
  await refused(/^400 .*policy attach/, "PUT add-user?accessKey=new", { secretKey: "a password", policy: "readonly" });
  await refused(/^400 .*must not contain "quota"/, "PUT add-service-account", { quota: 1 });
  await refused(/^400 .*status in the body/, "PUT add-service-account", { status: "paused" });
  await refused(/^400 .*in the past/, "PUT add-service-account", { expiration: "1971-01-01T00:00:00Z" });
  await refused(/^404 XMinioAdminNoSuchGroup/, "POST idp/builtin/policy/attach", {
    group: "staff",
    policies: ["readonly"],
  });
  await refused(
    /^404 XMinioAdminNoSuchGroup/,
    "PUT set-user-or-group-policy?isGroup=true&policyName=readonly&userOrGroup=eva",
  );
  await refused(/^400 .*either a user or a group/, "POST idp/builtin/policy/attach", {
    user: "eva",
    group: "staff",
    policies: ["readonly"],
  });
  await refused(/^501 .*GET temporary-account-info is not supported: .*sts-revoke/, "GET temporary-account-info");
  assert.equal((await s3.request("GET", "/minio/admin/v4/info")).status, 426);
  const nested = await sealed(`{"policy":${"[".repeat(15_000)}${"]".repeat(15_000)}}`);
  assert.equal((await s3.request("PUT", `${base}add-service-account`, { body: nested })).status, 400);
});

test("mc admin: an object in a bucket named minio can be read, but no unknown call is stored there", async () => {
  await s3.request("PUT", "/minio");
  await s3.request("PUT", `/all-files${base}old`, { body: "text" });
  assert.equal((await s3.request("GET", `${base}old`)).text, "text");
  await refused(/^501 .*set-config-kv is not supported.*deposito status/, "PUT set-config-kv", "text");
  await refused(/^501 /, "DELETE del-config-kv");
  await s3.request("DELETE", `/all-files${base}old`);
  assert.equal((await s3.request("DELETE", "/minio")).status, 204);
});

test("mc admin: an edit with only empty values is refused, so that nobody takes the old secret for replaced", async () => {
  await ok("PUT add-service-account", { accessKey: "unrotated" });
  for (const edit of [{}, { newSecretKey: "" }, { newPolicy: null }])
    await refused(/^400 .*nothing to change/, "POST update-service-account?accessKey=unrotated", edit);
  await ok("POST update-service-account?accessKey=unrotated", { newPolicy: {} });
});
