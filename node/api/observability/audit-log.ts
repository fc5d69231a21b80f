/**
 * Appends audit events to a file, one JSON line each. Writes are buffered and asynchronous: no request and no other
 * part of the node waits for the audit log or fails because of it.
 */

import type { Clock } from "../../base/clock.ts";
import type { NodeId } from "../../base/ids.ts";
import { memoryBudgets } from "../../base/memory-budgets.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { type Metrics, meterOf } from "../../base/telemetry/metrics.ts";
import type { AuditChange } from "../../service/request/audit-changes.ts";
import { appendText } from "../../storage/system/append-text.ts";

/** A hung disk must not block shutdown. */
const closeTimeoutMs = 2000;

export interface AuditLogOptions {
  /** If undefined, auditing is off. */
  readonly file: string | undefined;
  readonly node: NodeId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

/** The file is reopened for each write, so log rotation may rename it at any time. */
export class AuditLog {
  readonly #options: AuditLogOptions & { readonly file: string };
  #buffered: string[] = [];
  #bufferedCharacters = 0;
  #writing: Promise<void> | undefined;
  /** Whether the last write failed and may have left a partial line. */
  #isTorn = false;
  #lostAtMs: number | undefined;
  /** Lines written and lost since the node started. */
  readonly counts = { written: 0, lost: 0 };

  private constructor(options: AuditLogOptions & { readonly file: string }) {
    this.#options = options;
  }

  /** Returns undefined if auditing is off. */
  static open({ file, ...options }: AuditLogOptions): AuditLog | undefined {
    const log = file === undefined ? undefined : new AuditLog({ ...options, file });
    const { labeledCounter } = meterOf(options.metrics);
    labeledCounter("deposito_audit_lines_total", "Audit log lines, written or lost", ["result"], () => [
      [{ result: "written" }, log?.counts.written ?? 0],
      [{ result: "lost" }, log?.counts.lost ?? 0],
    ]);
    return log;
  }

  /** When a line was last lost, and whether the last write failed. */
  get loss(): { readonly at: number; readonly isFailing: boolean } | undefined {
    return this.#lostAtMs === undefined ? undefined : { at: this.#lostAtMs, isFailing: this.#isTorn };
  }

  append(fields: Readonly<Record<string, unknown>> & Partial<Pick<AuditChange, "change">>): void {
    const { clock, node } = this.#options;
    const line = `${JSON.stringify({ time: new Date(clock.wallMs()).toISOString(), node, ...fields })}\n`;
    if (this.#bufferedCharacters + line.length > memoryBudgets().auditBacklogBytes) {
      this.#noteLost(1);
      return;
    }
    this.#buffered.push(line);
    this.#bufferedCharacters += line.length;
    this.#writing ??= this.#write();
  }

  /** Resolves when all buffered lines are written, or after a timeout. */
  async close(): Promise<void> {
    const { promise: timeout, resolve } = Promise.withResolvers<void>();
    const cancel = this.#options.clock.after(closeTimeoutMs, resolve);
    await Promise.race([this.#writing, timeout]);
    cancel();
  }

  #noteLost(lines: number): void {
    this.counts.lost += lines;
    this.#lostAtMs = Math.round(this.#options.clock.wallMs());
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
        this.#noteLost(lines.length);
        logger.warn({ err: error, lines: lines.length }, "the audit log could not be written");
      }
    }
    this.#writing = undefined;
  }
}
