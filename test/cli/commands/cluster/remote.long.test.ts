import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { parseRemoteAddress } from "../../../../client/base/remote-address.ts";
import { OperatorClient } from "../../../../client/index.ts";
import { AuditLog } from "../../../../node/api/observability/audit-log.ts";
import { systemClock } from "../../../../node/base/clock.ts";
import { silentLogger } from "../../../../node/base/telemetry/logger.ts";
import { createMetrics } from "../../../../node/base/telemetry/metrics.ts";
import { defaultKeepBackups } from "../../../../node/catalog/remotes/backups.ts";
import { readRemoteScanDue, readRemotes } from "../../../../node/catalog/remotes/read-remotes.ts";
import { type ApiSettings, adminToken } from "../../../api/support/running-api.ts";
import { PlacedFiles } from "../../../remote/support/placed-files.ts";
import { nodeId } from "../../../support/in-process-cluster.ts";
import { runCommand } from "../../../support/run-deposito.ts";
import { temporaryFolder } from "../../../support/serve.ts";
import { startCliUser } from "../../support/cli-user.ts";

/** The cluster's store is in memory, whatever the address. */
const address = "http://store.test/bucket/one";
const credentials = { accessKeyId: "the-key-id", secretAccessKey: "the-secret" };

async function start(settings: ApiSettings = {}) {
  const user = await startCliUser(settings);
  const environment = {
    ...user.environment,
    DEPOSITO_ADMIN_TOKEN: adminToken,
    AWS_ACCESS_KEY_ID: credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: `${credentials.secretAccessKey}\r\n`,
    AWS_SESSION_TOKEN: "",
    AWS_REGION: "eu-central-1",
  };
  const { remotes } = new OperatorClient({ endpoints: [`http://127.0.0.1:${user.api.port}`], adminToken });
  const operate = (line: string, more = {}) => runCommand(["remote", ...line.split(" ")], { ...environment, ...more });
  return { ...user, remotes, operate };
}

test("remote: add shows the recovery key once; credentials reach no output or audit line, and clients see names", async (t) => {
  const file = join(temporaryFolder(t), "audit.log");
  const audit = AuditLog.open({
    file,
    node: nodeId("n1"),
    clock: systemClock,
    logger: silentLogger,
    metrics: createMetrics(),
  });
  const { run, remotes, operate } = await start({ audit });
  const added = await operate(`add offsite ${address} --limit-rate 1MiB --backup-every 1h`);
  const [, key = "no key"] = /^recovery key: (\S+)$/m.exec(added.stdout) ?? assert.fail(added.stderr);
  const changed = await operate("set OFFSITE --credentials --limit-rate 0 --scrub-bytes 2GiB");
  assert.match(changed.stdout, /offsite +active +http:\/\/store.test\/bucket\/one .* 2(\.0+)? GiB +every 1 h, keep 3/);
  const listed = await remotes.list();
  assert.partialDeepStrictEqual(listed, [{ region: "eu-central-1", maxBytesPerSecond: 0 }]);
  assert.equal((await run(["remote", "ls", "--json"])).stdout, '{"name":"offsite"}\n');
  await audit?.close();
  const lines = readFileSync(file, "utf8");
  assert.match(lines, /"change":"add-remote","name":"offsite"/);
  assert.doesNotMatch(changed.stdout + JSON.stringify(listed) + lines, new RegExp(`the-secret|the-key-id|${key}`));
});

test("remote: add refuses temporary credentials, and names what a store refused", async () => {
  const { api, operate } = await start();
  const temporary = await operate(`add offsite ${address}`, { AWS_SESSION_TOKEN: "token" });
  assert.deepEqual([temporary.code, /AWS_SESSION_TOKEN is set/.test(temporary.stderr)], [2, true]);
  api.cluster.remote.faults.set("full", 1);
  const full = await operate(`add offsite ${address}`);
  assert.deepEqual([full.code, /cannot write a test object: /.test(full.stderr)], [1, true]);
});

