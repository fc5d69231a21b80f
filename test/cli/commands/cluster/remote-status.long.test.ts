/** How a remote shows in records, status, what-if and metrics. The tests propose what the leader's uploader would. */

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { OperatorClient } from "../../../../client/index.ts";
import type { Command } from "../../../../node/catalog/commands/command-types.ts";
import type { ObjectId } from "../../../../node/catalog/model/remote-types.ts";
import { readRemoteScanDue, readRemotes } from "../../../../node/catalog/remotes/read-remotes.ts";
import { sealedSize } from "../../../../node/remote/format/sealed-blob.ts";
import { adminToken } from "../../../api/support/running-api.ts";
import { startCliUser } from "../../support/cli-user.ts";

const host = "store.example";

/** Three nodes and the remote `attic`, which is up. It has `cold` (1 replica) and `warm` (2), and awaits `new` (2). */
async function startWithRemote(options?: Parameters<typeof startCliUser>[0]) {
  const user = await startCliUser(options);
  const { api, client } = user;
  const { replication } = api.cluster.node(0);
  const propose = async (command: Command) => assert.notEqual((await replication.propose(command)).type, "refused");
  const settings = {
    maxBytesPerSecond: 0,
    scrubRequestsPerDay: 0,
    scrubBytesPerDay: 0,
    backupEveryMs: 0,
    keepBackups: 1,
  };
  const address = { url: `https://${host}`, bucket: "bucket", prefix: "", region: "us-east-1" };
  // No node can open these secrets, so no job of the cluster uploads anything.
  const secrets = { sealedCredentials: Buffer.alloc(64), sealedKeys: Buffer.alloc(64), keyCheck: "check" };
  await propose({ type: "add-remote", remote: { name: "attic", ...address, ...secrets, settings } });
  const remoteId = readRemotes(replication.catalog)[0]?.id ?? assert.fail("no remote");
  await api.service.rules.set(await api.service.authenticate(api.client), "", { remote: remoteId });
  const finishScan = () =>
    propose({ type: "finish-remote-scan", dueSince: readRemoteScanDue(replication.catalog) ?? assert.fail("no scan") });
  await finishScan();
  const objectIds = new Map<string, ObjectId>();
  for (const [name, replicas] of Object.entries({ cold: 1, warm: 2, new: 2 })) {
    await client.put(name, name, { replicas });
    if (name === "new") continue;
    const { blobId, sizeBytes } = (await api.cluster.record(0, name)).blob;
    const object = { remoteId, objectId: randomUUID() as ObjectId, at: 1 };
    objectIds.set(name, object.objectId);
    await propose({ type: "begin-object", ...object, keyNumber: 1 });
    await propose({
      type: "finish-object",
      ...object,
      sizeBytes: sealedSize(sizeBytes),
      entries: [{ blobId, offset: 0 }],
    });
  }
  /** Sets what the leader gossips about the remote. */
  const report = (failure?: string, backupCurrentAt = 0) => {
    const lastError = failure === undefined ? undefined : { at: 1, code: failure, message: `${host} does not answer` };
    const leader = replication.raft().leader ?? assert.fail("no leader");
    api.cluster.statusOverrides.set(leader, { remotes: [{ id: remoteId, failure, lastError, backupCurrentAt }] });
  };
  report();
  const operator = new OperatorClient({ endpoints: [`http://127.0.0.1:${api.port}`], adminToken });
  await operator.whatIf(["attic"]); // waits until the files are counted
  const states = async () =>
    (await Array.fromAsync(client.list())).map(({ name, state, placement }) => {
      const last = placement.at(-1);
      assert.deepEqual([last?.node, last?.remote], ["attic", true]);
      return `${name} ${state} ${last?.state}`;
    });
  const metrics = () => api.cluster.node(0).metrics.metrics();
  return { ...user, operator, remoteId, objectIds, propose, finishScan, report, states, metrics };
}

test("Remote status: cold files and pending uploads are safe, and the remote counts as a failure domain", async () => {
  const { api, client, operator, run, states } = await startWithRemote();

  assert.deepEqual(await states(), ["cold safe present", "new safe missing", "warm safe present"]);
  const { files, failureCost, remotes } = await operator.cluster();
  assert.deepEqual([files.short, files.isExact], [0, true]);
  assert.deepEqual(failureCost?.remotes, [
    { name: "attic", files: 1, bytes: 4, stopsCluster: false, stopsWrites: false },
  ]);
  assert.equal(failureCost?.disks.filter((disk) => disk.files > 0).length, 0);
  const counts = { files: 2, bytes: 8, backlog: { files: 1, bytes: 3 }, damaged: 0 };
  assert.deepEqual(remotes, [
    { name: "attic", state: "up", draining: false, ...counts, lastBackupAt: null, lastError: null },
  ]);
  for (const view of [client, operator]) {
    assert.deepEqual((await view.whatIf(["ATTIC"])).files, { short: 2, atRisk: 1, unreachable: 1, lost: 0 });
    assert.deepEqual((await view.whatIf(api.cluster.ids)).files, { short: 2, atRisk: 1, unreachable: 1, lost: 0 });
  }
  assert.deepEqual((await client.whatIf(["remote:attic"])).names, ["cold"]);
  assert.deepEqual((await client.whatIf(api.cluster.ids)).names, ["new"]);
  const status = await run(["status", "--check"]);
  assert.equal(status.code, 0, status.stdout + status.stderr);
  assert.match(status.stdout, /losing the remote attic would lose 1 file[^]*\nattic +up +2 /i);
  assert.match(status.stdout, /^info: 1 replica is still to be uploaded to the remote attic\.$/m);
});

