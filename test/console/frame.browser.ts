/** The frame of the console: the landing page, the toolbar's menus, and the layout on a phone. */

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { startCluster } from "../support/cluster.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";

test("Console: the frame leads to the files, by mouse, by keyboard and on a phone", async (t) => {
  const browser = await openBrowser(t);
  const cluster = await startCluster(t, { nodes: 1 });
  const client = await cluster.registerClient();
  const longName = "A folder whose name is much wider than the screen of a phone";
  await client.deposit("n1", `trips/${longName}/plan.txt`, "by train");
  const user = await ConsoleUser.open(browser, cluster.node("n1").api);
  const { page } = user;
  const focused = () => page.evaluate(() => document.activeElement?.textContent);

  await t.test("an operator lands on the cluster, and the client who signs in next in its files", async () => {
    await user.signInAsOperator(cluster.secrets.DEPOSITO_ADMIN_TOKEN);
    assert.equal(new URL(page.url()).hash, "#/cluster");
    await page.getByRole("button", { name: "Operator", exact: true }).click();
    await page.getByRole("button", { name: "Sign out" }).click();
    await user.signInAsClient(client.credentials);
    await page.getByRole("link", { name: "trips/" }).waitFor();
    assert.equal(new URL(page.url()).hash, "#/files/");
  });

  await t.test("a menu works by keyboard, keeps the page's shortcuts out, and returns the focus", async () => {
    await page.getByRole("button", { name: "Upload", exact: true }).focus();
    await page.keyboard.press("ArrowDown");
    await page.getByRole("menu", { name: "Upload" }).waitFor();
    await user.assertAccessible();
    await page.keyboard.press("ArrowDown");
    assert.equal(await focused(), "Upload folder");
    await page.keyboard.press("1");
    assert.equal(await focused(), "1 replica");
    await page.keyboard.press("Enter");
    await page.getByRole("menu").waitFor({ state: "detached" });
    assert.equal(await focused(), "Upload (1 replica)");
    await page.keyboard.press("Space");
    await page.getByRole("menuitemradio", { name: "1 replica", checked: true }).waitFor();
    await page.keyboard.press("Escape");
    await page.getByRole("menu").waitFor({ state: "detached" });
    assert.equal(await focused(), "Upload (1 replica)");
  });

  await t.test("a menu closes on a click outside it, and on a second click of its button", async () => {
    const button = page.getByRole("button", { name: "Folder", exact: true });
    for (const next of [button, page.getByLabel("Search by name")]) {
      await button.click();
      await page.getByRole("menu").waitFor();
      await next.click();
      await page.getByRole("menu").waitFor({ state: "detached" });
    }
  });

  await t.test("Escape leaves the search field, and u opens the file picker", async () => {
    // Playwright starts to intercept file pickers in the background, so it must listen well before the key is pressed.
    const chooser = page.waitForEvent("filechooser");
    await page.keyboard.press("Escape");
    await page.locator("main:focus").waitFor();
    await page.keyboard.press("u");
    await (await chooser).setFiles({ name: "picked.txt", mimeType: "text/plain", buffer: Buffer.from("picked") });
    await page.getByRole("link", { name: "picked.txt" }).waitFor();
  });

  await t.test("the Folder menu downloads the top folder as an archive", async () => {
    const [download] = await Promise.all([page.waitForEvent("download"), user.choose("Folder", "Download as zip")]);
    assert.equal(download.suggestedFilename(), "files.zip");
    const archive = await readFile(await download.path(), "latin1");
    assert.ok(archive.includes("picked.txt") && archive.includes("plan.txt"));
  });

  await t.test("on a phone the header and the toolbar take one row each", async () => {
    await page.setViewportSize({ width: 360, height: 640 });
    await page.getByRole("link", { name: "trips/" }).click();
    await page.getByRole("link", { name: longName }).click();
    await page.getByRole("link", { name: "plan.txt" }).waitFor();
    const toolbar = await page.locator(".toolbar").boundingBox();
    assert.ok(toolbar !== null && toolbar.y + toolbar.height <= 104, JSON.stringify(toolbar));
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 360);
    await user.assertAccessible();
    await user.choose("Folder", "New folder");
    await page.getByRole("dialog").getByRole("button", { name: "Cancel" }).click();
    await page.getByRole("navigation", { name: "Folder" }).getByRole("link", { name: "trips" }).click();
    await page.getByLabel("Search by name").fill("plan");
    await page.getByRole("link", { name: "plan.txt" }).waitFor();
    await user.assertAccessible();
  });

  await t.test("the browser logged no errors", () => user.assertNoErrors());
});
