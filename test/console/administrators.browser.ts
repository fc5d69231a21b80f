/** Browser test of a second administrator. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../client/index.ts";
import { InProcessServer, root } from "../server/in-process-server.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";

test("Console: root makes a second administrator, who manages users and clients until she steps down", async (t) => {
  const browser = await openBrowser(t);
  const server = await InProcessServer.create(t);
  await server.start();
  await server.client().put("taxes/return.txt", "text");
  const key = { id: "ana", secret: "a long password" };
  const statuses = () =>
    Promise.all(
      ["/taxes/return.txt", "/minio/admin/v3/list-canned-policies"].map(
        async (url) => (await server.s3("GET", url, { key })).status,
      ),
    );
  const signIn = async ({ id, secret }: typeof key) => {
    const user = await ConsoleUser.open(browser, server.apiUrl, {}, "/console#/access");
    await user.signInAsClient({ clientId: id, secret });
    return user;
  };
  const addUser = async ({ page }: ConsoleUser, name: string) => {
    const dialog = page.getByRole("dialog");
    await page.getByRole("button", { name: "Add user" }).click();
    await dialog.getByLabel("Name").fill(name);
    await dialog.getByLabel("Password").fill(key.secret);
    for (const button of ["Remove row 1", "Add user", "I have saved it"])
      await dialog.getByRole("button", { name: button }).click();
  };
  const change = async (user: ConsoleUser, name: string) => {
    await user.page.getByRole("button", { name: "Actions for ana" }).click();
    await user.page.getByRole("menuitem", { name }).click();
    const confirm = user.page.getByRole("button", { name });
    await confirm.waitFor();
    await user.assertAccessible();
    await user.screenshot(name);
    await confirm.click();
  };

  const owner = await signIn(root);
  await addUser(owner, "ana");
  await owner.page.setViewportSize({ width: 390, height: 800 });
  await owner.page.emulateMedia({ colorScheme: "dark" });
  await change(owner, "Make administrator");
  await owner.page.getByRole("rowheader", { name: /ana\s*Administrator/ }).waitFor();
  assert.deepEqual(await statuses(), [200, 200]);

  const ana = await signIn(key);
  await ana.page.getByRole("heading", { name: "Clients" }).click();
  const clients = ana.page.getByRole("table", { name: "Clients" });
  await clients.waitFor();
  await addUser(ana, "bob");
  await change(ana, "Make ordinary user");
  await clients.waitFor({ state: "detached" });
  assert.deepEqual(await statuses(), [403, 403]);
});

test("Console: disabling, demoting and removing an administrator name her keys, and can remove them", async (t) => {
  const browser = await openBrowser(t);
  const server = await InProcessServer.create(t);
  await server.start();
  const actions = Object.entries({ ana: "Disable", bea: "Make ordinary user", cleo: "Remove" });
  const secret = "a long password";
  for (const [name] of actions) {
    await server.client().addUser({ name, password: secret, admin: true });
    const client = new DepositoClient({ endpoints: [server.apiUrl], clientId: name, secret });
    await client.addKey({ can: "write", admin: true, keyId: `${name}-script` });
  }
  const owner = await ConsoleUser.open(browser, server.apiUrl, {}, "/console#/access");
  await owner.signInAsClient({ clientId: root.id, secret: root.secret });
  const { page } = owner;
  const dialog = page.getByRole("dialog");
  for (const [name, action] of actions) {
    await page.getByText(`Made by ${name}`).waitFor();
    await page.getByRole("button", { name: `Actions for ${name}` }).click();
    await page.getByRole("menuitem", { name: action }).click();
    await dialog.getByText(`${name}-script`).waitFor();
    await dialog.getByLabel("Remove these keys").check();
    await owner.assertAccessible();
    await dialog.getByRole("button", { name: action }).click();
    await page.getByText(`Made by ${name}`).waitFor({ state: "detached" });
  }
  assert.deepEqual(
    (await server.client().keys()).map(({ keyId }) => keyId),
    [root.id],
  );
});
