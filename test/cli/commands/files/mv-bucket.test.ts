/** Tests what `mv` says before it moves a bucket. The console shows the same warnings. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { bucketMoveWarnings } from "../../../../client/display/bucket-move.ts";
import type { DepositoClient } from "../../../../client/index.ts";
import { readRightHolders } from "../../../../client/operations/bucket-move.ts";
import { runCommand } from "../../../support/run-deposito.ts";
import { startCliUser } from "../../support/cli-user.ts";

const { client, environment, run } = await startCliUser();
const password = "a long password";
const reads = (...prefixes: string[]) => prefixes.map((prefix) => ({ prefix, actions: ["list", "get"] as const }));
const names = async (prefix: string) => (await Array.fromAsync(client.list({ prefix }))).map(({ name }) => name);

async function must(...args: string[]): Promise<void> {
  const { code, stderr } = await run(args);
  assert.equal(code, 0, stderr);
}

function warningsIn(stderr: string): unknown[] {
  const all = stderr.trim().split("\n");
  return all
    .map((line) => JSON.parse(line))
    .map(({ warning, kind, names, reason, quotaBytes }) =>
      [warning, kind ?? reason ?? quotaBytes, names].flat().filter(Boolean),
    );
}

test("mv: a bucket's rights, its quota and the old bucket are named, also by a dry run", async () => {
  await must("mb", "files");
  await must("bucket", "set", "files", "--quota", "1GiB");
  await client.put("files/report", "new");
  await client.put("archive/report", "new");
  await client.addUser({ name: "editor", password, rights: reads("files/drafts/") });
  await client.addUser({ name: "both", password, rights: reads("files/", "archive/") });
  await client.addUser({ name: "neighbour", password, rights: reads("files-2/") });
  await client.addUser({ name: "everywhere", password, policies: ["readonly"] });
  await client.addUser({ name: "member", password });
  await client.policies.set("readers", { folders: { rights: reads("files/"), denied: [] } });
  await client.addGroup({ name: "staff", members: ["member"], policies: ["readers"] });
  await must("key", "add", "--id", "gallery", "--can", "read", "--folder", "files/");
  const expected = [
    ["rightsStay", "users", "editor", "member"],
    ["rightsStay", "groups", "staff"],
    ["rightsStay", "keys", "gallery"],
    ["rightsStay", "policies", "readers"],
    ["quotaStays", 2 ** 30],
    ["bucketStays"],
  ];
  const dry = await run(["mv", "files/", "archive/", "--dry-run", "--json"]);
  assert.deepEqual(warningsIn(dry.stderr), expected);
  assert.deepEqual(JSON.parse(dry.stdout), {
    name: "files/report",
    would: "move",
    to: "archive/report",
    replaces: true,
  });
  const refused = await run(["mv", "files/report", "archive/", "--new"]);
  assert.equal((await run(["mv", "files/report", "archive/", "--new", "-n"])).code, refused.code);
  assert.deepEqual(await names("files/"), ["files/report"]);

  const real = await run(["mv", "files/", "archive/", "--json"]);
  assert.deepEqual([real.code, warningsIn(real.stderr), await names("files/")], [0, expected, []]);
});

test("mv: a dry run leaves the rules where they are", async () => {
  await client.put("logs/a", "a");
  await must("rule", "set", "logs/", "--replicas", "2");
  const before = await client.rules.overview();
  await must("mv", "logs/", "old-logs/", "--dry-run");
  assert.deepEqual(await client.rules.overview(), before);
});

test("mv: a user learns no names of others, and that the list is incomplete", async () => {
  await client.put("team/a", "a");
  const rights = ["team/", "crew/"].map((prefix) => ({ prefix, actions: ["list", "get", "put", "delete"] as const }));
  await client.addUser({ name: "mover", password, rights });
  await client.addUser({ name: "colleague", password, rights: reads("team/") });
  const asMover = { ...environment, DEPOSITO_CLIENT_ID: "mover", DEPOSITO_CLIENT_SECRET: password };
  const { code, stderr } = await runCommand(["mv", "team/", "crew/", "--json"], asMover);
  assert.deepEqual([code, warningsIn(stderr)], [0, [["rightsUnchecked", "hidden"], ["bucketStays"]]]);
});

test("mv: of an endless list of users, three pages are read, ten names shown, and the gap is named", async () => {
  let pages = 0;
  const users = Array.from({ length: 1000 }, (_, at) => ({
    name: `u${at}`,
    rights: reads("big/"),
    effectiveRights: [],
  }));
  const endless = {
    usersPage: async () => ({ users, next: String(++pages) }),
    keysPage: async () => ({ keys: [] }),
    policies: { page: async () => ({ policies: [] }) },
  } as unknown as DepositoClient;
  const holders = await readRightHolders(endless);
  const [named, gap] = bucketMoveWarnings({ name: "big", quotaBytes: undefined }, "new/", holders, "pt-BR");
  assert.equal(pages, 3);
  assert.match(named?.message ?? "", /u9 e mais 2\.990\./);
  assert.equal(gap?.warning, "rightsUnchecked");
});
