/** Browser tests of origin isolation: stored files and other sites must not be able to act as the signed-in user. */

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, request as httpRequest, type RequestListener } from "node:http";
import { pipeline } from "node:stream";
import { type TestContext, test } from "node:test";
import type { BrowserContext } from "playwright-core";
import { startCluster } from "../support/cluster.ts";
import { freePorts } from "../support/free-ports.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";

/** A script that records the origin in which it ran. */
const script = "document.documentElement.setAttribute('data-ran-as', String(self.origin))";
const svg = `<svg xmlns="http://www.w3.org/2000/svg"><script>${script}</script></svg>`;
/** Files that would run the script if a browser treated them as documents. */
const documents = [
  { name: "inline.svg", type: "image/svg+xml", bytes: svg },
  { name: "loud.svg", type: "IMAGE/SVG+XML; a=b", bytes: svg },
  { name: "page.png", type: "image/png;, text/html", bytes: `<script>${script}</script>` },
  { name: "page.html", type: "text/html", bytes: `<script>${script}</script>` },
  {
    name: "page.xhtml",
    type: "application/xhtml+xml",
    bytes: `<html xmlns="http://www.w3.org/1999/xhtml"><script>${script}</script></html>`,
  },
] as const;

test("Cross-origin: neither a stored file nor another site can act as the browser's user", async (t) => {
  const [appPort = 0, foreignPort = 0, proxyPort = 0] = await freePorts(3);
  const app = `http://localhost:${appPort}`;
  const browser = await openBrowser(t); // opened first so that it closes before the nodes stop
  const cluster = await startCluster(t, { nodes: 1, config: { corsOrigins: [app] } });
  const { credentials } = await cluster.registerClient();
  const { clientId, secret } = credentials;
  const authorization = `Basic ${Buffer.from(`${clientId}:${secret}`).toString("base64")}`;
  const origin = cluster.node("n1").api;
  const urlWithCredentials = origin.replace("//", `//${clientId}:${secret}@`);

  await t.test(
    "no stored file runs with the console's origin: in the preview, in a new tab, or at its URL",
    async () => {
      for (const { name, type, bytes } of documents) {
        const headers = { authorization, "content-type": type };
        const reply = await fetch(`${origin}/v1/files/${name}`, { method: "PUT", headers, body: bytes });
        assert.equal(reply.status, 201);
      }
      const visitor = await ConsoleUser.open(browser, origin);
      const { page } = visitor;
      await visitor.signInAsClient(credentials);
      await page.keyboard.press("2");
      // A picture that the browser cannot decode is replaced at once, but its address would still open in a tab.
      await page.evaluate(() =>
        new MutationObserver((changes) => {
          for (const { target } of changes) {
            const picture = (target as Element).querySelector<HTMLImageElement>("figure.preview img");
            if (picture !== null) document.body.dataset["previewed"] = picture.src;
          }
        }).observe(document.body, { childList: true, subtree: true }),
      );
      for (const { name } of documents) {
        await page.getByRole("link", { name, exact: true }).click();
        const details = page.getByRole("complementary", { name });
        await details.locator("figure.preview :is(img, pre), p.preview.none svg").waitFor({ state: "attached" });
        const address = await page.evaluate(() => document.body.dataset["previewed"]);
        await page.evaluate(() => delete document.body.dataset["previewed"]);
        if (name === "page.png") assert.notEqual(address, undefined);
        if (address !== undefined) assert.notEqual(await ranAs(page.context(), address), origin, `${name} in a tab`);
        assert.equal(
          await ranAs(page.context(), `${urlWithCredentials}/v1/files/${name}`),
          null,
          `${name} at its address`,
        );
      }
    },
  );

  await t.test("the console refuses to load a stored file as a script", async () => {
    const { page } = await ConsoleUser.open(browser, origin);
    // Simulates a browser that adds the credentials automatically.
    await page.route("**/v1/files/*", (route) => route.fulfill({ contentType: "text/javascript", body: script }));
    const run = page.evaluate((address) => import(address), `${origin}/v1/files/script.js`);
    await assert.rejects(run, /Failed to fetch dynamically imported module/);
  });

  await t.test(
    "a form on another site cannot change a client's secret, even though the browser adds the credentials",
    async () => {
      const { page } = await ConsoleUser.open(browser, origin);
      await page.goto(`${urlWithCredentials}/v1/clients/me`);
      await page.goto(`${origin}/v1/clients/me`);
      assert.match((await page.textContent("body")) ?? "", new RegExp(clientId), "the browser kept no credentials");
      const form = `<form method="post" action="${origin}/v1/clients/me/secret"><button>Win a prize</button></form>`;
      await page.goto(await serve(t, foreignPort, (_, response) => html(response, form)));
      const [answer] = await Promise.all([page.waitForResponse(/me.secret/), page.getByRole("button").click()]);
      assert.equal(answer.status(), 403);
      assert.equal((await fetch(`${origin}/v1/clients/me`, { headers: { authorization } })).status, 200);
    },
  );

  await t.test("the console can write through a proxy that rewrites the Host header", async () => {
    const proxy = await serve(t, proxyPort, (request, response) => {
      const { method = "", url = "", headers } = request;
      const passed = httpRequest(`${origin}${url}`, { method, headers: { ...headers, host: "inner" } }, (answer) => {
        if (response.destroyed) return void answer.destroy(); // the page has closed the request
        response.writeHead(answer.statusCode ?? 0, answer.headers);
        pipeline(answer, response, () => undefined);
      });
      passed.on("error", () => response.destroy());
      request.pipe(passed);
    });
    const visitor = await ConsoleUser.open(browser, proxy);
    await visitor.signInAsClient(credentials);
    await visitor.page.keyboard.press("2");
    await visitor.drop([{ name: "a.txt", type: "text/plain", bytes: Buffer.from("through a proxy") }]);
    await visitor.page.getByText("1 file uploaded").waitFor();
  });

  await t.test(
    "a page from an allowed origin can deposit, retrieve and read headers; other origins cannot",
    async () => {
      await serve(t, appPort, (_, response) => html(response, "<title>app</title>"));
      const page = await browser.newPage();
      const request = async () =>
        page.evaluate(
          async ({ address, headers }) => {
            const deposit = await fetch(address, { method: "PUT", headers, body: "from afar" });
            const retrieval = await fetch(address, { headers: { ...headers, Range: "bytes=5-" } });
            const [tag, sameTag] = [deposit, retrieval].map((reply) => reply.headers.get("etag"));
            return [deposit.status, retrieval.status, await retrieval.text(), tag !== null && tag === sameTag];
          },
          { address: `${origin}/v1/files/afar`, headers: { Authorization: authorization, "Deposito-Replicas": "1" } },
        );
      await page.goto(app);
      assert.deepEqual(await request(), [201, 206, "afar", true]);
      await page.goto(`http://localhost:${foreignPort}`);
      await assert.rejects(request(), /Failed to fetch/);
    },
  );
});

/** Serves another site until the test ends, and returns its origin. */
async function serve(t: TestContext, port: number, answer: RequestListener): Promise<string> {
  const server = createServer(answer);
  server.listen(port, "127.0.0.1");
  await once(server, "listening");
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  return `http://localhost:${port}`;
}

function html(response: Parameters<RequestListener>[1], page: string): void {
  response.setHeader("Content-Type", "text/html").end(page);
}

/** Opens a URL in a new tab, and returns the origin in which its script ran, or null if it did not run. */
async function ranAs(context: BrowserContext, address: string): Promise<string | null> {
  const tab = await context.newPage();
  await tab.goto(address);
  const origin = await tab.evaluate(() => document.documentElement.getAttribute("data-ran-as"));
  await tab.close();
  return origin;
}
