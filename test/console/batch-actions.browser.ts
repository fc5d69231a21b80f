/** Browser tests of the console's actions on many files: download, delete, undo, move and search. */

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { ConsoleUser } from "./support/console-user.ts";
import { startSingleNode } from "./support/single-node.ts";

test("Console: batch actions on files and folders", async (t) => {
  const { browser, api, credentials, client } = await startSingleNode(t);
  const names = ["docs/a.txt", "docs/old/b.txt", "docs/old/c.txt", "keep.txt"];
  for (const name of names) await client.put(name, name, { replicas: 1 });
  const left = async () => (await client.page()).records.map(({ name }) => name);
  const visitor = await ConsoleUser.open(browser, api, {}, "/console#/files/docs/");
  await visitor.signInAsClient(credentials);
  const { page } = visitor;
  const dialog = page.getByRole("dialog");
  const removeOld = async () => {
    await page.getByLabel("Select old/").check();
    await page.keyboard.press("Delete");
  };

  await t.test("a selection downloads as one archive", async () => {
    await page.getByLabel("Select all").check();
    await page.getByText("3 files selected").waitFor();
    const [download] = await Promise.all([
      page.waitForEvent("download"),
      page.getByRole("button", { name: "Download" }).click(),
    ]);
    assert.equal(download.suggestedFilename(), "docs.zip");
    const bytes = (await readFile(await download.path())).toString("latin1");
    for (const name of ["a.txt", "old/b.txt", "old/c.txt"]) assert.ok(bytes.includes(name), name);
    await page.keyboard.press("Escape");
  });

  await t.test("the dialog warns before a permanent deletion", async () => {
    await removeOld();
    await dialog.getByText("This cannot be undone.").waitFor();
    await page.keyboard.press("Escape");
    await page.getByLabel("Select old/").uncheck();
  });

  await t.test("files that a rule retains can be restored, with Undo or from the deleted files", async () => {
    await client.rules.set({ folder: "", keepVersionsDays: 3 });
    await removeOld();
    await dialog.getByText("You can restore deleted files for 3 days.").waitFor();
    await dialog.getByRole("button", { name: "Delete" }).click();
    await page.getByText("2 of 2 deleted").waitFor();
    await page.getByRole("button", { name: "Undo" }).click();
    await page.getByText("2 of 2 restored").waitFor();
    assert.deepEqual(await left(), names);
    await client.remove("docs/a.txt");
    await visitor.choose("Folder", "Deleted files");
    await page.getByRole("table", { name: "Trash" }).getByLabel("Select a.txt").check();
    await page.getByRole("button", { name: "Restore", exact: true }).click();
    await page.getByText("1 of 1 restored").waitFor();
    await page.goBack();
    assert.deepEqual(await left(), names);
  });

  await t.test("a move to another folder can be undone", async () => {
    await page.getByLabel("Select old/").check();
    await page.keyboard.press("m");
    await dialog.getByRole("button", { name: "All files" }).click();
    await dialog.getByRole("button", { name: "New bucket" }).click();
    await dialog.getByLabel("Bucket name").fill("archive");
    await page.keyboard.press("Enter");
    await dialog.getByRole("group", { name: "Folders in archive" }).waitFor();
    await dialog.getByRole("button", { name: "Move here" }).click();
    await page.getByText("2 of 2 moved").waitFor();
    assert.deepEqual(await left(), ["archive/old/b.txt", "archive/old/c.txt", "docs/a.txt", "keep.txt"]);
    await page.getByRole("button", { name: "Undo" }).click();
    await page.getByRole("link", { name: "old/" }).waitFor();
    await page.getByText("2 of 2 moved").waitFor();
    assert.deepEqual(await left(), names);
  });

  await t.test("Undo restores an edited file, and lists the files that it cannot restore", async () => {
    await client.edit("docs/old/b.txt", { description: "edited" });
    await removeOld();
    await dialog.getByRole("button", { name: "Delete" }).click();
    await page.getByText("2 of 2 deleted").waitFor();
    await client.versions.remove("docs/old/c.txt");
    await page.getByRole("button", { name: "Undo" }).click();
    await page.getByText("1 of 2 restored").waitFor();
    await page.getByRole("list", { name: "Not restored" }).getByText("docs/old/c.txt").waitFor();
    for (const error of visitor.errors.splice(0)) assert.match(error, /status of 404/);
  });

  await t.test("Undo does not replace a newer file", async () => {
    await client.put("docs/again.txt", "old");
    await page.goto(`${api}/console#/files/docs/`);
    await page.getByRole("link", { name: "again.txt" }).press("Delete");
    await dialog.getByRole("button", { name: "Delete" }).click();
    await page.getByText("1 of 1 deleted").waitFor();
    await client.put("docs/again.txt", "newer");
    await page.getByRole("button", { name: "Undo" }).click();
    await page.getByRole("list", { name: "Not restored" }).getByText("docs/again.txt").waitFor();
    assert.equal(await (await client.get("docs/again.txt")).text(), "newer");
    for (const error of visitor.errors.splice(0)) assert.match(error, /status of 412/);
    await client.remove("docs/again.txt");
  });

  await t.test("the version history shows moves and deletions", async () => {
    await page.goto(`${api}/console#/files/docs/old/`);
    await page.getByRole("link", { name: "b.txt" }).click();
    const history = page.locator(".history");
    await history.getByText("Moved to archive/old/b.txt").waitFor();
    assert.equal(await history.getByText("Deleted").count(), 2);
    await visitor.assertAccessible();
    await page.keyboard.press("Escape");
  });

  await t.test("search finds names in all subfolders", async () => {
    await page.getByRole("link", { name: "All files" }).click();
    await page.getByLabel("Search by name").fill("OLD");
    await page.getByRole("link", { name: "docs/old/" }).waitFor();
    await page.getByLabel("Search by name").fill("b.t");
    await page.getByRole("link", { name: "docs/old/b.txt" }).waitFor();
    assert.equal(await page.locator("a.name").count(), 1);
  });

  visitor.assertNoErrors();
});
