/**
 * Draws the progress bar for uploads and downloads on a terminal. `Output` loads this module only when it needs a bar.
 */

import { MultiBar, Presets, type SingleBar } from "cli-progress";
import { truncateStart } from "../../client/display/format.ts";
import { type ProgressDisplay, type ProgressOptions, ProgressTracker, type TransferProgress } from "./progress.ts";
import { sanitize } from "./terminal-text.ts";

const maxBarWidth = 20;
const minBarWidth = 5;
/** The title gets this many columns before the bar gets any. */
const minTitleWidth = 12;

/** The contents of the progress line. */
export interface BarLine {
  readonly title: string;
  /** From 0 to 1. */
  readonly share: number;
  readonly details: string;
}

/**
 * Lays out the line for a terminal of `columns` width. The title and the bar shrink so that the rate and the remaining
 * time stay visible.
 */
export function barLine(
  { title, share: fraction, details }: BarLine,
  columns: number,
  detailsWidth = details.length,
): string {
  const percentage = `${Math.floor(100 * fraction)} %`.padStart("100 %".length);
  const availableWidth = columns - 1 - `  ${percentage}  `.length - detailsWidth;
  const barWidth = Math.min(maxBarWidth, availableWidth - 2 - Math.min(title.length, minTitleWidth));
  if (barWidth < minBarWidth)
    return [...(availableWidth > 2 ? [truncateStart(title, availableWidth)] : []), percentage, details].join("  ");
  const done = Math.round(fraction * barWidth);
  const bar = `${"█".repeat(done)}${"░".repeat(barWidth - done)}`;
  return `${truncateStart(title, availableWidth - 2 - barWidth)}  ${bar}  ${percentage}  ${details}`;
}

/** A progress line below all other output, redrawn ten times a second. */
export class ProgressBar implements ProgressDisplay {
  readonly #progress: ProgressTracker;
  readonly #bars: MultiBar;
  readonly #bar: SingleBar;
  #detailsWidth = 0;
  /** Restores the cursor and line wrapping. Also runs on exit, because a second Ctrl-C exits immediately. */
  readonly #restore = () => this.#bars.stop();

  constructor(options: ProgressOptions) {
    this.#progress = new ProgressTracker(options);
    this.#bars = new MultiBar(
      {
        stream: process.stderr,
        format: (_options, _parameters, line: BarLine) => this.#line(line),
        fps: 10,
        linewrap: false,
        hideCursor: true,
        clearOnComplete: true,
        forceRedraw: true, // other output may have overwritten the bar
        gracefulExit: false, // an interrupted command closes the bar itself
      },
      Presets.shades_classic,
    );
    this.#bar = this.#bars.create(1, 0, this.#payload());
    process.on("exit", this.#restore);
    this.#bars.on("redraw-pre", () => this.#bar.update(this.#progress.fraction, this.#payload()));
  }

  start(name: string): TransferProgress {
    return this.#progress.start(name);
  }

  interject(write: () => void): void {
    process.stderr.write("\r\x1b[K");
    write();
    this.#bars.update();
  }

  close(): void {
    process.off("exit", this.#restore);
    this.#restore();
  }

  #payload(): BarLine {
    const { title, fraction, details } = this.#progress;
    return { title: sanitize(title, process.stderr), share: fraction, details };
  }

  #line(line: BarLine): string {
    // The width never shrinks, so that the bar does not jitter.
    this.#detailsWidth = Math.max(this.#detailsWidth, line.details.length);
    return barLine(line, process.stderr.columns || 80, this.#detailsWidth);
  }
}
