/** Browser tests of a bucket's versioning, lifecycle rules and subscriptions. S3 requests check what the clicks did. */

import assert from "node:assert/strict";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { test } from "node:test";
import type { Locator } from "playwright-core";
import { S3Port } from "../minio-import/support/s3-port.ts";
import { listenOnFreePort } from "../support/listen-on-free-port.ts";
import { until } from "../support/until.ts";
import { ConsoleUser } from "./support/console-user.ts";
import { startSingleNode } from "./support/single-node.ts";

const shows = (row: Locator, text: string | RegExp) => row.getByText(text).first().waitFor();
const press = (row: Locator, name: string | RegExp) => row.getByRole("button", { name }).click();

async function apply(row: Locator): Promise<void> {
  await press(row, "Apply");
  await row.locator("form").waitFor({ state: "detached" });
}

async function inspect(user: ConsoleUser, name: string, part: Locator): Promise<void> {
  for (const [width, colorScheme] of [
    [390, "dark"],
    [1280, "light"],
  ] as const) {
    await user.page.setViewportSize({ width, height: 1000 });
    await user.page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
    await part.evaluate((element) => element.scrollIntoView());
    await user.assertFitsWidth();
    await user.screenshot(`bucket-${name}-${colorScheme}`);
    await user.assertAccessible();
  }
}

