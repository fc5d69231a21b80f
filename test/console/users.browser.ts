/** Browser tests of users: how the owner manages them on the Access page, and what they see themselves. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { presetActions } from "../../client/base/rights.ts";
import { InProcessServer, root } from "../server/in-process-server.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";

test("Console: the owner manages users, who see only what they may use", async (t) => {
  const browser = await openBrowser(t);
  const server = await InProcessServer.create(t);
  await server.start();
  const api = server.client();
  for (const name of ["photos/2026/one.txt", "taxes/return.txt"]) await api.put(name, "text");
  await api.createBucket("inbox");
  const owner = await ConsoleUser.open(browser, server.apiUrl, {}, "/console#/access");
  await owner.signInAsClient({ clientId: root.id, secret: root.secret });
  const { page } = owner;
  const dialog = page.getByRole("dialog");
  const row = (name: string) => page.getByRole("table", { name: "Users" }).getByRole("row", { name });
  const ana = await ConsoleUser.open(browser, server.apiUrl);
  let password = "";

  await t.test("a user is added by keyboard, with a generated password and rights for two folders", async () => {
    await page.getByRole("button", { name: "Add user" }).press("Enter");
    await dialog.locator("input:focus").waitFor();
    await page.keyboard.type("ana");
    await dialog.getByRole("button", { name: "Generate" }).press("Enter");
    await dialog.getByLabel("Folder 1").fill("photos/");
    await dialog.locator("datalist option[value='photos/2026/']").waitFor({ state: "attached" });
    await dialog.getByRole("button", { name: "Add folder" }).press("Enter");
    await dialog.getByLabel("Folder 2").and(page.locator(":focus")).pressSequentially("inbox");
    await dialog.getByLabel("Rights 2").selectOption("read, write and delete");
    await owner.assertAccessible();
    await owner.screenshot("add-user");
    await dialog.getByLabel("Folder 2").press("Enter");
    await dialog.getByRole("heading", { name: "Pass this on to ana" }).waitFor();
    password = (await dialog.locator("code").last().textContent()) ?? "";
    await owner.assertAccessible();
    await dialog.getByRole("button", { name: "I have saved it" }).press("Enter");
    await row("ana").getByText("photos/: read only").waitFor();
    await row("ana").getByText("inbox/: read, write and delete").waitFor();
  });

  await t.test("the owner asks what a user can do, and reads why", async () => {
    await row("ana").getByRole("button", { name: "Actions for ana" }).click();
    await page.getByRole("menuitem", { name: "Check access" }).click();
    await dialog.getByLabel("Action").selectOption("download");
    await dialog.getByLabel("File or folder").fill("photos/2026/one.txt");
    await dialog.getByRole("button", { name: "Check" }).click();
    await dialog
      .getByRole("status")
      .getByText(/Allowed: download .*the rights of the user ana/)
      .waitFor();
    await owner.assertAccessible();
    await owner.screenshot("check-access");
    await dialog.getByRole("button", { name: "Close" }).click();
  });

  await t.test("a name that is taken is refused in the dialog", async () => {
    await page.getByRole("button", { name: "Add user" }).click();
    await dialog.getByLabel("Name").fill("ana");
    await dialog.getByLabel("Password").fill("another password");
    await dialog.getByRole("button", { name: "Remove row 1" }).click();
    await dialog.getByRole("button", { name: "Add user" }).click();
    await dialog.getByRole("alert").getByText("ana").waitFor();
    await page.keyboard.press("Escape");
  });

  await t.test("the user signs in by name, and gets no controls for users, groups or the cluster", async () => {
    await ana.assertAccessible();
    await ana.signInAsClient({ clientId: "ana", secret: password });
    await ana.page.getByRole("link", { name: "photos/" }).waitFor();
    assert.equal(await ana.page.getByText("taxes").count(), 0);
    await ana.goTo("Access");
    await ana.page.getByText("photos/: read only").waitFor();
    assert.deepEqual(await ana.page.getByRole("main").getByRole("heading").allTextContents(), [
      "Keys",
      "Your rights",
      "Folder links",
    ]);
    await ana.page.getByText("No keys yet.").waitFor();
    assert.deepEqual(await ana.page.getByRole("main").getByRole("button").allTextContents(), [
      "Create key",
      "Copy",
      "Copy",
    ]);
    await ana.page.getByRole("button", { name: "ana", exact: true }).click();
    assert.equal(await ana.page.getByText("operator").count(), 0);
    await ana.assertAccessible();
    await ana.screenshot("own-rights");
    ana.assertNoErrors();
  });

  await t.test("the user makes and removes a key, and only the owner's tick makes an administrator's", async () => {
    const create = async ({ page: on }: ConsoleUser, label: string, tick = false) => {
      const form = on.getByRole("dialog");
      await on.getByRole("button", { name: "Create key" }).click();
      await form.getByLabel("Name").fill(label);
      await form.getByLabel("Rights 1").selectOption("read, write and delete");
      if (tick) await form.getByLabel("Administrator").check();
      await form.getByRole("button", { name: "Create key" }).click();
      await form.getByRole("button", { name: "I have saved it" }).click();
    };
    await ana.page.keyboard.press("Escape");
    await create(ana, "hers");
    await create(owner, "plain");
    await create(owner, "ticked", true);
    const made = (await api.keys()).filter((key) => !key.root);
    assert.deepEqual(
      made.map(({ label, user, admin }) => [label, user, admin]),
      [
        ["hers", "ana", false],
        ["plain", undefined, false],
        ["ticked", undefined, true],
      ],
    );
    await ana.page.getByRole("row", { name: "hers" }).getByRole("button").click();
    await ana.page.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
    await ana.page.getByText("No keys yet.").waitFor();
    await ana.page.getByRole("button", { name: "ana", exact: true }).click();
  });

  await t.test("a group is added, edited and removed", async () => {
    await page.getByRole("button", { name: "Add group" }).click();
    await dialog.getByLabel("Name").fill("staff");
    await dialog.getByRole("button", { name: "Remove row 1" }).click();
    await dialog.getByText("Attached policies").click();
    await dialog.getByLabel("writeonly").check();
    await dialog.getByLabel("ana").check();
    await owner.assertAccessible();
    await owner.screenshot("add-group");
    await dialog.getByRole("button", { name: "Add group" }).click();
    await row("ana").getByText("Groups: staff").waitFor();
    await owner.screenshot("groups");
    await page.getByRole("button", { name: "Edit group staff" }).click();
    await dialog.getByLabel("ana").uncheck();
    await dialog.getByLabel("Disabled").check();
    await dialog.getByRole("button", { name: "Save" }).click();
    await row("ana").getByText("Groups: staff").waitFor({ state: "detached" });
    assert.deepEqual(await api.groups(), [{ name: "staff", members: [], policies: ["writeonly"], disabled: true }]);
    await page.getByRole("button", { name: "Remove group staff" }).click();
    await dialog.getByRole("button", { name: "Remove" }).click();
    await page.getByText("No groups yet.").waitFor();
  });

  await t.test("the user changes the password, and stays signed in in every tab", async () => {
    const tab = await ana.page.context().newPage();
    await tab.goto(`${server.apiUrl}/console#/access`);
    await tab.getByText("photos/: read only").waitFor();
    await ana.page.getByRole("button", { name: "Change password" }).press("Enter");
    const form = ana.page.getByRole("dialog");
    const chosen = "uma senha só minha";
    await form.getByLabel("Current password").fill("not the password");
    await form.getByLabel("New password", { exact: true }).fill(chosen);
    await form.getByLabel("Repeat").fill("another");
    await form.getByText("The two passwords differ.").waitFor();
    await form.getByLabel("Repeat").fill(chosen);
    await form.getByRole("button", { name: "Change password" }).click();
    await form.getByRole("alert").getByText("The current password is wrong.", { exact: true }).waitFor();
    await ana.assertAccessible();
    await ana.screenshot("change-password");
    await form.getByLabel("Current password").fill(password);
    await ana.page.keyboard.press("Enter");
    await form.getByRole("button", { name: "Close" }).press("Enter");
    await ana.page.getByRole("button", { name: "ana", exact: true }).and(ana.page.locator(":focus")).waitFor();
    password = chosen;
    await tab.getByRole("link", { name: "Files" }).click();
    await tab.getByRole("link", { name: "photos/" }).waitFor();
    await tab.close();
  });

  await t.test("editing keeps policies and rights that are no preset, and reaches the user's open page", async () => {
    const custom = { prefix: "logs", actions: ["add", "put", "delete"] } as const;
    await api.setUser("ana", { rights: [custom], policies: ["writeonly"] });
    await page.reload();
    await row("ana").getByText("logs*: add, replace, delete").waitFor();
    await row("ana").getByText("Attached policies: writeonly").waitFor();
    await page.getByRole("button", { name: "Edit rights: ana" }).click();
    await dialog.getByRole("button", { name: "Add folder" }).click();
    await dialog.getByLabel("Folder 2").fill("taxes");
    await owner.assertAccessible();
    await owner.screenshot("edit-rights");
    await dialog.getByRole("button", { name: "Save" }).click();
    await ana.page.getByText("taxes/: read only").waitFor();
    const { rights, policies } = await api.user("ana");
    const byPrefix = Object.fromEntries(rights.map(({ prefix, actions }) => [prefix, actions]));
    assert.deepEqual(byPrefix, { logs: custom.actions, "taxes/": presetActions.read });
    assert.deepEqual(policies, ["writeonly"]);
  });

  await t.test("editing starts from the present rights, and is refused if they change meanwhile", async () => {
    await row("ana").getByText("taxes/: read only").waitFor();
    const { rights } = await api.user("ana");
    await api.setUser("ana", { rights: [{ prefix: "inbox/", actions: presetActions.read }] });
    await page.getByRole("button", { name: "Edit rights: ana" }).click();
    assert.equal(await dialog.getByLabel("Folder 1").inputValue(), "inbox/");
    await api.setUser("ana", { rights });
    await dialog.getByRole("button", { name: "Save" }).click();
    await dialog.getByRole("alert").getByText("changed meanwhile").waitFor();
    await page.keyboard.press("Escape");
  });

  await t.test("a user without rights is told so, until they get some", async () => {
    await row("ana").getByText("taxes/: read only").waitFor();
    await page.getByRole("button", { name: "Edit rights: ana" }).click();
    for (const name of ["Remove row 2", "Remove row 1"]) await dialog.getByRole("button", { name }).click();
    await dialog.getByLabel("writeonly").uncheck();
    await dialog.getByRole("button", { name: "Save" }).click();
    await row("ana").getByText("no rights").waitFor();
    await ana.goTo("Files");
    await ana.page.getByRole("heading", { name: "You have no rights yet" }).waitFor();
    await ana.assertAccessible();
    await ana.screenshot("no-rights");
    await api.setUser("ana", { rights: [{ prefix: "/", actions: presetActions.read }] });
    await ana.page.getByRole("link", { name: "taxes/" }).waitFor();
  });

  await t.test("disabling and removing a user return their open page to the sign-in", async () => {
    const signedOut = ana.page.getByRole("alert").getByText("You were signed out");
    await owner.choose("Actions for ana", "Disable");
    await signedOut.waitFor();
    // The row may also show the last failure of her page: "this user is disabled".
    await row("ana").getByText("disabled", { exact: true }).waitFor();
    await owner.choose("Actions for ana", "Enable");
    await row("ana").getByText("active").waitFor();
    await ana.signInAsClient({ clientId: "ana", secret: password });
    await owner.choose("Actions for ana", "Remove");
    await dialog.getByRole("button", { name: "Remove" }).click();
    await signedOut.waitFor();
    await page.getByText("No users yet.").waitFor();
  });

  await t.test("a published password is warned about until it is replaced, also on a phone", async () => {
    const rights = [{ prefix: "taxes/", actions: presetActions.write }];
    await api.addUser({ name: "console", password: "console123", rights, policies: ["readonly"] });
    await page.reload();
    await row("console").getByText("This user has a published default password").waitFor();
    await ana.page.getByLabel("User", { exact: true }).fill("console");
    await ana.page.getByLabel("Password", { exact: true }).fill("console123");
    await ana.page.keyboard.press("Enter");
    await ana.page.locator("form").getByRole("alert").getByText("the owner must set another password").waitFor();
    await owner.assertAccessible();
    await owner.screenshot("users");
    await page.setViewportSize({ width: 360, height: 700 });
    await owner.assertFitsWidth();
    await owner.screenshot("users-phone");
    await owner.choose("Actions for console", "New password");
    await dialog.getByText("taxes/: read, write and delete").waitFor();
    await dialog.getByText("Attached policies: readonly").waitFor();
    await dialog.getByRole("button", { name: "Generate" }).click();
    await dialog.getByRole("button", { name: "Save" }).click();
    await dialog.getByRole("button", { name: "I have saved it" }).click();
    await row("console").getByText("all files:").waitFor();
  });

  await t.test("an operator adds a client, and is not offered to disable or remove root", async () => {
    await page.getByRole("heading", { name: "Clients" }).click();
    await page.getByRole("button", { name: "Add client" }).click();
    await dialog.getByLabel("Name").fill("neighbour");
    await page.keyboard.press("Enter");
    await dialog.getByRole("heading", { name: "Client created" }).waitFor();
    const [, id = "", secret = ""] = await dialog.locator("code").allTextContents();
    await owner.assertAccessible();
    await dialog.getByRole("button", { name: "I have saved it" }).click();
    assert.equal((await server.client({ id, secret }).account()).label, "neighbour");
    const buttonsOf = (name: string) =>
      page.getByRole("table", { name: "Clients" }).getByRole("row", { name }).getByRole("button");
    await buttonsOf("neighbour").first().waitFor();
    assert.deepEqual(await buttonsOf("neighbour").allTextContents(), ["Quota", "Disable", "Remove"]);
    assert.deepEqual(await buttonsOf("root").allTextContents(), ["Quota"]);
  });

  await t.test("the dialog for a new user fits a phone in Portuguese", async () => {
    await page.getByRole("button", { name: root.id, exact: true }).click();
    await page.getByLabel("Language").selectOption("pt");
    await page.keyboard.press("Escape");
    await page.getByRole("button", { name: "Adicionar usuário" }).click();
    await dialog.getByRole("button", { name: "Adicionar pasta" }).click();
    await owner.assertFitsWidth();
    await owner.assertAccessible();
    await owner.screenshot("add-user-phone");
  });
});
