/** Browser tests of the console's full-window viewer and of share links. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { ConsoleUser } from "./support/console-user.ts";
import { startSingleNode } from "./support/single-node.ts";

/** A PDF with one empty page. */
const pdf = `%PDF-1.4
1 0 obj <</Type /Catalog /Pages 2 0 R>> endobj
2 0 obj <</Type /Pages /Kids [3 0 R] /Count 1>> endobj
3 0 obj <</Type /Page /Parent 2 0 R /MediaBox [0 0 200 200]>> endobj
trailer <</Root 1 0 R>>
%%EOF`;

test("Console: the viewer steps through files, and loads media and documents from another origin", async (t) => {
  const { browser, api, s3Port, credentials, client } = await startSingleNode(t, { withS3: true });
  const s3 = `http://127.0.0.1:${s3Port}`;
  const put = (name: string, bytes: string | Uint8Array, contentType: string) =>
    client.put(name, bytes, { replicas: 1, contentType });
  await put("1.txt", "the first", "text/plain");
  await put("2.wav", wav(40 * 1024 * 1024), "audio/wav");
  await put("3.pdf", pdf, "application/pdf");
  const visitor = await ConsoleUser.open(browser, api, {}, "/console#/files/1.txt");
  await visitor.signInAsClient(credentials);
  const { page } = visitor;
  const viewer = page.getByRole("dialog");

  await t.test("the arrow keys follow the order of the list", async () => {
    await page.getByRole("button", { name: "View" }).click();
    await viewer.getByText("the first").waitFor();
    await viewer.getByText("1 of 3").waitFor();
    await visitor.assertAccessible();
    await page.keyboard.press("ArrowRight");
    await viewer.getByRole("heading", { name: "2.wav" }).waitFor();
  });

  await t.test("audio above the memory limit is streamed, and supports seeking", async () => {
    const player = viewer.locator("audio");
    await player.waitFor();
    assert.ok((await player.getAttribute("src"))?.startsWith(`${s3}/`));
    const played = await player.evaluate(async (element) => {
      const audio = element as HTMLAudioElement;
      audio.muted = true;
      if (audio.readyState === 0) await new Promise((resolve) => audio.addEventListener("loadedmetadata", resolve));
      audio.currentTime = audio.duration - 1;
      await new Promise((resolve) => audio.addEventListener("seeked", resolve));
      return audio.currentTime > 100;
    });
    assert.ok(played);
  });

  await t.test("a PDF is shown in a frame from the S3 origin", async () => {
    await page.getByRole("button", { name: "Next file" }).click();
    const frame = viewer.locator("iframe");
    await frame.waitFor();
    assert.ok((await frame.getAttribute("src"))?.startsWith(`${s3}/`));
    assert.ok(await page.getByRole("button", { name: "Next file" }).isDisabled());
  });

  await t.test("the frame's URL serves a PDF even after a page has replaced the file", async () => {
    const link = String(await viewer.locator("iframe").getAttribute("src"));
    await put("3.pdf", "<script></script>", "text/html");
    const response = await fetch(link);
    await response.arrayBuffer();
    await put("3.pdf", pdf, "application/pdf");
    assert.equal(response.headers.get("content-type"), "application/pdf");
  });

  await t.test("a share link has the selected lifetime, and can be ended", async () => {
    await page.keyboard.press("Escape");
    await page.getByRole("button", { name: "Share" }).click();
    await viewer.getByLabel("Expires after").selectOption("1 hour");
    const address = viewer.getByLabel("Link", { exact: true });
    await page.waitForFunction(() =>
      document.querySelector<HTMLInputElement>("dialog input")?.value.includes("X-Amz-Expires=3600"),
    );
    const link = await address.inputValue();
    assert.equal(await (await fetch(link)).text(), pdf);
    await visitor.assertAccessible();

    await viewer.getByRole("button", { name: "End all my links" }).click();
    await viewer.getByText("End all your links?").waitFor();
    await viewer.getByRole("button", { name: "End all my links" }).click();
    await viewer.waitFor({ state: "hidden" });
    assert.equal((await fetch(link)).status, 403);
  });

  assert.deepEqual(visitor.errors, []);
});

/** Returns silence at 8,000 one-byte samples per second. */
function wav(sizeBytes: number): Uint8Array {
  const bytes = Buffer.alloc(sizeBytes, 128);
  const format = Buffer.alloc(44);
  format.write("RIFF\0\0\0\0WAVEfmt ", "latin1");
  format.writeUInt32LE(sizeBytes - 8, 4);
  format.writeUInt32LE(16, 16);
  for (const [at, value] of [
    [20, 1],
    [22, 1],
    [32, 1],
    [34, 8],
  ] as const)
    format.writeUInt16LE(value, at);
  for (const at of [24, 28]) format.writeUInt32LE(8000, at);
  format.write("data", 36);
  format.writeUInt32LE(sizeBytes - 44, 40);
  bytes.set(format);
  return bytes;
}
