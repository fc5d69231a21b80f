/**
 * Playwright helpers for the console's browser tests: launch a browser, sign in, drop files, and check for errors and
 * accessibility violations.
 */

import assert from "node:assert/strict";
import { join } from "node:path";
import type { TestContext } from "node:test";
import axe from "axe-core";
import { type Browser, type BrowserContextOptions, chromium, type FileChooser, type Page } from "playwright-core";
import type { Credentials } from "../../../cli/local/cluster-api.ts";
import { findChromium } from "./chromium.ts";

/** The timeout of every page action, generous enough for a busy machine. */
const timeoutMs = 60_000;

/** A file to drop on the page. */
export interface DroppedFile {
  readonly name: string;
  readonly type: string;
  readonly bytes: Buffer;
}

/** Launches a browser that closes when the test ends. It resolves every `*.test` host name to 127.0.0.1. */
export async function openBrowser(t: Pick<TestContext, "after">): Promise<Browser> {
  const executablePath = findChromium();
  assert.ok(executablePath !== undefined, "Chromium was not found");
  // Chromium's sandbox is unavailable inside a container, and the tests open only the project's own pages.
  const args = ["--no-sandbox", "--disable-dev-shm-usage", "--host-resolver-rules=MAP *.test 127.0.0.1"];
  const browser = await chromium.launch({ executablePath, args });
  t.after(() => browser.close());
  return browser;
}

/** A user of one node's console. Records the browser's errors, and requests to other origins. */
export class ConsoleUser {
  readonly page: Page;
  /** Errors and warnings from the browser's console, and uncaught exceptions. */
  readonly errors: string[] = [];
  /** The URLs of requests to any origin other than the node's. */
  readonly externalRequests: string[] = [];

  private constructor(page: Page, origin: string) {
    this.page = page;
    page.setDefaultTimeout(timeoutMs);
    page.on("console", (message) => {
      if (message.type() === "error" || message.type() === "warning") this.errors.push(message.text());
    });
    page.on("pageerror", (error) => this.errors.push(String(error)));
    page.on("request", (request) => {
      const url = new URL(request.url());
      if (url.origin !== origin) this.externalRequests.push(request.url());
    });
  }

  static async open(
    browser: Browser,
    origin: string,
    options: BrowserContextOptions = {},
    path = "/console",
  ): Promise<ConsoleUser> {
    const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, locale: "en-GB", ...options });
    const user = new ConsoleUser(await context.newPage(), origin);
    await user.page.goto(`${origin}${path}`);
    return user;
  }

  /** Also takes a user's name and password, or the id and secret of a key. */
  async signInAsClient({ clientId, secret }: Credentials): Promise<void> {
    await this.page.getByLabel("User").fill(clientId);
    await this.page.getByLabel("Password").fill(secret);
    await this.page.getByRole("button", { name: "Sign in", exact: true }).first().click();
    await this.#landed();
  }

  async signInAsOperator(adminToken: string): Promise<void> {
    await this.page.getByText("Use the admin token").click();
    await this.page.getByLabel("Admin token").fill(adminToken);
    await this.page.getByRole("button", { name: "Sign in" }).last().click();
    await this.#landed();
  }

  /** Waits for the redirect to the landing page, which a navigation by the test would otherwise race with. */
  async #landed(): Promise<void> {
    await this.page.getByRole("navigation", { name: "Main" }).locator("[aria-current]").waitFor();
  }

  /** Follows a link of the header. */
  async goTo(name: "Files" | "Trash" | "Buckets" | "Access" | "Activity" | "Cluster"): Promise<void> {
    await this.page.getByRole("navigation", { name: "Main" }).getByRole("link", { name, exact: true }).click();
  }

  /** Opens the menu of a button, such as Folder or Upload, and chooses an item. */
  async choose(menu: string | RegExp, item: string): Promise<void> {
    await this.page.getByRole("button", { name: menu, exact: true }).click();
    await this.page
      .getByRole("menu")
      .getByRole("menuitem", { name: item, exact: true })
      .or(this.page.getByRole("menuitemradio", { name: item, exact: true }))
      .click();
  }

  /** Chooses files for the open folder with the Upload menu. */
  async upload(files: Parameters<FileChooser["setFiles"]>[0]): Promise<void> {
    const chooser = this.page.waitForEvent("filechooser");
    await this.choose("Upload", "Upload files");
    await (await chooser).setFiles(files);
  }

  /** Simulates dragging files onto the page and dropping them. */
  async drop(files: readonly DroppedFile[]): Promise<void> {
    const sent = files.map(({ name, type, bytes }) => ({ name, type, base64: bytes.toString("base64") }));
    const transfer = await this.page.evaluateHandle((all) => {
      const made = new DataTransfer();
      for (const { name, type, base64 } of all)
        made.items.add(new File([Uint8Array.from(atob(base64), (char) => char.charCodeAt(0))], name, { type }));
      return made;
    }, sent);
    await this.page.dispatchEvent("body", "dragover", { dataTransfer: transfer });
    await this.page.getByText("Drop to upload to").waitFor();
    await this.page.dispatchEvent("body", "drop", { dataTransfer: transfer });
  }

  /** @throws with every violation that axe finds on the current page (WCAG 2.2 AA and best practices). */
  async assertAccessible(): Promise<void> {
    // A view has no heading while it loads.
    await this.page.locator("h1").first().waitFor({ state: "attached" });
    await this.page.evaluate(axe.source);
    const violations = await this.page.evaluate(async () => {
      const { violations: found } = await (globalThis as unknown as { axe: typeof axe }).axe.run();
      return found.map(({ id, help, nodes }) => `${id}: ${help}\n${nodes.map(({ html }) => `  ${html}`).join("\n")}`);
    });
    assert.deepEqual(violations, []);
  }

  /** @throws if the page or an open dialog has to be scrolled sideways. */
  async assertFitsWidth(): Promise<void> {
    const tooWide = await this.page
      .locator("html, dialog[open]")
      .evaluateAll((all) => all.filter((each) => each.scrollWidth > each.clientWidth).map(({ tagName }) => tagName));
    assert.deepEqual(tooWide, []);
  }

  /** Saves a picture of the page for a person to look at, if `DEPOSITO_TEST_SCREENSHOTS` names a folder. */
  async screenshot(name: string): Promise<void> {
    const folder = process.env["DEPOSITO_TEST_SCREENSHOTS"];
    if (folder !== undefined) await this.page.screenshot({ path: join(folder, `${name}.png`) });
  }

  /** @throws if the browser logged errors, or sent requests to other origins. */
  assertNoErrors(): void {
    assert.deepEqual(
      { errors: this.errors, externalRequests: this.externalRequests },
      { errors: [], externalRequests: [] },
    );
  }
}
