/** Finds files in the backup without their dates, with `deposito history` and `deposito revert`. */

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { DepositoError } from "../../../../node/base/errors.ts";
import { logIndex } from "../../../../node/base/ids.ts";
import { HttpClient, operatorToken } from "../../../api/s3/support/http-client.ts";
import { offsite, signal, startWithRemote } from "../../../maintenance/remote/support/remote-cluster.ts";
import { environmentOf, runCommand } from "../../../support/run-deposito.ts";
import { jsonLines } from "../../support/cli-user.ts";

async function start(t: TestContext) {
  const far = await startWithRemote(t, { nodes: 1, settings: { keepBackups: 20 } });
  const { cluster, service } = far;
  const api = await HttpClient.open(cluster, 0);
  const environment = environmentOf([`http://127.0.0.1:${api.port}`], {
    clientId: cluster.client,
    secret: cluster.secret,
  });
  const run = (...args: string[]) => runCommand(args, { ...environment, DEPOSITO_ADMIN_TOKEN: operatorToken });
  /** Changes files, and returns the time of a point that has the result. */
  const save = async (texts: Record<string, string | undefined>) => {
    for (const [name, text] of Object.entries(texts))
      await (text === undefined ? far.remove(name) : cluster.deposit(0, name, Buffer.from(text)));
    await far.untilUploaded();
    await far.pass(2000);
    return new Date((await service.remotes.backUp(offsite.name, signal)).at).toISOString();
  };
  /** Runs the command that a hint names, for real. */
  const follow = (stderr: string) =>
    run(...(/deposito (revert .*) --dry-run/.exec(stderr)?.[1] ?? assert.fail(stderr)).split(" "), "--force");
  const read = async (name: string) => String(await cluster.retrieve(0, name));
  return { ...far, environment, run, save, follow, read };
}

test("revert --from-backup: without a time it takes the newest point with the folder, and leads to files deleted before", async (t) => {
  const { run, save, follow, read } = await start(t);
  await save({ "far/roof/offer": "offer", "far/roof/invoice": "invoice", "far/other": "x" });
  const second = await save({ "far/roof/offer": undefined });
  await save({ "far/roof/invoice": undefined });

  const { code, stdout, stderr } = await run("revert", "far/roof", "--from-backup", "--json");

  assert.equal(code, 0, stderr);
  assert.partialDeepStrictEqual(jsonLines(stdout), [{ point: { at: second }, revertedNames: ["far/roof/invoice"] }]);
  const again = await run("revert", "far/roof", "--from-backup");
  assert.match(again.stderr, /Earlier recovery points have 1 deleted file that this one lacks/);
  await follow(again.stderr);
  assert.equal(await read("far/roof/offer"), "offer");

  const repeated = await run("revert", "far/roof", "--from-backup");
  assert.match(repeated.stderr, /--keep-added keeps/);
  assert.doesNotMatch(repeated.stderr, /the same as|not all files come back/);
  assert.equal(await read("far/roof/offer"), "offer");
});

test("revert --from-backup: if the newest point has the file as it is, the hint names the state before", async (t) => {
  const { run, save, follow, read } = await start(t);
  await save({ "far/plan": "good" });
  await save({ "far/plan": "scrambled" });

  const { stderr } = await run("revert", "far/plan", "--from-backup");

  assert.equal(await read("far/plan"), "scrambled");
  await follow(stderr);
  assert.equal(await read("far/plan"), "good");
});

test("revert --from-backup: a time that is too early or too late says so, and names a point that has the file", async (t) => {
  const { run, save } = await start(t);
  const early = await save({ "far/d/other": "x" });
  const first = await save({ "far/d/a": "1" });
  const last = await save({ "far/d/a": "2" });
  const late = await save({ "far/d/a": undefined });
  const revert = (name: string, time: string) => run("revert", name, "--from-backup", "--as-of", time, "--dry-run");

  assert.match((await revert("far/d/a", "1971-01-01")).stderr, new RegExp(`too early.*${first}`));
  assert.match((await revert("far/d/a", early)).stderr, new RegExp(`too early.*${first}`));
  assert.match((await revert("far/d/a", late)).stderr, new RegExp(`too late.*${last}`));
  assert.match((await revert("far/d/", early)).stderr, new RegExp(`too early.* 1 deleted file .*${last}`));
  assert.match((await run("revert", "far/d/a")).stderr, new RegExp(last));
  assert.doesNotMatch((await run("revert", "far/d/never")).stderr, /--from-backup/);
  assert.equal((await run("revert", "far/d/never", "--from-backup")).code, 3);
});

