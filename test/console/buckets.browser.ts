/** Browser tests of top-level folders: creating, renaming and deleting them, their trash, and users who have only some. */

import assert from "node:assert/strict";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { presetActions } from "../../client/base/rights.ts";
import { ConsoleUser } from "./support/console-user.ts";
import { startSingleNode } from "./support/single-node.ts";

test("Console: buckets and their trash", async (t) => {
  const { browser, api, credentials, client } = await startSingleNode(t);
  const disk = await mkdtemp(join(tmpdir(), "deposito-buckets-"));
  t.after(() => rm(disk, { recursive: true }));
  const user = await ConsoleUser.open(browser, api, {}, "/console#/files/");
  await user.signInAsClient(credentials);
  const { page } = user;
  const { keyboard } = page;
  const dialog = page.getByRole("dialog");
  const box = dialog.getByLabel("Keep deleted and replaced files for 30 days", { exact: true });
  const link = (name: string) => page.getByRole("link", { name, exact: true });
  const confirm = async (name: string) => {
    await dialog.getByRole("button", { name, exact: true }).click();
    await dialog.waitFor({ state: "detached" });
  };
  const open = async (path: string) => {
    await page.goto(`${api}/console#/${path}`);
    await page.reload();
  };
  const daysOf = async (name: string) =>
    (await client.rules.list()).find(({ folder }) => folder === name)?.keepVersionsDays;
  const names = (prefix: string) => Array.fromAsync(client.list({ prefix }), ({ name }) => name);
  const versions = (prefix: string) => Array.fromAsync(client.versions.list({ prefix }));
  const buckets = async () => (await client.buckets()).map(({ name }) => name);
  const startBucket = async (name: string) => {
    await page.getByRole("button", { name: "New bucket" }).click();
    await dialog.getByLabel("Bucket name").fill(name);
  };

  await t.test("a bucket's settings show and change its keys, its idle uploads and its quota", async () => {
    await client.createBucket("tuned");
    await client.editBucket("tuned", { idleUploadsDays: 7 });
    await open("files/tuned/");
    await page.getByRole("button", { name: "Folder", exact: true }).click();
    await page.getByRole("menuitem", { name: "Settings" }).click();
    const change = async (title: string, fill: () => Promise<void>, shown: string) => {
      await dialog.getByRole("button", { name: `Change: ${title}` }).click();
      await fill();
      await user.assertAccessible();
      await dialog.getByRole("button", { name: "Apply" }).click();
      await dialog.locator("form").waitFor({ state: "detached" });
      await dialog.getByRole("region", { name: title }).getByText(shown).waitFor();
    };
    await dialog.getByText("More settings").click();
    await change("S3 keys", () => dialog.getByLabel("as MinIO does").check(), "Drop leading slashes");
    const shorten = async () => {
      await dialog.getByRole("group", { name: "idle" }).getByLabel("Period").fill("2");
      await dialog.getByText("No upload is discarded now").waitFor();
    };
    await change("Unfinished uploads", shorten, "Discarded when idle for 2 days");
    await change("Quota", () => dialog.getByRole("textbox").fill("3"), "3.0 GiB");
    const { minioKeys, idleUploadsDays, quotaBytes } = await client.bucket("tuned");
    assert.deepEqual([minioKeys, idleUploadsDays, quotaBytes], [true, 2, 3 * 2 ** 30]);
    await client.deleteBucket("tuned");
    await open("files/");
  });

  await t.test("a new bucket is shown while it is empty, and has a trash unless its box is unticked", async () => {
    await startBucket("My Docs");
    await user.assertAccessible();
    await dialog.getByRole("button", { name: "Use my-docs" }).press("Enter");
    await keyboard.press("Enter");
    await link("my-docs/").waitFor();
    await startBucket("scratch");
    await box.uncheck();
    await confirm("Create");
    await link("scratch/").waitFor();
    await startBucket("scratch");
    await keyboard.press("Enter");
    await dialog.getByText("already exists").waitFor();
    await keyboard.press("Escape");
    assert.deepEqual(await buckets(), ["my-docs", "scratch"]);
    assert.deepEqual([await daysOf("my-docs/"), await daysOf("scratch/")], [30, undefined]);
  });

  await t.test("an empty bucket is deleted", async () => {
    await link("my-docs/").press("Delete");
    await dialog.getByRole("heading", { name: "Delete my-docs/?" }).waitFor();
    await dialog.getByText("No files will be lost.").waitFor();
    await confirm("Delete");
    await page.getByText("1 of 1 deleted").waitFor();
    await link("my-docs/").waitFor({ state: "detached" });
    assert.deepEqual(await buckets(), ["scratch"]);
  });

  await t.test(
    "a dropped folder gets a trash and keeps its empty folders; a program's bucket gets no rule",
    async () => {
      for (const folder of ["Photos/empty", "scratch"]) await mkdir(join(disk, folder), { recursive: true });
      for (const name of ["Photos/a.heic", "Photos/old.txt", "scratch/s.txt"]) await writeFile(join(disk, name), name);
      const devtools = await page.context().newCDPSession(page);
      const data = { items: [], files: [join(disk, "Photos"), join(disk, "scratch")], dragOperationsMask: 1 };
      for (const type of ["dragEnter", "dragOver", "drop"] as const)
        await devtools.send("Input.dispatchDragEvent", { type, x: 600, y: 500, data });
      await dialog.getByText("Photos/").waitFor();
      await user.assertAccessible();
      await confirm("Upload");
      await page.getByText("3 files uploaded, 1 empty folder").waitFor();
      assert.deepEqual(await names("Photos/"), ["Photos/a.heic", "Photos/empty/", "Photos/old.txt"]);
      assert.deepEqual([await daysOf("Photos/"), await daysOf("scratch/")], [30, undefined]);
    },
  );

  await t.test("a picture that the browser cannot decode shows its icon", async () => {
    await client.edit("Photos/a.heic", { contentType: "image/heic" });
    await open("files/Photos/a.heic");
    await page.locator(".preview.none [data-icon=image]").waitFor();
    assert.equal(await page.locator(".details img").count(), 0);
  });

  await t.test("a folder that S3 does not list is renamed with its rules, and never merged unasked", async () => {
    await client.remove("Photos/old.txt");
    const trash = await versions("Photos/old");
    await open("files/");
    await page.getByRole("button", { name: "Not in S3" }).click();
    const name = dialog.getByLabel("New name");
    assert.equal(await name.inputValue(), "photos");
    await name.fill("scratch");
    await keyboard.press("Enter");
    await dialog.getByLabel("Merge into the existing folder").waitFor();
    await user.assertAccessible();
    assert.deepEqual(await names("scratch/"), ["scratch/s.txt"]);
    await name.fill("photos");
    await confirm("Rename");
    await page.getByRole("button", { name: "Undo" }).waitFor();
    await link("Photos/").waitFor({ state: "detached" });
    assert.deepEqual([await buckets(), await daysOf("photos/")], [["photos", "scratch"], 30]);
    assert.deepEqual(await versions("Photos/old"), trash);
  });

  await t.test("Replace names what has no trash, and turns it on first if asked", async () => {
    await open("files/scratch/");
    await link("s.txt").waitFor();
    await user.drop([{ name: "s.txt", type: "text/plain", bytes: Buffer.from("new") }]);
    await page.getByRole("button", { name: "Replace: scratch/s.txt" }).click();
    await dialog.getByText("will be lost").waitFor();
    await dialog.getByText("scratch/s.txt").waitFor();
    await user.assertAccessible();
    await dialog.getByLabel("First turn on the trash for scratch/").check();
    await confirm("Replace");
    await page.getByText("1 file uploaded").waitFor();
    assert.equal((await versions("scratch/")).length, 1);
    for (const error of user.errors.splice(0)) assert.match(error, /status of 412/);
  });

  await t.test("on a phone, Delete waits for the trash, and the deleted bucket is restored from it", async () => {
    await page.setViewportSize({ width: 360, height: 700 });
    for (const name of ["work/a", "work/sub/b"]) await client.put(name, name);
    await open("files/");
    await link("work/").press("Delete");
    await dialog.getByText("This cannot be undone.").waitFor();
    await user.assertAccessible();
    assert.ok(await dialog.evaluate(({ scrollWidth, clientWidth }) => scrollWidth <= clientWidth));
    await dialog.getByLabel("First turn on the trash for work/").check();
    const json = { type: "/problems/limit-reached", title: "Limit", detail: "too many rules", status: 409 };
    await page.route(/\/v1\/rules$/, (route) =>
      route.request().method() === "PATCH"
        ? route.fulfill({ status: 409, contentType: "application/problem+json", json })
        : route.continue(),
    );
    await dialog.getByRole("button", { name: "Delete" }).click();
    await dialog.getByText("too many rules").waitFor();
    await page.unrouteAll({ behavior: "wait" });
    for (const error of user.errors.splice(0)) assert.match(error, /status of 409/);
    assert.equal((await names("work/")).length, 2);
    await confirm("Delete");
    await link("work/").waitFor({ state: "detached" });
    assert.deepEqual(await buckets(), ["photos", "scratch"]);
    await open("trash/");
    await page.getByLabel("Select work/").check();
    await page.getByRole("button", { name: "Restore", exact: true }).click();
    await page.getByText("2 of 2 restored").waitFor();
    assert.deepEqual([await names("work/"), await daysOf("work/")], [["work/a", "work/sub/b"], 30]);
    await page.setViewportSize({ width: 1280, height: 800 });
  });

  await t.test("a subfolder that is moved to the top level gets a trash", async () => {
    await open("files/work/");
    await link("sub/").dragTo(link("All files"));
    await box.waitFor();
    await confirm("Move here");
    await page.getByRole("button", { name: "Undo" }).waitFor();
    assert.deepEqual([await names("sub/"), await daysOf("sub/")], [["sub/b"], 30]);
  });

  await t.test("the Trash page says that every folder has a trash while that is so", async () => {
    await open("trash/");
    await page.getByText("Every folder here keeps deleted and replaced files for at least 30 days.").waitFor();
    const { revision } = await client.bucketConfig.lifecycle("sub");
    await client.bucketConfig.setLifecycle("sub", { rules: [{ id: "few", enabled: true, keepsNewest: 3 }], revision });
    await page.reload();
    await page.getByText(/^Each folder's rules decide.*newest 3/).waitFor();
    await client.createBucket("plain");
    await page.reload();
    await page.getByText("Only some of the folders here").waitFor();
  });

  await t.test("the Buckets page creates a bucket, whose Events row leads to the webhooks", async () => {
    await open("buckets");
    await startBucket("fresh");
    await confirm("Create");
    await page
      .getByRole("row", { name: "fresh" })
      .getByRole("button", { name: /Settings/ })
      .click();
    await dialog.locator("summary").click();
    await dialog.getByRole("link", { name: "Cluster page" }).click();
    await dialog.waitFor({ state: "detached" });
    assert.equal(new URL(page.url()).hash, "#/cluster");
  });

  await t.test("a subfolder that brings a period of 0 to the top level gets a trash only on request", async () => {
    await client.put("work/tmp/c", "c");
    await client.rules.set({ folder: "work/tmp/", keepVersionsDays: 0 });
    await open("files/work/");
    await link("tmp/").dragTo(link("All files"));
    assert.equal(await box.isChecked(), false);
    await box.check();
    await confirm("Move here");
    await page.getByRole("button", { name: "Undo" }).waitFor();
    assert.equal(await daysOf("tmp/"), 30);
  });

  await t.test("a merge that leaves the rules behind offers the destination a trash", async () => {
    await client.put("plain/z", "z");
    await client.put("Plain/a", "a");
    await client.rules.set({ folder: "Plain/", keepVersionsDays: 30 });
    await open("files/");
    await page.getByRole("button", { name: "Not in S3" }).click();
    await keyboard.press("Enter");
    await dialog.getByLabel("Merge into the existing folder").check();
    await dialog.getByText("rules stay with the old name").waitFor();
    assert.doesNotMatch(await dialog.innerText(), /keeps its rules/);
    assert.equal(await box.isChecked(), true);
    await confirm("Rename");
    await page.getByRole("button", { name: "Undo" }).waitFor();
    assert.deepEqual([await names("plain/"), await daysOf("plain/")], [["plain/a", "plain/z"], 30]);
  });

  await t.test("the offer to turn on a trash names the period that it sets", async () => {
    await client.createBucket("older", { trashDays: 90 });
    for (const name of ["older/a", "older/b"]) await client.put(name, name);
    await client.remove("older/a");
    await client.rules.set({ folder: "older/", keepVersionsDays: null });
    await open("files/older/");
    await link("b").press("Delete");
    await dialog.getByLabel(/First turn on the trash for older.* for 90 days/).check();
    await confirm("Delete");
    assert.equal(await daysOf("older/"), 90);
  });

  await t.test("a bucket that is made again does not shorten the period of the old one's trash", async () => {
    await client.createBucket("long", { trashDays: 90 });
    await client.put("long/a", "a");
    await client.remove("long/a");
    await client.deleteBucket("long");
    const trash = await versions("long/");
    await open("files/");
    await startBucket("long");
    await dialog.getByLabel("Keep deleted and replaced files for 90 days").waitFor();
    await confirm("Create");
    assert.deepEqual([trash.length, await versions("long/")], [1, trash]);
  });

  await t.test("a user starts in their folder, sees only their own, and is offered only what they may do", async () => {
    const password = "correct horse battery";
    await client.put("team/read/r.txt", "r");
    const rights = [
      { prefix: "team/read/", actions: [...presetActions.read] },
      { prefix: "team/write/", actions: [...presetActions.write] },
    ];
    await client.addUser({ name: "ann", password, rights });
    const ann = await ConsoleUser.open(browser, api);
    await ann.signInAsClient({ clientId: "ann", secret: password });
    await ann.page.getByRole("link", { name: "write/" }).waitFor();
    assert.deepEqual(await ann.page.locator("a.name").allTextContents(), ["read/", "write/"]);
    assert.equal(await ann.page.getByRole("button", { name: /Upload|New / }).count(), 0);
    await ann.page.getByRole("link", { name: "read/" }).press("Shift+F10");
    await ann.page.getByRole("menu").waitFor();
    assert.deepEqual(await ann.page.getByRole("menuitem").allTextContents(), [
      "Open",
      "Download",
      "Share",
      "Settings",
      "Copy",
    ]);
    await ann.page.keyboard.press("Escape");
    await ann.page.getByRole("link", { name: "write/" }).click();
    await ann.page.getByText("This folder is empty.").waitFor();
    await ann.drop([{ name: "w.txt", type: "text/plain", bytes: Buffer.from("w") }]);
    await ann.page.getByRole("link", { name: "w.txt" }).press("Delete");
    await ann.page.getByRole("dialog").getByText("team/write/w.txt").waitFor();
    assert.equal(await ann.page.getByRole("dialog").getByRole("checkbox").count(), 0, "she may not turn on a trash");
    await ann.assertAccessible();
    await ann.page.context().close();
  });

  await t.test("an inherited period stays, however short", async () => {
    await client.rules.set({ folder: "", keepVersionsDays: 7 });
    await startBucket("short");
    await dialog.getByText("kept for 7 days").waitFor();
    await confirm("Create");
    assert.equal(await daysOf("short/"), undefined);
  });

  await t.test("the Trash page warns of a rule that would delete restored files", async () => {
    await client.rules.set({ folder: "", deleteAfterDays: 7 });
    await open("trash/");
    await page.getByText("A rule deletes files here after 7 days, restored ones too.").waitFor();
  });

  user.assertNoErrors();
});

test("Console: a folder without access is dragged or renamed only once the user accepts that", async (t) => {
  const { browser, api, credentials, client } = await startSingleNode(t);
  for (const name of ["family/parents/a", "family/open/b"]) await client.put(name, "text");
  const Statement = { Effect: "Deny", Action: "s3:*", Resource: "arn:aws:s3:::family/parents/*" };
  await client.policies.set("children", { document: JSON.stringify({ Statement }) });
  const user = await ConsoleUser.open(browser, api, {}, "/console#/files/family/");
  await user.signInAsClient(credentials);
  const { page } = user;
  const question = page.getByRole("dialog", { name: "This has consequences" });
  await page.getByRole("link", { name: "parents/" }).dragTo(page.getByRole("link", { name: "open/" }));
  await question.getByText("A policy denies access to family/parents/").waitFor();
  await user.screenshot("consequences");
  await question.getByRole("button", { name: "Cancel" }).click();
  await question.waitFor({ state: "hidden" });
  await client.stat("family/parents/a");

  await page.getByLabel("Select parents/").check();
  await page.keyboard.press("F2");
  await page.getByRole("dialog").getByLabel("New name").fill("adults");
  await page.getByRole("dialog").getByRole("button", { name: "Rename", exact: true }).click();
  await question.getByRole("button", { name: "Go ahead" }).click();
  await page.getByRole("link", { name: "adults/" }).waitFor();
});

test("Console: a bucket is not renamed before the dialog has named its users and its quota", async (t) => {
  const { browser, api, credentials, client } = await startSingleNode(t);
  await client.createBucket("files");
  await client.editBucket("files", { quotaBytes: 2 ** 30 });
  await client.put("files/report", "text");
  const rights = [{ prefix: "files/", actions: presetActions.write }];
  await client.addUser({ name: "editor", password: "a long password", rights });
  const user = await ConsoleUser.open(browser, api, {}, "/console#/files/");
  await user.signInAsClient(credentials);
  const { page } = user;
  const dialog = page.getByRole("dialog");
  const pressed = Promise.withResolvers<void>();
  await page.route(/v1\/policies/, (route) => pressed.promise.then(() => route.continue()));
  await page.getByLabel("Select files/").check();
  await page.keyboard.press("F2");
  await dialog.getByLabel("New name").fill("archive");
  await dialog.getByRole("button", { name: "Rename", exact: true }).click();
  pressed.resolve();
  for (const warning of ["do not reach archive/: editor.", "stays with files/, and does not limit", "old bucket files"])
    await dialog.getByText(warning).waitFor();
  await dialog.getByRole("button", { name: "Rename", exact: true }).click();
  await page.getByRole("link", { name: "archive/" }).waitFor();
});
