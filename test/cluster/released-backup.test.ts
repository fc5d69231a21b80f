/**
 * `released-data/backup-8.json` has the objects of a backup of 0.8.0, the last release without recovery points.
 * `backup-9.json` has those of 0.9.0, the last without mirrors, with one point that only its history keeps.
 */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { text } from "node:stream/consumers";
import { type TestContext, test } from "node:test";
import { OperatorClient } from "../../client/index.ts";
import { InProcessServer, root, rootVariables } from "../server/in-process-server.ts";
import { testEncryptionKey } from "../support/cluster-options.ts";
import { environmentOf, runDeposito } from "../support/run-deposito.ts";
import { temporaryFolder } from "../support/serve.ts";

interface ReleasedBackup {
  readonly recoveryKey: string;
  /** In Base64. Those of 0.8.0 are sorted from oldest to newest. */
  readonly objects: Readonly<Record<string, string>>;
}

const read = (name: string): unknown =>
  JSON.parse(readFileSync(new URL(`released-data/${name}`, import.meta.url), "utf8"));
const released = read("backup-8.json") as ReleasedBackup & {
  readonly clientId: string;
  readonly secret: string;
  readonly files: Readonly<Record<string, string>>;
};
const credentials = { id: released.clientId, secret: released.secret };
const withKey = { DEPOSITO_ENCRYPTION_KEY: testEncryptionKey };
const access = { AWS_ACCESS_KEY_ID: root.id, AWS_SECRET_ACCESS_KEY: root.secret };

/** Returns the address of a server with the backup in its bucket `offsite`, and an empty bucket `spare`. */
async function startStore(t: TestContext, { objects }: ReleasedBackup): Promise<string> {
  const store = await InProcessServer.create(t);
  await store.start({ ...rootVariables(), DEPOSITO_BUCKETS: "offsite,spare" });
  for (const [name, bytes] of Object.entries(objects)) await store.client().put(name, Buffer.from(bytes, "base64"));
  return store.s3Url;
}

async function run(words: readonly string[], variables: Readonly<Record<string, string>>): Promise<void> {
  const { code, stderr } = await runDeposito(words, { ...access, ...variables });
  assert.equal(code, 0, stderr);
}

function filesIn(folder: string): Readonly<Record<string, string>> {
  return Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), "utf8")]));
}

test("Upgrade: a backup of 0.8.0 is exported and restored, also after its successor has added recovery points", async (t) => {
  const url = await startStore(t, released);
  const fromRemote = (...words: readonly string[]) =>
    run([...words, "--from-remote", `${url}/offsite`], { ...withKey, DEPOSITO_RECOVERY_KEY: released.recoveryKey });
  const restore = async (...flags: readonly string[]) => {
    const server = await InProcessServer.create(t);
    await fromRemote("restore", server.directory, ...flags);
    await server.start({ ...rootVariables(), ...withKey });
    return server;
  };
  const filesOf = async (server: InProcessServer) => {
    const client = server.client(credentials);
    const files: Record<string, string> = {};
    for await (const { name } of client.list()) files[name] = await text((await client.get(name)).stream);
    return files;
  };

  const to = temporaryFolder(t);
  await fromRemote("export", "--to", to);
  assert.deepEqual(filesIn(to), released.files);

  const successor = await restore("--take-over");
  assert.deepEqual(await filesOf(successor), released.files);
  await successor.client(credentials).put("replaced", "tuesday's dump");
  await new OperatorClient({
    endpoints: [successor.apiUrl],
    clientId: root.id,
    secret: root.secret,
  }).remotes.completeBackup("offsite");

  assert.deepEqual(await filesOf(await restore("--read-only")), { ...released.files, replaced: "tuesday's dump" });
  const oldId = basename(Object.keys(released.objects).findLast((name) => name.includes("/backups/")) ?? "");
  assert.deepEqual(await filesOf(await restore("--read-only", "--backup", oldId)), released.files);
});

test("Upgrade: a backup of 0.9.0 gets a mirror, which has its history and the new points", async (t) => {
  const backup = read("backup-9.json") as ReleasedBackup & { readonly oldPointId: string };
  const url = await startStore(t, backup);
  const withRecoveryKey = { DEPOSITO_RECOVERY_KEY: backup.recoveryKey };
  const server = await InProcessServer.create(t);
  await run(["restore", server.directory, "--from-remote", `${url}/offsite`, "--take-over"], withRecoveryKey);
  await server.start(rootVariables());
  const asRoot = environmentOf([server.apiUrl], { clientId: root.id, secret: root.secret });

  await run(["remote", "add", "spare", `${url}/spare`, "--mirror"], asRoot);
  await server.client().put("replaced", "wednesday's dump");
  await run(["remote", "backup", "spare", "--wait"], asRoot);

  const exported = async (...flags: readonly string[]) => {
    const to = temporaryFolder(t);
    await run(["export", "--from-remote", `${url}/spare`, "--to", to, ...flags], withRecoveryKey);
    return filesIn(to);
  };
  const monday = { kept: "monday", replaced: "monday's dump", deleted: "monday's notes" };
  assert.deepEqual(await exported("--backup", backup.oldPointId), monday);
  assert.deepEqual(await exported(), { kept: "monday", replaced: "wednesday's dump" });
});
