import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createHash, randomBytes } from "node:crypto";
import { connect, createServer, type Socket } from "node:net";
import { type TestContext, test } from "node:test";
import type { BrowserContextOptions, Page } from "playwright-core";
import { DepositoClient } from "../../client/index.ts";
import { listenOnFreePort } from "../support/listen-on-free-port.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";
import { root, startServer } from "./support/root-server.ts";
import { depositSamples, samplePhotos } from "./support/sample-files.ts";

const phone = { viewport: { width: 360, height: 740 }, hasTouch: true, isMobile: true };
const admin = { clientId: root.id, secret: root.secret };

/** What Safari got after 16.4, of the things that scripts commonly use. */
const asSafari16 = `
  const iterator = Object.getPrototypeOf(Object.getPrototypeOf([].values()));
  for (const [owner, names] of [
    [AbortSignal, "any"], [Map, "groupBy"], [Object, "groupBy"], [Promise, "withResolvers try"], [RegExp, "escape"],
    [URL, "canParse parse"], [URLSearchParams.prototype, "size"], [Error, "isError"], [Math, "sumPrecise"],
    [Map.prototype, "getOrInsert getOrInsertComputed"], [ArrayBuffer.prototype, "transfer transferToFixedLength"],
    [Set.prototype, "union intersection difference symmetricDifference isSubsetOf isSupersetOf isDisjointFrom"],
    [iterator, "map filter take drop flatMap reduce toArray forEach some every find"],
    [Uint8Array, "fromBase64 fromHex"], [Uint8Array.prototype, "toBase64 toHex"], [Response, "json"],
    [Response.prototype, "bytes"], [Blob.prototype, "bytes"], [ReadableStream, "from"], [ReadableStream.prototype, "values"],
    [HTMLElement.prototype, "popover showPopover hidePopover togglePopover"], [Element.prototype, "checkVisibility"],
    [FileSystemFileHandle.prototype, "createWritable"], [window, "Iterator Temporal ImageDecoder requestIdleCallback scheduler"],
  ]) for (const name of names.split(" ")) delete owner[name];
  delete ReadableStream.prototype[Symbol.asyncIterator];`;

function digestOf(content: string | Uint8Array): string {
  return createHash("sha256").update(content).digest("hex");
}

/** Python checks each CRC, and reads the time field that Windows reads. */
const describeZip = `
import hashlib, json, sys, zipfile
archive = zipfile.ZipFile(sys.argv[1])
print(json.dumps([[each.filename, hashlib.sha256(archive.read(each)).hexdigest(), "%d-%02d-%02d %02d:%02d" % each.date_time[:5]]
  for each in archive.infolist()]))`;

async function zipOf(page: Page, start: () => Promise<void>) {
  const [download] = await Promise.all([page.waitForEvent("download"), start()]);
  const output = execFileSync("python3", ["-c", describeZip, await download.path()], { encoding: "utf8" });
  const entries = JSON.parse(output) as readonly (readonly [name: string, digest: string, time: string])[];
  return {
    digests: Object.fromEntries(entries.map(([name, digest]) => [name, digest])),
    times: Object.fromEntries(entries.map(([name, , time]) => [name, time])),
  };
}

function downloadAll(page: Page): Promise<void> {
  return page.getByRole("button", { name: "Download all" }).click();
}

async function checkPage(user: ConsoleUser, name: string): Promise<void> {
  await user.screenshot(name);
  await user.assertAccessible();
  await user.assertFitsWidth();
}

/** A line to the node that goes down after a number of the node's bytes, and stays down until `mend`. */
async function startLine(t: TestContext, api: string) {
  const sockets = new Set<Socket>();
  let [receivedBytes, limitBytes] = [0, Number.POSITIVE_INFINITY];
  const cut = () => {
    for (const socket of sockets) socket.destroy();
  };
  const server = createServer((browserSide) => {
    if (receivedBytes > limitBytes) return void browserSide.destroy();
    const nodeSide = connect(Number(new URL(api).port), "127.0.0.1");
    for (const socket of [browserSide, nodeSide]) sockets.add(socket.on("error", () => undefined));
    browserSide.pipe(nodeSide).pipe(browserSide);
    nodeSide.on("data", ({ length }) => (receivedBytes += length) > limitBytes && cut());
  });
  t.after(() => {
    cut();
    server.close();
  });
  return {
    origin: `http://127.0.0.1:${await listenOnFreePort(server)}`,
    breakAfter: (bytes: number) => (limitBytes = receivedBytes + bytes),
    mend: () => (limitBytes = Number.POSITIVE_INFINITY),
  };
}

