/**
 * Takes the README's screenshots of the console, on a real cluster. This is not a test; run it with
 * `npm run test:console -- --pictures`.
 */

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { DepositoClient } from "../../client/index.ts";
import { startCluster } from "../support/cluster.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";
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
