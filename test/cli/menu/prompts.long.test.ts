import assert from "node:assert/strict";
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { DepositoClient } from "../../../client/index.ts";
import { adminToken } from "../../api/support/running-api.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { Terminal } from "../../support/terminal.ts";
import { type CliUser, startCliUser } from "../support/cli-user.ts";

const root = { id: "admin", secret: "the root password" };

async function openMenu(t: TestContext, folder: string): Promise<Terminal> {
  const environment = { DEPOSITO_PROFILES: join(folder, "profiles.json"), LC_ALL: "C" };
  const terminal = Terminal.open(t, [], { folder, environment });
  await terminal.choose("Run as", "client");
  return terminal;
}

async function identify(terminal: Terminal, { api }: CliUser, identifier: string): Promise<void> {
  await terminal.answer("Host", "127.0.0.1");
  await terminal.answer("Port", String(api.port));
  await terminal.answer("User or client identifier", identifier);
}

test("Menu: only an operator's credentials register a client, and they are not saved", async (t) => {
  const user = await startCliUser({ registration: "admin" });
  const folder = temporaryFolder(t);
  const terminal = await openMenu(t, folder);
  const { clientId, secret } = user.api.client;
  for (const [name, typed] of [
    ["admin", "wrong"],
    [clientId, secret],
    ["", ""],
    ["", "não é → token"],
    ["", adminToken],
  ]) {
    await identify(terminal, user, "");
    await terminal.answer("Root user or administrator", name);
    await terminal.answer(name === "" ? "Admin token" : "Password", typed);
  }
  await terminal.waitFor("You are client");
  assert.equal(terminal.text.match(/error: no client was registered/g)?.length, 4, terminal.text);
  assert.ok(!readFileSync(join(folder, "profiles.json"), "utf8").includes(adminToken));
});

test("Menu: root signs in by name, and the prompts help", async (t) => {
  const user = await startCliUser();
  await user.api.service.ensureRootKey(root);
  const client = new DepositoClient({
    endpoints: [`http://127.0.0.1:${user.api.port}`],
    clientId: root.id,
    secret: root.secret,
  });
  const folder = temporaryFolder(t);
  const read = (path: string): string => readFileSync(join(folder, path), "utf8");
  const terminal = await openMenu(t, folder);
  await identify(terminal, user, root.id);
  await terminal.answer("Password", root.secret);
  const retrieve = async (name: string, path: string, replace?: "" | "y"): Promise<void> => {
    await terminal.choose("What next?", "retrieve");
    await terminal.choose("Which file?", name);
    await terminal.answer("Path or folder", path);
    if (replace !== undefined) await terminal.answer(await terminal.waitFor(/\? (\S+ already exists)/), replace);
    await terminal.waitFor("? What next?");
  };

  await t.test("a client without files is told so", async () => {
    await terminal.choose("What next?", "retrieve");
    await terminal.waitFor("You have not deposited any files yet.");
  });

  await t.test("a missing file is refused, and too many replicas say how to add a server", async () => {
    writeFileSync(join(folder, "a.txt"), "deposited");
    await terminal.choose("What next?", "deposit");
    await terminal.waitFor("? Path of the file");
    terminal.enter("a.");
    await terminal.waitFor("No such file");
    await terminal.answer("Path of the file", "txt");
    await terminal.answer("Name of the file (a.txt)", "docs/a.txt");
    await terminal.waitFor("? Number of replicas");
    terminal.enter("9");
    await terminal.waitFor('To add a server, choose "invite another server"');
    terminal.press("backspace");
    await terminal.answer("Number of replicas", "1");
    await terminal.waitFor("created  docs/a.txt");
  });

  await t.test("a local file is replaced only after a yes, however its path was given", async () => {
    mkdirSync(join(folder, "saved"));
    for (const [typed, path] of [
      ["", "a.txt"],
      ["saved", "saved/a.txt"],
      ["b.txt", "b.txt"],
    ] as const) {
      writeFileSync(join(folder, path), "local");
      await retrieve("docs/a.txt", typed, "");
      assert.equal(read(path), "local");
      await retrieve("docs/a.txt", typed, "y");
      assert.equal(read(path), "deposited");
    }
  });

  await t.test("the suggested path does not follow a link out of the folder", async () => {
    await client.put("link", "remote");
    symlinkSync(join(temporaryFolder(t), "outside"), join(folder, "link"));
    await retrieve("link", "");
    assert.match(terminal.text, /link is a symbolic link and is not followed/);
  });

  await t.test("invisible characters of a name are escaped on the screen, and kept on the disk", async () => {
    await client.put("odd\u202ename", "odd");
    await retrieve("odd", "");
    await retrieve("odd", "", "");
    assert.equal(read("odd\u202ename"), "odd");
    assert.ok(!terminal.written.includes("\u202e"));
  });

  await t.test("the name of a file beyond the first hundred can be typed", async () => {
    await Promise.all(Array.from({ length: 100 }, (_, index) => client.put(`${index}`, "")));
    await terminal.choose("What next?", "retrieve");
    await terminal.choose("Which file?", "(type a name");
    await terminal.answer("Name of the file", "docs/a.txt");
    await terminal.answer("Path or folder", "new/");
    await terminal.waitFor("retrieved  new/a.txt");
  });
});
