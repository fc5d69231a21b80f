/** Browser test of the console of `deposito server` behind nginx with TLS, configured as the manual says. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { InProcessServer, root } from "../server/in-process-server.ts";
import { lacksNginx, startNginx } from "../support/nginx.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";
import { pdf, recorded } from "./support/media.ts";

const credentials = { clientId: root.id, secret: root.secret };
const options = { ignoreHTTPSErrors: true };
const theft = "<script>document.title = localStorage.length</script>";

test("Console: behind nginx with TLS", { skip: lacksNginx }, async (t) => {
  const browser = await openBrowser(t);
  const server = await InProcessServer.create(t);
  await server.start();
  const { urls } = await startNginx(t, [
    { upstreamPort: server.ports.api, path: "/store" },
    { upstreamPort: server.ports.s3 },
    { upstreamPort: server.ports.api, edit: (block) => block.replace("client_max_body_size 0;", "") },
    { upstreamPort: server.ports.api, edit: (block) => block.replace("body_size 0;", "body_size 10k;") },
  ]);
  const [base = "", s3 = "", limited = "", tiny = ""] = urls;
  const user = await ConsoleUser.open(browser, new URL(base).origin, options, "/store/");
  const { page } = user;
  const client = server.client();
  await client.put("docs/a.pdf", pdf, { contentType: "application/pdf" });
  await client.put("docs/film.webm", await recorded(await browser.newPage(), "video/webm"), {
    contentType: "video/webm",
  });
  await client.put("docs/page.html", `<p>shared</p>${theft}`, { contentType: "text/html" });
  const drawing = `<svg xmlns="http://www.w3.org/2000/svg"><text y="20">shared</text>${theft}</svg>`;
  await client.put("docs/drawing.svg", drawing, { contentType: "image/svg+xml" });
  const outside: string[] = [];
  page.on("request", (request) => {
    if (request.url().startsWith("http") && !request.url().startsWith(`${base}/`)) outside.push(request.url());
  });
  await user.signInAsClient(credentials);
  const open = (name: string) => page.goto(`${base}/console#/files/docs/${name}`);
  const dialog = page.getByRole("dialog");

  await t.test("console/ leads to the console, and keeps the place", async () => {
    await page.goto(`${base}/console/#/files/docs/`);
    await page.getByRole("link", { name: "film.webm" }).waitFor();
    assert.equal(page.url(), `${base}/console#/files/docs/`);
  });

  await t.test("a video is streamed", async () => {
    await open("film.webm");
    await page.waitForFunction(() => (document.querySelector("video")?.readyState ?? 0) >= 2);
    assert.ok((await page.locator("video").getAttribute("src"))?.startsWith(`${base}/all-files/`));
  });

  await t.test("the grid shows thumbnails", async () => {
    await client.put("pictures/page.png", await page.screenshot(), { contentType: "image/png" });
    await page.goto(`${base}/console#/files/pictures/`);
    await page.getByRole("button", { name: "Grid" }).click();
    await page.getByTitle("page.png").locator("canvas").waitFor();
    await page.getByRole("button", { name: "List" }).click();
  });

  await t.test("a file is downloaded", async () => {
    await open("a.pdf");
    const download = page.waitForEvent("download");
    await page.getByRole("button", { name: "Download" }).last().click();
    assert.equal(await (await download).failure(), null);
  });

  await t.test("a PDF is shown", async () => {
    const framed = page.waitForResponse((response) => response.url().startsWith(`${base}/all-files/docs/a.pdf?`));
    await page.getByRole("button", { name: "View", exact: true }).click();
    assert.equal((await framed).status(), 200);
    await page.getByRole("button", { name: "Close" }).last().click();
  });

  await t.test("share links work, and a shared page or drawing cannot reach the console's storage", async () => {
    for (const name of ["page.html", "drawing.svg"]) {
      await open(name);
      await page.getByRole("button", { name: "Share" }).last().click();
      const link = await dialog.getByRole("textbox").inputValue();
      await page.keyboard.press("Escape");
      const tab = await page.context().newPage();
      await tab.goto(link);
      await tab.getByText("shared").waitFor();
      assert.deepEqual(await tab.evaluate(() => [origin, document.title]), ["null", ""]);
      await tab.close();
    }
  });

  await t.test("a link to a folder has the proxy's address and path", async () => {
    await open("");
    await user.choose("Folder", "Share");
    await dialog.getByRole("button", { name: "Create link" }).click();
    assert.equal((await dialog.locator("code").innerText()).split("#/link/")[0], `${base}/console`);
    await page.keyboard.press("Escape");
  });

  await t.test("publishing asks for the public S3 address, and the link then works", async () => {
    await client.publish("docs/", { list: true });
    await open("");
    await page.reload();
    await page.getByRole("button", { name: "Public", exact: true }).click();
    await dialog.getByText("Enter the public S3 address to see its link.").waitFor();
    await dialog.getByLabel("Public S3 address").fill(`${s3}/`);
    await user.assertAccessible();
    const opened = page.context().waitForEvent("page");
    await dialog.getByRole("link", { name: `${s3}/docs/` }).click();
    await (await opened).getByRole("link", { name: "film.webm" }).waitFor();
  });

  await t.test("nothing was blocked, or requested outside the path", () => {
    assert.deepEqual({ errors: user.errors, outside }, { errors: [], outside: [] });
  });

  const big = { name: "big.bin", type: "application/octet-stream", bytes: Buffer.alloc(3 << 20) };

  await t.test("an upload over the proxy's limit goes in pieces", async () => {
    const other = await ConsoleUser.open(browser, limited, options, "/console#/files/docs/");
    await other.signInAsClient(credentials);
    await other.drop([big]);
    await other.page.getByText("1 file uploaded").waitFor();
    assert.equal((await client.stat("docs/big.bin")).size, big.bytes.length);
  });

  await t.test("an upload says so if even its smallest piece is over the proxy's limit", async () => {
    const other = await ConsoleUser.open(browser, tiny, options, "/console#/files/pictures/");
    await other.signInAsClient(credentials);
    await other.drop([big]);
    await other.page
      .getByText(/proxy.*client_max_body_size/)
      .first()
      .waitFor();
  });
});
