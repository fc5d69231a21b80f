/** Browser tests of keys that are pressed before the next frame is drawn, as by a fast typist or on a busy computer. */

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { ConsoleUser } from "./support/console-user.ts";
import { startSingleNode } from "./support/single-node.ts";

/** Presses the keys within one frame, which real input does only by chance. Resolves once their effects are drawn. */
async function pressAtOnce(page: Page, keys: readonly string[]): Promise<void> {
  await page.evaluate(async (all) => {
    for (const key of all) {
      const dialog = document.querySelector<HTMLDialogElement>("dialog[open]");
      // The browser ignores synthetic keys, so their default actions are requested directly.
      if (dialog !== null && key === "Escape") dialog.requestClose();
      else if (key === "Enter") (document.activeElement as HTMLElement).click();
      else document.activeElement?.dispatchEvent(new KeyboardEvent("keydown", { key, bubbles: true }));
      // Rendering runs in microtasks, as it does between real keys.
      for (let turn = 0; turn < 10; turn++) await Promise.resolve();
    }
    for (let frame = 0; frame < 3; frame++) await new Promise(requestAnimationFrame);
  }, keys);
}

test("Console: keys in quick succession", async (t) => {
  const { browser, api, credentials, client } = await startSingleNode(t);
  for (const name of ["a.txt", "b.txt", "c.txt"]) await client.put(name, name, { contentType: "text/plain" });
  const user = await ConsoleUser.open(browser, api, {}, "/console#/files/");
  await user.signInAsClient(credentials);
  const { page } = user;
  const titles = () => page.getByRole("dialog").getByRole("heading", { level: 2 }).allTextContents();
  const link = page.getByRole("link", { name: "a.txt" });
  t.beforeEach(async () => {
    await page.goto(`${api}/console#/files/`);
    await page.reload();
    await link.focus();
  });

  await t.test("a dialog stays open if it was opened right after Escape closed another", async () => {
    await pressAtOnce(page, ["F2"]);
    await pressAtOnce(page, ["Escape", "Delete"]);
    assert.match((await titles()).join(), /^Delete 1 file/);
  });

  await t.test("a dialog stays open if it was opened right after another was cancelled", async () => {
    await pressAtOnce(page, ["F2"]);
    await page.getByRole("button", { name: "Cancel" }).focus();
    await pressAtOnce(page, ["Enter", "Delete"]);
    assert.match((await titles()).join(), /^Delete 1 file/);
  });

  await t.test("the viewer takes its keys at once, and can be opened again at once", async () => {
    await link.press("Enter");
    await page.getByRole("button", { name: "View" }).focus();
    await pressAtOnce(page, ["v", "ArrowRight"]);
    assert.deepEqual(await titles(), ["b.txt"]);
    await pressAtOnce(page, ["Escape", "v"]);
    assert.deepEqual(await titles(), ["b.txt"]);
  });

  await t.test("the grid takes its keys as soon as it replaces the list", async () => {
    await pressAtOnce(page, ["g", "ArrowRight"]);
    assert.equal(await page.locator("a:focus").textContent(), "b.txt");
  });

  user.assertNoErrors();
});
