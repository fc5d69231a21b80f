/** Browser tests of the figures on the Cluster page, as a new user of one node and of three nodes reads them. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../client/index.ts";
import { startCluster } from "../support/cluster.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";
import { startSingleNode } from "./support/single-node.ts";

const totalsOf = ({ page }: ConsoleUser) => page.getByRole("region", { name: "Space" }).locator("dl > div");

test("Console: a single server's page labels versions, shows no false zero, and leaves out replication", async (t) => {
  const { browser, api, credentials, client } = await startSingleNode(t);
  await client.rules.set({ folder: "", keepVersionsDays: 1 });
  for (const content of ["one", "two", "three"]) await client.put("notes.txt", content);
  await client.put("docs/empty/", "");
  const user = await ConsoleUser.open(browser, api);
  const { page } = user;
  await user.signInAsClient(credentials);
  await page.keyboard.press("1");

  await page.getByRole("heading", { name: "1 file is stored, with one replica." }).waitFor();
  await page.getByText(/would lose 3 file versions\.$/).waitFor();
  assert.match(
    (await totalsOf(user).allTextContents()).join("|"),
    /^Files1 \|Earlier versions2 \(< 1 MiB\)\|File data on the disks< 1 MiB \|Free~[\d.]+ .iB $/,
  );
  await page
    .getByRole("row", { name: /< 1 MiB of file data ~.* free (?!0\.\d).*less than \d+ minutes? ago$/ })
    .waitFor();
  await page.getByText("4 in total").waitFor();
  assert.doesNotMatch(await page.getByRole("main").innerText(), /term|leader|voter|zone|What if|Events|%/);

  await Array.fromAsync(client.putMany(Array.from({ length: 40 }, (_, at) => ({ name: `batch/${at}`, source: "x" }))));
  await page.getByText("44 in total").waitFor();
  await user.assertAccessible();
  user.assertNoErrors();
});

test("Console: the page of three nodes shows the leader, the replicas, and what a node's failure would cost", async (t) => {
  const browser = await openBrowser(t);
  const cluster = await startCluster(t, { nodes: 3 });
  await cluster.waitConnected();
  const { api } = cluster.node("n1");
  const credentials = await DepositoClient.register({ endpoints: [api] });
  const client = new DepositoClient({ endpoints: [api], ...credentials });
  await client.put("everywhere.txt", "three", { replicas: 3 });
  const { placement } = await client.put("photos/one.jpg", "one", { replicas: 1 });
  await cluster.waitFullyReplicated();

  const user = await ConsoleUser.open(browser, api);
  const { page } = user;
  await user.signInAsClient(credentials);
  await page.keyboard.press("1");
  await page.getByRole("heading", { name: "All 2 files are fully replicated." }).waitFor();
  await page.getByRole("rowheader").getByText("leader", { exact: true }).waitFor();
  assert.deepEqual(await totalsOf(user).allTextContents(), ["Files2 ", "Replicas4 ", "File data on the disks< 3 MiB "]);

  await page.getByText("What if nodes go offline?").press("Enter");
  await page.getByRole("checkbox", { name: placement[0]?.node ?? "" }).press("Space");
  await page.getByText("1 file would be unreachable").waitFor();
  await page.getByRole("link", { name: "photos/one.jpg" }).waitFor();
  await user.assertAccessible();
  user.assertNoErrors();

  // An operator sees mere warnings among the files too.
  await client.remove("photos/one.jpg");
  await cluster.node("n3").kill();
  const operator = await ConsoleUser.open(browser, api);
  await operator.signInAsOperator(cluster.secrets.DEPOSITO_ADMIN_TOKEN);
  await operator.goTo("Files");
  await operator.page
    .getByRole("region", { name: "Problems" })
    .filter({ hasText: /n3 is down.*replica/ })
    .waitFor();
  await operator.assertAccessible();
  await operator.screenshot("warning-banner");
});

test("Console: a page opened after two failures shows a banner, and ranks the problems with commands to copy", async (t) => {
  const browser = await openBrowser(t);
  // No disk has this much space, so every node is full.
  const cluster = await startCluster(t, { nodes: 3, config: { limits: { minFreeBytes: 2 ** 52 } } });
  await cluster.waitConnected();
  await cluster.node("n3").kill();
  await cluster.eventually("n1 finds that n3 is down", async () => {
    const status = await cluster.statusOf(cluster.node("n1"));
    return status?.nodes.find(({ state }) => state === "down" && status.leader !== null && status.leader !== "n3");
  });
  const permissions = ["clipboard-read", "clipboard-write"];
  const user = await ConsoleUser.open(browser, cluster.node("n1").api, { permissions });
  const { page } = user;
  await user.signInAsOperator(cluster.secrets.DEPOSITO_ADMIN_TOKEN);

  await user.goTo("Files");
  const banner = page.getByRole("alert").filter({ hasText: "Writes fail" });
  await banner.waitFor();
  await user.assertAccessible();
  await user.screenshot("problem-banner");
  await banner.getByRole("link").click();

  const problems = page.getByRole("list", { name: "Problems" }).getByRole("listitem");
  await problems.getByRole("heading", { name: /n3.* is down/ }).waitFor();
  assert.match(await problems.first().innerText(), /^Critical\s+since .*Writes fail.*problems\.md#writes-fail/s);
  const opened = page.context().waitForEvent("page");
  await problems.getByRole("link", { name: "docs/problems.md#writes-fail" }).click();
  const manual = await opened;
  assert.equal(await manual.locator(":target").innerText(), "writes-fail");
  await manual.locator(":target + p").getByRole("link").click();
  await manual.locator("h2:target", { hasText: "Durability and availability" }).waitFor();
  await manual.close();
  await problems.getByRole("button", { name: /^Copy/ }).first().click();
  await problems.getByRole("button", { name: /^Copied/ }).waitFor();
  const command = await problems.locator("pre").first().innerText();
  assert.equal(await page.evaluate(() => navigator.clipboard.readText()), command.trim());
  assert.equal(
    await page.locator("[data-node=n1] meter").evaluate((meter: HTMLMeterElement) => meter.value / meter.max),
    1,
  );
  await page.getByRole("log").getByText("n3 is down").waitFor();

  for (const colorScheme of ["light", "dark"] as const) {
    await page.emulateMedia({ colorScheme });
    for (const width of [1280, 390]) {
      await page.setViewportSize({ width, height: 1500 });
      await user.assertFitsWidth();
      await user.screenshot(`problems-${colorScheme}-${width}`);
    }
    await user.assertAccessible();
  }
  user.assertNoErrors();
});
