import assert from "node:assert/strict";
import { test } from "node:test";
import { allRights } from "../../../node/catalog/model/rights.ts";
import { accessLimits } from "../../../node/service/access/limits.ts";
import { factsOf, s3Actions } from "../../../node/service/policy/actions.ts";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { root } from "../support/s3-port.ts";
import {
  account,
  bucket,
  documentOf,
  type Files,
  group,
  importSettings,
  policy,
  read,
  secret,
  user,
  volumeOf,
} from "./system-volume.ts";

useCheapKeyDerivation();

const gets = (...prefixes: readonly string[]) => prefixes.map((prefix) => ({ prefix, actions: ["get"] }));
const unknownCondition = { Condition: { StringEquals: { "ldap:user": "someone" } } };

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

test("Import: readonly and writeonly allow what they did in MinIO, which is less than the rights get and put", async (t) => {
  const { service } = await importSettings(t, volumeOf(user("anna", "readonly"), user("bob", "writeonly")));
  const allowed = async (clientId: string, right: "get" | "add" | "put") => {
    const { access } = await service.authenticate({ clientId, secret });
    return s3Actions.filter(
      (action) => factsOf(action).answersFor.includes(right) && access.reach(right, "docs/a", { action }) !== "none",
    );
  };
  assert.deepEqual(
    [await allowed("anna", "get"), await allowed("bob", "add"), await allowed("bob", "put")],
    [["s3:GetObject", "s3:GetObjectVersion"], ["s3:PutObject"], ["s3:PutObject"]],
  );
});

test("Import: a refused policy keeps what deposito knows of it, and its refused Deny denies everything", async (t) => {
  const allow = (...Action: readonly string[]) => ({ Effect: "Allow", Action, Resource: ["arn:aws:s3:::docs/*"] });
  const Statement = [
    allow("admin:*", "s3:GetObject"),
    { ...allow("s3:PutObject"), ...unknownCondition },
    { Effect: "Deny", Action: ["admin:CreateUser"] },
  ];
  const { rightsOf, reported } = await importSettings(
    t,
    volumeOf(
      policy("deny", "secret/*", { Effect: "Deny", ...unknownCondition }),
      { "config/iam/policies/mixed/policy.json": { Policy: { Version: "2012-10-17", Statement } } },
      policy("single", "docs/a.txt", unknownCondition),
      group("guests", "deny", ["carl"]),
      user("anna", "mixed,single,removed"),
      user("bob", "readwrite,deny"),
      user("carl", "readwrite"),
      user("emil", "diagnostics,readonly"),
      account("narrow", "emil", { own: documentOf("*", unknownCondition) }),
    ),
  );
  assert.deepEqual([await rightsOf("anna"), await rightsOf("emil")], [gets("docs/"), gets("")]);
  for (const id of ["bob", "carl", "narrow"]) assert.deepEqual(await rightsOf(id), [], id);
  assert.deepEqual(reported, [
    ...["deny", "mixed", "single"].map((name) => `user-policy: policy ${name}`),
    "user-rights: policies of user emil",
    "service-account: policy of service account narrow",
  ]);
});

test("Import: a refused policy still decides who reads the metrics and who makes service accounts", async (t) => {
  const admin = (name: string, Effect: string, ...Action: readonly string[]): Files => ({
    [`config/iam/policies/${name}/policy.json`]: { Policy: { Version: "2012-10-17", Statement: [{ Effect, Action }] } },
  });
  const { service, reported } = await importSettings(
    t,
    volumeOf(
      admin("no-admin", "Deny", "admin:*"),
      admin("monitor", "Allow", "admin:Prometheus", "admin:ServerInfo"),
      user("anna", "consoleAdmin,no-admin"),
      user("bob", "monitor"),
    ),
  );
  const scrapes = async (clientId: string) =>
    (await service.authenticate({ clientId, secret })).access.reach("any", "", { action: "admin:Prometheus" });
  assert.deepEqual(
    [await scrapes("anna"), await scrapes("bob"), reported],
    ["none", "all", ["user-policy: policy monitor", "user-policy: policy no-admin", "warning: user anna"]],
  );
  const anna = await service.authenticate({ clientId: "anna", secret });
  await assert.rejects(service.users.addServiceAccount(anna, { parent: "anna" }), /denies admin:CreateServiceAccount/);
});

