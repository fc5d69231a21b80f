/** Browser tests of a folder's settings panel and the Buckets page. */

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Locator, Page } from "playwright-core";
import { S3Port } from "../minio-import/support/s3-port.ts";
import { ConsoleUser } from "./support/console-user.ts";
import { startSingleNode } from "./support/single-node.ts";

const setting = (page: Page, name: string) => page.getByRole("dialog").getByRole("region", { name, exact: true });
const shows = (row: Locator, text: string | RegExp) => row.getByText(text).first().waitFor();

test("Console: a folder's settings show what is inherited, and each change shows its dry run first", async (t) => {
  const { browser, api, credentials, client } = await startSingleNode(t, { withS3: true });
  await client.rules.set({ folder: "", keepVersionsDays: 7 });
  for (const content of ["one", "two", "three"]) await client.put("docs/a.txt", content);
  const user = await ConsoleUser.open(browser, api);
  const { page } = user;
  const { keyboard } = page;
  await user.signInAsClient(credentials);
  await page.goto(`${api}/console#/files/docs/`);
  await page.getByText("a.txt").waitFor();
  await user.choose("Folder", "Settings");

  const expiry = setting(page, "Expiry");
  await expiry.getByRole("button", { name: "Change" }).click();
  await expiry.getByLabel("Period").fill("1.5");
  await shows(expiry, "Enter a whole number from 1 to 36,500");
  await expiry.getByLabel("Period").fill("90");
  await shows(expiry, "Nothing changes now for 1 file.");
  await shows(expiry, "after 90 days. You can restore them from the trash for 7 days.");
  await expiry.getByRole("button", { name: "Apply" }).click();
  await shows(expiry, /^Deleted after 90 days$/);

  // By keyboard: a change that deletes needs consent.
  const history = setting(page, "Earlier versions");
  await shows(history, /7 days\s*Inherited from All files/);
  await user.assertAccessible();
  await history.getByRole("button", { name: "Change" }).press("Enter");
  await history.getByRole("radio").first().waitFor();
  await keyboard.press("Tab");
  await keyboard.press("ArrowDown");
  await shows(history, "2 earlier versions (6 B) will be deleted for good. This cannot be undone.");
  assert.ok(await history.getByRole("button", { name: "Apply" }).isDisabled());
  assert.deepEqual((await client.rules.list())[1], { folder: "docs/", deleteAfterDays: 90 });
  await user.assertAccessible();
  await history.getByRole("checkbox").press("Space");
  await history.getByRole("button", { name: "Apply" }).and(page.locator(":enabled")).press("Enter");
  await history.locator("form").waitFor({ state: "detached" });
  await shows(history, /^Not kept$/);
  await history.locator("button:focus", { hasText: "Change" }).waitFor();
  assert.deepEqual((await client.rules.list())[1], { folder: "docs/", keepVersionsDays: 0, deleteAfterDays: 90 });

  await page.getByText("More settings").click();
  const own = setting(page, "Own rules");
  await own.getByRole("button", { name: "Reset" }).click();
  await own.getByRole("button", { name: "Apply" }).click();
  await shows(expiry, /^Never$/);
  await page.getByRole("dialog").locator(":focus").waitFor();

  // Consent to one edit does not carry over to another.
  const lock = setting(page, "Lock");
  await lock.getByRole("button", { name: "Change" }).click();
  await shows(lock, "The lock can never be turned off");
  await lock.getByRole("checkbox").check();
  await lock.getByLabel("Who can end a lock early").selectOption("compliance");
  await shows(lock, "neither you nor any administrator");
  assert.ok(await lock.getByRole("button", { name: "Apply" }).isDisabled());
  await lock.getByRole("checkbox").check();
  await lock.getByRole("button", { name: "Apply" }).click();
  await shows(lock, "New files for 30 days (compliance)");
  await shows(history, "All, with no time limit");
  assert.ok((await client.put("docs/b.txt", "b")).lockedUntil);

  const access = setting(page, "Public access");
  await access.getByRole("button", { name: "Change" }).click();
  await access.locator("[type=submit]").click();
  await shows(access, /^Public$/);
  await user.assertAccessible();
  user.assertNoErrors();
});

