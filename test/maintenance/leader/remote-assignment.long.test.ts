/** The leader's scans in a cluster with a remote. The tests record uploads themselves, so no bytes reach the remote. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { type TestContext, test } from "node:test";
import type { NodeId } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { ObjectId } from "../../../node/catalog/model/remote-types.ts";
import {
  readRemoteByName,
  readRemoteScanDue,
  readRemotes,
  readRemoteTotals,
  remoteTaskOfRow,
} from "../../../node/catalog/remotes/read-remotes.ts";
import { readClient } from "../../../node/catalog/tables/read-rows.ts";
import { remoteTaskRange } from "../../../node/catalog/tables/remote-keys.ts";
import type { RulesChange } from "../../../node/catalog/tables/rules.ts";
import { undoBytesOf } from "../../../node/maintenance/leader/eviction.ts";
import { LifecycleScanner } from "../../../node/maintenance/leader/lifecycle-scanner.ts";
import { PlacementScanner } from "../../../node/maintenance/leader/placement-scanner.ts";
import { remoteAssignment } from "../../../node/maintenance/leader/remote-assignment.ts";
import { VersionExpiry } from "../../../node/maintenance/leader/version-expiry.ts";
import { count, deposit } from "../../catalog/support/fixture.ts";
import { addRemote, beginObject, finishObject } from "../../catalog/support/remote-fixture.ts";
import { simulatedLocation } from "../../storage/test-disks.ts";
import { grantOf } from "../../support/grants.ts";
import { InProcessCluster, noPreconditions } from "../../support/in-process-cluster.ts";
import { nodeStatus } from "../../support/node-status.ts";

const dayMs = 86_400_000;

async function start(t: TestContext) {
  const cluster = await InProcessCluster.start({ nodes: 3, newLocation: simulatedLocation }, t);
  const { replication, service } = cluster.node(0);
  const { catalog } = replication;
  await replication.propose(addRemote("far"));
  const remote = readRemoteByName(catalog, "far")?.id;
  assert.ok(remote !== undefined);
  const disk = { bytes: 1_000_000, freeBytes: 1_000_000, takesBytes: true };
  const gossipOf = (node: NodeId) => ({ status: nodeStatus(node, disk), lastSeenWallMs: 0, alive: true });
  const options = { cluster: replication, gossipOf, limits: { minFreeBytes: 0 }, clock: cluster.clock };
  return {
    cluster,
    replication,
    remote,
    disk,
    options,
    totals: () => readRemoteTotals(catalog, remote),
    rule: (folder: string, change: RulesChange) => service.rules.set(cluster.grant, folder, change),
    /** Runs a job until it is idle, and returns the types of the commands that it proposed. */
    async run(job: { step(): Promise<boolean> }) {
      const before = replication.proposed.length;
      cluster.clock.advance(10_000);
      while (await job.step());
      return replication.proposed.slice(before).map(({ type }) => type);
    },
    async uploadAll() {
      const rows = await catalog.range({ ...remoteTaskRange(remote, "missing"), limit: 1000 });
      const blobIds = rows.map((row) => remoteTaskOfRow(row).blobId);
      const objectId = randomUUID() as ObjectId;
      await replication.propose(beginObject(remote, objectId));
      await replication.propose(finishObject(remote, objectId, blobIds));
    },
    /** Records files that have no bytes on any disk. */
    async record(files: number) {
      for (let at = 1; at <= files; at++)
        await replication.propose(
          deposit("x", at, cluster.ids.slice(1), { clientId: cluster.client, name: `b/${at}` }),
        );
    },
    async place(name: string) {
      const { replicas, holders, remote: replica } = await cluster.record(0, name);
      return [replicas, holders.length, replica?.state];
    },
  };
}

test("Remote scan: a new rule reaches the existing files page by page, and nothing is read while no scan is due", async (t) => {
  const { cluster, replication, remote, options, rule, run, record, totals } = await start(t);
  await record(300);
  await cluster.deposit(0, "other", Buffer.from("other"));
  const job = { step: remoteAssignment(options) };
  await rule("b/", { remote });
  assert.deepEqual(await run(job), ["assign-remote", "assign-remote", "assign-remote", "finish-remote-scan"]);
  assert.equal(totals().missingFiles, 300);
  const range = t.mock.method(replication.catalog, "range");
  assert.deepEqual([await run(job), range.mock.callCount()], [[], 0]);
});

test("Remote scan: it starts over for a rule that changes meanwhile, and the next leader finishes it", async (t) => {
  const { replication, remote, options, rule, run, record, totals } = await start(t);
  await record(300);
  await rule("b/", { remote });
  const job = { step: remoteAssignment(options) };
  // The first step reads the rules, and the second some of the files.
  await job.step();
  await job.step();
  await rule("b/", { remote: null });
  await run(job);
  assert.ok(totals().missingFiles > 0 && readRemoteScanDue(replication.catalog) !== undefined);
  await run({ step: remoteAssignment(options) });
  assert.deepEqual([totals().missingFiles, readRemoteScanDue(replication.catalog)], [0, undefined]);
});

test("Remote scan: a drain calls the replicas back to the nodes, and cancelling it needs no upload", async (t) => {
  const { cluster, replication, remote, options, rule, run, uploadAll, place } = await start(t);
  await rule("b/", { remote });
  await cluster.deposit(0, "b/a", Buffer.from("a"));
  await uploadAll();
  const job = { step: remoteAssignment(options) };
  await replication.propose({ type: "set-remote", remoteId: remote, state: "draining" });
  await run(job);
  assert.deepEqual(await place("b/a"), [2, 2, "leaving"]);
  await replication.propose({ type: "set-remote", remoteId: remote, state: "active" });
  await run(job);
  assert.deepEqual(await place("b/a"), [2, 1, "present"]);
});

