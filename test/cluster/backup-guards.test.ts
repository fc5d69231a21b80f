/** Real servers say what an opt-out or a change of keys means for their backup, and a restore bears that out. */

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { type TestContext, test } from "node:test";
import { OperatorClient } from "../../client/index.ts";
import { readServerDirectory } from "../../node/server/directory/server-directory.ts";
import { InProcessServer, root, rootVariables } from "../server/in-process-server.ts";
import { environmentOf, runCommand, runDeposito } from "../support/run-deposito.ts";
import { until } from "../support/until.ts";

const storeKey = { AWS_ACCESS_KEY_ID: root.id, AWS_SECRET_ACCESS_KEY: root.secret, AWS_SESSION_TOKEN: "" };

async function start(t: TestContext, variables: NodeJS.ProcessEnv = {}) {
  const [store, server] = [await InProcessServer.create(t), await InProcessServer.create(t)];
  await store.start({ ...rootVariables(), DEPOSITO_BUCKETS: "lent" });
  await server.start({ ...rootVariables(), DEPOSITO_BUCKETS: "files", ...variables });
  const adminToken = readServerDirectory(server.directory).secrets["DEPOSITO_ADMIN_TOKEN"] ?? "";
  const operator = new OperatorClient({ endpoints: [server.apiUrl], adminToken });
  const address = `${store.s3Url}/lent`;
  const run = async (line: string, separator = " ") => {
    const environment = environmentOf([server.apiUrl], { clientId: root.id, secret: root.secret });
    const { code, stdout, stderr } = await runCommand(line.split(separator).slice(1), environment);
    if (code !== 0) throw new Error(`${line}: ${stderr}`);
    return stdout;
  };
  return {
    server,
    operator,
    run,
    async addBackup(protect?: false) {
      const credentials = { accessKeyId: root.id, secretAccessKey: root.secret };
      const request = { name: "offsite", address, credentials, backup: true, keepBackups: 20 } as const;
      return (await operator.remotes.add({ ...request, protect })).recoveryKey;
    },
    /** Returns the time of the new point. */
    async backUp() {
      await until("all is uploaded", async () => (await operator.remotes.list())[0]?.pending.files === 0);
      return (await operator.remotes.backUp("offsite")).at;
    },
    /** Returns a function that reads a file of the restored server. */
    async restore(at: string, keys: Record<string, string>) {
      const restored = await InProcessServer.create(t);
      const args = ["restore", restored.directory, "--from-remote", address, "--read-only", "--as-of", at];
      const { code, stderr } = await runDeposito(args, { ...storeKey, ...keys });
      assert.equal(code, 0, stderr);
      await restored.start({ ...rootVariables(), DEPOSITO_ENCRYPTION_KEY: keys["DEPOSITO_ENCRYPTION_KEY"] });
      return async (name: string) => (await restored.s3("GET", `/${name}`)).text();
    },
  };
}

