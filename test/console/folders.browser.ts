/** Browser tests of the console's New folder, its folder picker, and its search by several words. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { ConsoleUser } from "./support/console-user.ts";
import { startSingleNode } from "./support/single-node.ts";

test("Console: folders and search", async (t) => {
  const { browser, api, credentials, client } = await startSingleNode(t);
  for (const name of ["bills/Invoice 1 2025.pdf", "bills/Invoice 1 2026.pdf", "work/<b>tax/notes.txt"])
    await client.put(name, name);
  const names = async (prefix: string) => (await client.page({ prefix })).records.map(({ name }) => name);
  const user = await ConsoleUser.open(browser, api, {}, "/console#/files/");
  await user.signInAsClient(credentials);
  const { page } = user;
  const { keyboard } = page;
  const dialog = page.getByRole("dialog");
  const search = page.getByRole("searchbox", { name: "Search by name" });

  await t.test("New bucket refuses a name that is taken or invalid, and its folder survives a reload", async () => {
    await page.getByRole("link", { name: "bills" }).waitFor();
    await keyboard.press("n");
    const name = dialog.getByLabel("Bucket name");
    await name.fill("a/b");
    await dialog.getByText("A name cannot").waitFor();
    await name.fill("bills");
    await keyboard.press("Enter");
    await dialog.getByText("already exists").waitFor();
    await user.assertAccessible();
    await name.fill(" Plans ");
    await keyboard.press("Enter");
    await page.getByRole("link", { name: "Plans" }).waitFor();
    await page.reload();
    await page.getByRole("row", { name: /Plans.*0 files/ }).waitFor();
    assert.partialDeepStrictEqual(await client.stat("Plans/"), { size: 0, contentType: "application/x-directory" });
  });

  await t.test("an empty folder can be renamed and deleted", async () => {
    await page.getByLabel("Select Plans").check();
    await page.getByText("1 folder selected").waitFor();
    await keyboard.press("F2");
    await dialog.getByLabel("New name").fill("Plans/inner");
    await dialog.getByText("A name cannot").waitFor();
    await dialog.getByLabel("New name").fill("Ideas");
    await keyboard.press("Enter");
    await page.getByText("1 of 1 moved").waitFor();
    await page.getByLabel("Select Ideas").check();
    await keyboard.press("Delete");
    await page.getByRole("dialog", { name: "Delete Ideas/?" }).getByRole("button", { name: "Delete" }).click();
    await page.getByText("1 of 1 deleted").waitFor();
    assert.deepEqual([await names("Plans"), await names("Ideas")], [[], []]);
  });

  await t.test("a search finds names with all its words; the API's `search` takes its text whole", async () => {
    await search.fill("2026  invoice ");
    await page.getByRole("link", { name: "Invoice 1 2026.pdf" }).waitFor();
    assert.equal(await page.getByRole("link", { name: "Invoice 1" }).count(), 1);
    assert.equal((await client.page({ search: "*.pdf" })).records.length, 2);
    assert.deepEqual((await client.page({ search: "invoice 2026" })).records, []);
    assert.equal((await client.page({ search: "1 2025", words: "pdf bills" })).records.length, 1);
    for (const words of [" ", "a ".repeat(17)]) await assert.rejects(client.page({ words }), { slug: "invalid-query" });
  });

  await t.test("a search outlasts opening a result, a reload and Back", async () => {
    await page.getByRole("link", { name: "bills/Invoice 1 2026.pdf" }).press("Enter");
    await page.getByRole("complementary", { name: "bills/Invoice 1 2026.pdf" }).waitFor();
    await page.reload();
    await page.getByRole("link", { name: "Show in folder" }).press("Enter");
    await page.getByRole("link", { name: "Invoice 1 2025.pdf" }).waitFor();
    await page.goBack();
    await page.getByRole("link", { name: "bills/Invoice 1 2026.pdf" }).waitFor();
    await user.assertAccessible();
    await keyboard.press("Escape");
    await page.getByRole("complementary").waitFor({ state: "detached" });
    assert.equal(await search.inputValue(), "2026  invoice ");
  });

  await t.test("a search result moves directly into the folder picked by keyboard", async () => {
    await page.getByLabel("Select bills/Invoice 1 2026.pdf").check();
    await keyboard.press("m");
    await dialog.getByRole("button", { name: "work" }).waitFor();
    for (const key of ["ArrowDown", "ArrowDown", "Enter"]) await keyboard.press(key);
    await dialog.getByRole("button", { name: "<b>tax" }).waitFor();
    await user.assertAccessible();
    for (const key of ["ArrowDown", "ArrowRight"]) await keyboard.press(key);
    await dialog.getByText("No folders here.").waitFor();
    for (const key of ["Tab", "Tab", "Enter"]) await keyboard.press(key);
    await page.getByText("1 of 1 moved").waitFor();
    assert.deepEqual(await names("work/"), ["work/<b>tax/Invoice 1 2026.pdf", "work/<b>tax/notes.txt"]);
  });

  await t.test("a node that refuses the words is asked for the whole text", async () => {
    const json = { type: "/problems/invalid-query", title: "The query is not valid", detail: "words", status: 400 };
    await page.route(/[?&]words=/, (route) =>
      route.fulfill({ status: 400, contentType: "application/problem+json", json }),
    );
    await search.fill("1 2025");
    await page.getByRole("link", { name: "Invoice 1 2025.pdf" }).waitFor();
    // The list is refreshed for as long as the search is shown, and each refresh is refused first.
    await search.fill("");
    await page.getByRole("link", { name: "work" }).waitFor();
    await page.unrouteAll({ behavior: "wait" });
    for (const error of user.errors.splice(0)) assert.match(error, /status of 400/);
  });

  await t.test("a folder is not offered as its own destination", async () => {
    await page.getByLabel(/^Select work\/?$/).check();
    await keyboard.press("m");
    await dialog.getByRole("button", { name: "bills" }).waitFor();
    assert.equal(await dialog.getByRole("button", { name: "work" }).count(), 0);
    assert.ok(await dialog.getByRole("button", { name: "Move here" }).isDisabled());
  });

  await t.test("a drop on a public folder asks first, and so does a rename that would end its link", async () => {
    await keyboard.press("Escape");
    await client.publish("bills/");
    await page.getByRole("link", { name: "work" }).dragTo(page.getByRole("link", { name: "bills" }));
    await dialog.getByText("The destination is public").waitFor();
    await user.assertAccessible();
    assert.deepEqual(await names("bills/work/"), []);
    await dialog.getByRole("button", { name: "Move here" }).click();
    await page.getByText("2 of 2 moved").waitFor();
    assert.equal((await names("bills/work/")).length, 2);
    await page.getByLabel("Select bills").check();
    await keyboard.press("F2");
    await keyboard.type("receipts");
    await dialog.getByText("These files will stop being public").waitFor();
    await keyboard.press("Escape");
  });

  await t.test("a folder's context menu leads to its settings", async () => {
    await page.getByRole("link", { name: "bills" }).press("Shift+F10");
    await page.getByRole("menuitem", { name: "Settings" }).press("Enter");
    await page.getByRole("dialog", { name: "Settings of bills/" }).getByText("Not kept").waitFor();
  });

  await t.test("a published folder is deleted with its publication", async () => {
    await keyboard.press("Escape");
    await page.getByRole("link", { name: "bills" }).press("Delete");
    await dialog.getByText("with its settings and its links").waitFor();
    await dialog.getByRole("button", { name: "Delete" }).press("Enter");
    await page.getByRole("link", { name: "bills" }).waitFor({ state: "detached" });
    await page.getByRole("button", { name: "Dismiss" }).waitFor();
    assert.deepEqual([await names("bills/"), await client.publicFolders()], [[], []]);
  });

  await t.test("the keyboard keeps its place after the viewer and after a deletion", async () => {
    for (const name of ["1", "2", "3", "4"]) await client.put(`k/${name}.txt`, name, { contentType: "text/plain" });
    await page.goto(`${api}/console#/files/k/`);
    await page.getByRole("link", { name: "1.txt" }).press("Enter");
    await page.getByRole("button", { name: "View" }).press("v");
    await dialog.getByText("1 of 4").waitFor();
    await keyboard.press("ArrowRight");
    await dialog.getByText("2 of 4").waitFor();
    await keyboard.press("Escape");
    await dialog.waitFor({ state: "detached" });
    await keyboard.press("Escape");
    await page.locator("a:focus", { hasText: "2.txt" }).waitFor();
    await keyboard.press("Delete");
    await dialog.getByRole("button", { name: "Delete" }).press("Enter");
    await page.locator("a:focus", { hasText: "3.txt" }).waitFor();
    assert.deepEqual(await names("k/"), ["k/1.txt", "k/3.txt", "k/4.txt"]);
  });

  await t.test("a renamed folder takes its rules along and back, unless the dialog says that they stay", async () => {
    const ruled = async () => (await client.rules.list()).map(({ folder }) => folder).filter((name) => name !== "");
    for (const name of ["r/logs/a", "r/full/b"]) await client.put(name, name);
    await client.rules.set({ folder: "r/logs/", deleteAfterDays: 30 });
    await page.goto(`${api}/console#/files/r/`);
    await page.getByLabel("Select logs").check();
    await keyboard.press("F2");
    await dialog.getByLabel("New name").fill("full");
    await dialog.getByText("because the destination already has files").waitFor();
    await dialog.getByLabel("New name").fill("journal");
    await keyboard.press("Enter");
    const undo = page.getByRole("button", { name: "Undo" });
    await page.getByText("1 of 1 moved").waitFor();
    await undo.waitFor();
    assert.deepEqual(await ruled(), ["r/journal/"]);
    await undo.click();
    await page.getByRole("link", { name: "logs" }).waitFor();
    await undo.waitFor();
    assert.deepEqual(await ruled(), ["r/logs/"]);
  });

  user.assertNoErrors();
});
