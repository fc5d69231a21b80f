/** Browser tests of the console's Access page (keys and clients). */

import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../client/index.ts";
import { startCluster } from "../support/cluster.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";

test("Console: a client creates and removes a key, and an operator removes a client", async (t) => {
  const cluster = await startCluster(t, { nodes: 1 });
  const client = await cluster.registerClient();
  await client.deposit("n1", "photos/one.jpg", "one", { replicas: 1 });
  const browser = await openBrowser(t);
  const visitor = await ConsoleUser.open(browser, cluster.node("n1").api);
  const { page } = visitor;
  const { clientId } = client.credentials;
  await visitor.signInAsClient(client.credentials);
  await page.getByRole("link", { name: "Access" }).click();

  await t.test("a new key's secret is shown once, and the key works until it is removed", async () => {
    await page.getByText("No keys yet.").waitFor();
    await page.getByRole("button", { name: "Create key" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Name").fill("phone");
    await dialog.getByLabel("Folder").fill("photos");
    await visitor.assertAccessible();
    await dialog.getByRole("button", { name: "Create key" }).click();
    await dialog.getByRole("heading", { name: "Key created" }).waitFor();
    const [keyId = "", keySecret = ""] = await dialog.locator("code").allTextContents();
    assert.equal(keyId, "phone");
    await visitor.assertAccessible();
    await dialog.getByRole("button", { name: "I have saved it" }).click();
    await page.getByRole("row", { name: /phone .*photos\/: read only never/ }).waitFor();
    const headers = { authorization: `Basic ${Buffer.from(`${keyId}:${keySecret}`).toString("base64")}` };
    const read = () => fetch(`${cluster.node("n1").api}/v1/files/photos/one.jpg`, { headers });
    assert.equal((await read()).status, 200);
    await visitor.assertAccessible();
    await page.getByRole("button", { name: "Remove key phone?" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
    await page.getByText("No keys yet.").waitFor();
    assert.equal((await read()).status, 401);
  });

  await t.test("the form refuses an id that is taken", async () => {
    const api = new DepositoClient({ endpoints: [cluster.node("n1").api], ...client.credentials });
    await api.addKey({ keyId: "taken", can: "read" });
    await page.getByRole("button", { name: "Create key" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Name").fill("taken");
    await visitor.screenshot("create-key");
    await dialog.getByLabel("Folder").fill("photos/old");
    await dialog.getByRole("button", { name: "Create key" }).click();
    await dialog.getByRole("alert").getByText("taken").first().waitFor();
    await visitor.assertAccessible();
    await visitor.screenshot("create-key-note");
    await dialog.getByLabel("Access key ID").fill("");
    await dialog.getByRole("button", { name: "Create key" }).click();
    await dialog.getByRole("heading", { name: "Key created" }).waitFor();
    assert.match(await dialog.locator("code").first().innerText(), /^[\da-f-]{36}$/);
  });

  await t.test("an operator sees what will be deleted before removing a client", async () => {
    const other = await ConsoleUser.open(browser, cluster.node("n1").api, { viewport: { width: 360, height: 700 } });
    await other.signInAsOperator(cluster.secrets.DEPOSITO_ADMIN_TOKEN);
    await other.page.getByRole("link", { name: "Access" }).click();
    await other.page
      .getByRole("row", { name: new RegExp(clientId) })
      .getByRole("button", { name: /^Remove/ })
      .click();
    await other.page.getByText("This permanently deletes the client, its keys and 1 file (3 B).").waitFor();
    await other.assertAccessible();
    await other.page.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
    await other.page.getByRole("row", { name: new RegExp(clientId) }).waitFor({ state: "detached" });
    assert.equal((await client.retrieve("n1", "photos/one.jpg")).status, 401);
    const { scrollWidth, clientWidth } = await other.page.evaluate(() => document.documentElement);
    assert.equal(scrollWidth, clientWidth, "nothing is cut off on a phone");
  });
});
