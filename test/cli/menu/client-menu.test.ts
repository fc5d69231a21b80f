import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { temporaryFolder } from "../../support/serve.ts";
import { Terminal } from "../../support/terminal.ts";
import { startCliUser } from "../support/cli-user.ts";

test("Menu: after a login, Enter continues as the same client, and - registers a new one", async (t) => {
  const { api } = await startCliUser();
  const { clientId, secret } = api.client;
  const folder = temporaryFolder(t);
  const file = join(folder, "profiles.json");
  const endpoints = [`http://127.0.0.1:${api.port}`];
  const mine = { endpoints, clientId, secret };
  const ofMenu = `client-${clientId.slice(0, 8)}`;
  const profiles = { mine, [ofMenu]: { ...mine, adminToken: "the operators' own token" } };
  writeFileSync(file, JSON.stringify({ current: "mine", profiles }));
  for (const [typed, greeting] of [
    ["", `Welcome back, client ${clientId}`],
    ["-", /You are client [0-9a-f-]{36}/],
  ] as const) {
    const terminal = Terminal.open(t, [], { folder, environment: { DEPOSITO_PROFILES: file, LC_ALL: "C" } });
    await terminal.waitFor("? Run as");
    terminal.press("down", "enter");
    await terminal.waitFor("? Host (127.0.0.1)");
    terminal.press("enter");
    await terminal.waitFor(`? Port (${api.port})`);
    terminal.press("enter");
    await terminal.waitFor(`(-: a new client) (${clientId})`);
    terminal.enter(typed);
    await terminal.waitFor(greeting);
    await terminal.waitFor("? What next?");
    terminal.press("ctrl-c");
    assert.equal(await terminal.exited, 130, terminal.text);
  }
  const { members: _, ...kept } = JSON.parse(readFileSync(file, "utf8")).profiles[ofMenu];
  assert.deepEqual(kept, profiles[ofMenu], "the profile keeps its admin token");
});
