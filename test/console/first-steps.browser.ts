/** Browser test of a new server's three steps, and of what one server or a limited user is not shown. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { presetActions } from "../../client/base/rights.ts";
import { DepositoClient } from "../../client/index.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";
import { root, startServer } from "./support/root-server.ts";

const credentials = { clientId: root.id, secret: root.secret };
const phone = { viewport: { width: 360, height: 700 }, colorScheme: "dark" } as const;

async function look(user: ConsoleUser, name: string): Promise<void> {
  await user.screenshot(`first-steps-${name}`);
  await user.assertAccessible();
  await user.assertFitsWidth();
}

test("Console: a new server", async (t) => {
  const browser = await openBrowser(t);
  const { api } = await startServer(t);
  const client = new DepositoClient({ endpoints: [api], ...credentials });
  const owner = await ConsoleUser.open(browser, api);
  const { page } = owner;
  const dialog = page.getByRole("dialog");
  const steps = page.getByRole("region", { name: "First steps" });
  await owner.signInAsClient(credentials);

  await t.test("shows three steps, and invites no upload outside a bucket", async () => {
    await steps.waitFor();
    const titles = await steps.getByRole("heading", { level: 3 }).allTextContents();
    assert.deepEqual(titles, ["Create a bucket", "Connect an application", "Back up"]);
    assert.doesNotMatch(await page.getByRole("main").innerText(), /empty|Upload|Drop/);
    await look(owner, "empty");
  });

  await t.test("keeps the later steps after the first, also after a reload", async () => {
    await steps.getByRole("button", { name: "New bucket" }).click();
    await dialog.getByLabel("Bucket name").fill("photos");
    await dialog.getByRole("button", { name: "Create", exact: true }).click();
    await steps.getByText("Done").waitFor();
    await page.reload();
    await steps.waitFor();
    assert.deepEqual(await steps.locator("li button").allTextContents(), ["Get a key", "Set up backup"]);
  });

  await t.test("remembers that the steps were skipped", async () => {
    const other = await ConsoleUser.open(browser, api, phone);
    await other.signInAsClient(credentials);
    await other.page.evaluate(() => localStorage.setItem("deposito.language", "pt"));
    await other.page.reload();
    const skip = other.page.getByRole("button", { name: "Pular estes passos" });
    await skip.waitFor();
    await look(other, "phone");
    await skip.click();
    await other.page.reload();
    for (const name of ["photos/", "Cluster"]) await other.page.getByRole("link", { name }).waitFor();
    await other.page.locator(".contact.live").waitFor();
    assert.equal(await skip.count(), 0);
    await other.page.close();
  });

  await t.test("shows a child its files with their replica count, and nothing of rights or nodes", async () => {
    await client.put("photos/cat.txt", "a cat");
    const password = "a child's password";
    await client.addUser({ name: "bia", password, rights: [{ prefix: "photos/", actions: presetActions.read }] });
    const child = await ConsoleUser.open(browser, api, phone);
    await child.signInAsClient({ clientId: "bia", secret: password });
    await child.page.getByText("1/1").waitFor();
    await child.page.locator(".contact.live").waitFor();
    await look(child, "child");
    await child.page.setViewportSize({ width: 1280, height: 800 });
    await child.page.getByRole("link", { name: "cat.txt" }).click();
    await child.page.getByText("a cat").waitFor();
    assert.doesNotMatch(await child.page.locator("body").innerText(), /Cluster|access to|\bn1\b|Version/);
    await look(child, "details");
    await child.page.close();
  });

  await t.test("offers one way to add a machine", async () => {
    await owner.goTo("Cluster");
    await page.getByRole("button", { name: "Invite machine" }).waitFor();
    assert.equal(await page.getByRole("button", { name: "Add node" }).count(), 0);
    await look(owner, "cluster");
    await owner.goTo("Files");
  });

  await t.test("ends the steps when all are done, and still shows the new secret", async () => {
    const store = await startServer(t, { DEPOSITO_BUCKETS: "lent" });
    await steps.getByRole("button", { name: "Set up backup" }).click();
    await dialog.getByLabel("Address of the bucket").fill(`http://127.0.0.1:${store.s3Port}/lent`);
    await dialog.getByLabel("Access key").fill(root.id);
    await dialog.getByLabel("Secret key").fill(root.secret);
    await dialog.getByRole("button", { name: "Test and start" }).click();
    await dialog.getByRole("button", { name: /saved/ }).click();
    await dialog.getByRole("button", { name: "Close" }).click();
    await steps.getByText(/^Backed up until/).waitFor();
    await steps.getByRole("button", { name: "Get a key" }).click();
    assert.equal(await dialog.getByLabel("Rights 1").inputValue(), "read");
    await dialog.getByLabel("Rights 1").selectOption("write");
    await dialog.getByText("delete the files of every bucket").waitFor();
    await look(owner, "key");
    await dialog.getByRole("button", { name: "Create key" }).click();
    await page.locator(".first-steps").waitFor({ state: "detached" });
    await dialog.getByRole("button", { name: "I have saved it" }).click();
    owner.assertNoErrors();
  });
});
