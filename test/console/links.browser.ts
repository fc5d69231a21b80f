import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readFileSync, utimesSync, writeFileSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { Page } from "playwright-core";
import { DepositoClient } from "../../client/index.ts";
import type { FolderLinkRequest } from "../../client/wire/folder-links.ts";
import { listenOnFreePort } from "../support/listen-on-free-port.ts";
import { temporaryFolder } from "../support/serve.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";
import { pdf, recorded } from "./support/media.ts";
import { root, startServer } from "./support/root-server.ts";
import { depositSamples, samplePhotos } from "./support/sample-files.ts";

const phone = { viewport: { width: 360, height: 740 }, hasTouch: true, isMobile: true };
const admin = { clientId: root.id, secret: root.secret };
const markup = "<img src=x onerror=alert(1)>";

async function start(t: TestContext) {
  const browser = await openBrowser(t);
  const { api } = await startServer(t, { DEPOSITO_BUCKETS: "photos,inbox" });
  // Some tests show a folder that also receives files.
  const client = new DepositoClient({ endpoints: [api], ...admin, confirm: () => Promise.resolve(true) });
  const share = async (request: FolderLinkRequest) => {
    const { id, url } = await client.folderLinks.create(request);
    const { hash } = new URL(url);
    return { id, hash, open: (options = {}) => ConsoleUser.open(browser, api, options, `/console${hash}`) };
  };
  const stored = async (prefix: string) => (await client.page({ prefix })).records;
  return { browser, api, client, share, stored };
}

function heading(page: Page, name: string | RegExp): Promise<void> {
  return page.getByRole("heading", { name, level: 1 }).waitFor();
}

/** A page asks for its link whenever it becomes visible, which saves the wait for its next poll. */
async function lookAgain(page: Page): Promise<void> {
  await page.evaluate(() => {
    for (const value of [true, false]) {
      Object.defineProperty(document, "hidden", { value, configurable: true });
      document.dispatchEvent(new Event("visibilitychange"));
    }
  });
}

async function download(page: Page, button: string): Promise<{ readonly name: string; readonly bytes: Buffer }> {
  const started = page.waitForEvent("download");
  await page.getByRole("button", { name: button, exact: true }).click();
  const file = await started;
  return { name: file.suggestedFilename(), bytes: readFileSync(await file.path()) };
}

async function checkPage(user: ConsoleUser, name: string): Promise<void> {
  await user.screenshot(name);
  await user.assertAccessible();
  await user.assertFitsWidth();
}

function textFile(name: string, content: string) {
  return { name, mimeType: "text/plain", buffer: Buffer.from(content) };
}