test("remote: add warns about a bucket that keeps versions, and names the lifecycle rule", async () => {
  const { api, operate } = await start();
  api.cluster.remote.keepsVersions = true;
  const { code, stderr } = await operate(`add offsite ${address}`);
  assert.equal(code, 0);
  assert.match(stderr, /keeps versions.*NoncurrentVersionExpiration/);
});

test("remote: an address is a URL, a bucket and a plain prefix, and an error never quotes it", () => {
  assert.deepEqual(parseRemoteAddress("HTTPS://Store.test:443/bucket/a/b/\r\n"), {
    url: "https://store.test",
    bucket: "bucket",
    prefix: "a/b/",
  });
  const paths = ["", "/b", "/bucket//a", "/bucket/../a", "/bucket?a"].map((path) => `http://store.test${path}`);
  for (const text of ["s3://bucket/a", "http://id:hidden@store.test/bucket", ...paths]) {
    const result = parseRemoteAddress(text);
    assert.ok("problem" in result && !result.problem.includes("hidden"), text);
  }
});

test("rule: --remote has a dry run that counts and warns, an exemption, and survives other changes", async () => {
  const { client, run, remotes } = await start();
  await remotes.add({ name: "offsite", address, credentials });
  await client.rules.set({ folder: "photos/", keepVersionsDays: 7 });
  for (const [name, text] of Object.entries({ a: "1", b: "22", "drafts/c": "333" }))
    await client.put(`photos/${name}`, text);
  await client.put("photos/a", "4444");
  await client.rules.set({ folder: "photos/drafts/", remote: "none" });
  const { stdout } = await run("rule set photos --remote offsite --replicas 1 --dry-run".split(" "));
  assert.match(stdout, /would copy 3 files and versions, 7 B, to a remote\n3 files and versions, 7 B, would lie only/);
  await assert.rejects(client.rules.set({ folder: "photos/", remote: "typo" }), /use one of offsite/);
  await assert.rejects(client.rules.set({ folder: "photos/", replicas: 4 }), { slug: "replicas-out-of-range" });
  await client.rules.set({ folder: "photos/", remote: "OFFSITE", replicas: 4 });
  assert.equal((await client.rules.set({ folder: "photos/", replicas: null })).remote, "offsite");
  assert.equal((await run(["rule", "remove", "photos"])).code, 0);
  assert.deepEqual(await client.rules.list(), [{ folder: "photos/drafts/", remote: "none" }]);
});

test("remote: remove lists the rules that name it, can be cancelled, and can give the remote up", async () => {
  const { api, client, remotes, operate } = await start();
  await remotes.add({ name: "offsite", address, credentials });
  await client.rules.set({ folder: "photos/", remote: "offsite" });
  const states = async () => (await remotes.list()).map(({ state }) => state);
  await remotes.remove("offsite", { dryRun: true, acceptDataLoss: true });
  assert.deepEqual(await states(), ["active"]);
  const { stdout } = await operate("remove offsite");
  assert.match(
    stdout,
    new RegExp(`draining.*\\n.* free\\nnothing is deleted.*\\n.*\\n  ${api.client.clientId}  photos/\\n$`),
  );
  assert.deepEqual(await states(), ["draining"]);
  await assert.rejects(client.rules.plan({ folder: "docs/", remote: "offsite" }), /being removed/);
  assert.equal((await remotes.cancelRemoval("offsite")).state, "active");
  assert.match((await operate("remove offsite --accept-data-loss")).stdout, /0 files had no other replica/);
  assert.deepEqual(await client.rules.list(), [{ folder: "photos/", remote: "none" }]);
});

