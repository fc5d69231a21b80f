/** Browser test of signing in to the console with the root key. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";
import { root, startServer } from "./support/root-server.ts";

test("Console: the root key signs in as client and operator, also after a reload, and cannot be removed", async (t) => {
  const browser = await openBrowser(t);
  const visitor = await ConsoleUser.open(browser, (await startServer(t)).api);
  const { page } = visitor;
  await visitor.signInAsClient({ clientId: root.id, secret: root.secret });
  await page.reload();
  await page.getByRole("button", { name: root.id, exact: true }).waitFor();
  await page.getByRole("link", { name: "Access" }).click();
  await page.getByRole("heading", { name: "Clients" }).click();
  await page.getByRole("table", { name: "Clients" }).getByText("Root user").waitFor();
  const row = page.getByRole("row").filter({ hasText: root.id });
  await row.waitFor();
  assert.equal(await row.getByRole("button").count(), 0);
  assert.deepEqual(visitor.errors, []);
});
