/** Browser tests of what the console hands out: quotas, invitations, and a new key's settings for S3 programs. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../client/index.ts";
import { startCluster } from "../support/cluster.ts";
import { freePorts } from "../support/free-ports.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";

test("Console: an operator sets a quota and invites a machine, and a new key comes with settings", async (t) => {
  const browser = await openBrowser(t);
  const [port = 0] = await freePorts(1);
  const cluster = await startCluster(t, {
    nodes: 1,
    mapNodes: (nodes) => nodes.map((node) => ({ ...node, s3: { host: "127.0.0.1", port } })),
  });
  const { api } = cluster.node("n1");
  const credentials = await DepositoClient.register({ endpoints: [api], label: "laptop" });
  const client = new DepositoClient({ endpoints: [api], ...credentials });
  await client.put("photos/one.jpg", "x".repeat(2048), { replicas: 1 });
  const operator = await ConsoleUser.open(browser, api);
  await operator.signInAsOperator(cluster.secrets.DEPOSITO_ADMIN_TOKEN);
  const { page } = operator;
  const dialog = page.getByRole("dialog");

  await t.test("an invitation shows the line for the new machine", async () => {
    await page.getByRole("button", { name: "Invite machine" }).press("Enter");
    await dialog.getByLabel("Expires").selectOption("In 1 day");
    const sent = page.waitForResponse("**/v1/cluster/invitations");
    await dialog.getByRole("button", { name: "Create invitation" }).press("Enter");
    const response = await sent;
    const { token } = (await response.json()) as { token: string };
    assert.deepEqual(response.request().postDataJSON(), { expiresInSeconds: 86_400 });
    assert.equal(await dialog.locator("pre").textContent(), `deposito server /data --join ${token}\n`);
    await dialog.getByText("so no other machine can join it").waitFor();
    await operator.assertAccessible();
    await page.keyboard.press("Escape");
    await dialog.getByRole("button", { name: "Close" }).click();
  });

  await t.test("a quota shows its effect before it applies, and can be removed", async () => {
    await page.getByRole("link", { name: "Access" }).click();
    const edit = page.getByRole("button", { name: "Quota of laptop" });
    await edit.press("Enter");
    // The dialog opens after a request. Until then, 1 is the shortcut of the first page.
    await dialog.locator("input:focus").waitFor();
    await page.keyboard.type("1,5");
    await dialog.getByLabel("Unit").selectOption("KiB");
    await dialog.getByText("The client is 512 B over this quota.").waitFor();
    await operator.assertAccessible();
    await dialog.getByRole("textbox").press("Enter");
    await page.getByRole("row", { name: /laptop .* 1\.5 KiB, 133% used/ }).waitFor();
    await operator.assertAccessible();
    assert.equal((await client.account()).quotaBytes, 1536);
    const user = await ConsoleUser.open(browser, api);
    await user.signInAsClient(credentials);
    await user.drop([{ name: "two.jpg", type: "", bytes: Buffer.from("two") }]);
    await user.page.getByText("This would exceed your quota.").waitFor();
    await user.page.context().close();
    await edit.press("Enter");
    await dialog.getByRole("textbox").fill("");
    await page.keyboard.press("Enter");
    await page.getByRole("row", { name: /laptop .* none/ }).waitFor();
    assert.equal((await client.account()).quotaBytes, null);
    operator.assertNoErrors();
  });

  await t.test("a new key comes with the commands for each S3 program", async () => {
    await client.put("My photos/one.jpg", "x");
    const user = await ConsoleUser.open(browser, api, {}, "/console#/access");
    await user.signInAsClient(credentials);
    const created = user.page.getByRole("dialog");
    await user.page.getByRole("button", { name: "Create key" }).press("Enter");
    await created.getByLabel("Name").fill("Living room");
    await created.getByLabel("Folder").fill("My photos");
    await user.page.keyboard.press("Enter");
    await created.getByText("aws --profile deposito-living-room s3 ls 's3://all-files/My photos/'").waitFor();
    await user.assertAccessible();
    await created.getByRole("radio", { name: "aws" }).press("ArrowRight");
    await user.page.keyboard.press("ArrowRight");
    const [keyId, secret] = await created.locator("code").allTextContents();
    await created.getByText(`mc alias set deposito-living-room http://127.0.0.1:${port} ${keyId} ${secret}`).waitFor();
    user.assertNoErrors();
  });
});
