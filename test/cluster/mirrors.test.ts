/** Mirrors in folders, on real servers and through the commands. `standby.test.ts` has the way back. */

import assert from "node:assert/strict";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { parseRemoteAddress } from "../../client/base/remote-address.ts";
import { OperatorClient } from "../../client/index.ts";
import { restoreFromRemote } from "../../node/server/recovery/remote-restore.ts";
import { InProcessServer, root, rootVariables } from "../server/in-process-server.ts";
import { environmentOf, runDeposito } from "../support/run-deposito.ts";
import { until } from "../support/until.ts";

const credentials = { clientId: root.id, secret: root.secret };
const operatorOf = ({ apiUrl }: InProcessServer) => new OperatorClient({ endpoints: [apiUrl], ...credentials });

async function start(t: TestContext) {
  const server = await InProcessServer.create(t);
  await server.start(rootVariables());
  const disks = fs.mkdtempSync(join(tmpdir(), "deposito-disks-"));
  t.after(() => fs.rmSync(disks, { recursive: true }));
  const at = (name: string) => join(disks, name);
  /** Returns all that the command has printed. `@` stands for the folder of the disks. */
  const run = async (line: string, exitCode = 0) => {
    const args = line.split(" ").map((word) => word.replace("@", `${disks}/`));
    // Here, those disks are the data's own.
    if (/^remote (add|set) .*@/.test(line)) args.push("--force");
    const { code, stdout, stderr } = await runDeposito(args, environmentOf([server.apiUrl], credentials));
    assert.equal(code, exitCode, `${line}: ${stdout}${stderr}`);
    return stdout + stderr;
  };
  await server.client().put("early", "early");
  const key = /recovery key: (.*)/.exec(await run("remote add main @main --backup --no-protect"))?.[1] ?? "";
  const operator = operatorOf(server);
  const problems = async () => (await operator.cluster()).problems ?? [];
  const move = (from: string, to: string) => fs.renameSync(at(from), at(to));
  return { server, operator, at, run, key, problems, move };
}

