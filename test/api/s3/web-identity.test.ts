import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { InProcessServer, rootVariables } from "../../server/in-process-server.ts";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { startOidcProvider } from "../../support/oidc-provider.ts";

useCheapKeyDerivation();

const provider = await startOidcProvider();
const RoleArn = "arn:minio:iam:::role/RLW7nmBh15NP8uXbQRKe1D82TAQ";
const field = (xml: string, name: string) => new RegExp(`<${name}>([^<]*)`).exec(xml)?.[1] ?? "";

async function startStore(t: TestContext, openid: object | undefined) {
  const server = await InProcessServer.create(t);
  const [config, auditLog] = [join(server.folder, "config.json"), join(server.folder, "audit.log")];
  writeFileSync(config, JSON.stringify({ openid, auditLog }));
  await server.start(rootVariables(), { config });
  await server.s3("PUT", "/data");
  await server.s3("PUT", "/data/a", { body: "a" });
  /** Resolves to the response's document. */
  const assume = async (claims: object, parameters: Record<string, string> = {}, isQuery = false) => {
    const WebIdentityToken = await provider.token({ sub: "system:serviceaccount:ci:job", ...claims });
    const fixed = { Action: "AssumeRoleWithWebIdentity", Version: "2011-06-15", WebIdentityToken };
    const form = new URLSearchParams({ ...fixed, ...parameters });
    const url = `${server.s3Url}/${isQuery ? `?${form.toString()}` : ""}`;
    return (await fetch(url, { method: "POST", headers: { connection: "close" }, body: isQuery ? null : form })).text();
  };
  /** The statuses of a read and a write with the key in the document. */
  const use = async (xml: string) => {
    assert.match(xml, /<Credentials>/);
    const key = { id: field(xml, "AccessKeyId"), secret: field(xml, "SecretAccessKey") };
    const options = { key, headers: { "x-amz-security-token": field(xml, "SessionToken") } };
    return [(await server.s3("GET", "/data/a", options)).status, (await server.s3("PUT", "/data/b", options)).status];
  };
  const restart = async (changed: object | undefined) => {
    await server.stop();
    writeFileSync(config, JSON.stringify({ openid: changed }));
    await server.start(rootVariables(), { config });
  };
  return { server, restart, auditLog, assume, use };
}

test("Web identity: a token gives a key with the policies of its claim", async (t) => {
  const { server, auditLog, assume, use } = await startStore(t, provider.settings);
  const policy = "readwrite";

  await t.test("also if the token is large", async () => {
    assert.deepEqual(await use(await assume({ sub: "large", policy, roles: "x".repeat(40_000) })), [200, 200]);
  });

  await t.test("in a form or the query, with any role, and never with those of a later token", async () => {
    const reader = await assume({ policy: "readonly,unknown" }, {}, true);
    const writer = await assume({ policy }, { RoleArn: "arn:aws:iam::123456789012:role/ci", RoleSessionName: "job" });
    assert.deepEqual(
      [await use(reader), await use(writer)],
      [
        [200, 403],
        [200, 200],
      ],
    );
    assert.equal(field(reader, "SubjectFromWebIdentityToken"), "system:serviceaccount:ci:job");
  });

  await t.test("it gains nothing from the claims of a later token", async () => {
    const allow = (Action: string, fields: object) => ({ Effect: "Allow", Action, Resource: "*", ...fields });
    const Statement = [
      allow("s3:GetObject", { Resource: `arn:aws:s3:::\${jwt:nickname}/*` }),
      allow("s3:PutObject", { Condition: { "ForAnyValue:StringEquals": { "jwt:groups": "staff" } } }),
    ];
    const body = JSON.stringify({ Version: "2012-10-17", Statement });
    assert.ok((await server.s3("PUT", "/minio/admin/v3/add-canned-policy?name=claims", { body })).status < 300);
    const weak = await assume({ policy: "claims", nickname: "other" });
    const half = await assume({ policy: "claims", nickname: "data", groups: ["guests"] });
    const strong = await assume({ policy: "claims", nickname: "data", groups: ["staff"] });
    assert.deepEqual(
      [...(await use(weak)), ...(await use(half)), ...(await use(strong))],
      [403, 403, 200, 403, 200, 200],
    );
  });

  await t.test("it has what a bucket policy gives its person", async () => {
    const named = await assume({ sub: "named", policy: "readonly" });
    const other = await assume({ sub: "other", policy: "readonly" });
    const Principal = { AWS: field(named, "Arn") };
    const Statement = [{ Effect: "Allow", Principal, Action: "s3:PutObject", Resource: "arn:aws:s3:::data/*" }];
    await server.s3("PUT", "/data?policy=", { body: JSON.stringify({ Version: "2012-10-17", Statement }) });
    assert.deepEqual([...(await use(named)), ...(await use(other))], [200, 200, 200, 403]);
  });

  await t.test("Policy narrows it, and DurationSeconds may outlast the token", async () => {
    const Statement = [{ Effect: "Allow", Action: "s3:PutObject", Resource: "arn:aws:s3:::data/*" }];
    const Policy = JSON.stringify({ Version: "2012-10-17", Statement });
    const xml = await assume({ policy }, { Policy, DurationSeconds: "604800" });
    assert.deepEqual(await use(xml), [403, 200]);
    assert.equal(Math.round((Date.parse(field(xml, "Expiration")) - Date.now()) / 3_600_000), 168);
  });

  await t.test("each refusal has the code that SDKs expect", async () => {
    for (const [claims, parameters, refusal] of [
      [{ policy, exp: 1 }, {}, /ExpiredTokenException/],
      [{ policy, aud: "other" }, {}, /InvalidIdentityToken.*audience/],
      [{ policy: "unknown" }, {}, /AccessDenied.*has no policy/],
      [{ policy }, { WebIdentityToken: "" }, /MissingParameter/],
      [{ policy }, { DurationSeconds: "604801" }, /InvalidParameterValue.*900 to 604800/],
      [{ policy }, { DurationSeconds: "899" }, /InvalidParameterValue.*900 to 604800/],
      [{ policy }, { RoleArn: "arn:aws:iam:::role/readonly" }, /InvalidParameterValue.*names the policy readonly/],
      [{ policy }, { "PolicyArns.member.1.arn": "readonly" }, /InvalidParameterValue.*PolicyArns/],
    ] as const)
      assert.match(await assume(claims, parameters, true), refusal);
  });

  await server.stop();
  // Every token begins with the encoding of `{"alg"`.
  assert.doesNotMatch(readFileSync(auditLog, "utf8") + server.log.join(), /eyJhbGci/);
});