test("history: it lists the backup's states after the versions, and still works while the backup is away", async (t) => {
  const { run, save, store } = await start(t);
  await save({ "far/a": "1" });
  await save({ "far/a": "22" });

  const states = /in the backup:\n.*\n.* 2 B +unchanged\n.* 1 B +changed\n/;
  assert.match((await run("history", "far/a")).stdout, states);
  assert.match((await run("history", "far/a", "--from-backup")).stdout, states);
  assert.equal(jsonLines((await run("history", "far/a", "--json")).stdout).length, 1);

  store.beforeCall = () => {
    throw new DepositoError("remote-unreachable", "away");
  };
  const { code, stdout, stderr } = await run("history", "far/a");
  assert.equal(code, 0);
  assert.match(stdout, /2 B/);
  assert.match(stderr, /did not finish.*--from-backup/);
});

test("A point that the cluster does not know is named, with the export that reads it", async (t) => {
  const { run, save, replication, record, id: remoteId } = await start(t);
  await save({ "far/plan": "good" });
  const later = await save({ "far/invoice": "paid" });
  const { id } = record()?.backups.at(-1) ?? assert.fail();
  await replication.propose({ type: "note-backup", remoteId, expire: [id] });
  const [since, unknown] = [logIndex(replication.applied), { objects: 0, bytes: 0, backups: 1 }];
  await replication.propose({ type: "note-unknown", remoteId, since, unknown });

  for (const args of [["far/invoice"], ["far/invoice", "--as-of", later], ["far/plan", "--as-of", later]])
    assert.match((await run("revert", "--from-backup", ...args)).stderr, new RegExp(`deposito export .*${id}`));
  assert.match((await run("remote", "points", offsite.name)).stderr, new RegExp(`${id}.*deposito export`, "s"));
});

test("A file in a damaged object may be damaged: the revert still tries it, and an earlier point is named", async (t) => {
  const { run, save, follow, read, dataKeys, store, pass, cluster, replication, id: remoteId } = await start(t);
  await replication.propose({ type: "set-remote", remoteId, historyMs: 30 * 86_400_000 });
  await save({ "far/a": "first", "far/apart": "apart" });
  const intact = dataKeys();
  await save({ "far/a": "second" });
  const lost = new Map([...store.objects].filter(([key]) => dataKeys().includes(key) && !intact.includes(key)));
  await save({ "far/a": undefined, "far/apart": undefined });
  await pass(6000);
  for (const key of lost.keys()) store.objects.delete(key);
  assert.equal((await run("client", "set", cluster.client, "--label", "office")).code, 0);

  const [verified] = await Promise.all([run("remote", "verify", offsite.name), pass(5000)]);

  assert.match(verified.stdout, /^far\/a .* office$/m);
  assert.match(
    (await run("history", "far/", "--from-backup")).stdout,
    /6 B +deleted, may be damaged +far\/a\n.* 5 B +deleted +far\/a\n.* deleted +far\/apart\n/,
  );
  const plan = await run("revert", "far/", "--from-backup", "--dry-run");
  assert.match(plan.stdout, /may be damaged.*: 1\n {2}far\/a\n/);
  await follow(plan.stderr);
  assert.equal(await read("far/a"), "first");
  // An intact neighbour of a damaged file is in the same position: marked, but readable.
  for (const [key, object] of lost) store.objects.set(key, object);
  assert.equal((await run("revert", "far/", "--from-backup", "--force")).code, 0);
  assert.equal(await read("far/a"), "second");
});

test("history: it says when it finds nothing, and its hints neither delete files nor revert the whole store", async (t) => {
  const { run, save } = await start(t);
  await save({ "far/d/a": "1" });
  await save({ "far/d/a": undefined });

  const history = (name: string) => run("history", name);
  const { code, stdout, stderr } = await history("far/never");
  assert.deepEqual([code, stdout], [0, ""]);
  assert.match(stderr, /No history of far\/never/);
  assert.doesNotMatch((await history("far/d/a")).stderr, /No history|--keep-added/);
  for (const name of ["far/d/", "far/d"]) assert.match((await history(name)).stderr, /revert far\/d.* --keep-added/);
  assert.match((await history("/")).stderr, /revert NAME .* --keep-added/);
});

test("revert --from-backup: it says that earlier versions do not return, and when nothing was restored", async (t) => {
  const { run, save } = await start(t);
  await save({ "far/a": "1" });
  await save({ "far/a": undefined });
  const revert = async () => (await run("revert", "far/", "--from-backup")).stdout;

  assert.match(await revert(), /^restored from.*earlier versions of these files do not return/s);
  assert.match(await revert(), /^nothing was restored from.*\nfiles unchanged: 1\n$/);
});
