import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../support/manual-clock.ts";
import { temporaryFolder } from "../../../support/serve.ts";
import { Terminal } from "../../../support/terminal.ts";
import { startCliUser } from "../../support/cli-user.ts";

/** `docs/` keeps versions for a week, and has two that are two minutes old. */
async function startWithVersions() {
  const clock = new ManualClock();
  const user = await startCliUser({ clock });
  const { client } = user;
  for (const folder of ["docs/", "docs/inner/"]) await client.rules.set({ folder, keepVersionsDays: 7 });
  for (const name of ["docs/a", "docs/a", "docs/gone", "docs/inner/a", "docs/inner/a"]) {
    await client.put(name, String(clock.wallMs()).slice(-4));
    clock.advance(1);
  }
  await client.remove("docs/gone");
  clock.advance(120_000);
  return { ...user, days: async () => (await client.rules.list()).map((each) => each.keepVersionsDays) };
}

test("rule: a dry run counts the versions that a change would delete, now or sooner than before", async () => {
  const { run, days } = await startWithVersions();
  const planned = async (line: string) => (await run(["rule", ...line.split(" "), "--dry-run"])).stdout;
  for (const line of ["set docs --versions 1s", "set docs --versions 0"])
    assert.equal(await planned(line), "would permanently delete 2 versions, 8 B\n", line);
  assert.equal(await planned("set docs --versions 6min"), "2 versions would expire sooner than they do now\n");
  for (const line of ["set docs --versions 30d", "remove docs", "remove docs versions"])
    assert.equal(await planned(line), "none of the 2 files would change now\n", line);
  assert.deepEqual(await days(), [7, 7]);
});

test("rule: a removal after which files would expire earlier needs a confirmation or --force", async (t) => {
  const { run, client, environment } = await startCliUser();
  await client.rules.set({ folder: "", deleteAfterDays: 1 });
  for (const folder of ["asked/", "forced/"]) await client.rules.set({ folder, deleteAfterDays: 365 });
  const refused = await run(["rule", "remove", "forced"]);
  assert.match(refused.stderr, /would take over.*--force/s);
  assert.equal((await client.rules.list()).length, 3);
  assert.equal((await run(["rule", "remove", "forced", "--force"])).code, 0);
  const terminal = Terminal.open(t, ["rule", "remove", "asked"], { environment, folder: temporaryFolder(t) });
  await terminal.waitFor("would take over");
  await terminal.waitFor("(y/N)");
  terminal.enter("y");
  assert.deepEqual([await terminal.exited, (await client.rules.list()).length], [0, 1]);
});

test("rule: minutes are written min, because a bare m may mean months", async () => {
  const { run, client } = await startCliUser();
  for (const line of ["--after 6m delete", "--versions 6m", "--uploads 6m"]) {
    const { code, stderr } = await run(["rule", "set", "docs", ...line.split(" ")]);
    assert.equal(code, 2, line);
    assert.match(stderr, /6min \(minutes\) or 180d \(months\)/, line);
  }
  assert.deepEqual(await client.rules.list(), []);
  assert.match((await run(["rule", "set", "docs", "--versions", "6min", "--uploads", "90s"])).stdout, / 6 min +90 s/);
});

test("rule: on a terminal it asks before a change that deletes data", async (t) => {
  const { environment, days } = await startWithVersions();
  const answerPrompt = async (line: string, warning: string, typed: string) => {
    const terminal = Terminal.open(t, ["rule", ...line.split(" ")], { environment, folder: temporaryFolder(t) });
    await terminal.waitFor(warning);
    await terminal.waitFor("(y/N)");
    terminal.enter(typed);
    assert.equal(await terminal.exited, typed === "y" ? 0 : 5);
  };
  await answerPrompt("set docs --versions 0", "would permanently delete 2 versions", "n");
  assert.deepEqual(await days(), [7, 7]);
  await answerPrompt("set docs --versions 0", "would permanently delete 2 versions", "y");
  assert.deepEqual(await days(), [0, 7]);
});