test("Import: consoleAdmin makes an administrator, unless something limits the user, which is then reported", async (t) => {
  const { service, reported } = await importSettings(
    t,
    volumeOf(
      policy("deny", "docs/*", { Effect: "Deny" }),
      user("anna", "consoleAdmin"),
      user("bob"),
      group("admins", "consoleAdmin", ["bob"]),
      user("cleo", "consoleAdmin,deny"),
      user("dora", "readwrite"),
      account("app", "anna"),
    ),
  );
  const operates = async (clientId: string) => (await service.authenticate({ clientId, secret })).isOperator;
  assert.deepEqual(await Promise.all(["anna", "bob", "cleo", "dora", "app"].map(operates)), [
    true,
    true,
    false,
    false,
    false,
  ]);
  assert.deepEqual(reported, ["warning: user cleo"]);
});

test("Import: an administrator depends on a group only if consoleAdmin came from groups alone", async (t) => {
  const { service, grant } = await importSettings(
    t,
    volumeOf(
      user("anna", "consoleAdmin"),
      user("bob"),
      group("admins", "consoleAdmin", ["anna", "bob"]),
      group("staff", "readonly", ["bob"]),
    ),
  );
  assert.deepEqual(
    (await Array.fromAsync(service.users.list(grant))).map((each) => each.promotedThrough),
    [undefined, ["admins"]],
  );
});

test("Import: what stands in for a refused statement lets nobody read the metrics", async (t) => {
  const { service } = await importSettings(
    t,
    volumeOf(
      policy("allow", "docs/*", unknownCondition),
      policy("deny", "*", { Effect: "Deny", Action: ["admin:*"], ...unknownCondition }),
      user("anna", "allow"),
      user("bob", "consoleAdmin,deny"),
      account("of-root", root.clientId, { own: documentOf("docs/*", unknownCondition) }),
    ),
  );
  const scrapes = async (clientId: string) =>
    (await service.authenticate({ clientId, secret })).access.reach("any", "", { action: "admin:Prometheus" });
  assert.deepEqual(await Promise.all(["anna", "bob", "of-root"].map(scrapes)), ["none", "none", "none"]);
});

test("Import: a job that adds the users and attaches their policies again gives none of them more", async (t) => {
  const { service, grant, rightsOf, reported } = await importSettings(
    t,
    volumeOf(
      policy("readonly", "docs/*"),
      policy("writeonly", "docs/a.txt", unknownCondition),
      policy("deny", "secret/*", { Effect: "Deny", ...unknownCondition }),
      group("a,b", "deny", ["carl"]),
      group("paused,long", "", ["dora"], "disabled"),
      user("anna", "readonly,writeonly"),
      user("bob", "readwrite,deny"),
      user("carl", "readwrite"),
      user("dora", "readwrite"),
    ),
  );
  const job = { anna: ["readonly", "writeonly"], bob: ["readwrite", "deny"], carl: ["readwrite"], dora: ["readwrite"] };
  await service.policies.set(grant, { name: "readonly", document: JSON.stringify(documentOf("docs/*")) });
  for (const [name, policies] of Object.entries(job)) {
    await service.users.set(grant, name, { password: secret, isDisabled: false, policies });
    assert.deepEqual(await rightsOf(name), name === "anna" ? gets("docs/") : [], name);
  }
  assert.deepEqual(reported.slice(-3), [
    "group: group paused,long",
    ...["carl", "dora"].map((name) => `user-rights: policies of user ${name}`),
  ]);
  await service.groups.set(grant, "restricted-in-minio", { removeMembers: ["dora"] });
  assert.deepEqual(await rightsOf("dora"), allRights);
});

