import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { DepositoClient, OperatorClient } from "../../client/index.ts";
import { silentLogger } from "../../node/base/telemetry/logger.ts";
import { readServerDirectory } from "../../node/server/directory/server-directory.ts";
import { saveBackup } from "../../node/server/recovery/backup.ts";
import { backupSourceOf, restoreServer } from "../../node/server/recovery/server-recovery.ts";
import { versioning } from "../api/s3/support/buckets.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";
import { environmentOf, runCommand, runDeposito } from "../support/run-deposito.ts";
import { InProcessServer, root, rootVariables } from "./in-process-server.ts";

useCheapKeyDerivation();

const keyOf = (name: string) => `${name}:${Buffer.from(name.padEnd(32, " key's bytes")).toString("base64")}`;
const [oldKey, newKey] = [keyOf("old"), keyOf("new")];
const withKeys = (own?: string, other?: string) => ({
  ...rootVariables(),
  MINIO_KMS_SECRET_KEY: own,
  DEPOSITO_OTHER_ENCRYPTION_KEY: other,
});
const automatic = { MINIO_KMS_AUTO_ENCRYPTION: "on" };

const operatorOf = ({ apiUrl }: InProcessServer) =>
  new OperatorClient({ endpoints: [apiUrl], clientId: root.id, secret: root.secret, confirm: () => true });
const command = ({ apiUrl }: InProcessServer, ...words: string[]) =>
  runCommand(["encryption", ...words], environmentOf([apiUrl], { clientId: root.id, secret: root.secret }));
const read = async (server: InProcessServer, name: string) => (await server.s3("GET", `/files/${name}`)).text();
const reads = (server: InProcessServer, name: string) =>
  server.until(`${name} is read`, async () => (await read(server, name)) === `text of ${name}`);
const reports = (server: InProcessServer, trouble: RegExp) =>
  server.until(`the status says ${trouble}`, async () =>
    trouble.test(`${(await operatorOf(server).cluster()).trouble}`),
  );

async function write(server: InProcessServer, name: string): Promise<void> {
  await server.s3("PUT", "/files");
  const response = await server.s3("PUT", `/files/${name}`, { body: `text of ${name}` });
  assert.equal(response.status, 200, await response.text());
}

/** Everything that the server has stored and logged. */
function tracesOf({ folder, log }: InProcessServer): Buffer {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const stored = files.filter(({ name }) => name !== "ballast").map((file) => join(file.parentPath, file.name));
  return Buffer.concat([Buffer.from(log.join("")), ...stored.map((path) => readFileSync(path))]);
}

async function twoMachines(t: TestContext, environment: NodeJS.ProcessEnv) {
  const machines = [await InProcessServer.create(t), await InProcessServer.create(t)] as const;
  const launch = async (server: InProcessServer, variables: NodeJS.ProcessEnv) => {
    await server.launch(machines, variables);
    await server.until("it serves", async () => server.logged.includes("serving"));
    for (const each of machines)
      await each.until("both are up", async () => {
        const { nodes } = await operatorOf(each).encryptionKeys();
        return nodes.filter(({ isUp }) => isUp).length === 2;
      });
  };
  await Promise.all(machines.map((server) => launch(server, environment)));
  return { machines, launch };
}

