import assert from "node:assert/strict";
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { runCommand } from "../../../support/run-deposito.ts";
import { temporaryFolder } from "../../../support/serve.ts";
import { startCliUser } from "../../support/cli-user.ts";

const { client, environment } = await startCliUser();
const folders = ["team/own/", "target/"];

/** `check` runs a command while `team/own/a` exists, and returns its standard error. */
function runAs(t: TestContext, id: string, secret: string) {
  const folder = temporaryFolder(t);
  const credentials = { ...environment, DEPOSITO_CLIENT_ID: id, DEPOSITO_CLIENT_SECRET: secret };
  const check = async (line: string, expected: number) => {
    await client.put("team/own/a", "a");
    const { code, stderr } = await runCommand(line.split(" "), credentials, { folder });
    assert.equal(code, expected, `${line}: ${stderr}`);
    return stderr;
  };
  return { folder, check };
}

test("Above a user's folders, a command warns, and exits with 5 only if it deletes", async (t) => {
  const rights = folders.map((prefix) => ({ prefix, actions: ["list", "get", "put", "delete"] as const }));
  await client.addUser({ name: "ana", password: "a long password", rights });
  const { folder, check } = runAs(t, "ana", "a long password");
  const checkAbove = async (code: number, lines: readonly string[]) => {
    for (const line of lines)
      assert.match(await check(line.replace("@", "team/"), code), /only a part of team\/,/, line);
  };
  await checkAbove(0, [
    "ls @",
    "du @",
    "history @",
    "get @",
    "sync @ ./mirror",
    "sync --delete @ ./mirror",
    "cp @ target/copy/",
  ]);
  await checkAbove(5, ["sync --delete ./mirror @", "mv @ target/", "rm -rf @", "purge -f @"]);
  const unseen = join(folder, "mirror/unseen");
  writeFileSync(unseen, "x");
  await checkAbove(5, ["sync --delete @ ./mirror"]);
  assert.ok(existsSync(unseen));
  rmSync(unseen);
  const whole = ["ls", "ls -r team/own", "sync ./mirror team/", "sync --delete team/own/ ./own", "rm -rf team/own/"];
  for (const line of whole) assert.doesNotMatch(await check(line, 0), /only a part of team\/,/, line);
});

test("A read exits with 5 if a Deny hides one of a user's folders, or a part of one", async (t) => {
  const rights = folders.map((prefix) => ({ prefix, actions: ["list", "get"] as const }));
  await client.addUser({ name: "bia", password: "a long password", rights });
  const { check } = runAs(t, "bia", "a long password");
  for (const [denied, code] of [
    ["target/", 5],
    ["team/own/secret/", 5],
    ["elsewhere/", 0],
  ] as const) {
    for (const line of [`policy set hide --deny ${denied}`, "policy attach hide --user bia"])
      assert.equal((await runCommand(line.split(" "), environment)).code, 0, line);
    for (const line of ["du", "ls -r", "sync / ./all"]) await check(line, code);
  }
});

test("A key that is fixed to folders is only warned, unless sync would delete a local file outside them", async (t) => {
  const { keyId, secret } = await client.addKey({ can: "write", folders });
  const { folder, check } = runAs(t, keyId, secret);
  for (const line of ["du", "ls -r", "history team/", "get team/", "sync / ./all"])
    assert.match(await check(line, 0), /only a part of/, line);
  for (const [name, code] of [
    ["own/gone", 0],
    ["unseen", 5],
  ] as const) {
    const path = join(folder, "all/team", name);
    writeFileSync(path, "x");
    await check("sync --delete team/ ./all/team", code);
    assert.equal(existsSync(path), code !== 0);
  }
});
