/** Browser test of managing webhooks and encryption on the Cluster page. S3 requests check the effects. */

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { englishPlainFiles } from "../../cli/texts/plain-files.ts";
import { OperatorClient, type PlainFilesJson } from "../../client/index.ts";
import { signRequest } from "../api/s3/support/sign-request.ts";
import { testEncryptionKey } from "../support/cluster-options.ts";
import { listenOnFreePort } from "../support/listen-on-free-port.ts";
import { subscribeBucket } from "../support/subscribe-bucket.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";
import { root, startServer } from "./support/root-server.ts";

/** Checks the page on a phone in the dark theme, and then on a desktop in the light one. */
async function inspect(user: ConsoleUser, name: string): Promise<void> {
  for (const [width, colorScheme] of [
    [375, "dark"],
    [1280, "light"],
  ] as const) {
    await user.page.setViewportSize({ width, height: 900 });
    await user.page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
    await user.page.locator(".webhooks").evaluate((section) => section.scrollIntoView());
    await user.screenshot(`${name}-${colorScheme}`);
    await user.assertFitsWidth();
    await user.assertAccessible();
  }
}

test("Console: an operator manages webhooks and encryption", async (t) => {
  const browser = await openBrowser(t);
  const { api, s3Port: port } = await startServer(t, { DEPOSITO_ENCRYPTION_KEY: testEncryptionKey });
  const credentials = { clientId: root.id, secret: root.secret };
  const operator = new OperatorClient({ endpoints: [api], ...credentials });
  const s3 = async (method: string, url: string, body = "") => {
    const headers = signRequest({ ...credentials, port, method, url, body, nowMs: Date.now() });
    const response = await fetch(`http://127.0.0.1:${port}${url}`, { method, headers, body: body || null });
    assert.equal(response.status, 200);
    return { body: await response.text(), encryption: response.headers.get("x-amz-server-side-encryption") };
  };
  const received: string[] = [];
  const receiver = createServer((request, response) => {
    void text(request).then((body) => {
      response.writeHead(request.headers.authorization === "Bearer right" ? 200 : 401).end();
      if (JSON.parse(body).Key !== "") received.push(JSON.parse(body).Key);
      return receiver.emit("received");
    });
  });
  const hookUrl = `http://127.0.0.1:${await listenOnFreePort(receiver)}/hook`;
  const user = await ConsoleUser.open(browser, api);
  const { page } = user;
  await user.signInAsClient(credentials);
  await user.goTo("Cluster");
  const dialog = page.getByRole("dialog");
  const row = page.getByRole("table", { name: "Webhooks" }).getByRole("row", { name: "thumbs" });
  const press = (name: string) => page.getByRole("button", { name, exact: true }).click();
  const choose = (action: string) => user.choose("Actions for thumbs", action);
  const answer = async (name: string) => {
    await dialog.getByRole("button", { name, exact: true }).click();
    await dialog.waitFor({ state: "detached" });
  };
  const pause = async () => {
    await choose("Pause");
    await answer("Pause");
    await row.getByText("paused").waitFor();
  };

  await t.test("the test event reveals a wrong token, and adding the name again says that it replaces", async () => {
    const fill = async (token: string) => {
      await press("Add webhook");
      await dialog.getByLabel("Name").fill("thumbs");
      await dialog.getByLabel("URL").fill(hookUrl);
      await dialog.getByLabel("Bearer token").fill(token);
    };
    await fill("wrong");
    await answer("Add webhook");
    await choose("Send test event");
    await dialog.getByText("refused with status 401").waitFor();
    await user.assertAccessible();
    await answer("Close");
    await fill("right");
    await dialog.getByText("thumbs exists already").waitFor();
    await dialog.getByText("More settings").click();
    await dialog.getByLabel("Most events").fill("50");
    await inspect(user, "webhook-add");
    await answer("Replace webhook");
    await choose("Send test event");
    await dialog.getByText("accepted: status 200").waitFor();
    await answer("Close");
    assert.equal((await operator.webhooks.list())[0]?.limit, 50);
  });

  await t.test("the event of an upload waits during a pause, and arrives after it", async () => {
    await subscribeBucket({ ...credentials, port }, "photos", await row.getByText("arn:").innerText());
    await pause();
    await s3("PUT", "/photos/cat.jpg", "a cat");
    await row.locator("[data-name=Backlog]").getByText("1").waitFor();
    assert.equal(received.length, 0);
    await inspect(user, "webhooks");
    const arrived = once(receiver, "received");
    await choose("Resume");
    await answer("Resume");
    await arrived;
    assert.equal(received[0], "photos/cat.jpg");
    await row.locator("[data-name=Backlog]").getByText("0").waitFor();
  });

  await t.test("a removal counts the waiting events, and needs consent to discard them", async () => {
    await pause();
    await choose("Remove");
    await dialog.getByText("No events are waiting.").waitFor();
    for (const name of ["dog", "owl"]) await s3("PUT", `/photos/${name}.jpg`, name);
    const consent = dialog.getByLabel("Discard 2 waiting events");
    await consent.waitFor();
    assert.ok(await dialog.getByRole("button", { name: "Remove" }).isDisabled());
    await consent.check();
    await inspect(user, "webhook-remove");
    await answer("Remove");
    assert.deepEqual(await operator.webhooks.list(), []);
  });

  const toggleEncryption = () => page.getByRole("heading", { name: "Encryption", exact: true }).click();

  await t.test("the job encrypts the existing files, but only after a confirmation", async () => {
    await operator.editSettings({ encryption: "sse-s3" });
    await toggleEncryption();
    const fingerprint = (await operator.encryptionKeys()).nodes[0]?.key?.fingerprint;
    assert.match(
      await page.getByRole("table", { name: "Encryption keys" }).innerText(),
      new RegExp(`ok\\s.*${fingerprint}`),
    );
    await press("Encrypt existing files");
    await dialog.getByText("still plain: 3 files").waitFor();
    await inspect(user, "encryption-start");
    assert.equal((await s3("GET", "/photos/cat.jpg")).encryption, null);
    await answer("Encrypt existing files");
    await page.getByText(englishPlainFiles.none).waitFor();
    await page.getByText(englishPlainFiles.backUpAfterStop).waitFor();
    assert.deepEqual(await s3("GET", "/photos/cat.jpg"), { body: "a cat", encryption: "AES256" });
  });

  // A real job ends too soon to be watched, so these counts are made up.
  await t.test("a running job shows its progress and failures, and can be stopped", async () => {
    const plain: PlainFilesJson = { files: 40, versions: 0, bytes: 4e9, encrypting: true, failed: 0, failures: [] };
    await page.route("**/v1/cluster/plain-files", (route) => route.fulfill({ json: { ...plain, next: null } }));
    await page.reload();
    await toggleEncryption();
    await page.getByText("this section: 0%").waitFor();
    Object.assign(plain, { files: 10, failed: 1, failures: [{ client: "c", blob: "b", reason: "no space" }] });
    await page.getByText("this section: 75%").waitFor();
    await page.getByText("blob b: no space").waitFor();
    await inspect(user, "encryption-running");
    const request = page.waitForRequest("**/plain-files/job");
    await press("Stop encrypting");
    assert.deepEqual((await request).postDataJSON(), { encrypting: false });
    plain.encrypting = false;
    await page.getByText(englishPlainFiles.backUpAfterStop).waitFor();
  });
  user.assertNoErrors();
});