test("Import: users whom LDAP had shut out have no rights, also if only its identities show that it was on", async (t) => {
  const name = "uid=x,dc=example";
  const local = [user("anna", "readwrite"), account("of-anna", "anna"), account("of-root", root.clientId)];
  const mapping = (path: string) => ({ [`config/iam/policydb/${path}.json`]: { policy: "readonly" } });
  const isShutOut = async (files: Files) =>
    (await read(volumeOf(...local, files))).reported.includes("shut-out-user: user anna");
  const config = { "config/config.json": { identity_ldap: { _: [{ key: "server_addr", value: "ldap:636" }] } } };
  for (const trace of [config, mapping(`groups/${name}`), account("of-ldap", name)])
    assert.equal(await isShutOut(trace), true);
  assert.equal(await isShutOut(mapping("sts-users/hash-of-an-openid-subject")), false);

  const { service, grant, rightsOf } = await importSettings(t, volumeOf(...local, mapping(`sts-users/${name}`)));

  assert.deepEqual(await Promise.all(["anna", "of-anna", "of-root"].map(rightsOf)), [[], [], allRights]);
  await service.groups.set(grant, "shut-out-in-minio", { isDisabled: false });
  assert.deepEqual(await rightsOf("of-anna"), allRights);
});

test("Import: the Helm chart's user and its service accounts are warned of, and have rights once it has a password", async (t) => {
  const published = { secretKey: "console123" };
  const { service, grant, rightsOf, reported } = await importSettings(
    t,
    volumeOf(
      user("console", "consoleAdmin", published),
      user("anna"),
      group("staff", "readonly", ["anna", "console"]),
      account("app", "console"),
      account("console-svcacct", "anna", published),
    ),
  );
  const publishedRights = async (clientId: string) =>
    (await service.authenticate({ clientId, secret: published.secretKey })).rights;
  const subjects = ["user console", "service account app", "service account console-svcacct"];
  assert.deepEqual(
    reported,
    subjects.map((subject) => `warning: ${subject}`),
  );
  for (const id of ["console", "console-svcacct"]) assert.deepEqual(await publishedRights(id), []);
  assert.deepEqual([await rightsOf("app"), await rightsOf("anna")], [[], gets("")]);
  await service.users.set(grant, "console", { password: secret });
  assert.deepEqual(await rightsOf("app"), allRights);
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

test("Import: nobody has rights if a file that may hold a Deny is damaged or encrypted", async () => {
  for (const path of ["policies/p/policy.json", "groups/g/members.json", "policydb/groups/g.json"])
    for (const content of [null, Buffer.from("{"), Buffer.from([0xff, 0xfe])]) {
      const result = await read(volumeOf(user("anna", "readwrite"), { [`config/iam/${path}`]: content }));
      assert.deepEqual(result.settings.groups, [
        { name: "restricted-in-minio", policies: [], isDisabled: true, members: ["anna"] },
      ]);
      assert.deepEqual(result.reported.slice(1), ["user-rights: policies of user anna"]);
    }
});

test("Import: users and service accounts that cannot be kept are reported, without their secrets", async () => {
  const { settings, reported, problems } = await read(
    volumeOf(
      user("a/b"),
      user("padded", "", { secretKey: ` ${secret}` }),
      user(root.clientId),
      user("anna"),
      { "config/iam/users/cut/identity.json": Buffer.from(`{"credentials":{"secretKey":${secret}`) },
      { "config/iam/policydb/sts-users/x.json": { policy: "readwrite" } },
      account("of-namesake", root.clientId),
      account("of-old-root", "minioadmin"),
      account("swapped", "other", { parentUser: "anna" }),
    ),
  );
  assert.deepEqual([settings.users.map(({ name }) => name), settings.serviceAccounts], [["anna"], []]);
  assert.deepEqual(reported, [
    "user-file: .minio.sys/config/iam/users/cut/identity.json",
    "external-user: LDAP or OpenID identity x",
    ...["a/b", "padded", root.clientId].map((name) => `local-user: user ${name}`),
    ...["of-namesake", "of-old-root", "swapped"].map((id) => `service-account: service account ${id}`),
  ]);
  assert.doesNotMatch(JSON.stringify(problems), /a-secret/);
});

test("Import: what exceeds the limits on keys and policies is reported, whatever the order of the files", async (t) => {
  for (const what of ["keys", "policies"] as const) t.mock.property(accessLimits, what, 20);
  const numbers = Array.from({ length: 21 }, (_, at) => String(1000 + at));
  const files = [
    ...numbers.map((number) => policy(number, `${number}/*`)),
    ...numbers.slice(2).map((number) => user(number)),
    user("1001", numbers.slice(0, 11).join()),
  ];
  const { settings, reported } = await read(volumeOf(...files));
  assert.deepEqual(reported, [
    "user-policy: policy 1020",
    "user-rights: policies of user 1001",
    "local-user: user 1020",
  ]);
  assert.equal(JSON.stringify((await read(volumeOf(...files.toReversed()))).settings), JSON.stringify(settings));
});

test("Import: a warning names those who could read older versions in MinIO, and now cannot", async () => {
  const { reported, problems } = await read(
    volumeOf(
      bucket("docs", {
        VersioningConfigXML: "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>",
      }),
      bucket("logs"),
      policy("home", "docs/${aws:username}/*"),
      policy("history", "docs/*", { Action: ["s3:GetObject*"] }),
      policy("logs", "logs/*"),
      user("anna"),
      group("staff", "home", ["anna", "bob"]),
      user("bob", "history"),
      user("carl", "logs"),
      user("dora", "readonly"),
      account("of-bob", "bob", { own: documentOf("docs/*") }),
    ),
  );
  assert.deepEqual(reported, ["warning: user anna", "warning: service account of-bob"]);
  assert.match(problems[0]?.reason ?? "", /allow it s3:GetObjectVersion$/);
});

test("Import: a policy keeps any name that MinIO allows, because a provider's claim may have it", async (t) => {
  const names = ["no payroll", "não", "team/a", "x".repeat(255)];
  const { service, grant, reported } = await importSettings(
    t,
    volumeOf(...names.map((name) => policy(name, "secret/*", { Effect: "Deny" })), user("anna", names.join())),
  );
  assert.deepEqual([reported, names.filter((name) => service.policies.exists(grant, name))], [[], names]);
});

test("Import: at the limit on policies those with a Deny come first, and losing one needs a consent of its own", async (t) => {
  t.mock.property(accessLimits, "policies", 20);
  const denying = Array.from({ length: 21 }, (_, at) => policy(`z${1000 + at}`, "secret/*", { Effect: "Deny" }));
  const { reported } = await read(volumeOf(policy("allow", "docs/*"), ...denying));
  assert.deepEqual(reported, ["user-policy: policy allow", "lost-denial: policy z1020"]);
});

test("Import: a warning names each policy that tests the caller's address", async () => {
  const byAddress = { Condition: { IpAddress: { "aws:SourceIp": ["127.0.0.1/32"] } } };
  const { reported } = await read(
    volumeOf(
      bucket("docs", { PolicyConfigJSON: JSON.stringify(documentOf("docs/*", { ...byAddress, Principal: "*" })) }),
      policy("office", "docs/*", byAddress),
      policy("plain", "docs/aws:SourceIp"),
      account("app", root.clientId, { own: documentOf("docs/*", byAddress) }),
    ),
  );
  assert.deepEqual(reported, [
    "warning: policy of bucket docs",
    "warning: policy office",
    "warning: policy of service account app",
  ]);
});

test("Import: a policy with many wildcards is taken whole", async (t) => {
  const Resource = Array.from({ length: 70 }, (_, at) => `arn:aws:s3:::docs/${at}/*/public/*`);
  const own = documentOf("", { Resource });
  const { service, reported } = await importSettings(
    t,
    volumeOf(policy("costly", "", { Resource }), user("anna", "costly"), account("job", root.clientId, { own })),
  );
  assert.deepEqual(reported, []);
  for (const clientId of ["anna", "job"]) {
    const grant = await service.authenticate({ clientId, secret });
    assert.deepEqual([grant.may("get", "docs/69/a/public/b"), grant.may("get", "docs/69/a/b")], [true, false]);
  }
});
