/** Browser tests of the console's grid: thumbnails, the keyboard, the context menu and drag to move. */

import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { crc32, deflateSync } from "node:zlib";
import type { Locator, Page } from "playwright-core";
import { cameraPhoto, withOrientation } from "./support/camera-photo.ts";
import { ConsoleUser } from "./support/console-user.ts";
import { waitForThumbnails } from "./support/scroll-through.ts";
import { startSingleNode } from "./support/single-node.ts";

const markup = "<img src=x onerror=alert(1)>.txt";
/** By Exif orientation, from 1: the corners of the stored picture that belong at the top left and the top right. */
const uprightCorners = ["TL TR", "TR TL", "BR BL", "BL BR", "TL BL", "BL TL", "BR TR", "TR BR"];

test("Console: the grid, the context menu and drag to move", async (t) => {
  const { browser, api, credentials, client } = await startSingleNode(t);
  const visitor = await ConsoleUser.open(browser, api, {}, "/console#/files/");
  const { page } = visitor;
  const [photo, tiny] = [await cameraPhoto(page, 1001, 750), await cameraPhoto(page, 8, 6)];
  const files = [
    ...Array.from({ length: 200 }, (_, at) => ({
      name: `many/${at}.jpg`,
      source: Buffer.concat([tiny, Buffer.from(`${at}`)]),
    })),
    { name: "mixed/1 huge.png", source: blankPng(9000) },
    { name: "mixed/2 huge.jpg", source: withSide(photo, 20_000) },
    { name: "mixed/3 broken.jpg", source: Buffer.from("<script>alert(1)</script>") },
    { name: "mixed/4 cut off.jpg", source: photo.subarray(0, 300) },
    { name: "mixed/5 long header.jpg", source: withLongHeader(photo) },
    { name: "mixed/6 small.png", source: blankPng(64) },
    { name: "mixed/7 untyped.JPG", source: photo, contentType: "application/octet-stream" },
    ...uprightCorners.map((_, at) => ({ name: `mixed/turned ${at + 1}.jpg`, source: withOrientation(photo, at + 1) })),
    ...["a.txt", "b.pdf", "c.zip", "e.txt", markup, "inner/d.txt"].map((name) => ({
      name: `work/${name}`,
      source: Buffer.from(name),
    })),
  ];
  for await (const result of client.putMany(files)) assert.ok(!("error" in result));
  await visitor.signInAsClient(credentials);
  const link = (name: string) => page.getByRole("grid").getByRole("link", { name, exact: true });
  const entry = (name: string) => page.locator(".entry").filter({ has: page.getByRole("link", { name, exact: true }) });
  const open = (folder: string) => page.evaluate((hash) => location.assign(hash), `#/files/${folder}`);
  const focusIs = (name: string) => page.waitForFunction((text) => document.activeElement?.textContent === text, name);
  const namesIn = async (prefix: string) => (await Array.fromAsync(client.list({ prefix }))).map(({ name }) => name);

  await t.test("a folder's file count follows its name, not the node columns", async () => {
    await entry("many/").getByRole("rowheader", { name: "many/ 200 files" }).waitFor();
    assert.equal(await entry("many/").locator(".replicas").textContent(), "");
  });

  await t.test("pictures get upright thumbnails; broken and huge ones keep their icon", async () => {
    await page.keyboard.press("g");
    await open("mixed/");
    await assertMixedThumbnails(page, 160);
    await visitor.assertAccessible();
  });

  await t.test("only pictures near the viewport are downloaded, and only once", async () => {
    const fetched: number[] = [];
    page.on("request", (request) => {
      const number = /\/v1\/files\/many\/(\d+)\.jpg/.exec(request.url())?.[1];
      if (number !== undefined) fetched.push(Number(number));
    });
    await open("many/");
    await link("0.jpg").waitFor();
    await waitForThumbnails(page);
    await page.keyboard.press("End");
    await focusIs("199.jpg");
    await waitForThumbnails(page);
    await page.keyboard.press("Home");
    await focusIs("0.jpg");
    await waitForThumbnails(page);
    assert.deepEqual(
      fetched.filter((number) => number === 0 || (number > 70 && number < 130)),
      [0],
    );
  });

  await t.test("the arrow keys move and select in two dimensions", async () => {
    const columns = await columnsOf(page);
    await page.keyboard.press("ArrowRight");
    await page.keyboard.press("ArrowDown");
    await focusIs(`${columns + 1}.jpg`);
    await page.keyboard.press("Shift+ArrowDown");
    await page.keyboard.press("Shift+ArrowLeft");
    await page.getByText(`${columns} files selected`).waitFor();
    await page.keyboard.press("Escape");
  });

  await t.test("a tile keeps the focus and stays in view when the details panel narrows the grid", async () => {
    await page.keyboard.press("End");
    await focusIs("199.jpg");
    const columns = await columnsOf(page);
    await link("190.jpg").click();
    while ((await columnsOf(page)) === columns) await page.evaluate(() => new Promise(requestAnimationFrame));
    await focusIs("190.jpg");
    const box = await link("190.jpg").boundingBox();
    assert.ok(box !== null && box.y > 0 && box.y < 800, JSON.stringify(box));
  });

  await t.test("the context menu acts on one entry, or on the selection that includes it", async () => {
    await open("work/");
    for (const name of ["a.txt", "b.pdf"]) await entry(name).click({ modifiers: ["ControlOrMeta"] });
    await entry(markup).click({ button: "right" });
    await visitor.assertAccessible();
    await page.getByRole("menuitem", { name: "Rename" }).click();
    assert.equal(await page.getByRole("dialog").getByRole("textbox").inputValue(), markup);
    await page.keyboard.press("Escape");
    await focusIs(markup);
    await page.keyboard.press("ArrowRight");
    await page.keyboard.press("Shift+F10");
    await page.getByRole("menuitem", { name: "Move" }).waitFor();
    assert.equal(await page.getByRole("menuitem", { name: "Rename" }).count(), 0, "two files are selected");
    await page.keyboard.press("Escape");
    await focusIs("a.txt");
  });

  await t.test("tiles and rows are dragged onto a folder, and onto a breadcrumb", async () => {
    await entry("a.txt").dragTo(entry("inner"));
    await page.getByText("2 of 2 moved").waitFor();
    assert.deepEqual(await namesIn("work/inner/"), ["work/inner/a.txt", "work/inner/b.pdf", "work/inner/d.txt"]);
    await page.getByRole("button", { name: "Show as list" }).click();
    await entry("c.zip").dragTo(page.getByRole("link", { name: "All files" }));
    await page.getByText("1 of 1 moved").waitFor();
    await link("c.zip").waitFor({ state: "detached" });
    assert.deepEqual(await namesIn("c"), ["c.zip"]);
    await entry("e.txt").dragTo(entry("inner/"));
    await link("e.txt").waitFor({ state: "detached" });
    assert.deepEqual(await namesIn("work/inner/e"), ["work/inner/e.txt"]);
  });

  await t.test("a file from the computer that is dropped on a folder's row or tile is uploaded there", async () => {
    const input = await page.context().newCDPSession(page);
    const dropOn = async (folder: Locator, file: string) => {
      const { x = 0, y = 0 } = (await folder.boundingBox()) ?? {};
      const data = { items: [], files: [join(import.meta.dirname, file)], dragOperationsMask: 1 };
      const send = (type: "dragEnter" | "dragOver" | "drop") =>
        input.send("Input.dispatchDragEvent", { type, x: x + 60, y: y + 20, data });
      await send("dragEnter");
      await page.getByText("Drop to upload to work/inner/").waitFor();
      await send("dragOver");
      await send("drop");
      await page.getByText("1 file uploaded").waitFor();
      assert.equal((await namesIn(`work/inner/${file}`)).length, 1);
      await page.locator(".deposits").getByRole("button", { name: "Dismiss" }).click();
    };
    await dropOn(entry("inner/"), "grid.browser.ts");
    await page.getByRole("button", { name: "Show as grid" }).click();
    await dropOn(entry("inner"), "uploads.browser.ts");
  });

  const options = { viewport: { width: 390, height: 780 }, deviceScaleFactor: 2, hasTouch: true, isMobile: true };
  const phone = await ConsoleUser.open(
    browser,
    api.replace("127.0.0.1", "nas.test"),
    options,
    "/console#/files/mixed/",
  );
  await phone.signInAsClient(credentials);

  await t.test("thumbnails are upright over plain HTTP too, where the browser has fewer decoders", async () => {
    await phone.page.getByRole("button", { name: "Show as grid" }).tap();
    await assertMixedThumbnails(phone.page, 320);
    await phone.assertAccessible();
  });

  await t.test("on a phone, a long press opens the menu and not the folder", async () => {
    await phone.page.evaluate(() => location.assign("#/files/"));
    const box = await phone.page.getByRole("link", { name: "work", exact: true }).boundingBox();
    assert.ok(box !== null);
    const input = await phone.page.context().newCDPSession(phone.page);
    await input.send("Input.dispatchTouchEvent", { type: "touchStart", touchPoints: [{ x: box.x + 4, y: box.y + 4 }] });
    await phone.page.getByRole("menu").waitFor();
    await input.send("Input.dispatchTouchEvent", { type: "touchEnd", touchPoints: [] });
    await phone.page.getByRole("menuitem", { name: "Rename" }).tap();
    await phone.page.getByRole("dialog").waitFor();
    assert.equal(new URL(phone.page.url()).hash, "#/files/");
  });

  visitor.assertNoErrors();
});

