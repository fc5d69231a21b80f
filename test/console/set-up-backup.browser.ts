/** Sets up a backup in the console, destroys the server, and restores it with what the console said to keep. */

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { rmSync } from "node:fs";
import { test } from "node:test";
import { promisify } from "node:util";
import { DepositoClient } from "../../client/index.ts";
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
  await history.selectOption("7");
  const added = page.waitForResponse(/\/cluster\/remotes$/);
  await send(root.secret, "Test and start");
  assert.partialDeepStrictEqual(await (await added).json(), { historySeconds: 7 * 86_400 });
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
