/** `deposito remote add --backup` on real servers, from the set-up to a restore and a removal. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { type DepositoClient, OperatorClient } from "../../client/index.ts";
import { readServerDirectory } from "../../node/server/directory/server-directory.ts";
import { temporaryFolder } from "../consensus/support/node-disk.ts";
import { InProcessServer, root, rootVariables } from "../server/in-process-server.ts";
import { environmentOf, runDeposito } from "../support/run-deposito.ts";
import { until } from "../support/until.ts";

const storeKey = { AWS_ACCESS_KEY_ID: root.id, AWS_SECRET_ACCESS_KEY: root.secret, AWS_SESSION_TOKEN: "" };

async function start(t: TestContext) {
  const [store, server] = [await InProcessServer.create(t), await InProcessServer.create(t)];
  await store.start({ ...rootVariables(), DEPOSITO_BUCKETS: "lent" });
  await server.start({ ...rootVariables(), DEPOSITO_BUCKETS: "files" });
  const adminToken = readServerDirectory(server.directory).secrets["DEPOSITO_ADMIN_TOKEN"] ?? "";
  const operator = new OperatorClient({ endpoints: [server.apiUrl], adminToken });
  const environment = { ...environmentOf([server.apiUrl], { clientId: root.id, secret: root.secret }), ...storeKey };
  const address = `${store.s3Url}/lent`;
  const run = async (args: readonly string[], input = "", variables = {}) => {
    const result = await runDeposito(args, { ...environment, ...variables }, { input });
    assert.equal(result.code, 0, result.stderr);
    return result;
  };
  const setUp = ["remote", "add", "offsite", address, "--backup"];
  return { store, server, client: server.client(), operator, adminToken, address, run, setUp };
}

/** For each file: its count, its replicas on nodes, and whether the backup has it. */
async function places(client: DepositoClient): Promise<string> {
  const files = (await Array.fromAsync(client.list())).filter(({ name }) => !name.endsWith("/"));
  const lines = files.map(({ name, replicas, placement }) => {
    const onNodes = placement.filter(({ remote, state }) => !remote && state === "present").length;
    return `${name} ${onNodes}/${replicas}${placement.some(({ backup, state }) => backup && state === "present") ? "+" : ""}`;
  });
  return lines.join(", ");
}

function untilPlaces(client: DepositoClient, expected: string) {
  let seen = "";
  const isPlaced = async () => {
    seen = await places(client);
    return seen === expected;
  };
  return until(expected, isPlaced, { details: () => `last seen: ${seen}` });
}

