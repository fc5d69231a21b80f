/**
 * The console's main browser test: one user's session on a three-node cluster, from sign-in to the loss of the
 * majority.
 */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { startCluster } from "../support/cluster.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";

/** A file name that would become an element if it were rendered as HTML. */
const hostileName = "<img src=x onerror=alert(1)>";

test("Console: files are uploaded, changed, downloaded and deleted, and a node failure is shown", async (t) => {
  const cluster = await startCluster(t, { nodes: 3 });
  await cluster.waitConnected();
  const { credentials } = await cluster.registerClient();
  const browser = await openBrowser(t);
  const coordinator = cluster.node("n1");
  const visitor = await ConsoleUser.open(browser, coordinator.api);
  const { page } = visitor;
  const large = randomBytes(3_000_000);

  await t.test("a client lands in its files, and its secret is not in the URL", async () => {
    await visitor.assertAccessible();
    await visitor.signInAsClient(credentials);
    await page.getByText("This folder is empty.").waitFor();
    await visitor.assertAccessible();
    assert.ok(!page.url().includes(credentials.secret));
  });

  await t.test("three dropped files are uploaded, and their replica maps fill", async () => {
    await visitor.choose("Upload", "3 replicas");
    await visitor.drop([
      { name: "large.bin", type: "application/octet-stream", bytes: large },
      { name: "words.txt", type: "text/plain", bytes: Buffer.from("as they were written") },
      { name: hostileName, type: "text/html", bytes: Buffer.from("<script>alert(2)</script>") },
    ]);
    await page.getByText("3 files uploaded").waitFor();
    for (const name of ["large.bin", "words.txt", hostileName]) {
      const row = page.getByRole("row").filter({ has: page.getByRole("link", { name, exact: true }) });
      await row.getByRole("img", { name: "n1: present, n2: present, n3: present" }).waitFor();
    }
    await visitor.assertAccessible();
  });

  await t.test("an existing file is replaced only after confirmation", async () => {
    const before = visitor.errors.length;
    await visitor.drop([{ name: "words.txt", type: "text/plain", bytes: Buffer.from("in other words") }]);
    await page.getByRole("button", { name: "Replace: words.txt" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Replace" }).click();
    await page.getByText("1 file uploaded").waitFor();
    await page.getByRole("link", { name: "words.txt" }).click();
    await page.getByText("in other words").waitFor();
    await page.getByText("text/plain; charset=utf-8").waitFor();
    // The browser logs the 412 response that caused the prompt.
    const [refusal, ...others] = visitor.errors.splice(before);
    assert.match(refusal ?? "", /412/);
    assert.deepEqual(others, []);
  });

  await t.test("markup in a name or in a file is shown as text", async () => {
    await page.getByRole("link", { name: hostileName, exact: true }).click();
    await page.getByRole("complementary", { name: hostileName }).getByText("<script>alert(2)</script>").waitFor();
    assert.equal(await page.locator("img[src=x]").count(), 0);
  });

  await t.test("a new replica count shows the space that it frees, and is then applied", async () => {
    await page.getByRole("link", { name: "large.bin" }).click();
    await page.getByRole("button", { name: "Fewer replicas" }).click();
    await page.getByText("Frees 2.9 MiB on").waitFor();
    await visitor.assertAccessible();
    await page.getByRole("button", { name: "Keep 2 replicas" }).click();
    await page
      .getByRole("row", { name: /large\.bin/ })
      .getByText("2/2")
      .waitFor();
  });

  await t.test("an explicit count is marked, and can be given back to the rule", async () => {
    const note = page.getByText("This count was chosen for this file");
    await note.waitFor();
    await page.getByRole("button", { name: "Follow the folder's rule" }).click();
    await page.getByRole("button", { name: "Follow the rule, with 2 replicas" }).click();
    await note.waitFor({ state: "detached" });
  });

  await t.test("a download has the bytes that were uploaded", async () => {
    const [download] = await Promise.all([
      page.waitForEvent("download"),
      page.getByRole("button", { name: "Download" }).click(),
    ]);
    assert.equal(download.suggestedFilename(), "large.bin");
    assert.ok(large.equals(await readFile(await download.path())));
  });

  await t.test("a folder is uploaded recursively, and a file above the memory limit can be downloaded", async () => {
    const folder = mkdtempSync(join(tmpdir(), "deposito-dropped-"));
    t.after(() => rmSync(folder, { recursive: true }));
    const huge = randomBytes(70 * 1024 * 1024);
    mkdirSync(join(folder, "year", "may"), { recursive: true });
    writeFileSync(join(folder, "year", "may", "huge.bin"), huge);
    writeFileSync(join(folder, "year", "empty"), "");
    await page.getByLabel("Upload folder").last().setInputFiles(join(folder, "year"));
    await page.getByRole("dialog").getByRole("button", { name: "Upload" }).click();
    await page.getByText("2 files uploaded").waitFor();
    await page.getByRole("link", { name: "year/" }).click();
    await page.getByRole("link", { name: "empty" }).waitFor();
    await page.getByRole("link", { name: "may/" }).click();
    await page.getByRole("link", { name: "huge.bin" }).click();
    const [download] = await Promise.all([
      page.waitForEvent("download"),
      page.getByRole("button", { name: "Download" }).click(),
    ]);
    assert.ok(huge.equals(await readFile(await download.path())));
    await page.getByRole("link", { name: "All files" }).click();
  });

  await t.test("the list can be used with the keyboard alone", async () => {
    await page.keyboard.press("/");
    await page.keyboard.type("wor");
    await page.getByRole("link", { name: "large.bin" }).waitFor({ state: "detached" });
    await page.getByRole("link", { name: "words.txt" }).focus();
    await page.keyboard.press("Enter");
    await page.getByRole("complementary", { name: "words.txt" }).getByRole("button", { name: "Download" }).waitFor();
    await page.keyboard.press("Tab");
    await page.keyboard.press("Tab");
    assert.equal(await page.evaluate(() => document.activeElement?.textContent), "Download");
    await page.keyboard.press("Escape");
    await page.getByRole("complementary").waitFor({ state: "detached" });
    await page.getByLabel("Search by name").fill("");
    await page.getByRole("link", { name: hostileName }).focus();
    await page.keyboard.press("ArrowDown");
    assert.equal(await page.evaluate(() => document.activeElement?.textContent), "large.bin");
    await page.keyboard.press("?");
    await visitor.assertAccessible();
    await page.keyboard.press("Escape");
  });

  await t.test("keyboard and mouse select as in a file manager", async () => {
    const row = (name: string) => page.getByRole("row").filter({ has: page.getByRole("link", { name, exact: true }) });
    await row("large.bin").click();
    await page.getByRole("complementary", { name: "large.bin" }).waitFor();
    await page.keyboard.press("ArrowDown");
    await page.getByRole("complementary", { name: "words.txt" }).waitFor();
    await page.keyboard.press("Escape");
    await page.getByRole("complementary").waitFor({ state: "detached" });
    await row("large.bin").click({ modifiers: ["Shift"] });
    await page.getByText("2 files selected").waitFor();
    await row("words.txt").click({ modifiers: ["ControlOrMeta"] });
    await page.getByText("1 file selected").waitFor();
    assert.equal(await page.getByRole("complementary").count(), 0);
    await page.keyboard.press("Escape");
    await page.getByText("1 file selected").waitFor({ state: "detached" });
  });

  await t.test("a file is deleted after confirmation", async () => {
    await page.getByRole("link", { name: "words.txt" }).click();
    await page.getByRole("complementary").getByRole("button", { name: "Delete" }).click();
    await visitor.assertAccessible();
    await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
    await page.getByRole("link", { name: "words.txt" }).waitFor({ state: "detached" });
  });

  await t.test("several files are selected with the keyboard, and deleted after one confirmation", async () => {
    const names = ["one.txt", "two.txt"];
    await visitor.drop(names.map((name) => ({ name, type: "text/plain", bytes: Buffer.from(name) })));
    await page.getByText("2 files uploaded").waitFor();
    await page.getByRole("link", { name: "one.txt" }).focus();
    await page.keyboard.press("Space");
    await page.getByLabel("Select two.txt").check();
    await page.getByText("2 files selected, 14 B").waitFor();
    await visitor.assertAccessible();
    await page.keyboard.press("Delete");
    await page.getByRole("dialog", { name: "Delete 2 files (14 B)?" }).waitFor();
    await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
    await page.getByText("2 of 2 deleted").waitFor();
    for (const name of names) await page.getByRole("link", { name }).waitFor({ state: "detached" });
    await visitor.assertAccessible();
  });

  await t.test("a killed node is shown as down", async () => {
    await page.keyboard.press("1");
    const victim = (await cluster.leader())?.id === "n3" ? "n2" : "n3";
    await page.locator(`[data-node=${victim}].up`).waitFor();
    await cluster.node(victim).kill();
    await page.locator(`[data-node=${victim}].down`).waitFor();
    await page.getByRole("log").getByText(`${victim} is down`).waitFor();
    await visitor.assertAccessible();
  });

  await t.test("the killed node's files are shown as under-replicated, and stay readable", async () => {
    await page.keyboard.press("2");
    await page.getByRole("link", { name: hostileName, exact: true }).click();
    const details = page.getByRole("complementary", { name: hostileName });
    await details.getByText("The nodes with the other replicas are down").waitFor();
    await details.getByText("<script>alert(2)</script>").waitFor();
    await page.keyboard.press("Escape");
  });

  await t.test("the browser logged no errors, and sent requests to the node only", () => visitor.assertNoErrors());

  await t.test(
    "when its own node dies too, the page fails over to the last node, and reports that it has no majority",
    async () => {
      await coordinator.kill();
      await page.getByRole("alert").getByText("The cluster cannot handle the request right now").waitFor();
    },
  );

  await t.test("signing in at that node reports the same error", async () => {
    const left = cluster.members.find(({ isRunning }) => isRunning);
    const late = await ConsoleUser.open(browser, left?.api ?? "");
    await late.page.getByLabel("User").fill(credentials.clientId);
    await late.page.getByLabel("Password").fill(credentials.secret);
    await late.page.getByRole("button", { name: "Sign in" }).first().click();
    await late.page.getByRole("alert").getByText("The cluster cannot handle the request right now").waitFor();
  });
});
