/**
 * The disaster drill: a cluster of three nodes keeps its files on a `deposito server`, loses every disk, and is restored
 * from that remote alone. With DEPOSITO_DRILL=full it has 10,000 files and one of 1 GiB.
 */

import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { rmSync, writeFileSync } from "node:fs";
import { type TestContext, test } from "node:test";
import { DepositoClient, OperatorClient } from "../../client/index.ts";
import { readServerDirectory } from "../../node/server/directory/server-directory.ts";
import { TestMachine } from "../server/disks/support/test-machine.ts";
import { runDeposito } from "../support/run-deposito.ts";
import { until } from "../support/until.ts";

const isFull = process.env["DEPOSITO_DRILL"] === "full";
const [fileCount, largeMiB] = isFull ? [10_000, 1024] : [300, 24];
const polling = { timeoutMs: isFull ? 1_800_000 : 180_000, pollMs: 200, rethrows: true };
const tagging = "<Tagging><TagSet><Tag><Key>kept</Key><Value>yes</Value></Tag></TagSet></Tagging>";
const disks = ["d1", "d2", "d3"];

test("Drill: every disk is erased, and the remote alone gives back all files, versions and keys", async (t) => {
  const [store, lost, restored] = [
    await TestMachine.create(t),
    await TestMachine.create(t),
    await TestMachine.create(t),
  ];
  await Promise.all([store.start("data"), lost.start(...disks)]);
  await lost.settled(disks);
  const address = `http://127.0.0.1:${store.s3Port}/files/drill`;
  const credentials = { accessKeyId: store.rootKey.clientId, secretAccessKey: store.rootKey.secret };
  const operator = operatorOf(lost, "d1");
  // Without a schedule, so that the same is lost in every run.
  const { recoveryKey } = await operator.remotes.add({ name: "offsite", address, credentials, backupEverySeconds: 0 });
  const client = clientOf(lost);
  await client.rules.set({ folder: "files/", remote: "offsite", keepVersionsDays: 30 });
  const key = await client.addKey({ can: "read", folder: "files/" });
  await timed(t, `deposit ${fileCount} files and one of ${largeMiB} MiB`, () => depositAll(client));
  await lost.s3("PUT", "/files/0.txt?tagging", tagging);
  const expected = await inventoryOf(client);
  await timed(t, "finish the uploads", () =>
    until(
      "the remote has every file",
      async () => (await operator.remotes.list())[0]?.stored.files === expected.contents.length,
      polling,
    ),
  );
  await client.put("elsewhere/local.txt", "in a folder without a remote", { replicas: 3 });
  await timed(t, "back up", () => operator.remotes.backUp("offsite"));
  await client.put("files/late.txt", "after the last backup");
  await until("no upload is pending", async () => (await operator.remotes.list())[0]?.pending.files === 0, polling);
  await lost.stop();
  for (const disk of disks) rmSync(lost.path(disk), { recursive: true });

  writeFileSync(restored.path("key.txt"), `${recoveryKey}\r\n`);
  const args = ["restore", "new", "--from-remote", address, "--recovery-key-file", "key.txt", "--take-over"];
  const variables = { AWS_ACCESS_KEY_ID: credentials.accessKeyId, AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey };
  const output = await timed(t, "restore", () => runDeposito(args, variables, { folder: restored.folder }));
  assert.equal(output.code, 0, output.stderr);
  const again = clientOf(restored);
  await timed(t, "start, and read the first file", async () => {
    await restored.start("new");
    restored.rootKey = { clientId: key.keyId, secret: key.secret };
    assert.equal(await restored.s3("GET", "/files/0.txt"), "second version of 0");
  });

  assert.match(output.stdout, /on no remote: 1, .*\n.* elsewhere\/local\.txt\n/);
  assert.match(await restored.s3("GET", "/files/0.txt?tagging"), /<Key>kept<\/Key><Value>yes</);
  assert.deepEqual(await inventoryOf(again), expected);
  const isRefilled = async () => {
    const { nodes } = await operatorOf(restored, "new").cluster();
    const { missing, present } = nodes[0]?.replicas ?? assert.fail();
    // The lost file stays missing.
    return nodes.length === 1 && missing <= 1 && present >= expected.onNodes.length;
  };
  await Promise.all([
    timed(t, `compare ${expected.contents.length} files and versions`, () => compareBytes(again, expected.contents)),
    timed(t, "meanwhile, refill the disk", () => until("the disk is refilled", isRefilled, polling)),
  ]);
  assert.equal((await again.stat("elsewhere/local.txt")).state, "lost");
  await assert.rejects(again.stat("files/late.txt"), { status: 404 });
  await operatorOf(restored, "new").remotes.backUp("offsite");
  await store.stop();
  await timed(t, "compare the refilled files without the remote", () => compareBytes(again, expected.onNodes));
  t.diagnostic("lost: the 1 file that was deposited after the last backup, although its bytes had reached the remote");
  t.diagnostic("lost: the 1 file in a folder without a remote, which the restore named");
});

