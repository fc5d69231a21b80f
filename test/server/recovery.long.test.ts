import assert from "node:assert/strict";
import { chownSync, copyFileSync, lstatSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { OperatorClient } from "../../client/index.ts";
import { silentLogger } from "../../node/base/telemetry/logger.ts";
import { readServerDirectory } from "../../node/server/directory/server-directory.ts";
import { saveBackup } from "../../node/server/recovery/backup.ts";
import {
  backupSourceOf,
  restoreServer,
  type ServerRestoreOptions,
} from "../../node/server/recovery/server-recovery.ts";
import { lacksOpenssl, TestAuthority } from "../support/certificates.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";
import { temporaryFolder } from "../support/serve.ts";
import { until } from "../support/until.ts";
import { InProcessServer, rootVariables } from "./in-process-server.ts";

useCheapKeyDerivation();

async function backUp(t: TestContext, { directory }: InProcessServer, offline = false): Promise<string> {
  const out = join(temporaryFolder(t), "backup");
  await saveBackup({ ...backupSourceOf(directory, {}, offline), out, offline, logger: silentLogger });
  return out;
}

function restore({ directory }: InProcessServer, from: string, options: Partial<ServerRestoreOptions> = {}) {
  return restoreServer({ directory, from, others: [], secrets: {}, replace: true, logger: silentLogger, ...options });
}

test("Server recovery: a blank directory gets the keys back with the old secrets, or with the root variables", async (t) => {
  const [lost, withSecrets, without] = [
    await InProcessServer.create(t),
    await InProcessServer.create(t),
    await InProcessServer.create(t),
  ];
  await lost.start({ ...rootVariables(), DEPOSITO_BUCKETS: "files" });
  await lost.stop();
  const file = await backUp(t, lost, true);

  assert.deepEqual(
    (await restore(withSecrets, file, { secrets: readServerDirectory(lost.directory).secrets })).advice,
    [],
  );
  assert.match((await restore(without, file)).advice.join(), /old DEPOSITO_SECRET.*each other key once/);
  await withSecrets.start({});
  await without.start();

  assert.deepEqual([await withSecrets.buckets(), await without.buckets()], [["files"], ["files"]]);
  assert.equal(withSecrets.printedKey, undefined);
});

test("Server recovery: two machines found a new cluster together, and one that joined can do so alone", async (t) => {
  const [first, second] = [await InProcessServer.create(t), await InProcessServer.create(t)];
  await first.start({ ...rootVariables(), DEPOSITO_BUCKETS: "files" });
  const adminToken = readServerDirectory(first.directory).secrets["DEPOSITO_ADMIN_TOKEN"] ?? "";
  const operator = new OperatorClient({ endpoints: [first.apiUrl], adminToken });
  const joining = { join: (await operator.invite()).token, machine: "second" };
  await second.start({}, joining);
  const areBothUp = async () => (await operator.cluster()).nodes.filter(({ state }) => state === "up").length === 2;
  await until("both are up", areBothUp);
  await first.client().put("files/a", Buffer.from("bytes"), { replicas: 2 });
  const file = await backUp(t, first);
  for (const server of [second, first]) await server.stop();

  await restore(first, file, { others: [`n2=127.0.0.1:${second.ports.peer}`] });
  await restore(second, file, { others: [`n1=127.0.0.1:${first.ports.peer}`] });
  await Promise.all([first.start({}), second.start({}, joining)]);
  await until("both are up", areBothUp);
  for (const server of [second, first]) await server.stop();
  const { advice } = await restore(second, file);
  await second.start({}, joining);

  assert.match(advice.join(), /the replicas on n1 will count as lost/);
  assert.equal(await (await second.s3("GET", "/files/a")).text(), "bytes");
});

test("Server recovery: backup reaches a server whose certificate does not name the local address", {
  skip: lacksOpenssl,
}, async (t) => {
  const server = await InProcessServer.create(t);
  const certsDir = temporaryFolder(t);
  const { certificate, key } = new TestAuthority(certsDir).issue({ names: "DNS:store.test" });
  copyFileSync(certificate, join(certsDir, "public.crt"));
  copyFileSync(key, join(certsDir, "private.key"));
  await server.start(rootVariables(), { certsDir });

  assert.ok(lstatSync(await backUp(t, server)).size > 0);
  assert.match(server.printed.join("\n"), /S3 +https:/);
});

test("Server recovery: what root restores belongs to the directory's owner", {
  skip: process.getuid?.() !== 0 && "NOT RUN: needs root",
}, async (t) => {
  const [lost, blank] = [await InProcessServer.create(t), await InProcessServer.create(t)];
  await lost.start();
  chownSync(blank.directory, 1234, 1234);

  await restore(blank, await backUp(t, lost), { secrets: readServerDirectory(lost.directory).secrets });

  const owners = readdirSync(blank.directory, { recursive: true }).map(
    (name) => lstatSync(join(blank.directory, String(name))).uid,
  );
  assert.deepEqual(new Set(owners), new Set([1234]));
});
