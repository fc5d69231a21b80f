/** Browser test of the dialog that connects a file manager. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { presetActions } from "../../client/base/rights.ts";
import { DepositoClient } from "../../client/index.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";
import { root, startServer } from "./support/root-server.ts";

const password = "a long password";
const phone = { width: 360, height: 740 };

async function openDialog(user: ConsoleUser, title = "Connect a file manager") {
  await user.page.locator(".session > button").click();
  await user.page.getByRole("button", { name: title }).click();
  const dialog = user.page.getByRole("dialog", { name: title });
  await dialog.locator("p").first().waitFor();
  return dialog;
}

test("Console: Connect shows each person an address that lists their files", async (t) => {
  const [browser, { api }] = await Promise.all([openBrowser(t), startServer(t)]);
  const admin = new DepositoClient({ endpoints: [api], clientId: root.id, secret: root.secret });
  for (const name of ["docs/Ana é #1/plan.txt", "docs/ben/secret.txt", "photos/cat.jpg"]) await admin.put(name, name);
  const write = (prefix: string) => ({ prefix, actions: presetActions.write });
  await admin.addUser({ name: "ana", password, rights: [write("docs/Ana é #1/")] });
  await admin.addUser({ name: "ben", password, rights: [write("docs/ben/"), write("photos/")] });
  await admin.addUser({ name: "scanner", password, rights: [{ prefix: "docs/", actions: ["add"] }] });
  const signIn = async (clientId: string) => {
    const user = await ConsoleUser.open(browser, api);
    await user.signInAsClient({ clientId, secret: password });
    return user;
  };
  const listShown = async ({ page }: ConsoleUser) => {
    const shown = await page.getByRole("dialog").locator("code").allTextContents();
    const headers = { authorization: `Basic ${btoa(`${shown.at(-1)}:${password}`)}`, depth: "1" };
    const response = await fetch(shown[0] ?? "", { method: "PROPFIND", headers });
    assert.equal(response.status, 207);
    const hrefs = (await response.text()).match(/(?<=<D:href>\/dav\/)[^<]*/g) ?? [];
    return hrefs.slice(1).map(decodeURIComponent);
  };

  await t.test("a right on a subfolder gives its address, and plain HTTP gives none for Windows", async () => {
    const ana = await signIn("ana");
    await ana.page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
    const dialog = await openDialog(ana);
    const rest = `://${new URL(api).host}/dav/docs/Ana%20%C3%A9%20%231/`;
    assert.deepEqual(await dialog.locator("code").allTextContents(), [
      `http${rest}`,
      `dav${rest}`,
      `webdav${rest}`,
      "ana",
    ]);
    await dialog.getByText("Windows needs HTTPS").waitFor();
    assert.deepEqual(await listShown(ana), ["docs/Ana é #1/plan.txt"]);
    await dialog.getByRole("button", { name: "Copy: GNOME Files" }).click();
    assert.equal(await ana.page.evaluate(() => navigator.clipboard.readText()), `dav${rest}`);
    await ana.assertAccessible();
    await ana.screenshot("connect");
    ana.assertNoErrors();
  });

  await t.test("several folders are a choice, also in Portuguese on a phone", async () => {
    const ben = await signIn("ben");
    await ben.page.setViewportSize(phone);
    await ben.page.locator(".session > button").click();
    await ben.page.getByLabel("Language").selectOption({ label: "Português" });
    await ben.page.keyboard.press("Escape");
    const dialog = await openDialog(ben, "Conectar um gerenciador de arquivos");
    assert.ok((await listShown(ben)).includes("photos/"));
    await dialog.getByLabel("Pasta").selectOption("docs/ben/");
    await dialog.getByText("/dav/docs/ben/").first().waitFor();
    assert.deepEqual(await listShown(ben), ["docs/ben/secret.txt"]);
    await ben.assertFitsWidth();
    await ben.screenshot("connect-phone");
  });

  await t.test("somebody who may list nothing is told so", async () => {
    const dialog = await openDialog(await signIn("scanner"));
    await dialog.getByText("needs a folder that you may list").waitFor();
    assert.equal(await dialog.locator("code").count(), 0);
  });
});

test("Console: Connect names the server's public address, which with HTTPS suits Windows", async (t) => {
  const variables = { DEPOSITO_CONSOLE_URL: "https://files.example.org" };
  const [browser, { api }] = await Promise.all([openBrowser(t), startServer(t, variables)]);
  const user = await ConsoleUser.open(browser, api);
  await user.signInAsClient({ clientId: root.id, secret: root.secret });
  const dialog = await openDialog(user);
  await dialog.getByRole("button", { name: "Copy: Windows Explorer" }).waitFor();
  assert.deepEqual(await dialog.locator("code").allTextContents(), [
    ...["https", "https", "davs", "webdavs"].map((scheme) => `${scheme}://files.example.org/dav/`),
    root.id,
  ]);
});
