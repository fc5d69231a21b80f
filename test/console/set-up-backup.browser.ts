/** Sets up a backup in the console and restores the server with what the console said to keep; manages its mirrors. */

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { rmSync } from "node:fs";
import { test } from "node:test";
import { promisify } from "node:util";
import { DepositoClient, OperatorClient } from "../../client/index.ts";
import { bundled } from "../support/node-bundle.ts";
import { temporaryFolder } from "../support/serve.ts";
import { ServerProcess } from "../support/server-process.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";
import { root, startServer } from "./support/root-server.ts";

const variables = { DEPOSITO_ROOT_USER: root.id, DEPOSITO_ROOT_PASSWORD: root.secret };
const credentials = { clientId: root.id, secret: root.secret };

test("Console: the backup that it sets up, even in a second attempt, brings back every file", async (t) => {
  const store = await startServer(t, { DEPOSITO_BUCKETS: "lent" });
  const [server, directory] = [await ServerProcess.create(t), temporaryFolder(t)];
  await server.start([directory], { variables });
  const client = () => new DepositoClient({ endpoints: [server.apiUrl], ...credentials });
  const files = new Map([0, 10, 3e6].map((size) => [`photos/${size}`, randomBytes(size)]));
  for (const [name, bytes] of files) await client().put(name, bytes);
  const user = await ConsoleUser.open(await openBrowser(t), server.apiUrl);
  const { page } = user;
  const dialog = page.getByRole("dialog");
  const send = async (secret: string, action: string) => {
    await dialog.getByLabel(/Address of the bucket|Endereço do bucket/).fill(`http://127.0.0.1:${store.s3Port}/lent`);
    await dialog.getByLabel(/Access key|Chave de acesso/).fill(root.id);
    await dialog.getByLabel(/Secret key|Chave secreta/).fill(secret);
    await dialog.getByRole("button", { name: action }).click();
  };
  const look = async (name: string) => {
    await user.assertAccessible();
    await user.assertFitsWidth();
    await user.screenshot(`set-up-backup-${name}`);
  };
  await user.signInAsClient(credentials);
  await user.goTo("Cluster");

  await page.getByRole("button", { name: "Set up backup" }).click();
  await send("a wrong secret", "Test and start");
  await dialog.getByRole("alert").waitFor();
  await look("refused");
  const history = dialog.getByLabel("History of deleted");
  assert.equal(await history.inputValue(), "30");
  const protect = dialog.getByLabel("Protect the backup");
  assert.ok(await protect.isChecked());
  await protect.uncheck();
  await history.selectOption("1");
  await protect.check();
  assert.equal(await history.inputValue(), "7", "a protected backup has no shorter history");
  const added = page.waitForResponse(
    (each) => each.url().endsWith("/cluster/remotes") && each.request().method() === "POST",
  );
  await send(root.secret, "Test and start");
  assert.partialDeepStrictEqual(await (await added).json(), {
    historySeconds: 7 * 86_400,
    protection: { historySeconds: 7 * 86_400 },
  });
  const recoveryKey = await dialog.locator("dd code").innerText();
  await page.getByRole("button", { name: "Set up backup" }).waitFor({ state: "detached" });
  await look("key");

  await page.evaluate(() => localStorage.setItem("deposito.language", "pt"));
  await page.reload();
  await page.setViewportSize({ width: 375, height: 740 });
  await page.emulateMedia({ colorScheme: "dark" });
  await page.getByRole("button", { name: "Chave de recuperação" }).click();
  await send(root.secret, "Mostrar");
  assert.equal(await dialog.locator("dd code").innerText(), recoveryKey);
  const [command = "", ...notes] = (await dialog.locator("pre").innerText()).trim().split("\n");
  assert.match(notes.join(" "), /DIR .*AWS_ACCESS_KEY_ID.*AWS_SECRET_ACCESS_KEY.*--take-over/);
  const [, , , ...flags] = command.split(" ");
  await look("key-again");
  await dialog.getByRole("button").last().click();
  await dialog.getByText(/^Com backup até .*\d\d:\d\d:\d\d/).waitFor();
  await dialog.getByText(/permite voltar até .* O histórico ocupa/).waitFor();
  await look("done");
  await dialog.getByRole("button", { name: "Fechar" }).click();
  const late = randomBytes(1e6);
  files.set("photos/late", late);
  await client().put("photos/late", late);
  await Promise.all([
    page.waitForResponse(/\/backups$/),
    page.getByRole("button", { name: "Fazer backup agora" }).click(),
  ]);
  await page.getByRole("button", { name: "Fazer backup agora" }).waitFor();

  await page.close();
  await server.stop("SIGKILL");
  rmSync(directory, { recursive: true });
  await promisify(execFile)(process.execPath, [bundled("main"), "restore", directory, ...flags, "--take-over"], {
    env: {
      ...process.env,
      AWS_ACCESS_KEY_ID: root.id,
      AWS_SECRET_ACCESS_KEY: root.secret,
      DEPOSITO_RECOVERY_KEY: recoveryKey,
    },
  });
  await server.start([directory], { variables });
  for (const [name, bytes] of files)
    assert.ok(bytes.equals(await new Response((await client().get(name)).stream).bytes()), name);
});

