import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { validateConfig } from "../../../node/config/config.ts";
import { openidSchema } from "../../../node/config/openid.ts";
import { readOpenidSecret } from "../../../node/server/settings/openid-variables.ts";
import { readServerSettings } from "../../../node/server/settings/server-settings.ts";
import { temporaryFolder } from "../../support/serve.ts";

const [configUrl, clientId] = ["https://id.test/.well-known/openid-configuration", "store"];

function variables(values: Readonly<Record<string, string>>, prefix = "MINIO_IDENTITY_OPENID_"): NodeJS.ProcessEnv {
  const all = Object.entries({ CONFIG_URL: configUrl, CLIENT_ID: clientId, ...values });
  return Object.fromEntries(all.map(([name, value]) => [prefix + name, value]));
}

function read(environment: NodeJS.ProcessEnv, config?: string): unknown {
  const { node, warnings } = readServerSettings(["/data"], config === undefined ? {} : { config }, environment);
  assert.deepEqual(warnings, []);
  return node.values["openid"];
}

test("OpenID variables: each has two names, deposito's wins, and both override the file", (t) => {
  const [secretFile, config] = [join(temporaryFolder(t), "secret"), join(temporaryFolder(t), "config.json")];
  writeFileSync(secretFile, "from a file\n");
  const given = {
    CLIENT_SECRET_FILE: secretFile,
    DISPLAY_NAME: '"Our login"',
    REDIRECT_URI: "https://a.test/oauth_callback",
    SCOPES: "openid, groups",
    CLAIM_NAME: "policy",
    CLAIM_USERINFO: "on",
    ROLE_POLICY: "readonly,diagnostics",
    COMMENT: "ours",
  };
  for (const prefix of ["MINIO_IDENTITY_OPENID_", "DEPOSITO_OPENID_"])
    assert.deepEqual(read(variables(given, prefix)), {
      configUrl,
      clientId,
      clientSecret: "from a file",
      displayName: "Our login",
      redirectUri: given.REDIRECT_URI,
      scopes: ["openid", "groups"],
      claimName: "policy",
      claimUserinfo: true,
      rolePolicy: ["readonly", "diagnostics"],
    });
  assert.deepEqual(read({ ...variables({}), DEPOSITO_OPENID_CLIENT_ID: "own" }), { configUrl, clientId: "own" });
  const dynamic = variables({ REDIRECT_URI: given.REDIRECT_URI, REDIRECT_URI_DYNAMIC: "on" });
  assert.deepEqual(read(dynamic), { configUrl, clientId, redirectUri: undefined });
  writeFileSync(config, JSON.stringify({ openid: { configUrl, clientId, clientSecret: "old" } }));
  assert.deepEqual(read({ DEPOSITO_OPENID_CLIENT_SECRET: "new" }, config), {
    configUrl,
    clientId,
    clientSecret: "new",
  });
  assert.equal(read({ MINIO_IDENTITY_OPENID_ENABLE: "off" }, config), undefined);
  assert.deepEqual(read(variables({ ENABLE_OLD: "off", CLIENT_ID_OLD: "x" })), { configUrl, clientId });
});

test("OpenID variables: what cannot be honoured is refused by name, with the next step and without its value", () => {
  for (const [values, message] of [
    [{ CLIENT_ID: "" }, /OPENID_CLIENT_ID: missing/],
    [{ CONFIG_URL: "https://a:hunter2@id.test" }, /OPENID_CONFIG_URL: must be a URL/],
    [{ REDIRECT_URI: "https://a.test/hunter2" }, /OPENID_REDIRECT_URI: must be a URL that ends in \/oauth_callback/],
    [{ CLAIM_USERINFO: "hunter2" }, /OPENID_CLAIM_USERINFO: must be true or false/],
    [{ ENABLE: "hunter2" }, /OPENID_ENABLE must be on or off/],
    [{ ROLE_POLICY: "a", CLAIM_NAME: "groups" }, /OPENID_ROLE_POLICY: .*choose one/],
    [{ CLIENT_SECRET_FILE: "hunter2" }, /OPENID_CLIENT_SECRET_FILE names a file that does not exist/],
    [{ CLIENT_SECRET_B: "hunter2", CONFIG_URL_B: "x" }, /SECRET_B, \w+URL_B: deposito has one provider/],
    [{ KEYCLOAK_REALM: "hunter2" }, /OPENID_KEYCLOAK_REALM: .*disable such people/],
    [{ CLAIM_PREFIX: "hunter2" }, /OPENID_CLAIM_PREFIX: .*CLAIM_NAME/],
    [{ CLIENTSECRET: "hunter2" }, /OPENID_CLIENTSECRET: deposito has no such setting/],
  ] as const) {
    assert.throws(() => read(variables(values)), message);
    assert.throws(
      () => read(variables(values)),
      (error: Error) => !error.message.includes("hunter2"),
    );
  }
  assert.throws(() => read({ MINIO_IDENTITY_LDAP_SERVER_ADDR: "a" }), /connect the directory to an OpenID provider/);
});