test("Console: a bucket is configured in its settings", async (t) => {
  const { browser, api, s3Port = 0, credentials, client, operator } = await startSingleNode(t, { withS3: true });
  const port = new S3Port(s3Port);
  t.after(() => port.close());
  const s3 = async (method: string, url: string, body = "") => {
    const { status, bytes } = await port.send(method, url, { body, as: credentials });
    assert.equal(status, 200, bytes.toString());
    return bytes.toString();
  };
  const firstEvent = Promise.withResolvers<unknown>();
  const receiver = createServer((request, response) => firstEvent.resolve(json(request).finally(() => response.end())));
  t.after(() => receiver.close().closeAllConnections());
  const url = `http://127.0.0.1:${await listenOnFreePort(receiver)}/`;
  await operator.webhooks.set("thumbs", { url, clientId: credentials.clientId });
  await client.createBucket("photos", { trashDays: 30 });
  await s3("PUT", "/photos/a.txt", "0");
  const user = await ConsoleUser.open(browser, api);
  const { page } = user;
  await user.signInAsClient(credentials);
  await page.goto(`${api}/console#/files/photos/`);
  await page.getByText("a.txt").waitFor();
  await user.choose("Folder", "Settings");
  const setting = (name: string) => page.getByRole("dialog").getByRole("region", { name, exact: true });
  const lifecycle = setting("Other lifecycle rules");
  const earlier = setting("Earlier versions");

  await t.test("enabling versioning says that the period ends", async () => {
    await shows(earlier, "30 days");
    await inspect(user, "rows", page.getByRole("dialog").getByRole("heading").first());
    await press(earlier, "Enable");
    await shows(earlier, "“All, with no time limit” instead of “30 days”");
    await apply(earlier);
    await shows(earlier, "S3 versioning: enabled");
  });

  await t.test("it keeps three versions, after showing what that deletes", async () => {
    for (const content of "12345") await s3("PUT", "/photos/a.txt", content);
    await press(earlier, "Change");
    await earlier.getByLabel("Keep the newest").check();
    await shows(earlier, "2 earlier versions (2 B) will be deleted for good.");
    assert.ok(await earlier.getByRole("button", { name: "Apply" }).isDisabled());
    const versions = async () => (await s3("GET", "/photos?versions=")).match(/<Version>/g)?.length;
    assert.equal(await versions(), 6);
    await inspect(user, "versions", earlier);
    await earlier.getByLabel("I understand").check();
    await apply(earlier);
    await shows(earlier, /^The newest 3(?!,)/);
    assert.match(await s3("GET", "/photos?lifecycle="), /<NewerNoncurrentVersions>3</);
    await until("the current file and three versions are left", async () => (await versions()) === 4);
  });

  await t.test("a webhook hears of new .jpg files only", async () => {
    const events = setting("Events");
    await press(events, "Add");
    await events.getByLabel("ending with").fill("*.jpg");
    await shows(events, "Filters have no wildcards");
    await events.getByLabel("ending with").fill(".jpg");
    await inspect(user, "events", events);
    await apply(events);
    await shows(events, "Files ending with .jpg: tell thumbs when added or changed");
    assert.match(await s3("GET", "/photos?notification="), /<Value>\.jpg</);
    for (const name of ["notes.txt", "cat.jpg"]) await s3("PUT", `/photos/${name}`, "content");
    assert.partialDeepStrictEqual(await firstEvent.promise, { Key: "photos/cat.jpg" });
  });

  await t.test("the row for expiry names what else deletes", async () => {
    await page.getByText("More settings").click();
    await press(lifecycle, "Add");
    await lifecycle.getByLabel("Delete current files after").fill("1");
    await lifecycle.getByText("More filters").click();
    await press(lifecycle, "Filter by a tag");
    await lifecycle.getByLabel("Name of tag 1").fill("kind");
    await lifecycle.getByLabel("Value of tag 1").fill("draft");
    await shows(lifecycle, "Files tagged kind=draft: delete after 1 day");
    await inspect(user, "filters", lifecycle);
    await apply(lifecycle);
    await shows(setting("Expiry"), "deletes files tagged kind=draft");
    await inspect(user, "summaries", page.getByRole("dialog").getByRole("heading").first());
    user.assertNoErrors();
  });

  await t.test("a change does not overwrite what a program has changed meanwhile", async () => {
    const before = await s3("GET", "/photos?lifecycle=");
    await s3("PUT", "/photos?lifecycle=", before.replace("rule-2", "renamed"));
    await press(lifecycle, /^Remove.*rule-2/);
    await lifecycle.getByRole("alert").waitFor();
    await press(lifecycle, "Cancel");
    await shows(lifecycle, "(renamed)");
    await press(lifecycle, /^Remove.*renamed/);
    await apply(lifecycle);
    await shows(setting("Expiry"), /^Never$/);
    assert.deepEqual((await s3("GET", "/photos?lifecycle=")).match(/(?<=<ID>)[^<]+/g), ["rule-1"]);
  });

  await t.test("one form sets both limits on unfinished uploads", async () => {
    const uploads = setting("Unfinished uploads");
    await press(uploads, "Change");
    await uploads.getByRole("group", { name: "idle" }).getByLabel("Period").fill("2");
    await uploads.getByRole("checkbox", { name: "older than" }).check();
    await inspect(user, "uploads", uploads);
    await apply(uploads);
    await shows(uploads, "Discarded after 7 days, or when idle for 2 days");
  });

  await t.test("the bucket's policy opens above the settings", async () => {
    await press(page.getByRole("dialog"), /policy/i);
    await page
      .getByRole("dialog", { name: /policy/i })
      .getByRole("button", { name: "Cancel" })
      .click();
    await press(page.getByRole("dialog"), "Close");
  });

  await t.test("the trash tells the same answer in Portuguese, and leads to its form", async () => {
    await client.remove("photos/a.txt");
    const other = await ConsoleUser.open(browser, api, { locale: "pt-BR" }, "/console#/trash/photos/");
    await other.page.getByLabel("Usuário").fill(credentials.clientId);
    await other.page.getByLabel("Senha").fill(credentials.secret);
    await other.page.keyboard.press("Enter");
    const main = other.page.getByRole("main");
    await shows(main, "as 3 mais recentes");
    await inspect(other, "trash", main);
    await press(main, "Alterar");
    const form = other.page.getByRole("dialog");
    await form.getByLabel("Manter por").check();
    await shows(form, "“30 dias” em vez de “As 3 mais recentes”");
    await inspect(other, "portuguese", form);
  });
});
