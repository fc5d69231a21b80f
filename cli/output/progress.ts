import type { Texts } from "../texts/texts.ts";
import { durationText, sizeText } from "./format.ts";
import { sanitize } from "./terminal-text.ts";
import { TransferMeter } from "./transfer-meter.ts";

/** Shows how one file is going. */
export interface TransferProgress {
  /** So many bytes of it are through; one that is repeated begins at 0 again. */
  update(bytes: number, total?: number): void;
  /** What happens with it once its bytes are through, such as `replicating 2/3`. */
  phase(text: string): void;
  end(): void;
}

/** Shows all transfers of a command. */
export interface ProgressDisplay {
  start(name: string): TransferProgress;
  /** Writes lines that shall not end up in the middle of the progress. */
  interject(write: () => void): void;
  close(): void;
}

export interface ProgressOptions {
  readonly files: number;
  /** Undefined while it is not known. */
  readonly totalBytes: number | undefined;
  readonly texts: Texts;
}

const silentTransfer: TransferProgress = { update: () => undefined, phase: () => undefined, end: () => undefined };
/** For programs. */
export const silentProgress: ProgressDisplay = {
  start: () => silentTransfer,
  interject: (write) => write(),
  close: () => undefined,
};

/** What there is to show, however it is shown: one line for all files. */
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

  /** From 0 to 1: of the bytes, or of the files where those are not known. */
  get fraction(): number {
    const total = this.#totalBytes;
    if (total === undefined) return this.#completed / this.#options.files;
    return total === 0 ? 1 : Math.min(1, this.#meter.read(total).bytes / total);
  }

  /** The file, or how many there are of them. */
  get title(): string {
    const { files, texts } = this.#options;
    const [first] = this.#active.values();
    return files === 1 ? (first?.name ?? "") : texts.progress.files(this.#completed, files);
  }

  /** Rate and remaining time; once the bytes of everything under way are through, what happens with it then. */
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

/** Where lines are kept, and not looked at: as seldom as this. */
const logIntervalMs = 10_000;

/** A line now and then, where something has changed; for where standard error is no terminal. */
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
