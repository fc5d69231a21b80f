/** A new owner's first hour on `deposito server`, behind nginx with TLS. Everything is done in the browser. */

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { InProcessServer } from "../server/in-process-server.ts";
import { lacksNginx, startNginx } from "../support/nginx.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";

const options = { ignoreHTTPSErrors: true };
/** Larger than nginx's default limit of 1 MiB. */
const album = { name: "album.zip", mimeType: "application/zip", buffer: Buffer.alloc(3 * 2 ** 20, "photos") };
const plan = { name: "plan.txt", mimeType: "text/plain", buffer: Buffer.from("by train") };

test("Console: a first hour behind nginx needs only what the server printed", { skip: lacksNginx }, async (t) => {
  const browser = await openBrowser(t);
  const server = await InProcessServer.create(t);
  await server.start({});
  const root = server.printedKey ?? assert.fail("the server printed no root key");
  const [origin = ""] = (await startNginx(t, [{ upstreamPort: server.ports.api }])).urls;
  const owner = await ConsoleUser.open(browser, origin, options, "/");
  const { page } = owner;
  const dialog = page.getByRole("dialog");
  const link = (name: string) => page.getByRole("link", { name, exact: true });
  const confirm = (name: string) => dialog.getByRole("button", { name, exact: true }).click();
  let password = "";

  await t.test("the owner signs in with the printed user and password", async () => {
    await page.getByLabel("User").waitFor();
    await owner.screenshot("first-hour-1-sign-in");
    await owner.signInAsClient({ clientId: root.id, secret: root.secret });
    await page.getByRole("region", { name: "First steps" }).waitFor();
  });

  await t.test("makes two buckets", async () => {
    for (const name of ["taxes", "holidays"]) {
      await page.getByRole("button", { name: "New bucket" }).first().click();
      await dialog.getByLabel("Bucket name").fill(name);
      await owner.screenshot("first-hour-2-bucket");
      await confirm("Create");
      await link(`${name}/`).waitFor();
    }
    assert.deepEqual(await server.buckets(root), ["holidays", "taxes"]);
  });

  await t.test("uploads files", async () => {
    await link("holidays/").click();
    await page.getByRole("heading", { name: "holidays" }).waitFor();
    await owner.upload([album, plan]);
    await page.getByText("2 files uploaded").waitFor();
    await link(album.name).waitFor();
    await owner.screenshot("first-hour-3-upload");
  });

  await t.test("shares a link, which downloads without a sign-in", async () => {
    await link(album.name).click();
    await page.getByRole("button", { name: "Share" }).last().click();
    const url = await dialog.getByLabel("Link", { exact: true }).inputValue();
    await owner.screenshot("first-hour-4-share");
    await confirm("Close");
    assert.ok(url.startsWith(`${origin}/`), url);
    const stranger = await browser.newPage(options);
    const download = stranger.waitForEvent("download", { timeout: 0 });
    await assert.rejects(stranger.goto(url), /Download is starting|ERR_ABORTED/);
    assert.ok(album.buffer.equals(await readFile(await (await download).path())));
    await stranger.close();
  });

  await t.test("deletes a file, and restores it from the trash", async () => {
    await link(plan.name).press("Delete");
    await dialog.getByText("You can restore deleted files for 30 days.").waitFor();
    await owner.screenshot("first-hour-5-delete");
    await confirm("Delete");
    await link(plan.name).waitFor({ state: "detached" });
    await owner.goTo("Trash");
    await page.getByLabel("Select holidays/").check();
    await owner.screenshot("first-hour-6-trash");
    await page.getByRole("button", { name: "Restore", exact: true }).click();
    await page.getByText("1 of 1 restored").waitFor();
  });

  await t.test("adds a user for one bucket", async () => {
    await owner.goTo("Access");
    await page.getByRole("button", { name: "Add user" }).click();
    await dialog.getByLabel("Name").fill("ana");
    await confirm("Generate");
    await dialog.getByLabel("Folder 1").fill("holidays");
    await dialog.getByLabel("Rights 1").selectOption("read, write and delete");
    await owner.screenshot("first-hour-7-add-user");
    await confirm("Add user");
    await dialog.getByText(`${origin}/console`).waitFor();
    password = (await dialog.locator("code").last().textContent()) ?? "";
    await owner.screenshot("first-hour-8-password");
    await confirm("I have saved it");
    owner.assertNoErrors();
  });

  await t.test("the user signs in, reads the restored file, uploads one, and sees no other bucket", async () => {
    const ana = await ConsoleUser.open(browser, origin, options);
    await ana.signInAsClient({ clientId: "ana", secret: password });
    await ana.page.getByRole("button", { name: "ana", exact: true }).waitFor();
    await ana.page.getByRole("link", { name: plan.name }).click();
    await ana.page.getByText("by train").waitFor();
    await ana.upload([{ ...plan, name: "tickets.txt" }]);
    await ana.page.getByRole("link", { name: "tickets.txt", exact: true }).first().waitFor();
    await ana.screenshot("first-hour-9-user");
    await ana.page.getByRole("link", { name: "All files" }).click();
    await ana.page.getByRole("link", { name: "holidays/", exact: true }).waitFor();
    assert.equal(await ana.page.getByText("taxes").count(), 0);
    ana.assertNoErrors();
  });
});