function clientOf({ apiPort, rootKey }: TestMachine): DepositoClient {
  return new DepositoClient({ endpoints: [`http://127.0.0.1:${apiPort}`], ...rootKey });
}

function operatorOf(machine: TestMachine, disk: string): OperatorClient {
  const adminToken = readServerDirectory(machine.path(disk)).secrets["DEPOSITO_ADMIN_TOKEN"] ?? "";
  return new OperatorClient({ endpoints: [`http://127.0.0.1:${machine.apiPort}`], adminToken });
}

/** Of ten files, one has two versions and one is deleted. Every third lies only on the remote. */
async function depositAll(client: DepositoClient): Promise<void> {
  const batch = client.batch();
  await inParallel(fileCount, async (at) => {
    const name = `files/${at}.txt`;
    const options = { replicas: 1 + (at % 3), contentType: `text/x-${at % 7}` };
    await batch.put(name, randomBytes((at * 37) % 20_000), options);
    if (at % 10 === 0) await batch.put(name, `second version of ${at}`, options);
    if (at % 10 === 1) await batch.remove(name);
  });
  const block = randomBytes(1 << 20);
  async function* large(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < largeMiB; at++) yield Buffer.from(block).fill(at, 0, 1 + at);
  }
  await client.put("files/large.bin", large, { size: largeMiB << 20, replicas: 2 });
}

/** Everything that a restore must keep. Where the replicas lie is left out. */
async function inventoryOf(client: DepositoClient) {
  const records = await Array.fromAsync(client.list({ prefix: "files/" }));
  const files = records.map(({ placement: _, state: __, remedy: ___, colocated: ____, ...kept }) => kept);
  const versions = await Array.fromAsync(client.versions.list({ prefix: "files/" }));
  const keys = (await client.keys()).map(({ keyId, can, folder }) => ({ keyId, can, folder }));
  const onNodes = files.filter(({ replicas }) => replicas > 1);
  return { contents: [...files, ...versions], keys, onNodes, rules: await client.rules.list() };
}

async function compareBytes(client: DepositoClient, contents: Awaited<ReturnType<typeof inventoryOf>>["contents"]) {
  await inParallel(contents.length, async (at) => {
    const entry = contents[at] ?? assert.fail();
    const { name, sha256 } = entry;
    const options = "ended" in entry ? { version: entry.version } : {};
    const hash = createHash("sha256");
    for await (const chunk of (await client.get(name, options)).stream) hash.update(chunk);
    assert.equal(hash.digest("hex"), sha256, name);
  });
}

async function inParallel(count: number, work: (at: number) => Promise<void>): Promise<void> {
  let next = 0;
  const worker = async () => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: 32 }, worker));
}

async function timed<Result>(t: TestContext, what: string, work: () => Promise<Result>): Promise<Result> {
  // The full drill takes minutes, and the runner ends a test that shows no sign of life.
  if (isFull) process.stderr.write(`drill: ${what}\n`);
  const startMs = performance.now();
  const result = await work();
  t.diagnostic(`${what}: ${((performance.now() - startMs) / 1000).toFixed(1)} s`);
  return result;
}
