import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { ConsoleUser } from "./support/console-user.ts";
import { startSingleNode } from "./support/single-node.ts";

test("Console: many files and folders at once", async (t) => {
  const { browser, api, credentials, client } = await startSingleNode(t);
  const names = ["docs/a.txt", "docs/old/b.txt", "docs/old/c.txt", "keep.txt"];
  for (const name of names) await client.put(name, name, { replicas: 1 });
  const left = async () => (await client.page()).records.map(({ name }) => name);
  const visitor = await ConsoleUser.open(browser, api, {}, "/console#/files/docs/");
  await visitor.signInAsClient(credentials);
  const { page } = visitor;
  const dialog = page.getByRole("dialog");
  const removeOld = async () => {
    await page.getByLabel("Choose old/").check();
    await page.keyboard.press("Delete");
  };

  await t.test("are downloaded as one archive", async () => {
    await page.getByLabel("Choose all that is shown").check();
    await page.getByText("3 files chosen").waitFor();
    const [download] = await Promise.all([
      page.waitForEvent("download"),
      page.getByRole("button", { name: "Download" }).click(),
    ]);
    assert.equal(download.suggestedFilename(), "docs.zip");
    const bytes = (await readFile(await download.path())).toString("latin1");
    for (const name of ["a.txt", "old/b.txt", "old/c.txt"]) assert.ok(bytes.includes(name), name);
    await page.keyboard.press("Escape");
  });

  await t.test("are deleted for good only after the page has said so", async () => {
    await removeOld();
    await dialog.getByText("This cannot be undone.").waitFor();
    await page.keyboard.press("Escape");
    await page.getByLabel("Choose old/").uncheck();
  });

  await t.test("come back where a rule keeps them: at once, and from the list of what was deleted", async () => {
    await client.rules.set({ folder: "", keepVersionsDays: 3 });
    await removeOld();
    await dialog.getByText("They can be brought back for 3 days.").waitFor();
    await dialog.getByRole("button", { name: "Delete" }).click();
    await page.getByText("2 of 2 deleted").waitFor();
    await page.getByRole("button", { name: "Undo" }).click();
    await page.getByText("2 of 2 brought back").waitFor();
    assert.deepEqual(await left(), names);
    await client.remove("docs/a.txt");
    await page.getByRole("button", { name: "Deleted" }).click();
    await dialog.getByLabel("a.txt").check();
    await visitor.assertAccessible();
    await dialog.getByRole("button", { name: "Bring back" }).click();
    await page.getByText("1 of 1 brought back").waitFor();
    assert.deepEqual(await left(), names);
  });

  await t.test("move to another folder, and back", async () => {
    await page.getByLabel("Choose old/").check();
    await page.keyboard.press("m");
    await dialog.getByLabel("To the folder").fill("archive");
    await dialog.getByRole("button", { name: "Move" }).click();
    await page.getByText("2 of 2 moved").waitFor();
    assert.deepEqual(await left(), ["archive/old/b.txt", "archive/old/c.txt", "docs/a.txt", "keep.txt"]);
    await page.getByRole("button", { name: "Undo" }).click();
    await page.getByRole("link", { name: "old/" }).waitFor();
    await page.getByText("2 of 2 moved").waitFor();
    assert.deepEqual(await left(), names);
  });

  await t.test("come back after an edit, and those that do not are named", async () => {
    await client.edit("docs/old/b.txt", { description: "edited" });
    await removeOld();
    await dialog.getByRole("button", { name: "Delete" }).click();
    await page.getByText("2 of 2 deleted").waitFor();
    await client.versions.remove("docs/old/c.txt");
    await page.getByRole("button", { name: "Undo" }).click();
    await page.getByText("1 of 2 brought back").waitFor();
    await page.getByRole("list", { name: "Not brought back" }).getByText("docs/old/c.txt").waitFor();
    for (const complaint of visitor.errors.splice(0)) assert.match(complaint, /status of 404/);
  });

  await t.test("show their moves and deletions in the history", async () => {
    await page.goto(`${api}/console#/files/docs/old/`);
    await page.getByRole("link", { name: "b.txt" }).click();
    const history = page.locator(".history");
    await history.getByText("Moved to archive/old/b.txt").waitFor();
    assert.equal(await history.getByText("Deleted").count(), 2);
    await visitor.assertAccessible();
    await page.keyboard.press("Escape");
  });

  await t.test("are found by their names, in all folders below", async () => {
    await page.getByRole("link", { name: "All files" }).click();
    await page.getByLabel("Search names").fill("OLD");
    await page.getByRole("link", { name: "docs/old/" }).waitFor();
    await page.getByLabel("Search names").fill("b.t");
    await page.getByRole("link", { name: "docs/old/b.txt" }).waitFor();
    assert.equal(await page.locator("a.name").count(), 1);
  });

  visitor.assertNoErrors();
});