function columnsOf(page: Page): Promise<number> {
  return page.locator(".file-grid .entry").evaluateAll((tiles) => {
    return new Set(tiles.map((tile) => tile.getBoundingClientRect().left)).size;
  });
}

/** Thumbnails are made in order, so those without a picture have been tried when the last one appears. */
async function assertMixedThumbnails(page: Page, sidePx: number): Promise<void> {
  const canvasOf = (name: string) => page.getByTitle(name).locator("canvas");
  for (const name of ["5 long header.jpg", "6 small.png", "7 untyped.JPG"]) await canvasOf(name).waitFor();
  for (const [at, corners] of uprightCorners.entries()) {
    const name = `turned ${at + 1}.jpg`;
    const size = at < 4 ? [sidePx, 0.75 * sidePx] : [0.75 * sidePx, sidePx];
    assert.deepEqual(await looksOf(canvasOf(name)), { size, corners }, name);
  }
  for (const name of ["1 huge.png", "2 huge.jpg", "3 broken.jpg", "4 cut off.jpg"])
    await page.getByTitle(name).locator("[data-icon=image]").waitFor();
}

/** Returns a thumbnail's size, and which corners of `cameraPhoto` are at its top left and its top right. */
function looksOf(canvas: Locator) {
  return canvas.evaluate((element: HTMLCanvasElement) => {
    const corners = [4, element.width - 4].map((x) => {
      const [red = 0, green = 0, blue = 0] = element.getContext("2d")?.getImageData(x, 4, 1, 1).data ?? [];
      return (green > 128 ? "B" : "T") + (red > blue ? "L" : "R");
    });
    return { size: [element.width, element.height], corners: corners.join(" ") };
  });
}

