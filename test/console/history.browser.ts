/** Tests the trash, earlier versions and time travel in Chromium. */

import assert from "node:assert/strict";
import { text as readText } from "node:stream/consumers";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { signRequest } from "../api/s3/support/sign-request.ts";
import { until } from "../support/until.ts";
import { ConsoleUser } from "./support/console-user.ts";
import { startSingleNode } from "./support/single-node.ts";

/** Returns a time after all finished changes and before all later ones. The node shares this machine's clock. */
async function instant(): Promise<string> {
  const timeMs = Date.now();
  await until("that time has passed", () => Date.now() > timeMs);
  return new Date(timeMs).toISOString();
}

async function downloaded(page: Page): Promise<string> {
  const download = page.waitForEvent("download");
  await page.getByRole("dialog").getByRole("button", { name: "Download" }).click();
  return await readText(await (await download).createReadStream());
}

test("Console: trash, earlier versions and time travel", async (t) => {
  const { browser, api, s3Port, credentials, client } = await startSingleNode(t, { withS3: true });
  const user = await ConsoleUser.open(browser, api, { timezoneId: "America/Sao_Paulo" });
  const { page } = user;
  const dialog = page.getByRole("dialog");
  const button = (name: string) => page.getByRole("button", { name, exact: true });
  const row = (name: string) =>
    page.getByRole("row").filter({ has: page.getByRole("rowheader", { name, exact: true }) });
  const open = (path: string) => page.goto(`${api}/console#/${path}`);
  const put = (name: string, text = name) => client.put(name, text, { contentType: "text/plain" });
  const contents = async (prefix: string) => {
    const names = await Array.fromAsync(client.list({ prefix }), ({ name }) => name);
    return await Promise.all(names.map(async (name) => `${name}=${await (await client.get(name)).text()}`));
  };
  const purge = async () => {
    await page.keyboard.press("Delete");
    await dialog.getByRole("button", { name: "Delete permanently" }).click();
  };
  await user.signInAsClient(credentials);

  await t.test("without a rule, both pages say so and lead to the setting", async () => {
    await put("plain/a.txt");
    await open("files/plain/");
    await user.choose("Folder", "Time travel");
    const { updatedAt } = await client.stat("plain/a.txt");
    await page.waitForURL(`**/past/${new Date(Date.parse(updatedAt) - 1).toISOString()}/plain/`);
    await page.getByText("The history does not reach back that far").waitFor();
    await row("a.txt").getByText("Earlier state unknown").waitFor();
    assert.ok(await button("Restore all").isDisabled());
    await user.goTo("Trash");
    await page.getByText("No rule keeps this folder's deleted").waitFor();
    await user.assertAccessible();
    await button("Keep deleted files").click();
    await dialog.getByLabel("Period").fill("36");
    await dialog.getByLabel("Unit").selectOption("hour");
    await dialog.getByRole("button", { name: "Apply" }).click();
    await dialog.getByText("36 hours", { exact: true }).waitFor();
    await page.keyboard.press("Escape");
    await page.getByText("Deleted and replaced files are kept for 36 hours.").waitFor();
  });

  await t.test("part of a deleted folder is found, previewed, downloaded and restored by keyboard", async () => {
    const names = ["t/old/Invoice 1 2026.txt", "t/old/<b>.txt", "t/old/deep/c.txt"];
    await put("t/old/deep/", ""); // a folder's marker, which does not count as a file
    for (const name of names) await put(name);
    for (const name of [...names, "t/old/deep/"]) await client.remove(name);
    await open("trash/t/");
    await row("old/").getByText("3 files").waitFor();
    await row("old/").getByText("the client's secret").waitFor();
    const [deleted] = await Array.fromAsync(client.versions.list({ prefix: names[0] }));
    assert.equal(await row("old/").locator("time").last().getAttribute("datetime"), deleted?.keptUntil);
    await page.keyboard.press("/");
    await page.keyboard.type("2026 invoice");
    await page.getByRole("link", { name: "old/Invoice 1 2026.txt" }).press("Enter");
    await dialog.locator("pre").getByText("t/old/Invoice 1 2026.txt").waitFor();
    await user.assertAccessible();
    assert.equal(await downloaded(page), names[0]);
    await page.keyboard.press("Escape");
    await dialog.waitFor({ state: "hidden" });
    await page.getByLabel("Search deleted files").clear();
    await page.getByRole("link", { name: "old/", exact: true }).press("Enter");
    // The rows are deep/, <b>.txt and the invoice: the last deletion comes first.
    await page.getByLabel("Select deep/").waitFor();
    await page.getByRole("main").focus();
    for (const key of ["ArrowDown", "ArrowDown", "Space"]) await page.keyboard.press(key);
    await user.assertAccessible();
    await button("Restore").press("Enter");
    await page.getByText("1 of 1 restored").waitFor();
    await row("<b>.txt").waitFor({ state: "hidden" });
    assert.deepEqual(await contents("t/"), ["t/old/<b>.txt=t/old/<b>.txt"]);
  });

  await t.test("a name that was taken again keeps its file and its history", async () => {
    const name = "t/old/Invoice 1 2026.txt";
    await page.getByLabel("Select all").check();
    await put(name, "new");
    await purge();
    await page.getByText("1 of 2 permanently deleted").waitFor();
    await page.getByText("a newer file has taken this name").waitFor();
    await page.getByText("No deleted files here.").waitFor();
    const kept = await Array.fromAsync(client.versions.list({ prefix: "t/" }), (each) => each.name);
    assert.deepEqual(kept, [name]);
  });

  await t.test("a version that is written and deleted while the deletion is on its way stays", async () => {
    const name = "race/a.txt";
    await put(name, "seen");
    await client.remove(name);
    await open("trash/race/");
    await row("a.txt").waitFor();
    await page.route(/\/v1\/versions\/race/, async (route) => {
      if (route.request().method() === "DELETE") {
        await put(name, "not seen");
        await client.remove(name);
      }
      await route.continue();
    });
    await page.getByLabel("Select all").check();
    const deleted = page.waitForResponse((response) => response.request().method() === "DELETE");
    await purge();
    assert.equal((await deleted).status(), 204);
    const sizes = await Array.fromAsync(client.versions.history(name), ({ size }) => size);
    assert.deepEqual(sizes, ["not seen".length]);
    await page.unrouteAll();
  });

  await t.test("an earlier version is previewed and downloaded before it is restored", async () => {
    const name = "t/old/Invoice 1 2026.txt";
    await open(`files/${name}`);
    await page.getByRole("button", { name: "View the version of" }).click();
    await dialog.locator("pre").getByText(name).waitFor();
    assert.equal(await downloaded(page), name);
    await dialog.getByRole("button", { name: "Restore" }).click();
    await page.locator(".details pre").getByText(name).waitFor();
  });

  await t.test("a renamed file's old name says where it went, and has none of its earlier versions", async () => {
    for (const text of ["first", "second"]) await put("draft.txt", text);
    await client.edit("draft.txt", { name: "final.txt" });
    await open("files/draft.txt");
    await page.getByText("Moved to final.txt").waitFor();
    assert.equal(await page.locator(".history li").count(), 1);
    for (const error of user.errors.splice(0)) assert.match(error, /status of 404/);
  });

  await t.test("a file's details name who made each version, and a key's label stays text", async () => {
    const { keyId, secret } = await client.addKey({ can: "write", folder: "t/", label: "<b>scanner</b>" });
    const headers = { authorization: `Basic ${btoa(`${keyId}:${secret}`)}` };
    await fetch(`${api}/v1/files/t/scan.txt`, { method: "PUT", headers, body: "first" });
    await put("t/scan.txt", "second");
    await open("files/t/scan.txt");
    await page
      .locator(".history")
      .getByText(`key ${keyId.slice(0, 8)} "<b>scanner</b>"`)
      .waitFor();
    await page.locator(".facts").getByText("the client's secret").waitFor();
    await user.assertAccessible();
  });

  await t.test("time travel shows what differs, and restores some of it, then all", async () => {
    for (const name of ["changed", "gone/1", "gone/2", "moved", "same"]) await put(`p/${name}`, "old");
    const [before, at] = [await contents("p/"), await instant()];
    await client.edit("p/moved", { name: "p/renamed" });
    for (const name of ["added", "changed", "moved"]) await put(`p/${name}`, "new");
    for (const name of ["gone/1", "gone/2"]) await client.remove(`p/${name}`);
    await open(`past/${at}/p/`);
    await page.getByText("Since then: 1 changed, 2 deleted, 1 moved, 1 added").waitFor();
    await row("moved").getByText("Moved to renamed; another file has this name").waitFor();
    await row("renamed").getByText("Moved here from moved").waitFor();
    await user.assertAccessible();
    await page.getByRole("link", { name: "moved", exact: true }).press("Enter");
    await dialog.locator("pre").getByText("old").waitFor();
    await page.keyboard.press("Escape");
    await dialog.waitFor({ state: "hidden" });
    await page.getByLabel("Only changes").press("Space");
    await row("same").waitFor({ state: "hidden" });
    await page.getByLabel("Select gone/2").press("Space");
    await button("Restore 1 selected").press("Enter");
    await dialog.getByText("1 file will be restored").waitFor();
    await user.assertAccessible();
    await dialog.getByRole("button", { name: "Restore" }).press("Enter");
    await page.getByText("Since then: 1 changed, 1 deleted, 1 moved, 1 added").waitFor();
    assert.deepEqual(await contents("p/gone/"), ["p/gone/2=old"]);
    await button("Restore all").click();
    await dialog.getByText("3 files will be restored").waitFor();
    await dialog.getByRole("button", { name: "Restore" }).click();
    await page.getByText("Nothing has changed since then.").waitFor();
    assert.deepEqual(await contents("p/"), before);
    await page.getByRole("link", { name: "To undo this" }).click();
    await row("added").getByText("Deleted").waitFor();
  });

  await t.test("the time is chosen in the browser's time zone", async () => {
    await page.getByLabel("As it was on").fill("2020-01-02T03:04:05");
    await page.getByLabel("As it was on").press("Enter");
    await page.waitForURL(/#\/past\/2020-01-02T06:04:05.000Z\/p\/$/);
    await page.getByText("The history does not reach back that far").waitFor();
  });

  await t.test("a locked S3 version stays in the trash with the reason, and time travel restores it", async () => {
    const putS3 = async (url: string, body: string, headers = {}) => {
      const request = { method: "PUT", url, body, headers, port: s3Port ?? 0, nowMs: Date.now(), ...credentials };
      const response = await fetch(`http://127.0.0.1:${s3Port}${url}`, { ...request, headers: signRequest(request) });
      assert.equal(response.status, 200, await response.text());
    };
    await putS3("/vault", "", { "x-amz-bucket-object-lock-enabled": "true" });
    await putS3("/vault/held", "1", { "x-amz-object-lock-legal-hold": "ON" });
    await putS3("/vault/free", "2");
    const at = await instant();
    for (const name of ["vault/held", "vault/free"]) await client.remove(name);
    await open("trash/vault/");
    await row("held").getByText("Never, locked").waitFor();
    await page.getByLabel("Select all").check();
    await purge();
    await page.getByText("1 of 2 permanently deleted").waitFor();
    await page.getByText("a version is under a legal hold").waitFor();
    await open(`past/${at}/vault/`);
    await button("Restore all").click();
    await dialog.getByRole("button", { name: "Restore" }).click();
    await page.getByText("1 file restored").waitFor();
    assert.deepEqual(await contents("vault/"), ["vault/held=1"]);
  });

  await t.test("a locked file shows its lock, and a rename of its folder names it and moves the others", async () => {
    await put("vault/later");
    await client.rules.set({ folder: "vault/", lock: { retention: { mode: "governance", days: 1 } } });
    await put("vault/kept");
    await open("files/vault/kept");
    await page.getByRole("complementary").getByText("Locked until").waitFor();
    await page.getByRole("row", { name: "kept" }).getByRole("img", { name: "Locked until" }).waitFor();
    await user.assertAccessible();
    await open("files/");
    await page.getByLabel("Select vault/").check();
    await page.keyboard.press("F2");
    await dialog.getByLabel("New name").fill("safe");
    await page.keyboard.press("Enter");
    await page.getByRole("list", { name: "Not changed, because they are locked" }).getByText("vault/kept").waitFor();
    assert.ok((await contents("safe/")).includes("safe/later=vault/later"));
  });

  await t.test("a read-only key is offered no changes to files, and no trash", async () => {
    const { keyId, secret } = await client.addKey({ can: "read", folder: "p/" });
    const reader = await ConsoleUser.open(browser, api);
    await reader.signInAsClient({ clientId: keyId, secret });
    await reader.page.getByRole("link", { name: "gone/" }).press("Shift+F10");
    await reader.page.getByRole("menu").waitFor();
    assert.deepEqual(await reader.page.getByRole("menuitem").allTextContents(), ["Open", "Download", "Settings"]);
    assert.equal(await reader.page.getByRole("button", { name: /Upload|New folder/ }).count(), 0);
    await reader.assertAccessible();
    assert.equal(await reader.page.getByRole("link", { name: "Trash" }).count(), 0);
  });

  for (const error of user.errors.splice(0)) assert.match(error, /status of 403/);
  await t.test("a renamed file shows its earlier versions, which can be read and restored", async () => {
    await client.rules.set({ folder: "renamed/", keepVersionsDays: 1 });
    for (const text of ["first", "second"]) await put("renamed/old.txt", text);
    await client.move("renamed/old.txt", "renamed/new.txt");
    await open("files/renamed/");
    await page.getByRole("link", { name: "new.txt" }).click();
    await page.getByText("Moved from renamed/old.txt").waitFor();
    await page.locator(".history li").last().getByRole("button").first().click();
    assert.equal(await downloaded(page), "first");
    const restored = page.waitForResponse((response) => response.request().method() === "POST");
    await dialog.getByRole("button", { name: "Restore" }).click();
    await restored;
    assert.deepEqual(await contents("renamed/"), ["renamed/new.txt=first"]);
  });

  await t.test("restoring a version from a private name into a public folder asks first", async () => {
    await client.publish("news/");
    for (const text of ["secret", "redacted"]) await put("renamed/draft.txt", text);
    await client.move("renamed/draft.txt", "news/today.txt");
    await open("files/news/");
    await page.getByRole("link", { name: "today.txt" }).click();
    await page.getByText("Moved from renamed/draft.txt").waitFor();
    await page.locator(".history li").last().getByRole("button", { name: "Restore" }).click();
    await dialog.getByText("anyone will be able to read it").waitFor();
    assert.deepEqual(await contents("news/"), ["news/today.txt=redacted"]);
  });

  await t.test("restoring deleted files into a public folder asks once", async () => {
    await page.keyboard.press("Escape");
    await client.rules.set({ folder: "news/", keepVersionsDays: 7 });
    for (let count = 0; count < 6; count++) {
      await put(`news/old/${count}`);
      await client.remove(`news/old/${count}`);
    }
    await open("trash/news/old/");
    await page.getByLabel("Select all").check();
    await button("Restore").click();
    await dialog.getByText("others will see them").waitFor();
    assert.deepEqual(await contents("news/old/"), []);
    await button("Go ahead").click();
    await page.getByText("No deleted files here.").waitFor();
    assert.equal((await contents("news/old/")).length, 6);
    for (const error of user.errors.splice(0)) assert.match(error, /status of 409/);
  });

  user.assertNoErrors();
});
