/** Browser tests of policies: the owner sets them up by clicks, and S3 requests show that they hold. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { presetActions } from "../../client/base/rights.ts";
import { InProcessServer, root } from "../server/in-process-server.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";

const password = "a long password";
const documentOf = (statement: object) => JSON.stringify({ Version: "2012-10-17", Statement: [statement] }, null, 2);

test("Console: the owner manages the policies of users, groups and buckets", async (t) => {
  const browser = await openBrowser(t);
  const server = await InProcessServer.create(t);
  await server.start();
  const api = server.client();
  for (const name of ["family/list.txt", "gifts/bike.txt", "backups/old"]) await api.put(name, "text");
  for (const name of ["mother", "child"]) await api.addUser({ name, password });
  const owner = await ConsoleUser.open(browser, server.apiUrl, {}, "/console#/access");
  await owner.signInAsClient({ clientId: root.id, secret: root.secret });
  const { page } = owner;
  const dialog = page.getByRole("dialog");
  const row = (table: string, name: string) =>
    page.getByRole("table", { name: table, exact: true }).getByRole("row", { name });
  const click = (name: string) => page.getByRole("button", { name, exact: true }).click();
  const submit = async (name = "Save") => {
    await dialog.getByRole("button", { name, exact: true }).click();
    await dialog.waitFor({ state: "detached" });
  };
  const fillFolder = async (folder: string, level: string) => {
    await dialog.getByLabel("Folder 1").fill(folder);
    await dialog.getByLabel("Rights 1").selectOption(level);
  };
  const s3 = (id: string, method: string, url: string) =>
    server.s3(method, url, { key: { id, secret: password }, ...(method === "PUT" && { body: "new" }) });
  const statusOf = async (id: string, method: string, url: string) => (await s3(id, method, url)).status;
  const inspect = async (name: string) => {
    for (const [width, colorScheme] of [
      [360, "dark"],
      [1280, "light"],
    ] as const) {
      await page.setViewportSize({ width, height: 1000 });
      await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
      await owner.screenshot(`${name}-${colorScheme}`);
      await owner.assertFitsWidth();
      await owner.assertAccessible();
    }
  };

  await t.test("a group gets shared folders without JSON", async () => {
    await click("Add group");
    await dialog.getByLabel("Name").fill("home");
    await fillFolder("family", "read, write and delete");
    await click("Add folder");
    await dialog.getByLabel("Folder 2").fill("gifts");
    for (const name of ["mother", "child"]) await dialog.getByLabel(name).check();
    await inspect("group-folders");
    await submit("Add group");
    await row("Groups", "home").getByText("family/: read, write and delete").waitFor();
    assert.equal(await statusOf("child", "PUT", "/family/drawing"), 200);
    assert.equal(await statusOf("child", "GET", "/backups/old"), 403);
  });

  await t.test("a policy keeps the child out of a folder, and the child's row says so", async () => {
    await page.getByRole("heading", { name: "Policies" }).click();
    await click("Add policy");
    await dialog.getByLabel("Name").fill("group-home");
    await fillFolder("family/gifts", "no access");
    await dialog.getByText("A policy has this name already.").waitFor();
    await dialog.getByLabel("Name").fill("surprise");
    await dialog.getByText("Nothing becomes public.").waitFor();
    await inspect("policy-folders");
    await fillFolder("gifts", "no access");
    await click("Save");
    await dialog.getByLabel("child").check();
    await inspect("policy-attach");
    await submit();
    assert.equal(await statusOf("mother", "GET", "/gifts/bike.txt"), 200);
    assert.equal(await statusOf("child", "GET", "/gifts/bike.txt"), 403);
    assert.equal(await statusOf("child", "GET", "/gifts?list-type=2"), 403);
    await row("Policies", "surprise").getByText("gifts/: no access").waitFor();
    await click("Edit rights: child");
    await dialog.getByLabel("readwrite").check();
    await submit();
    await row("Users", "child").getByText("gifts/: no access").waitFor();
    await inspect("policies");
    await api.setUser("child", { detach: ["readwrite"] });
  });

  await t.test("the check names the statement that refuses", async () => {
    await owner.choose("Actions for child", "Check access");
    await dialog.getByLabel("Action").selectOption("another S3 action");
    await dialog.getByLabel("Name in S3").fill("s3:GetObject");
    await dialog.getByLabel("File or folder").fill("gifts/bike.txt");
    await click("Check");
    await dialog.getByText(/Refused.*statement \d.* of the policy surprise/).waitFor();
    await inspect("policy-check");
    await submit("Close");
  });

  await t.test("a backup program can add, but neither replace nor delete", async () => {
    await click("Add user");
    await dialog.getByLabel("Name").fill("backup");
    await dialog.getByLabel("Password", { exact: true }).fill(password);
    await fillFolder("backups", "read and add new files");
    await dialog.getByRole("button", { name: "Add user" }).click();
    await submit("I have saved it");
    assert.equal(await statusOf("backup", "PUT", "/backups/new"), 200);
    assert.equal(await statusOf("backup", "PUT", "/backups/old"), 412);
    assert.equal(await statusOf("backup", "DELETE", "/backups/old"), 403);
  });

  await t.test("a group's folders are edited in the group's dialog", async () => {
    await click("Edit group home");
    await dialog.getByLabel("Rights 1").selectOption("read, add and replace, not delete");
    await submit();
    assert.equal(await statusOf("child", "PUT", "/family/drawing"), 200);
    assert.equal(await statusOf("child", "DELETE", "/family/drawing"), 403);
  });

  await t.test("the editor names who is affected, marks an error, and keeps another person's change", async () => {
    await click("Edit policy group-home");
    await dialog.getByText("Affects child, mother, group home").waitFor();
    await click("Edit as JSON");
    const editor = dialog.getByLabel("Policy in JSON");
    const valid = await editor.inputValue();
    await editor.fill('{\n  "Statement": ?\n}');
    await dialog.getByText("Line 2, column 16").waitFor();
    await click("Go to the error");
    assert.equal(await editor.evaluate((area: HTMLTextAreaElement) => area.value[area.selectionStart]), "?");
    assert.ok(await dialog.getByRole("button", { name: "Save" }).isDisabled());
    await inspect("policy-error");
    await editor.fill(valid);
    await click("Edit as folders");
    await api.policies.set("group-home", {
      folders: { rights: [{ prefix: "family/", actions: presetActions.read }], denied: [] },
    });
    await click("Save");
    await dialog.getByText("changed meanwhile").waitFor();
    await submit("Cancel");
    assert.equal(await statusOf("child", "PUT", "/family/drawing"), 403);
  });

  await t.test("a policy is detached and removed, and a group's policy goes with its last folder", async () => {
    await owner.choose("Actions for policy surprise", "Attach or detach");
    await dialog.getByLabel("child").uncheck();
    await submit();
    await owner.choose("Actions for policy surprise", "Remove");
    await submit("Remove");
    await click("Edit group home");
    await click("Remove row 1");
    await submit();
    assert.deepEqual(
      (await api.policies.list()).filter(({ builtIn }) => !builtIn),
      [],
    );
  });

  const fillWithDenial = async () => {
    await fillFolder("family", "read, write and delete");
    await click("Add folder");
    await dialog.getByLabel("Folder 2").fill("family/gifts");
    await dialog.getByText("The row for family/ already allows more here.").waitFor();
    assert.equal(await dialog.locator("form:invalid").count(), 1);
    await dialog.getByLabel("Rights 2").selectOption("no access");
    await click("Add folder");
    await dialog.getByLabel("Folder 3").fill("backups/mine");
    await dialog.getByLabel("Rights 3").selectOption("read, write and delete");
  };
  const assertHolds = async (table: string, name: string, key: { id: string; secret: string }) => {
    await row(table, name).getByText("no access").waitFor();
    assert.deepEqual(await row(table, name).getByRole("listitem").allTextContents(), [
      "backups/mine/: read, write and delete",
      "family/: read, write and delete",
      "family/gifts/: no access",
    ]);
    const expected = { "/family/a": 200, "/family/gifts/a": 403, "/backups/mine/a": 200, "/backups/a": 403 };
    for (const [url, status] of Object.entries(expected)) {
      assert.equal((await server.s3("PUT", url, { key, body: "new" })).status, status, url);
      assert.equal((await server.s3("GET", url, { key })).status, status, url);
    }
  };

  await t.test("the same rows hold, and read back alike, for a key, a user and a group's member", async () => {
    await click("Create key");
    await dialog.getByLabel("Name").fill("tablet");
    await fillWithDenial();
    await inspect("key-rights");
    await dialog.getByRole("button", { name: "Create key" }).click();
    await dialog.getByText("Path style").waitFor();
    const [id = "", secret = "", ...connection] = await dialog.locator("code").allTextContents();
    assert.deepEqual(connection, [server.s3Url, "us-east-1"]);
    await inspect("key-created");
    await submit("I have saved it");
    await assertHolds("Keys", "tablet", { id, secret });

    await click("Add user");
    await dialog.getByLabel("Name").fill("uncle");
    await dialog.getByLabel("Password", { exact: true }).fill(password);
    await fillWithDenial();
    await dialog.getByRole("button", { name: "Add user" }).click();
    await submit("I have saved it");
    await assertHolds("Users", "uncle", { id: "uncle", secret: password });

    await click("Edit group home");
    await click("Add folder");
    await fillWithDenial();
    await submit();
    await assertHolds("Users", "mother", { id: "mother", secret: password });
  });

  await t.test("a user's denial is edited in the user's dialog, and goes with the user", async () => {
    await click("Edit rights: uncle");
    await dialog.getByLabel("Rights 1").selectOption("read and add new files");
    await dialog.getByLabel("Folder 3").fill("family/taxes");
    await submit();
    await row("Users", "uncle").getByText("backups/mine/: read and add new files").waitFor();
    assert.equal(await statusOf("uncle", "PUT", "/family/gifts/a"), 200);
    assert.equal(await statusOf("uncle", "PUT", "/family/taxes/a"), 403);
    assert.equal(await statusOf("uncle", "PUT", "/backups/mine/a"), 412);
    await owner.choose("Actions for uncle", "Remove");
    await submit("Remove");
    assert.ok((await api.policies.list()).every(({ name }) => name !== "user-uncle"));
    await page.reload();
    await row("Keys", "tablet")
      .getByText(/just now|minutes ago/)
      .waitFor();
    await inspect("access");
  });

  await t.test("a bucket's policy says what becomes public before it is saved", async () => {
    const url = `${server.s3Url}/family/list.txt`;
    const reads = { Principal: "*", Action: "s3:GetObject", Resource: "arn:aws:s3:::family/list.txt" };
    await api.policies.setForBucket("family", documentOf({ Effect: "Deny", ...reads }));
    await page.reload();
    await page.getByRole("heading", { name: "Policies" }).click();
    await click("Edit: Policy of the bucket family");
    await dialog.getByLabel("Policy in JSON").fill(documentOf({ Effect: "Allow", ...reads }));
    await dialog.getByText("Anyone can read family/list.txt").waitFor();
    await inspect("policy-public");
    assert.equal(await server.statusOf(url), 403);
    await submit("Save and publish");
    assert.equal(await server.statusOf(url), 200);
    await click("Edit: Policy of the bucket family");
    await dialog.getByLabel("Policy in JSON").clear();
    await click("Start from an example");
    await dialog.getByText("Affects every user and key.").waitFor();
    await dialog.getByLabel("Policy in JSON").clear();
    await submit("Remove policy");
    assert.equal(await server.statusOf(url), 403);
    owner.assertNoErrors();
  });
});