test("OpenID variables: those that are switched off start a server without a provider, with a warning", () => {
  for (const values of [
    { CLAIM_USERINFO: "off" },
    { REDIRECT_URI_DYNAMIC_B: "off", VENDOR: "off" },
    { ENABLE: "off", CONFIG_URL_B: "x", CLIENTSECRET: "x", REDIRECT_URI_DYNAMIC: "x" },
    { ENABLE_B: "off", CONFIG_URL_B: "x", SCOPES: "openid" },
  ]) {
    const { node, warnings } = readServerSettings(
      ["/data"],
      {},
      variables({ CONFIG_URL: "", CLIENT_ID: "", ...values }),
    );
    assert.equal(node.values["openid"], undefined);
    assert.match(warnings.join(), /single sign-on is off, so these variables have no effect: MINIO_IDENTITY_OPENID_/);
  }
  assert.equal(readOpenidSecret(variables({ ENABLE: "off", CLIENT_SECRET_FILE: "absent" })), undefined);
});

test("OpenID variables: a configuration file takes the client's secret from the environment", () => {
  const address = (port: number) => ({ host: "127.0.0.1", port });
  const nodes = [{ id: "n1", dataDir: "n1", api: address(1), peer: address(2) }];
  const file = { cluster: "c", secret: "s".repeat(16), adminToken: "t".repeat(16), nodes };
  const result = validateConfig({ ...file, openid: { configUrl, clientId } }, "/", {
    DEPOSITO_OPENID_CLIENT_SECRET: "x",
  });
  assert.deepEqual("config" in result && result.config.openid, { configUrl, clientId, clientSecret: "x" });
});

test("OpenID variables: those of the only provider may end in its name", () => {
  const named = (values = {}) =>
    Object.fromEntries(Object.entries(variables(values)).map(([name, value]) => [`${name}_PRIMARY_IAM`, value]));
  const guide = named({ CLIENT_SECRET: "x", SCOPES: "openid,email", REDIRECT_URI_DYNAMIC: "on" });
  const expected = { configUrl, clientId, clientSecret: "x", scopes: ["openid", "email"], redirectUri: undefined };
  assert.deepEqual(read(guide), expected);
  assert.deepEqual(read({ ...guide, DEPOSITO_OPENID_CLIENT_SECRET: "y" }), { ...expected, clientSecret: "y" });

  const { node, warnings } = readServerSettings(["/data"], {}, { ...guide, MINIO_IDENTITY_OPENID_ROLE_POLICY: "a" });
  assert.deepEqual(node.values["openid"], expected);
  assert.match(warnings.join(), /end in _PRIMARY_IAM, .* no effect: MINIO_IDENTITY_OPENID_ROLE_POLICY$/);
  assert.throws(() => read(named({ CLIENT_ID: "" })), /CLIENT_ID_PRIMARY_IAM: missing/);
  assert.throws(() => read(named({ VENDOR: "keycloak" })), /VENDOR_PRIMARY_IAM: .*disable such people/);
  assert.throws(() => read({ ...guide, MINIO_IDENTITY_OPENID_CONFIG_URL_B: configUrl }), /has one provider/);
});

test("OpenID settings: the role can have a policy with a space in its name", () => {
  const rolePolicy = ["readwrite", "no payroll"];
  assert.deepEqual(openidSchema.parse({ configUrl, clientId, rolePolicy }).rolePolicy, rolePolicy);
});