test("Remote scan: a remote that was given up is cleared and removed, and nodes take over its replicas", async (t) => {
  const { replication, remote, options, rule, run, record, uploadAll, place } = await start(t);
  await rule("b/", { remote });
  await record(200);
  await uploadAll();
  for (let at = 0; at < 130; at++) await replication.propose(beginObject(remote, randomUUID() as ObjectId));
  await replication.propose({ type: "forget-remote", remoteId: remote, acceptLoss: true });
  await run({ step: remoteAssignment(options) });
  assert.deepEqual(readRemotes(replication.catalog), []);
  assert.deepEqual([await place("b/1"), replication.totals().missing], [[2, 2, undefined], 200]);
});

test("Rules: an age rule lowers a count only once the remote has the file, and a higher count brings it back", async (t) => {
  const { cluster, remote, options, rule, run, uploadAll, place } = await start(t);
  await rule("b/", { remote, later: { afterMs: 30 * dayMs, replicas: count(1) } });
  await cluster.deposit(0, "b/old", Buffer.from("old"));
  cluster.clock.advance(31 * dayMs);
  await cluster.deposit(0, "b/new", Buffer.from("new"));
  const scanner = new LifecycleScanner(options);
  assert.deepEqual(await run(scanner), []);
  await uploadAll();
  await run(scanner);
  assert.deepEqual(await place("b/old"), [1, 0, "present"]);
  assert.deepEqual(await place("b/new"), [2, 1, "present"]);
  await rule("b/", { later: null, replicas: count(4) });
  await run(scanner);
  for (const name of ["b/old", "b/new"]) assert.deepEqual(await place(name), [4, 3, "present"]);
});

test("Placement scan: a replica on a remote is not replaced, and an away node's is, without touching cold files", async (t) => {
  const { cluster, replication, remote, options, rule, run, uploadAll, place } = await start(t);
  await rule("b/", { remote });
  await cluster.deposit(0, "b/a", Buffer.from("a"));
  await cluster.deposit(0, "b/cold", Buffer.from("cold"), { replicas: count(1) });
  await uploadAll();
  const scanner = new PlacementScanner(options);
  assert.deepEqual(await run(scanner), []);
  const [holder] = (await cluster.record(0, "b/a")).holders;
  assert.ok(holder);
  await replication.propose({ type: "note-away", node: holder.node, membershipEpoch: replication.epoch, away: true });
  assert.deepEqual(await run(scanner), ["reassign-replicas"]);
  assert.deepEqual(await place("b/a"), [2, 2, "present"]);
  assert.deepEqual(await place("b/cold"), [1, 0, "present"]);
});

test("Edits: a plan counts only what nodes must copy, and a count may exceed the nodes only in a remote's folder", async (t) => {
  const { cluster, remote, rule, uploadAll } = await start(t);
  await rule("b/", { remote });
  await cluster.deposit(0, "b/cold", Buffer.from("cold"), { replicas: count(1) });
  await uploadAll();
  const plan = async (replicas: number | undefined, to = "b/cold") => {
    const names = { name: parseFileName("b/cold"), newName: parseFileName(to) };
    const metadata = replicas === undefined ? {} : { replicas };
    const request = { grant: cluster.grant, ...names, metadata, preconditions: noPreconditions };
    return (await cluster.node(0).service.planEdit(request)).bytesToCopy;
  };
  assert.deepEqual(
    [await plan(2), await plan(4), await plan(undefined, "b/c"), await plan(undefined, "c")],
    [4, 12, 0, 4],
  );
  await assert.rejects(plan(5), { code: "replicas-out-of-range" });
  await assert.rejects(plan(4, "c"), { code: "replicas-out-of-range" });
});

test("Eviction: full disks leave cold versions alone, and still evict from a client with a smaller history", async (t) => {
  const { cluster, replication, remote, options, disk, rule, run, uploadAll } = await start(t);
  const { service } = cluster.node(0);
  const { clientId } = (await service.registerClient("local")).client;
  const grant = grantOf(replication.catalog, clientId);
  await rule("", { remote, replicas: count(1), restorableMs: 99 * dayMs });
  await service.rules.set(grant, "", { restorableMs: 99 * dayMs });
  for (const fill of [1, 2]) {
    await cluster.deposit(0, "a", Buffer.alloc(1000, fill));
    await cluster.deposit(0, "a", Buffer.alloc(100, fill), { grant });
  }
  await uploadAll();
  // Nothing deletes replicas in this setup, so hide the pending deletions that the leader would wait for.
  const totals = () => ({ ...replication.totals(), nodes: new Map() });
  const { catalog } = replication;
  const leader = {
    catalog,
    changes: replication.changes,
    totals,
    members: () => replication.members(),
    propose: replication.propose.bind(replication),
  };
  const expiry = new VersionExpiry({ ...options, jobs: cluster.node(0).jobs, cluster: leader });
  const undoBytes = () =>
    [cluster.client, clientId].map((id) => readClient(catalog, id)).map((client) => client && undoBytesOf(client));
  await run(expiry);
  disk.freeBytes = 0;
  for (let pass = 0; pass < 3; pass++) await run(expiry);
  assert.deepEqual(undoBytes(), [1000, 0]);
  await service.editClient(cluster.client, { quotaBytes: 1000 });
  await run(expiry);
  assert.deepEqual(undoBytes(), [0, 0], "a quota counts cold versions too");
});
