import assert from "node:assert/strict";
import { test } from "node:test";
import { readEncryptionRun } from "../../../../node/catalog/tables/encryption-run.ts";
import { adminToken } from "../../../api/support/running-api.ts";
import { someBytes } from "../../../support/in-process-cluster.ts";
import { runCommand } from "../../../support/run-deposito.ts";
import { startCliUser } from "../../support/cli-user.ts";

test("encryption existing: turning encryption on counts the plain files, and an operator starts and stops the job", async () => {
  const { api, run } = await startCliUser();
  const operator = { DEPOSITO_ENDPOINTS: `http://127.0.0.1:${api.port}`, DEPOSITO_ADMIN_TOKEN: adminToken };
  const existing = (...options: string[]) => runCommand(["encryption", "existing", ...options], operator);
  await run(["rule", "set", "vault/", "--versions", "7d"]);
  for (const name of ["vault/a", "other"]) await api.cluster.deposit(0, name, someBytes(10));
  await api.cluster.deposit(0, "vault/a", someBytes(11));
  assert.match((await existing()).stdout, /^no file or version is plain/);
  const byRule = await run(["rule", "set", "vault/", "--encryption", "sse-s3"]);
  assert.match(byRule.stderr, /still plain: 1 file and 1 older version.*existing --start/);
  const forStore = await runCommand(["settings", "--encryption", "sse-s3"], operator);
  assert.match(forStore.stderr, /still plain: 2 files and 1 older version/);

  assert.notEqual((await run(["encryption", "existing", "--start"])).code, 0);
  assert.match((await existing("--start")).stdout, /being encrypted in the background/);
  assert.match((await existing("--stop")).stdout, /to encrypt them/);

  assert.match((await existing("--stop")).stderr, /need a new metadata backup/);
  assert.equal((await existing("--start")).code, 0);
  const { replication } = api.cluster.node(0);
  const { since } = readEncryptionRun(replication.catalog) ?? assert.fail("no request");
  const { clientId, blob } = await api.cluster.record(0, "other");
  const failures = [{ clientId, blobId: blob.blobId, reason: "no space" }];
  await replication.propose({ type: "note-encryption", since, isRunning: false, failed: 1, failures });
  const { code, stdout } = await existing();
  assert.deepEqual([code, stdout.endsWith(`1 could not be encrypted:\n  blob ${blob.blobId}: no space\n`)], [1, true]);
});
