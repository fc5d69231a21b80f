/** `deposito restore --from-remote` together with other features, and its refusals. The remote is a `deposito server`. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { DepositoClient, OperatorClient } from "../../client/index.ts";
import { systemRandom } from "../../node/base/random-source.ts";
import { newKeyring } from "../../node/remote/format/keyring.ts";
import { formatRecoveryKey } from "../../node/remote/format/recovery-key.ts";
import { readServerDirectory } from "../../node/server/directory/server-directory.ts";
import { runServer } from "../../node/server/run-server.ts";
import { InProcessServer, root, rootVariables } from "../server/in-process-server.ts";
import { startCluster } from "../support/cluster.ts";
import { runDeposito } from "../support/run-deposito.ts";
import { until } from "../support/until.ts";

const credentials = { accessKeyId: root.id, secretAccessKey: root.secret };
const awsVariables = { AWS_ACCESS_KEY_ID: root.id, AWS_SECRET_ACCESS_KEY: root.secret };
const remoteTuning = { pollMs: 20, packQuietMs: 200, scanEveryMs: 50, readerGraceMs: 0, listEveryMs: 200 };

/** The store, on which each remote has the prefix of its name. */
async function startStore(t: TestContext) {
  const server = await InProcessServer.create(t);
  await server.start({ ...rootVariables(), DEPOSITO_BUCKETS: "lent" });
  const client = server.client();
  const addressOf = (name: string) => `${server.s3Url}/lent/${name}`;
  return {
    client,
    addressOf,
    /** Adds a remote without a schedule, and returns its recovery key. */
    add: async (operator: OperatorClient, name: string, settings = {}) => {
      const remote = { name, address: addressOf(name), credentials, backupEverySeconds: 0, ...settings };
      return (await operator.remotes.add(remote)).recoveryKey;
    },
    list: async (prefix: string) => await Array.fromAsync(client.list({ prefix: `lent/${prefix}` })),
    restore: (target: readonly string[], name: string, key: string, flags = ["--take-over"], variables = {}) =>
      runDeposito(["restore", ...target, "--from-remote", addressOf(name), ...flags], {
        ...awsVariables,
        DEPOSITO_RECOVERY_KEY: key,
        ...variables,
      }),
  };
}

type Store = Awaited<ReturnType<typeof startStore>>;
type Site = Awaited<ReturnType<typeof start>>;

async function start(server: InProcessServer, variables: NodeJS.ProcessEnv) {
  await server.run(
    () => server.open(variables),
    (opened, options) => runServer(opened, { ...options, environment: { ...options.environment, remoteTuning } }),
  );
  const adminToken = readServerDirectory(server.directory).secrets["DEPOSITO_ADMIN_TOKEN"] ?? "";
  return { server, client: server.client(), operator: new OperatorClient({ endpoints: [server.apiUrl], adminToken }) };
}

/** A server whose folder `files/` lies only on the remote `one`. */
async function startWithRemote(t: TestContext, store: Store, settings = {}) {
  const site = await start(await InProcessServer.create(t), { ...rootVariables(), DEPOSITO_BUCKETS: "files" });
  const key = await store.add(site.operator, "one", settings);
  await site.client.rules.set({ folder: "files/", remote: "one", replicas: 1 });
  return { ...site, key };
}

async function restoreAndStart(t: TestContext, store: Store, name: string, key: string, flags?: string[]) {
  const server = await InProcessServer.create(t);
  const output = await store.restore([server.directory], name, key, flags);
  assert.equal(output.code, 0, output.stderr);
  return { ...(await start(server, {})), ...output };
}

/** Each file's content is its name. */
async function putAndUpload({ client, operator }: Omit<Site, "server">, names: readonly string[]): Promise<void> {
  await Promise.all(names.map((name) => client.put(name, name)));
  const isUploaded = async () => (await operator.remotes.list()).every(({ pending }) => pending.files === 0);
  await until("everything is uploaded", isUploaded);
}

async function assertFiles({ client }: Pick<Site, "client">, names: readonly string[]): Promise<void> {
  const listed = await Array.fromAsync(client.list(), ({ name }) => name);
  assert.deepEqual(
    listed.filter((name) => !name.endsWith("/")),
    names,
  );
  for (const name of names) assert.equal(await new Response((await client.get(name)).stream).text(), name);
}