test("Download all", async (t) => {
  const browser = await openBrowser(t);
  const { api } = await startServer(t, { DEPOSITO_BUCKETS: "photos,inbox" });
  const client = new DepositoClient({ endpoints: [api], ...admin });
  const open = async (folder: string, options: BrowserContextOptions = phone, origin = api, maker = client) => {
    const { url } = await maker.folderLinks.create({ folder, kind: folder === "inbox/" ? "upload" : "view" });
    return await ConsoleUser.open(browser, origin, options, `/console${new URL(url).hash}`);
  };

  await t.test("shows the size with subfolders first, continues after a break, and can be cancelled", async () => {
    const film = randomBytes(24 * 2 ** 20);
    await client.put("photos/Trip/Day 1/film.mov", film);
    await client.put("photos/Trip/plan.txt", "go");
    const line = await startLine(t, api);
    const guest = await open("photos/Trip/", phone, line.origin);
    const { page } = guest;
    await page.getByText(/^2 files, 24(\.0)?\sMiB$/).waitFor();

    line.breakAfter(0.9 * film.length);
    const { digests } = await zipOf(page, async () => {
      await downloadAll(page);
      await page.getByText("Waiting for the server").waitFor();
      await page.getByRole("heading", { name: /^Downloading .* of 24(\.0)?\sMiB$/ }).waitFor();
      await checkPage(guest, "zip-waiting");
      line.mend();
    });
    assert.deepEqual(digests, { "Trip/plan.txt": digestOf("go"), "Trip/Day 1/film.mov": digestOf(film) });
    await page.locator(".tray").waitFor({ state: "detached" });

    line.breakAfter(2 ** 20);
    await downloadAll(page);
    await page.getByText("Waiting for the server").waitFor();
    await page.getByRole("button", { name: "Cancel" }).click();
    await page.locator(".tray").waitFor({ state: "detached" });
    await page.context().close();
  });

  await t.test("leaves out what the link does not reach, and says so", async () => {
    const large = randomBytes(2 ** 20);
    for (const name of ["a.txt", "b.txt", "closed/c.txt", "hidden/d.txt"])
      await client.put(`photos/Team/${name}`, name);
    await client.put("photos/Team/closed/large.bin", large);
    const Statement = [
      { Effect: "Allow", Action: "s3:*", Resource: ["arn:aws:s3:::photos", "arn:aws:s3:::photos/*"] },
      { Effect: "Deny", Action: "s3:GetObject", Resource: "arn:aws:s3:::photos/Team/closed/*" },
      {
        Effect: "Deny",
        Action: "s3:ListBucket",
        Resource: "arn:aws:s3:::photos",
        Condition: { StringLike: { "s3:prefix": "Team/hidden/*" } },
      },
    ];
    await client.policies.set("team", { document: JSON.stringify({ Version: "2012-10-17", Statement }) });
    await client.addUser({ name: "ana", password: "a-long-password", policies: ["team"] });
    const ana = new DepositoClient({ endpoints: [api], clientId: "ana", secret: "a-long-password" });
    const guest = await open("photos/Team/", phone, api, ana);
    const { page } = guest;

    const { digests } = await zipOf(page, () => downloadAll(page));
    assert.deepEqual(digests, { "Team/a.txt": digestOf("a.txt"), "Team/b.txt": digestOf("b.txt") });
    await page.getByRole("heading", { name: "The zip is saved, but does not have everything" }).waitFor();
    const said = await page.getByRole("alert").innerText();
    assert.match(said, /reaches only a part.*2 files could not be read.*closed\/c\.txt.*closed\/large\.bin/s);
    assert.doesNotMatch(said, /hidden/);
    await checkPage(guest, "zip-incomplete");

    await page.getByRole("link", { name: "closed" }).click();
    await page.getByRole("link", { name: "c.txt" }).waitFor();
    await downloadAll(page);
    await page.getByRole("heading", { name: "The download failed" }).waitFor();
    await page.getByRole("alert").getByRole("link").waitFor(); // the node's refusal, and not an error of the stream
    await page.context().close();
  });

  await t.test("has names for Windows and local times, for a guest and in the console", async () => {
    const names = { "A.txt": "A.txt", "a.txt": "a (2).txt", "CON.txt": "_CON.txt", "why?/notes.": "why%3F/notes%2E" };
    for (const name of Object.keys(names)) {
      const sourceModifiedAt = name === "A.txt" ? "2026-07-01T03:00:00Z" : "2026-12-25T03:00:00Z";
      await client.put(`photos/Mac/${name}`, name, { sourceModifiedAt });
    }
    const options = { timezoneId: "America/Los_Angeles" };
    const { page } = await open("photos/Mac/", options);
    const zip = await zipOf(page, () => downloadAll(page));
    const expected = Object.entries(names).map(([name, inZip]) => [`Mac/${inZip}`, digestOf(name)]);
    assert.deepEqual(zip.digests, Object.fromEntries(expected));
    assert.deepEqual([zip.times["Mac/A.txt"], zip.times["Mac/_CON.txt"]], ["2026-06-30 20:00", "2026-12-24 19:00"]);
    await page.context().close();

    const user = await ConsoleUser.open(browser, api, options);
    await user.signInAsClient(admin);
    await user.page.evaluate(() => location.assign("#/files/photos/Mac/"));
    await user.page.getByRole("link", { name: "CON.txt" }).waitFor();
    assert.deepEqual(await zipOf(user.page, () => user.choose("Folder", "Download as zip")), zip);
    for (const name of [/CON\.txt/, /why\?/]) await user.page.getByRole("checkbox", { name }).check();
    const selected = await zipOf(user.page, () => user.page.getByRole("button", { name: "Download" }).click());
    assert.deepEqual(selected.times, { "_CON.txt": "2026-12-24 19:00", "why%3F/notes%2E": "2026-12-24 19:00" });
    await user.page.context().close();
  });

  await t.test("a guest views, downloads and uploads with only the functions of Safari 16.4", async () => {
    await depositSamples(client, samplePhotos(2, "photos/Old/"));
    const guest = await open("photos/Old/", { ...phone, colorScheme: "dark" });
    const { page } = guest;
    await page.addInitScript(asSafari16);
    await page.reload();
    await page.locator("canvas").nth(1).waitFor();
    assert.equal(Object.keys((await zipOf(page, () => downloadAll(page))).digests).length, 2);
    const styles = await page.evaluate(async () => (await fetch(document.styleSheets[0]?.href ?? "")).text());
    assert.ok(styles.includes(".guest") && !styles.includes("light-dark("));
    await checkPage(guest, "safari-16-view");
    await page.getByRole("link", { name: /\.png/ }).first().click();
    await page.getByRole("dialog").getByRole("img").waitFor();
    guest.assertNoErrors();
    await page.context().close();

    const sender = await open("inbox/");
    await sender.page.addInitScript(asSafari16);
    await sender.page.reload();
    const sizes = [1, 2, 9 * 2 ** 20];
    const files = sizes.map((size) => ({ name: `${size}.bin`, mimeType: "text/plain", buffer: Buffer.alloc(size) }));
    await sender.page.locator("input[type=file]").first().setInputFiles(files);
    await sender.page.getByText("3 files uploaded").first().waitFor();
    const { records } = await client.page({ prefix: "inbox/" });
    assert.deepEqual(
      records.map(({ size }) => size),
      sizes,
    );
    await sender.page.goto(`${api}/console`);
    await sender.page.getByRole("heading", { name: "This browser is too old" }).waitFor();
    await sender.page.context().close();
  });

  await t.test("an older browser is told so in its language, whether or not the app's script runs", async () => {
    for (const [locale, name, isRun] of [
      ["de-DE", "This browser is too old", true],
      ["pt-BR", "Este navegador é antigo demais", false],
    ] as const) {
      const guest = await open("photos/Old/", { ...phone, locale });
      const { page } = guest;
      await page.addInitScript("delete Array.fromAsync; delete String.prototype.isWellFormed");
      if (!isRun) await page.route("**/*.js", (route) => route.abort());
      await page.reload();
      await page.getByRole("heading", { name }).waitFor();
      assert.equal(await page.locator("h1, button").count(), 1);
      await checkPage(guest, `too-old-${locale}`);
      await page.context().close();
    }
  });
});
