/** The stored secrets of a `deposito server` that has an encryption key, has lost it, or is restored. */

import assert from "node:assert/strict";
import { hash, randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { OperatorClient } from "../../client/index.ts";
import { systemRandom } from "../../node/base/random-source.ts";
import { deriveKeys } from "../../node/base/sealing.ts";
import { silentLogger } from "../../node/base/telemetry/logger.ts";
import { readRemotes } from "../../node/catalog/remotes/read-remotes.ts";
import { readKeyByPublicId } from "../../node/catalog/tables/access-keys.ts";
import { encryptionKeysOf } from "../../node/config/encryption-key.ts";
import { SealedSecrets } from "../../node/encryption/sealed-secrets.ts";
import { openSecrets } from "../../node/remote/backups/restored-rows.ts";
import { remoteSecretsPurpose } from "../../node/remote/secrets.ts";
import { readServerDirectory } from "../../node/server/directory/server-directory.ts";
import { saveBackup, withStoredCatalog } from "../../node/server/recovery/backup.ts";
import { backupSourceOf, restoreServer } from "../../node/server/recovery/server-recovery.ts";
import { MemoryRemote } from "../remote/support/memory-remote.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";
import { environmentOf, runCommand } from "../support/run-deposito.ts";
import { until } from "../support/until.ts";
import { InProcessServer, root, rootVariables } from "./in-process-server.ts";

useCheapKeyDerivation();

const newKey = (name: string) => `${name}:${randomBytes(32).toString("base64")}`;
const [key, otherKey] = [newKey("first"), newKey("second")];
const withKey = (text: string) => ({ ...rootVariables(), DEPOSITO_ENCRYPTION_KEY: text });
const program = { id: "program", secret: "the program's secret" };

function operatorOf({ apiUrl, directory }: InProcessServer): OperatorClient {
  const adminToken = readServerDirectory(directory).secrets["DEPOSITO_ADMIN_TOKEN"] ?? "";
  return new OperatorClient({ endpoints: [apiUrl], adminToken });
}

/** A server with the root key, another key and a remote. */
async function startWithSecrets(t: TestContext, variables: NodeJS.ProcessEnv): Promise<InProcessServer> {
  const server = await InProcessServer.create(t);
  const [store, second] = [new MemoryRemote(), new MemoryRemote()];
  const remoteStore = async ({ bucket }: { readonly bucket: string }) => (bucket === "second" ? second : store);
  const network = { ...server.environment.network, remoteStore };
  server.environment = { ...server.environment, network };
  await server.start({ ...variables, DEPOSITO_BUCKETS: "files" });
  await server.client().addKey({ keyId: program.id, secret: program.secret, can: "read" });
  const credentials = { accessKeyId: "id", secretAccessKey: "secret" };
  await operatorOf(server).remotes.add({ name: "offsite", address: `${server.s3Url}/bucket`, credentials });
  return server;
}

/** Stops the server, and returns the names of the secrets that its directory alone opens. */
async function revealedBy(server: InProcessServer): Promise<readonly string[]> {
  await server.stop();
  const secret = readServerDirectory(server.directory).secrets["DEPOSITO_SECRET"] ?? assert.fail();
  const sealedSecrets = new SealedSecrets({ secret, random: systemRandom });
  const names: string[] = [];
  const { self } = backupSourceOf(server.directory, {}, true);
  await withStoredCatalog({ self, logger: silentLogger }, async ({ view }) => {
    for (const { id } of [root, program]) {
      const row = readKeyByPublicId(view, id) ?? assert.fail(id);
      if (await sealedSecrets.open({ ...row, clientId: row.keyId })) names.push(id);
    }
    const remoteKeys = await deriveKeys({ secret }, remoteSecretsPurpose);
    names.push(...readRemotes(view).flatMap((remote) => (openSecrets(remote, remoteKeys) ? remote.name : [])));
  });
  return names;
}

async function assertUsable(server: InProcessServer): Promise<void> {
  assert.deepEqual(await server.buckets(program), ["files"]);
  await operatorOf(server).remotes.backUp("offsite");
}

test("Encrypted secrets: once there is a key, the directory no longer opens those that it had", async (t) => {
  const server = await startWithSecrets(t, rootVariables());
  assert.deepEqual(await revealedBy(server), [root.id, program.id, "offsite"]);

  await server.start(withKey(key));
  await until("they are resealed", () => server.logged.some((line) => line.includes("under the encryption key")));

  assert.deepEqual(await revealedBy(server), []);
  await server.start(withKey(key));
  await assertUsable(server);
});

test("Encrypted secrets: a server with a missing or wrong key names the cause, lets people in, and changes none", async (t) => {
  const server = await startWithSecrets(t, withKey(key));
  const newRoot = { ...root, secret: "another password" };
  for (const [variables, rootKey, cause] of [
    [rootVariables(), root, /has no encryption key: restart it with first/],
    [{ ...withKey(otherKey), ...rootVariables(newRoot) }, newRoot, /has the wrong encryption key, second/],
  ] as const) {
    await server.start(variables);
    const headers = { authorization: `Basic ${btoa(`${rootKey.id}:${rootKey.secret}`)}`, connection: "close" };
    const body = JSON.stringify({ can: "read" });
    const refused = [
      await server.s3("GET", "/", { key: program }),
      await server.s3("GET", "/", { key: rootKey }),
      await fetch(`${server.apiUrl}/v1/keys`, {
        method: "POST",
        headers: { ...headers, "content-type": "application/json" },
        body,
      }),
    ];
    for (const response of refused) {
      assert.match(await response.text(), cause);
      assert.equal(response.status, 503);
    }
    assert.match(await (await fetch(`${server.apiUrl}/v1/cluster`, { headers })).text(), cause);
    await Array.fromAsync(server.client(program).list());
  }

  assert.deepEqual(await revealedBy(server), []);
  await server.start({ ...withKey(key), ...rootVariables(newRoot) });
  assert.deepEqual(await server.buckets(newRoot), ["files"]);
  await assertUsable(server);
});

test("Encrypted secrets: starting over names the remotes that stop, and its advice resumes the backups", async (t) => {
  const server = await startWithSecrets(t, withKey(key));
  const run = async (line: string) => {
    const { code, stdout, stderr } = await runCommand(line.split(" "), {
      ...environmentOf([server.apiUrl], { clientId: root.id, secret: root.secret }),
      AWS_ACCESS_KEY_ID: "id",
      AWS_SECRET_ACCESS_KEY: "secret",
    });
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const problems = async () =>
    ((await operatorOf(server).cluster()).problems ?? []).filter(({ code }) => code.startsWith("remote-"));
  await run("rule set files/ --remote offsite --replicas 2");
  await server.start(withKey(otherKey));

  assert.match(await run("encryption start-over"), /remote offsite .* deposito remote add /);
  await assert.rejects(operatorOf(server).remotes.backUp("offsite"));
  await until("the status repeats the advice", async () =>
    (await problems()).some(({ steps }) => steps[0]?.code === "replace-closed-remote"),
  );

  await server.start(withKey(otherKey));
  assert.deepEqual(await server.buckets(root), ["files"]);
  await assert.rejects(server.buckets(program), /not known to S3 yet/);
  await Array.fromAsync(server.client(program).list());
  await until("S3 accepts the key again", async () => (await server.buckets(program)).includes("files"));
  await run(`remote add second ${server.s3Url}/second`);
  await run("rule set files/ --remote second");
  await run("remote backup second");
  await run("remote remove offsite --dry-run");
  await run("remote remove offsite --accept-data-loss --wait");
  await until("no remote has a problem", async () => (await problems()).length === 0);
});

test("Encrypted secrets: a backup names its key, also after a rotation, and needs no other secret", async (t) => {
  const server = await startWithSecrets(t, withKey(key));
  const backUp = async (name: string) => {
    const out = join(server.folder, name);
    const source = backupSourceOf(server.directory, {}, false);
    return { out, notes: (await saveBackup({ ...source, out, offline: false, logger: silentLogger })).keyNotes.join() };
  };
  const before = await backUp("before");
  await server.start({ ...withKey(otherKey), DEPOSITO_OTHER_ENCRYPTION_KEY: key });
  const after = await backUp("after");
  await server.stop();
  assert.match(before.notes, /needs the encryption key first \(fingerprint \w+\), /);
  assert.match(after.notes, /key first .* or second/);

  const blank = await InProcessServer.create(t);
  const { keyNotes } = await restoreServer({
    directory: blank.directory,
    from: before.out,
    others: [],
    secrets: { DEPOSITO_ENCRYPTION_KEY: otherKey },
    encryptionKeys: encryptionKeysOf({ encryptionKey: otherKey }),
    replace: false,
    logger: silentLogger,
  });
  assert.match(keyNotes.join(), /needs the encryption key first .* you gave second/);
  blank.environment = server.environment;
  await blank.start(withKey(key));
  assert.deepEqual(await blank.buckets(program), ["files"]);
  assert.equal(readServerDirectory(blank.directory).secrets["DEPOSITO_ENCRYPTION_KEY"], undefined);
});

test("Encrypted files: they survive the drain of their node, a backup and a restore", async (t) => {
  const [first, second] = [await InProcessServer.create(t), await InProcessServer.create(t)];
  const config = join(first.folder, "settings.json");
  writeFileSync(config, JSON.stringify({ trustedProxies: ["127.0.0.1"] }));
  const customerKey = randomBytes(32);
  const customer = {
    "x-forwarded-proto": "https",
    "x-amz-server-side-encryption-customer-algorithm": "AES256",
    "x-amz-server-side-encryption-customer-key": customerKey.toString("base64"),
    "x-amz-server-side-encryption-customer-key-md5": hash("md5", customerKey, "base64"),
  };
  await first.start({ ...withKey(key), DEPOSITO_BUCKETS: "files" }, { config });
  await first.client().rules.set({ folder: "files/", replicas: 1, encryption: "sse-s3" });
  await first.s3("PUT", "/files/a", { body: "ours" });
  await first.s3("PUT", "/files/b", { body: "theirs", headers: customer });
  const operator = operatorOf(first);
  await second.start(withKey(key), { join: (await operator.invite()).token, machine: "second" });
  await until("the drain starts", async () => Boolean(await operator.drain("n1")));
  await until("the other node has both files", async () => {
    const { nodes } = await operator.cluster();
    return nodes.map(({ id, replicas }) => `${id}: ${replicas.present}`).join() === "n1: 0,n2: 2";
  });
  const out = join(first.folder, "backup");
  await saveBackup({ ...backupSourceOf(second.directory, {}, false), out, offline: false, logger: silentLogger });
  for (const server of [second, first]) await server.stop();

  const { directory } = second;
  await restoreServer({ directory, from: out, others: [], secrets: {}, replace: true, logger: silentLogger });
  await second.start(withKey(key), { config });

  assert.equal(await (await second.s3("GET", "/files/a")).text(), "ours");
  assert.equal(await (await second.s3("GET", "/files/b", { headers: customer })).text(), "theirs");
});
