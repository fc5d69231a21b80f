/** Browser tests of the answers on which somebody acts. They must hold for the cluster as it is now. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../client/index.ts";
import { startCluster } from "../support/cluster.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";
import { root, startServer } from "./support/root-server.ts";

test("Console: an operator's answers follow the cluster", async (t) => {
  const browser = await openBrowser(t);
  const cluster = await startCluster(t, { nodes: 3 });
  await cluster.waitConnected();
  const { api } = cluster.node("n1");
  const credentials = await DepositoClient.register({ endpoints: [api], label: "laptop" });
  const client = new DepositoClient({ endpoints: [api], ...credentials });
  const operator = await ConsoleUser.open(browser, api);
  const { page } = operator;
  const dialog = page.getByRole("dialog");
  await operator.signInAsOperator(cluster.secrets.DEPOSITO_ADMIN_TOKEN);

  await t.test("Remove client counts the files anew, and deletes no more than it has shown", async () => {
    await operator.goTo("Access");
    const open = page.getByRole("button", { name: "Remove client laptop?" });
    await open.waitFor();
    await client.put("one", "1");
    await open.click();
    assert.match(await dialog.innerText(), /its keys and 1 file/);
    await client.put("two", "2");
    await dialog.getByRole("button", { name: "Remove" }).click();
    await dialog.getByText("Nothing was removed").waitFor();
    assert.match(await dialog.innerText(), /its keys and 2 files/);
    assert.equal((await client.account()).files, 2);
    await operator.screenshot("remove-client");
    await dialog.getByRole("button", { name: "Remove" }).click();
    await open.waitFor({ state: "detached" });
  });

  await t.test("Activity finds a failure that another node served, among similar ones", async () => {
    const fail = async (name: string) => {
      const response = await fetch(`${cluster.node("n2").api}/v1/files/${name}`, { method: "DELETE" });
      await response.arrayBuffer();
      return response.headers.get("x-request-id") ?? "";
    };
    const id = await fail("docs/first");
    await fail("docs/second");
    await operator.goTo("Activity");
    await page.getByRole("row", { name: "DELETE /v1/files" }).getByText("2 times since").waitFor();
    await page.getByLabel("Search failures").fill(id);
    assert.match(await page.getByRole("row", { name: id }).innerText(), /DELETE \/v1\/files.*node n2/s);
  });

  await t.test("What if answers again when a node has died", async () => {
    await operator.goTo("Cluster");
    await page.getByText("What if nodes go offline?").click();
    await page.getByRole("checkbox", { name: "n2", exact: true }).check();
    const answer = page.locator(".what-if").getByRole("status");
    await answer.locator("p:not(.dim)").waitFor();
    const before = await answer.innerText();
    await cluster.node("n3").kill();
    await page.locator("[data-node=n3].down").waitFor();
    assert.notEqual(await answer.innerText(), before);
    await answer.getByText("majority").waitFor();
    await answer.scrollIntoViewIfNeeded();
    await operator.screenshot("what-if");
  });
});

test("Console: buckets show their present state, and a right on a missing one gets a question", async (t) => {
  const browser = await openBrowser(t);
  const { api } = await startServer(t);
  const credentials = { clientId: root.id, secret: root.secret };
  const client = new DepositoClient({ endpoints: [api], ...credentials });
  for (const name of ["photos", "empty"]) await client.createBucket(name);
  await client.put("photos/cat", "x".repeat(512));
  await client.put("My files/note", "text");
  const owner = await ConsoleUser.open(browser, api);
  const { page } = owner;
  await owner.signInAsClient(credentials);

  await t.test("a quota and a publication from elsewhere appear in the bucket's row", async () => {
    await owner.goTo("Buckets");
    const row = page.getByRole("table", { name: "Buckets" }).getByRole("row", { name: "photos" });
    await row.getByText("Private").waitFor();
    await client.editBucket("photos", { quotaBytes: 2048 });
    await client.publish("photos/");
    await row.getByText(/^Quota: 2\.0.KiB, 25% used$/).waitFor();
    await row.getByText("Private").waitFor({ state: "detached" });
    assert.equal(await page.getByText("Quota:").count(), 1);
    await owner.screenshot("bucket-quota");
    await owner.assertAccessible();
  });

  await owner.goTo("Access");
  const question = page.getByRole("dialog", { name: "This has consequences" });
  const forms = { "Add user": "Add user", "Create key": "Create key", "Add group": "Add group", "Add policy": "Save" };
  const saved = () => Promise.all([client.users(), client.keys(), client.groups(), client.policies.list()]);
  for (const [title, action] of Object.entries(forms))
    await t.test(`${title} asks about the missing bucket only, and saves nothing until the answer is yes`, async () => {
      const countSaved = async () => (await saved()).flat().length;
      const before = await countSaved();
      if (title === "Add policy") await page.getByRole("heading", { name: "Policies" }).click();
      await page.getByRole("button", { name: title, exact: true }).click();
      const form = page.getByRole("dialog", { name: title });
      await form.getByLabel("Name", { exact: true }).fill(title.replace(" ", "-"));
      if (title === "Add user") await form.getByRole("button", { name: "Generate" }).click();
      for (const [at, folder] of ["fotos/2026", "photos/new", "empty", "My files"].entries()) {
        if (at > 0) await form.getByRole("button", { name: "Add folder" }).click();
        await form.getByLabel(`Folder ${at + 1}`).fill(folder);
      }
      const submit = form.getByRole("button", { name: action, exact: true });
      await submit.click();
      await question.getByText("There is no bucket named fotos.").waitFor();
      assert.equal(await question.locator("p").count(), 1);
      await owner.screenshot("missing-bucket");
      await question.getByRole("button", { name: "Cancel" }).click();
      await submit.click();
      await question.waitFor();
      assert.equal(await countSaved(), before);
      await question.getByRole("button", { name: "Go ahead" }).click();
      await form.waitFor({ state: "detached" });
      assert.ok((await countSaved()) > before);
      await page.reload();
    });
});
