/** Browser test of the documentation pages that a node serves at `/docs` and `/problems`, and of its manual. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { startCluster } from "../support/cluster.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";

test("Documentation pages: they load without errors, fit narrow screens, and are accessible", async (t) => {
  const cluster = await startCluster(t, { nodes: 1 });
  const origin = cluster.node("n1").api;
  const browser = await openBrowser(t);
  for (const colorScheme of ["light", "dark"] as const) {
    for (const width of [1280, 360]) {
      const visitor = await ConsoleUser.open(
        browser,
        origin,
        { colorScheme, viewport: { width, height: 800 } },
        "/docs",
      );
      for (const path of ["/docs", "/problems", "/problems/no-quorum", "/console/manual.how-to.backup.html"]) {
        await visitor.page.goto(`${origin}${path}`);
        const contentWidth = await visitor.page.evaluate(() => document.documentElement.scrollWidth);
        assert.equal(contentWidth, width, `${path} overflows horizontally`);
        await visitor.assertAccessible();
      }
      await visitor.screenshot(`manual-${colorScheme}-${width}`);
      visitor.assertNoErrors();
      await visitor.page.context().close();
    }
  }
});
