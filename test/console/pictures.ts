/**
 * Takes the screenshots of the README and the guide, on real servers. This is not a test; run it with
 * `npm run test:console -- test/console/pictures.ts`.
 */

import { randomBytes } from "node:crypto";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { Locator } from "playwright-core";
import { presetActions } from "../../client/base/rights.ts";
import { DepositoClient } from "../../client/index.ts";
import { S3Port } from "../minio-import/support/s3-port.ts";
import { startCluster } from "../support/cluster.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";
import { root, startServer } from "./support/root-server.ts";
import { depositSamples, sampleDocuments, samplePhotos } from "./support/sample-files.ts";

const folder = join(import.meta.dirname, "../../docs/pictures");

test("Pictures: a folder of photos with one file open, light and dark", async (t) => {
  const browser = await openBrowser(t);
  const cluster = await startCluster(t, { nodes: 3, config: { cluster: "harbour" } });
  await cluster.waitConnected();
  const { api } = cluster.node("n1");
  const credentials = await DepositoClient.register({ endpoints: [api], label: "studio" });
  const photos = samplePhotos(10, "Trips/Coast/");
  const documents = sampleDocuments()
    .filter(({ name }) => !name.includes("/") || name.includes("/Invoices/"))
    .map((file) => ({ ...file, name: `Trips/Coast/${file.name.replace("Documents/", "")}` }));
  await depositSamples(new DepositoClient({ endpoints: [api], ...credentials }), [...documents, ...photos]);
  await cluster.waitFullyReplicated();

  mkdirSync(folder, { recursive: true });
  for (const colorScheme of ["light", "dark"] as const) {
    const options = { colorScheme, viewport: { width: 1280, height: 800 }, deviceScaleFactor: 1.25 };
    const user = await ConsoleUser.open(browser, api, options, "/console#/files/Trips/Coast/");
    const { page } = user;
    await user.signInAsClient(credentials);
    await page.getByRole("button", { name: "Show as grid" }).click();
    await page.getByRole("link", { name: "Lake at sunrise.png" }).click();
    await page.getByRole("complementary").locator("img").waitFor();
    await page
      .getByRole("grid")
      .locator("canvas")
      .nth(photos.length - 1)
      .waitFor();
    await page.evaluate(() => Promise.all([...document.images].map((image) => image.decode())));
    await page.evaluate(() => scrollTo(0, 0)); // opening a file may have scrolled the header away
    await page.mouse.move(0, 0);
    await page.screenshot({ path: join(folder, `console-${colorScheme}.png`), animations: "disabled" });
  }
});

test("Pictures: a shared folder as its guest sees it", async (t) => {
  const browser = await openBrowser(t);
  const { api } = await startServer(t);
  const client = new DepositoClient({ endpoints: [api], clientId: root.id, secret: root.secret });
  await depositSamples(client, samplePhotos(5, "photos/Summer at the coast/"));
  const { url } = await client.folderLinks.create({ folder: "photos/Summer at the coast/", kind: "view" });
  const options = { colorScheme: "light", viewport: { width: 820, height: 600 } } as const;
  const { page } = await ConsoleUser.open(browser, api, options, `/console${new URL(url).hash}`);
  await page.locator("canvas").nth(4).waitFor();
  await take("shared-folder", page.locator(".toolbar, .file-grid"));
});

/** Saves the part of the page that `elements` cover, with `margin` pixels around it. */
async function take(name: string, elements: Locator, margin = 12): Promise<void> {
  const page = elements.page();
  await page.mouse.move(0, 0);
  await page.evaluate(() => document.querySelector<HTMLElement>(":focus")?.blur());
  await elements.first().scrollIntoViewIfNeeded(); // also waits until a dialog has stopped moving
  const clip = await elements.evaluateAll((all, around) => {
    const edges = (side: "left" | "top" | "right" | "bottom") => all.map((each) => each.getBoundingClientRect()[side]);
    const [x, y] = [Math.min(...edges("left")) - around, Math.min(...edges("top")) - around];
    return { x, y, width: Math.max(...edges("right")) + around - x, height: Math.max(...edges("bottom")) + around - y };
  }, margin);
  await page.screenshot({ path: join(folder, `${name}.png`), clip, animations: "disabled" });
}

test("Pictures: the guide's server, from its first steps to a failed request", async (t) => {
  const browser = await openBrowser(t);
  const admin = { clientId: "admin", secret: root.secret };
  // The dialog of a new key shows this address. The server itself listens on a free port.
  const variables = { DEPOSITO_ROOT_USER: admin.clientId, MINIO_SERVER_URL: "http://127.0.0.1:9000" };
  const { api, s3Port } = await startServer(t, variables);
  const client = new DepositoClient({ endpoints: [api], ...admin });
  const user = await ConsoleUser.open(browser, api, { colorScheme: "light", viewport: { width: 1000, height: 1000 } });
  const { page } = user;
  const dialog = page.getByRole("dialog");
  await user.signInAsClient(admin);
  await take("first-steps", page.getByRole("region", { name: "First steps" }));

  await client.createBucket("photos");
  await page.getByRole("button", { name: "Get a key" }).click();
  await dialog.getByLabel("Name", { exact: true }).fill("gallery");
  await dialog.getByLabel("Folder 1", { exact: true }).fill("photos/");
  await dialog.getByLabel("Rights 1").selectOption("write");
  await dialog.getByRole("button", { name: "Create key" }).click();
  await dialog.getByText("Set up an S3 program").waitFor();
  await take("new-key", dialog, 0);
  const [clientId = "", secret = ""] = await dialog.locator("dd code").allInnerTexts();
  await dialog.getByRole("button", { name: "I have saved it" }).click();

  await client.rules.set({ folder: "photos/", keepVersionsDays: 30 });
  for (const name of ["cat", "cat", "cat", "dog", "beach", "garden", "lake"])
    await client.put(`photos/${name}.jpg`, randomBytes(3e6));
  await user.goTo("Buckets");
  await page.getByRole("row", { name: /photos.*Earlier versions/ }).waitFor();
  await take("buckets", page.locator(".buckets h1, .buckets table"));

  const offsite = await startServer(t, { DEPOSITO_BUCKETS: "backup" });
  await page.getByRole("button", { name: "Set up backup" }).click();
  await dialog.getByLabel("Address of the bucket").fill(`http://127.0.0.1:${offsite.s3Port}/backup`);
  await dialog.getByLabel("Access key").fill(root.id);
  await dialog.getByLabel("Secret key").fill(root.secret);
  await dialog.getByRole("button", { name: "Test and start" }).click();
  await dialog.getByRole("button", { name: /saved/ }).click();
  await dialog.getByText(/^Backed up until/).waitFor();
  await page.reload();
  await page.getByRole("row", { name: /photos.*Backed up/ }).waitFor();
  await take("backup", page.locator(".backup-summary, .buckets table"));

  const ana = { clientId: "ana", secret: "a long password" };
  const rights = [{ prefix: "photos/", actions: presetActions.read }];
  await client.addUser({ name: ana.clientId, password: ana.secret, rights });
  const s3 = new S3Port(s3Port);
  await s3.send("GET", "/fotos/cat.jpg", { as: { clientId, secret } });
  await s3.send("DELETE", "/photos/cat.jpg", { as: ana });
  await user.goTo("Activity");
  await page.getByRole("row", { name: /ana.*AccessDenied/ }).waitFor();
  await take("activity", page.locator(".activity .section-head, table.failures"));
});
