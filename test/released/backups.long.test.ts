import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { promisify } from "node:util";
import { DepositoClient, OperatorClient } from "../../client/index.ts";
import { defaultRemoteTuning } from "../../node/maintenance/remote-tuning.ts";
import { InProcessServer, root, rootVariables } from "../server/in-process-server.ts";
import { hangTimeoutMs, testEncryptionKey } from "../support/cluster-options.ts";
import { temporaryFolder } from "../support/serve.ts";
import { until } from "../support/until.ts";
import { type Build, buildCandidate, buildRelease, skipWithout } from "./builds.ts";
import { startBuild } from "./server.ts";

const run = promisify(execFile);
const skip = skipWithout("0.8.0");
/** Leaves room for the points that the upgraded server makes unasked. */
const keepBackups = 8;

test("Upgrade: a remote with backups of 0.8.0, the last release without recovery points", { skip }, async (t) => {
  const [release, candidate] = [buildRelease("0.8.0"), buildCandidate()];
  const store = await InProcessServer.create(t);
  await store.start({ ...rootVariables(), DEPOSITO_BUCKETS: "offsite" });
  const server = await startBuild(t, release);
  const endpoints = [`http://127.0.0.1:${server.ports.http}`];
  const operator = new OperatorClient({ endpoints, adminToken: server.adminToken });
  const { clientId, secret } = await operator.addClient();
  const client = new DepositoClient({ endpoints, clientId, secret });
  const address = `${store.s3Url}/offsite`;
  const credentials = { accessKeyId: root.id, secretAccessKey: root.secret };
  const { recoveryKey } = await operator.remotes.add({
    name: "offsite",
    address,
    credentials,
    backup: true,
    keepBackups,
  });
  const keys = { DEPOSITO_RECOVERY_KEY: recoveryKey, DEPOSITO_ENCRYPTION_KEY: testEncryptionKey };

  const backUp = async (files: Readonly<Record<string, string>>) => {
    for (const [name, content] of Object.entries(files)) await client.put(name, content);
    await operator.remotes.completeBackup("offsite");
  };
  /** Oldest first. */
  const storedIds = async () => {
    const objects = await Array.fromAsync(store.client().list({ prefix: "offsite/backups/" }));
    return objects.sort((one, other) => one.version - other.version).map(({ name }) => basename(name));
  };
  const fromRemote = ({ command }: Build, ...words: readonly string[]) =>
    run(process.execPath, [command, ...words, "--from-remote", address], {
      env: { ...keys, AWS_ACCESS_KEY_ID: root.id, AWS_SECRET_ACCESS_KEY: root.secret, LC_ALL: "C" },
      timeout: hangTimeoutMs,
    });
  const restore = (build: Build, ...words: readonly string[]) => fromRemote(build, "restore", "--read-only", ...words);
  const restoredFiles = async (...flags: readonly string[]) => {
    const restored = await InProcessServer.create(t);
    await restore(candidate, restored.directory, ...flags);
    await restored.start({ ...rootVariables(), DEPOSITO_ENCRYPTION_KEY: testEncryptionKey });
    const reader = restored.client({ id: clientId, secret });
    const files: Record<string, string> = {};
    for await (const { name } of reader.list()) files[name] = await text((await reader.get(name)).stream);
    await restored.stop();
    return files;
  };

  const monday = { kept: "monday", replaced: "monday's dump", deleted: "monday's notes" };
  await backUp(monday);
  const oldId = (await storedIds()).at(-1) ?? assert.fail("the remote has no backup");
  await t.test("today's build restores it", async () => assert.deepEqual(await restoredFiles(), monday));
  await t.test("today's build exports it", async () => {
    const to = temporaryFolder(t);
    await fromRemote(candidate, "export", "--to", to);
    const files = readdirSync(to).map((name) => [name, readFileSync(join(to, name), "utf8")]);
    assert.deepEqual(Object.fromEntries(files), monday);
  });

  await server.upgradeTo(candidate);
  await client.remove("deleted");
  await backUp({ replaced: "tuesday's dump" });
  // A point that has waited for an upload has rows in its own object, and 0.8.0 reads those.
  const added = "wednesday ".repeat(50_000);
  await operator.remotes.set("offsite", { maxBytesPerSecond: added.length / 5 });
  await backUp({ added });

  await t.test("after the upgrade, a restore takes the newest point, or the old backup by its id", async () => {
    assert.deepEqual(await restoredFiles(), { kept: "monday", replaced: "tuesday's dump", added });
    assert.deepEqual(await restoredFiles("--backup", oldId), monday);
  });

  await t.test("0.8.0 asks for a newer release, and does not fall back to an old backup", async () => {
    await assert.rejects(restore(release, join(temporaryFolder(t), "data")), { stderr: /newer release/ });
  });

  await t.test("it keeps its number of backups, and gets no history", async () => {
    const earlier = await storedIds();
    for (let count = 0; count < keepBackups; count++) await operator.remotes.backUp("offsite");
    // After a restart, the leader deletes nothing until a copy of the server has had time to object.
    const timeoutMs = 2 * defaultRemoteTuning.objectionMs + hangTimeoutMs;
    await until(`${keepBackups} backups are left`, async () => (await storedIds()).length === keepBackups, {
      timeoutMs,
      pollMs: 2000,
    });
    assert.deepEqual(
      (await storedIds()).filter((id) => earlier.includes(id)),
      [],
    );
  });
});
