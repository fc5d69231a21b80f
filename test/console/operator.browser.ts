/** Browser tests of the operator's actions in the console, and of the dark theme, the phone layout and Portuguese. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { startCluster } from "../support/cluster.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";

test("Console: an operator manages nodes and clients; the dark theme, phone layout and Portuguese work", async (t) => {
  const cluster = await startCluster(t, { nodes: 3, config: { registration: "admin" } });
  await cluster.waitConnected();
  const client = await cluster.registerClient();
  await client.deposit("n1", "photos/one.jpg", "one", { replicas: 2 });
  const browser = await openBrowser(t);
  const visitor = await ConsoleUser.open(browser, cluster.node("n1").api, { colorScheme: "dark" });
  const { page } = visitor;
  await visitor.signInAsOperator(cluster.secrets.DEPOSITO_ADMIN_TOKEN);

  await t.test("leadership is transferred to the selected node", async () => {
    await visitor.assertAccessible();
    const next = (await cluster.leader())?.id === "n2" ? "n3" : "n2";
    await page.getByRole("button", { name: `Actions for ${next}` }).click();
    await page.getByRole("button", { name: "Make leader" }).click();
    await visitor.assertAccessible();
    await page.getByRole("dialog").getByRole("button", { name: "Make leader" }).click();
    await page.locator(`[data-node=${next}]`).getByText("leader", { exact: true }).waitFor();
    assert.equal((await cluster.leader())?.id, next);
  });

  await t.test("a node can be drained, and is up again when draining is stopped", async () => {
    const card = page.locator("[data-node=n3]");
    await page.getByRole("button", { name: "Actions for n3" }).click();
    await page.getByRole("button", { name: "Drain" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Drain" }).click();
    await card.getByText("draining", { exact: true }).waitFor();
    // The drain adds and removes notices above the table, so a click could miss the menu and close it.
    await page.getByRole("button", { name: "Actions for n3" }).press("Enter");
    await page.getByRole("button", { name: "Stop draining" }).press("Enter");
    await page.getByRole("dialog").getByRole("button", { name: "Stop draining" }).click();
    await card.getByText("up", { exact: true }).waitFor();
  });

  await t.test("an operator sees no file names", async () => {
    await page.getByRole("link", { name: "Files" }).click();
    await page.getByRole("heading", { name: "Sign in as a client to see files" }).waitFor();
    await visitor.assertAccessible();
  });

  await t.test("an operator can register a client even if registration is closed", async () => {
    await page.getByText("No account yet?").click();
    await page.getByRole("button", { name: "Create client" }).click();
    await page.getByRole("heading", { name: "Client created" }).waitFor();
    await visitor.assertAccessible();
  });

  await t.test("nothing overflows in Portuguese at a phone's width", async () => {
    const options = { locale: "pt-BR", viewport: { width: 360, height: 700 } };
    const narrow = await ConsoleUser.open(browser, cluster.node("n2").api, options);
    const { clientId, secret } = client.credentials;
    await narrow.page.getByLabel("Usuário").fill(clientId);
    await narrow.page.getByLabel("Senha").fill(secret);
    await narrow.page.getByRole("button", { name: "Entrar" }).first().click();
    await narrow.page.getByRole("link", { name: "photos/" }).waitFor();
    await narrow.page.getByRole("link", { name: "Cluster" }).click();
    await narrow.page.getByRole("heading", { name: "1 arquivo está totalmente replicado." }).waitFor();
    for (const hash of ["#/cluster", "#/files/photos/", "#/files/photos/one.jpg"]) {
      await narrow.page.evaluate((to) => {
        location.hash = to;
      }, hash);
      await narrow.page.getByRole("main").locator("h1, h2").first().waitFor();
      const overflow = await narrow.page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
      assert.ok(overflow <= 0, `${hash} is ${overflow} px too wide`);
      await narrow.assertAccessible();
    }
    narrow.assertNoErrors();
  });

  await t.test("a client whose secret is replaced is signed out with a message", async () => {
    const other = await cluster.registerClient();
    const guest = await ConsoleUser.open(browser, cluster.node("n2").api);
    await guest.signInAsClient(other.credentials);
    await guest.page.evaluate(async ({ clientId, secret }) => {
      const authorization = `Basic ${btoa(`${clientId}:${secret}`)}`;
      await fetch("/v1/clients/me/secret", { method: "POST", headers: { authorization } });
    }, other.credentials);
    await guest.page.getByRole("alert").getByText("You were signed out").waitFor();
    assert.equal(await guest.page.evaluate(() => localStorage.getItem("deposito.session")), '{"hasExpired":true}');
  });

  await t.test("a permanently lost node is removed, accepting data loss", async () => {
    await page.keyboard.press("1");
    await client.deposit("n1", "three.txt", "three", { replicas: 3 });
    await cluster.node("n3").kill();
    await page.locator("[data-node=n3].down").waitFor();
    await page.getByRole("button", { name: "Actions for n3" }).click();
    await page.getByRole("button", { name: "Remove" }).click();
    await page.getByLabel("n3 is permanently lost").check();
    await visitor.assertAccessible();
    await page.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
    await page.getByText("Without n3, 1 file will stay short of replicas").waitFor();
    await page.getByRole("button", { name: "Go ahead" }).click();
    await page.locator("[data-node=n3]").waitFor({ state: "detached" });
    await page.getByRole("log").getByText("n3 left the cluster").waitFor();
    for (const error of visitor.errors.splice(0)) assert.match(error, /status of 409/);
  });

  await t.test("the browser logged no errors, and sent requests to the node only", () => visitor.assertNoErrors());
});
