/** Tests error messages, failed downloads, and the dialogs that show a secret once, in Chromium. */

import assert from "node:assert/strict";
import { text as readText } from "node:stream/consumers";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { ConsoleUser } from "./support/console-user.ts";
import { startSingleNode } from "./support/single-node.ts";

/** Answers the downloads of a page as a node would that has lost the file. */
async function refuseDownloads(page: Page): Promise<void> {
  const detail = "no replica is left: deposito status names the nodes";
  const body = JSON.stringify({ type: "/problems/file-lost", title: "Lost", status: 410, detail });
  await page.route("**/v1/files/**", (route) =>
    route.fulfill({ status: 410, contentType: "application/problem+json", body }),
  );
}

test("Console: errors and secrets", async (t) => {
  const { browser, api, credentials, client } = await startSingleNode(t);
  const user = await ConsoleUser.open(browser, api);
  const { page } = user;
  await client.put("docs/a.bin", "content");
  await user.signInAsClient(credentials);

  await t.test("a download that fails says so, without the node's command, and can be repeated", async () => {
    await page.goto(`${api}/console#/files/docs/`);
    await refuseDownloads(page);
    await page.getByRole("link", { name: "a.bin" }).click({ button: "right" });
    await page.getByRole("menuitem", { name: "Download" }).click();
    const tray = page.getByRole("region", { name: "The download of a.bin failed" });
    await tray.getByRole("alert").getByText("The content of this file is lost. Upload it again").waitFor();
    assert.equal(await tray.getByText("deposito status").isVisible(), false);
    await tray.getByText("Technical details").click();
    await tray.getByText("deposito status").waitFor();
    await user.assertAccessible();
    await user.screenshot("download-failed");
    await page.unrouteAll();
    const download = page.waitForEvent("download");
    await tray.getByRole("button", { name: "Retry" }).click();
    assert.equal(await readText(await (await download).createReadStream()), "content");
    await tray.waitFor({ state: "hidden" });
  });

  await t.test("a reader of Portuguese gets a node's refusal in Portuguese", async () => {
    await page.evaluate(() => localStorage.setItem("deposito.language", "pt"));
    await page.goto(`${api}/console#/files/docs/`);
    await page.reload();
    await client.put("docs/b.bin", "content");
    await page.getByRole("link", { name: "b.bin" }).click({ button: "right" });
    await client.remove("docs/b.bin");
    await page.getByRole("menuitem", { name: "Baixar" }).click();
    const alert = page.getByRole("region", { name: "O download de b.bin falhou" }).getByRole("alert");
    await alert.getByText("Este arquivo não está mais aqui. Se ele foi excluído, procure na Lixeira.").waitFor();
    assert.equal(await alert.locator("[lang=en]").isVisible(), false);
    await user.screenshot("error-pt");
    await page.evaluate(() => localStorage.setItem("deposito.language", "en"));
    await page.reload();
  });

  await t.test("neither Escape, however often, nor a click beside the dialog discards a secret", async () => {
    await user.goTo("Access");
    await page.getByRole("button", { name: "Create key" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Name", { exact: true }).fill("backup-job");
    await dialog.getByRole("button", { name: "Create key" }).click();
    const saved = dialog.getByRole("button", { name: "I have saved it" });
    await saved.waitFor();
    const shown = await dialog.locator("code").allTextContents();
    for (let times = 0; times < 4; times++) await page.keyboard.press("Escape");
    await page.mouse.click(2, 2);
    await page.locator("dialog:modal").waitFor();
    assert.deepEqual(await dialog.locator("code").allTextContents(), shown);
    await saved.click();
    await dialog.waitFor({ state: "hidden" });
  });
});
