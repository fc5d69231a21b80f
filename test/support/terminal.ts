/** Drives interactive `deposito` commands through a pseudo-terminal. */

import { spawn } from "@lydell/node-pty";
import xterm from "@xterm/headless";
import { hangTimeoutMs } from "./cluster-options.ts";
import { bundled } from "./node-bundle.ts";

/** The sequences that a terminal sends for these keys. */
const keys = { enter: "\r", down: "\x1b[B", up: "\x1b[A", "ctrl-c": "\x03", backspace: "\x7f" } as const;

export interface TerminalOptions {
  readonly environment: Readonly<Record<string, string>>;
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
      env: { ...process.env, ...environment },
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
    const pattern =
      typeof expected === "string" ? new RegExp(expected.replaceAll(/[.*+?^${}()|[\]\\]/g, "\\$&")) : expected;
    const limit = AbortSignal.timeout(hangTimeoutMs);
    for (;;) {
      const found = pattern.exec(this.text);
      if (found !== null) return found[1] ?? found[0];
      if (limit.aborted) throw new Error(`the terminal does not show ${pattern}, but:\n${this.text}`);
      await this.#untilChanged(limit);
    }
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