test("remote: remove --wait exits with 5 if a copy objects, or if objects stay", async () => {
  const { api, remotes, operate } = await start();
  await remotes.add({ name: "offsite", address, credentials });
  const { replication } = api.cluster.node(0);
  const note = { type: "note-owner", remoteId: readRemotes(replication.catalog)[0]?.id ?? assert.fail() } as const;
  await replication.propose({ ...note, isForeign: false, isContested: true });
  const contested = await operate("remove offsite --delete --wait");
  assert.deepEqual([contested.code, /is not emptied[^]*--take-over/.test(contested.stderr)], [5, true]);

  await replication.propose({ ...note, isForeign: true });
  const { list } = api.service.remotes;
  api.service.remotes.list = async () => {
    await replication.propose({ type: "forget-remote", remoteId: note.remoteId, acceptLoss: false });
    return await list();
  };
  const foreign = await operate("remove offsite --delete --wait");
  assert.deepEqual([foreign.code, /is removed, but objects stay/.test(foreign.stderr)], [5, true]);
});

test("remote: verify tells intact, damaged and unreadable apart by its exit code", async () => {
  const { api, remotes, operate } = await start();
  const placed = await PlacedFiles.addRemote(api.cluster);
  const { objectId } = await placed.deposit(2, 100, 200);
  assert.deepEqual(await remotes.verify("vault"), {
    files: 2,
    bytes: 300,
    damagedFiles: 0,
    backups: 0,
    damagedBackups: 0,
    damagedBackupIds: [],
    historyFiles: 0,
    historyBytes: 0,
    damagedPoints: [],
    lostFiles: 0,
    losses: [],
    skippedRemotes: [],
  });
  api.cluster.remote.faults.set("down", 1);
  const down = await operate("verify vault");
  assert.deepEqual([down.code, /cannot verify: /.test(down.stderr)], [1, true]);
  api.cluster.remote.faults.delete("down");
  placed.flip(objectId, 0);
  const damaged = await operate("verify vault");
  assert.deepEqual([damaged.code, damaged.stdout], [7, "vault: checked 2 files, 300 B; 1 damaged\n"]);
});

test("remote: verify exits with 7 if a backup is gone", async () => {
  const { api, remotes, operate } = await start();
  await remotes.add({ name: "offsite", address, credentials });
  await remotes.backUp("offsite");
  const { objects } = api.cluster.remote;
  for (const key of objects.keys()) if (key.startsWith("backups/")) objects.delete(key);
  const { code, stdout } = await operate("verify offsite");
  assert.deepEqual([code, stdout.endsWith("offsite: checked 1 backup; 1 damaged\n")], [7, true]);
});

test("remote: verify counts a point once, although several pages find its damage", async () => {
  const { api, remotes } = await start();
  await remotes.add({ name: "offsite", address, credentials });
  const page = { ...(await api.service.remotes.verify("offsite", undefined, AbortSignal.any([]))), damagedBackups: 2 };
  api.service.remotes.verify = async (_, after) =>
    after === undefined
      ? { ...page, damagedBackupIds: ["a", "b"], next: "more" }
      : { ...page, damagedBackupIds: ["b", "c"] };

  assert.partialDeepStrictEqual(await remotes.verify("offsite"), { damagedBackups: 3 });
});

test("remote: verify names the deleted file that a point has lost", async () => {
  const { api, remotes, operate } = await start();
  const placed = await PlacedFiles.addRemote(api.cluster);
  const { objectId, files } = await placed.deposit(2, 100);
  const { name } = files[0] ?? assert.fail();
  api.cluster.remote.faults.delete("nearly-full");
  await remotes.backUp("vault");
  api.cluster.remote.faults.set("nearly-full", 1);
  await api.cluster.deposit(0, name, Buffer.from("garbage"));
  placed.flip(objectId, 0);

  const { code, stdout } = await operate("verify vault");

  assert.equal(code, 7);
  assert.match(stdout, /checked 1 file that only backups have, 100 B\n/);
  assert.match(stdout, new RegExp(`1 file cannot come back from 1 recovery point:\\n.*\\n${name} +1 `));
});

