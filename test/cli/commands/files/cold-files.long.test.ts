/** The commands of a client on cold files, whose only replica is on a remote. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { PlacedFiles } from "../../../remote/support/placed-files.ts";
import { contentOf, startInFolder, write } from "../../support/folders.ts";

const texts = { cat: "a cat", dog: "a dog".repeat(60_000) };

async function startWithColdFiles(t: TestContext) {
  const user = await startInFolder(t);
  const { cluster } = user.api;
  const vault = await PlacedFiles.addRemote(cluster);
  await cluster.node(0).service.rules.set(cluster.grant, "photos/", { restorableMs: 86_400_000 });
  const succeed = async (...args: string[]) => {
    const { code, stdout, stderr } = await user.deposito(...args);
    assert.equal(code, 0, `${args.join(" ")}: ${stdout}${stderr}`);
    return stdout;
  };
  write(join(user.folder, "photos"), texts);
  await succeed("put", "photos", "--replicas", "1");
  for (const name of Object.keys(texts)) await vault.makeCold(`photos/${name}`);
  return { ...user, cluster, succeed };
}

test("Cold files: sync downloads them, check verifies them, and a sync back leaves them cold", async (t) => {
  const { cluster, folder, succeed } = await startWithColdFiles(t);
  await succeed("sync", "photos/", "./mirror");
  assert.deepEqual(contentOf(join(folder, "mirror")), texts);
  assert.match(await succeed("check", "--verify", "photos"), /^same .*\nsame .*\n$/);
  await succeed("sync", "./photos", "photos/");
  assert.deepEqual((await cluster.record(0, "photos/dog")).holders, []);
});

test("Cold files: check --verify fails for one that the remote has lost, and put brings it back", async (t) => {
  const { cluster, deposito, succeed } = await startWithColdFiles(t);
  for (const key of cluster.remote.objects.keys()) if (key.startsWith("data/")) cluster.remote.objects.delete(key);
  const { code, stdout } = await deposito("check", "--verify", "photos");
  assert.notEqual(code, 0);
  assert.match(stdout, /^lost .*\nlost .*\n$/);
  await succeed("put", "photos");
  assert.equal((await cluster.retrieve(1, "photos/dog")).toString(), texts.dog);
});

test("Cold files: they are deleted and reverted, alone or as a folder, while the remote is down", async (t) => {
  const { cluster, succeed, names } = await startWithColdFiles(t);
  cluster.remote.faults.set("down", 1);
  await succeed("rm", "photos/cat");
  await succeed("revert", "photos/cat");
  const before = new Date().toISOString();
  await succeed("rm", "photos/cat");
  await cluster.deposit(0, "photos/dog", Buffer.from("a newer dog"));
  await succeed("revert", "photos/", "--as-of", before);
  assert.deepEqual(await names(), ["photos/cat", "photos/dog"]);
  cluster.remote.faults.delete("down");
  for (const [name, text] of Object.entries(texts)) {
    assert.deepEqual((await cluster.record(0, `photos/${name}`)).holders, []);
    assert.equal((await cluster.retrieve(1, `photos/${name}`)).toString(), text);
  }
});

test("Cold files: every command that sets a count of 1 says once that the only copy is on the remote", async (t) => {
  const { cluster, deposito } = await startWithColdFiles(t);
  await cluster.node(0).service.rules.set(cluster.grant, "photos/local/", { remote: "none" });
  const warnings = async (command: string) => {
    const { code, stderr } = await deposito(...command.split(" "));
    assert.equal(code, 0, `${command}: ${stderr}`);
    return stderr.match(/the only copy of a file lies on the remote vault/g)?.length ?? 0;
  };
  for (const command of [
    "replicas photos/cat 1",
    "replicas photos/ 1 --dry-run",
    "put photos --replicas 1 --quiet",
    "sync ./photos photos/ --replicas 1",
    "cp photos/cat photos/kitten --replicas 1",
  ])
    assert.equal(await warnings(command), 1, command);
  for (const command of [
    "cp photos/cat photos/local/ --replicas 1",
    "replicas photos/local/ 1",
    "replicas photos/cat 2",
  ])
    assert.equal(await warnings(command), 0, command);
  const { code, stderr } = await deposito("rule", "set", "photos/old/", "--replicas", "1");
  assert.deepEqual([code, /a file lies only on vault/.test(stderr)], [0, true], "the folder inherits its remote");
});