test("Encryption key: a wrong or lost key is named and destroys nothing, and new files can go on", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start({ ...withKeys(oldKey), ...automatic });
  assert.match((await command(server, "generate")).stdout, /^DEPOSITO_ENCRYPTION_KEY=deposito-key:\S{43}=\n$/);
  await write(server, "first");
  await assert.rejects(operatorOf(server).startEncryptionOver(), /the key is not lost/);

  await server.start(withKeys());
  assert.match(server.logged.join("\n"), /has no encryption key: restart it with old \(fingerprint /);
  await assert.rejects(operatorOf(server).startEncryptionOver(), /restart every node with the new key/);

  await server.start(withKeys(newKey));
  assert.match(server.logged.join("\n"), /has the wrong encryption key, new .*: restart it with old /);
  assert.equal((await server.s3("GET", "/files/first")).status, 503);
  await assert.rejects(operatorOf(server).rotateEncryptionKey(), /does not open the cluster's yet/);
  const status = await command(server, "status");
  assert.match(status.stdout, /need the key old [^]* wrong key/);
  assert.notEqual(status.code, 0);
  assert.match((await command(server, "start-over")).stdout, /need the key new .*\nEarlier files need old /);
  await operatorOf(server).rotateEncryptionKey();
  await server.start(withKeys(newKey));
  await server.until("the status says erased", async () =>
    /OLD DATA\n.* ok +erased\n"erased" does not cover .* digests/.test((await command(server, "status")).stdout),
  );
  await write(server, "second");
  assert.match(await read(server, "first"), /needs an earlier encryption key: restart a node with old /);

  await server.start(withKeys(oldKey));
  await reports(server, /restart it with new .*, and keep old .* in DEPOSITO_OTHER_ENCRYPTION_KEY/);
  await server.start(withKeys(newKey, oldKey));
  await server.start(withKeys(newKey));
  assert.deepEqual([await read(server, "first"), await read(server, "second")], ["text of first", "text of second"]);
  await server.stop();
  const keys = [oldKey, newKey].map((key) => key.slice(4));
  const traces = tracesOf(server);
  for (const secret of ["text of", ...keys, ...keys.map((key) => Buffer.from(key, "base64"))])
    assert.ok(!traces.includes(secret), String(secret));
});

test("Encryption key: rotate fails if it changes nothing, and the key that it calls unneeded can go", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start({ ...withKeys(oldKey), ...automatic });
  await write(server, "first");
  const unchanged = await command(server, "rotate");
  assert.equal(unchanged.code, 1);
  assert.match(unchanged.stdout, /Nothing was rotated: .* old \(\w+\)/);
  assert.doesNotMatch(unchanged.stdout, /no longer need/);

  await server.start(withKeys(newKey, oldKey));
  const { code, stdout } = await command(server, "rotate");
  assert.equal(code, 0);
  assert.match(stdout, /Before: old \(\w+\), new \(\w+\)\. Now: new \(\w+\)\.\n.*no longer need old \(\w+\)\./);
  await server.start(withKeys(newKey));
  assert.equal(await read(server, "first"), "text of first");
});

test("Encryption key: starting over waits for a node that is down, unless it is named as gone", async (t) => {
  const machines = await Promise.all([1, 2, 3].map(() => InProcessServer.create(t)));
  const [one, two, away] = machines;
  assert.ok(one && two && away);
  const launch = async (servers: readonly InProcessServer[], key: string) => {
    for (const server of servers) await server.launch(machines, withKeys(key));
    for (const server of servers) await server.until("it serves", async () => server.logged.includes("serving"));
    await one.until("all are voters that are up", async () => {
      const { nodes } = await operatorOf(one).cluster();
      return (
        nodes.filter(({ membership, state }) => membership === "voter" && state === "up").length === servers.length
      );
    });
  };
  const idOf = ({ directory }: InProcessServer) => readServerDirectory(directory).manifest.nodeId;
  await launch(machines, oldKey);
  await write(one, "first");
  for (const server of [away, two, one]) await server.stop();
  await launch([one, two], newKey);

  assert.match((await command(one, "start-over")).stderr, new RegExp(`is unknown.* --gone ${idOf(away)}`));
  await reports(one, new RegExp(`first start ${idOf(away)}, which may have`));
  assert.match((await command(one, "start-over", "--gone", idOf(away), idOf(two))).stderr, /not a node that is down/);
  assert.equal((await operatorOf(one).encryptionKeys()).keys.length, 1);
  assert.equal((await command(one, "start-over", "--gone", idOf(away))).code, 0);
  assert.equal((await operatorOf(one).encryptionKeys()).keys.length, 2);
});

