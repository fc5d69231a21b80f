import assert from "node:assert/strict";
import { test } from "node:test";
import { adminToken } from "../../../api/support/running-api.ts";
import { blobOf } from "../../../storage/blobs/builders.ts";
import { runCommand } from "../../../support/run-deposito.ts";
import { jsonLines, startCliUser } from "../../support/cli-user.ts";

test("node prune: status and drain point operators to it, and it deletes only when it is confirmed", async () => {
  const { api, run } = await startCliUser({
    cluster: { isRestored: true, prepareBlobs: (blobs) => blobs.store([blobOf(2048)]) },
  });
  const { service } = api.cluster.node(1);
  service.start();
  await api.cluster.until(async () => (await service.prune(true)) !== undefined, "n2 has counted");
  const environment = { DEPOSITO_ENDPOINTS: `http://127.0.0.1:${api.port}`, DEPOSITO_ADMIN_TOKEN: adminToken };
  const operate = (...args: string[]) => runCommand(args, environment);
  const notice = /^info: Set aside on n2: 1 blob \(2\.0 KiB\)[^]*Restore a newer backup[^]* deposito node prune n2$/m;

  assert.match((await operate("status")).stdout, notice);
  assert.doesNotMatch((await run(["status", "--json"])).stdout, /setAside/);
  assert.match((await operate("node", "drain", "n2")).stderr, notice);
  assert.equal((await operate("node", "prune", "n2", "--dry-run")).stdout, "n2  would delete 1 blob (2.0 KiB)\n");
  const unconfirmed = await operate("node", "prune", "n2");
  assert.match(unconfirmed.stderr, /would delete 1 blob.*only copies.*--force/s);
  assert.equal(unconfirmed.code, 2);
  assert.match((await operate("node", "prune", "n2", "n9", "--force")).stderr, /no node n9/);

  const pruned = await operate("node", "prune", "n2", "--force", "--json");
  assert.deepEqual(jsonLines(pruned.stdout), [{ id: "n2", blobs: 1, bytes: 2048, dryRun: false }]);
  assert.doesNotMatch((await operate("status")).stdout, /Set aside/);
});
