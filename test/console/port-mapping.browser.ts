/** Browser test of the console of `deposito server` behind a port mapping, as in a container. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { InProcessServer, mapApiPort, root } from "../server/in-process-server.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";
import { pdf } from "./support/media.ts";

test("Console: behind a port mapping, documents are shown, and a shared page cannot act as the console", async (t) => {
  const browser = await openBrowser(t);
  const server = await InProcessServer.create(t);
  await server.start();
  const mapped = await mapApiPort(t, server);
  const client = server.client(root, mapped);
  await client.put("a.pdf", pdf, { contentType: "application/pdf" });
  await client.put("b.html", "<p>shared</p>", { contentType: "text/html" });
  const visitor = await ConsoleUser.open(browser, mapped, {}, "/console#/files/a.pdf");
  const { page } = visitor;
  await visitor.signInAsClient({ clientId: root.id, secret: root.secret });

  const framed = page.waitForResponse((response) => response.url().startsWith(`${mapped}/all-files/a.pdf?`));
  await page.getByRole("button", { name: "View" }).click();

  assert.equal((await framed).status(), 200);
  assert.deepEqual(visitor.errors, []);
  await page.goto(await client.share("b.html", { seconds: 60 }));
  await page.getByText("shared").waitFor();
  assert.equal(await page.evaluate(() => origin), "null");
});
