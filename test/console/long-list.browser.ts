/** Browser tests of the console's virtual scrolling, with a mocked listing of 25,000 entries. */

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { ConsoleUser } from "./support/console-user.ts";
import { scrollThrough } from "./support/scroll-through.ts";
import { startSingleNode } from "./support/single-node.ts";

const files = 20_000;
const folders = 5000;

test("Console: a folder with thousands of files and folders", async (t) => {
  const { browser, api, credentials } = await startSingleNode(t);
  const visitor = await ConsoleUser.open(browser, api, {}, "/console#/files/");
  const { page } = visitor;
  await mockListing(page);
  await visitor.signInAsClient(credentials);
  const focused = () => page.evaluate(() => document.activeElement?.textContent);

  await t.test("loads completely, shows folders first, and reports its length to screen readers", async () => {
    await page.locator(`[aria-rowcount="${files + folders + 1}"]`).waitFor();
    await page.getByRole("link", { name: "f-0/", exact: true }).waitFor();
    assert.ok((await page.getByRole("row").count()) < 100);
    await visitor.assertAccessible();
  });

  await t.test("shows no gaps during fast scrolling", async () => {
    const { gaps } = await scrollThrough(page, { pxPerFrame: 31_111 });
    assert.deepEqual(gaps, []);
  });

  await t.test(
    "the keyboard reaches both ends, keeps its position, and selects rows that are not rendered",
    async () => {
      await page.keyboard.press("End");
      await page.waitForFunction((name) => document.activeElement?.textContent === name, `f-${files - 1}.txt`);
      await page.keyboard.press("ArrowUp");
      assert.equal(await focused(), `f-${files - 2}.txt`);
      await page.evaluate(() => scrollTo(0, 0));
      await page.getByRole("link", { name: "f-0/", exact: true }).waitFor();
      await page.keyboard.press("ArrowUp");
      await page.waitForFunction((name) => document.activeElement?.textContent === name, `f-${files - 3}.txt`);
      await page.keyboard.press("Shift+Home");
      await page.getByText(`${(2 * folders + files - 2).toLocaleString("en-GB")} files selected`).waitFor();
    },
  );

  await t.test("the grid opens at the cursor, renders few tiles, and shows no gaps during fast scrolling", async () => {
    await page.keyboard.press("Escape");
    await page.keyboard.press("End");
    await page.waitForFunction((name) => document.activeElement?.textContent === name, `f-${files - 1}.txt`);
    await page.keyboard.press("g");
    await page.locator(`[aria-colindex="${files + folders}"] :focus`).waitFor();
    assert.ok((await page.getByRole("gridcell").count()) < 200);
    await page.evaluate(() => scrollTo(0, 0));
    assert.deepEqual((await scrollThrough(page, { pxPerFrame: 31_111 })).gaps, []);
  });

  visitor.assertNoErrors();
});

/**
 * Mocks the listing of a folder that would take minutes to fill: files `f-0.txt` and so on, and subfolders of two files
 * each.
 */
async function mockListing(page: Page): Promise<void> {
  const at = new Date(0).toISOString();
  const sum = { files: 2, bytes: 2, replicaBytes: 2 };
  const placement = [{ node: "n1", state: "present" }];
  const names = [
    ...Array.from({ length: files }, (_, each) => `f-${each}.txt`),
    ...Array.from({ length: folders }, (_, each) => `f-${each}/`),
  ].toSorted();
  const isFolder = (name: string) => name.endsWith("/");
  const recordOf = (name: string) => {
    const fields = { size: 1, etag: '"1"', sha256: "1", contentType: "text/plain", version: 1 };
    return { name, ...fields, createdAt: at, updatedAt: at, replicas: 1, state: "safe", placement };
  };
  await page.route("**/v1/records?*", (route) => {
    const query = new URL(route.request().url()).searchParams;
    const matching = names.filter((name) => name.includes(query.get("search") ?? ""));
    const from = matching.indexOf(query.get("after") ?? "") + 1;
    const some = matching.slice(from, from + Number(query.get("limit")));
    const records = some.filter((name) => !isFolder(name)).map(recordOf);
    const next = from + some.length < matching.length ? some.at(-1) : null;
    return route.fulfill({ json: { records, prefixes: some.filter(isFolder), next } });
  });
  await page.route("**/v1/usage?*", (route) => {
    const all = names.filter(isFolder).map((prefix) => ({ prefix, ...sum, modifiedAt: at }));
    return route.fulfill({ json: { files: 0, bytes: 0, replicaBytes: 0, folders: all, next: null } });
  });
}
