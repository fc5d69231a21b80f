/** What the console's tests in a real browser need before they start. */

import { findChromium } from "../test/console/support/chromium.ts";
import { buildConsole } from "./build-console.ts";

/** Builds the console's page. Exits if this machine has no browser. */
export async function prepareBrowserTests(): Promise<void> {
  if (findChromium() === undefined) {
    process.stderr.write(
      "These tests need Chromium or Chrome, and none was found.\nInstall it (on Debian: apt-get install chromium), or set CHROMIUM to its path.\n",
    );
    process.exit(1);
  }
  await buildConsole();
}