test("Remote restore: twice in a row, across key rotations, and each time the previous cluster stops writing", async (t) => {
  const store = await startStore(t);
  const first = await startWithRemote(t, store);
  const { keyId: id, secret } = await first.client.addKey({ can: "read", folder: "files/" });
  await putAndUpload(first, ["files/a"]);
  await first.operator.remotes.set("one", { rotateKey: true });
  await putAndUpload(first, ["files/b"]);
  await first.operator.remotes.backUp("one");
  const { recoveryKey = "" } = await first.operator.remotes.set("one", { rotateKey: true });

  const second = await restoreAndStart(t, store, "one", recoveryKey);
  await putAndUpload(second, ["files/c"]);
  await assert.rejects(first.operator.remotes.backUp("one"), /owns the remote/);
  await second.operator.remotes.backUp("one");
  const third = await restoreAndStart(t, store, "one", recoveryKey);
  await third.operator.remotes.backUp("one");

  assert.equal(await (await third.server.s3("GET", "/files/a", { key: { id, secret } })).text(), "files/a");
  await assertFiles(third, ["files/a", "files/b", "files/c"]);
  for (const { operator } of [first, second]) await assert.rejects(operator.remotes.backUp("one"), /owns the remote/);
});

test("Remote restore: a backup keeps its files through deletion and repacking, until it expires", async (t) => {
  const store = await startStore(t);
  const live = await startWithRemote(t, store, { keepBackups: 2 });
  const names = Array.from({ length: 10 }, (_, at) => `packed/${at}`);
  // The rule comes last, so that the files are sent together.
  for (const name of names) await live.client.put(name, name, { replicas: 1 });
  await live.client.rules.set({ folder: "packed/", remote: "one" });
  await until("they are uploaded", async () => (await live.operator.remotes.list())[0]?.stored.files === names.length);
  const [pack = assert.fail(), ...others] = await store.list("one/data/");
  assert.deepEqual(others, []);
  await live.operator.remotes.backUp("one");
  const [older = assert.fail()] = await store.list("one/backups/");
  const withRuns = (await store.list("one/data/")).length;
  for (const name of names.slice(1)) await live.client.remove(name);
  await until("the last file is repacked", async () => (await store.list("one/data/")).length > withRuns);
  await putAndUpload(live, ["files/new"]);
  await live.operator.remotes.backUp("one");

  const flags = ["--read-only", "--backup", older.name.slice("lent/one/backups/".length)];
  const rehearsal = await restoreAndStart(t, store, "one", live.key, flags);
  await assertFiles(rehearsal, names);
  await assert.rejects(rehearsal.operator.remotes.backUp("one"), /restored with --read-only/);
  await until("the first pack is deleted", async () => {
    await live.operator.remotes.backUp("one");
    return (await store.list("one/data/")).every(({ name }) => name !== pack.name);
  });
  await live.server.stop();

  await assertFiles(await restoreAndStart(t, store, "one", live.key), ["files/new", "packed/0"]);
});

test("Remote restore: a rehearsal tells what the owner has deleted since from what the remote has lost", async (t) => {
  const store = await startStore(t);
  const live = await startWithRemote(t, store, { keepBackups: 1 });
  const keysOf = async (folder: string) => (await store.list(`one/${folder}/`)).map(({ name }) => name);
  await putAndUpload(live, ["files/stays"]);
  const [staying = assert.fail()] = await keysOf("data");
  await putAndUpload(live, ["files/goes"]);
  await live.operator.remotes.backUp("one");
  const before = await keysOf("data");
  const { operator } = await restoreAndStart(t, store, "one", live.key, ["--read-only", "--on-demand"]);
  await live.client.remove("files/goes");
  // A take-over calls for a new base.
  await live.operator.remotes.set("one", { takeOver: true });
  await until("the owner has deleted the point, its run and one object", async () => {
    await live.operator.remotes.backUp("one");
    return (await keysOf("data")).filter((key) => before.includes(key)).length === 1;
  });
  await live.server.stop();

  assert.partialDeepStrictEqual(await operator.remotes.verify("one"), { files: 1, damagedFiles: 0, damagedBackups: 0 });
  await store.client.remove(staying);
  assert.equal((await operator.remotes.verify("one")).damagedFiles, 1);
});

test("Remote restore: --on-demand serves the files without refilling the disk, says so, and a take-over refills", async (t) => {
  const store = await startStore(t);
  const lost = await start(await InProcessServer.create(t), rootVariables());
  const key = await store.add(lost.operator, "one", { backup: true });
  await putAndUpload(lost, ["files/a"]);
  await lost.operator.remotes.backUp("one");
  await lost.server.stop();

  const rehearsal = await restoreAndStart(t, store, "one", key, ["--read-only", "--on-demand"]);
  const { client, operator } = rehearsal;
  await assertFiles(rehearsal, ["files/a"]);
  await until("the status explains the risk", async () =>
    /leave-on-remote/.test(JSON.stringify(await operator.cluster())),
  );
  // Nothing signals a pull that does not start. It would start after a second.
  await setTimeout(3000);
  assert.partialDeepStrictEqual(await client.stat("files/a"), {
    state: "at-risk",
    onDemand: true,
    remedy: "add-node",
    placement: [{ state: "missing" }, { node: "one", state: "present" }],
  });

  await operator.remotes.set("one", { takeOver: true });
  await until("the disk is refilled", async () => (await client.stat("files/a")).state === "safe");
});