test("Backup guards: a program's opt-out is a warning until its step is taken, and costs no point and no locked file", async (t) => {
  const { server, operator, run, addBackup, backUp, restore } = await start(t);
  const owner = server.client();
  const key = { id: "program", secret: "the program's secret" };
  await owner.addKey({ keyId: key.id, secret: key.secret, can: "write", admin: true });
  const program = server.client(key);
  const warnings = async () =>
    (await operator.cluster()).problems?.filter(({ code }) => code === "backup-opt-out") ?? [];
  const folders = async () => (await warnings()).map(({ subject }) => subject);
  await program.put("files/notes", "notes");
  await run("deposito rule set files/ --lock compliance=1d --force");
  await program.put("files/ledger", "ledger");
  await program.rules.set({ folder: "early/", remote: "none" });
  assert.deepEqual(await folders(), []);
  const keys = { DEPOSITO_RECOVERY_KEY: await addBackup() };
  await owner.rules.move("early/", "renamed/");
  assert.deepEqual(await folders(), ["renamed/"]);
  await owner.rules.set({ folder: "renamed/", remote: "none" });
  await until("the backup is complete", async () => (await operator.cluster()).backup?.state === "complete");
  const before = await backUp();

  const optOut = { folder: "files/", remote: "none" };
  assert.deepEqual((await program.rules.plan(optOut)).remote?.returned, { files: 1, bytes: "notes".length });
  await program.rules.set(optOut);
  const [warning, ...others] = await warnings();
  assert.deepEqual([warning?.severity, warning?.subject, others], ["warning", "files/", []]);
  const status = await run("deposito status");
  await run(/deposito rule confirm .*/.exec(status)?.[0] ?? assert.fail(status));
  assert.deepEqual(await folders(), []);

  for (const folder of ["", "-a b$HOME/", "it's ção/"]) {
    await program.rules.set({ folder, remote: "none" });
    const command = (await warnings())[0]?.steps.at(-1)?.command;
    const words = execFileSync("bash", ["-c", `printf '%s\\n' ${command}`], { encoding: "utf8" });
    await run(words.slice(0, -1), "\n");
    assert.deepEqual(await folders(), []);
  }

  await until("the notes have left", async () => (await owner.stat("files/notes")).placement.length === 1);
  const after = await backUp();
  assert.equal(await (await restore(after, keys))("files/ledger"), "ledger");
  assert.equal(await (await restore(before, keys))("files/notes"), "notes");
});

test("Backup guards: after every key has changed, a point restores with the key that the report names, until it is forgotten", async (t) => {
  const newKey = () => `same-name:${randomBytes(32).toString("base64")}`;
  const [first, second] = [newKey(), newKey()];
  const [oldSecret, newSecret] = [randomBytes(32).toString("hex"), randomBytes(32).toString("hex")];
  const { server, operator, run, addBackup, backUp, restore } = await start(t, {
    DEPOSITO_ENCRYPTION_KEY: first,
    DEPOSITO_SECRET: oldSecret,
  });
  await server.client().put("files/plain", "plain");
  await server.client().rules.set({ folder: "files/", encryption: "sse-s3" });
  await server.client().put("files/sealed", "sealed");
  await addBackup(false);
  await until("the backup is complete", async () => (await operator.cluster()).backup?.state === "complete");
  const at = await backUp();
  const before = await operator.encryptionKeys();
  assert.deepEqual(before.earlierBackups, []);

  const { recoveryKey = "" } = await operator.remotes.set("offsite", { rotateKey: true });
  // After a restart, nothing is deleted until a copy of the server has had the time to object.
  server.environment = { ...server.environment, remoteTuning: { objectionMs: 0 } };
  await server.start({
    ...rootVariables(),
    DEPOSITO_ENCRYPTION_KEY: second,
    DEPOSITO_OTHER_ENCRYPTION_KEY: first,
    DEPOSITO_SECRET: newSecret,
    DEPOSITO_OTHER_SECRET: oldSecret,
  });
  const rotated = await run("deposito encryption rotate");
  assert.ok(rotated.includes(`need the key same-name (${before.nodes[0]?.key?.fingerprint})`), rotated);
  assert.doesNotMatch(rotated, /no longer need/);
  await operator.encryptPlainFiles(true);
  await until("the job has ended", async () => !(await operator.plainFiles()).encrypting);
  await backUp();

  const read = await restore(at, { DEPOSITO_RECOVERY_KEY: recoveryKey, DEPOSITO_ENCRYPTION_KEY: first });
  assert.deepEqual([await read("files/plain"), await read("files/sealed")], ["plain", "sealed"]);
  const advice = /may hold the plain bytes .* now: (.*)/.exec(await run("deposito encryption existing"));
  await until("the advice is taken", async () => Boolean(await run(`${advice?.[1]} --force`)));
  assert.deepEqual((await operator.encryptionKeys()).earlierBackups, []);
});
