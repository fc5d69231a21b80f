/** Browser tests of what a visitor sees at the S3 port, and of the links to it that the console offers. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { ConsoleUser } from "./support/console-user.ts";
import { startSingleNode } from "./support/single-node.ts";

test("Console: a public folder has a link only if it works, and a visitor gets readable pages", async (t) => {
  const { browser, api, s3Port, credentials, client } = await startSingleNode(t, { withS3: true });
  const hostile = "<img src=x onerror=alert(1)> #1?.txt";
  for (const name of ["Report 2026.pdf", "Trips/Lisbon.txt", `Trips/${hostile}`])
    await client.put(`photos/${name}`, name, { replicas: 1, contentType: "text/plain" });
  await client.publish("photos/");
  const s3 = `http://127.0.0.1:${s3Port}`;
  const visitor = await ConsoleUser.open(browser, s3, {}, "/photos/");
  const { page } = visitor;

  await t.test("without a listing the console offers no link, and a visitor is told why there is no page", async () => {
    await page.getByRole("heading", { name: "This address is not public" }).waitFor();
    await visitor.assertAccessible();
    const owner = await ConsoleUser.open(browser, api, {}, "/console#/access");
    await owner.signInAsClient(credentials);
    await owner.page.getByRole("button", { name: "Update: photos/" }).press("Enter");
    const dialog = owner.page.getByRole("dialog");
    await dialog.getByText("The folder itself has no link.").waitFor();
    await owner.assertAccessible();
    await dialog.getByLabel("Index page").fill("index.html");
    await owner.page.keyboard.press("Enter");
    await dialog.getByText("The index page index.html does not exist").waitFor();
    assert.equal(await owner.page.locator(`a[href^="${s3}"]`).count(), 0);
    await dialog.getByLabel("Allow anyone to list files").press("Space");
    await owner.page.keyboard.press("Enter");
    await dialog.getByRole("link", { name: `${s3}/photos/` }).waitFor();
    await owner.assertAccessible();
  });

  await t.test("a visitor browses the listing by keyboard, and names stay text", async () => {
    await page.reload();
    await page.getByRole("heading", { name: "photos/" }).waitFor();
    await visitor.assertAccessible();
    await page.keyboard.press("Tab");
    await page.keyboard.press("Enter");
    await page.waitForURL(`${s3}/photos/Trips/`);
    await visitor.assertAccessible();
    assert.equal(await page.locator("img, script").count(), 0);
    assert.doesNotMatch(visitor.errors.join(), /Content Security Policy/);
    await page.getByRole("link", { name: hostile }).press("Enter");
    await page.getByText(`Trips/${hostile}`).waitFor();
  });

  await t.test("the root of the S3 port leads to the console", async () => {
    await page.goto(s3);
    assert.ok(page.url().startsWith(`${api}/console`), page.url());
  });
});