test("Console: it manages mirrors, shows the protection, and removes the backup without deleting it", async (t) => {
  const adminToken = randomBytes(32).toString("hex");
  const [store, { api }] = await Promise.all([
    startServer(t, { DEPOSITO_BUCKETS: "first,second" }),
    startServer(t, { DEPOSITO_ADMIN_TOKEN: adminToken }),
  ]);
  const login = { endpoints: [api], ...credentials };
  const { remotes, mirrors } = new OperatorClient(login);
  const addressOf = (bucket: string) => `http://127.0.0.1:${store.s3Port}/${bucket}`;
  const key = { accessKeyId: root.id, secretAccessKey: root.secret };
  await new DepositoClient(login).put("photos/cat", "a cat");
  await remotes.add({ name: "far", address: addressOf("first"), credentials: key, backup: true, protect: false });
  await remotes.completeBackup("far");
  const user = await ConsoleUser.open(await openBrowser(t), api, { reducedMotion: "reduce" });
  const { page } = user;
  const dialog = page.getByRole("dialog");
  const summary = page.getByRole("region", { name: "Backup", exact: true });
  const row = page.getByRole("table", { name: "Mirrors" }).getByRole("row", { name: /^offsite/ });
  const button = (name: string) => dialog.getByRole("button", { name, exact: true });
  const look = async (name: string) => {
    await user.screenshot(`mirrors-${name}`);
    await user.assertAccessible();
    await user.assertFitsWidth();
  };
  await user.signInAsClient(credentials);
  await user.goTo("Cluster");

  await t.test("a removal says that the points stay, and names the way to move them", async () => {
    await summary.getByText("Not protected").waitFor();
    await user.choose("Actions for far", "Remove backup");
    await dialog.getByText("Nothing is deleted there").waitFor();
    await dialog.getByText("deposito remote promote").waitFor();
    await look("remove-backup");
    await button("Cancel").click();
    assert.partialDeepStrictEqual(await remotes.list(), [{ state: "active" }]);
  });

  await t.test("a mirror is added without a new recovery key, and catches up", async () => {
    await page.getByRole("button", { name: "Add mirror" }).click();
    await dialog.getByText("You need no new recovery key").waitFor();
    await dialog.getByLabel("Address of the bucket").fill(addressOf("second"));
    await dialog.getByLabel("Access key").fill(root.id);
    await dialog.getByLabel("Secret key").fill(root.secret);
    await look("add");
    await button("Test and start").click();
    await dialog.getByText(`--from-remote ${addressOf("second")}`).waitFor();
    await button("Close").click();
    await summary.getByText(/^Mirror offsite: up, backed up until \d/).waitFor();
    await row.getByText(/\d\d:\d\d:\d\d/).waitFor();
    await row.getByText(addressOf("second"), { exact: true }).waitFor();
    await page.getByRole("table", { name: "Remotes" }).getByText(addressOf("first"), { exact: true }).waitFor();
    assert.ok(!(await row.innerHTML()).includes(root.secret));
    await row.scrollIntoViewIfNeeded();
    await look("addresses");
    await user.choose("Actions for offsite", "Make it the backup");
    await dialog.getByText("deposito remote promote offsite").waitFor();
    await button("Close").click();
    await user.choose("Actions for far", "Remove backup");
    await dialog.getByText("while it has mirrors: offsite.").waitFor();
    await button("Cancel").click();
  });

  await t.test("the summary shows a standby, the protection, and the changes that wait", async () => {
    await remotes.set("far", { protect: true, standby: true });
    await remotes.set("far", { protect: false, historySeconds: 8 * 86_400 });
    await summary.getByText("far is a standby").waitFor();
    await summary.getByText("Protected: 30 days of history").waitFor();
    await summary
      .getByText(/fewer recovery points takes effect on \d.* The protection ends on \d.* far --protect/)
      .waitFor();
    await page.setViewportSize({ width: 1280, height: 1400 });
    await look("cluster");
    await page.emulateMedia({ colorScheme: "dark" });
    await page.setViewportSize({ width: 375, height: 2200 });
    await look("cluster-phone");
    await page.setViewportSize({ width: 375, height: 740 });
  });

  await t.test("removing a mirror deletes nothing", async () => {
    const lent = new DepositoClient({ endpoints: [store.api], ...credentials });
    await user.choose("Actions for offsite", "Remove");
    await dialog.getByText("Nothing is deleted").waitFor();
    await button("Remove").click();
    await row.waitFor({ state: "detached" });
    assert.deepEqual(await mirrors.list(), []);
    assert.notDeepEqual(await Array.fromAsync(lent.list({ prefix: "second/" })), []);
  });

  await t.test("a protected backup is removed only with the admin token", async () => {
    await user.choose("Actions for far", "Remove backup");
    await button("Remove backup").click();
    await dialog.getByText("this needs the admin token").waitFor();
    await button("Cancel").click();
    assert.match(user.errors.splice(0).join(), /^Failed to load resource: [^,]* 403 \(Forbidden\)$/);
    await page.evaluate(() => [localStorage.clear(), sessionStorage.clear()]);
    await page.reload();
    await user.signInAsOperator(adminToken);
    await user.choose("Actions for far", "Remove backup");
    await dialog.getByText("Nothing is deleted there").waitFor();
    await look("detach-phone");
    await button("Remove backup").click();
    await summary.getByRole("button", { name: "Set up backup" }).waitFor();
  });
  user.assertNoErrors();
});
