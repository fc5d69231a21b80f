/** Browser tests of publishing folders in the console. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { signRequest } from "../api/s3/support/sign-request.ts";
import { ConsoleUser } from "./support/console-user.ts";
import { startSingleNode } from "./support/single-node.ts";

test("Console: a folder is published, and made private again", async (t) => {
  const { browser, api, s3Port, credentials, client } = await startSingleNode(t, { withS3: true });
  for (const name of ["My site/index.html", "My site/old/a.txt", "photos/cat.jpg"])
    await client.put(name, `<h1>${name}</h1>`, { replicas: 1, contentType: "text/html" });
  const visitor = await ConsoleUser.open(browser, api, {}, "/console#/files/My site/");
  await visitor.signInAsClient(credentials);
  const { page } = visitor;
  const dialog = page.getByRole("dialog");
  const address = `http://127.0.0.1:${s3Port}/my-site/`;

  await t.test("a folder is published under a public name, as a website with an index page", async () => {
    await visitor.choose("Folder", "Publish");
    assert.equal(await dialog.getByLabel("Public name").inputValue(), "my-site");
    await dialog.getByLabel("Index page").fill("index.html");
    await dialog.getByLabel("Allow anyone to list files").check();
    await visitor.assertAccessible();
    await page.keyboard.press("Enter");
    await dialog.getByRole("link", { name: address }).waitFor();
    await visitor.assertAccessible();
    const answer = await fetch(address);
    assert.deepEqual([answer.status, await answer.text()], [200, "<h1>My site/index.html</h1>"]);
    const [made] = await client.publicFolders();
    assert.deepEqual([made?.list, made?.indexPage, made?.errorPage], [true, "index.html", null]);
    await page.keyboard.press("Escape");
    await page.getByRole("link", { name: "old/" }).click();
    await page.getByRole("button", { name: "Public", exact: true }).click();
    await dialog.getByText("This folder is already public because it is inside My site/").waitFor();
    await page.keyboard.press("Escape");
  });

  await t.test("a public name that is taken is refused, and the form keeps its input", async () => {
    await page.getByRole("link", { name: "All files" }).click();
    await page.getByRole("row", { name: "My site/ Public" }).waitFor();
    assert.equal(await page.getByText("Public", { exact: true }).count(), 1);
    await page.getByRole("link", { name: "photos/" }).click();
    await page.getByLabel("Select cat.jpg").check();
    await visitor.choose("Folder", "Publish");
    await dialog.getByLabel("Public name").fill("my-site");
    await dialog.getByRole("button", { name: "Publish" }).click();
    await dialog.getByText("the public name my-site is taken").waitFor();
    assert.equal(await dialog.getByLabel("Public name").inputValue(), "my-site");
    await page.keyboard.press("Escape");
    await dialog.waitFor({ state: "detached" });
    assert.equal(await page.getByLabel("Select cat.jpg").isChecked(), true, "Escape closed only the dialog");
  });

  await t.test("the Access page lists public folders, and can make them private", async () => {
    await page.getByRole("link", { name: "Access" }).click();
    await page.getByRole("row", { name: `My site/ ${address} read all files, list files` }).waitFor();
    await visitor.assertAccessible();
    await page.getByRole("button", { name: "Update: My site/" }).click();
    await dialog.getByRole("button", { name: "Make private" }).click();
    await page.getByText("No public folders.").waitFor();
    assert.equal((await fetch(address)).status, 403);
  });

  await t.test("a bucket in which anyone may write gets a warning", async () => {
    const Statement = [{ Effect: "Allow", Principal: "*", Action: "s3:PutObject", Resource: "arn:aws:s3:::photos/*" }];
    const put = { method: "PUT", url: "/photos?policy", body: JSON.stringify({ Statement }) };
    const headers = signRequest({ ...put, ...credentials, port: Number(s3Port), nowMs: Date.now() });
    assert.equal((await fetch(`http://127.0.0.1:${s3Port}${put.url}`, { ...put, headers })).status, 204);
    await page.getByRole("link", { name: "Files", exact: true }).click();
    await page.getByText("Anyone can upload, replace or delete files in photos/").waitFor();
    await visitor.assertAccessible();
    await page.getByRole("link", { name: "Access" }).first().click();
    await page.getByText("no read access, upload and delete files (*)").waitFor();
  });

  assert.deepEqual(visitor.externalRequests, []);

  await t.test("a restricted key is not offered to publish", async () => {
    const { keyId, secret } = await client.addKey({ can: "write", folder: "photos/" });
    const other = await ConsoleUser.open(browser, api, {}, "/console#/files/photos/");
    await other.signInAsClient({ clientId: keyId, secret });
    await other.page.getByRole("button", { name: "Folder", exact: true }).click();
    await other.page.getByRole("menu").waitFor();
    assert.equal(await other.page.getByRole("menuitem", { name: "Publish", exact: true }).count(), 0);
  });
});