/** Changes the size in a JPEG's frame header. Decoders fill in the missing pixels. */
function withSide(jpeg: Buffer, sidePx: number): Buffer {
  const changed = Buffer.from(jpeg);
  const frameAt = changed.indexOf("ffc00011", 0, "hex");
  for (const offset of [5, 7]) changed.writeUInt16BE(sidePx, frameAt + offset);
  return changed;
}

/** Puts 128 KiB of comments before a JPEG's frame header. */
function withLongHeader(jpeg: Buffer): Buffer {
  const comment = Buffer.concat([Buffer.from("fffeffff", "hex"), Buffer.alloc(0xffff - 2)]);
  return Buffer.concat([jpeg.subarray(0, 2), comment, comment, jpeg.subarray(2)]);
}

/** Returns a black square of one bit for each pixel: a small file that takes much memory when it is decoded. */
function blankPng(sidePx: number): Buffer {
  const number = (value: number) => Buffer.from(value.toString(16).padStart(8, "0"), "hex");
  const chunk = (type: string, data: Buffer) => {
    const body = Buffer.concat([Buffer.from(type), data]);
    return Buffer.concat([number(data.length), body, number(crc32(body))]);
  };
  return Buffer.concat([
    Buffer.from("89504e470d0a1a0a", "hex"),
    chunk("IHDR", Buffer.concat([number(sidePx), number(sidePx), Buffer.from([1, 0, 0, 0, 0])])),
    chunk("IDAT", deflateSync(Buffer.alloc(sidePx * (1 + sidePx / 8)))),
    chunk("IEND", Buffer.alloc(0)),
  ]);
}
