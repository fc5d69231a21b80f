/** Browser tests of the console's copy buttons over plain HTTP, where browsers have no Clipboard API. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { ConsoleUser } from "./support/console-user.ts";
import { startSingleNode } from "./support/single-node.ts";

test("Console: copy buttons work outside a secure context (plain HTTP with a host name)", async (t) => {
  const { browser, api, s3Port, credentials, client } = await startSingleNode(t, { withS3: true });
  await client.put("a.txt", "for others, too", { replicas: 1 });
  const visitor = await ConsoleUser.open(browser, `http://depot.test:${new URL(api).port}`);
  const { page } = visitor;
  assert.equal(await page.evaluate(() => isSecureContext), false);
  await visitor.signInAsClient(credentials);
  await page.keyboard.press("2");
  await page.getByRole("link", { name: "a.txt" }).click();
  const pasted = async () => {
    const field = page.getByLabel("Search by name");
    await field.fill("");
    await field.press("ControlOrMeta+v");
    return await field.inputValue();
  };

  await t.test("a digest is copied", async () => {
    await page.getByRole("button", { name: "Copy: sha256" }).click();
    assert.match(await pasted(), /^[0-9a-f]{64}$/);
  });

  await t.test("a share link is shown and copied, and opens the file", async () => {
    await page.getByRole("button", { name: "Share" }).click();
    const link = await page.getByLabel("Link", { exact: true }).inputValue();
    assert.match(link, new RegExp(`^http://depot\\.test:${s3Port}/`));
    await visitor.assertAccessible();
    await page.getByRole("button", { name: "Copy: Link" }).click();
    await page.keyboard.press("Escape");
    assert.equal(await pasted(), link);
    assert.deepEqual(visitor.externalRequests, []);
    await page.goto(link);
    assert.equal(await page.textContent("body"), "for others, too");
  });
});
