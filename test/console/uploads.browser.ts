/** Browser tests of the console's uploads of many small files, which travel in batches. */

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import type { Request, Route } from "playwright-core";
import { DepositoClient, OperatorClient } from "../../client/index.ts";
import { startCluster } from "../support/cluster.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";

const archiveRoute = "**/v1/archive";

function filesOf(prefix: string, count = 12) {
  return Array.from({ length: count }, (_, at) => ({
    name: `${prefix}-${at}.txt`,
    type: "text/plain",
    bytes: Buffer.from(`${prefix} ${at}`),
  }));
}

test("Console: small files upload in batches", async (t) => {
  const browser = await openBrowser(t); // opened first so that it closes before the node stops
  const cluster = await startCluster(t, { nodes: 1 });
  const { api } = cluster.node("n1");
  const credentials = await DepositoClient.register({ endpoints: [api] });
  const client = new DepositoClient({ endpoints: [api], ...credentials });
  const operator = new OperatorClient({ endpoints: [api], adminToken: cluster.secrets.DEPOSITO_ADMIN_TOKEN });
  // A host name other than localhost makes the page insecure, so it has no Web Crypto.
  const plainOrigin = api.replace("127.0.0.1", "node.test");
  const user = await ConsoleUser.open(browser, api, {}, "/console#/files/");
  await user.signInAsClient(credentials);
  const { page } = user;
  const stored = async (prefix: string) => (await client.page({ prefix, limit: 1000 })).records;
  const dismiss = () => page.getByRole("button", { name: "Dismiss" }).click();

  await t.test("300 files take a few requests, which carry each file's digest, over plain HTTP too", async () => {
    const plainUser = await ConsoleUser.open(browser, plainOrigin, {}, "/console#/files/");
    await plainUser.signInAsClient(credentials);
    for (const [prefix, uploader] of Object.entries({ secure: user, plain: plainUser })) {
      const bodies: string[] = [];
      await uploader.page.route(archiveRoute, async (route) => {
        bodies.push(route.request().postData() ?? "");
        await route.continue();
      });
      const files = filesOf(`${prefix}/file`, 300);
      await uploader.drop(files);
      await uploader.page.getByRole("dialog").getByRole("button", { name: "Upload" }).click();
      await uploader.page.getByText("300 files uploaded").waitFor();
      await uploader.page.unroute(archiveRoute);
      assert.equal(bodies.length, 2);
      const sent = bodies.join();
      for (const { bytes } of files) assert.ok(sent.includes(createHash("sha256").update(bytes).digest("hex")));
      const records = await stored(prefix);
      assert.equal(records.length, 300);
      assert.match(records[0]?.contentType ?? "", /^text\/plain/);
    }
    await plainUser.page.close();
    await dismiss();
  });

  await t.test("only files with different content are asked about, and replaced on request", async () => {
    const files = filesOf("ask");
    for (const [at, { name, bytes }] of files.slice(0, 10).entries()) await client.put(name, at < 9 ? "other" : bytes);
    await user.drop(files);
    await page.getByText("9 need attention").waitFor();
    await page.getByText("already uploaded").waitFor();
    await user.assertAccessible();
    assert.equal((await stored("ask-0"))[0]?.size, "other".length);
    await client.put("ask-0.txt", "changed meanwhile");
    await page.getByRole("button", { name: "Replace all 9" }).press("Enter");
    await page
      .getByRole("dialog", { name: "Replace 9 files?" })
      .getByRole("button", { name: "Replace" })
      .press("Enter");
    await page.getByText("the existing file has changed").waitFor();
    await page.getByRole("button", { name: "Skip: ask-0.txt" }).press("Enter");
    await page.getByText("11 files uploaded, 1 skipped").waitFor();
    assert.equal(await (await client.get("ask-1.txt")).text(), "ask 1");
    assert.equal(await (await client.get("ask-0.txt")).text(), "changed meanwhile");
    await dismiss();
  });

  await t.test("a file that the node refuses gets its own error, and the others are stored", async () => {
    const tooLong = { name: "x".repeat(2000), type: "text/plain", bytes: Buffer.from("x") };
    await user.drop([tooLong, ...filesOf("mixed")]);
    await page.getByText("This name is not allowed").waitFor();
    await page.getByText("12 of 13 uploaded").waitFor();
    await page.getByRole("button", { name: "Cancel: xxx" }).press("Enter");
    await dismiss();
  });

  await t.test("a file that is deleted or changed after it was picked fails, and is not stored", async () => {
    const folder = mkdtempSync(join(tmpdir(), "deposito-uploads-"));
    t.after(() => rmSync(folder, { recursive: true }));
    const files = [...filesOf("picked"), { name: "picked-empty.txt", bytes: "" }];
    for (const { name, bytes } of files) writeFileSync(join(folder, name), bytes);
    const picker = await page.evaluateHandle(() =>
      document.body.appendChild(Object.assign(document.createElement("input"), { type: "file", multiple: true })),
    );
    await picker.setInputFiles(files.map(({ name }) => join(folder, name)));
    rmSync(join(folder, "picked-2.txt"));
    await picker.evaluate((input) => input.files?.[3]?.size);
    writeFileSync(join(folder, "picked-3.txt"), "longer than it was");
    utimesSync(join(folder, "picked-3.txt"), 1, 1);
    await picker.evaluate((input) => {
      const dataTransfer = new DataTransfer();
      for (const file of input.files ?? []) dataTransfer.items.add(file);
      input.remove();
      // Without entries, the page uses the picked files themselves.
      Object.defineProperty(dataTransfer, "items", { value: [] });
      document.body.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true }));
    });
    await page.getByText("11 of 13 uploaded").waitFor();
    await page.getByText("2 need attention").waitFor();
    await page.getByRole("alert").getByText("changed or deleted after you chose it").waitFor();
    const sizes = Object.fromEntries((await stored("picked")).map(({ name, size }) => [name, size]));
    assert.deepEqual(
      [sizes["picked-2.txt"], sizes["picked-3.txt"], sizes["picked-empty.txt"]],
      [undefined, undefined, 0],
    );
    await page.getByRole("button", { name: "Cancel all" }).click();
    await dismiss();
  });

  await t.test("files above the quota share one message, and are retried in a batch", async () => {
    const requests: string[] = [];
    const record = (request: Request) => requests.push(request.method());
    page.on("request", record);
    await operator.editClient(credentials.clientId, { quotaBytes: 1 });
    await user.drop(filesOf("quota"));
    await page.getByText("12 need attention").waitFor();
    assert.equal(await page.locator(".deposits").getByRole("alert").count(), 1);
    await user.assertAccessible();
    await operator.editClient(credentials.clientId, { quotaBytes: null });
    await page.getByRole("button", { name: "Retry all" }).click();
    await page.getByText("12 files uploaded").waitFor();
    page.off("request", record);
    assert.deepEqual(
      requests.filter((method) => method !== "GET"),
      ["POST", "POST"],
    );
    await dismiss();
  });

  await t.test("files go one by one if a proxy refuses the batch", async () => {
    await page.route(archiveRoute, (route) => route.fulfill({ status: 413, body: "too large" }));
    await user.drop(filesOf("proxy"));
    await page.getByText("12 files uploaded").waitFor();
    assert.equal((await stored("proxy")).length, 12);
    await page.unroute(archiveRoute);
    await dismiss();
  });

  await t.test("a batch whose response is lost is sent again, and nothing is asked or stored twice", async () => {
    const loseResponse = async (route: Route) => {
      await route.fetch();
      await route.abort();
    };
    await page.route(archiveRoute, loseResponse, { times: 1 });
    await user.drop(filesOf("lost"));
    await page.getByText("12 files uploaded").waitFor();
    for (const { createdAt, updatedAt } of await stored("lost")) assert.equal(updatedAt, createdAt);
    await dismiss();
  });

  await t.test("one file of an interrupted batch can be cancelled, and the others continue", async () => {
    await page.route(archiveRoute, (route) => route.abort());
    await user.drop(filesOf("cancel"));
    await page.getByText("retrying: no response").first().waitFor();
    await page.getByRole("button", { name: "Cancel: cancel-3.txt" }).press("Enter");
    await page.unroute(archiveRoute);
    await page.getByText("11 files uploaded, 1 cancelled").waitFor();
    assert.deepEqual([(await stored("cancel")).length, await stored("cancel-3")], [11, []]);
  });

  for (const error of user.errors.splice(0)) assert.match(error, /Failed to load resource/);
  user.assertNoErrors();
});