test("Console: the Buckets page leads to all settings, and a restricted key sees its own without changing them", async (t) => {
  const { browser, api, credentials, client } = await startSingleNode(t);
  await client.rules.set({ folder: "logs/", deleteAfterDays: 30 });
  await client.rules.set({ folder: "logs/<b>web/", keepVersionsDays: 0.5 });
  await client.rules.set({ folder: "secret/", replicas: 1 });
  await client.rules.set({ folder: "", later: { afterDays: 30, replicas: 1 } });
  await client.put("photos/cat.txt", "a cat");
  const user = await ConsoleUser.open(browser, api);
  const { page } = user;
  await user.signInAsClient(credentials);
  await user.goTo("Buckets");
  await page.getByRole("button", { name: "Settings of logs/<b>web/" }).click();
  await shows(setting(page, "Expiry"), /Deleted after 30 days\s*Inherited from logs\//);
  await page.keyboard.press("Escape");
  await user.assertAccessible();

  await page.getByRole("button", { name: "Choose a folder" }).press("Enter");
  await page.getByRole("dialog").getByRole("button", { name: "photos" }).press("Enter");
  await page.getByRole("dialog").getByRole("group", { name: "photos" }).waitFor();
  await page.getByRole("button", { name: "Open settings" }).press("Enter");
  const later = setting(page, "Replicas later");
  await later.getByRole("button", { name: "Change" }).click();
  await later.getByLabel("Unit").selectOption("year");
  await later.getByRole("button", { name: "Apply" }).click();
  await shows(later, "1 replica after 30 years");
  await page.keyboard.press("Escape");
  user.assertNoErrors();

  const { keyId, secret } = await client.addKey({ can: "write", folder: "logs/" });
  const guest = await ConsoleUser.open(browser, api, { viewport: { width: 390, height: 800 } });
  await guest.signInAsClient({ clientId: keyId, secret });
  await guest.page.goto(`${api}/console#/buckets`);
  await guest.page.getByRole("button", { name: "Settings of logs/<b>web/" }).waitFor();
  assert.equal(await guest.page.getByText("secret/").count(), 0);
  await guest.assertAccessible();
  await guest.page.getByRole("button", { name: "Settings of logs/<b>web/" }).click();
  await shows(setting(guest.page, "Expiry"), "Deleted after 30 days");
  await shows(guest.page.getByRole("dialog"), "you can see these settings but not change them");
  assert.deepEqual(await guest.page.getByRole("dialog").getByRole("button").allInnerTexts(), ["Close"]);
  await guest.assertAccessible();
});

test("Console: a folder's settings and its trash tell of lifecycle rules that filter", async (t) => {
  const { browser, api, s3Port = 0, credentials, client } = await startSingleNode(t, { withS3: true });
  const s3 = new S3Port(s3Port);
  const action =
    "<NoncurrentVersionExpiration><NewerNoncurrentVersions>2</NewerNoncurrentVersions></NoncurrentVersionExpiration>";
  for (const [url, body] of [
    ["/box", ""],
    ["/box?versioning=", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"],
    [
      "/box?lifecycle=",
      `<LifecycleConfiguration><Rule><ID>few</ID><Status>Enabled</Status><Filter/>${action}</Rule></LifecycleConfiguration>`,
    ],
  ] as const)
    assert.equal((await s3.send("PUT", url, { body, as: credentials })).status, 200);
  await client.put("box/a.txt", "one");
  await client.remove("box/a.txt");
  const user = await ConsoleUser.open(browser, api);
  const { page } = user;
  await user.signInAsClient(credentials);
  await user.goTo("Buckets");
  await page.getByRole("button", { name: /Settings.*box/ }).click();
  await shows(setting(page, "Earlier versions"), /^The newest 2$/);
  await user.screenshot("filtered-settings");
  await page.goto(`${api}/console#/trash/box/`);
  await page.getByText("Earlier versions of each file: the newest 2.").waitFor();
  await page.getByText("After 2 newer versions", { exact: true }).waitFor();
  await user.screenshot("filtered-trash");
});

test("Console: a folder's encryption outlasts a reset of its rules, and a file's details show it", async (t) => {
  const { browser, api, credentials, client } = await startSingleNode(t, { encryption: true });
  await client.rules.set({ folder: "vault/", keepVersionsDays: 7 });
  await client.put("vault/old.txt", "old");
  const user = await ConsoleUser.open(browser, api);
  const { page } = user;
  await user.signInAsClient(credentials);
  await page.goto(`${api}/console#/files/vault/`);
  await page.getByText("old.txt").waitFor();
  await user.choose("Folder", "Settings");

  await page.getByText("More settings").click();
  const encryption = setting(page, "Encryption");
  await encryption.getByRole("button", { name: "Change" }).click();
  await encryption.getByRole("radio", { name: "Encrypt new files" }).check();
  await shows(encryption, "Existing files stay as they are.");
  await user.assertAccessible();
  await encryption.getByRole("button", { name: "Apply" }).click();
  await shows(encryption, /^New files are encrypted$/);
  const own = setting(page, "Own rules");
  await own.getByRole("button", { name: "Reset" }).click();
  await own.getByRole("button", { name: "Apply" }).click();
  await own.waitFor({ state: "detached" });
  assert.deepEqual(await client.rules.list(), [{ folder: "vault/", encryption: "sse-s3" }]);

  await client.put("vault/new.txt", "new");
  await page.reload();
  await page.getByText("new.txt").click();
  await page.getByText("With the cluster's key").waitFor();
});
