/** Gets files back from the backup in Chromium, in buckets without a trash. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient, OperatorClient } from "../../client/index.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";
import { root, startServer } from "./support/root-server.ts";

test("Console: files come back from the backup", async (t) => {
  const [store, { api }] = await Promise.all([startServer(t, { DEPOSITO_BUCKETS: "lent" }), startServer(t)]);
  const login = { endpoints: [api], clientId: root.id, secret: root.secret };
  const [client, { remotes }] = [new DepositoClient(login), new OperatorClient(login)];
  const scans = Array.from({ length: 130 }, (_, at) => `scans/2026/Scan ${100 + at}.pdf`);
  const saved = ["docs/tax/a", "docs/tax/b", "gone/c", ...scans];
  await Array.fromAsync(client.putMany(saved.map((name) => ({ name, source: "old" }))));
  await client.bucketConfig.setVersioning("gone", "enabled");
  const credentials = { accessKeyId: root.id, secretAccessKey: root.secret };
  await remotes.add({ name: "far", address: `http://127.0.0.1:${store.s3Port}/lent`, credentials, backup: true });
  await remotes.completeBackup("far");
  for (const name of saved) await client.remove(name);
  await client.versions.purge({ prefix: "gone/" });
  await client.deleteBucket("gone");
  await client.createBucket("docs");
  const user = await ConsoleUser.open(await openBrowser(t), api);
  const { page } = user;
  const dialog = page.getByRole("dialog");
  const button = (name: string) => page.getByRole("button", { name, exact: true });
  const contents = (prefix: string) =>
    Array.fromAsync(client.list({ prefix }), async ({ name }) => `${name}=${await (await client.get(name)).text()}`);
  const named = async (name: string) => (await dialog.getByRole("list", { name }).innerText()).split("\n");
  const choose = async (name: string) => {
    await page.getByRole("checkbox", { name: `Select ${name}`, exact: true }).check();
    await button("Restore 1 selected").click();
  };
  const restore = async () => {
    await button("Restore").click();
    await dialog.waitFor({ state: "detached" });
  };
  const look = async (name: string) => {
    await user.screenshot(`from-backup-${name}`);
    await user.assertAccessible();
    await user.assertFitsWidth();
  };
  await user.signInAsClient(login);

  await t.test("the empty trash leads to a deleted bucket, whose restore can be stopped and repeated", async () => {
    await user.goTo("Trash");
    await page.getByText("Is a file missing?").waitFor();
    await look("trash");
    await page.getByRole("link", { name: "Look in the backup" }).click();
    await choose("gone/");
    await page.route("**/points/reverts", () => undefined); // never answers
    await button("Restore").click();
    await dialog.getByText("0 of 1 file done").waitFor();
    await look("progress");
    await button("Stop").click();
    await dialog.getByText("Stopped.").waitFor();
    await page.unrouteAll();
    await restore();
    assert.deepEqual(await contents(""), ["gone/c=old"]);
    assert.equal((await client.bucketConfig.versioning("gone")).status, "enabled", "the bucket's settings return");
  });

  await t.test("time travel brings back a deleted folder", async () => {
    await page.goto(`${api}/console#/files/docs/`);
    await user.choose("Folder", "Time travel");
    await page.getByRole("link", { name: "Look in the backup" }).waitFor();
    await look("history");
    await page.getByLabel("Source").selectOption({ index: 1 });
    await choose("tax/");
    await restore();
    assert.deepEqual(await contents("docs/"), ["docs/tax/a=old", "docs/tax/b=old"]);
  });

  await t.test("only newer content that was named and confirmed is destroyed", async () => {
    for (const name of ["docs/tax/a", "docs/tax/later"]) await client.put(name, "new");
    await page.getByRole("link", { name: "tax/" }).click();
    await page.getByRole("rowheader", { name: "later" }).waitFor();
    await button("Restore all").click();
    assert.deepEqual(await named("2 files will be destroyed"), ["docs/tax/a", "docs/tax/later"]);
    await dialog.getByLabel("Destroy the newer content").check();
    await look("confirm");
    await dialog.getByLabel("Keep files that were added later").check();
    assert.deepEqual(await named("1 file will be destroyed"), ["docs/tax/a"]);
    assert.ok(await button("Restore").isDisabled());
    await dialog.getByLabel("Destroy the newer content").check();
    await client.put("docs/tax/b", "unseen");
    await restore();
    await page.getByRole("list", { name: "a change since the preview" }).getByText("docs/tax/b").waitFor();
    await look("report");
    assert.deepEqual(await contents("docs/"), ["docs/tax/a=old", "docs/tax/b=unseen", "docs/tax/later=new"]);
  });

  await t.test("a file enters a public folder only after a confirmation", async () => {
    await client.publish("site/");
    await page.setViewportSize({ width: 375, height: 740 });
    await choose("a");
    await dialog.getByLabel("Into another folder").fill("site");
    assert.deepEqual(await named("Everyone will be able to read"), ["site/a"]);
    assert.ok(await button("Restore").isDisabled());
    await look("public");
    await dialog.getByLabel("Make the files public").check();
    await restore();
    assert.deepEqual(await contents("site/"), ["site/a=old"]);
  });

  await t.test("one search finds deleted files in the trash and in the backup, a hundred at a time", async () => {
    await client.rules.set({ folder: "scans/", keepVersionsDays: 7 });
    await client.put("scans/2026/Scan 100.pdf", "new");
    await client.remove("scans/2026/Scan 100.pdf");
    await page.setViewportSize({ width: 1280, height: 800 });
    await page.goto(`${api}/console#/trash/`);
    const search = page.getByLabel("Search deleted files");
    const inBackup = page.getByRole("table", { name: "Only in the backup" }).getByRole("rowheader");
    await search.fill("scan pdf");
    await page.getByRole("table", { name: "Trash" }).getByText("Scan 100.pdf").waitFor();
    await button("Search further").waitFor();
    assert.equal(await inBackup.count(), 99);
    await button("Search further").click();
    await inBackup.getByText("Scan 229.pdf").waitFor();
    assert.equal(await inBackup.count(), 129);

    await search.fill("scan 10");
    await button("Restore scans/2026/Scan 101.pdf").waitFor();
    await look("search");
    await page.emulateMedia({ colorScheme: "dark", reducedMotion: "reduce" });
    await look("search-dark");
    await page.setViewportSize({ width: 375, height: 740 });
    await look("search-phone");
    await button("Restore scans/2026/Scan 101.pdf").click();
    await dialog.getByRole("button", { name: "Restore", exact: true }).click();
    await page.getByText("1 file restored").waitFor();
    await inBackup.getByText("Scan 101.pdf").waitFor({ state: "detached" });
    assert.deepEqual(await contents("scans/"), ["scans/2026/Scan 101.pdf=old"]);
  });

  await t.test("a file that may be damaged is marked in the search and in the restore's preview", async () => {
    const name = "scans/2026/Scan 229.pdf";
    await page.route(/\/v1\/points\/(files|reverts)/, async (route) => {
      const response = await route.fetch();
      const json = await response.json();
      for (const { states } of json.files ?? []) states.unshift({ ...states[0], mayBeDamaged: true });
      await route.fulfill({ response, json: json.files ? json : { ...json, doubtfulNames: json.revertedNames } });
    });
    await page.getByLabel("Search deleted files").fill("scan 229");
    await page.getByText("May be damaged in this backup.").waitFor();
    await page.getByRole("link", { name: "has it with no known damage" }).waitFor();
    await look("doubtful-search");
    await button(`Restore ${name}`).click();
    assert.deepEqual(await named("1 file may be damaged"), [name]);
    await look("doubtful");
  });
  user.assertNoErrors();
});
