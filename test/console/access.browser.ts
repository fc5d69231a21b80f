import assert from "node:assert/strict";
import { test } from "node:test";
import { startCluster } from "../support/cluster.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";

test("Console: a client makes a key and removes it, an operator a client with its files, and both see what a node is needed for", async (t) => {
  const cluster = await startCluster(t, { nodes: 1 });
  const client = await cluster.registerClient();
  await client.deposit("n1", "photos/one.jpg", "one", { replicas: 1 });
  const browser = await openBrowser(t);
  const visitor = await ConsoleUser.open(browser, cluster.node("n1").api);
  const { page } = visitor;
  const { clientId } = client.credentials;
  await visitor.signInAsClient(client.credentials);
  await t.test("what a node is needed for is seen before it is switched off", async () => {
    await page.getByText("What if nodes are switched off?").click();
    await page.getByRole("checkbox", { name: "n1" }).check();
    await page.getByText("1 file would be out of reach").waitFor();
    await page.getByRole("link", { name: "photos/one.jpg" }).waitFor();
    await visitor.assertAccessible();
  });
  await page.getByRole("link", { name: "Access" }).click();

  await t.test("its secret is shown once, and it opens what was chosen", async () => {
    await page.getByText("There are no keys yet.").waitFor();
    await page.getByRole("button", { name: "New key" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Your name for it").fill("phone");
    await dialog.getByLabel("Folder").fill("photos");
    await visitor.assertAccessible();
    await dialog.getByRole("button", { name: "New key" }).click();
    await dialog.getByRole("heading", { name: "The new key" }).waitFor();
    const [keyId = "", keySecret = ""] = await dialog.locator("code").allTextContents();
    await visitor.assertAccessible();
    await dialog.getByRole("button", { name: "I have kept it" }).click();
    await page.getByRole("row", { name: /phone .* read photos\/ never/ }).waitFor();
    const headers = { authorization: `Basic ${Buffer.from(`${keyId}:${keySecret}`).toString("base64")}` };
    const read = () => fetch(`${cluster.node("n1").api}/v1/files/photos/one.jpg`, { headers });
    assert.equal((await read()).status, 200);
    await visitor.assertAccessible();
    await page.getByRole("button", { name: "Remove the key phone?" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
    await page.getByText("There are no keys yet.").waitFor();
    assert.equal((await read()).status, 401);
  });

  await t.test("the operator reads what goes before it does", async () => {
    const other = await ConsoleUser.open(browser, cluster.node("n1").api, { viewport: { width: 360, height: 700 } });
    await other.signInAsOperator(cluster.secrets.DEPOSITO_ADMIN_TOKEN);
    await other.page.getByRole("link", { name: "Access" }).click();
    await other.page
      .getByRole("row", { name: new RegExp(clientId) })
      .getByRole("button", { name: /^Remove/ })
      .click();
    await other.page.getByText("Its file, 3 B, and its keys are removed for good.").waitFor();
    await other.assertAccessible();
    await other.page.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
    await other.page.getByRole("row", { name: new RegExp(clientId) }).waitFor({ state: "detached" });
    assert.equal((await client.retrieve("n1", "photos/one.jpg")).status, 401);
    const { scrollWidth, clientWidth } = await other.page.evaluate(() => document.documentElement);
    assert.equal(scrollWidth, clientWidth, "nothing is cut off on a phone");
  });
});
