/**
 * Tracks the progress of a command's uploads and downloads, and logs it periodically when standard error is not a
 * terminal. `progress-bar.ts` draws the same data on a terminal.
 */

import { durationText } from "../../client/display/format.ts";
import { sizeText } from "../../client/display/sizes.ts";
import type { Texts } from "../texts/texts.ts";
import { sanitize } from "./terminal-text.ts";

/** Receives the progress of one file. */
export interface TransferProgress {
  /** Sets the number of bytes transferred so far. A retry starts at 0 again. */
  update(bytes: number, total?: number): void;
  /** Shows a phase in which no bytes are transferred, such as `replicating 2/3`. */
  phase(text: string): void;
  end(): void;
}

/** Shows all transfers of a command. */
export interface ProgressDisplay {
  start(name: string): TransferProgress;
  /** Runs `write` so that its output does not mix with the progress display. */
  interject(write: () => void): void;
  close(): void;
}

export interface ProgressOptions {
  readonly files: number;
  /** Undefined if the total is unknown. */
  readonly totalBytes: number | undefined;
  readonly texts: Texts;
}

const silentTransfer: TransferProgress = { update: () => undefined, phase: () => undefined, end: () => undefined };
/** Shows nothing; used with `--json` and `--quiet`. */
export const silentProgress: ProgressDisplay = {
  start: () => silentTransfer,
  interject: (write) => write(),
  close: () => undefined,
};

/** Aggregates all transfers into the data for one progress line. The bar and the log both use it. */
export class ProgressTracker {
  readonly #options: ProgressOptions;
  readonly #meter = new TransferMeter();
  readonly #active = new Map<TransferProgress, { readonly name: string; phase: string | undefined }>();
  #totalBytes: number | undefined;
  #completed = 0;

  constructor(options: ProgressOptions) {
    this.#options = options;
    this.#totalBytes = options.totalBytes;
  }

  start(name: string): TransferProgress {
    const state = { name, phase: undefined as string | undefined };
    let before = 0;
    const transfer: TransferProgress = {
      update: (bytes, total) => {
        if (this.#options.files === 1) this.#totalBytes ??= total;
        this.#meter.add(bytes - before);
        before = bytes;
        state.phase = undefined;
      },
      phase: (text) => {
        state.phase = text;
      },
      end: () => {
        if (this.#active.delete(transfer)) this.#completed += 1;
      },
    };
    this.#active.set(transfer, state);
    return transfer;
  }

  /** The completed fraction, from 0 to 1: of the bytes, or of the files if the total size is unknown. */
  get fraction(): number {
    const total = this.#totalBytes;
    if (total === undefined) return this.#completed / this.#options.files;
    return total === 0 ? 1 : Math.min(1, this.#meter.read(total).bytes / total);
  }

  /** The name of the only file, or the count of completed files. */
  get title(): string {
    const { files, texts } = this.#options;
    const [first] = this.#active.values();
    return files === 1 ? (first?.name ?? "") : texts.progress.files(this.#completed, files);
  }

  /** The bytes, rate and remaining time; or the phase, if every active transfer is in one. */
  get details(): string {
    const { texts } = this.#options;
    const phases = Array.from(this.#active.values(), ({ phase }) => phase);
    const [phase] = phases;
    if (phase !== undefined && phases.every((each) => each !== undefined)) return phase;
    const total = this.#totalBytes;
    const { bytes, bytesPerSecond, remainingSeconds } = this.#meter.read(total);
    const size = (count: number) => sizeText(count, texts.locale);
    const parts = [total === undefined ? size(bytes) : `${size(bytes)} / ${size(total)}`];
    if (bytesPerSecond > 0) parts.push(`${size(bytesPerSecond)}/s`);
    if (remainingSeconds !== undefined) parts.push(texts.progress.remaining(durationText(remainingSeconds)));
    return parts.join("  ");
  }
}

/** Long, because this output usually goes to a log file. */
const logIntervalMs = 10_000;

/** Prints a progress line periodically, if it has changed. Used when standard error is not a terminal. */
export class ProgressLog implements ProgressDisplay {
  readonly #progress: ProgressTracker;
  readonly #timer: NodeJS.Timeout;

  constructor(options: ProgressOptions) {
    this.#progress = new ProgressTracker(options);
    let last: string | undefined;
    this.#timer = setInterval(() => {
      const { title, fraction, details } = this.#progress;
      const line = `${title}  ${Math.floor(100 * fraction)} %  ${details}`;
      if (line !== last) process.stderr.write(`${sanitize(line, process.stderr)}\n`);
      last = line;
    }, logIntervalMs);
  }

  start(name: string): TransferProgress {
    return this.#progress.start(name);
  }

  interject(write: () => void): void {
    write();
  }

  close(): void {
    clearInterval(this.#timer);
  }
}

// Measures the combined transfer rate of a command over a sliding window, and estimates the remaining time for the
// progress display.

/** The combined progress of all transfers of a command. */
interface MeterReading {
  readonly bytes: number;
  readonly bytesPerSecond: number;
  /** Undefined if the total is unknown or the rate is zero. */
  readonly remainingSeconds: number | undefined;
}

/** The rate covers only the last few seconds, so that a stalled transfer shows as stalled. */
const windowMs = 4000;
const sampleMs = 200;

/** Sums the transferred bytes and computes the rate. */
export class TransferMeter {
  readonly #now: () => number;
  readonly #samples: { readonly atMs: number; readonly bytes: number }[] = [];
  #bytes = 0;

  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  /** Adds transferred bytes. The count is negative when a transfer restarts. */
  add(bytes: number): void {
    this.#bytes += bytes;
    this.#sample();
  }

  read(total: number | undefined): MeterReading {
    this.#sample();
    const first = this.#samples[0] ?? { atMs: this.#now(), bytes: this.#bytes };
    const elapsedMs = this.#now() - first.atMs;
    const bytesPerSecond = elapsedMs < sampleMs ? 0 : (1000 * Math.max(0, this.#bytes - first.bytes)) / elapsedMs;
    const isKnown = total !== undefined && bytesPerSecond > 0;
    return {
      bytes: this.#bytes,
      bytesPerSecond,
      remainingSeconds: isKnown ? Math.max(0, total - this.#bytes) / bytesPerSecond : undefined,
    };
  }

  #sample(): void {
    const atMs = this.#now();
    const last = this.#samples.at(-1);
    if (last === undefined || atMs - last.atMs >= sampleMs) this.#samples.push({ atMs, bytes: this.#bytes });
    while ((this.#samples[1]?.atMs ?? atMs) < atMs - windowMs) this.#samples.shift();
  }
}
