/** Browser tests of how the console shows unusual names: control characters, and the folder markers of S3 tools. */

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Browser } from "playwright-core";
import { ConsoleUser } from "./support/console-user.ts";
import { startSingleNode } from "./support/single-node.ts";

test("Console: bidirectional marks and control characters in names and labels are escaped everywhere", async (t) => {
  const { browser, api, credentials, client } = await startSingleNode(t, { label: "me\u001b[31m\u202eadmin" });
  const [folder, file] = ["year\u202e6202", "photo\u202egnp.exe"];
  await client.put(`${folder}/${file}`, "not a picture", { replicas: 1 });
  const { page } = await signedIn(browser, api, credentials);
  /** Asserts that neither the page's text nor its accessible names contain such a character. */
  const assertPlain = async () => {
    const html = await page.evaluate(() => [
      document.body.innerText,
      ...Array.from(document.querySelectorAll("[aria-label], [alt]"), (each) =>
        [each.getAttribute("aria-label"), each.getAttribute("alt")].join(""),
      ),
    ]);
    assert.doesNotMatch(html.join(""), /[\u001b\u202e]/);
  };
  await page.getByRole("button", { name: "me\\u001b[31m\\u202eadmin" }).waitFor();
  await page.getByRole("link", { name: "year\\u202e6202/" }).waitFor();
  await assertPlain();
  await page.getByRole("link", { name: "year\\u202e6202/" }).click();
  await page.getByRole("link", { name: "photo\\u202egnp.exe" }).click();
  await page.getByRole("complementary").getByRole("heading", { name: "photo\\u202egnp.exe" }).waitFor();
  await page.getByRole("heading", { name: "All files / year\\u202e6202" }).waitFor();
  await assertPlain();
  await page.getByRole("complementary").getByRole("button", { name: "Delete" }).click();
  await page.getByRole("heading", { name: "Delete year\\u202e6202/photo\\u202egnp.exe?" }).waitFor();
  await assertPlain();
});

test("Console: a folder created by an S3 tool is shown as empty until it has a file", async (t) => {
  const { browser, api, credentials, client } = await startSingleNode(t);
  await client.put("made/", "", { replicas: 1 });
  const { page } = await signedIn(browser, api, credentials);
  await page.getByRole("link", { name: "made/" }).click();
  await page.getByText("This folder is empty.").waitFor();
  await client.put("made/first", "1", { replicas: 1 });
  await page.getByRole("link", { name: "first" }).waitFor();
  assert.equal(await page.locator("a.name").count(), 1);
});

async function signedIn(
  browser: Browser,
  api: string,
  credentials: Parameters<ConsoleUser["signInAsClient"]>[0],
): Promise<ConsoleUser> {
  const visitor = await ConsoleUser.open(browser, api);
  await visitor.signInAsClient(credentials);
  await visitor.page.keyboard.press("2");
  return visitor;
}
