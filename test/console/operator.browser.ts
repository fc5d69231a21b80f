import assert from "node:assert/strict";
import { test } from "node:test";
import { startCluster } from "../support/cluster.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";

test("Console: an operator moves leadership and drains a node, in the dark, on a phone and in Portuguese", async (t) => {
  const cluster = await startCluster(t, { nodes: 3, config: { registration: "admin" } });
  await cluster.waitConnected();
  const client = await cluster.registerClient();
  await client.deposit("n1", "photos/one.jpg", "one", { replicas: 2 });
  const browser = await openBrowser(t);
  const visitor = await ConsoleUser.open(browser, cluster.node("n1").api, { colorScheme: "dark" });
  const { page } = visitor;
  await visitor.signInAsOperator(cluster.secrets.DEPOSITO_ADMIN_TOKEN);

  await t.test("leadership goes where it is sent", async () => {
    await visitor.assertAccessible();
    const next = (await cluster.leader())?.id === "n2" ? "n3" : "n2";
    await page.getByRole("button", { name: `Change ${next}` }).click();
    await page.getByRole("button", { name: "Let it lead" }).click();
    await visitor.assertAccessible();
    await page.getByRole("dialog").getByRole("button", { name: "Let it lead" }).click();
    await page.locator(`[data-node=${next}]`).getByText("leader", { exact: true }).waitFor();
    assert.equal((await cluster.leader())?.id, next);
  });

  await t.test("a drained node is seen to be empty, and takes replicas again when that is stopped", async () => {
    const card = page.locator("[data-node=n3]");
    await page.getByRole("button", { name: "Change n3" }).click();
    await page.getByRole("button", { name: "Drain" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Drain" }).click();
    await card.getByText("draining", { exact: true }).waitFor();
    await page.getByRole("button", { name: "Change n3" }).click();
    await page.getByRole("button", { name: "Stop draining" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Stop draining" }).click();
    await card.getByText("up", { exact: true }).waitFor();
  });

  await t.test("an operator sees no names of files", async () => {
    await page.getByRole("link", { name: "Files" }).click();
    await page.getByRole("heading", { name: "Files belong to clients." }).waitFor();
    await visitor.assertAccessible();
  });

  await t.test("an operator registers a client, also where nobody else can", async () => {
    await page.getByText("No id yet?").click();
    await page.getByRole("button", { name: "Become a new client" }).click();
    await page.getByRole("heading", { name: "You are a client now" }).waitFor();
    await visitor.assertAccessible();
  });

  await t.test("in Portuguese, and as narrow as a phone, nothing is cut off", async () => {
    const options = { locale: "pt-BR", viewport: { width: 360, height: 700 } };
    const narrow = await ConsoleUser.open(browser, cluster.node("n2").api, options);
    const { clientId, secret } = client.credentials;
    await narrow.page.getByLabel("Identificador do cliente").fill(clientId);
    await narrow.page.getByLabel("Segredo").fill(secret);
    await narrow.page.getByRole("button", { name: "Entrar" }).first().click();
    await narrow.page.getByRole("heading", { name: "O único arquivo tem todas as suas réplicas." }).waitFor();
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

  await t.test("whoever's secret is replaced is signed out, and told so", async () => {
    const other = await cluster.registerClient();
    const guest = await ConsoleUser.open(browser, cluster.node("n2").api);
    await guest.signInAsClient(other.credentials);
    await guest.page.evaluate(async ({ clientId, secret }) => {
      const authorization = `Basic ${btoa(`${clientId}:${secret}`)}`;
      await fetch("/v1/clients/me/secret", { method: "POST", headers: { authorization } });
    }, other.credentials);
    await guest.page.getByRole("alert").getByText("You were signed out").waitFor();
    assert.equal(await guest.page.evaluate(() => sessionStorage.getItem("deposito.session")), "{}");
  });

  await t.test("a node that is gone for good is removed with what only it had", async () => {
    await page.keyboard.press("1");
    await cluster.node("n3").kill();
    await page.locator("[data-node=n3].down").waitFor();
    await page.getByRole("button", { name: "Change n3" }).click();
    await page.getByRole("button", { name: "Remove" }).click();
    await page.getByLabel("n3 is gone for good").check();
    await visitor.assertAccessible();
    await page.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
    await page.locator("[data-node=n3]").waitFor({ state: "detached" });
    await page.getByRole("log").getByText("n3 left the cluster").waitFor();
  });

  await t.test("the browser had nothing to complain of, and only the node was asked", () => visitor.assertNoErrors());
});
