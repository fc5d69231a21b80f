/** Drives interactive `deposito` commands through a pseudo-terminal. */

import { spawn } from "@lydell/node-pty";
import xterm from "@xterm/headless";
import { hangTimeoutMs } from "./cluster-options.ts";
import { bundled } from "./node-bundle.ts";

/** The sequences that a terminal sends for these keys. */
const keys = { enter: "\r", down: "\x1b[B", up: "\x1b[A", "ctrl-c": "\x03", backspace: "\x7f" } as const;

function literal(text: string): string {
  return text.replaceAll(/[.*+?^${}()|[\]\\]/g, "\\$&");
}

export interface TerminalOptions {
  /** Added to the environment of this process. Undefined removes a variable. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly folder: string;
  readonly columns?: number;
  readonly rows?: number;
}

/** `deposito` on a real pseudo-terminal, with the screen rendered as a user would see it. */
export class Terminal {
  readonly #screen: xterm.Terminal;
  readonly #process: ReturnType<typeof spawn>;
  readonly #changed = new EventTarget();
  /** The exit code, once the screen shows all output. */
  readonly exited: Promise<number>;
  #hasExited = false;
  #written = "";

  constructor(args: readonly string[], { environment, folder, columns = 120, rows = 40 }: TerminalOptions) {
    this.#screen = new xterm.Terminal({ cols: columns, rows, allowProposedApi: true });
    this.#process = spawn(process.execPath, [bundled("main"), ...args], {
      cols: columns,
      rows,
      cwd: folder,
      name: "xterm-256color",
      env: Object.fromEntries(
        Object.entries({ ...process.env, ...environment }).filter(([, value]) => value !== undefined),
      ),
    });
    this.#process.onData((data) => {
      this.#written += data;
      this.#screen.write(data, () => this.#changed.dispatchEvent(new Event("change")));
    });
    this.exited = new Promise((resolve) => {
      this.#process.onExit(({ exitCode }) => {
        this.#hasExited = true;
        // The screen processes writes asynchronously and in order, so an empty write flushes it.
        this.#screen.write("", () => resolve(exitCode));
      });
    });
  }

  /** Opens a terminal that closes after the test. */
  static open(scope: { after(end: () => void): void }, args: readonly string[], options: TerminalOptions): Terminal {
    const terminal = new Terminal(args, options);
    scope.after(() => terminal.close());
    return terminal;
  }

  /** All raw output, including text that was later overwritten. */
  get written(): string {
    return this.#written;
  }

  /** The current content of the screen. */
  get text(): string {
    const { active } = this.#screen.buffer;
    const lines = Array.from({ length: active.length }, (_, row) => active.getLine(row)?.translateToString(true) ?? "");
    return lines.join("\n").trimEnd();
  }

  /** Waits until the screen shows `expected`, and returns the match. @throws on timeout, with the screen's content. */
  async waitFor(expected: string | RegExp): Promise<string> {
    const pattern = typeof expected === "string" ? new RegExp(literal(expected)) : expected;
    const limit = AbortSignal.timeout(hangTimeoutMs);
    for (;;) {
      const found = pattern.exec(this.text);
      if (found !== null) return found[1] ?? found[0];
      if (limit.aborted) throw new Error(`the terminal does not show ${pattern}, but:\n${this.text}`);
      await this.#untilChanged(limit);
    }
  }

  /** Waits for the prompt that starts with `question`, and enters a line. */
  async answer(question: string, line = ""): Promise<void> {
    await this.waitFor(`? ${question}`);
    await this.#submit(line);
  }

  /** Waits for the list that starts with `question`, moves down to the entry that starts with `choice`, and selects it. */
  async choose(question: string, choice: string): Promise<void> {
    const cursor = `\\? ${literal(question)}[^]*?\\n[❯>] `;
    const seen = new Set<string>();
    let current = await this.waitFor(new RegExp(`${cursor}(.+)\\n`));
    while (!current.startsWith(choice)) {
      if (seen.has(current)) throw new Error(`the terminal does not offer ${choice}, but:\n${this.text}`);
      seen.add(current);
      this.press("down");
      current = await this.waitFor(new RegExp(`${cursor}(?!${literal(current)}\\n)(.+)\\n`));
    }
    await this.#submit("");
  }

  /** Returns once the prompt is ticked off, so that it cannot be taken for the next one with the same question. */
  async #submit(line: string): Promise<void> {
    const answered = this.text.match(/[✔√]/g)?.length ?? 0;
    this.enter(line);
    await this.waitFor(new RegExp(`^(?:[^✔√]*[✔√]){${answered + 1}}`));
  }

  type(text: string): void {
    this.#process.write(text);
  }

  /** Types a line and presses Enter. */
  enter(line: string): void {
    this.type(line);
    this.press("enter");
  }

  press(...pressed: readonly (keyof typeof keys)[]): void {
    for (const key of pressed) this.#process.write(keys[key]);
  }

  close(): void {
    if (!this.#hasExited) this.#process.kill("SIGKILL");
    this.#screen.dispose();
  }

  #untilChanged(limit: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const done = () => {
        this.#changed.removeEventListener("change", done);
        limit.removeEventListener("abort", done);
        resolve();
      };
      this.#changed.addEventListener("change", done);
      limit.addEventListener("abort", done);
    });
  }
}
