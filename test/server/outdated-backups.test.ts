import assert from "node:assert/strict";
import { mkdirSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { OperatorClient } from "../../client/index.ts";
import { silentLogger } from "../../node/base/telemetry/logger.ts";
import { saveBackup } from "../../node/server/recovery/backup.ts";
import { backupSourceOf, restoreServer } from "../../node/server/recovery/server-recovery.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";
import { environmentOf, runCommand } from "../support/run-deposito.ts";
import { InProcessServer, root, rootVariables } from "./in-process-server.ts";

useCheapKeyDerivation();

const variables = { ...rootVariables(), MINIO_KMS_SECRET_KEY: `key:${Buffer.alloc(32, 1).toString("base64")}` };
const credentials = { clientId: root.id, secret: root.secret };
const operatorOf = ({ apiUrl }: InProcessServer) =>
  new OperatorClient({ endpoints: [apiUrl], ...credentials, confirm: () => true });
const run = ({ apiUrl }: InProcessServer, line: string) =>
  runCommand(line.split(" "), environmentOf([apiUrl], credentials));
const isReported = async (server: InProcessServer) =>
  (await run(server, "status --json")).stdout.includes('"backup-outdated"');
const reports = (server: InProcessServer, expected: boolean) =>
  server.until(`the problem is ${expected ? "listed" : "gone"}`, async () => (await isReported(server)) === expected);

async function backUp({ folder, directory }: InProcessServer, name: string, offline = false): Promise<string> {
  const out = join(folder, name);
  await saveBackup({ ...backupSourceOf(directory, {}, offline), out, offline, logger: silentLogger });
  return out;
}

async function warningsOfRestore({ directory }: InProcessServer, from: string, replace: boolean): Promise<string> {
  const lines: string[] = [];
  const warn = (line: string) => void lines.push(line);
  const restored = restoreServer({ directory, from, replace, warn, others: [], secrets: {}, logger: silentLogger });
  await (replace ? restored : assert.rejects(restored, /Pass --replace/));
  return lines.join("\n");
}

async function writeFiles(server: InProcessServer): Promise<void> {
  await server.s3("PUT", "/files");
  for (const [name, size] of Object.entries({ "a/small": 1, "a/large": 300_000, "b/small": 2, empty: 0 }))
    assert.equal((await server.s3("PUT", `/files/${name}`, { body: "x".repeat(size) })).status, 200);
}

async function encrypt(server: InProcessServer, folder: string): Promise<void> {
  const rule = `rule set files/${folder}/ --encryption sse-s3`;
  await server.until("the rule is set", async () => (await run(server, rule)).code === 0);
  const operator = operatorOf(server);
  await operator.encryptPlainFiles();
  await server.until("the job has ended", async () => !(await operator.plainFiles()).encrypting);
  await server.until("the plain blobs are deleted", async () =>
    (await operator.cluster()).nodes.every(({ files }) => files === 4),
  );
}

async function loneServer(t: TestContext): Promise<InProcessServer> {
  const server = await InProcessServer.create(t);
  await server.start(variables);
  await writeFiles(server);
  return server;
}

test("Outdated backups: the problem lasts from a rewrite until the next backup, also across restarts", async (t) => {
  const server = await loneServer(t);
  await encrypt(server, "a");
  await operatorOf(server).encryptPlainFiles(false);
  await server.start(variables);
  assert.ok(await isReported(server));
  await backUp(server, "online");
  await reports(server, false);

  await encrypt(server, "without-files");
  await server.start(variables);
  assert.ok(!(await isReported(server)));

  await encrypt(server, "b");
  await reports(server, true);
  await server.stop();
  await backUp(server, "offline", true);
  await server.start(variables);
  assert.ok(!(await isReported(server)));
});

for (const offline of [false, true])
  test(`Outdated backups: the job needs consent only if it would outdate one, here an ${offline ? "offline" : "online"} one`, async (t) => {
    const server = await loneServer(t);
    const start = (flags = "") => run(server, `encryption existing --start${flags}`);
    if (offline) await server.stop();
    await backUp(server, "before", offline);
    await server.start(variables);
    await server.until("a job without files starts", async () => (await start()).code === 0);
    await server.until("it has ended", async () => !(await operatorOf(server).plainFiles()).encrypting);
    assert.equal((await run(server, "rule set files/a/ --encryption sse-s3")).code, 0);

    const { code, stderr } = await start();

    assert.deepEqual([code, /cannot bring back.*--force/s.test(stderr)], [2, true]);
    assert.equal((await start(" --force")).code, 0);
  });

for (const offline of [false, true])
  test(`Outdated backups: an ${offline ? "offline" : "online"} backup that is read but not saved does not count`, async (t) => {
    const server = await loneServer(t);
    await encrypt(server, "a");
    if (offline) await server.stop();
    const out = join(server.folder, "backup");
    // A folder takes the name in the middle of the backup, so that only the last step fails.
    const stop = new AbortController().signal;
    t.mock.method(stop, "throwIfAborted", () => {
      if (readdirSync(server.folder).some((name) => name.endsWith(".partial"))) mkdirSync(out, { recursive: true });
    });
    const source = backupSourceOf(server.directory, {}, offline);

    await assert.rejects(saveBackup({ ...source, out, offline, stop, logger: silentLogger }), { syscall: "rename" });

    await server.start(variables);
    assert.ok(await isReported(server));
  });

test("Outdated backups: a restore counts the lost files first, and needs no metadata for that", async (t) => {
  const server = await loneServer(t);
  const before = await backUp(server, "before");
  await encrypt(server, "a");
  const after = await backUp(server, "after");
  await server.stop();

  assert.match(await warningsOfRestore(server, before, false), /cannot bring back 2 of the backup's 4 /);
  rmSync(join(server.directory, ".deposito/data/hard-state"));
  assert.match(await warningsOfRestore(server, before, true), /cannot bring back 2 of/);
  assert.doesNotMatch(await warningsOfRestore(server, after, true), /bring back/);
  rmSync(join(server.directory, ".deposito/data/blobs"), { recursive: true });
  assert.match(await warningsOfRestore(server, after, true), /could not count .*blobs is missing/);
});

test("Outdated backups: one node's backup counts for all, and a restore speaks only of its own disk", async (t) => {
  const machines = [await InProcessServer.create(t), await InProcessServer.create(t)] as const;
  const [first, second] = machines;
  await Promise.all(machines.map((server) => server.launch(machines, variables)));
  for (const server of machines) await server.until("it serves", async () => server.logged.includes("serving"));
  await first.until("both are up", async () =>
    (await operatorOf(first).encryptionKeys()).nodes.every(({ isUp }) => isUp),
  );
  await writeFiles(first);
  const before = await backUp(first, "before");
  await encrypt(first, "a");
  await reports(first, true);

  await backUp(second, "after");

  await reports(first, false);
  await first.stop();
  const warnings = await warningsOfRestore(first, before, false);
  assert.match(warnings, /lacks the data of 2 of the 4 .* only if another restored node has them/);
  assert.doesNotMatch(warnings, /cannot bring back/);
});
