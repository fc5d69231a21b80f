import { MultiBar, Presets, type SingleBar } from "cli-progress";
import { truncateStart } from "./format.ts";
import { type ProgressDisplay, type ProgressOptions, ProgressTracker, type TransferProgress } from "./progress.ts";
import { sanitize } from "./terminal-text.ts";

const maxBarWidth = 20;
const minBarWidth = 5;
/** So much of a name is shown before the bar gets longer. */
const minTitleWidth = 12;

/** What one line shows. */
export interface BarLine {
  readonly title: string;
  /** From 0 to 1. */
  readonly share: number;
  readonly details: string;
}

/** A line for so many columns: rate and time left are never pushed off the screen, so a long name and the bar give way. */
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

/** One line on a terminal that is drawn anew ten times a second, below whatever else is written. */
export class ProgressBar implements ProgressDisplay {
  readonly #progress: ProgressTracker;
  readonly #bars: MultiBar;
  readonly #bar: SingleBar;
  #detailsWidth = 0;
  /** A second Ctrl-C ends this program at once, and the terminal must have its cursor and its long lines back. */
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
        forceRedraw: true, // other lines may have taken its place
        gracefulExit: false, // an interrupted command closes it by itself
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
    this.#detailsWidth = Math.max(this.#detailsWidth, line.details.length); // so that the bar does not tremble
    return barLine(line, process.stderr.columns || 80, this.#detailsWidth);
  }
}
