import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { lstatSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { pruneRemovedNodes } from "../../../cli/profile/node-discovery.ts";
import { Profiles } from "../../../cli/profile/profiles.ts";
import { Session } from "../../../cli/session.ts";
import { DepositoClient, OperatorClient } from "../../../client/index.ts";
import { adminToken, startApi } from "../../api/support/running-api.ts";
import { freePorts } from "../../support/free-ports.ts";
import { runCommand, runShell } from "../../support/run-deposito.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { Terminal } from "../../support/terminal.ts";

describe("Profiles: the only copy of a secret is never discarded without confirmation", async () => {
  const { port, cluster } = await startApi();
  const endpoint = `http://127.0.0.1:${port}`;
  const register = async () => await DepositoClient.register({ endpoints: [endpoint] });

  test("removing the only profile with access to files needs confirmation, and the recovery command works on any machine", async (t) => {
    const folder = temporaryFolder(t);
    const environment = { DEPOSITO_PROFILES: join(folder, "profiles.json"), LC_ALL: "C" };
    const run = (...args: string[]) => runCommand(args, environment, { folder, input: "precious" });
    const { stderr: errorOutput } = await run("login", endpoint, "--only");
    assert.match(errorOutput, /deposito profile recovery default and store its output somewhere else/);
    await run("put", "-", "--name", "precious");
    const refused = await run("profile", "remove", "default");
    assert.equal(refused.code, 2);
    assert.match(
      refused.stderr,
      /only this profile has the secret needed to access the file \(8 B\) of client .*\nhint: .*recovery default/,
    );
    const { stdout: line } = await run("profile", "recovery");
    const terminal = Terminal.open(t, ["profile", "remove", "default"], { environment, folder });
    await terminal.waitFor("Go ahead? (y/N)");
    terminal.press("enter");
    assert.equal(await terminal.exited, 5);
    assert.equal((await run("cat", "precious")).stdout, "precious");
    assert.equal((await run("profile", "remove", "default", "--force")).code, 0);
    assert.equal((await run("cat", "precious")).code, 2);

    const elsewhere = { DEPOSITO_PROFILES: join(folder, "elsewhere.json") };
    assert.match((await runShell(`${line.trim()} && deposito cat precious`, elsewhere)).stdout, /precious$/);
  });

  test("an operator replaces a client's lost secret, and gets the command to log in with it", async (t) => {
    const lost = await register();
    await new DepositoClient({ endpoints: [endpoint], ...lost }).put("file", "bytes");
    const operate = (id: string) =>
      runCommand(["client", "new-secret", id, "--endpoint", endpoint, "--json"], {
        DEPOSITO_PROFILES: join(temporaryFolder(t), "profiles.json"),
        DEPOSITO_ADMIN_TOKEN: adminToken,
        LC_ALL: "C",
      });
    const { stdout, stderr } = await operate(lost.clientId);
    assert.equal(stderr, "");
    const { secret, line } = JSON.parse(stdout);
    assert.equal(line, `DEPOSITO_CLIENT_SECRET=${secret} deposito login ${endpoint} --client-id ${lost.clientId}`);
    const found = await new DepositoClient({ endpoints: [endpoint], clientId: lost.clientId, secret }).get("file");
    assert.equal(await found.text(), "bytes");
    await assert.rejects(new DepositoClient({ endpoints: [endpoint], ...lost }).account(), { slug: "unauthenticated" });
    assert.equal((await operate(randomUUID())).code, 3);
    const operator = new OperatorClient({ endpoints: [endpoint], adminToken });
    const key = randomUUID();
    const again = [
      await operator.replaceSecret(lost.clientId, { key }),
      await operator.replaceSecret(lost.clientId, { key }),
    ];
    assert.deepEqual(again[0], again[1], "a retry with the same key returns the same secret");
  });

  test("a profile is removed without confirmation if its client has no files, or if another profile has the same secret", async (t) => {
    const environment = { DEPOSITO_PROFILES: join(temporaryFolder(t), "profiles.json"), LC_ALL: "C" };
    const profiles = new Profiles(environment);
    const [empty, full] = [await register(), await register()];
    await new DepositoClient({ endpoints: [endpoint], ...full }).put("file", "bytes");
    for (const [name, { clientId, secret }] of Object.entries({ empty, one: full, other: full }))
      profiles.save(name, { endpoints: [endpoint], clientId, secret }, false);
    const remove = async (name: string) => (await runCommand(["profile", "remove", name], environment)).code;
    assert.deepEqual([await remove("empty"), await remove("one"), await remove("other")], [0, 0, 2]);
    const { stderr } = await runCommand(["ls"], environment);
    assert.match(stderr, /no profile is selected\nhint: run deposito profile use NAME with one of other/);
  });

  test("the current profile stays current when another profile takes its name", (t) => {
    const profiles = new Profiles({ DEPOSITO_PROFILES: join(temporaryFolder(t), "profiles.json") });
    profiles.save("dev", { endpoints: ["http://a"], clientId: "1", secret: "s1" }, true);
    profiles.save("dev", { endpoints: ["http://b"], clientId: "2", secret: "s2" }, false);
    assert.equal(profiles.find(profiles.current ?? "")?.clientId, "1");
  });

  test("a profiles file that is a symbolic link stays one, even if its target does not exist yet", (t) => {
    const folder = temporaryFolder(t);
    mkdirSync(join(folder, "kept"));
    const file = join(folder, "profiles.json");
    symlinkSync("kept/mine.json", file);
    const profiles = new Profiles({ DEPOSITO_PROFILES: file });
    for (const name of ["one", "two"]) profiles.save(name, { endpoints: ["http://a"] }, false);
    assert.ok(lstatSync(file).isSymbolicLink());
    assert.deepEqual(Object.keys(JSON.parse(readFileSync(join(folder, "kept", "mine.json"), "utf8")).profiles), [
      "one",
      "two",
    ]);
  });

  test("the hint for refused credentials names their source", async (t) => {
    const file = join(temporaryFolder(t), "profiles.json");
    const { clientId, secret } = await register();
    const profile = { endpoints: [endpoint], clientId, secret, adminToken: "the former token" };
    writeFileSync(file, JSON.stringify({ current: "mine", profiles: { mine: profile } }));
    const errorOutput = async (command: string, more = {}) => {
      const { code, stderr } = await runCommand([command], { DEPOSITO_PROFILES: file, LC_ALL: "C", ...more });
      assert.equal(code, 4, stderr);
      return stderr;
    };
    assert.match(await errorOutput("status"), /hint: run deposito login --operator to save the new admin token/);
    assert.match(
      await errorOutput("status", { DEPOSITO_ADMIN_TOKEN: "wrong" }),
      /hint: DEPOSITO_ADMIN_TOKEN is set to a wrong value/,
    );
    assert.match(
      await errorOutput("ls", { DEPOSITO_CLIENT_SECRET: "wrong" }),
      /hint: DEPOSITO_CLIENT_SECRET is set to a wrong value/,
    );
  });

  test("a removed node is dropped once it stops responding, but an address that the user entered is kept", async (t) => {
    const file = join(temporaryFolder(t), "profiles.json");
    const [removed, proxy] = (await freePorts(2)).map((each) => `http://127.0.0.1:${each}`);
    assert.ok(removed !== undefined && proxy !== undefined);
    const { clientId, secret } = await register();
    const profile = { endpoints: [removed, proxy, endpoint], members: [removed, endpoint], clientId, secret };
    writeFileSync(file, JSON.stringify({ current: "mine", profiles: { mine: profile } }));
    const { code, stderr } = await runCommand(["ls"], { DEPOSITO_PROFILES: file, LC_ALL: "C" });
    assert.equal(code, 0, stderr);
    const { mine } = JSON.parse(readFileSync(file, "utf8")).profiles;
    assert.deepEqual(mine, { ...profile, endpoints: [proxy, endpoint], members: [endpoint] });
  });

  test("no address is dropped while a node is down, because it may be another name for that node", async (t) => {
    const file = join(temporaryFolder(t), "profiles.json");
    const [down] = (await freePorts(1)).map((each) => `http://localhost:${each}`);
    assert.ok(down !== undefined);
    const profile = { endpoints: [endpoint, down], ...(await register()) };
    writeFileSync(file, JSON.stringify({ current: "mine", profiles: { mine: profile } }));
    cluster.takeDown(2);
    t.after(() => cluster.bringUp(2));
    const profiles = new Profiles({ DEPOSITO_PROFILES: file });
    await pruneRemovedNodes(profiles, "mine", new DepositoClient(profile), t.signal);
    assert.deepEqual(profiles.find("mine")?.endpoints, profile.endpoints);
  });

  test("a link that would bypass the cluster's TLS proxy is refused", () => {
    const sessionAt = (at: string) =>
      new Session({ endpoint: at }, { DEPOSITO_PROFILES: "none" }, new AbortController().signal);
    assert.throws(() => sessionAt("https://depot.example").refusePlaintextLink("http://depot.example:4201/x"), {
      hint: /s3\.url/,
    });
    sessionAt("https://depot.example").refusePlaintextLink("https://s3.depot.example/x");
    sessionAt("http://10.0.0.1:4001").refusePlaintextLink("http://10.0.0.1:4201/x");
  });
});
