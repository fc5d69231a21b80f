import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { startCluster } from "../support/cluster.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";

/** A name that would be an element, if it were ever taken for anything but text. */
const hostileName = "<img src=x onerror=alert(1)>";

test("Console: files are dropped, watched, changed, retrieved and deleted, and a node that dies is seen", async (t) => {
  const cluster = await startCluster(t, { nodes: 3 });
  await cluster.waitConnected();
  const { credentials } = await cluster.registerClient();
  const browser = await openBrowser(t);
  const coordinator = cluster.node("n1");
  const visitor = await ConsoleUser.open(browser, coordinator.api);
  const { page } = visitor;
  const large = randomBytes(3_000_000);

  await t.test("who nobody knows can sign in, and nothing else", async () => {
    await visitor.assertAccessible();
    await visitor.signInAsClient(credentials);
    await page.getByRole("heading", { name: "Nothing is deposited yet." }).waitFor();
    await visitor.assertAccessible();
    assert.ok(!page.url().includes(credentials.secret));
  });

  await t.test("three files are dropped, and the map of their replicas fills", async () => {
    await page.keyboard.press("2");
    await page.getByText("Nothing is here yet.").waitFor();
    await page.getByLabel("Replicas of new files").selectOption("3");
    await visitor.drop([
      { name: "large.bin", type: "application/octet-stream", bytes: large },
      { name: "words.txt", type: "text/plain", bytes: Buffer.from("as they were written") },
      { name: hostileName, type: "text/html", bytes: Buffer.from("<script>alert(2)</script>") },
    ]);
    await page.getByText("3 files deposited").waitFor();
    for (const name of ["large.bin", "words.txt", hostileName]) {
      const row = page.getByRole("row").filter({ has: page.getByRole("link", { name, exact: true }) });
      await row.getByRole("img", { name: "n1: present, n2: present, n3: present" }).waitFor();
    }
    await visitor.assertAccessible();
  });

  await t.test("a file of the same name is replaced only where a person says so", async () => {
    const before = visitor.errors.length;
    await visitor.drop([{ name: "words.txt", type: "text/plain", bytes: Buffer.from("in other words") }]);
    await page.getByRole("button", { name: "Replace it: words.txt" }).click();
    await page.getByText("1 file deposited").waitFor();
    await page.getByRole("link", { name: "words.txt" }).click();
    await page.getByText("in other words").waitFor();
    await page.getByText("text/plain; charset=utf-8").waitFor();
    // The browser itself reports the refusal that the question came from.
    const [refusal, ...others] = visitor.errors.splice(before);
    assert.match(refusal ?? "", /412/);
    assert.deepEqual(others, []);
  });

  await t.test("markup in a name or in a file is text", async () => {
    await page.getByRole("link", { name: hostileName, exact: true }).click();
    await page.getByRole("complementary", { name: hostileName }).getByText("<script>alert(2)</script>").waitFor();
    assert.equal(await page.locator("img[src=x]").count(), 0);
  });

  await t.test("another count is told beforehand what it frees, and then holds", async () => {
    await page.getByRole("link", { name: "large.bin" }).click();
    await page.getByRole("button", { name: "One replica fewer" }).click();
    await page.getByText("Frees 3 MB on").waitFor();
    await visitor.assertAccessible();
    await page.getByRole("button", { name: "Keep 2 replicas" }).click();
    await page
      .getByRole("row", { name: /large\.bin/ })
      .getByText("2/2")
      .waitFor();
  });

  await t.test("what is downloaded is what was dropped", async () => {
    const [download] = await Promise.all([
      page.waitForEvent("download"),
      page.getByRole("button", { name: "Download" }).click(),
    ]);
    assert.equal(download.suggestedFilename(), "large.bin");
    assert.ok(large.equals(await readFile(await download.path())));
  });

  await t.test("a folder is deposited with everything in it, also what is too large for memory", async () => {
    const folder = mkdtempSync(join(tmpdir(), "deposito-dropped-"));
    t.after(() => rmSync(folder, { recursive: true }));
    const huge = randomBytes(70 * 1024 * 1024);
    mkdirSync(join(folder, "year", "may"), { recursive: true });
    writeFileSync(join(folder, "year", "may", "huge.bin"), huge);
    writeFileSync(join(folder, "year", "empty"), "");
    await page.getByLabel("Deposit a folder").last().setInputFiles(join(folder, "year"));
    await page.getByText("2 files deposited").waitFor();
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

  await t.test("everything in the list is reached by keys", async () => {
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
    await page.getByLabel("Search names").fill("");
    await page.getByRole("link", { name: hostileName }).focus();
    await page.keyboard.press("ArrowDown");
    assert.equal(await page.evaluate(() => document.activeElement?.textContent), "large.bin");
    await page.keyboard.press("?");
    await visitor.assertAccessible();
    await page.keyboard.press("Escape");
  });

  await t.test("the keys and the mouse choose as in a file manager", async () => {
    const row = (name: string) => page.getByRole("row").filter({ has: page.getByRole("link", { name, exact: true }) });
    await row("large.bin").click();
    await page.getByRole("complementary", { name: "large.bin" }).waitFor();
    await page.keyboard.press("ArrowDown");
    await page.getByRole("complementary", { name: "words.txt" }).waitFor();
    await page.keyboard.press("Escape");
    await page.getByRole("complementary").waitFor({ state: "detached" });
    await row("large.bin").click({ modifiers: ["Shift"] });
    await page.getByText("2 files chosen").waitFor();
    await row("words.txt").click({ modifiers: ["ControlOrMeta"] });
    await page.getByText("1 file chosen").waitFor();
    assert.equal(await page.getByRole("complementary").count(), 0);
    await page.keyboard.press("Escape");
    await page.getByText("1 file chosen").waitFor({ state: "detached" });
  });

  await t.test("a file is deleted after a question", async () => {
    await page.getByRole("link", { name: "words.txt" }).click();
    await page.getByRole("complementary").getByRole("button", { name: "Delete" }).click();
    await visitor.assertAccessible();
    await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
    await page.getByRole("link", { name: "words.txt" }).waitFor({ state: "detached" });
  });

  await t.test("several files are chosen with the keys, and deleted after one question", async () => {
    const names = ["one.txt", "two.txt"];
    await visitor.drop(names.map((name) => ({ name, type: "text/plain", bytes: Buffer.from(name) })));
    await page.getByText("2 files deposited").waitFor();
    await page.getByRole("link", { name: "one.txt" }).focus();
    await page.keyboard.press("Space");
    await page.getByLabel("Choose two.txt").check();
    await page.getByText("2 files chosen, 14 B").waitFor();
    await visitor.assertAccessible();
    await page.keyboard.press("Delete");
    await page.getByRole("dialog", { name: "Delete 2 files, 14 B in all?" }).waitFor();
    await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
    await page.getByText("2 of 2 deleted").waitFor();
    for (const name of names) await page.getByRole("link", { name }).waitFor({ state: "detached" });
    await visitor.assertAccessible();
  });

  await t.test("a node that is killed is seen to be down", async () => {
    await page.keyboard.press("1");
    const victim = (await cluster.leader())?.id === "n3" ? "n2" : "n3";
    await page.locator(`[data-node=${victim}].up`).waitFor();
    await cluster.node(victim).kill();
    await page.locator(`[data-node=${victim}].down`).waitFor();
    await page.getByRole("log").getByText(`${victim} is down`).waitFor();
    await visitor.assertAccessible();
  });

  await t.test("its files are said to lack a replica, and not to be out of reach", async () => {
    await page.keyboard.press("2");
    await page.getByRole("link", { name: hostileName, exact: true }).click();
    const details = page.getByRole("complementary", { name: hostileName });
    await details.getByText("Nodes that have the other replicas are down").waitFor();
    await details.getByText("<script>alert(2)</script>").waitFor();
    await page.keyboard.press("Escape");
  });

  await t.test("all that time the browser had nothing to complain of, and only the node was asked", () =>
    visitor.assertNoErrors(),
  );

  await t.test(
    "when its own node dies too, the page asks the last one, and says that this reaches no majority",
    async () => {
      await coordinator.kill();
      await page.getByRole("alert").getByText("No majority of voters can be reached").waitFor();
    },
  );

  await t.test("it says so to whoever signs in there", async () => {
    const left = cluster.members.find(({ isRunning }) => isRunning);
    const late = await ConsoleUser.open(browser, left?.api ?? "");
    await late.page.getByLabel("Client id").fill(credentials.clientId);
    await late.page.getByLabel("Secret").fill(credentials.secret);
    await late.page.getByRole("button", { name: "Sign in" }).first().click();
    await late.page.getByRole("alert").getByText("No majority of voters can be reached").waitFor();
  });
});
