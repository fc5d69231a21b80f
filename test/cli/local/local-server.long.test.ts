import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { copyFileSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { LocalServers } from "../../../cli/local/local-server.ts";
import { english } from "../../../cli/texts/english.ts";
import { serverLayout } from "../../../node/server/directory/server-directory.ts";
import { isOwnAddress } from "../../../node/server/local-servers.ts";
import { TestMachine } from "../../server/disks/support/test-machine.ts";
import { lacksOpenssl, TestAuthority } from "../../support/certificates.ts";
import { freePorts } from "../../support/free-ports.ts";
import { runCommand } from "../../support/run-deposito.ts";
import { startCliUser } from "../support/cli-user.ts";

const lacksProc = process.platform !== "linux" && "servers are found in /proc";

/** Runs commands of somebody who has never logged in. They can find only this machine's first disk. */
function newcomerAt(machine: TestMachine) {
  const environment = {
    DEPOSITO_SERVER_DIR: machine.path("data"),
    XDG_CONFIG_HOME: machine.path("config"),
    LC_ALL: "C",
  };
  const { clientId, secret } = machine.rootKey;
  return {
    rootKey: { MINIO_ROOT_USER: clientId, MINIO_ROOT_PASSWORD: secret },
    run: (line: string, variables: Readonly<Record<string, string>> = {}) =>
      runCommand(line.split(" "), { ...environment, ...variables }, { folder: machine.folder, input: "text" }),
  };
}

test("Local server: commands find it without a login", { skip: lacksProc }, async (t) => {
  const machine = await TestMachine.create(t);
  await machine.start("data");
  const url = `http://127.0.0.1:${machine.apiPort}`;
  const { run, rootKey } = newcomerAt(machine);

  await t.test("an operator's commands use the token in its directory", async () => {
    assert.match((await run("client ls")).stdout, / root /);
    assert.match((await run("invite")).stdout, / --join dep1/);
  });

  await t.test("file commands use the root key in its variables, and otherwise name its address", async () => {
    assert.equal((await run("put - --name a", rootKey)).code, 0);
    const { code, stderr } = await run("ls");
    assert.equal(code, 2);
    assert.ok(stderr.includes(`at ${url}\nhint: run deposito login`), stderr);
  });

  await t.test("endpoints and credentials that were given win", async () => {
    const other = await startCliUser();
    await other.client.put("elsewhere", "");
    assert.equal((await run("ls --names", { ...rootKey, ...other.environment })).stdout, "elsewhere\n");
    const wrong = { DEPOSITO_CLIENT_ID: "somebody", DEPOSITO_CLIENT_SECRET: "a wrong secret" };
    for (const line of ["ls", "client ls"]) assert.equal((await run(line, { ...rootKey, ...wrong })).code, 4, line);
  });

  await t.test("a command that fails at another local port names the right one", async () => {
    const [unused] = await freePorts(1);
    const { stderr } = await run(`status -e 127.0.0.1:${unused} --retry-timeout 0`, { DEPOSITO_ADMIN_TOKEN: "none" });
    assert.ok(stderr.includes(`deposito login ${url}`), stderr);
  });

  await t.test("an address in its directory at which this user does not listen is not used", async () => {
    const { lastStart } = serverLayout(machine.path("data"));
    const stored = readFileSync(lastStart, "utf8");
    const [port] = await freePorts(1);
    writeFileSync(lastStart, JSON.stringify({ ...JSON.parse(stored), api: { host: "127.0.0.1", port } }));
    const results = [await run("ls", rootKey), await run("status"), await run("login", rootKey)];
    writeFileSync(lastStart, stored);
    for (const { code, stderr } of results) assert.deepEqual([code, /was not used/.test(stderr)], [2, true], stderr);
    assert.equal(isOwnAddress({ host: "elsewhere.invalid", port: machine.apiPort }), false);
  });

  await t.test("another server that listens at the address in its directory is not taken for it", async () => {
    const ownAt = (endpoint: string) =>
      new LocalServers({ DEPOSITO_SERVER_DIR: machine.path("data") }, english).ownAt(endpoint);
    for (const endpoint of [url, `http://localhost:${machine.apiPort}`]) assert.equal(ownAt(endpoint)?.apiUrl, url);
    assert.equal(ownAt(`http://elsewhere.invalid:${machine.apiPort}`), undefined);
    const { port } = (await startCliUser()).api;
    const { lastStart } = serverLayout(machine.path("data"));
    const stored = readFileSync(lastStart, "utf8");
    writeFileSync(lastStart, JSON.stringify({ ...JSON.parse(stored), api: { host: "127.0.0.1", port } }));
    const found = ownAt(`http://127.0.0.1:${port}`);
    writeFileSync(lastStart, stored);
    assert.equal(found, undefined);
  });

  await t.test("it is not used if a variable says that another cluster was meant", async () => {
    for (const variable of [{ DEPOSITO_ENDPOINTS: "" }, { DEPOSITO_PROFILES: machine.path("typo.json") }])
      for (const line of ["rm a", "status", "login"]) {
        const { code, stderr } = await run(line, { ...rootKey, ...variable });
        assert.deepEqual([code, stderr.includes(Object.keys(variable).join())], [2, true], stderr);
      }
  });

  await t.test("a symbolic link may name its directory", async () => {
    symlinkSync(machine.path("data"), machine.path("link"));
    const result = await run("cat a", { ...rootKey, DEPOSITO_SERVER_DIR: machine.path("link") });
    assert.deepEqual(result, { code: 0, stdout: "text", stderr: "" });
  });

  await t.test("its directory overrides the current profile, and a note says so", async () => {
    const { client, environment } = await startCliUser();
    await client.put("a", "elsewhere");
    const { DEPOSITO_ENDPOINTS: endpoint, DEPOSITO_CLIENT_ID: id, DEPOSITO_CLIENT_SECRET: secret = "" } = environment;
    assert.equal((await run(`login ${endpoint} --only --client-id ${id}`, { DEPOSITO_CLIENT_SECRET: secret })).code, 0);

    const { stdout, stderr } = await run("cat a", rootKey);
    assert.deepEqual([stdout, stderr], ["text", `Using the server on ${machine.path("data")}, at ${url}.\n`]);
    assert.match((await run("invite")).stdout, / --join dep1/);
    assert.equal((await run("cat a --profile default")).stdout, "elsewhere");
    const stopped = await run("rm a", { DEPOSITO_SERVER_DIR: machine.path("stopped") });
    assert.deepEqual([stopped.code, /no server runs on/.test(stopped.stderr)], [2, true], stopped.stderr);
  });

  await t.test("login needs no address", async () => {
    assert.ok((await run("login", rootKey)).stdout.includes(url));
    assert.equal((await run("cat a")).stdout, "text");
  });
});

test("Local server: files travel over TLS, whatever its name", { skip: lacksProc || lacksOpenssl }, async (t) => {
  const machine = await TestMachine.create(t);
  const { certificate, key } = new TestAuthority(machine.folder).issue({ names: "DNS:s3.example.org" });
  copyFileSync(certificate, machine.path("public.crt"));
  copyFileSync(key, machine.path("private.key"));
  await machine.start("data", "other", "--certs-dir", machine.folder);
  const { run, rootKey } = newcomerAt(machine);
  const bytes = randomBytes(9 * 2 ** 20);
  writeFileSync(machine.path("large"), bytes);

  for (const line of ["put large", "get large --output copy", "rm large"]) {
    const { code, stderr } = await run(line, rootKey);
    assert.equal(code, 0, stderr);
  }

  assert.ok(readFileSync(join(machine.folder, "copy")).equals(bytes));
  assert.match((await run("login")).stderr, new RegExp(`deposito login https://NAME:${machine.apiPort}`));
  assert.match(
    machine.server.stdout,
    /deposito rule set \/ --versions/,
    "a server with several disks offers the trash too",
  );
});

test("Local server: one with several disks is recognized at its supervisor's port", { skip: lacksProc }, async (t) => {
  const machine = await TestMachine.create(t);
  await machine.start("data", "more");
  const url = `http://127.0.0.1:${machine.apiPort}`;
  assert.equal(new LocalServers({ DEPOSITO_SERVER_DIR: machine.path("data") }, english).ownAt(url)?.apiUrl, url);
});
