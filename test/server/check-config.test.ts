import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { checkConfig } from "../../node/server/check-config.ts";
import { runDeposito } from "../support/run-deposito.ts";
import { temporaryFolder } from "../support/serve.ts";

const secrets = { secret: "s".repeat(16), adminToken: "t".repeat(16) };

function nodeAt(id: string, host: string) {
  return { id, dataDir: id, api: { host, port: 4001 }, peer: { host, port: 4101 } };
}

function saved(t: TestContext, content: object, mode = 0o600): string {
  const path = join(temporaryFolder(t), "cluster.json");
  writeFileSync(path, JSON.stringify(content), { mode });
  return path;
}

const three = ["n1", "n2", "n3"].map((id, index) => nodeAt(id, `10.0.0.${index + 1}`));

test("check-config: shows each node's addresses and data directory, and where each secret was found", (t) => {
  const config = saved(t, { cluster: "shop", registration: "admin", adminToken: secrets.adminToken, nodes: three });
  const { plan, warnings, problems } = checkConfig({ config, node: "n2" }, { DEPOSITO_SECRET: secrets.secret });
  assert.deepEqual([warnings, problems], [[], []]);
  for (const line of [
    "cluster shop: serves while 2 of n1, n2, n3 are running",
    "secret: found in DEPOSITO_SECRET",
    "otherSecret: none",
    `adminToken: found in ${config}`,
    "  clients: 10.0.0.2:4001",
    "  S3: none",
    "  other nodes: 10.0.0.2:4101",
    `  data: ${join(config, "..", "n2")}, created on the first start`,
  ])
    assert.ok(plan.includes(line), `${line} in\n${plan.join("\n")}`);
  assert.ok(!plan.some((line) => line.startsWith("node n1")));
});

test("check-config: names the root key, and warns of variables that give none", (t) => {
  const config = saved(t, { cluster: "shop", registration: "admin", ...secrets, nodes: three });
  const check = (password: string) =>
    checkConfig({ config }, { MINIO_ROOT_USER: "ana", MINIO_ROOT_PASSWORD: password });
  assert.ok(check("a long password").plan.includes("root key: ana"));
  const { warnings, problems } = check("short");
  assert.match(warnings.join(), /^root key: not applied, because MINIO_ROOT_PASSWORD /);
  assert.deepEqual(problems, []);
});

test("check-config: reports all errors at once", (t) => {
  const config = saved(t, { cluster: "shop", colour: "blue", nodes: [three[0], three[0]] });
  const secretsFile = join(temporaryFolder(t), "absent.env");
  const { plan, problems } = checkConfig({ config, secrets: secretsFile }, { DEPOSITO_LOG_LEVEL: "loud" });
  assert.deepEqual(plan, []);
  for (const start of [
    "DEPOSITO_LOG_LEVEL is loud",
    `cannot read ${secretsFile}`,
    "secret: missing",
    "colour: unknown key",
    "nodes[1].id: n1 is already used by nodes[0].id",
  ])
    assert.ok(
      problems.some((problem) => problem.startsWith(start)),
      `${start} in\n${problems.join("\n")}`,
    );
});

test("check-config: warns about settings that are valid but rarely intended", (t) => {
  const nodes = [nodeAt("n1", "127.0.0.1"), nodeAt("n2", "10.0.0.2")];
  const config = saved(
    t,
    { cluster: "shop", registration: "admin", ...secrets, defaultReplicas: 3, auditLog: "absent/audit.log", nodes },
    0o644,
  );
  const { warnings, problems } = checkConfig({ config }, {});
  assert.deepEqual(problems, []);
  assert.deepEqual(
    warnings.map((warning) => warning.slice(0, warning.indexOf(":"))),
    ["nodes", "defaultReplicas", "auditLog", "nodes", config],
  );
  assert.match(warnings.at(-1) ?? "", /chmod 600/);
});

test("check-config: shows a listen address that differs from the advertised one, and reports an unusable certificate", (t) => {
  const listen = { host: "0.0.0.0", port: 8443 };
  const [first] = three;
  const nodes = [{ ...first, api: { host: "n1.example", port: 443, listen } }];
  const { plan } = checkConfig({ config: saved(t, { cluster: "shop", ...secrets, nodes }) }, {});
  assert.ok(plan.includes("  clients: n1.example:443, listening on 0.0.0.0:8443"), plan.join("\n"));
  const tls = { certificate: "none.pem", key: "none.key" };
  const { problems } = checkConfig({ config: saved(t, { cluster: "shop", ...secrets, nodes, tls }) }, {});
  assert.match(problems.join(), /^cannot read .*none\.pem/);
});

test("check-config: exits with 0 for a valid file, and otherwise with 1 and the reasons", async (t) => {
  const config = saved(t, { cluster: "shop", ...secrets, nodes: three });
  const good = await runDeposito(["check-config", config], {});
  assert.deepEqual([good.code, good.stderr], [0, ""]);
  assert.match(good.stdout, /^cluster shop: /);
  const bad = await runDeposito(["check-config", config, "--node", "n4"], {});
  assert.deepEqual([bad.code, bad.stdout], [1, ""]);
  assert.match(bad.stderr, /is not valid:\n {2}node n4 does not exist; the configured nodes are n1, n2, n3\n$/);
});

test("check-config: warns if other machines can register clients", (t) => {
  const warningsAt = (host: string) =>
    checkConfig(
      {
        config: saved(t, {
          cluster: "shop",
          registration: "open",
          ...secrets,
          defaultReplicas: 1,
          nodes: [nodeAt("n1", host)],
        }),
      },
      {},
    ).warnings;
  assert.match(warningsAt("10.0.0.1").join(), /registration/);
  assert.deepEqual(warningsAt("127.0.0.1"), []);
});

test("check-config: names both lines of a repeated setting in each file, also beside errors, and no value", (t) => {
  const folder = temporaryFolder(t);
  const write = (name: string, text: string) => {
    writeFileSync(join(folder, name), text, { mode: 0o600 });
    return join(folder, name);
  };
  const rest = JSON.stringify({ cluster: "shop", registration: "admin", ...secrets, nodes: three }).slice(1);
  const options = {
    config: write("cluster.json", `{ "adminToken": "hidden",\n${rest}`),
    secrets: write("secrets.env", `DEPOSITO_SECRET=hidden\nDEPOSITO_SECRET=${secrets.secret}`),
  };
  const environment = { MINIO_CONFIG_ENV_FILE: write("minio", "MINIO_REGION=a\nexport MINIO_REGION=b") };
  const expected = [
    `${options.secrets}: DEPOSITO_SECRET`,
    `${options.config}: adminToken`,
    `${environment.MINIO_CONFIG_ENV_FILE}: MINIO_REGION`,
  ].map((start) => `${start} is set on line 1 and again on line 2, so the earlier one has no effect; set it once`);
  const { warnings, problems } = checkConfig(options, environment);
  assert.deepEqual([warnings, problems], [expected, []]);
  assert.deepEqual(checkConfig({ ...options, node: "absent" }, environment).warnings, expected);
});
