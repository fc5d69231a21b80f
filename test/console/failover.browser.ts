/** Browser test of the console's failover to another node. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { startCluster } from "../support/cluster.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";

test("Console: when its node dies, the page and its uploads continue on another node without a new sign-in", async (t) => {
  const browser = await openBrowser(t); // opened first so that it closes before the nodes stop
  const cluster = await startCluster(t, { nodes: 3 });
  await cluster.waitConnected();
  const client = await cluster.registerClient();
  const visitor = await ConsoleUser.open(browser, cluster.node("n1").api);
  const { page } = visitor;
  await visitor.signInAsClient(client.credentials);
  const film = randomBytes(12_000_000);
  const network = await page.context().newCDPSession(page);
  const limitUploads = (uploadThroughput: number) =>
    network.send("Network.emulateNetworkConditions", {
      offline: false,
      latency: 0,
      downloadThroughput: -1,
      uploadThroughput,
    });
  await limitUploads(2_000_000);
  await visitor.drop([{ name: "film", type: "", bytes: film }]);
  await page.getByText(/^[1-9]\d?%, /).waitFor();
  visitor.assertNoErrors();
  await cluster.node("n1").kill();
  await limitUploads(-1);
  await page.getByText("1 file uploaded").waitFor();
  await page
    .getByRole("status")
    .getByText(/^Connected to n[23]$/)
    .waitFor();
  await page.keyboard.press("2");
  await page.getByRole("link", { name: "film" }).click();
  await page.getByRole("complementary", { name: "film" }).getByText("11.4 MiB").waitFor();
  assert.ok((await client.retrieve("n2", "film")).bytes.equals(film));
  await visitor.assertAccessible();
  await visitor.goTo("Cluster");
  await page.getByRole("log").getByText("Connected to 127.0.0.1").first().waitFor();
  await page.getByRole("rowheader", { name: /^n[23].*this node/ }).waitFor();
});
