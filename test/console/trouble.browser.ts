/** Browser tests of the problems in the header and the banner, and of one server's Cluster page with its backup check. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { presetActions } from "../../client/base/rights.ts";
import { type ClusterStatusJson, DepositoClient, OperatorClient } from "../../client/index.ts";
import { temporaryFolder } from "../support/serve.ts";
import { ServerProcess } from "../support/server-process.ts";
import { until } from "../support/until.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";
import { root, startServer } from "./support/root-server.ts";

const credentials = { clientId: root.id, secret: root.secret };

async function look(user: ConsoleUser, name: string): Promise<void> {
  for (const width of [360, 1001, 1280]) {
    await user.page.setViewportSize({ width, height: 900 });
    await user.assertFitsWidth();
    await user.assertAccessible();
    await user.screenshot(`trouble-${name}-${width}`);
  }
}

test("Console: a server with two disks and a backup", async (t) => {
  const server = await ServerProcess.create(t);
  const variables = { DEPOSITO_ROOT_USER: root.id, DEPOSITO_ROOT_PASSWORD: root.secret };
  const [store, browser] = await Promise.all([
    startServer(t, { DEPOSITO_BUCKETS: "lent,spare" }),
    openBrowser(t),
    server.start([temporaryFolder(t), temporaryFolder(t)], { variables }),
  ]);
  const login = { endpoints: [server.apiUrl], ...credentials };
  const [client, { remotes, mirrors }] = [new DepositoClient(login), new OperatorClient(login)];
  await client.put("photos/cat.jpg", randomBytes(3e6));
  const address = `http://127.0.0.1:${store.s3Port}/lent`;
  const key = { accessKeyId: root.id, secretAccessKey: root.secret };
  const lent = new DepositoClient({ endpoints: [store.api], ...credentials });
  await remotes.add({ name: "far", address, credentials: key, backup: true });
  await remotes.completeBackup("far");
  const user = await ConsoleUser.open(browser, server.apiUrl);
  const { page } = user;
  await user.signInAsClient(credentials);
  const state = page.getByRole("banner").getByRole("status");
  const check = page.getByRole("button", { name: "Check backup" });

  await t.test("names each severity in words on every page, also on a phone, and leads to the list", async () => {
    let severities: readonly string[] = [];
    const problem = { code: "remote-unknown", subject: "far", values: { remote: "far" }, message: "", steps: [] };
    const password = "a child's password";
    await client.addUser({ name: "bia", password, rights: [{ prefix: "photos/", actions: presetActions.read }] });
    const child = await ConsoleUser.open(browser, server.apiUrl);
    for (const each of [page, child.page])
      await each.route("**/v1/cluster", async (route) => {
        const response = await route.fetch();
        const problems = severities.map((severity) => ({ ...problem, severity }));
        await route.fulfill({ response, json: { ...((await response.json()) as ClusterStatusJson), problems } });
      });
    await state.getByText("Connected").waitFor();
    assert.equal(await page.getByLabel("Problems").count(), 0);

    severities = ["info"];
    await child.signInAsClient({ clientId: "bia", secret: password });
    await child.page.locator(".contact.live").waitFor();
    assert.equal(await child.page.locator("[data-severity]").count(), 0);
    for (const [listed, words, start] of [
      [["info"], "1 info message", /^Info: /],
      [["warning", "warning", "info"], "2 warnings", /^Warning: /],
      [["critical", "warning"], "1 critical problem", /^Critical: /],
    ] as const) {
      severities = listed;
      await page.setViewportSize({ width: 360, height: 700 });
      for (const name of ["Files", "Trash", "Buckets", "Access", "Activity"] as const) {
        await user.goTo(name);
        await state.getByRole("link", { name: words }).waitFor();
        assert.match(await page.getByLabel("Problems").innerText(), start);
      }
      await user.goTo("Buckets");
      await look(user, listed[0]);
      await state.getByRole("link").click();
      await page.getByRole("list", { name: "Problems" }).waitFor();
    }
    await child.page.getByRole("link", { name: "1 critical problem" }).waitFor();
    for (const each of [page, child.page]) await each.unrouteAll({ behavior: "wait" });
    await child.page.close();
  });

  await t.test("opens the Cluster page with space and backup, and without leader or voters", async () => {
    await user.goTo("Cluster");
    await check.waitFor();
    const titles = await page.locator(".section-head h2").allTextContents();
    assert.deepEqual(titles.slice(0, 3), ["Space", "Backup", "Nodes"]);
    await page.getByText("Free on the fullest disk").waitFor();
    assert.doesNotMatch((await page.locator(".nodes").first().textContent()) ?? "", /leader|voter|this node/);
    assert.equal(await page.getByRole("heading", { name: "Events" }).count(), 0);
  });

  await t.test("shows a check's progress, and does not pass one that a reload has cut off", async () => {
    const history = { historyFiles: 0, historyBytes: 0, skippedRemotes: [] };
    const damage = {
      damagedFiles: 0,
      damagedBackups: 0,
      damagedBackupIds: [],
      damagedPoints: [],
      lostFiles: 0,
      losses: [],
    };
    const firstPage = { files: 1, bytes: 1024 ** 2, backups: 1, ...history, ...damage, next: "more" };
    await page.route(/\/verify$/, (route) => route.fulfill({ json: firstPage }));
    await page.route(/\/verify\?after=more$/, () => undefined);
    await check.click();
    await page.getByText("1.0 MiB of about 2.9 MiB read.").waitFor();
    await user.goTo("Files");
    await user.goTo("Cluster");
    await page.getByRole("button", { name: "Stop the check" }).waitFor();
    await look(user, "checking");
    await page.reload();
    await page.getByText(/^The check of .* has not finished/).waitFor();
    await page.unrouteAll({ behavior: "ignoreErrors" });
  });

  await t.test("passes an intact backup, and remembers that after a reload", async () => {
    await check.click();
    const passed = page.getByText(/found no damage/);
    await passed.waitFor();
    await page.getByText(/^far: read 1 file \(2\.9 MiB\) and \d+ recovery point/).waitFor();
    await page.reload();
    await passed.waitFor();
    await look(user, "passed");
  });

  await t.test("reads a mirror too, and passes none that is unread, emptied or away", async () => {
    const passed = page.getByText(/found no damage/);
    const status = async () => (await new OperatorClient(login).cluster()).mirrors?.[0];
    await mirrors.add({ name: "usb", address: address.replace("lent", "spare"), credentials: key });
    await until("the mirror has a point", async () => (await status())?.until !== undefined);
    await page.reload();
    await page.getByText(/^usb: not read to the end/).waitFor();
    assert.equal(await passed.count(), 0);

    await check.click();
    await page.getByText(/^usb: read 1 file \(2\.9 MiB\)/).waitFor();
    await passed.waitFor();
    await look(user, "mirror");

    for (const part of ["data", "backups"])
      for await (const { name } of lent.list({ prefix: `spare/${part}/` })) await lent.remove(name);
    await check.click();
    await page.getByText(/^On usb, the damage affected|^usb has no recovery point/).waitFor();
    assert.equal(await passed.count(), 0);

    const away = { type: "remote-unusable", title: "The remote cannot be used", status: 422, detail: "usb is away" };
    await page.route(/\/usb\/verify$/, (route) => route.fulfill({ status: away.status, json: away }));
    await check.click();
    await page.getByText(/^The check of .* has not finished/).waitFor();
    await page.getByText(/^far: read 1 file/).waitFor();
    await page.unrouteAll({ behavior: "ignoreErrors" });
    await mirrors.remove("usb");
    await page.reload();
  });

  await t.test("names a deleted file that the backup has lost, in Portuguese too", async () => {
    await client.remove("photos/cat.jpg");
    await remotes.completeBackup("far");
    for await (const { name, size } of lent.list({ prefix: "lent/" })) if (size > 3e6) await lent.remove(name);
    await check.click();
    await page.getByText(/^The check of .* found damage/).waitFor();
    await page.getByText(/1 file cannot come back from .* Affected: photos\/cat\.jpg/).waitFor();
    assert.doesNotMatch(await page.evaluate(() => JSON.stringify(localStorage)), /cat\.jpg/);
    await page.evaluate(() => localStorage.setItem("deposito.language", "pt"));
    await page.emulateMedia({ colorScheme: "dark" });
    await page.reload();
    await page.getByText(/^A verificação de .* encontrou danos/).waitFor();
    await look(user, "damaged");
  });
});