test("Remote status: the counts are not exact until the leader has applied a changed rule to the files", async () => {
  const { client, operator, finishScan } = await startWithRemote();

  await client.rules.set({ folder: "", remote: "none" });

  assert.equal((await operator.cluster()).files.isExact, false);
  await finishScan();
  assert.equal((await operator.cluster()).files.isExact, true);
});

test("Remote status: a remote that another cluster owns, as in a rehearsal of a restore, is still readable", async () => {
  const { operator, run, report, states, metrics } = await startWithRemote();

  report("remote-foreign");

  assert.deepEqual(await states(), ["cold safe present", "new safe missing", "warm safe present"]);
  assert.equal((await operator.cluster()).files.unreadable, 0);
  assert.match(await metrics(), /deposito_remote_state\{remote="attic",state="foreign"\} 1/);
  assert.match((await run(["status"])).stdout, /\nattic +owned by another cluster +2 /);
});

test("Remote status: a remote that is down makes its files unsafe, and only operators learn its address", async () => {
  const { client, operator, run, report, states, metrics } = await startWithRemote();

  report("remote-unreachable");

  assert.deepEqual(await states(), ["cold unreachable away", "new safe missing", "warm at-risk away"]);
  const { files, replicas, remotes } = await operator.cluster();
  assert.deepEqual([files.short, files.atRisk, files.unreadable, files.lost, replicas.away], [2, 1, 1, 0, 2]);
  assert.equal(remotes?.[0]?.lastError?.message, `${host} does not answer`);
  const forClients = JSON.stringify(await client.cluster()) + (await metrics());
  assert.match(forClients, /deposito_remote_state\{remote="attic",state="unreachable"\} 1/);
  assert.ok(!forClients.includes(host));
  const unsafe = await run(["status", "--files"]);
  assert.match(unsafe.stdout, /^unreachable {2}0\/1 .* cold\nat risk with one replica {2}1\/2 .* warm\n$/);
  assert.match(unsafe.stderr, /a remote that holds a replica cannot be read/);
  assert.match((await run(["stat", "cold"])).stdout, /attic \(remote\) +unreachable/);

  report("remote-full");
  assert.deepEqual(await states(), ["cold safe present", "new safe missing", "warm safe present"]);
});

test("Remote status: the check needs an answer from the remote, and a backup that was current lately", async () => {
  const { api, run, remoteId, propose, report } = await startWithRemote();
  const check = async () => {
    const { code, stdout } = await run(["status", "--check"]);
    return [code, /\nattic +(.*?) +2 /.exec(stdout)?.[1]];
  };
  const overdue = [6, "up, backup overdue"];
  const nowMs = Date.now();
  await propose({ type: "set-remote", remoteId, settings: { backupEveryMs: 3_600_000 } });
  report(undefined, nowMs);
  assert.deepEqual(await check(), overdue);

  await propose({ type: "note-backup", remoteId, begin: { id: "old", at: nowMs - 3 * 3_600_000 } });
  await propose({ type: "note-backup", remoteId, finish: { id: "old", sizeBytes: 1 } });
  assert.deepEqual(await check(), [0, "up"]);
  report();
  assert.deepEqual(await check(), overdue);

  report("remote-damaged", nowMs);
  assert.deepEqual(await check(), [6, "owned by another cluster"]);
  api.cluster.statusOverrides.set(api.cluster.node(0).replication.raft().leader ?? assert.fail(), { remotes: [] });
  assert.deepEqual(await check(), [6, "unknown"]);
});

test("Remote status: a cold file whose object is damaged is lost", async () => {
  const { api, operator, remoteId, objectIds, propose, states } = await startWithRemote();
  const { blobId } = (await api.cluster.record(0, "cold")).blob;

  const lost = [{ blobId, objectId: objectIds.get("cold") ?? assert.fail("no object") }];
  await propose({ type: "report-remote", remoteId, lost, verified: [], at: 2 });

  assert.equal((await states())[0], "cold lost damaged");
  const { files, remotes } = await operator.cluster();
  assert.deepEqual([files.lost, remotes?.[0]?.damaged], [1, 1]);
});

test("Remote status: what-if and the status count a remote as lost with the machine that it lies on", async () => {
  const { api, client, run } = await startWithRemote({ cluster: { nodes: 3, hosts: ["a", "b", host] } });
  const operator = new OperatorClient({ endpoints: [`http://127.0.0.1:${api.port}`], adminToken });
  const burnt = await operator.whatIf([host]);
  assert.deepEqual([burnt.hostedRemotes, burnt.safe], [["attic"], false]);
  assert.deepEqual(burnt.files, (await operator.whatIf([host, "remote:attic"])).files);
  assert.ok((await client.whatIf(["n3"])).names.includes("cold"));
  const { failureCost } = await operator.cluster();
  assert.equal(failureCost?.machines.find(({ name }) => name === host)?.files, burnt.files.unreachable);
  assert.match((await run(["what-if", "n3"])).stdout, /^the remote attic is on the same disk or machine/);
  assert.equal((await operator.whatIf(["a"])).hostedRemotes, undefined);
});