test("Links: a guest browses and downloads a folder on a phone, until the link is ended", async (t) => {
  const { client, share } = await start(t);
  await depositSamples(client, samplePhotos(4, "photos/Trip/"));
  await client.put("photos/Trip/Day 1/notes.txt", "sunny");
  await client.put("photos/private.txt", "private");
  const link = await share({ folder: "photos/Trip/", kind: "view" });
  const guest = await link.open(phone);
  const { page } = guest;
  const requests: string[] = [];
  page.on("request", (request) => requests.push(`${request.url()} ${request.headers()["referer"] ?? ""}`));

  await page.locator("canvas").nth(3).waitFor();
  await page.getByText(/^This link works until/).waitFor();
  assert.equal(await page.title(), "Trip · deposito");
  assert.equal(await page.getByRole("checkbox").count(), 0);
  await checkPage(guest, "link-view");

  await page.getByRole("link", { name: "Fjord.png" }).click();
  await page.getByRole("dialog").getByRole("img").waitFor();
  await checkPage(guest, "link-viewer");
  const touch = (clientX: number) => [{ identifier: 0, clientX, clientY: 400 }];
  await page.getByRole("dialog").dispatchEvent("touchstart", { touches: touch(300) });
  await page.getByRole("dialog").dispatchEvent("touchend", { changedTouches: touch(100) });
  await page.getByText("3 of 4").waitFor();
  await page.getByRole("button", { name: "Close" }).click();

  await page.getByRole("link", { name: "Day 1" }).click();
  await page.getByRole("link", { name: "notes.txt" }).click();
  await page.getByText("sunny").waitFor();
  await page.reload();
  await page.getByText("sunny").waitFor();
  assert.deepEqual(await download(page, "Download"), { name: "notes.txt", bytes: Buffer.from("sunny") });
  await page.goBack();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  await page.goBack();
  await page.getByRole("link", { name: "Fjord.png" }).waitFor();

  const archive = await download(page, "Download all");
  assert.equal(archive.name, "Trip.zip");
  assert.ok(archive.bytes.includes("Day 1/notes.txt") && !archive.bytes.includes("private"));
  guest.assertNoErrors();
  const secret = link.hash.slice(link.hash.indexOf(".") + 1);
  assert.deepEqual(
    requests.filter(
      (request) => request.replace(/#\S*/, "").includes(secret) || /\/v1\/(cluster|events)/.test(request),
    ),
    [],
  );

  await client.folderLinks.end(link.id);
  await lookAgain(page);
  await heading(page, "This link has been ended");
  assert.equal(await page.locator("canvas").count(), 0);
  await checkPage(guest, "link-ended");
  await page.reload();
  await heading(page, "This link does not work");
});

test("Links: a guest streams a video and reads a PDF through the console's own port", async (t) => {
  const { api, client, share } = await start(t);
  await client.put("photos/a.pdf", pdf);
  const guest = await (await share({ folder: "photos/", kind: "view" })).open();
  const { page } = guest;
  await client.put("photos/b.webm", await recorded(page, "video/webm"), { contentType: "video/webm" });
  await page.reload();
  const framed = page.waitForResponse((response) => response.request().resourceType() === "document");
  await page.getByRole("link", { name: "a.pdf" }).click();
  assert.equal((await framed).status(), 200);
  await page.getByRole("button", { name: "Next file" }).click();
  await page.waitForFunction(() => (document.querySelector("video")?.readyState ?? 0) > 0);
  assert.ok((await page.locator("video").getAttribute("src"))?.startsWith(`${api}/`));
});

test("Links: a link opens with a sentence's punctuation at its end, and with an escaped #", async (t) => {
  const { api, client, share } = await start(t);
  await client.put("photos/beach.txt", "photo");
  const link = await share({ folder: "photos/", kind: "view" });
  const { page } = await link.open();
  const url = `${api}/console${link.hash}`;
  const referers: string[] = [];
  page.on("request", (request) => referers.push(request.headers()["referer"] ?? ""));
  for (const mailed of [`${url}.`, `${url}),`, `${url}>`, `${url}_`, `${url.replace("#", "%23")}.`]) {
    await page.goto("about:blank");
    await page.goto(mailed);
    await page.getByRole("link", { name: "beach.txt" }).waitFor();
  }
  assert.doesNotMatch(referers.join(), /link-/);
});

test("Links: an open page says when its link expires, and a link that is cut short says so", async (t) => {
  const { share } = await start(t);
  const guest = await (await share({ folder: "photos/", kind: "view" })).open(phone);
  const { page } = guest;
  const visit = (hash: string) => page.evaluate((next) => location.assign(next), hash);
  for (const kind of ["view", "upload"] as const) {
    // On a busy machine, a link may expire before its page has opened.
    for (let expiresInSeconds = 3, isOpen = false; !isOpen; expiresInSeconds *= 2) {
      const { hash } = await share({ folder: "inbox/", kind, expiresInSeconds });
      await Promise.all([page.waitForEvent("load"), visit(hash)]);
      isOpen = (await page.getByRole("heading", { level: 1 }).innerText()) !== "This link does not work";
    }
    await heading(page, "This link has expired");
  }
  await checkPage(guest, "link-expired");
  await visit("#/link/abc");
  await heading(page, "This link does not work");
});

test("Links: opening and ending a link leaves the browser's own sign-in alone", async (t) => {
  const { browser, api, client, share } = await start(t);
  await client.put("photos/Trip/shared.txt", "shared");
  const link = await share({ folder: "photos/Trip/", kind: "view" });
  const user = await ConsoleUser.open(browser, api);
  const { page } = user;
  await user.signInAsClient(admin);
  const storage = () => page.evaluate(() => JSON.stringify(Object.entries(localStorage).map(String).sort()));
  const before = await storage();

  await page.evaluate((hash) => location.assign(hash), link.hash);
  await page.getByRole("link", { name: "shared.txt" }).waitFor();
  assert.equal(await page.getByRole("navigation", { name: "Main" }).count(), 0);
  await client.folderLinks.end(link.id);
  await lookAgain(page);
  await heading(page, "This link has been ended");
  assert.equal(await storage(), before);

  await page.goBack();
  await page.getByRole("link", { name: "inbox" }).waitFor();
});

test("Links: what a guest uploads is shown to another as text or pixels, and never runs", async (t) => {
  const { share, stored } = await start(t);
  const folder = `inbox/${markup}/`;
  const script = "<script>alert(1)</script>";
  const svg = `<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9" onload="alert(1)">${script}</svg>`;
  const { page } = await (await share({ folder, kind: "upload" })).open();
  const dialogs: string[] = [];
  page.on("dialog", (dialog) => void dialog.dismiss().then(() => dialogs.push(dialog.message())));
  await heading(page, `Send files to ${markup}`);
  await page.getByLabel("Your name").fill(markup);
  // Enough files for a batch.
  const others = Array.from({ length: 7 }, (_, index) => textFile(`c${index}.txt`, "c"));
  await page
    .locator("input[type=file]")
    .setInputFiles([textFile(`${markup}.html`, script), textFile("b.svg", svg), ...others]);
  await page.getByText("9 files uploaded").waitFor();
  await page.getByText(`${markup}.html`).waitFor();
  assert.equal((await stored(folder)).length, 9);

  await page.evaluate((hash) => location.assign(hash), (await share({ folder, kind: "view" })).hash);
  await page.getByRole("grid").getByRole("link", { name: markup }).click();
  await page.getByRole("link", { name: `${markup}.html` }).click();
  await page.getByText(script).waitFor();
  await page.getByRole("button", { name: "Next" }).click();
  // A `data:` URL has no origin, even if the guest opens the picture in a tab.
  assert.match((await page.getByRole("dialog").getByRole("img").getAttribute("src")) ?? "", /^data:image\/svg/);
  assert.equal(await page.locator("img[src=x]").count(), 0);
  assert.deepEqual(dialogs, []);
});

test("Links: a guest sends files from a phone, up to the limit and until the link is ended", async (t) => {
  const { client, share, stored } = await start(t);
  const link = await share({ folder: "inbox/", kind: "upload", limitBytes: 64 * 1024 });
  const guest = await link.open(phone);
  const { page } = guest;
  const picker = page.locator("input[type=file]");
  await page.getByText("64.0 KiB of 64.0 KiB left").waitFor();
  await checkPage(guest, "link-upload");
  await page.getByLabel("Your name").fill("Ana");
  await picker.setInputFiles(textFile("image.jpg", "one"));
  await page.getByText("60.0 KiB of 64.0 KiB left").waitFor();
  await guest.drop([{ name: "image.jpg", type: "image/jpeg", bytes: Buffer.from("another") }]);
  await page.getByText("56.0 KiB of 64.0 KiB left").waitFor();
  const names = (await stored("inbox/")).map(({ name }) => name.replace(/[\d-]{10} Ana \w{12}/, "VISIT"));
  assert.deepEqual(names, ["inbox/VISIT/image (2).jpg", "inbox/VISIT/image.jpg"]);
  guest.assertNoErrors();

  await picker.setInputFiles([textFile("large.txt", "x".repeat(100_000)), textFile("small.txt", "x")]);
  await page.getByText("This link has too little space left for these files").waitFor();
  await page.getByText("52.0 KiB of 64.0 KiB left").waitFor();
  assert.match(await page.locator("#deposits-title").innerText(), /uploaded\s1 needs attention$/);
  await checkPage(guest, "link-over-limit");

  await client.folderLinks.end(link.id);
  await page.getByRole("button", { name: "Retry: large.txt" }).click();
  await heading(page, "This link has been ended");
  await page.getByText("Not uploaded: 1 of 2 files.").waitFor();
  await checkPage(guest, "link-upload-ended");
});

test("Links: a guest's file counts as uploaded only if its bytes were, whatever its name, size and time", async (t) => {
  const { client, share, stored } = await start(t);
  const { page } = await (await share({ folder: "inbox/", kind: "upload" })).open();
  const path = join(temporaryFolder(t), "scan.txt");
  for (const content of ["one", "one", "two"]) {
    writeFileSync(path, content);
    utimesSync(path, 1_700_000_000, 1_700_000_000);
    await page.locator("input[type=file]").setInputFiles(path);
    await page.getByText("1 file uploaded").waitFor();
    await page.reload();
  }
  const contents = (await stored("inbox/")).map(async ({ name }) => await (await client.get(name)).text());
  assert.deepEqual(await Promise.all(contents), ["two", "one"]);
});

/** Relays to a server. Chromium's own throttling would not do: it delays only the reports of progress. */
async function startRelay(t: TestContext, api: string) {
  const sockets = new Set<Socket>();
  let [relayedBytes, limitBytes] = [0, Number.POSITIVE_INFINITY];
  let onLimit: () => void = () => undefined;
  const server = createServer((browserSide) => {
    const nodeSide = connect(Number(new URL(api).port), "127.0.0.1");
    for (const socket of [browserSide, nodeSide]) sockets.add(socket.on("error", () => undefined));
    nodeSide.pipe(browserSide);
    browserSide.on("close", () => nodeSide.end());
    browserSide.on("data", (chunk) => {
      relayedBytes += chunk.length;
      if (relayedBytes <= limitBytes) return void nodeSide.write(chunk);
      browserSide.pause();
      onLimit();
    });
  });
  const cut = () => {
    for (const socket of sockets) socket.destroy();
  };
  t.after(cut);
  const origin = `http://127.0.0.1:${await listenOnFreePort(server)}`;
  /** Lets this many more bytes pass, and resolves when they have. */
  const pass = (bytes: number) => {
    limitBytes = relayedBytes + bytes;
    return new Promise<void>((resolve) => (onLimit = resolve));
  };
  return { origin, pass, cut };
}

test("Links: a large upload resumes after a lost connection, and after a reload", async (t) => {
  const { browser, api, share, stored } = await start(t);
  const relay = await startRelay(t, api);
  const path = join(temporaryFolder(t), "film.mov");
  const sizeBytes = 24 * 1024 * 1024;
  writeFileSync(path, randomBytes(sizeBytes));
  const { hash } = await share({ folder: "inbox/", kind: "upload" });
  const guest = await ConsoleUser.open(browser, relay.origin, {}, `/console${hash}`);
  const { page } = guest;
  page.on("dialog", (dialog) => void dialog.accept());
  const offsets: number[] = [];
  page.on("request", (request) => {
    if (request.method() === "PATCH") offsets.push(Number(request.headers()["upload-offset"]));
  });

  await Promise.all([relay.pass(sizeBytes / 3), page.locator("input[type=file]").setInputFiles(path)]);
  await guest.screenshot("link-uploading");
  // After a cut, Chromium may first repeat the request by itself.
  while (offsets.length < 2) {
    relay.cut();
    await relay.pass(sizeBytes / 12);
  }
  const beforeReload = offsets.length;
  void relay.pass(Number.POSITIVE_INFINITY);
  await page.reload();
  relay.cut();
  await page.locator("input[type=file]").setInputFiles(path);
  await page.getByText("1 file uploaded").waitFor();

  assert.deepEqual(
    (await stored("inbox/")).map(({ size }) => size),
    [sizeBytes],
  );
  assert.ok(offsets.lastIndexOf(0) === 0 && offsets.length > beforeReload, `sent from ${offsets.join()}`);
});

test("Console: a user who may only upload gets a drop zone, and no stored file is called failed", async (t) => {
  const { browser, api, client, stored } = await start(t);
  const customer = { clientId: "customer", secret: "a long password" };
  const rights = [{ prefix: "inbox/", actions: ["add" as const] }];
  await client.addUser({ name: customer.clientId, password: customer.secret, rights });
  const user = await ConsoleUser.open(browser, api, phone);
  const { page } = user;
  const picker = page.locator("input[type=file]");
  await user.signInAsClient(customer);
  await heading(page, "Send files to inbox");
  await picker.setInputFiles([textFile("small.txt", "text"), textFile("large.txt", "x".repeat(9 * 1024 * 1024))]);
  await page.getByText("2 files uploaded").waitFor();
  assert.deepEqual(
    (await stored("inbox/")).map(({ name }) => name),
    ["inbox/large.txt", "inbox/small.txt"],
  );
  assert.equal(await page.getByRole("alert").count(), 0);
  await checkPage(user, "upload-only");

  await picker.setInputFiles(textFile("small.txt", "other"));
  await page.getByText("A file with this name already exists.").waitFor();
  await user.goTo("Files");
  await page.getByRole("link", { name: "inbox" }).waitFor();
  assert.equal(await page.getByRole("alert").count(), 0);
});

test("Console: a user with the policy writeonly is asked before an upload replaces a file", async (t) => {
  const { browser, api, client } = await start(t);
  const scanner = { clientId: "scanner", secret: "a long password" };
  await client.addUser({ name: scanner.clientId, password: scanner.secret, policies: ["writeonly"] });
  await client.put("inbox/scan.txt", "old");
  const user = await ConsoleUser.open(browser, api, {}, "/console#/files/inbox/");
  const { page } = user;
  await user.signInAsClient(scanner);
  await heading(page, "Send files to inbox");
  await page.locator("input[type=file]").setInputFiles(textFile("scan.txt", "new"));
  await page.getByRole("button", { name: "Replace: scan.txt" }).click();
  await page
    .getByRole("dialog")
    .getByRole("button", { name: /^Replace/ })
    .click();
  await page.getByText(/1 file uploaded|not allowed/).waitFor();
  assert.equal(await (await client.get("inbox/scan.txt")).text(), "new");
});