test("Web identity: a role policy needs the role's ARN, and replaces the claim", async (t) => {
  const { assume, use } = await startStore(t, { ...provider.settings, rolePolicy: ["readonly"] });
  for (const parameters of [{}, { RoleArn: `${RoleArn}x` }])
    assert.equal(field(await assume({}, parameters), "Message"), `send RoleArn=${RoleArn}`);
  assert.deepEqual(await use(await assume({ policy: "readwrite" }, { RoleArn })), [200, 403]);
});

test("Web identity: a key loses what the configuration withdraws", async (t) => {
  const settings = { ...provider.settings, rolePolicy: ["readwrite"] };
  const { server, restart, assume, use } = await startStore(t, settings);
  const key = await assume({}, { RoleArn });

  await t.test("everything without the provider or the role", async () => {
    for (const changed of [undefined, provider.settings]) {
      await restart(changed);
      assert.deepEqual(await use(key), [403, 403]);
    }
  });

  await t.test("everything while a policy of the role is missing, which is a problem", async () => {
    await restart({ ...settings, rolePolicy: ["readwrite", "no-writes"] });
    assert.deepEqual(await use(key), [403, 403]);
    await server.until("its status has the problem", async () =>
      /sign-on-failing.*no-writes/.test(JSON.stringify((await server.client().cluster()).problems)),
    );
    assert.match(await assume({}, { RoleArn }), /AccessDenied.*no-writes, which does not exist/);
  });

  await t.test("what a new policy of the role denies, which cannot be removed", async () => {
    const body = JSON.stringify({ Statement: [{ Effect: "Deny", Action: "s3:PutObject", Resource: "*" }] });
    await server.s3("PUT", "/minio/admin/v3/add-canned-policy?name=no-writes", { body });
    assert.ok((await server.s3("DELETE", "/minio/admin/v3/remove-canned-policy?name=no-writes")).status >= 400);
    assert.deepEqual(await use(key), [200, 403]);
  });
});

test("Web identity: a store starts while its provider fails, and says so, as does one without a provider", async (t) => {
  const { server, assume } = await startStore(t, { ...provider.settings, configUrl: `${provider.issuer}/absent` });
  assert.equal(field(await assume({}), "Code"), "IDPCommunicationError");
  assert.match(server.logged.join(), /identity provider cannot be used: .*absent: it responded with status 404/);
  await server.until("its status has the problem", async () =>
    ((await server.client().cluster()).problems ?? []).some(({ code }) => code === "sign-on-failing"),
  );
  assert.match(await (await startStore(t, undefined)).assume({}), /InvalidAction.*DEPOSITO_OPENID_CONFIG_URL/);
});

test("Administrators: a web identity's role that names a policy limits the key, before and after the promotion", async (t) => {
  const { server, assume, use } = await startStore(t, provider.settings);
  const asReader = () => assume({ policy: "readonly" }, { RoleArn: "arn:aws:iam:::role/readonly" });
  const [earlier, withoutRole] = [await asReader(), await assume({ policy: "readonly" })];
  await server.client().setUser(field(earlier, "AssumedRoleId"), { admin: true });
  assert.deepEqual(await use(earlier), [200, 403]);
  assert.deepEqual(await use(await asReader()), [200, 403]);
  assert.deepEqual(await use(withoutRole), [200, 200]);
});
