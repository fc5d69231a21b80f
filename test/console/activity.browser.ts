/** Browser test of finding out afterwards why requests failed: the Activity page, last refusals and Check access. */

import assert from "node:assert/strict";
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { test } from "node:test";
import { presetActions } from "../../client/base/rights.ts";
import { DepositoClient } from "../../client/index.ts";
import { signRequest } from "../api/s3/support/sign-request.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";
import { root, startServer } from "./support/root-server.ts";

const password = "a long password";
const markup = "<img src=x>";

test("Console: an administrator finds out afterwards why requests failed", async (t) => {
  const browser = await openBrowser(t);
  const { api, s3Port: port } = await startServer(t);
  const rootKey = { clientId: root.id, secret: root.secret };
  const client = new DepositoClient({ endpoints: [api], ...rootKey });
  /** Uploads through S3, and returns the request's id. `host` replaces the signed one, as a proxy would. */
  const put = async (clientId: string, name: string, { secret = password, host = `127.0.0.1:${port}` } = {}) => {
    const [method, path, body] = ["PUT", encodeURI(`/${name}`), "content"];
    const signed = signRequest({ method, url: path, body, port, clientId, secret, nowMs: Date.now() });
    const sent = request({ host: "127.0.0.1", port, method, path, headers: { ...signed, host }, agent: false });
    const [response] = (await once(sent.end(body), "response")) as [IncomingMessage];
    await once(response.resume(), "end");
    return String(response.headers["x-amz-request-id"]);
  };
  await client.createBucket("photos");
  await client.createBucket("tiny");
  await client.editBucket("tiny", { quotaBytes: 1 });
  const rights = [{ prefix: "/", actions: presetActions.write }];
  await client.policies.set("no-gifts", { folders: { rights, denied: ["photos/gifts/"] } });
  for (const name of ["bruno", "carla", "diego"]) await client.addUser({ name, password, policies: ["no-gifts"] });
  const key = await client.addKey({ label: "viewer", can: "read" });

  await put("bruno", "photos/secret.txt", { secret: "not the password" });
  const deniedId = await put("bruno", "photos/gifts/bike.txt");
  await put("bruno", "tiny/large.txt");
  const foldedId = await put("carla", "fotos/first.txt");
  for (let attempt = 0; attempt < 2; attempt++) await put("carla", "fotos/cat.txt");
  await put("diego", "photos/proxied.txt", { host: "backend:9000" });
  await put(key.keyId, `photos/${markup}\u202e.txt`, { secret: key.secret });

  const owner = await ConsoleUser.open(browser, api, { viewport: { width: 1280, height: 900 } });
  const { page } = owner;
  const rows = (table: string) => page.getByRole("table", { name: table }).locator("tbody tr");
  const failure = (hasText: string) => rows("Recent failures").filter({ hasText });
  const inspect = async (name: string) => {
    await owner.screenshot(name);
    await owner.assertFitsWidth();
    await owner.assertAccessible();
  };
  await owner.signInAsClient(rootKey);

  await t.test("each failure names its caller and its cause, and names stay text", async () => {
    await owner.goTo("Activity");
    await page.locator(".strip", { hasText: "Errors" }).getByText("8 in total").waitFor();
    await inspect("activity");
    const causes = {
      "secret.txt": /bruno.*SignatureDoesNotMatch.*secret/,
      "bike.txt": /bruno.*PUT PutObject.*AccessDenied.*no-gifts/,
      "large.txt": /bruno.*quota/,
      "cat.txt": /3 times since.*carla.*fotos.*NoSuchBucket/,
      "proxied.txt": /diego.*backend:9000/,
      [markup]: new RegExp(`${key.keyId}.*AccessDenied`),
    };
    for (const [name, cause] of Object.entries(causes)) assert.match((await failure(name).textContent()) ?? "", cause);
    assert.doesNotMatch(await page.getByRole("main").innerHTML(), /<img|\u202e/);
  });

  await t.test("the search finds a request by its id or key name, and new failures appear by themselves", async () => {
    await page.getByLabel("Search failures").fill(deniedId);
    await failure("cat.txt").waitFor({ state: "detached" });
    assert.match(await rows("Recent failures").innerText(), /bike\.txt/);
    // The list has only the latest of the three similar failures.
    await page.getByLabel("Search failures").fill(` ${foldedId} `);
    await failure("first.txt").getByText(foldedId).waitFor();
    assert.equal(await rows("Recent failures").count(), 1);
    await page.getByLabel("Search failures").fill("viewer");
    await failure(markup)
      .getByRole("rowheader", { name: `viewer ${key.keyId}` })
      .waitFor();
    await page.getByLabel("Search failures").fill("VIDEOS diego");
    await page.getByText("No failure matches the search.").waitFor();
    await put("diego", "videos/dog.txt");
    await failure("dog.txt").waitFor();
  });

  await t.test("a wrong password is named to the administrator, and not to the one who signs in", async () => {
    const stranger = await ConsoleUser.open(browser, api);
    const told = new Set<string>();
    for (const name of [root.id, "nobody"]) {
      await stranger.page.reload();
      await stranger.page.getByLabel("User").fill(name);
      await stranger.page.getByLabel("Password").fill("not the password");
      await stranger.page.keyboard.press("Enter");
      told.add(await stranger.page.getByRole("alert").innerText());
    }
    await stranger.page.context().close();
    assert.equal(told.size, 1);
    await page.getByLabel("Search failures").fill("get 401");
    assert.match(
      await failure("the password or secret is wrong").innerText(),
      /minioadmin.*GET \/v1\/clients\/me.*401/s,
    );
    await failure("no active user, key or client has this name").getByText("Not identified").waitFor();
    await inspect("wrong-password");
  });

  await t.test("users and keys show their last refusal, and no other failure", async () => {
    await owner.goTo("Access");
    const refusalOf = (name: string) => page.getByRole("row", { name }).locator(".last-refusal");
    for (const [name, file] of Object.entries({ bruno: "bike.txt", diego: "proxied.txt", viewer: markup })) {
      await refusalOf(name).getByText("Last refusal").click();
      assert.match(await refusalOf(name).innerText(), new RegExp(file));
    }
    assert.equal(await refusalOf("carla").count(), 0);
    await inspect("last-refusal");
  });

  await t.test("Check access answers for a key", async () => {
    await page.getByRole("button", { name: "Check access: viewer" }).click();
    const dialog = page.getByRole("dialog", { name: "What can viewer do?" });
    await dialog.getByLabel("File or folder").fill("photos/cat.txt");
    for (const [action, answer] of Object.entries({ get: "Allowed", add: "Refused" })) {
      await dialog.getByLabel("Action").selectOption(action);
      await dialog.getByRole("button", { name: "Check" }).click();
      await dialog.getByText(answer, { exact: true }).waitFor();
    }
    await dialog.getByRole("button", { name: "Close" }).click();
  });

  await t.test("Check access takes a path without its slash for the folder, and drops an outdated answer", async () => {
    await owner.choose("Actions for bruno", "Check access");
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("File or folder").fill("photos/gifts");
    await dialog.getByRole("button", { name: "Check" }).click();
    await dialog.getByText("Refused: download photos/gifts/").waitFor();
    await inspect("check-folder");
    await dialog.getByLabel("File or folder").fill("photos/other");
    await dialog.getByText("Refused").waitFor({ state: "detached" });
    await dialog.getByRole("button", { name: "Close" }).click();
  });

  await t.test("both pages and all tabs fit a phone, in Portuguese too", async () => {
    await page.setViewportSize({ width: 360, height: 900 });
    await inspect("last-refusal-phone");
    await page.evaluate(() => localStorage.setItem("deposito.language", "pt"));
    await page.reload();
    await page.getByRole("link", { name: "Atividade" }).click();
    await rows("Falhas recentes").first().waitFor();
    await inspect("activity-phone");
    assert.equal(await page.locator(".header nav").evaluate((nav) => nav.scrollWidth - nav.clientWidth), 0);
    // The narrowest screen of each wider layout of the header.
    for (const width of [721, 901, 1121]) {
      await page.setViewportSize({ width, height: 900 });
      await owner.assertFitsWidth();
    }
    owner.assertNoErrors();
  });

  await t.test("an ordinary user is not offered the page, and is told why at its address", async () => {
    const carla = await ConsoleUser.open(browser, api);
    await carla.signInAsClient({ clientId: "carla", secret: password });
    await carla.page.goto(`${api}/console#/activity`);
    await carla.page.getByText("Only administrators can see the requests.").waitFor();
    assert.equal(await carla.page.getByRole("link", { name: "Activity" }).count(), 0);
    carla.assertNoErrors();
  });
});
