import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { describe, test } from "node:test";
import { basicAuth } from "../../../cli/local/cluster-api.ts";
import { localNodes } from "../../../cli/local/cluster-file.ts";
import { RunningCluster } from "../../../cli/local/running-cluster.ts";
import { DepositoClient } from "../../../client/index.ts";
import { adminToken, startApi } from "../../api/support/running-api.ts";
import { startFaultyProxy } from "../../client/support/faulty-proxy.ts";
import { listenOnFreePort } from "../../support/listen-on-free-port.ts";
import { runCommand, runDeposito } from "../../support/run-deposito.ts";
import { temporaryFolder } from "../../support/serve.ts";

// Only a client's secret gives access to its files, so losing the secret loses the files.

describe("Secrets that are saved on this machine", async () => {
  const api = await startApi();
  const endpoint = `http://127.0.0.1:${api.port}`;

  test("the client from an earlier start is kept when a node temporarily fails to respond", async (t) => {
    const dataDir = temporaryFolder(t);
    let responsesToDrop = 0;
    const proxy = await startFaultyProxy(endpoint, {
      toClient: () => (bytes) => (responsesToDrop-- > 0 ? undefined : bytes),
    });
    const apiPort = () => Number(new URL(proxy).port);
    const nodes = localNodes({ count: 1, apiPort, peerPort: () => 1, dataDir: () => dataDir });
    const cluster = new RunningCluster({
      configFile: "",
      dataDir,
      file: { cluster: "test", registration: "open", nodes },
    });
    const { credentials } = await cluster.client("first start");
    responsesToDrop = 1;
    assert.deepEqual(await cluster.client("second start"), { credentials, isNew: false });
    assert.deepEqual(JSON.parse(readFileSync(join(dataDir, "client.json"), "utf8")), credentials);
    const renewed = await new DepositoClient({ endpoints: [endpoint], ...credentials }).rotateSecret();
    assert.deepEqual(await cluster.client("third start", renewed), { credentials: renewed, isNew: false });
    assert.deepEqual(await cluster.client("as if only this file remembered"), { credentials: renewed, isNew: false });
  });

  test("a login that displaces another client keeps that client's secret", async (t) => {
    const environment = { DEPOSITO_PROFILES: join(temporaryFolder(t), "profiles.json"), LC_ALL: "C" };
    const run = (...args: string[]) => runCommand(args, environment, { input: "bytes" });
    await run("login", endpoint, "--only");
    await run("put", "-", "--name", "of the first");
    const { stderr } = await run("login", endpoint, "--only");
    const [, profile = ""] = /--profile (\S+)/.exec(stderr) ?? [];
    assert.equal((await run("cat", "of the first", "--profile", profile)).stdout, "bytes", stderr);
    assert.equal((await run("cat", "of the first")).code, 3);
  });

  test("concurrent logins each keep their secret", async (t) => {
    const file = join(temporaryFolder(t), "profiles.json");
    const environment = { DEPOSITO_PROFILES: file, LC_ALL: "C" };
    const logins = await Promise.all(
      Array.from({ length: 4 }, () => runDeposito(["login", endpoint, "--only"], environment)),
    );
    for (const { code, stderr } of logins) assert.equal(code, 0, stderr);
    assert.equal(Object.keys(JSON.parse(readFileSync(file, "utf8")).profiles).length, logins.length);
  });

  test("DEPOSITO_PROFILE selects the profile for every command", async (t) => {
    const file = join(temporaryFolder(t), "profiles.json");
    const run = (args: readonly string[], named = "") =>
      runCommand(args, { DEPOSITO_PROFILES: file, DEPOSITO_PROFILE: named, LC_ALL: "C" });
    for (const name of ["mine", "other"]) await run(["login", endpoint, "--only", "--name", name]);
    const before = JSON.parse(readFileSync(file, "utf8")).profiles;
    assert.equal((await run(["profile", "rotate"], "mine")).code, 0);
    const after = JSON.parse(readFileSync(file, "utf8")).profiles;
    assert.notEqual(after.mine.secret, before.mine.secret);
    assert.equal(after.other.secret, before.other.secret);
    assert.match((await run(["profile", "show"], "mine")).stdout, /^profile: mine$/m);
    assert.match((await run(["profile", "use", "other"], "mine")).stderr, /DEPOSITO_PROFILE still selects mine/);
    assert.equal((await run(["profile", "use", "other"])).stderr, "");
  });

  test("a login with an address is saved in the profile that DEPOSITO_PROFILE names", async (t) => {
    const file = join(temporaryFolder(t), "profiles.json");
    const run = (...args: string[]) =>
      runCommand(args, { DEPOSITO_PROFILES: file, DEPOSITO_PROFILE: "mine", LC_ALL: "C" });
    assert.equal((await run("login", endpoint, "--only")).code, 0);
    const { code, stderr } = await run("ls");
    assert.equal(code, 0, stderr);
  });

  test("a login without an address keeps the client, and adds the admin token if the cluster accepts it", async (t) => {
    const file = join(temporaryFolder(t), "profiles.json");
    const with_ = (token: string, ...args: string[]) =>
      runCommand(args, { DEPOSITO_PROFILES: file, DEPOSITO_ADMIN_TOKEN: token, LC_ALL: "C" });
    const run = (...args: string[]) => with_(adminToken, ...args);
    assert.equal((await run("login", "--operator")).code, 2);
    await run("login", endpoint, "--only", "--name", "mine");
    const { mine } = JSON.parse(readFileSync(file, "utf8")).profiles;
    assert.equal((await run("login", "--operator", "--only")).code, 0);
    const kept = { current: "mine", profiles: { mine: { ...mine, adminToken } } };
    assert.deepEqual(JSON.parse(readFileSync(file, "utf8")), kept);
    assert.equal(
      (await with_("", "login", endpoint, "--client-id", mine.clientId, "--name", "mine", "--only")).code,
      0,
    );
    assert.deepEqual(JSON.parse(readFileSync(file, "utf8")), kept, "the token stays with its client");
    const { code, stderr } = await with_("another cluster's token", "login", "--operator", "--only");
    assert.equal(code, 4);
    assert.match(stderr, /the cluster rejected this admin token/);
    assert.deepEqual(JSON.parse(readFileSync(file, "utf8")), kept);
  });

  test("a login does not overwrite a concurrently rotated secret with the old one", async (t) => {
    const file = join(temporaryFolder(t), "profiles.json");
    const clientId = randomUUID();
    let secret = "old";
    const server = createServer(({ url, headers }, response) => {
      const isKnown = headers.authorization === basicAuth({ clientId, secret });
      if (url === "/v1/cluster") rotate();
      const problem = { type: "/problems/unauthenticated", title: "Refused", status: 401, detail: "another secret" };
      response.setHeader("content-type", isKnown ? "application/json" : "application/problem+json");
      response.setHeader("x-request-id", headers["x-request-id"] ?? randomUUID());
      response.writeHead(isKnown ? 200 : 401).end(JSON.stringify(isKnown ? { clientId, nodes: [] } : problem));
    });
    const endpoints = [`http://127.0.0.1:${await listenOnFreePort(server)}`];
    const save = () =>
      writeFileSync(file, JSON.stringify({ current: "mine", profiles: { mine: { endpoints, clientId, secret } } }));
    const rotate = () => {
      secret = "new";
      save();
    };
    save();
    const { code, stderr } = await runCommand(["login"], { DEPOSITO_PROFILES: file, LC_ALL: "C" });
    assert.equal(JSON.parse(readFileSync(file, "utf8")).profiles.mine.secret, "new");
    assert.equal(code, 4, stderr);
  });

  test("a login saves the new secret of a client whose secret was rotated on another machine", async (t) => {
    const file = join(temporaryFolder(t), "profiles.json");
    const { clientId, secret } = await DepositoClient.register({ endpoints: [endpoint] });
    const old = { endpoints: [endpoint], clientId, secret };
    writeFileSync(file, JSON.stringify({ current: "mine", profiles: { mine: old } }));
    const renewed = await new DepositoClient(old).rotateSecret();
    const given = `${renewed.secret}\r`; // as read from a file with Windows line endings
    const run = (...args: string[]) =>
      runCommand(args, { DEPOSITO_PROFILES: file, DEPOSITO_CLIENT_SECRET: given, LC_ALL: "C" });
    const { code, stderr } = await run("login", endpoint, "--client-id", clientId, "--name", "mine", "--only");
    assert.equal(code, 0, stderr);
    assert.equal(JSON.parse(readFileSync(file, "utf8")).profiles.mine.secret, renewed.secret);
  });

  test("if the response to a rotation is lost, running the command again recovers the new secret", async (t) => {
    const file = join(temporaryFolder(t), "profiles.json");
    const { clientId, secret } = await DepositoClient.register({ endpoints: [endpoint] });
    const save = (endpoints: readonly string[]) =>
      writeFileSync(
        file,
        JSON.stringify({ current: "a", profiles: { a: { ...readProfile(), endpoints, clientId, secret } } }),
      );
    const readProfile = () => (existsSync(file) ? JSON.parse(readFileSync(file, "utf8")).profiles.a : {});
    const deaf = await startFaultyProxy(endpoint, { toClient: () => () => undefined });
    save([deaf]);
    const rotate = (...args: string[]) =>
      runCommand(["profile", "rotate", ...args], { DEPOSITO_PROFILES: file, LC_ALL: "C" });
    assert.equal((await rotate()).code, 6);
    await assert.rejects(new DepositoClient({ endpoints: [endpoint], clientId, secret }).account(), { status: 401 });
    save([endpoint]);
    const refused = await runCommand(["ls"], { DEPOSITO_PROFILES: file, LC_ALL: "C" });
    assert.equal(refused.code, 4);
    assert.match(refused.stderr, /deposito profile rotate again/, "a new login would be another client");
    assert.equal((await rotate()).code, 0);
    const { secret: next } = readProfile();
    assert.equal(
      (await new DepositoClient({ endpoints: [endpoint], clientId, secret: next }).account()).clientId,
      clientId,
    );
  });

  test("a secret is not rotated if the new one could not be saved", async (t) => {
    const folder = join(temporaryFolder(t), "config");
    mkdirSync(folder);
    // The file is readable, but the name of its temporary replacement is too long to create.
    const file = join(folder, "p".repeat(255));
    const { clientId, secret } = await DepositoClient.register({ endpoints: [endpoint] });
    const profile = { endpoints: [endpoint], clientId, secret };
    writeFileSync(file, JSON.stringify({ current: "default", profiles: { default: profile } }));
    const { code, stderr } = await runCommand(["profile", "rotate"], { DEPOSITO_PROFILES: file, LC_ALL: "C" });
    assert.equal(code, 1, stderr);
    assert.equal((await new DepositoClient(profile).account()).clientId, clientId);
  });
});