test("remote: a take-over names the unknown backups, and prune deletes them only with --force", async () => {
  const { api, remotes, operate } = await start();
  await remotes.add({ name: "offsite", address, credentials });
  const id = randomUUID();
  api.cluster.remote.objects.set(`backups/${id}`, Buffer.from("unknown"));
  assert.match((await operate("set offsite --take-over")).stderr, /has 1 backup that this cluster does not know/);
  assert.equal(
    (await operate("prune offsite --dry-run")).stdout,
    `would delete 0 objects, 0 B, and 1 backup\n  ${id}  ?  7 B\n`,
  );
  assert.deepEqual([(await operate("prune offsite")).code, api.cluster.remote.objects.has(`backups/${id}`)], [2, true]);
  assert.deepEqual(
    [(await operate("prune offsite -f")).code, api.cluster.remote.objects.has(`backups/${id}`)],
    [0, false],
  );
});

test("remote: backup writes one at once, unless the remote is being removed", async () => {
  const { api, remotes, operate } = await start();
  await remotes.add({ name: "offsite", address, credentials });
  assert.match((await operate("backup offsite")).stdout, /^offsite: backed up the metadata/);
  assert.ok([...api.cluster.remote.objects.keys()].some((key) => key.startsWith("backups/")));
  await remotes.remove("offsite");
  assert.match((await operate("backup offsite")).stderr, /being removed/);
});

test("remote: remove says which files lie only there, in a dry run too", async () => {
  const { api, operate } = await start();
  await (await PlacedFiles.addRemote(api.cluster)).depositCold(100);
  assert.match((await operate("remove vault --dry-run")).stdout, /^1 file lies only there; a count of 1 stays/m);
  assert.match((await operate("remove vault --dry-run --accept-data-loss")).stdout, /^1 file has no other replica/);
});

test("remote: only a new backup without a count gets a history by default", async () => {
  for (const [flags, days] of [
    ["", 30],
    [" --no-protect --keep-backups 3", undefined],
    [" --no-protect --history off", 0],
  ] as const) {
    const { remotes, operate } = await start();
    assert.equal((await operate(`add offsite ${address} --backup --detach${flags}`)).code, 0);
    assert.equal((await remotes.list())[0]?.historySeconds, days && days * 86_400);
    const other = await operate(`add offsite ${address} --backup --detach --history 7d`);
    assert.match(other.stderr, /is the backup already/);
  }
});

test("remote: a new backup or standby is protected unless that is declined, and cold storage is not", async () => {
  for (const [flags, isProtected] of [
    [" --backup --detach", true],
    [" --standby --detach", true],
    [" --backup --detach --no-protect", false],
    ["", false],
  ] as const) {
    const { remotes, operate } = await start();
    await operate(`add offsite ${address}${flags}`);
    assert.deepEqual(
      (await remotes.list()).map(({ protection }) => protection !== undefined),
      [isProtected],
      flags,
    );
  }
});

test("remote: an upgrade gives a backup a history, unless its operator has chosen how far back it reaches", async () => {
  // The default count leaves the same record as a release that had no history.
  for (const [flags, days] of [
    [`--keep-backups ${defaultKeepBackups}`, 30],
    ["--keep-backups 5", undefined],
    ["--history off", 0],
  ] as const) {
    const { api, remotes, operate } = await start({ cluster: { level: 10 } });
    await operate(`add offsite ${address} --backup --detach --no-protect ${flags}`);
    await api.cluster.node(0).replication.propose({ type: "raise-level", level: 11 });
    assert.equal((await remotes.list())[0]?.historySeconds, days && days * 86_400);
  }
});

