/**
 * Keeps the latest requests of each scope that a listener has polled in the last ten seconds. The scopes have equal
 * shares of the memory and separate sequence numbers, so that a client neither loses records to another client's
 * traffic nor learns of it.
 */

import type { Clock } from "../../base/clock.ts";
import type { RequestRecord, RequestScope } from "../../base/telemetry/request-record.ts";
import type { StoredRecord } from "./records.ts";

const watchMs = 10_000;
const maxBytes = 4 << 20;

interface LiveBuffer {
  readonly records: StoredRecord[];
  /** The sequence number of the next record. */
  sequence: number;
  sizeBytes: number;
  expiresAtMs: number;
}

export class LiveBuffers {
  readonly #clock: Clock;
  readonly #totalOf: (scope: RequestScope) => number;
  /** Ordered by expiry. */
  readonly #buffers = new Map<RequestScope, LiveBuffer>();

  /** A buffer starts numbering at `totalOf`, so that a listener that returns too late learns how much it missed. */
  constructor(clock: Clock, totalOf: (scope: RequestScope) => number) {
    this.#clock = clock;
    this.#totalOf = totalOf;
  }

  get isWatched(): boolean {
    if (this.#buffers.size > 0) this.#dropExpired();
    return this.#buffers.size > 0;
  }

  wants(client: string | null): boolean {
    return this.isWatched && (this.#buffers.has(undefined) || (client !== null && this.#buffers.has(client)));
  }

  add(stored: StoredRecord): void {
    this.#append(undefined, stored);
    if (stored.record.client !== null) this.#append(stored.record.client, stored);
  }

  /** Starts or prolongs the watch, and returns the records from the sequence number `from`. Default: from now. */
  poll(scope: RequestScope, from: number | undefined): { records: RequestRecord[]; missed: number; sequence: number } {
    this.#dropExpired();
    const buffer: LiveBuffer = this.#buffers.get(scope) ?? {
      records: [],
      sequence: this.#totalOf(scope),
      sizeBytes: 0,
      expiresAtMs: 0,
    };
    buffer.expiresAtMs = this.#clock.monotonicMs() + watchMs;
    const isNew = !this.#buffers.delete(scope);
    this.#buffers.set(scope, buffer);
    if (isNew) for (const each of this.#buffers.values()) this.#trim(each);
    const { records, sequence } = buffer;
    const offset = (from ?? sequence) - (sequence - records.length);
    return {
      records: records.slice(Math.max(0, offset)).map(({ record }) => record),
      missed: Math.max(0, -offset),
      sequence,
    };
  }

  #append(scope: RequestScope, stored: StoredRecord): void {
    const buffer = this.#buffers.get(scope);
    if (buffer === undefined) return;
    buffer.records.push(stored);
    buffer.sequence += 1;
    buffer.sizeBytes += stored.sizeBytes;
    this.#trim(buffer);
  }

  #trim(buffer: LiveBuffer): void {
    while (buffer.sizeBytes > maxBytes / this.#buffers.size) buffer.sizeBytes -= buffer.records.shift()?.sizeBytes ?? 0;
  }

  #dropExpired(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [scope, { expiresAtMs }] of this.#buffers) {
      if (expiresAtMs >= nowMs) return;
      this.#buffers.delete(scope);
    }
  }
}
