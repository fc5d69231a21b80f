import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { systemClock } from "../../node/base/clock.ts";
import { silentLogger } from "../../node/base/telemetry/logger.ts";
import { saveBackup } from "../../node/server/recovery/backup.ts";
import { backupSourceOf, restoreServer } from "../../node/server/recovery/server-recovery.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";
import { environmentOf, runCommand, runDeposito } from "../support/run-deposito.ts";
import { temporaryFolder } from "../support/serve.ts";
import { InProcessServer, root, rootVariables } from "./in-process-server.ts";

useCheapKeyDerivation();

test("Server recovery: the commands back up a running server and restore it, by its directory alone", async (t) => {
  const server = await InProcessServer.create(t);
  const webhook = { MINIO_NOTIFY_WEBHOOK_ENABLE_thumbs: "on", MINIO_NOTIFY_WEBHOOK_ENDPOINT_thumbs: server.apiUrl };
  await server.start({ ...rootVariables(), ...webhook, DEPOSITO_BUCKETS: "files,site:download" });
  await server.s3("PUT", "/files/a", { body: "bytes" });
  await server.client().addKey({ can: "read" });
  const file = join(temporaryFolder(t), "backup");
  assert.match((await runDeposito(["backup", server.directory, "--out", file], {})).stdout, /; 1 file,/);
  await server.s3("PUT", "/later");
  const request = { directory: server.directory, from: file, others: [], secrets: {}, logger: silentLogger };
  await assert.rejects(restoreServer({ ...request, replace: true }), { code: "data-directory-in-use" });
  await server.stop();
  await assert.rejects(restoreServer({ ...request, replace: false }), /Pass --replace/);

  const restored = await runDeposito(["restore", server.directory, "--from", file, "--replace"], {});
  await server.start({});

  assert.equal(restored.code, 0);
  assert.match(
    restored.stderr,
    /^warning: .* holds newer metadata: the backup lacks 1 of its changes.*\nwarning: .* is saved/,
  );
  assert.match(restored.stdout, /public again.*clients: 1;.*keys: 1;.*users: 0;.*published folders: 1 \(site\)/s);
  assert.match(restored.stdout, /7 days .* nothing expires or is evicted, and no rule changes .* replica count/);
  assert.match(restored.stdout, /encryption that was turned on since is off again/);
  assert.match(restored.stdout, /^note: webhooks send nothing .*deposito webhook resume.*: thumbs$/m);
  assert.deepEqual(await server.buckets(), ["files", "site"]);
  assert.equal(await (await server.s3("GET", "/files/a")).text(), "bytes");
  await server.stop();
  for (const name of ["hard-state", "lock/spare-hard-state"])
    writeFileSync(join(server.directory, ".deposito/data", name), "");
  const warnings: string[] = [];
  await restoreServer({ ...request, replace: true, warn: (line) => void warnings.push(line) });
  assert.match(warnings.join(), /may be newer than the backup, and is not saved: .*hard-state is damaged/);
  assert.equal((await runDeposito(["backup", "--node", "n1", "--out", file], {})).code, 2);
});

test("Server recovery: a period that the backup brings back deletes nothing before the operator prunes", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start({ ...rootVariables(), DEPOSITO_BUCKETS: "files" });
  const run = (line: string) =>
    runCommand(line.split(" "), environmentOf([server.apiUrl], { clientId: root.id, secret: root.secret }));
  await server.s3("PUT", "/files/a", { body: "bytes" });
  await run("rule set files/ --after 1d delete");
  const file = join(temporaryFolder(t), "backup");
  await saveBackup({ ...backupSourceOf(server.directory, {}, false), out: file, offline: false, logger: silentLogger });
  await server.stop();
  const request = { directory: server.directory, from: file, others: [], secrets: {}, logger: silentLogger };
  await restoreServer({ ...request, replace: true });
  server.environment = { ...server.environment, clock: { ...systemClock, wallMs: () => Date.now() + 2 * 86_400_000 } };

  await server.start();

  const isListed = async () => (await run("stat files/a")).code === 0;
  assert.ok(await isListed());
  assert.match((await run("status")).stdout, /replica count changes by folder rules pause until .*node prune n1/s);
  assert.match((await run("rule set files/ --replicas 1")).stderr, /folder rules pause until .*node prune n1/s);
  await server.until("the node is pruned", async () => (await run("node prune n1")).code === 0);
  assert.match((await run("node prune n1")).stderr, /rules resume/);
  assert.doesNotMatch((await run("node prune n1 --dry-run")).stderr, /rules resume/);
  await server.until("the file expires", async () => !(await isListed()));
});
