/** Browser tests of the maker's side of links to folders: *Share*, *Request files* and the list on the Access page. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { visitFolder } from "../../client/base/folder-links.ts";
import { DepositoClient } from "../../client/index.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";
import { root, startServer } from "./support/root-server.ts";

const phone = { width: 360, height: 740 };
const password = "her password";

test("Console: links to folders", async (t) => {
  const browser = await openBrowser(t);
  const { api } = await startServer(t);
  const credentials = { clientId: root.id, secret: root.secret };
  const client = new DepositoClient({ endpoints: [api], ...credentials });
  const trip = "photos/<b>trip/";
  await client.put(`${trip}beach.jpg`, "photo");
  await client.addUser({ name: "ana", password, rights: [{ prefix: "photos/", actions: ["list", "get"] }] });

  async function signIn(as: typeof credentials): Promise<ConsoleUser> {
    const user = await ConsoleUser.open(browser, api);
    await user.signInAsClient(as);
    await user.page.goto(`${api}/console#/files/photos/`);
    return user;
  }
  async function openMenu({ page }: ConsoleUser): Promise<readonly string[]> {
    await page.getByRole("link", { name: "<b>trip" }).click({ button: "right" });
    await page.getByRole("menu").waitFor();
    return await page.getByRole("menuitem").allTextContents();
  }
  async function check(user: ConsoleUser, name: string): Promise<void> {
    for (const size of [phone, { width: 1280, height: 800 }]) {
      await user.page.setViewportSize(size);
      await user.assertFitsWidth();
      await user.assertAccessible();
      await user.screenshot(`${name}-${size.width}`);
    }
  }
  /** Confirms the open dialog, and returns a client with the credentials of the link that it shows. */
  async function create(user: ConsoleUser, name: string): Promise<DepositoClient> {
    const dialog = user.page.getByRole("dialog");
    await dialog.getByRole("button", { name: "Create link" }).click();
    const url = await dialog.locator("code").innerText();
    assert.ok(url.startsWith(`${api}/console#/link/`), url);
    await dialog.getByRole("button", { name: "Copy: Link" }).waitFor();
    await check(user, name);
    await user.page.keyboard.press("Escape");
    await dialog.getByRole("button", { name: "I have saved it" }).click();
    const [clientId = "", secret = ""] = url.slice(url.lastIndexOf("/") + 1).split(".");
    return new DepositoClient({ endpoints: [api], clientId, secret });
  }
  const admin = await signIn(credentials);
  const { page } = admin;

  await t.test("Share makes a link for a week, and later lists and ends it", async () => {
    await openMenu(admin);
    await page.getByRole("menuitem", { name: "Share" }).click();
    const guest = await create(admin, "share-made");
    const { kind, folder, expiresAt } = await guest.folderLinks.own();
    assert.deepEqual([kind, folder, Math.round((Date.parse(expiresAt) - Date.now()) / 86_400_000)], ["view", trip, 7]);

    await page.getByRole("checkbox", { name: /trip/ }).check();
    await admin.assertFitsWidth();
    await page.getByRole("button", { name: "Share", exact: true }).click();
    const end = page.getByRole("button", { name: /^End link/ });
    await end.waitFor();
    await check(admin, "share-dialog");
    await end.click();
    await page.getByRole("button", { name: "End", exact: true }).click();
    await end.waitFor({ state: "detached" });
    await assert.rejects(guest.folderLinks.own(), { status: 401 });
    await page.getByRole("dialog").getByRole("button", { name: "Cancel" }).click();
    await check(admin, "share-selection");
  });

  await t.test("Request files takes an expiry and a limit", async () => {
    await admin.choose("Folder", "Request files");
    const limit = page.getByLabel("Limit for all uploads");
    await limit.fill("");
    assert.ok(await page.getByRole("button", { name: "Create link" }).isDisabled());
    await check(admin, "request-invalid");
    await limit.fill("2");
    await page.getByLabel("Expires after").selectOption("30 days");
    const guest = await create(admin, "request-made");
    const { kind, limitBytes, expiresAt } = await guest.folderLinks.own();
    const days = Math.round((Date.parse(expiresAt) - Date.now()) / 86_400_000);
    assert.deepEqual([kind, limitBytes, days], ["upload", 2 * 2 ** 30, 30]);
    await guest.put(`${visitFolder("photos/")}a.txt`, "x".repeat(10_240));
  });

  await t.test("Request files asks first if the folder is public", async () => {
    const accepting = new DepositoClient({ endpoints: [api], ...credentials, confirm: () => Promise.resolve(true) });
    await accepting.publish("photos/");
    await admin.choose("Folder", "Request files");
    const dialog = page.getByRole("dialog");
    await dialog.getByRole("button", { name: "Create link" }).click();
    const question = page.getByRole("dialog", { name: "This has consequences" });
    await question.getByText(/is public, so guests can publish files/).waitFor();
    await question.getByRole("button", { name: "Cancel" }).click();
    await question.waitFor({ state: "hidden" });
    for (const error of admin.errors.splice(0)) assert.match(error, /status of 409/);
    await dialog.getByRole("button", { name: "Cancel" }).click();
    await client.unpublish("photos/");
  });

  await t.test("a reader may only share, and sees only her own links", async () => {
    const ana = await signIn({ clientId: "ana", secret: password });
    assert.deepEqual(await openMenu(ana), ["Open", "Download", "Share", "Settings"]);
    await ana.page.getByRole("menuitem", { name: "Share" }).click();
    await create(ana, "share-by-user");
    await ana.goTo("Access");
    const rows = ana.page.getByRole("table", { name: "Folder links" }).getByRole("rowheader");
    await rows.first().waitFor();
    assert.deepEqual(await rows.getByRole("link").allTextContents(), [trip]);
    ana.assertNoErrors();
  });

  await t.test("a restricted key is offered no links", async () => {
    const { keyId, secret } = await client.addKey({ can: "write", folder: "photos/" });
    const program = await signIn({ clientId: keyId, secret });
    assert.deepEqual(
      (await openMenu(program)).filter((item) => /Share|Request/.test(item)),
      [],
    );
  });

  await t.test("an administrator sees and ends everybody's links", async () => {
    await admin.goTo("Access");
    const table = page.getByRole("table", { name: "Folder links" });
    await table.getByRole("row", { name: /Receives files.* 10(\.0)?\sKiB of 2(\.0)?\sGiB/ }).waitFor();
    await table.scrollIntoViewIfNeeded();
    await check(admin, "links-list");
    const anas = table.getByRole("row", { name: /Shows files.* ana / });
    await anas.getByRole("button", { name: /^End link/ }).click();
    await page.getByRole("dialog").getByRole("button", { name: "End", exact: true }).click();
    await anas.waitFor({ state: "detached" });
    assert.deepEqual(
      (await client.folderLinks.list()).map(({ kind }) => kind),
      ["upload"],
    );
    admin.assertNoErrors();
  });
});