test("Mirrors: two disks take turns at one path, and either restores alone", async (t) => {
  const { server, at, run, key, problems, move } = await start(t);
  await run("remote add odd @usb --mirror --history 7d", 2);
  assert.match(await run("remote add odd @usb --mirror --limit-rate 9MiB"), /restore with: .*usb/);
  assert.match(await run("remote add even @usb --mirror", 5), /this folder is odd already/);
  assert.match(await run("remote backup odd --wait"), /mirror odd is backed up until/);
  move("usb", "drawer");
  await run("remote add even @usb --mirror");
  await server.client().put("later", "later");

  assert.match(await run("remote backup odd --wait", 6), /odd is away/);
  await run("remote backup even --wait");
  // All folders of a test are on one disk.
  assert.ok((await problems()).some(({ code, subject }) => code === "mirror-shares-disk" && subject === "even"));
  const mirrorCodes = async () =>
    (await problems()).flatMap(({ code }) => (/^mirror-(?!shares-disk)|^job/.test(code) ? code : []));
  assert.deepEqual(await mirrorCodes(), []);
  assert.doesNotMatch(await run("status --jobs"), /retrying/);
  assert.match(await run("remote set odd --keep-backups 3", 2), /Set the rest on main/);
  assert.match(await run("remote set main --warn-after 1s", 2), /only a mirror/);
  await run("remote set odd --warn-after 1s");
  await until("it lags", async () => (await mirrorCodes()).includes("mirror-behind"));
  assert.match(await run("remote ls"), /odd +away, overdue .* 9.0 MiB\/s/);
  move("usb", "even");
  move("drawer", "usb");
  await run("remote backup odd --wait");
  assert.deepEqual(await mirrorCodes(), []);
  assert.match(await run("status"), /odd +up +\d{4}-/);
  assert.match(await run("remote verify odd"), /checked 2 files.*0 damaged/);
  assert.doesNotMatch(await run("remote points odd"), /cannot be read/);

  assert.match(await run("remote remove even"), /even +removed\nnothing is deleted there/);
  await server.stop();
  fs.rmSync(at("main"), { recursive: true });
  const withKey = { DEPOSITO_RECOVERY_KEY: key };
  const exported = await runDeposito(["export", "--from-remote", at("even"), "--to", at("files")], withKey);
  assert.equal(exported.code, 0, exported.stderr);
  assert.equal(fs.readFileSync(at("files/later"), "utf8"), "later");
  const other = await InProcessServer.create(t);
  const restored = await runDeposito(["restore", other.directory, "--from-remote", at("usb"), "--take-over"], withKey);
  assert.match(restored.stdout + restored.stderr, /was a mirror. It is the new cluster's backup, under the name odd/);
  await other.start(rootVariables());
  assert.equal(await (await other.client().get("later")).text(), "later");
  assert.equal((await operatorOf(other).remotes.completeBackup("odd")).kind, "point");
});

test("Mirrors: one without a point passes no check, and a new rate limit holds for the round under way", async (t) => {
  const { operator, run } = await start(t);
  const status = async () => (await operator.cluster()).mirrors?.[0];
  await run("remote add slow @slow --mirror --limit-rate 1");
  await until("the round has begun", async () => (await status())?.state === "up");

  assert.match(await run("remote verify slow", 6), /slow has no backup/);

  assert.match(await run("remote promote slow --wait-limit 1", 6), /not done after 1 s.*24 hours/s);
  const since = (await status())?.promotion?.since;
  const promoting = run("remote promote slow", 5);
  await until("the command has asked again", async () => (await status())?.promotion?.since !== since);
  await operator.mirrors.cancel("slow");
  assert.match(await promoting, /slow stays a mirror/);

  await run("remote set slow --limit-rate 0");
  await until("it has the point", async () => (await status())?.until !== undefined);
  await run("remote verify slow");
});

test("Mirrors: a new address must have the mirror's objects, for which the status vouches", async (t) => {
  const { run, move } = await start(t);
  await run("remote add spare @spare --mirror");
  await run("remote backup spare --wait");
  assert.match(await run("remote set main --address @spare", 5), /this folder is spare already/);
  move("spare", "moved");

  assert.match(await run("remote set spare --address @typo", 1), /objects are not at this address/);

  await run("remote set spare --address @moved");
  await run("remote verify spare");
});

test("Mirrors: the routes for remotes take a mirror, and those for mirrors take nothing else", async (t) => {
  const { operator, run } = await start(t);
  const { remotes, mirrors } = operator;
  await run("remote add spare @spare --mirror");
  await run("remote backup spare --wait");

  const changed = await remotes.set("SPARE", { copyEverySeconds: 60 });
  const [listed] = await mirrors.list();
  assert.deepEqual([listed?.copyEverySeconds, listed?.mirrorOf], [60, "main"]);
  assert.partialDeepStrictEqual(changed, listed);
  assert.deepEqual(await mirrors.set("spare", { maxBytesPerSecond: 0 }), listed);
  assert.deepEqual(await mirrors.cancel("spare"), listed);
  await assert.rejects(remotes.remove("spare", { deleteObjects: true }), { slug: "consent-required" });
  await run("remote remove spare --accept-data-loss", 2);
  assert.partialDeepStrictEqual(JSON.parse(await run("remote remove spare --dry-run --json")), { done: false });
  for (const call of [() => mirrors.set("main", {}), () => mirrors.remove("main"), () => mirrors.cancel("main")])
    await assert.rejects(call, { slug: "remote-unknown" });
  assert.deepEqual(await mirrors.remove("spare", { deleteObjects: true }), { name: "spare", done: false });
});

test("Mirrors: one that a restored server has taken is neither promoted nor emptied, until it is taken back", async (t) => {
  const { server, at, run, key } = await start(t);
  await run("remote add spare @spare --mirror");
  await run("remote backup spare --wait");
  const other = await InProcessServer.create(t);
  const restore = ["restore", other.directory, "--from-remote", at("spare"), "--take-over"];
  assert.equal((await runDeposito(restore, { DEPOSITO_RECOVERY_KEY: key })).code, 0);
  await other.start(rootVariables());
  await operatorOf(other).remotes.completeBackup("spare");
  await other.stop();

  for (const line of ["promote spare --accept-data-loss --force", "promote spare", "remove spare --delete --force"])
    assert.match(await run(`remote ${line}`, 5), /deposito remote set spare --take-over/);

  await run("remote set spare --take-over");
  await server.client().put("later", "later");
  await run("remote backup spare --wait");
  assert.match(await run("remote promote spare"), /spare is the backup/);
});

test("Mirrors: the dry run of a removal says what the mirrors and a protection mean for it", async (t) => {
  const { run } = await start(t);
  await run("remote add spare @spare --mirror");
  assert.match(await run("remote remove main --dry-run", 5), /main has mirrors: spare.*promote spare/s);
  assert.match(await run("remote remove main --dry-run --accept-data-loss"), /forgets its mirrors too: spare/);
  await run("remote set main --protect");
  assert.match(await run("remote remove spare --delete --dry-run", 5), /main is protected/);
});

test("Mirrors: a promotion waits for its disk and can be repeated, and a mirror replaces a dead backup", async (t) => {
  const { server, operator, at, run, problems, move } = await start(t);
  await run("remote add new @new --mirror");
  await run("remote backup new --wait");
  move("new", "drawer");
  const away = await run("remote promote new", 6);
  assert.match(away, /new is away/);
  assert.doesNotMatch(away, /accept-data-loss/);
  assert.ok((await problems()).some(({ code }) => code === "mirror-promotion-stalled"));
  await run("remote promote new --cancel");
  assert.equal((await operator.mirrors.list())[0]?.state, "active");
  move("drawer", "new");
  assert.match(await run("remote promote new"), /new is the backup/);
  assert.match(await run("remote promote new"), /new is the backup/);
  await assert.rejects(operator.mirrors.promote("new", { standby: true }), /on another machine/);

  await run("remote backup main --wait");
  move("main", "drawer");
  await server.client().put("late", "late");
  const lacking = await operator.remotes.completeBackup("new");
  move("new", "dead");
  move("drawer", "main");
  await server.client().put("latest", "latest");
  await assert.rejects(operator.remotes.backUp("new"));
  const step = "deposito remote promote main --accept-data-loss";
  await until("it is advised", async () => (await problems()).some(({ steps }) => steps.at(-1)?.command === step));
  assert.match(await run("remote promote main --accept-data-loss", 2), new RegExp(`${lacking.id}`));
  await run("remote promote main --accept-data-loss --force");
  await run("remote remove new");
  await run("remote backup main --wait");
  assert.match(await run("remote verify main"), /checked 3 files.*0 damaged/);

  move("dead", "spare");
  await run("remote add spare @spare --mirror");
  await until("its points are found", async () => (await operator.mirrors.list())[0]?.unknownBackups !== undefined);
  assert.match(await run("remote points spare"), new RegExp(`does not know.*${lacking.id}.*export`, "s"));
  await run("remote remove spare --delete", 5);
  await run("remote prune spare --force");
  await run("remote backup spare --wait");
  await run("remote remove main --delete", 5);
  await run("remote remove spare --delete", 2);
  await run("remote remove spare --delete --wait --force");
  assert.deepEqual(
    fs.readdirSync(at("spare"), { recursive: true, withFileTypes: true }).filter((each) => each.isFile()),
    [],
  );
});

test("A restore that has waited for an answer takes the point that came meanwhile, unless that lacks files", async (t) => {
  const { server, operator, at, run, key } = await start(t);
  const address = parseRemoteAddress(at("main"));
  assert.ok(!("problem" in address));
  const restoredAfter = async (change: () => Promise<unknown>) => {
    const ids = { asked: "", newest: "" };
    const { remoteBackup } = await restoreFromRemote(
      {
        address: { ...address, region: "us-east-1" },
        credentials: { accessKeyId: "", secretAccessKey: "" },
        recoveryKey: key,
        backupId: undefined,
        ownership: "leave",
        onDamaged: (id) => assert.fail(id),
        confirm: async ({ id }) => {
          await change();
          Object.assign(ids, { asked: id, newest: (await operator.remotes.completeBackup("main")).id });
          return { hasWaited: true };
        },
      },
      { secret: root.secret, encryptionKeys: [], stop: t.signal },
      async () => undefined,
    );
    assert.notEqual(ids.asked, ids.newest);
    return { ...ids, restored: remoteBackup.id };
  };

  const whole = await restoredAfter(() => server.client().put("later", "later"));
  assert.equal(whole.restored, whole.newest);
  const lacking = await restoredAfter(async () => {
    await run("rule set out/ --remote none");
    await server.client().put("out/file", "left out");
  });
  assert.equal(lacking.restored, lacking.asked);
});