test("Console: when the leader dies while batches are in flight, every file is stored once", async (t) => {
  const browser = await openBrowser(t); // opened first so that it closes before the nodes stop
  const cluster = await startCluster(t, { nodes: 3 });
  await cluster.waitConnected();
  const { credentials } = await cluster.registerClient();
  const leader = await cluster.waitForLeader();
  const user = await ConsoleUser.open(browser, leader.api, {}, "/console#/files/");
  await user.signInAsClient(credentials);
  const dieBeforeResponding = async (route: Route) => {
    await route.fetch();
    await leader.kill();
    await route.abort();
  };
  await user.page.route(archiveRoute, dieBeforeResponding, { times: 1 });
  const files = filesOf("many/file", 600);
  await user.drop(files);
  await user.page.getByRole("dialog").getByRole("button", { name: "Upload" }).click();
  await user.page.getByText("600 files uploaded").waitFor();
  const client = new DepositoClient({ endpoints: cluster.members.map(({ api }) => api), ...credentials });
  const { records } = await client.page({ limit: 1000 });
  assert.deepEqual(
    Object.fromEntries(records.map(({ name, sha256 }) => [name, sha256])),
    Object.fromEntries(files.map(({ name, bytes }) => [name, createHash("sha256").update(bytes).digest("hex")])),
  );
  for (const { createdAt, updatedAt } of records) assert.equal(updatedAt, createdAt);
});