/** A remote with the points `a` to `c` of the last days, and then the partial backup `d`. */
async function startWithHistory() {
  const user = await start();
  await user.operate(`add offsite ${address} --history 30d --keep-backups 1 --backup-every 0`);
  const { replication } = user.api.cluster.node(0);
  const note = { type: "note-backup", remoteId: readRemotes(replication.catalog)[0]?.id ?? assert.fail() } as const;
  for (const [id, days] of Object.entries({ a: 20, b: 10, c: 2, d: 1 })) {
    const summary = { isPoint: id !== "d", files: 5, missingFiles: Number(id === "d"), keyNames: [] };
    await replication.propose({ ...note, begin: { id, at: Date.now() - days * 86_400_000 } });
    await replication.propose({ ...note, finish: { id, sizeBytes: 1 }, summary });
    user.api.cluster.remote.objects.set(`backups/${id}`, Buffer.of(0));
  }
  return { ...user, ids: async () => (await user.remotes.backups("offsite")).map(({ id }) => id).join("") };
}

test("remote: points lists the history, and a shorter period or a removal says what goes", async () => {
  const { remotes, operate } = await startWithHistory();
  assert.match(
    (await operate("points offsite")).stdout,
    /c .* point +5 +0 +recent, newest point, hourly, daily +a restore takes this *\n *d .* partial +5 +1 +recent/,
  );
  assert.match((await operate("ls")).stdout, /30 d, back to \d{4}-/);
  assert.match((await operate("remove offsite --delete --dry-run")).stdout, /4 recovery points on offsite will be/);
  assert.equal((await operate("remove offsite --delete")).code, 2);
  const asked = await operate("set offsite --history 5d");
  assert.match(asked.stderr, /1 recovery point on offsite will be deleted.*--force/s);
  assert.deepEqual([asked.code, (await remotes.list())[0]?.historySeconds], [2, 30 * 86_400]);
  assert.match(
    (await operate("set offsite --history 5d --force")).stderr,
    /1 recovery point on offsite will be deleted/,
  );
  assert.equal((await remotes.list())[0]?.historySeconds, 5 * 86_400);
});

test("remote: forget needs consent, leaves the newest backup, and takes the newest point only by its id", async () => {
  const { api, operate, ids } = await startWithHistory();
  assert.match((await operate("forget offsite a b --dry-run")).stdout, /would delete 2 backups/);
  assert.match((await operate("forget offsite a d -f")).stderr, /d is the newest/);
  assert.match((await operate("forget offsite a typo -f")).stderr, /typo is not on offsite/);
  assert.deepEqual([(await operate("forget offsite a")).code, await ids()], [2, "abcd"]);
  const { stderr } = await operate("forget offsite --before 1s -f");
  assert.deepEqual([await ids(), api.cluster.remote.objects.has("backups/a")], ["cd", false], stderr);
  assert.match((await operate("forget offsite c -f")).stdout, /includes the newest recovery point/);
  assert.equal(await ids(), "d");
});

test("remote: backup --wait exits with 6 if the remote fills up or the point stalls, although an earlier point is whole", async () => {
  const { api, client, remotes, operate } = await start();
  await remotes.add({ name: "offsite", address, credentials });
  await remotes.backUp("offsite");
  await client.rules.set({ folder: "", remote: "offsite" });
  await client.put("a", "a");
  const { replication } = api.cluster.node(0);
  const { id } = readRemotes(replication.catalog)[0] ?? assert.fail();
  await replication.propose({
    type: "finish-remote-scan",
    dueSince: readRemoteScanDue(replication.catalog) ?? assert.fail(),
  });
  for (const report of [{ failure: "remote-full" }, { isPointStalled: true }]) {
    api.cluster.statusOverrides.set(replication.raft().leader ?? assert.fail(), { remotes: [{ id, ...report }] });
    const { code, stderr } = await operate("backup offsite --wait");
    assert.deepEqual([code, /latest changes are not backed up/.test(stderr)], [6, true], stderr);
  }
  assert.match((await operate("backup offsite")).stderr, /is overdue.*offsite --wait/s);
});