test("Encryption key: a file without it is unreachable, lost after starting over, and safe when it returns", async (t) => {
  const server = await InProcessServer.create(t);
  const health = async () => {
    const client = new DepositoClient({ endpoints: [server.apiUrl], clientId: root.id, secret: root.secret });
    await server.until("the files are counted", async () => (await client.cluster()).files.isExact);
    const { unreadable, lost } = (await client.cluster()).files;
    const listed = await Array.fromAsync(client.list());
    const unsafe = await Array.fromAsync(client.unsafeFiles());
    assert.deepEqual(
      unsafe.map(({ undecryptable }) => undecryptable),
      Array(unreadable).fill(true),
    );
    return { states: listed.map(({ state }) => state).join(), unreadable, lost };
  };
  const problems = async () =>
    (await operatorOf(server).cluster()).problems
      ?.map(({ code }) => code)
      .filter((code) => /key|files|versions/.test(code));
  await server.start({ ...withKeys(oldKey), ...automatic });
  for (const name of ["kept", "restored"]) await write(server, name);
  await server.s3("PUT", "/files?versioning", { body: versioning("Enabled") });
  assert.deepEqual(await health(), { states: "safe,safe", unreadable: 0, lost: 0 });

  await server.start(withKeys(newKey));
  assert.deepEqual(await health(), { states: "unreachable,unreachable", unreadable: 2, lost: 0 });
  assert.deepEqual(await problems(), ["key-unavailable", "files-undecryptable", "node-lacks-key"]);
  await operatorOf(server).startEncryptionOver();
  assert.deepEqual(await health(), { states: "lost,lost", unreadable: 2, lost: 2 });

  await server.start(withKeys(newKey));
  await write(server, "restored");
  assert.deepEqual(await health(), { states: "lost,safe", unreadable: 1, lost: 1 });
  assert.deepEqual(await problems(), ["files-lost", "versions-undecryptable"]);
  await server.start(withKeys(newKey, oldKey));
  assert.deepEqual(await health(), { states: "safe,safe", unreadable: 0, lost: 0 });
});

test("Encryption key: no revert replaces a restored file with its version under the lost key", async (t) => {
  const server = await InProcessServer.create(t);
  const client = () => new DepositoClient({ endpoints: [server.apiUrl], clientId: root.id, secret: root.secret });
  await server.start({ ...withKeys(oldKey), ...automatic });
  await write(server, "a");
  await server.s3("PUT", "/files?versioning", { body: versioning("Enabled") });
  const { version, updatedAt } = await client().stat("files/a");
  await server.start(withKeys(newKey));
  await operatorOf(server).startEncryptionOver();
  await client().put("files/a", Buffer.from("text of a"));

  const { lostNames, revertedNames } = await client().versions.revertFolder({ all: true, to: new Date(updatedAt) });
  assert.deepEqual({ lostNames, revertedNames }, { lostNames: ["files/a"], revertedNames: [] });
  await assert.rejects(client().versions.revert("files/a", version), /no running node can decrypt/);
  assert.equal((await client().stat("files/a")).state, "safe");
});

test("Encryption key: a file under the lost key can be moved and copied, but not over a readable one", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start({ ...withKeys(oldKey), ...automatic });
  await write(server, "a");
  await server.start(withKeys(newKey));
  await operatorOf(server).startEncryptionOver();
  const client = new DepositoClient({ endpoints: [server.apiUrl], clientId: root.id, secret: root.secret });
  await client.put("files/good", Buffer.from("text of a"));

  await assert.rejects(client.copy("files/a", "files/good"), /no running node can decrypt/);
  await assert.rejects(client.move("files/a", "files/good", { overwrite: true }), /no running node can decrypt/);
  await client.copy("files/a", "files/b");
  await client.move("files/a", "files/b", { overwrite: true });
  assert.equal((await client.move("files/good", "files/b", { overwrite: true })).state, "safe");
});

