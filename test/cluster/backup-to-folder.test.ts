/** A backup to a folder, on real servers and through the commands. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { OperatorClient } from "../../client/index.ts";
import { readServerDirectory } from "../../node/server/directory/server-directory.ts";
import { markFolder } from "../../node/storage/system/folder-marker.ts";
import { InProcessServer, root, rootVariables } from "../server/in-process-server.ts";
import { environmentOf, runDeposito } from "../support/run-deposito.ts";
import { until } from "../support/until.ts";

function operatorOf(server: InProcessServer): OperatorClient {
  const adminToken = readServerDirectory(server.directory).secrets["DEPOSITO_ADMIN_TOKEN"] ?? "";
  return new OperatorClient({ endpoints: [server.apiUrl], adminToken, confirm: () => true });
}

async function start(t: TestContext) {
  const [server, other] = [await InProcessServer.create(t), await InProcessServer.create(t)];
  await server.start(rootVariables());
  const disks = fs.mkdtempSync(join(tmpdir(), "deposito-disks-"));
  t.after(() => fs.rmSync(disks, { recursive: true }));
  const environment = environmentOf([server.apiUrl], { clientId: root.id, secret: root.secret });
  const run = (...args: string[]) => runDeposito(args, environment);
  return { server, other, operator: operatorOf(server), disks, path: join(disks, "usb"), run };
}

test("Backup to a folder: it catches up after its disk was away, moves, and a copy of its objects restores", async (t) => {
  const { server, other, operator, disks, path, run } = await start(t);
  const large = randomBytes(9e6);
  await server.client().put("large", large);
  const setUp = ["remote", "add", "usb", path, "--backup", "--no-protect"];
  const refused = await run(...setUp);
  assert.match(refused.stderr, /on the same disk as the server's data.*--force/s);
  assert.deepEqual([refused.code, fs.readdirSync(disks), await operator.remotes.list()], [2, [], []]);
  const added = await run(...setUp, "--force");
  assert.equal(added.code, 0, added.stderr);
  assert.doesNotMatch(added.stdout, /AWS_|--region/);
  assert.equal((await run(...setUp, "--detach")).stdout, added.stdout);
  const { problems, backup, failureCost } = await operator.cluster();
  assert.ok(problems?.some(({ code }) => code === "remote-shares-disk"));
  assert.deepEqual([backup?.sharesDisk, failureCost?.disks[0]?.files, failureCost?.machines[0]?.files], [true, 1, 1]);

  const moved = join(disks, "moved");
  fs.renameSync(path, moved);
  await server.client().put("later", "later");
  await until("it is away", async () => (await operator.cluster()).remotes?.[0]?.state === "unreachable");
  assert.match((await run("status")).stdout, /The remote usb is away.*Mount/s);
  assert.notEqual((await run(...setUp)).code, 0);
  assert.deepEqual(fs.readdirSync(disks), ["moved"]);
  fs.renameSync(moved, path);
  await until("it catches up", async () => (await operator.remotes.list())[0]?.stored.files === 2);
  fs.renameSync(path, moved);
  const changed = await run("remote", "set", "usb", "--address", moved, "--force");
  assert.equal(changed.code, 0, changed.stderr);
  await operator.remotes.completeBackup("usb");
  await server.stop();

  fs.cpSync(moved, path, { recursive: true, filter: (name) => !name.includes(".deposito-remote-") });
  const restore = ["restore", other.directory, "--from-remote", path, "--take-over"];
  const restored = await runDeposito(restore, { DEPOSITO_RECOVERY_KEY: /key: (.*)/.exec(added.stdout)?.[1] ?? "" });
  assert.equal(restored.code, 0, restored.stderr);
  await other.start(rootVariables());
  assert.ok(large.equals(await (await other.client().get("large")).bytes()));
  assert.equal(await (await other.client().get("later")).text(), "later");
  assert.equal((await operatorOf(other).remotes.completeBackup("usb")).kind, "point");
});

test("Backup to a folder: files that a revert has brought back are stored once, and can be exported and restored", async (t) => {
  const { server, other, operator, disks, path, run } = await start(t);
  const client = server.client();
  const files = Object.entries({ large: randomBytes(5e6), small: randomBytes(100), empty: Buffer.alloc(0) });
  for (const [name, bytes] of files) await client.put(`files/${name}`, bytes);
  const { stdout } = await run("remote", "add", "usb", path, "--backup", "--force");
  const key = { DEPOSITO_RECOVERY_KEY: /key: (.*)/.exec(stdout)?.[1] ?? "" };
  const succeed = async (command: ReturnType<typeof run>) => {
    const { code, stderr } = await command;
    assert.equal(code, 0, stderr);
  };
  for (const [name] of files) await client.remove(`files/${name}`);
  await succeed(run("revert", "files/", "--from-backup"));
  await operator.remotes.completeBackup("usb");
  await server.stop();

  const out = join(disks, "out");
  await succeed(runDeposito(["export", "--from-remote", path, "--client", "root", "--to", out], key));
  await succeed(runDeposito(["restore", other.directory, "--from-remote", path, "--take-over"], key));
  await other.start(rootVariables());

  const stored = fs.readdirSync(path, { recursive: true }).map((name) => fs.statSync(join(path, String(name))).size);
  assert.ok(stored.reduce((sum, size) => sum + size) < 1e7);
  for (const [name, bytes] of files) {
    assert.ok(bytes.equals(fs.readFileSync(join(out, "files", name))), name);
    assert.ok(bytes.equals(await (await other.client().get(`files/${name}`)).bytes()), name);
  }
  await succeed(
    runDeposito(["remote", "verify", "usb"], environmentOf([other.apiUrl], { clientId: root.id, secret: root.secret })),
  );
});

test("Backup to a folder: a path needs its marker's key, and must be outside the data", async (t) => {
  const { server, operator, disks, path } = await start(t);
  const { key: credentials } = await markFolder(path);
  const request = { name: "usb", address: path, credentials, backup: true } as const;
  const add = (change: object) => operator.remotes.add({ ...request, ...change });
  for (const address of [disks, join(disks, "absent")]) await assert.rejects(add({ address }), /has prepared/);
  for (const secretAccessKey of ["0".repeat(32), "/.."])
    await assert.rejects(add({ credentials: { ...credentials, secretAccessKey } }), /has prepared/);
  await assert.rejects(add({ backup: undefined }), /--backup/);
  await assert.rejects(add({ region: "eu" }), /no region/);
  fs.symlinkSync(server.directory, join(disks, "link"));
  const inside = join(disks, "link", "backup");
  await assert.rejects(add({ address: inside, credentials: (await markFolder(inside)).key }), /inside the data/);
  await add({});
  await assert.rejects(operator.remotes.set("usb", { address: disks }), /has prepared/);
  assert.deepEqual(fs.readdirSync(disks).sort(), ["link", "usb"]);
});

test("Backup to a folder: it and a second machine exclude each other", async (t) => {
  const { other, operator, path } = await start(t);
  const { token } = await operator.invite();
  const request = { name: "usb", address: path, credentials: (await markFolder(path)).key, backup: true } as const;
  await operator.remotes.add(request);
  await assert.rejects(operator.invite(), /second machine/);
  await assert.rejects(other.start({}, { join: token, machine: "second" }), /second machine/);
  await operator.remotes.remove("usb", { acceptDataLoss: true });
  await until("it is removed", async () => (await operator.remotes.list()).length === 0);
  await other.start({}, { join: token, machine: "second" });
  await assert.rejects(operator.remotes.add(request), /several machines/);
});