test("Remote restore: one remote's key gives back the files of both, and the schedule resumes on both", async (t) => {
  const store = await startStore(t);
  const lost = await startWithRemote(t, store, { backupEverySeconds: 3600 });
  const otherKey = await store.add(lost.operator, "two", { backupEverySeconds: 3600 });
  await lost.client.rules.set({ folder: "other/", remote: "two", replicas: 1 });
  await putAndUpload(lost, ["files/a", "other/b"]);
  await until("both have a backup", async () => (await store.list("two/backups/")).length > 0);
  await lost.operator.remotes.backUp("one");
  await lost.server.stop();

  const second = await restoreAndStart(t, store, "one", lost.key);
  await assertFiles(second, ["files/a", "other/b"]);
  const backups = () => second.server.logged.filter((message) => message.startsWith("backed up the metadata"));
  await until("both have a backup of the new cluster", () => backups().length >= 2);
  await second.server.stop();

  assert.match(second.stdout, /the remote two keeps the address and credentials/);
  await assertFiles(await restoreAndStart(t, store, "two", otherKey), ["files/a", "other/b"]);
});

test("Remote restore: a mistake names its cause and changes nothing, and a damaged backup is passed over", async (t) => {
  const store = await startStore(t);
  const lost = await startWithRemote(t, store);
  await putAndUpload(lost, ["files/a"]);
  await lost.operator.remotes.backUp("one");
  const [older] = await store.list("one/backups/");
  await putAndUpload(lost, ["files/b"]);
  await lost.operator.remotes.backUp("one");
  await lost.server.stop();
  const { directory } = await InProcessServer.create(t);
  const refused = async (pattern: RegExp, ...args: Parameters<Store["restore"]>) => {
    const { code, stderr } = await store.restore(...args);
    assert.match(stderr, pattern);
    assert.notEqual(code, 0);
  };

  await refused(/recovery key does not open/, [directory], "one", formatRecoveryKey(newKeyring(systemRandom)));
  await refused(/recovery key/, [directory], "one", lost.key.slice(0, -1));
  await refused(/recovery key is missing/, [directory], "one", "");
  await refused(/no cluster has used this bucket and prefix/, [directory], "none", lost.key);
  await refused(/may still be running: pass --take-over/, [directory], "one", lost.key, []);
  await refused(/credentials|secret/, [directory], "one", lost.key, [], { AWS_SECRET_ACCESS_KEY: "wrong" });
  await refused(/is not a region/, [directory], "one", lost.key, ["--region", "a/b"]);
  await refused(/missing\.pem/, [directory], "one", lost.key, ["--store-ca", join(directory, "missing.pem")]);
  await refused(/Pass --replace/, [lost.server.directory], "one", lost.key);
  writeFileSync(join(directory, "notes.txt"), "mine");
  await refused(/holds other files \(notes\.txt\)/, [directory], "one", lost.key);
  assert.deepEqual(readdirSync(directory), ["notes.txt"]);

  const newest = (await store.list("one/backups/")).find(({ name }) => name !== older?.name) ?? assert.fail();
  await store.client.put(newest.name, randomBytes(newest.size));
  const restored = await restoreAndStart(t, store, "one", lost.key);
  assert.match(restored.stderr, new RegExp(`warning: passing over backup ${newest.name.slice(-36)}`));
  await assertFiles(restored, ["files/a"]);
});

test("Remote restore: configured nodes with a new secret found one cluster, and refill their disks", async (t) => {
  const store = await startStore(t);
  const lost = await startWithRemote(t, store);
  await putAndUpload(lost, ["files/a", "files/cold"]);
  await lost.client.edit("files/a", { replicas: 2 });
  await lost.operator.remotes.backUp("one");
  await lost.server.stop();
  rmSync(lost.server.directory, { recursive: true });

  const cluster = await startCluster(t, { nodes: 2 }, async ({ members, configFile, secrets }) => {
    for (const { id } of members) {
      const output = await store.restore(["--config", configFile, "--node", id], "one", lost.key, undefined, secrets);
      assert.equal(output.code, 0, output.stderr);
    }
  });

  const clients = cluster.members.map(
    ({ api }) => new DepositoClient({ endpoints: [api], clientId: root.id, secret: root.secret }),
  );
  for (const client of clients) await assertFiles({ client }, ["files/a", "files/cold"]);
  const sha256 = (await clients[0]?.stat("files/a"))?.sha256 ?? "";
  await until("a node has the file again", async () => (await cluster.replicasOnDisk(sha256)).length === 1);
});