test("Encryption key: a cluster in use gets it and changes it one machine at a time, and keeps serving", async (t) => {
  const { machines, launch } = await twoMachines(t, withKeys());
  const [one, other] = machines;
  await write(one, "plain");

  await launch(one, { ...withKeys(oldKey), ...automatic });
  await reports(other, /encryption begins when all nodes have the same key: start \S+ with old /);
  assert.deepEqual((await operatorOf(one).encryptionKeys()).keys, []);
  for (const server of machines) await reads(server, "plain");
  await launch(other, withKeys(oldKey));
  await one.until("all is encrypted", async () => (await operatorOf(one).cluster()).settings?.encryption === "sse-kms");
  await write(one, "sealed");

  await launch(one, withKeys(newKey, oldKey));
  await assert.rejects(operatorOf(one).rotateEncryptionKey(), /the nodes' keys differ/);
  for (const server of machines) await reads(server, "sealed");
  await launch(other, withKeys(newKey));
  const { keys } = await operatorOf(one).rotateEncryptionKey();
  assert.deepEqual(
    keys.map(({ openedBy }) => openedBy.map(({ name }) => name)),
    [["new"]],
  );
  for (const server of machines) await reads(server, "sealed");

  await launch(other, withKeys(oldKey));
  await reports(one, /^\S+: this node has the wrong encryption key, old .*: restart it with new /);
  await write(one, "later");
  const keyed = (await operatorOf(one).encryptionKeys()).nodes.filter(({ opens }) => opens).map(({ id }) => id);
  const client = new DepositoClient({ endpoints: [one.apiUrl], clientId: root.id, secret: root.secret });
  for (const viewer of [operatorOf(one), client]) assert.equal((await viewer.whatIf(keyed)).files.unreachable, 2);
  const probes = ({ apiUrl, s3Url }: InProcessServer) =>
    Promise.all([`${apiUrl}/readyz`, `${s3Url}/minio/health/ready`].map((url) => one.statusOf(url)));
  assert.deepEqual([await probes(one), await probes(other)].flat(), [200, 200, 503, 503]);
  assert.match(await (await fetch(`${other.apiUrl}/readyz`)).text(), /has the wrong encryption key/);

  await launch(one, withKeys());
  await other.until("it can be reached to start over", async () => (await probes(other)).join() === "200,200");
});

const hook = { MINIO_NOTIFY_WEBHOOK_ENABLE_hook: "on", MINIO_NOTIFY_WEBHOOK_ENDPOINT_hook: "http://hook.invalid/" };
const plainTag = createHash("md5").update("a").digest("hex");

/** Collects the ETags of the events that the servers send. */
function receiveTags(servers: readonly InProcessServer[]): readonly string[] {
  const tags: string[] = [];
  for (const server of servers)
    server.environment = {
      ...server.environment,
      async postEvent({ body }) {
        tags.push(JSON.parse(body).Records[0].s3.object.eTag);
        return { status: 200 };
      },
    };
  return tags;
}

/** Leaves the webhook paused, with the event of an encrypted file in its backlog. */
async function holdBackEvent(server: InProcessServer): Promise<void> {
  await operatorOf(server).webhooks.pause("hook");
  await server.s3("PUT", "/files");
  const body =
    "<NotificationConfiguration><QueueConfiguration><Queue>arn:minio:sqs::hook:webhook</Queue>" +
    "<Event>s3:ObjectCreated:*</Event></QueueConfiguration></NotificationConfiguration>";
  await server.s3("PUT", "/files?notification", { body });
  await server.s3("PUT", "/files/a", { body: "a", headers: { "x-amz-server-side-encryption": "AES256" } });
}

test("Encryption key: events wait while no node has it, and the webhook's error says so", async (t) => {
  const server = await InProcessServer.create(t);
  const tags = receiveTags([server]);
  await server.start({ ...withKeys(oldKey), ...hook });
  await holdBackEvent(server);

  await server.start({ ...withKeys(), ...hook });
  const { webhooks } = operatorOf(server);
  await webhooks.resume("hook");
  await server.until(
    "the delivery has begun",
    async () => tags.length > 0 || /has no encryption key/.test(JSON.stringify(await webhooks.list())),
  );
  await server.start({ ...withKeys(oldKey), ...hook });

  await server.until("the event is sent", async () => tags.length > 0);
  assert.equal(tags[0], plainTag);
});

test("Encryption key: a listed machine without it sends no events, and hands the leadership on", async (t) => {
  const machines = await Promise.all([1, 2, 3].map(() => InProcessServer.create(t)));
  const [keyed, , keyless] = machines.toSorted((a, b) => a.s3Url.localeCompare(b.s3Url));
  assert.ok(keyed && keyless);
  const tags = receiveTags(machines);
  for (const server of machines)
    await server.launch(machines, { ...withKeys(server === keyless ? undefined : oldKey), ...hook });
  for (const server of machines) await server.until("it serves", async () => server.logged.includes("serving"));
  const operator = operatorOf(keyed);
  await keyed.until(
    "all vote",
    async () => (await operator.cluster()).nodes.filter(({ membership }) => membership === "voter").length === 3,
  );
  await holdBackEvent(keyed);

  await operator.moveLeadership(readServerDirectory(keyless.directory).manifest.nodeId);
  await operator.webhooks.resume("hook");

  await keyed.until("the event is sent", async () => tags.length > 0);
  assert.equal(tags[0], plainTag);
});

async function backUp({ folder, directory }: InProcessServer) {
  const out = join(folder, "backup");
  const source = backupSourceOf(directory, {}, false);
  return { out, ...(await saveBackup({ ...source, out, offline: false, logger: silentLogger })) };
}

/** Returns the warnings. */
async function restoreOver(server: InProcessServer, from: string): Promise<string> {
  await server.stop();
  const lines: string[] = [];
  const request = { from, others: [], secrets: {}, replace: true, warn: (line: string) => void lines.push(line) };
  await restoreServer({ ...request, directory: server.directory, logger: silentLogger });
  return lines.join("\n");
}

test("Encryption key: a new store that encrypts by its variables has no changes, so it gives way", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start({ ...withKeys(oldKey), ...automatic });
  assert.equal((await operatorOf(server).cluster()).settings?.encryption, "sse-kms");
  assert.equal((await backUp(server)).header.changes ?? 0, 0);
});

