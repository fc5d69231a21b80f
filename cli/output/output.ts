/**
 * Prints all output of a command. Results go to standard output, as text or, with `--json`, as one JSON object
 * per line. Notes, errors and progress go to standard error.
 */

import { fstatSync, writeFileSync } from "node:fs";
import type { styleText } from "node:util";
import type { Failure } from "../errors/failure.ts";
import type { Texts } from "../texts/texts.ts";
import { isStdoutClosed, tolerateClosedPipes } from "./closed-pipes.ts";
import { type ProgressDisplay, ProgressLog, silentProgress } from "./progress.ts";
import { type TableRow, tableLines } from "./table.ts";
import { sanitize, styled } from "./terminal-text.ts";

type Style = Parameters<typeof styleText>[0];
type ColumnName = keyof Texts["columns"];
/** The cells of a table row, by column. A missing value is printed as a dash. */
export type Cells = { readonly [Name in ColumnName]?: string | number | null | undefined };

/** The output of one command. Colours appear only on a terminal, and never if `NO_COLOR` is set. */
export class Output {
  readonly texts: Texts;
  readonly isJson: boolean;
  readonly isQuiet: boolean;
  #progress: ProgressDisplay | undefined;
  /**
   * Results buffered until the next tick while progress is shown. Thousands arrive each second, and each write redraws
   * the bar.
   */
  #pendingResults: string[] = [];

  constructor(options: { readonly texts: Texts; readonly isJson: boolean; readonly isQuiet: boolean }) {
    this.texts = options.texts;
    this.isJson = options.isJson;
    this.isQuiet = options.isQuiet;
    tolerateClosedPipes((message) => this.failure({ exitReason: "failed", message }));
  }

  /** Whether standard output is closed, in which case a command that only prints can stop. */
  get isStdoutClosed(): boolean {
    return isStdoutClosed();
  }

  /** Prints one result: `json` with `--json`, otherwise `text`. */
  result(json: unknown, text: string | readonly string[]): void {
    const lines = this.isJson ? JSON.stringify(json) : text;
    if (this.#progress === undefined) return this.#print(process.stdout, lines);
    if (this.#pendingResults.length === 0) process.nextTick(() => this.#flushResults());
    this.#pendingResults.push(sanitize(lines, process.stdout));
  }

  /**
   * Prints lines of the report that precedes the result of a command such as `salvage`. As text, they go to standard
   * output. With `--json`, each goes to standard error as an object with `note` and the `facts` that the line states.
   */
  report(lines: readonly string[], facts?: object): void {
    if (this.isJson) for (const note of lines) this.#print(process.stderr, JSON.stringify({ note, ...facts }));
    else if (lines.length > 0) this.#print(process.stdout, lines);
  }

  /** Prints a result whose text is the report or the notes before it, and so only with `--json`. */
  summary(json: object): void {
    if (this.isJson) this.result(json, "");
  }

  /** Prints a note to standard error, except with `--json` or `--quiet`. */
  note(text: string): void {
    if (this.isJson || this.isQuiet) return;
    this.#print(process.stderr, this.styled("dim", text, process.stderr));
  }

  /**
   * Prints something that the user must know of to standard error, also with `--json` or `--quiet`. Without `--json`,
   * `lines` replace the labelled message.
   */
  warning(
    json: { readonly warning: string; readonly [field: string]: unknown },
    message: string,
    lines?: readonly string[],
  ): void {
    const label = this.styled("bold", this.texts.labels.warning, process.stderr);
    this.#print(process.stderr, this.isJson ? JSON.stringify({ ...json, message }) : (lines ?? `${label} ${message}`));
  }

  /** Prints `error:` (what failed), `hint:` (what to do) and `request-id:` (for `deposito trace --request-id`). */
  failure({ message, hint, requestId, ...fields }: Failure): void {
    if (this.isJson) {
      const { exitReason: error, slug, status, endpoint } = fields;
      const json = { error, slug, status, message: [message].flat().join("\n"), hint, requestId, endpoint };
      return this.#print(process.stderr, JSON.stringify(json));
    }
    const { labels } = this.texts;
    const [first, ...more] = [message].flat();
    const lines = [`${this.styled(["red", "bold"], labels.error, process.stderr)} ${first}`, ...more];
    if (hint !== undefined) lines.push(`${this.styled("bold", labels.hint, process.stderr)} ${hint}`);
    if (requestId !== undefined) lines.push(this.styled("dim", `request-id: ${requestId}`, process.stderr));
    this.#print(process.stderr, lines);
  }

  /**
   * Starts showing transfer progress: a bar on a terminal, periodic lines otherwise, and nothing with `--json` or
   * `--quiet`.
   */
  async openProgress(files: number, totalBytes: number | undefined): Promise<ProgressDisplay> {
    const options = { files, totalBytes, texts: this.texts };
    if (this.isJson || this.isQuiet) this.#progress = silentProgress;
    else if (process.stderr.isTTY) this.#progress = new (await import("./progress-bar.ts")).ProgressBar(options);
    else this.#progress = new ProgressLog(options);
    return this.#progress;
  }

  /** Stops showing progress. Later output is written directly. */
  closeProgress(): void {
    this.#flushResults();
    this.#progress?.close();
    this.#progress = undefined;
  }

  styled(style: Style, text: string, stream: NodeJS.WriteStream = process.stdout): string {
    return styled(style, text, stream);
  }

  /** Prints items as a table, or as one JSON object each with `--json`. */
  async list<Item>(items: readonly Item[], cellsOf: (item: Item) => Cells): Promise<void> {
    if (this.isJson) for (const item of items) this.result(item, "");
    if (this.isJson || items.length === 0) return;
    const rows = items.map(cellsOf);
    const names = Object.keys(rows[0] ?? {}) as ColumnName[];
    const head = names.map((name) => this.texts.columns[name]);
    const cells = rows.map((row) => names.map((name) => row[name] ?? "-"));
    this.result(items, await this.table(head, cells));
  }

  /** Returns the lines of a table with a dimmed header. */
  table(head: readonly string[], rows: readonly TableRow[]): Promise<readonly string[]> {
    const titles = head.map((text) => this.styled("dim", text));
    return tableLines(titles, rows);
  }

  #print(stream: NodeJS.WriteStream, lines: string | readonly string[]): void {
    this.#flushResults(); // preserve the order of the output
    this.#write(stream, sanitize(lines, stream));
  }

  #flushResults(): void {
    if (this.#pendingResults.length > 0) this.#write(process.stdout, this.#pendingResults.splice(0).join("\n"));
  }

  /** Lines must not end up in the middle of a progress bar. */
  #write(stream: NodeJS.WriteStream, text: string): void {
    const write = () => writeFully(stream, `${text}\n`);
    if (this.#progress === undefined) write();
    else this.#progress.interject(write);
  }
}

/** Avoids `process.stdout` for files: when the disk fills up in the middle of a write, it silently drops the rest. */
function writeFully(stream: NodeJS.WriteStream, text: string): void {
  const { stdout } = process;
  if (stream !== stdout || !fstatSync(stdout.fd).isFile()) return void stream.write(text);
  try {
    writeFileSync(stdout.fd, text);
  } catch (error) {
    stdout.emit("error", error);
  }
}
