import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { checkConfig } from "../../../../cli/node/check-config.ts";
import { type ServiceManager, serviceManagers } from "../../../../cli/setup/service-managers.ts";
import { unitName } from "../../../../cli/setup/systemd-unit.ts";
import { adminToken, startApi } from "../../../api/support/running-api.ts";
import { runDeposito } from "../../../support/run-deposito.ts";
import { temporaryFolder } from "../../../support/serve.ts";
import { Terminal } from "../../../support/terminal.ts";

const machines = ["10.0.0.1", "n2.example.org", "fd00::3"];
const english = { LC_ALL: "C" };
const analyzer = "systemd-analyze";

async function init(t: TestContext, starter: ServiceManager): Promise<string> {
  const folder = join(temporaryFolder(t), "made");
  const { code, stderr } = await runDeposito(["init", ...machines, "--start", starter, "--out", folder], english);
  assert.deepEqual([code, stderr], [0, ""]);
  return folder;
}

test("init: writes a configuration that the nodes take without a remark, and the secrets where only their owner reads", async (t) => {
  for (const starter of serviceManagers) {
    const folder = await init(t, starter);
    const [config, secrets] = ["cluster.json", "secrets.env"].map((name) => join(folder, name));
    assert.ok(config !== undefined && secrets !== undefined);
    const { plan, warnings, problems } = checkConfig({ config, secrets }, {});
    assert.deepEqual([warnings, problems], [[], []]);
    assert.ok(plan.includes("  other nodes: [fd00::3]:4101"), plan.join("\n"));
    assert.equal(statSync(secrets).mode & 0o777, 0o600);
    const values = readFileSync(secrets, "utf8").match(/(?<==).+/g) ?? [];
    assert.equal(new Set(values).size, 2);
    for (const name of readdirSync(folder).filter((each) => each !== "secrets.env"))
      for (const value of values) assert.ok(!readFileSync(join(folder, name), "utf8").includes(value), name);
  }
});

test("init: replaces no file, and then writes none", async (t) => {
  const folder = temporaryFolder(t);
  writeFileSync(join(folder, "secrets.env"), "of a cluster that runs");
  const ran = await runDeposito(["init", ...machines, "--start", "compose", "--out", folder], english);
  assert.equal(ran.code, 5);
  assert.match(ran.stderr, /there already: .*secrets\.env\nhint: --out names another folder/);
  assert.deepEqual(readdirSync(folder), ["secrets.env"]);
  assert.equal(readFileSync(join(folder, "secrets.env"), "utf8"), "of a cluster that runs");
});

test("init: machines that could not be a cluster are refused with the reason, and nothing is written", async (t) => {
  const folder = join(temporaryFolder(t), "made");
  const reasons: readonly [readonly string[], RegExp][] = [
    [["10.0.0.1:4001", "b", "c"], /10\.0\.0\.1:4001 must be a host name or an IP address/],
    [["a", "b"], /three machines/],
    [["a", "b", "a"], /name it once/],
    [["a", "b", "0.0.0.0"], /at which others reach/],
    [[], /no terminal to ask on\nhint: deposito init 10\.0\.0\.1/],
  ];
  for (const [hosts, reason] of reasons) {
    const ran = await runDeposito(["init", ...hosts, "--start", "none", "--out", folder], english);
    assert.equal(ran.code, 2);
    assert.match(ran.stderr, reason);
  }
  assert.ok(!existsSync(folder));
});

test("init: asks on a terminal for what was left out", async (t) => {
  const folder = temporaryFolder(t);
  const terminal = Terminal.open(t, ["init"], { folder, environment: english });
  await terminal.waitFor("? Addresses of the machines");
  terminal.enter("10.0.0.1, 10.0.0.2");
  await terminal.waitFor("name three machines");
  terminal.enter(" 10.0.0.3");
  await terminal.waitFor("? What starts the nodes?");
  terminal.press("enter");
  await terminal.waitFor("systemctl enable --now deposito@n3  # on 10.0.0.3");
  assert.equal(await terminal.exited, 0);
  assert.deepEqual(readdirSync(join(folder, "deposito-cluster")).toSorted(), ["cluster.json", unitName, "secrets.env"]);
});

test("init: speaks Portuguese, too", async (t) => {
  const folder = join(temporaryFolder(t), "made");
  const ran = await runDeposito(["init", ...machines, "--start", "none", "--out", folder], { LC_ALL: "pt_BR.UTF-8" });
  assert.match(ran.stdout, /Copie a pasta para cada máquina[^]*--node n3 {2}# em fd00::3/);
});

test("init: systemd finds no mistake in the unit, and little that it leaves open", async (t) => {
  const analyze = (...args: string[]) => spawnSync(analyzer, args, { encoding: "utf8" });
  if (analyze("--version").status !== 0) return t.skip(`NOT RUN: there is no ${analyzer}`);
  const made = join(await init(t, "systemd"), unitName);
  const folder = join(temporaryFolder(t), "units");
  mkdirSync(folder);
  const unit = join(folder, "deposito@n1.service");
  writeFileSync(unit, readFileSync(made, "utf8").replace("ExecStart=deposito", `ExecStart=${process.execPath}`));
  const verified = analyze("verify", unit);
  assert.deepEqual([verified.status, verified.stderr], [0, ""]);
  // Ten times the level from 0 to 10; systemd calls up to 1.9 "OK".
  const judged = analyze("security", "--offline=true", "--threshold=19", unit);
  assert.equal(judged.status, 0, judged.stdout);
});

test("init: only operators register clients, and the next steps make the first one", async (t) => {
  const folder = temporaryFolder(t);
  const { stdout } = await runDeposito(["init", ...machines, "--start", "none", "--out", folder], english);
  const { registration } = JSON.parse(readFileSync(join(folder, "cluster.json"), "utf8"));
  assert.equal(registration, "admin");
  const [step = ""] = /login http.*/.exec(stdout) ?? [];
  const url = `http://127.0.0.1:${(await startApi({ registration })).port}`;
  const environment = { ...english, DEPOSITO_PROFILES: join(folder, "profiles.json") };
  const stranger = await runDeposito(["login", url], environment);
  assert.equal(stranger.code, 4);
  assert.match(stranger.stderr, /only operators can register.*\nhint: .*--operator/);
  const args = step.replace(/http\S+/, url).split(" ");
  const operator = await runDeposito(args, { ...environment, DEPOSITO_ADMIN_TOKEN: adminToken });
  assert.equal(operator.code, 0, operator.stderr);
});
