/** Browser tests of the sign-in that all tabs share, over plain HTTP on a host that also serves deposited pages. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { InProcessServer, root } from "../server/in-process-server.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";

const storageProbe = `<body><script>
  try { document.body.textContent = "read " + localStorage.length; } catch { document.body.textContent = "denied"; }
</script>`;

test("Console: one sign-in holds for all tabs", async (t) => {
  const browser = await openBrowser(t);
  const server = await InProcessServer.create(t);
  await server.start();
  const origin = `http://depot.test:${server.ports.api}`;
  const owner = server.client();
  await owner.put("probe.html", storageProbe, { contentType: "text/html" });
  const user = await ConsoleUser.open(browser, origin);
  const context = user.page.context();
  context.setDefaultTimeout(60_000);
  const openTab = async (url = `${origin}/console#/files/`) => {
    const tab = await context.newPage();
    await tab.goto(url);
    return tab;
  };
  const stored = () => user.page.evaluate(() => JSON.stringify([localStorage, sessionStorage]));

  await t.test("signing in reaches a tab that is already open, and stores no secret", async () => {
    const waiting = await openTab();
    await waiting.getByLabel("User").waitFor();
    await user.signInAsClient({ clientId: root.id, secret: root.secret });
    await waiting.getByRole("link", { name: "probe.html" }).waitFor();
    await waiting.getByRole("button", { name: root.id, exact: true }).waitFor();
    assert.match(await stored(), /deposito-session\./);
    assert.ok(!(await stored()).includes(root.secret));
    assert.deepEqual(await context.cookies(), []);
    await waiting.close();
  });

  await t.test("the session outlasts the last tab of the console and a restart of the server", async () => {
    await user.page.goto("about:blank");
    await server.start();
    const tab = await openTab();
    await tab.getByRole("link", { name: "probe.html" }).waitFor();
    await tab.close();
    await user.page.goto(`${origin}/console#/files/probe.html`);
  });

  await t.test("a shared page on the console's own origin cannot read the session", async () => {
    await user.page.getByRole("button", { name: "Share" }).click();
    const link = await user.page.getByLabel("Link", { exact: true }).inputValue();
    await user.page.keyboard.press("Escape");
    assert.ok(link.startsWith(`${origin}/`), link);
    const tab = await openTab(link);
    await tab.getByText("denied", { exact: true }).waitFor();
    await tab.close();
  });

  await t.test("signing out by keyboard in one tab signs out the others, and removes the token", async () => {
    const tab = await openTab();
    await tab.getByRole("button", { name: root.id, exact: true }).press("Enter");
    await tab.getByText("and your temporary keys").waitFor();
    await tab.getByRole("button", { name: "Sign out" }).press("Enter");
    await user.page.getByLabel("User").waitFor();
    assert.equal(await user.page.getByRole("alert").count(), 0);
    assert.doesNotMatch(await stored(), /deposito-session\./);
    await tab.close();
  });

  await t.test("removing the key signs out every tab with a message", async () => {
    const { keyId, secret } = await owner.addKey({ can: "read" });
    await user.signInAsClient({ clientId: keyId, secret });
    const tab = await openTab();
    await tab.getByRole("link", { name: "probe.html" }).waitFor();
    await owner.removeKey(keyId);
    for (const page of [tab, user.page]) await page.getByRole("alert").getByText("You were signed out").waitFor();
    assert.doesNotMatch(await stored(), /deposito-session\./);
    await user.assertAccessible();
  });
});
