/** Browser test of the layout of the console's file details panel. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { ConsoleUser } from "./support/console-user.ts";
import { startSingleNode } from "./support/single-node.ts";

test("Console: the details panel stays inside the window, at the end of a long list and on a phone", async (t) => {
  const { browser, api, credentials, client } = await startSingleNode(t);
  const names = Array.from({ length: 40 }, (_, at) => `file-${10 + at}`);
  await Promise.all(names.map((name) => client.put(name, "text\n".repeat(100), { replicas: 1 })));
  for (const [width, height] of [
    [1280, 600],
    [390, 600],
  ] as const) {
    const visitor = await ConsoleUser.open(browser, api, { viewport: { width, height } });
    await visitor.signInAsClient(credentials);
    const { page } = visitor;
    await page.keyboard.press("2");
    await page.getByRole("link", { name: "file-49" }).click();
    const details = page.getByRole("complementary");
    await details.getByText("sha256").waitFor();
    await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
    const box = await details.boundingBox();
    assert.ok(box !== null && box.y >= 0 && box.y + box.height <= height, `${width}: ${JSON.stringify(box)}`);
  }
});
