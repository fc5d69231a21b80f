import type { Clock } from "../../base/clock.ts";
import type { NodeId } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { type Metrics, meterOf } from "../../base/telemetry/metrics.ts";
import { appendText } from "../../storage/system/append-text.ts";

/** Lines beyond that are lost, and counted, while the disk is behind. */
const maxBufferedCharacters = 16 << 20;
/** A disk that hangs must not keep the node from ending. */
const closeTimeoutMs = 2000;

export interface AuditLogOptions {
  /** Left out: nothing is noted. */
  readonly file: string | undefined;
  readonly node: NodeId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

/**
 * A file with a JSON line for each thing that happened. It is opened anew for each write, so rotation may rename it at any time. Neither a request
 * nor the node ever waits for it, or fails because of it.
 */
export class AuditLog {
  readonly #options: AuditLogOptions & { readonly file: string };
  #buffered: string[] = [];
  #bufferedCharacters = 0;
  #writing: Promise<void> | undefined;
  /** The last write may have left half a line. */
  #isTorn = false;
  /** Lines since the start. */
  readonly counts = { written: 0, lost: 0 };

  private constructor(options: AuditLogOptions & { readonly file: string }) {
    this.#options = options;
  }

  /** Undefined where nothing shall be noted. */
  static open({ file, ...options }: AuditLogOptions): AuditLog | undefined {
    const log = file === undefined ? undefined : new AuditLog({ ...options, file });
    const { labeledCounter } = meterOf(options.metrics);
    labeledCounter("deposito_audit_lines_total", "Lines for the audit log, written or lost", ["result"], () => [
      [{ result: "written" }, log?.counts.written ?? 0],
      [{ result: "lost" }, log?.counts.lost ?? 0],
    ]);
    return log;
  }

  append(fields: Readonly<Record<string, unknown>>): void {
    const { clock, node } = this.#options;
    const line = `${JSON.stringify({ time: new Date(clock.wallMs()).toISOString(), node, ...fields })}\n`;
    if (this.#bufferedCharacters + line.length > maxBufferedCharacters) {
      this.counts.lost += 1;
      return;
    }
    this.#buffered.push(line);
    this.#bufferedCharacters += line.length;
    this.#writing ??= this.#write();
  }

  /** Resolves when all is written, or was given up. */
  async close(): Promise<void> {
    const { promise: timeout, resolve } = Promise.withResolvers<void>();
    const cancel = this.#options.clock.after(closeTimeoutMs, resolve);
    await Promise.race([this.#writing, timeout]);
    cancel();
  }

  async #write(): Promise<void> {
    const { file, logger } = this.#options;
    while (this.#buffered.length > 0) {
      const lines = this.#buffered;
      this.#buffered = [];
      this.#bufferedCharacters = 0;
      try {
        await appendText(file, `${this.#isTorn ? "\n" : ""}${lines.join("")}`);
        this.#isTorn = false;
        this.counts.written += lines.length;
      } catch (error) {
        this.#isTorn = true;
        this.counts.lost += lines.length;
        logger.warn({ err: error, lines: lines.length }, "the audit log could not be written");
      }
    }
    this.#writing = undefined;
  }
}
