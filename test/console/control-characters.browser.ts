import assert from "node:assert/strict";
import { test } from "node:test";
import type { Browser } from "playwright-core";
import { ConsoleUser } from "./support/console-user.ts";
import { startSingleNode } from "./support/single-node.ts";

test("Console: marks and control characters in names and labels are seen as what they are, everywhere", async (t) => {
  const { browser, api, credentials, client } = await startSingleNode(t, { label: "me\u001b[31m\u202eadmin" });
  const [folder, file] = ["year\u202e6202", "photo\u202egnp.exe"];
  await client.put(`${folder}/${file}`, "not a picture", { replicas: 1 });
  const { page } = await signedIn(browser, api, credentials);
  /** No text on the page, nor what is read aloud of it, has such a character. */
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

test("Console: a folder that an S3 program has made is empty until a file is in it", async (t) => {
  const { browser, api, credentials, client } = await startSingleNode(t);
  await client.put("made/", "", { replicas: 1 });
  const { page } = await signedIn(browser, api, credentials);
  await page.getByRole("link", { name: "made/" }).click();
  await page.getByText("Nothing is here yet.").waitFor();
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
