import assert from "node:assert/strict";
import { test } from "node:test";
import { runCommand } from "../../../support/run-deposito.ts";
import { temporaryFolder } from "../../../support/serve.ts";
import { startCliUser } from "../../support/cli-user.ts";

test("A command on a folder above the key's own exits with 5, and one on the key's folder succeeds", async (t) => {
  const folder = temporaryFolder(t);
  const { client, environment } = await startCliUser();
  const { keyId, secret } = await client.addKey({ can: "write", folders: ["team/own/", "target/"] });
  const asKey = { ...environment, DEPOSITO_CLIENT_ID: keyId, DEPOSITO_CLIENT_SECRET: secret };
  const check = async (line: string, expected: number) => {
    await client.put("team/own/a", "a");
    const { code, stderr } = await runCommand(line.split(" "), asKey, { folder });
    assert.equal(code, expected, `${line}: ${stderr}`);
    assert.equal(stderr.includes("only a part of team/,"), expected !== 0, line);
  };
  const reads = ["ls @", "du @", "history @", "get @", "sync @ ./mirror"];
  const changes = ["sync --delete ./mirror @", "cp @ target/", "mv @ target/", "rm -rf @", "purge -f @"];
  for (const line of [...reads, ...changes]) await check(line.replace("@", "team/"), 5);
  for (const line of [
    "ls",
    "ls -r team/own",
    "sync ./mirror team/",
    "sync --delete team/own/ ./own",
    "rm -rf team/own/",
  ])
    await check(line, 0);
});