test("Encryption key: a restore saves the metadata that alone opens with the new key", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start({ ...withKeys(oldKey), ...automatic });
  await write(server, "first");
  const { out } = await backUp(server);
  await server.start(withKeys(newKey, oldKey));
  await operatorOf(server).rotateEncryptionKey();

  assert.match(await restoreOver(server, out), /the newer metadata is saved/);
});

test("Encryption key: a restore saves the metadata of a store that has encrypted its existing files", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start(withKeys());
  await write(server, "plain");
  await server.start({ ...withKeys(oldKey), ...automatic });
  const before = await backUp(server);
  await operatorOf(server).encryptPlainFiles();
  const { out, header } = await backUp(server);
  // The job goes on after a backup, and what it does then is no client's change.
  await server.start(withKeys(oldKey));

  assert.match(await restoreOver(server, out), /the newer metadata is saved/);
  assert.ok(Number(header.changes) > Number(before.header.changes));
});

test("Encryption key: a restore finds it in MinIO's file of variables, as the server does", async (t) => {
  const [server, blank] = [await InProcessServer.create(t), await InProcessServer.create(t)];
  const file = join(server.folder, "minio.env");
  writeFileSync(file, `MINIO_KMS_SECRET_KEY=${oldKey}\n`);
  await server.start({ ...rootVariables(), MINIO_CONFIG_ENV_FILE: file });
  const { out } = await backUp(server);

  const { stdout, stderr } = await runDeposito(["restore", blank.directory, "--from", out], {
    MINIO_CONFIG_ENV_FILE: file,
  });
  assert.match(stdout + stderr, /The key that you gave opens it/);
});
