/** `released-data/backup-8.json` has the objects of a backup of 0.8.0, the last release without recovery points. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { OperatorClient } from "../../client/index.ts";
import { InProcessServer, root, rootVariables } from "../server/in-process-server.ts";
import { testEncryptionKey } from "../support/cluster-options.ts";
import { runDeposito } from "../support/run-deposito.ts";
import { temporaryFolder } from "../support/serve.ts";

const released = JSON.parse(readFileSync(new URL("released-data/backup-8.json", import.meta.url), "utf8")) as {
  readonly recoveryKey: string;
  readonly clientId: string;
  readonly secret: string;
  readonly files: Readonly<Record<string, string>>;
  /** In Base64, oldest first. */
  readonly objects: Readonly<Record<string, string>>;
};
const credentials = { id: released.clientId, secret: released.secret };
const withKey = { DEPOSITO_ENCRYPTION_KEY: testEncryptionKey };

test("Upgrade: a backup of 0.8.0 is exported and restored, also after its successor has added recovery points", async (t) => {
  const store = await InProcessServer.create(t);
  await store.start({ ...rootVariables(), DEPOSITO_BUCKETS: "offsite" });
  for (const [name, bytes] of Object.entries(released.objects))
    await store.client().put(name, Buffer.from(bytes, "base64"));
  const fromRemote = async (...words: readonly string[]) => {
    const access = { AWS_ACCESS_KEY_ID: root.id, AWS_SECRET_ACCESS_KEY: root.secret };
    const env = { ...withKey, ...access, DEPOSITO_RECOVERY_KEY: released.recoveryKey };
    const { code, stderr } = await runDeposito([...words, "--from-remote", `${store.s3Url}/offsite`], env);
    assert.equal(code, 0, stderr);
  };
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
  const exported = readdirSync(to).map((name) => [name, readFileSync(join(to, name), "utf8")]);
  assert.deepEqual(Object.fromEntries(exported), released.files);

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
