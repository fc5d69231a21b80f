import assert from "node:assert/strict";
import { rm } from "node:fs/promises";
import { test } from "node:test";
import { startCluster } from "../support/cluster.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";

test("Console: what holds up a drain, and a lost file, are told with what helps, and a drop brings the file back", async (t) => {
  const browser = await openBrowser(t); // the first to end, so that no page asks a node that is gone
  const cluster = await startCluster(t, { nodes: 3 });
  await cluster.waitConnected();
  const client = await cluster.registerClient();
  const origin = cluster.node("n1").api;
  const member = cluster.node("n3");
  const only = Buffer.from("only one node has this");
  await client.deposit("n1", "three.txt", "on every node", { replicas: 3 });

  await t.test("an operator sees which files hold up a drain, and that a node is lacking", async () => {
    const visitor = await ConsoleUser.open(browser, origin);
    await visitor.signInAsOperator(cluster.secrets.DEPOSITO_ADMIN_TOKEN);
    assert.equal((await cluster.adminRequest("n1", "POST", "/v1/cluster/nodes/n3/drain")).status, 202);
    const held = visitor.page.getByRole("table", { name: "n3 keeps what no other node can take" });
    await held.getByText(client.credentials.clientId).waitFor();
    await visitor.page.getByText("Too few nodes can take replicas: add one").waitFor();
    assert.equal(await held.getByText("three.txt").count(), 0, "names are the clients' own");
    await visitor.assertAccessible();
    visitor.assertNoErrors();
    assert.equal((await cluster.adminRequest("n1", "DELETE", "/v1/cluster/nodes/n3/drain")).status, 202);
    await held.waitFor({ state: "detached" });
    await visitor.page.context().close();
  });

  await t.test("a client is told of a lost file first, in its language, and that only a deposit helps", async () => {
    await cluster.eventually("only.txt is on n3 alone", async () => {
      const { record } = await client.deposit("n3", "only.txt", only, { replicas: 1 });
      if (record.placement.every(({ node }) => node === "n3")) return true;
      await client.remove("n3", "only.txt");
      return undefined;
    });
    await member.kill();
    await rm(member.dataDir, { recursive: true });
    cluster.untrack(member);
    const removal = await cluster.adminRequest("n1", "DELETE", "/v1/cluster/nodes/n3?accept-data-loss");
    assert.equal(removal.status, 202, JSON.stringify(removal.body));
    const portuguese = await ConsoleUser.open(browser, origin, { locale: "pt-BR" });
    await portuguese.page.getByLabel("Identificador do cliente").fill(client.credentials.clientId);
    await portuguese.page.getByLabel("Segredo").fill(client.credentials.secret);
    await portuguese.page.getByRole("button", { name: "Entrar" }).first().click();
    await portuguese.page.getByRole("heading", { name: "Um arquivo está perdido: deposite-o de novo." }).waitFor();
    await portuguese.page.getByText("Nenhum nó tem mais os bytes: deposite-os de novo.").waitFor();
    await portuguese.page.context().close();
  });

  const visitor = await ConsoleUser.open(browser, origin);
  const { page } = visitor;
  await visitor.signInAsClient(client.credentials);

  await t.test("the list leads to the file, which says the same, and nothing is said to be made", async () => {
    await page.getByRole("heading", { name: "One file is lost: deposit it again." }).waitFor();
    const unsafe = page.getByRole("table", { name: "Files that are not safe" });
    await unsafe.getByRole("row", { name: /three\.txt short of replicas/ }).waitFor();
    await visitor.assertAccessible();
    await unsafe.getByRole("link", { name: "only.txt" }).click();
    const details = page.getByRole("complementary", { name: "only.txt" });
    await details.getByText("No node has the bytes any more: deposit them again.").waitFor();
    assert.equal(await details.getByText("being made").count(), 0);
    await page
      .getByRole("row", { name: /only\.txt/ })
      .getByText("lost", { exact: true })
      .waitFor();
  });

  await t.test("dropped again it is safe", async () => {
    await visitor.drop([{ name: "only.txt", type: "text/plain", bytes: only }]);
    await page.getByRole("button", { name: "Replace it" }).click();
    await page.getByText("1 file deposited").waitFor();
    await page
      .getByRole("row", { name: /only\.txt/ })
      .getByText("1/1")
      .waitFor();
    assert.ok((await client.retrieve("n1", "only.txt")).bytes.equals(only));
  });
});
