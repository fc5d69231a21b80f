import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import axe from "axe-core";
import { type Browser, type BrowserContextOptions, chromium, type Page } from "playwright-core";
import type { Credentials } from "../../../cli/local/cluster-api.ts";
import { findChromium } from "./chromium.ts";

/** For everything that the page shall do at last, on a machine that is busy. */
const timeoutMs = 60_000;

/** A file that somebody drops on the page. */
export interface DroppedFile {
  readonly name: string;
  readonly type: string;
  readonly bytes: Buffer;
}

/** A browser that ends with the test. It finds nodes under any name that ends with `.test`. */
export async function openBrowser(t: Pick<TestContext, "after">): Promise<Browser> {
  const executablePath = findChromium();
  assert.ok(executablePath !== undefined, "there is no Chromium");
  // Inside a container there is no second sandbox to be had; the pages are the project's own.
  const args = ["--no-sandbox", "--disable-dev-shm-usage", "--host-resolver-rules=MAP *.test 127.0.0.1"];
  const browser = await chromium.launch({ executablePath, args });
  t.after(() => browser.close());
  return browser;
}

/** Somebody in front of the console of one node. Whatever a browser complains of, and wherever the page asks, is kept. */
export class ConsoleUser {
  readonly page: Page;
  /** What the browser's console called an error, and errors that nobody caught. */
  readonly errors: string[] = [];
  /** Requests to anybody but the node. */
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

  async signInAsClient({ clientId, secret }: Credentials): Promise<void> {
    await this.page.getByLabel("Client id").fill(clientId);
    await this.page.getByLabel("Secret").fill(secret);
    await this.page.getByRole("button", { name: "Sign in" }).first().click();
    await this.page.getByRole("navigation", { name: "Views" }).waitFor();
  }

  async signInAsOperator(adminToken: string): Promise<void> {
    await this.page.getByLabel("Admin token").fill(adminToken);
    await this.page.getByRole("button", { name: "Sign in" }).last().click();
    await this.page.getByRole("navigation", { name: "Views" }).waitFor();
  }

  /** Lets go of files over the page, as a mouse does. */
  async drop(files: readonly DroppedFile[]): Promise<void> {
    const sent = files.map(({ name, type, bytes }) => ({ name, type, base64: bytes.toString("base64") }));
    const transfer = await this.page.evaluateHandle((all) => {
      const made = new DataTransfer();
      for (const { name, type, base64 } of all)
        made.items.add(new File([Uint8Array.from(atob(base64), (char) => char.charCodeAt(0))], name, { type }));
      return made;
    }, sent);
    await this.page.dispatchEvent("body", "dragover", { dataTransfer: transfer });
    await this.page.getByText("Drop to deposit into").waitFor();
    await this.page.dispatchEvent("body", "drop", { dataTransfer: transfer });
  }

  /** @throws with every barrier that axe finds in what is shown now (WCAG 2.2 AA, and good practice). */
  async assertAccessible(): Promise<void> {
    await this.page.evaluate(axe.source);
    const violations = await this.page.evaluate(async () => {
      const { violations: found } = await (globalThis as unknown as { axe: typeof axe }).axe.run();
      return found.map(({ id, help, nodes }) => `${id}: ${help}\n${nodes.map(({ html }) => `  ${html}`).join("\n")}`);
    });
    assert.deepEqual(violations, []);
  }

  /** @throws with what the browser complained of, and with requests to others than the node. */
  assertNoErrors(): void {
    assert.deepEqual(
      { errors: this.errors, externalRequests: this.externalRequests },
      { errors: [], externalRequests: [] },
    );
  }
}
