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
  await s3("PUT", "/photos");
  await s3("PUT", "/photos/a.txt", "0");
  const user = await ConsoleUser.open(browser, api);
  const { page } = user;
  await user.signInAsClient(credentials);
  await page.goto(`${api}/console#/files/photos/`);
  await page.getByText("a.txt").waitFor();
  await user.choose("Folder", "Settings");
  const setting = (name: string) => page.getByRole("dialog").getByRole("region", { name, exact: true });
  const lifecycle = setting("Lifecycle rules");

  await t.test("it keeps three versions, after showing what that deletes", async () => {
    await press(setting("Versioning"), "Enable");
    await apply(setting("Versioning"));
    await shows(setting("Versioning"), "Enabled");
    for (const content of "12345") await s3("PUT", "/photos/a.txt", content);
    await press(lifecycle, "Add");
    await lifecycle.getByLabel("Earlier versions to keep").fill("3");
    await shows(lifecycle, "2 earlier versions (2 B) will be deleted for good.");
    assert.ok(await lifecycle.getByRole("button", { name: "Apply" }).isDisabled());
    const versions = async () => (await s3("GET", "/photos?versions=")).match(/<Version>/g)?.length;
    assert.equal(await versions(), 6);
    await inspect(user, "lifecycle", lifecycle);
    await lifecycle.getByLabel("I understand").check();
    await apply(lifecycle);
    await shows(lifecycle, "All files: keep 3 earlier versions");
    await shows(setting("History"), "Kept for 100 years, unless another rule deletes earlier");
    await shows(setting("History"), "except the newest 3");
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

  await t.test("the rows for expiry and uploads name what else deletes", async () => {
    await client.editBucket("photos", { idleUploadsDays: 1 });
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
    await shows(setting("Unfinished uploads"), "Aborted after 1 day without a part");
    await inspect(user, "summaries", page.getByRole("dialog").getByRole("heading").first());
    user.assertNoErrors();
  });

  await t.test("a change does not overwrite what a program has changed meanwhile", async () => {
    const before = await s3("GET", "/photos?lifecycle=");
    await s3("PUT", "/photos?lifecycle=", before.replace("rule-1", "renamed"));
    await press(lifecycle, /^Remove.*rule-2/);
    await lifecycle.getByRole("alert").waitFor();
    await press(lifecycle, "Cancel");
    await shows(lifecycle, "(renamed)");
    await press(lifecycle, /^Remove.*rule-2/);
    await apply(lifecycle);
    await shows(setting("Expiry"), /^Never\s*Default/);
    assert.deepEqual((await s3("GET", "/photos?lifecycle=")).match(/(?<=<ID>)[^<]+/g), ["renamed"]);
  });

  await t.test("the bucket's policy opens above the settings", async () => {
    await page.getByText("More settings").click();
    await press(page.getByRole("dialog"), /policy/i);
    await page
      .getByRole("dialog", { name: /policy/i })
      .getByRole("button", { name: "Cancel" })
      .click();
    await press(page.getByRole("dialog"), "Close");
  });

  await t.test("the Rules page qualifies the history too", async () => {
    await user.goTo("Rules");
    await shows(page.getByRole("row", { name: "photos/" }), "Kept for 100 years, unless another rule deletes earlier");
    await page.getByRole("row", { name: "All files" }).getByText("Not kept", { exact: true }).waitFor();
  });
});