test("Remote restore: a rehearsal checks the encryption key, and a restore without it loses nothing", async (t) => {
  const [key, wrongKey] = ["right", "wrong"].map((name) => ({
    DEPOSITO_ENCRYPTION_KEY: `${name}:${randomBytes(32).toString("base64")}`,
  }));
  const store = await startStore(t);
  const live = await start(await InProcessServer.create(t), { ...rootVariables(), ...key, DEPOSITO_BUCKETS: "files" });
  const recoveryKey = await store.add(live.operator, "one");
  await live.client.rules.set({ folder: "files/", remote: "one", replicas: 1 });
  await putAndUpload(live, ["files/plain"]);
  await live.client.rules.set({ folder: "files/", encryption: "sse-s3" });
  await putAndUpload(live, ["files/secret"]);
  assert.equal((await live.operator.remotes.backUp("one")).encryptionKey, "right");
  const restore = async (flags: string[], variables = {}) => {
    const server = await InProcessServer.create(t);
    return { server, ...(await store.restore([server.directory], "one", recoveryKey, flags, variables)) };
  };

  const failed = await restore(["--read-only"], wrongKey);
  assert.match(failed.stderr, /needs the encryption key right .* you gave wrong/);
  assert.deepEqual([failed.code, readdirSync(failed.server.directory).filter((name) => name !== ".deposito")], [1, []]);
  assert.match((await restore(["--read-only"], key)).stdout, /encryption key right .* opens it/);

  const lost = await restore(["--read-only", "--encryption-key-lost"]);
  const { client } = await start(lost.server, {});
  assert.equal(await new Response((await client.get("files/plain")).stream).text(), "files/plain");

  const { server, stdout } = await restore(["--take-over"]);
  assert.match(stdout, /needs the encryption key right .* you gave none/);
  const { operator } = await start(server, {});
  await until("the remote names the cause", async () =>
    /has no encryption key/.test(JSON.stringify((await operator.cluster()).remotes)),
  );
  await assertFiles(await start(server, { ...key }), ["files/plain", "files/secret"]);
  assert.equal(await (await server.s3("GET", "/files/plain")).text(), "files/plain");
});

test("Remote restore: it brings back what the status said, of which each key sees only its own part", async (t) => {
  const store = await startStore(t);
  const live = await startWithRemote(t, store);
  const endpoints = [live.server.apiUrl];
  const other = new DepositoClient({ endpoints, ...(await live.operator.addClient({ label: "other" })) });
  const { keyId, secret } = await live.client.addKey({ can: "read", folder: "files/sub/" });
  const limited = new DepositoClient({ endpoints, clientId: keyId, secret });
  const variables = {
    DEPOSITO_ENDPOINTS: live.server.apiUrl,
    DEPOSITO_CLIENT_ID: root.id,
    DEPOSITO_CLIENT_SECRET: root.secret,
  };
  const assertSays = async (line: RegExp) => {
    const { code, stdout, stderr } = await runDeposito(["status", "--check"], variables);
    assert.equal(code, 0, stdout + stderr);
    assert.match(stdout, line);
  };
  await putAndUpload(live, ["files/a", "files/sub/b"]);
  await assertSays(/^Not backed up\. Waiting/m);
  await live.operator.remotes.backUp("one");
  await assertSays(/^Backed up until [\d-]+ \d\d:\d\d:\d\d\. Later changes follow with the next backup\.$/m);
  await other.put("files/c", "without a remote");
  await live.operator.remotes.backUp("one");
  await assertSays(/^1 file not backed up\./m);
  assert.partialDeepStrictEqual(await live.client.buckets(), [{ backup: { state: "complete", files: 2 } }]);
  for (const each of [await other.cluster(), ...(await other.buckets())])
    assert.partialDeepStrictEqual(each.backup, { state: "none", files: 0, missing: { excluded: 1 } });
  for (const each of [await limited.cluster(), ...(await limited.buckets())]) assert.equal(each.backup, undefined);

  const restored = await restoreAndStart(t, store, "one", live.key);

  await assertFiles(restored, ["files/a", "files/sub/b"]);
  await until("one file is lost", async () => (await restored.operator.cluster()).files.lost === 1);
  // Completes the take-over.
  await restored.operator.remotes.backUp("one");
  await assert.rejects(live.operator.remotes.backUp("one"), /owns the remote/);
  assert.partialDeepStrictEqual((await live.operator.cluster()).backup, { state: "none", reason: "foreign" });
});
