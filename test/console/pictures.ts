/**
 * Takes the documentation's screenshots of the console, on a real cluster. This is not a test; run it with
 * `npm run test:console -- --pictures`.
 */

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { ApiClient } from "../support/api-client.ts";
import { startCluster } from "../support/cluster.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";

const folder = join(import.meta.dirname, "../../docs/pictures");
const trafficMs = 60_000;

test("Pictures: the cluster, light and dark", async (t) => {
  const cluster = await startCluster(t, { nodes: 5, config: { cluster: "harbour" } });
  await cluster.waitConnected();
  const client = await cluster.registerClient();
  const browser = await openBrowser(t);

  const users = new Map<string, ConsoleUser>();
  for (const colorScheme of ["light", "dark"] as const) {
    const options = { colorScheme, viewport: { width: 1280, height: 1010 }, deviceScaleFactor: 1.5 };
    const user = await ConsoleUser.open(browser, cluster.node("n1").api, options);
    await user.signInAsClient(client.credentials);
    users.set(colorScheme, user);
  }
  const traffic = generateTraffic(trafficMs, ["n1", "n2", "n3"], client);
  // Restart a node, so that the event log has entries.
  await cluster.node("n5").restart();
  await cluster.waitConnected();
  await traffic;
  await cluster.waitFullyReplicated();

  mkdirSync(folder, { recursive: true });
  for (const [colorScheme, { page }] of users) {
    await page.getByRole("heading", { name: /^All .* files are fully replicated/ }).waitFor();
    await page.screenshot({ path: join(folder, `console-cluster-${colorScheme}.png`) });
  }
});

/** Generates traffic that rises and falls, so that the charts have a visible shape. */
async function generateTraffic(ms: number, coordinators: readonly string[], client: ApiClient): Promise<void> {
  const endMs = performance.now() + ms;
  const runClient = async (coordinator: string): Promise<void> => {
    while (performance.now() < endMs) {
      const tide = 0.6 + 0.4 * Math.sin(performance.now() / 9000);
      const name = `logs/${coordinator}/${Math.floor(performance.now())}.json`;
      await client.deposit(coordinator, name, `{"tide":${tide}}`, { replicas: 2 });
      for (let count = 0; count < 3; count += 1) await client.retrieve(coordinator, name);
      await new Promise((resolve) => setTimeout(resolve, 60 * (1.2 - tide)));
    }
  };
  await Promise.all(coordinators.map(runClient));
}