test("rule: an --after that would be ignored or has an invalid value is refused", async () => {
  const { run, client } = await startCliUser();
  for (const after of [
    "30d replicas=2 --after 90d replicas=1",
    "1d delete --after 9d delete",
    "0d delete",
    "1d replicas=0",
  ])
    assert.equal((await run(["rule", "set", "logs", "--after", ...after.split(" ")])).code, 2, after);
  assert.deepEqual(await client.rules.list(), []);
});

test("rule: a rule for a lifecycle prefix that is not a valid file name can be removed", async () => {
  const { api, run, client } = await startCliUser();
  await api.service.rules.set(api.cluster.grant, "photos/tmp/.", { removeAfterMs: 86_400_000 });
  const { code, stderr } = await run(["rule", "remove", "photos/tmp/."]);
  assert.deepEqual([code, await client.rules.list()], [0, []], stderr);
});

test("rule: --lock needs consent, locks new files, and can be stopped but not removed", async () => {
  const { run, client } = await startCliUser();
  const rule = (line: string) => run(["rule", ...line.split(" ")]);
  for (const lock of ["30d", "compliance=6m", "compliance=0d"])
    assert.equal((await rule(`set vault --lock ${lock}`)).code, 2, lock);
  assert.match((await rule("set vault/inner --lock governance=1d --force")).stderr, /top-level folder/);
  assert.match((await rule("set vault --lock compliance=30d --dry-run")).stderr, /never be turned off\n.*nobody/);
  assert.match((await rule("set vault --lock compliance=30d")).stderr, /never be turned off.*--force/s);
  assert.deepEqual(await client.rules.list(), []);

  assert.match((await rule("set vault --lock compliance=30d --force")).stdout, / compliance 30 d/);
  assert.notEqual((await client.put("vault/during", "x")).lockedUntil, undefined);
  assert.match((await rule("remove vault lock")).stderr, /cannot be removed.*--lock on-request/s);
  assert.match((await rule("remove vault")).stdout, / compliance 30 d/);

  assert.equal((await rule("set vault --lock on-request --force")).code, 0);
  assert.equal((await client.put("vault/after", "x")).lockedUntil, undefined);
  assert.match((await rule("ls")).stdout, / on-request/);
});

test("rule: ls, history and mv tell of the lifecycle rules that filter", async () => {
  const { api, client, run } = await startCliUser();
  const grant = await api.service.authenticate(api.client);
  await api.service.rules.set(grant, "box/", { s3Versions: "enabled" });
  const filtered = [
    { id: "few", deletes: "versions", afterMs: 0, keepsNewest: 2 },
    { id: "tmp", deletes: "files", afterMs: 86_400_000, tags: [{ key: "kind", value: "tmp" }] },
  ] as const;
  await api.service.rules.replace(grant, "box/", (rows) => [...rows, { folder: "box/in/", filtered }], {
    isLifecycle: true,
  });
  for (const name of ["box/a", "box/in/a"]) await client.put(name, name);
  const { stdout } = await run(["rule", "ls"]);
  assert.match(stdout, /box\/in\/: deletes S3 versions except the newest 2 of each name \(few\)/);
  assert.match(stdout, /box\/in\/: deletes files tagged kind=tmp, after 1 d \(tmp\)/);
  await client.put("box/in/a", "other");
  assert.match((await run(["history", "box/in/a"])).stdout, /while among the newest 2 {2}/);
  await api.service.rules.set(grant, "box/", { restorableMs: 30 * 86_400_000 });
  assert.match((await run(["history", "box/in/a"])).stdout, /while among the newest 2, at most until \d{4}-/);
  const mv = async (from: string, to: string) => (await run(["mv", from, to])).stderr;
  assert.match(await mv("box/a", "box/in/b"), /applies at the new name: .*\(tmp\)/);

  await api.service.rules.set(grant, "box/in/own/", { removeAfterMs: 0 });
  await client.put("box/in/own/a", "spared");
  assert.doesNotMatch(await mv("box/in/own/a", "box/in/own/b"), /applies at the new name/);
  assert.match(await mv("box/in/own/b", "box/in/c"), /applies at the new name: .*\(tmp\)/);
});
