import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { type ServiceManager, serviceManagers } from "../../../../cli/setup/service-managers.ts";
import { unitName } from "../../../../cli/setup/systemd-unit.ts";
import { checkConfig } from "../../../../node/server/check-config.ts";
import { adminToken, startApi } from "../../../api/support/running-api.ts";
import { runCommand } from "../../../support/run-deposito.ts";
import { temporaryFolder } from "../../../support/serve.ts";
import { Terminal } from "../../../support/terminal.ts";

const machines = ["10.0.0.1", "n2.example.org", "fd00::3"];
const english = { LC_ALL: "C" };
const analyzer = "systemd-analyze";

async function init(t: TestContext, serviceManager: ServiceManager): Promise<string> {
  const folder = join(temporaryFolder(t), "made");
  const { code, stderr } = await runCommand(["init", ...machines, "--start", serviceManager, "--out", folder], english);
  assert.deepEqual([code, stderr], [0, ""]);
  return folder;
}

test("init: writes a configuration that passes without warnings, and puts the secrets in an owner-only file", async (t) => {
  for (const serviceManager of serviceManagers) {
    const folder = await init(t, serviceManager);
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

test("init: writes nothing if one of its files already exists", async (t) => {
  const folder = temporaryFolder(t);
  writeFileSync(join(folder, "secrets.env"), "of a cluster that runs");
  const ran = await runCommand(["init", ...machines, "--start", "compose", "--out", folder], english);
  assert.equal(ran.code, 5);
  assert.match(ran.stderr, /already exist: .*secrets\.env\nhint: choose another folder with --out/);
  assert.deepEqual(readdirSync(folder), ["secrets.env"]);
  assert.equal(readFileSync(join(folder, "secrets.env"), "utf8"), "of a cluster that runs");
});

test("init: an invalid list of machines is refused with the reason, and nothing is written", async (t) => {
  const folder = join(temporaryFolder(t), "made");
  const reasons: readonly [readonly string[], RegExp][] = [
    [["10.0.0.1:4001", "b", "c"], /10\.0\.0\.1:4001 must be a host name or an IP address/],
    [["a", "b"], /machines, at least three/],
    [["a", "b", "a"], /list it only once/],
    [["a", "b", "0.0.0.0"], /at which others can reach/],
    [[], /no terminal to prompt on\nhint: deposito init 10\.0\.0\.1/],
  ];
  for (const [hosts, reason] of reasons) {
    const ran = await runCommand(["init", ...hosts, "--start", "none", "--out", folder], english);
    assert.equal(ran.code, 2);
    assert.match(ran.stderr, reason);
  }
  assert.ok(!existsSync(folder));
});

test("init: prompts on a terminal for missing arguments", async (t) => {
  const folder = temporaryFolder(t);
  const terminal = Terminal.open(t, ["init"], { folder, environment: english });
  await terminal.waitFor("? Addresses of the machines");
  terminal.enter("10.0.0.1, 10.0.0.2");
  await terminal.waitFor("list an odd number of machines, at least three");
  terminal.enter(" 10.0.0.3");
  await terminal.waitFor("? How should the nodes be started?");
  terminal.press("enter");
  await terminal.waitFor("systemctl enable --now deposito@n3  # on 10.0.0.3");
  assert.equal(await terminal.exited, 0);
  assert.deepEqual(readdirSync(join(folder, "deposito-cluster")).toSorted(), ["cluster.json", unitName, "secrets.env"]);
});

test("init: prints Portuguese in a Portuguese locale", async (t) => {
  const folder = join(temporaryFolder(t), "made");
  const ran = await runCommand(["init", ...machines, "--start", "none", "--out", folder], { LC_ALL: "pt_BR.UTF-8" });
  assert.match(ran.stdout, /Copie a pasta para cada máquina[^]*--node n3 {2}# em fd00::3/);
});

test("init: systemd-analyze accepts the unit and rates its exposure as low", async (t) => {
  const analyze = (...args: string[]) => spawnSync(analyzer, args, { encoding: "utf8" });
  if (analyze("--version").status !== 0) return t.skip(`NOT RUN: there is no ${analyzer}`);
  const made = join(await init(t, "systemd"), unitName);
  const folder = join(temporaryFolder(t), "units");
  mkdirSync(folder);
  const unit = join(folder, "deposito@n1.service");
  writeFileSync(unit, readFileSync(made, "utf8").replace("ExecStart=deposito", `ExecStart=${process.execPath}`));
  const verified = analyze("verify", unit);
  assert.deepEqual([verified.status, verified.stderr], [0, ""]);
  // The threshold is ten times the exposure level (0 to 10). systemd rates levels up to 1.9 as "OK".
  const judged = analyze("security", "--offline=true", "--threshold=19", unit);
  assert.equal(judged.status, 0, judged.stdout);
});

test("init: only operators can register clients, and the printed login command registers the first one", async (t) => {
  const folder = temporaryFolder(t);
  const { stdout } = await runCommand(["init", ...machines, "--start", "none", "--out", folder], english);
  const { registration } = JSON.parse(readFileSync(join(folder, "cluster.json"), "utf8"));
  assert.equal(registration, "admin");
  const [step = ""] = /login http.*/.exec(stdout) ?? [];
  const url = `http://127.0.0.1:${(await startApi({ registration })).port}`;
  const environment = { ...english, DEPOSITO_PROFILES: join(folder, "profiles.json") };
  const stranger = await runCommand(["login", url], environment);
  assert.equal(stranger.code, 4);
  assert.match(stranger.stderr, /only operators can register.*\nhint: .*--operator/);
  const args = step.replace(/http\S+/, url).split(" ");
  const operator = await runCommand(args, { ...environment, DEPOSITO_ADMIN_TOKEN: adminToken });
  assert.equal(operator.code, 0, operator.stderr);
});
