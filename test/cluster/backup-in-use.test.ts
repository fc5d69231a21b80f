/** Programs whose files refer to each other are writing when the server dies. A restore must give them a past state. */

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { promisify } from "node:util";
import { OperatorClient } from "../../client/index.ts";
import { readServerDirectory } from "../../node/server/directory/server-directory.ts";
import { InProcessServer, root, rootVariables } from "../server/in-process-server.ts";
import { hangTimeoutMs } from "../support/cluster-options.ts";
import { lacks } from "../support/needs.ts";
import { runDeposito } from "../support/run-deposito.ts";
import { temporaryFolder } from "../support/serve.ts";
import { ServerProcess } from "../support/server-process.ts";

const execute = promisify(execFile);
const awsKey = { AWS_ACCESS_KEY_ID: root.id, AWS_SECRET_ACCESS_KEY: root.secret };
const roundsInPoint = 2;

async function startBackedUpServer(t: TestContext) {
  const folder = temporaryFolder(t);
  const [store, server] = [await InProcessServer.create(t), await ServerProcess.create(t)];
  await store.start({ ...rootVariables(), DEPOSITO_BUCKETS: "offsite" });
  const [lost, restored] = [join(folder, "lost"), join(folder, "restored")];
  await server.start([lost], { variables: { ...rootVariables(), DEPOSITO_BUCKETS: "files" } });
  const adminToken = readServerDirectory(lost).secrets["DEPOSITO_ADMIN_TOKEN"] ?? "";
  const { remotes } = new OperatorClient({ endpoints: [server.apiUrl], adminToken });
  const address = `${store.s3Url}/offsite`;
  const credentials = { accessKeyId: root.id, secretAccessKey: root.secret };
  const { recoveryKey } = await remotes.add({
    name: "offsite",
    address,
    credentials,
    backup: true,
    backupEverySeconds: 1,
  });
  const endpoint = `http://127.0.0.1:${server.ports.s3}`;
  const env = {
    PATH: process.env["PATH"],
    ...awsKey,
    AWS_ENDPOINT_URL: endpoint,
    AWS_REGION: "us-east-1",
    AWS_ALLOW_HTTP: "true",
    AWS_EC2_METADATA_DISABLED: "true",
    RESTIC_PASSWORD: "of the test",
    RESTIC_REPOSITORY: `s3:${endpoint}/files`,
  };
  return {
    folder,
    run: (program: string, args: readonly string[], signal?: AbortSignal) =>
      execute(program, args, { env, signal, killSignal: "SIGKILL", timeout: hangTimeoutMs }),
    /** Kills the server during `write`, once a point has its first rounds. Then starts a restored one. */
    async dieDuring(write: (signal: AbortSignal, onRound: () => void) => Promise<unknown>): Promise<void> {
      const stop = new AbortController();
      let rounds = 0;
      const writing = write(stop.signal, () => (rounds += 1));
      const kill = async () => {
        await server.until("the first rounds are written", () => rounds >= roundsInPoint);
        await remotes.completeBackup("offsite");
        const covered = rounds;
        await server.until("another round is written", () => rounds > covered);
        // The newest backup then usually names files that are still waiting for their upload.
        await remotes.backUp("offsite");
        void server.stop("SIGKILL");
      };
      await Promise.race([kill(), writing.then(() => assert.fail("the writer has ended"))]).finally(() => stop.abort());
      await Promise.allSettled([writing, server.exited()]);
      const restore = ["restore", restored, "--from-remote", address, "--take-over"];
      const { code, stderr } = await runDeposito(restore, {
        ...awsKey,
        AWS_SESSION_TOKEN: "",
        DEPOSITO_RECOVERY_KEY: recoveryKey,
      });
      assert.equal(code, 0, stderr);
      await server.start([restored], { variables: rootVariables() });
    },
  };
}

test("Backup in use: a restic repository passes its check after the restore", { skip: lacks("restic") }, async (t) => {
  const { folder, run, dieDuring } = await startBackedUpServer(t);
  const restic = (args: readonly string[], signal?: AbortSignal) =>
    run("restic", ["--quiet", "--no-cache", ...args], signal);
  const file = join(folder, "dump.sql");
  const dumps: string[] = [];
  await restic(["init"]);

  await dieDuring(async (signal, onRound) => {
    for (;;) {
      const dump = randomBytes(200_000).toString("hex");
      dumps.push(dump);
      writeFileSync(file, dump);
      await restic(["backup", file], signal);
      onRound();
      // This deletes packs, and replaces the index.
      await restic(["forget", "--keep-last=1", "--prune"], signal);
    }
  });

  await restic(["unlock", "--remove-all"]);
  await restic(["check", "--read-data"]);
  const round = dumps.indexOf((await restic(["dump", "latest", file])).stdout) + 1;
  assert.ok(round >= roundsInPoint, `the latest snapshot is of round ${round}`);
});

/** Each round appends its number. Compaction and vacuum delete files, and a checkpoint rewrites `_last_checkpoint`. */
const writeTable = `
import itertools, time
from arro3.core import Array, DataType, Table
from deltalake import DeltaTable, write_deltalake
for number in itertools.count(1):
    write_deltalake("s3://files/table", Table.from_pydict({"n": Array([number], DataType.int64())}), mode="append")
    table = DeltaTable("s3://files/table")
    table.optimize.compact()
    table.create_checkpoint()
    table.vacuum(retention_hours=0, enforce_retention_duration=False, dry_run=False)
    print(flush=True)
    time.sleep(0.5)
`;

const checkTable = `
import json
from deltalake import DeltaTable, QueryBuilder
table = DeltaTable("s3://files/table")
rows = QueryBuilder().register("t", table).execute("select n from t order by n").read_all()
print(json.dumps({"missing": table.repair(dry_run=True)["files_removed"], "numbers": rows["n"].to_pylist()}))
`;

test("Backup in use: a Delta table has all its files and rows after the restore", {
  skip: lacks("python3-deltalake"),
}, async (t) => {
  const { run, dieDuring } = await startBackedUpServer(t);

  await dieDuring((signal, onRound) => {
    const writing = run("python3-deltalake", ["-c", writeTable], signal);
    writing.child.stdout?.on("data", onRound);
    return writing;
  });

  const { stdout } = await run("python3-deltalake", ["-c", checkTable]);
  const { missing, numbers } = JSON.parse(stdout) as { missing: unknown; numbers: number[] };
  assert.deepEqual(missing, []);
  assert.deepEqual(
    numbers,
    Array.from({ length: Math.max(numbers.length, roundsInPoint) }, (_, at) => at + 1),
  );
});
