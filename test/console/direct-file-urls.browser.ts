/** Browser tests that open files directly at their `/v1/files/` URLs, without the console. */

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { recorded } from "./support/media.ts";
import { startSingleNode } from "./support/single-node.ts";

test("Direct file URLs: a browser plays and displays files according to their content type", async (t) => {
  const { browser, api, credentials } = await startSingleNode(t);
  const { clientId, secret } = credentials;
  const authorization = `Basic ${Buffer.from(`${clientId}:${secret}`).toString("base64")}`;
  const page = await browser.newPage({ httpCredentials: { username: clientId, password: secret } });
  const deposit = async (name: string, body: string | Uint8Array<ArrayBuffer>, type?: string) => {
    const headers = { authorization, ...(type === undefined ? {} : { "content-type": type }) };
    const answer = await fetch(`${api}/v1/files/${name}`, { method: "PUT", headers, body });
    assert.equal(answer.status, 201);
  };
  const open = (name: string) => page.goto(`${api}/v1/files/${name}`);

  const films = { "film.webm": "video/webm", "film.mp4": "video/mp4" };
  for (const [name, type] of Object.entries(films)) {
    await t.test(`${name} plays`, async () => {
      await page.goto("about:blank");
      await deposit(name, await recorded(page, type));
      await open(name);
      await plays(page);
    });
  }

  await t.test("audio plays, even if its content type names the codecs", async () => {
    await deposit("song.mp3", silentMp3());
    await deposit("song.wav", silentWav(), 'audio/wav; codecs="1"');
    for (const name of ["song.mp3", "song.wav"]) {
      await open(name);
      await plays(page);
    }
  });

  await t.test("a document disguised as a video runs no script", async () => {
    const script = "document.documentElement.setAttribute('data-ran', 'yes')";
    const xml = `<html xmlns="http://www.w3.org/1999/xhtml"><script>${script}</script></html>`;
    for (const [at, type] of [
      "video/mp4",
      "video/mp4;, text/html",
      "video/x+xml",
      "audio/mpeg; a=text/html",
    ].entries()) {
      await deposit(`trick-${at}`, xml, type);
      // The browser downloads a file that it cannot play.
      await open(`trick-${at}`).catch((error: Error) => assert.match(error.message, /Download is starting/));
      assert.equal(await page.getAttribute("html", "data-ran"), null, type);
    }
  });

  await t.test(
    "text is decoded with its charset, and a corrected content type reaches a browser that cached the file",
    async () => {
      await deposit("words", "naïve — 日本語");
      await open("words");
      assert.equal(await page.textContent("body"), "naïve — 日本語");
      await deposit("page", "<h1>Title</h1>", "text/plain");
      await open("page");
      assert.equal(await page.textContent("body"), "<h1>Title</h1>");
      const headers = { authorization, "content-type": "application/json" };
      const body = JSON.stringify({ contentType: "text/html" });
      assert.equal((await fetch(`${api}/v1/records/page`, { method: "PATCH", headers, body })).status, 200);
      await open("page");
      assert.equal(await page.textContent("h1"), "Title");
    },
  );
});

/** @throws if the browser's built-in player cannot play the file. */
async function plays(page: Page): Promise<void> {
  const played = await page.evaluate(async () => {
    const player = document.querySelector("video");
    if (player === null) return document.documentElement.outerHTML;
    player.muted = true;
    return await new Promise<string>((resolve) => {
      const fail = () => resolve("the player has nothing to play");
      if (player.networkState === player.NETWORK_NO_SOURCE) fail();
      document.addEventListener("error", fail, true);
      player.addEventListener("timeupdate", () => player.currentTime > 0 && resolve("played"));
      player.play().catch((error: unknown) => resolve(String(error)));
    });
  });
  assert.equal(played, "played");
}

/** Returns silent MPEG-1 layer III frames. */
function silentMp3(): Uint8Array<ArrayBuffer> {
  const frame = Buffer.alloc(417);
  frame.set([0xff, 0xfb, 0x90, 0x64]);
  return Uint8Array.from(Buffer.concat(Array.from({ length: 80 }, () => frame)));
}

/** Returns one second of silence: 8,000 samples of one byte each. */
function silentWav(): Uint8Array<ArrayBuffer> {
  const head = Buffer.alloc(44);
  head.write("RIFF\0\0\0\0WAVEfmt ", "latin1");
  head.writeUInt32LE(36 + 8000, 4);
  head.writeUInt32LE(16, 16);
  head.writeUInt16LE(1, 20);
  head.writeUInt16LE(1, 22);
  head.writeUInt32LE(8000, 24);
  head.writeUInt32LE(8000, 28);
  head.writeUInt16LE(1, 32);
  head.writeUInt16LE(8, 34);
  head.write("data", 36);
  head.writeUInt32LE(8000, 40);
  return Uint8Array.from(Buffer.concat([head, Buffer.alloc(8000, 128)]));
}
