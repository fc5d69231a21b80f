/** Browser tests of how the console reports lost files and files that block a drain. */

import assert from "node:assert/strict";
import { rm } from "node:fs/promises";
import { test } from "node:test";
import { startCluster } from "../support/cluster.ts";
import { removeNode } from "../support/membership.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";

test("Console: drain blockers and lost files are shown with their remedy, and an upload restores a lost file", async (t) => {
  const browser = await openBrowser(t); // opened first so that it closes before the nodes stop
  const cluster = await startCluster(t, { nodes: 3 });
  await cluster.waitConnected();
  const client = await cluster.registerClient();
  const origin = cluster.node("n1").api;
  const member = cluster.node("n3");
  const only = Buffer.from("only one node has this");
  await client.deposit("n1", "three.txt", "on every node", { replicas: 3 });

  await t.test("an operator sees which files block a drain, and that another node is needed", async () => {
    const visitor = await ConsoleUser.open(browser, origin);
    await visitor.signInAsOperator(cluster.secrets.DEPOSITO_ADMIN_TOKEN);
    assert.equal((await cluster.adminRequest("n1", "POST", "/v1/cluster/nodes/n3/drain")).status, 202);
    const blockers = visitor.page.getByRole("table", { name: "Files blocking the drain of n3" });
    await blockers.getByText(client.credentials.clientId).waitFor();
    await visitor.page.getByText("Not enough nodes can accept replicas. Add a node").waitFor();
    assert.equal(await blockers.getByText("three.txt").count(), 0, "operators do not see file names");
    await visitor.assertAccessible();
    visitor.assertNoErrors();
    assert.equal((await cluster.adminRequest("n1", "DELETE", "/v1/cluster/nodes/n3/drain")).status, 202);
    await blockers.waitFor({ state: "detached" });
    await visitor.page.context().close();
  });

  await t.test(
    "a client sees a lost file among the problems, in its language, with the advice to upload it again",
    async () => {
      await cluster.eventually("only.txt is on n3 alone", async () => {
        const { record } = await client.deposit("n3", "only.txt", only, { replicas: 1 });
        if (record.placement.every(({ node }) => node === "n3")) return true;
        await client.remove("n3", "only.txt");
        return undefined;
      });
      await member.kill();
      await rm(member.dataDir, { recursive: true });
      cluster.untrack(member);
      const removal = await removeNode(cluster, "n1", "n3", "?accept-data-loss");
      assert.equal(removal.status, 202, JSON.stringify(removal.body));
      const portuguese = await ConsoleUser.open(browser, origin, { locale: "pt-BR" });
      await portuguese.page.getByLabel("Usuário").fill(client.credentials.clientId);
      await portuguese.page.getByLabel("Senha").fill(client.credentials.secret);
      await portuguese.page.getByRole("button", { name: "Entrar" }).first().click();
      await portuguese.page.waitForURL(/#\/files\/$/);
      await portuguese.page.getByRole("link", { name: "Cluster", exact: true }).click();
      await portuguese.page.getByRole("heading", { name: "1 arquivo está perdido" }).waitFor();
      await portuguese.page.getByText("Todas as réplicas foram perdidas. Envie o arquivo novamente.").waitFor();
      await portuguese.page.context().close();
    },
  );

  const visitor = await ConsoleUser.open(browser, origin);
  const { page } = visitor;
  await visitor.signInAsClient(client.credentials);
  await visitor.goTo("Cluster");

  await t.test(
    "the table links to the lost file, whose details give the same advice and show no repair in progress",
    async () => {
      await page.getByRole("heading", { name: "1 file is lost: no intact replica is left." }).waitFor();
      const unsafe = page.getByRole("table", { name: "Files that need attention" });
      await unsafe.getByRole("row", { name: /three\.txt short of replicas/ }).waitFor();
      await visitor.assertAccessible();
      await unsafe.getByRole("link", { name: "only.txt" }).click();
      const details = page.getByRole("complementary", { name: "only.txt" });
      await details.getByText("All replicas are lost. Upload the file again.").waitFor();
      assert.equal(await details.getByText("being created").count(), 0);
      await page
        .getByRole("row", { name: /only\.txt/ })
        .getByText("lost", { exact: true })
        .waitFor();
    },
  );

  await t.test("uploading the file again restores it", async () => {
    await visitor.drop([{ name: "only.txt", type: "text/plain", bytes: only }]);
    await page.getByRole("button", { name: "Replace: only.txt" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Replace" }).click();
    await page.getByText("1 file uploaded").waitFor();
    await page
      .getByRole("row", { name: /only\.txt/ })
      .getByText("1/1")
      .waitFor();
    assert.ok((await client.retrieve("n1", "only.txt")).bytes.equals(only));
  });
});
