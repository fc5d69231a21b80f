/** Tests copying, the search, and the replaced files of the trash in Chromium. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { ConsoleUser } from "./support/console-user.ts";
import { startSingleNode } from "./support/single-node.ts";

test("Console: copies, search and replaced files", async (t) => {
  const { browser, api, credentials, client } = await startSingleNode(t);
  const user = await ConsoleUser.open(browser, api);
  const { page } = user;
  const dialog = page.getByRole("dialog");
  const button = (name: string) => page.getByRole("button", { name, exact: true });
  const select = (name: string) => page.getByLabel(`Select ${name}`, { exact: true });
  const open = (path: string) => page.goto(`${api}/console#/${path}`);
  const put = (name: string, text: string) => client.put(name, text, { contentType: "text/plain" });
  const contents = async (prefix: string) => {
    const names = await Array.fromAsync(client.list({ prefix }), ({ name }) => name);
    return await Promise.all(names.map(async (name) => `${name}=${await (await client.get(name)).text()}`));
  };
  await user.signInAsClient(credentials);

  await t.test("the server copies files and folders, and a file in the way stays", async () => {
    for (const name of ["a.txt", "b.txt", "sub/c.txt"]) await put(`work/${name}`, "new");
    await put("work/to/b.txt", "old");
    const transfers: string[] = [];
    page.on("request", (request) => request.url().includes("/v1/files/") && transfers.push(request.url()));
    await open("files/work/");
    for (const name of ["a.txt", "b.txt", "sub/"]) await select(name).check();
    await page.getByText("3 files selected").waitFor();
    await button("Copy").click();
    await dialog.getByRole("button", { name: "to", exact: true }).click();
    await dialog.getByText("gets a number").waitFor({ state: "hidden" });
    await button("Copy here").click();
    await page.getByText("2 of 3 copied").waitFor();
    await page.getByRole("list", { name: "Not copied" }).getByText("work/b.txt").waitFor();
    await user.screenshot("copied");
    assert.deepEqual(await contents("work/to/"), ["work/to/a.txt=new", "work/to/b.txt=old", "work/to/sub/c.txt=new"]);
    assert.deepEqual(transfers, []);
    await button("Dismiss").click();
    await button("Clear").click();
  });

  await t.test("a copy beside its original gets a free number", async () => {
    await put("work/a (2).txt", "other");
    await select("a.txt").check();
    await button("Copy").click();
    await dialog.getByText("gets a number: a (3).txt").waitFor();
    await user.assertAccessible();
    await user.screenshot("copy");
    await button("Copy here").click();
    await page.getByText("1 of 1 copied").waitFor();
    assert.deepEqual(await contents("work/a"), ["work/a (2).txt=other", "work/a (3).txt=new", "work/a.txt=new"]);
    await button("Dismiss").click();
  });

  await t.test("a copy of a bucket is a bucket with a trash, and a shared destination needs consent", async () => {
    await open("files/");
    await select("work/").check();
    await button("Copy").click();
    await dialog.getByText("gets a number: work-2").waitFor();
    await button("Copy here").click();
    await page.getByText("8 of 8 copied").waitFor();
    await button("Dismiss").click();
    await put("work-2/a.txt", "newer");
    assert.equal((await Array.fromAsync(client.versions.history("work-2/a.txt"))).length, 2);
    await client.folderLinks.create({ kind: "view", folder: "work/to/" });
    await put("work/secret/d.txt", "secret");
    await open("files/work/");
    for (const name of ["secret/", "a (2).txt"]) await select(name).check();
    await button("Copy").click();
    await dialog.getByRole("button", { name: "to", exact: true }).click();
    await button("Copy here").click();
    const question = dialog.filter({ hasText: "The guests of a shared link will see work/to/secret/" });
    await question.getByText("will see work/to/a (2).txt").waitFor();
    await question.getByText("Cancel").click();
    await dialog.waitFor({ state: "hidden" });
    assert.deepEqual(await contents("work/to/secret/"), []);
  });

  await t.test("a matching folder does not hide its matching files, and each file is acted on once", async () => {
    for (const name of ["invoice-1.pdf", "notes.txt"]) await put(`office/invoices/${name}`, name);
    await open("files/office/");
    await page.getByLabel("Search by name").fill("invoice");
    await select("invoices/invoice-1.pdf").waitFor();
    await select("invoices/").waitFor();
    assert.equal(await select("invoices/notes.txt").count(), 0);
    await page.getByLabel("Select all").check();
    await page.getByText("2 files selected").waitFor();
    await user.screenshot("search");
  });

  await t.test("the trash lists replaced files and reused names, and restoring them changes no file", async () => {
    await client.rules.set({ folder: "kept/", keepVersionsDays: 7 });
    for (const text of ["first", "second", "third"]) await put("kept/report.txt", text);
    for (const name of ["kept/sub/reused.txt", "kept/gone.txt"]) {
      await put(name, "deleted");
      await client.remove(name);
    }
    await put("kept/sub/reused.txt", "present");
    await open("trash/kept/");
    const replaced = page.getByRole("region", { name: "Replaced files" });
    await replaced.getByRole("row", { name: "sub/reused.txt" }).getByText("Deleted").waitFor();
    assert.deepEqual(await replaced.getByRole("rowheader").allTextContents(), [
      "sub/reused.txt",
      "report.txt",
      "report.txt",
    ]);
    await replaced.getByRole("link", { name: "report.txt" }).last().click();
    await dialog.locator("pre").getByText("first").waitFor();
    await page.keyboard.press("Escape");
    await replaced.getByLabel("Select every replaced file").check();
    await user.assertAccessible();
    await button("Restore a copy").click();
    await page.getByText("3 of 3 restored").waitFor();
    await user.screenshot("replaced");
    const files = (await contents("kept/")).map((each) => each.replace(/ \(\d{4}-.*\)/, " (date)"));
    assert.deepEqual(files.sort(), [
      "kept/report (date).txt=first",
      "kept/report (date).txt=second",
      "kept/report.txt=third",
      "kept/sub/reused (date).txt=deleted",
      "kept/sub/reused.txt=present",
    ]);
  });

  await t.test("deleting a replaced file for good leaves the present file and its other versions", async () => {
    await select("report.txt").last().check();
    await button("Delete these versions").click();
    await dialog.getByRole("button", { name: "Delete permanently" }).click();
    await page.getByText("1 of 1 permanently deleted").waitFor();
    const sizes = await Array.fromAsync(client.versions.history("kept/report.txt"), ({ size }) => size);
    assert.deepEqual(sizes, ["third".length, "second".length]);
    await page.setViewportSize({ width: 360, height: 740 });
    await user.assertFitsWidth();
    await user.screenshot("replaced-phone");
  });
});
