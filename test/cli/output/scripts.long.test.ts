import assert from "node:assert/strict";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { OperatorClient } from "../../../client/index.ts";
import { InProcessServer, root, rootVariables } from "../../server/in-process-server.ts";
import { type CommandResult, runShell } from "../../support/run-deposito.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { jsonLines } from "../support/cli-user.ts";

/** Makes descriptor 3 a pipe whose reader has left before the command starts. */
const closedPipe = "exec 3> >(true); wait $!;";

/** Asserts that both streams hold only JSON, and that the only result has these fields. */
function assertResult({ code, stdout, stderr }: CommandResult, expectedCode: number, fields: object) {
  assert.equal(code, expectedCode, stderr);
  const [result = {}, ...more] = jsonLines(stdout);
  assert.deepEqual([result, more], [{ ...result, ...fields }, []]);
  return jsonLines(stderr);
}

test("Scripts: the commands on a node's data print JSON, and finish without a reader", async (t) => {
  const folder = temporaryFolder(t);
  const [store, server] = [await InProcessServer.create(t), await InProcessServer.create(t)];
  await store.start({ ...rootVariables(), DEPOSITO_BUCKETS: "offsite" });
  await server.start({ ...rootVariables(), DEPOSITO_BUCKETS: "files" });
  for (const name of ["files/a", "files/b"]) await server.client().put(name, "hello");
  const { remotes } = new OperatorClient({ endpoints: [server.apiUrl], clientId: root.id, secret: root.secret });
  const [address, credentials] = [`${store.s3Url}/offsite`, { accessKeyId: root.id, secretAccessKey: root.secret }];
  await remotes.add({ name: "offsite", address, credentials, backup: true, protect: false });
  const { recoveryKey = "" } = await remotes.set("offsite", { rotateKey: true });
  await remotes.completeBackup("offsite");
  await server.stop();
  const variables = {
    AWS_ACCESS_KEY_ID: root.id,
    AWS_SECRET_ACCESS_KEY: root.secret,
    DEPOSITO_RECOVERY_KEY: recoveryKey,
    DEPOSITO_PROFILES: "none",
    DATA: server.directory,
    REMOTE: address,
  };
  const run = (line: string) => runShell(line, variables, { folder });

  await t.test("a rehearsal names its point, and an export names the same", async () => {
    const restored = await run("deposito restore rehearsal --from-remote $REMOTE --read-only --json");
    const missing = { count: 0, bytes: 0, examples: [] };
    assertResult(restored, 0, { isRehearsal: true, isPartial: false, newerBackups: 0, files: 2, bytes: 10, missing });
    const { backupId, madeAt } = jsonLines(restored.stdout)[0]!;
    assert.ok(typeof backupId === "string" && Date.parse(String(madeAt)) > 0);
    const exporting = "deposito export --from-remote $REMOTE --to plain --json";
    assertResult(await run(exporting), 0, { backupId, newerBackups: 0, saved: 2, isComplete: true });
    const absent = await run(`${exporting} --prefix absent/`);
    assert.deepEqual([absent.code === 0, jsonLines(absent.stdout)[0]?.["isComplete"]], [false, false]);
    writeFileSync(join(folder, "plain/files/a"), "other");
    const told = assertResult(await run(exporting), 1, { present: 1, failed: 1, isComplete: false });
    const [warning, error] = told.filter((line) => !("note" in line));
    assert.deepEqual([warning?.["warning"], warning?.["name"], error?.["error"]], ["notSaved", "files/a", "failed"]);
  });

  await t.test("backup, restore from a file, salvage and reset", async () => {
    assertResult(await run("deposito backup $DATA --offline --out file --json"), 0, { out: "file", files: 2 });
    assertResult(await run("deposito restore copy --from file --json"), 0, { files: 2, missing: null });
    const salvaged = { files: 2, hasLoss: false, isInstalled: false, out: "salvaged" };
    assertResult(await run("deposito salvage $DATA --out salvaged --json"), 0, salvaged);
    assertResult(await run("deposito reset $DATA --force --json"), 0, { node: "n1" });
  });

  await t.test("init, check-config and import", async () => {
    const init = "deposito init 10.0.0.1 10.0.0.2 10.0.0.3 --start systemd --out setup --json";
    assertResult(await run(init), 0, { folder: "setup" });
    const [error] = assertResult(await run("deposito check-config absent.json --json"), 1, { isValid: false });
    assert.equal(error?.["error"], "failed");
    assertResult(await run("deposito import setup --dry-run --json"), 1, { canStart: false });
  });

  await t.test("a closed pipe changes neither the work nor the exit code", async () => {
    const quiet = { code: 0, stdout: "", stderr: "" };
    for (const line of ["--help", "completion bash", "export --from-remote $REMOTE --to unread"])
      assert.deepEqual(await run(`${closedPipe} deposito ${line} >&3`), quiet, line);
    assert.equal(readFileSync(join(folder, "unread/files/b"), "utf8"), "hello");
    const restore = "deposito restore unheard --from-remote $REMOTE --read-only";
    assert.deepEqual(await run(`${closedPipe} ${restore} >&3 2>&3`), quiet);
    assert.ok(existsSync(join(folder, "unheard")));
    assert.equal((await run(`${closedPipe} deposito restore --unknown >&3 2>&3`)).code, 2);
    assert.deepEqual(await run(`${closedPipe} deposito mc -- --help >&3`), { ...quiet, code: 1 });
  });

  await t.test("a server without a reader serves until it is stopped", async () => {
    const start = '"$node" "$main" server rehearsal --address 127.0.0.1:0 --console-address 127.0.0.1:0 >&3 2>&3 &';
    const wait = "until deposito healthcheck rehearsal; do kill -0 $! || exit 1; sleep 0.5; done";
    const { code, stdout } = await run(`${closedPipe} ${start} ${wait}; kill $!; wait $!`);
    assert.deepEqual([code, stdout.split(":")[0]], [0, "ready"]);
  });
});
