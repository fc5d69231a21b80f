/** The cluster plays a copy: it has had an election since its proof. The original is a log with the mark of before. */

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { type TestContext, test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { term } from "../../../node/base/ids.ts";
import { readMeta } from "../../../node/catalog/tables/meta.ts";
import { MemoryMarkLog } from "../../remote/support/ownership.ts";
import { createTestRemotes } from "../../remote/support/test-remotes.ts";
import { emptying, offsite, signal, startWithRemote } from "./support/remote-cluster.ts";

const objectionMs = 6000;

async function startCopy(t: TestContext) {
  const remoteTuning = { probeEveryMs: 2000, objectionMs, readerGraceMs: 0 };
  const far = await startWithRemote(t, { nodes: 1, remoteTuning, settings: { keepBackups: 1 } });
  const { replication, store, service } = far;
  await far.put("far/file", 100);
  await far.untilUploaded();
  const backUp = () => service.remotes.backUp("offsite", signal);
  await backUp();
  const record = far.record() ?? assert.fail();
  const { clusterId } = readMeta(replication.catalog);
  const original = await createTestRemotes({ connect: async () => store, clusterId: () => clusterId }).open(record);
  const log = Object.assign(new MemoryMarkLog(), { mark: record.mark, isChanged: false });
  const raft = replication.raft.bind(replication);
  t.mock.method(replication, "raft", () => ({ ...raft(), term: term(2) }));
  const stored = () => [...store.objects.keys()].filter((key) => /^(data|backups)/.test(key));
  const inherited = stored();
  await far.remove("far/file");
  await backUp();
  return {
    ...far,
    backUp,
    stored,
    inherited,
    left: () => inherited.filter((key) => store.objects.has(key)),
    checkByOriginal: () => assert.rejects(original.requireOwner(log, signal), { code: "remote-foreign" }),
    prune: () => service.remotes.prune("offsite", { isDryRun: false, after: undefined, signal }),
  };
}

test("Copies: after an election, a removal and a prune wait until a copy has had the time to object", async (t) => {
  const far = await startCopy(t);
  far.store.objects.set(`data/${randomUUID()}`, Buffer.from("unknown"));
  const before = far.stored();
  await assert.rejects(far.service.remotes.set("offsite", { rotateKey: true }), /try again/);
  await far.pass(objectionMs - 3000);
  // The original may not have reached the remote either.
  far.store.faults.set("down", 1);
  await far.pass(2000);
  far.store.faults.clear();
  await far.service.remotes.remove("offsite", emptying);
  const pruned = far.prune();
  await far.pass(objectionMs - 1000);
  assert.deepEqual(far.stored(), before);
  await far.service.remotes.cancel("offsite");
  await far.cluster.until(() => far.stored().length < before.length, "the wait is over");
  await pruned;
  await far.service.remotes.remove("offsite", emptying);
  await far.cluster.until(() => far.record() === undefined, "the remote is forgotten");
  assert.deepEqual([...far.store.objects.keys()], []);
});

test("Copies: an objection that stands counts anew in each term, since the original cannot repeat it", async (t) => {
  const far = await startCopy(t);
  await far.checkByOriginal();
  await far.cluster.until(() => far.record()?.provenInTerm === 2, "the wait is over");
  await far.put("far/later", 100);
  await far.untilUploaded();
  await far.backUp();
  const shared = far.stored();

  const raft = far.replication.raft.bind(far.replication);
  t.mock.method(far.replication, "raft", () => ({ ...raft(), term: term(3) }));
  await far.cluster.until(() => far.record()?.provenInTerm === 3, "a second copy has waited");
  await far.remove("far/later");
  await far.backUp();
  await far.pass(3000);

  assert.deepEqual(far.stored().slice(0, shared.length), shared);
});

test("Copies: a new remote stays if only its proof times out, since the leader may have written there", async (t) => {
  const { service, replication } = await startWithRemote(t);
  const propose = replication.propose.bind(replication);
  t.mock.method(replication, "propose", (...args: Parameters<typeof propose>) =>
    args[0].type === "note-owner" ? Promise.reject(new DepositoError("no-quorum", "timed out")) : propose(...args),
  );
  const { record } = await service.remotes.add({ ...offsite, name: "other", bucket: "other" });
  assert.equal((await service.remotes.list()).at(-1)?.record.id, record.id);
});

test("Copies: nothing is deleted if a take-over is found while another remote is slow to list its backups", async (t) => {
  const far = await startWithRemote(t, { nodes: 1, remoteTuning: { probeEveryMs: 2000, readerGraceMs: 0 } });
  await far.service.remotes.add({ ...offsite, name: "other", bucket: "other", settings: { backupEveryMs: 0 } });
  await far.put("far/file", 100);
  await far.untilUploaded();
  await far.pass(3000);
  const answer = Promise.withResolvers<void>();
  let isWaiting = false;
  far.cluster.remote.beforeCall = async ({ method, key }) => {
    if (method !== "list" || key !== "backups/") return;
    isWaiting = true;
    await answer.promise;
  };
  await far.remove("far/file");
  await far.cluster.until(() => isWaiting, "the deletion waits for the other remote");

  far.store.objects.set(`marks/${"9".repeat(15)}-${randomUUID()}`, Buffer.alloc(0));
  await far.cluster.until(() => far.record()?.isForeign === true, "the new owner is found");
  answer.resolve();
  await far.pass(3000);

  assert.equal(far.dataKeys().length, 1);
});

test("Copies: once the original has objected, only what was stored since is deleted, until a take-over", async (t) => {
  const far = await startCopy(t);
  const { remotes } = far.service;
  await far.checkByOriginal();
  await far.cluster.until(() => far.record()?.provenInTerm === 2, "the wait is over");
  const held = far.stored();
  await far.put("far/new", 100);
  await far.untilUploaded();
  await far.backUp();
  await far.remove("far/new");
  const newest = await far.backUp().then(() => `backups/${far.record()?.backups.at(-1)?.id}`);
  await far.cluster.until(() => far.dataKeys().length === 1, "the new object is deleted");
  const newRuns = far.runKeys().filter((key) => !held.includes(key));
  assert.deepEqual(far.stored(), [...held, ...newRuns, newest]);

  const unknown = `data/${randomUUID()}`;
  far.store.objects.set(unknown, Buffer.from("unknown"));
  await assert.rejects(far.prune(), /--take-over/);
  far.store.objects.delete(unknown);
  await remotes.remove("offsite", emptying);
  await far.pass(2 * objectionMs);
  assert.deepEqual([far.left(), far.record()?.state], [far.inherited, "draining"]);

  await remotes.set("offsite", { takeOver: true });
  await far.cluster.until(() => far.record() === undefined, "the remote is forgotten");
  assert.deepEqual([...far.store.objects.keys()], []);
});