test("Backup set-up: every client's files keep their replicas as one node grows to three, and come back after the loss of all", async (t) => {
  const { server, client, operator, run, setUp } = await start(t);
  const { clientId: id, secret } = await operator.addClient();
  const large = randomBytes(3e6);
  await server.client({ id, secret }).put("theirs", large);
  await client.rules.set({ folder: "files/aged/", later: { afterDays: 0, replicas: 1 } });
  await client.rules.set({ folder: "files/one/", replicas: 1 });
  for (const name of ["files/aged/a", "files/default", "files/one/a"]) await client.put(name, name);
  await client.put("files/explicit", "files/explicit", { replicas: 1 });

  const first = await run([...setUp, "--detach"]);
  await until("the metadata follows unasked", async () => (await operator.cluster()).backup?.state === "complete");
  await run(["put", "-", "--name", "later/a"], "later/a");
  await server.s3("PUT", "/files/class", { body: "files/class", headers: { "x-amz-storage-class": "REPLICAS_1" } });
  const expected = (count: string) =>
    `files/aged/a 1/1+, files/class 1/1+, files/default ${count}, files/explicit 1/1+, files/one/a 1/1+, later/a ${count}`;
  await untilPlaces(client, expected("1/1+"));
  assert.equal((await server.s3("HEAD", "/files/class")).headers.get("x-amz-storage-class"), "REPLICAS_1");
  const others = [await InProcessServer.create(t), await InProcessServer.create(t)];
  for (const [at, other] of others.entries())
    await other.start({}, { join: (await operator.invite()).token, machine: `machine-${at}` });
  await untilPlaces(client, expected("2/2+"));
  const again = await run(setUp);
  assert.equal(again.stdout, first.stdout);
  assert.match(first.stdout, /# DIR .*AWS_ACCESS_KEY_ID.*AWS_SECRET_ACCESS_KEY.*--take-over/s);
  assert.match(again.stderr, /Backed up until/);

  for (const each of [...others, server]) {
    await each.stop();
    rmSync(each.directory, { recursive: true });
  }
  const restored = await InProcessServer.create(t);
  const [, key = "", flags = ""] = /key: (.*)\nrestore with: deposito restore \S+ (.*)/.exec(first.stdout) ?? [];
  const restore = ["restore", restored.directory, ...flags.split(" "), "--take-over"];
  const { code, stderr } = await runDeposito(restore, { ...storeKey, DEPOSITO_RECOVERY_KEY: key });
  assert.equal(code, 0, stderr);
  await restored.start();
  const read = async (owner: DepositoClient, name: string) => new Response((await owner.get(name)).stream);
  for (const name of ["files/aged/a", "files/class", "files/default", "files/explicit", "files/one/a", "later/a"])
    assert.equal(await (await read(restored.client(), name)).text(), name);
  assert.ok(large.equals(await (await read(restored.client({ id, secret }), "theirs")).bytes()));
  await until("every file is on the new disk", async () => !(await places(restored.client())).includes(" 0/"));
  assert.doesNotMatch(restored.logged.join("\n"), /replicas on this disk cannot be read/);
});

test("Backup set-up: only the same request gets the key again, put needs no store, and a removal leaves no trace", async (t) => {
  const { store, client, operator, adminToken, address, run, setUp } = await start(t);
  await client.rules.set({ folder: "files/out/", remote: "none" });
  for (const name of ["files/a", "files/out/b"]) await client.put(name, name);
  const rules = await client.rules.list();

  assert.match((await run(setUp)).stderr, /1 file not backed up/);
  const credentials = { accessKeyId: root.id, secretAccessKey: root.secret };
  const [{ region } = assert.fail()] = await operator.remotes.list();
  const request = { name: "offsite", address, region, credentials, backup: true } as const;
  await operator.remotes.add(request);
  for (const other of [
    { credentials: { ...credentials, secretAccessKey: "wrong" } },
    { keepBackups: 9 },
    { name: "second" },
  ])
    await assert.rejects(operator.remotes.add({ ...request, ...other }), /is the backup already/);
  await operator.remotes.set("offsite", { credentials });
  await assert.rejects(operator.remotes.add(request), /has changed since/);
  await assert.rejects(client.rules.set({ folder: "files/", remote: "offsite" }), /is the backup/);

  await store.stop();
  await run(["put", "-", "--name", "files/c", "--wait"], "c");
  await store.start();
  const removal = await run(["remote", "remove", "offsite"], "", { DEPOSITO_ADMIN_TOKEN: adminToken });
  assert.match(removal.stdout, /the nodes keep their replicas/);
  await untilPlaces(client, "files/a 1/1, files/c 1/1, files/out/b 1/1");
  assert.deepEqual(await client.rules.list(), rules);
});

test("Backup set-up: a protected backup says what waits, and its removal leaves the points", async (t) => {
  const { store, client, operator, adminToken, run, setUp } = await start(t);
  await client.put("files/a", "a");
  assert.match((await run(setUp)).stderr, /The backup is protected/);

  const { stderr } = await run(["remote", "set", "offsite", "--history", "off", "--no-protect", "--force"]);
  assert.match(stderr, /lower settings take effect at .*The protection ends at /s);
  await assert.rejects(operator.remotes.forget("offsite", { before: new Date().toISOString() }), /still protected/);
  await run(["remote", "set", "offsite", "--protect"]);
  const [{ historySeconds, protection } = assert.fail()] = await operator.remotes.list();
  assert.deepEqual([historySeconds, protection], [30 * 86_400, { historySeconds }]);

  const removal = await run(["remote", "remove", "offsite", "--wait"], "", { DEPOSITO_ADMIN_TOKEN: adminToken });
  assert.match(removal.stderr, /nothing is deleted/);
  assert.ok((await Array.fromAsync(store.client().list())).some(({ name }) => name.includes("/backups/")));
});

test("Protection: only the admin token leads to a recovery key, the cluster's secret or a prune", async (t) => {
  const { store, server, operator, address } = await start(t);
  const byPassword = new OperatorClient({ endpoints: [server.apiUrl], clientId: root.id, secret: root.secret });
  const credentials = { accessKeyId: root.id, secretAccessKey: root.secret };
  const place = (name: string) => ({ name, address: `${address}/${name}`, credentials });
  await byPassword.remotes.add({ ...place("main"), backup: true });
  await byPassword.mirrors.add(place("own"));
  const elsewhere = { address: `${store.s3Url}/lent/elsewhere` };
  const requests: readonly ((by: OperatorClient) => Promise<unknown>)[] = [
    (by) => by.remotes.set("main", { rotateKey: true }),
    (by) => by.remotes.add(place("cold")),
    (by) => by.invite(),
    (by) => by.remotes.prune("main"),
    (by) => by.remotes.prune("own"),
    (by) => by.mirrors.set("own", elsewhere),
    (by) => by.remotes.set("main", { address: place("main").address }),
    (by) => by.mirrors.promote("own"),
    (by) => by.remotes.remove("main", { acceptDataLoss: true }),
  ];

  for (const request of requests) await assert.rejects(request(byPassword), /needs the admin token/, String(request));
  for (const request of requests)
    await request(operator).catch((error) => assert.doesNotMatch(String(error), /admin token|not a function/));
});

test("Protection: the refusal's advice helps an operator who has logged in as root", async (t) => {
  const { server, adminToken, run, setUp } = await start(t);
  await run([...setUp, "--detach"]);
  const shell = { DEPOSITO_PROFILES: join(temporaryFolder(t), "profiles.json"), LC_ALL: "C" };
  await runDeposito(["login", server.apiUrl, "--user", root.id], { ...shell, DEPOSITO_CLIENT_SECRET: root.secret });

  const { stderr } = await runDeposito(["remote", "prune", "offsite"], shell);
  const advice = /needs the admin token: run deposito ([^,]+),/.exec(stderr)?.[1] ?? assert.fail(stderr);
  await runDeposito(advice.split(" "), { ...shell, DEPOSITO_ADMIN_TOKEN: adminToken });

  const retry = await runDeposito(["remote", "prune", "offsite"], shell);
  assert.equal(retry.code, 0, retry.stderr);
});

test("remote backup: it says what a restore brings back, and --wait includes a file that was just stored", async (t) => {
  const { client, run, setUp } = await start(t);
  await client.put("files/a", "a");
  await run(setUp);
  await client.put("files/b", "b");
  // The upload may win the race against the command.
  assert.match((await run(["remote", "backup", "offsite"])).stderr, /1 file waits.*offsite --wait|^Backed up until/s);
  await client.put("files/c", "c");
  const { stdout, stderr } = await run(["remote", "backup", "offsite", "--wait"]);
  assert.match(stdout, /^offsite: backed up the metadata of .*\n$/);
  assert.match(stderr, /^Backed up until \S+ \d\d:\d\d:\d\d\./m);
  assert.equal(await places(client), "files/a 1/1+, files/b 1/1+, files/c 1/1+");
});

test("remote backup: --wait ends while a file is overwritten all the time, and restore --as-of brings back its point", async (t) => {
  const { client, operator, address, run, setUp } = await start(t);
  await client.put("files/a", "first");
  const [, key = ""] = /key: (.*)/.exec((await run([...setUp, "--keep-backups", "100"])).stdout) ?? [];
  await client.put("files/a", "second");
  const stop = new AbortController();
  const overwrite = async () => {
    while (!stop.signal.aborted) await client.put("files/busy", randomBytes(10));
  };
  const [{ stdout }] = await Promise.all([
    run(["remote", "backup", "offsite", "--wait", "--json"]).finally(() => stop.abort()),
    overwrite(),
  ]);
  const { id, at } = JSON.parse(stdout) as { id: string; at: string };
  await client.put("files/a", "third");
  await operator.remotes.completeBackup("offsite");

  const restored = await InProcessServer.create(t);
  const restore = ["restore", restored.directory, "--from-remote", address, "--read-only", "--as-of", at];
  const notes = await runDeposito(restore, { ...storeKey, DEPOSITO_RECOVERY_KEY: key });
  assert.match(notes.stdout + notes.stderr, new RegExp(`this is backup ${id}.*newer backups stay`));
  await restored.start();
  assert.equal(await new Response((await restored.client().get("files/a")).stream).text(), "second");
});
