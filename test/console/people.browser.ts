/** Browser test of the keys of a person from an identity provider, and of what the operator sees of both. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { InProcessServer, root, rootVariables } from "../server/in-process-server.ts";
import { openidVariables, startOidcProvider } from "../support/oidc-provider.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";

test("Console: a person makes a key that expires, and the operator sees both by name and signs them out", async (t) => {
  const browser = await openBrowser(t);
  const server = await InProcessServer.create(t);
  const provider = await startOidcProvider({
    redirectUris: [`${server.apiUrl}/oauth_callback`],
    people: { ana: { preferred_username: "ana", policy: ["readwrite"] } },
  });
  await server.start({ ...rootVariables(), ...openidVariables(provider) });
  const open = () => ConsoleUser.open(browser, server.apiUrl, {}, "/console#/access");
  const { page: ana } = await open();
  await ana.getByRole("button", { name: "Sign in with" }).click();
  await ana.locator("[name=login]").fill("ana");
  await ana.locator("[name=password]").fill("any");
  await ana.getByRole("button", { name: "Sign-in" }).click();
  await ana.getByRole("button", { name: "Continue" }).click();
  await ana.getByRole("button", { name: "ana", exact: true }).click();
  await ana.getByRole("button", { name: "Connect a file manager" }).click();
  await ana.getByText("you have no password here").waitFor();
  assert.equal(await ana.getByText("Name to sign in with").count(), 0);
  await ana.getByRole("link", { name: "Create a key under Access" }).click();
  await ana.getByRole("button", { name: "Create key" }).click();
  const expiries = await ana.locator("[name=days] option").allTextContents();
  assert.deepEqual(expiries, ["In 1 day", "In 7 days", "In 30 days"]);
  await ana.getByRole("dialog").getByRole("button", { name: "Create key" }).click();
  await ana.locator(".shown-once").waitFor();
  const [keyId, secret] = await ana.locator(".shown-once code").allTextContents();
  const headers = { authorization: `Basic ${btoa(`${keyId}:${secret}`)}`, depth: "1" };
  assert.equal((await ana.request.fetch(`${server.apiUrl}/dav/`, { method: "PROPFIND", headers })).status(), 207);
  await ana.getByRole("button", { name: "I have saved it" }).click();

  const owner = await open();
  await owner.signInAsClient({ clientId: root.id, secret: root.secret });
  const { page } = owner;
  await page.getByText(/Signs in through .* as ana/).waitFor();
  await page.getByText("Key of ana").waitFor();
  assert.equal(await page.getByRole("button", { name: "Edit rights" }).count(), 0);
  await owner.assertAccessible();
  await owner.screenshot("people");
  await page.getByRole("button", { name: "Actions for ana" }).click();
  await page.getByRole("menuitem", { name: "Sign out everywhere" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Sign out everywhere" }).click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  await ana.reload();
  await ana.getByRole("button", { name: "Sign in with" }).waitFor();
});
