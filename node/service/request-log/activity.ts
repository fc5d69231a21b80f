/** Counts a node's requests by the minute, in all and for each client. Every request pays for this. */

import type { RequestScope, RequestTotals } from "../../base/telemetry/request-record.ts";

export const minuteMs = 60_000;
export const activityMinutes = 60;
const maxClients = 1000;
const column = { minute: 0, requests: 1, errors: 2, receivedBytes: 3, sentBytes: 4 };
const rowLength = 5;

/** A ring with a row for each minute. A row names its minute, so that no timer has to clear it. */
class MinuteRing {
  readonly #cells = new Float64Array(activityMinutes * rowLength);
  total = 0;
  lastMinute = 0;

  count(minute: number, isFailure: boolean, receivedBytes: number, sentBytes: number): void {
    const row = (minute % activityMinutes) * rowLength;
    if (this.#cells[row + column.minute] !== minute) {
      this.#cells.fill(0, row, row + rowLength);
      this.#cells[row + column.minute] = minute;
    }
    this.#add(row + column.requests, 1);
    if (isFailure) this.#add(row + column.errors, 1);
    this.#add(row + column.receivedBytes, receivedBytes);
    this.#add(row + column.sentBytes, sentBytes);
    this.total += 1;
    this.lastMinute = minute;
  }

  read(minute: number): RequestTotals {
    const row = (minute % activityMinutes) * rowLength;
    const cell = (index: number) => (this.#cells[row + column.minute] === minute ? (this.#cells[row + index] ?? 0) : 0);
    return {
      requests: cell(column.requests),
      errors: cell(column.errors),
      receivedBytes: cell(column.receivedBytes),
      sentBytes: cell(column.sentBytes),
    };
  }

  #add(index: number, amount: number): void {
    this.#cells[index] = (this.#cells[index] ?? 0) + amount;
  }
}

export class Activity {
  readonly #all = new MinuteRing();
  /** Ordered by the minute of their latest request, oldest first. */
  readonly #clients = new Map<string, MinuteRing>();

  count(minute: number, client: RequestScope, isFailure: boolean, receivedBytes: number, sentBytes: number): void {
    this.#all.count(minute, isFailure, receivedBytes, sentBytes);
    if (client !== undefined) this.#touch(client, minute).count(minute, isFailure, receivedBytes, sentBytes);
  }

  /** The number of requests since the node started. */
  total(scope: RequestScope): number {
    return this.#ringOf(scope)?.total ?? 0;
  }

  /** The hour that ends with `lastMinute`, oldest first. Empty if the client has no requests. */
  read(scope: RequestScope, lastMinute: number): RequestTotals[] {
    const ring = this.#ringOf(scope);
    if (ring === undefined) return [];
    return Array.from({ length: activityMinutes }, (_, index) => ring.read(lastMinute - activityMinutes + 1 + index));
  }

  #ringOf(scope: RequestScope): MinuteRing | undefined {
    return scope === undefined ? this.#all : this.#clients.get(scope);
  }

  #touch(client: string, minute: number): MinuteRing {
    const known = this.#clients.get(client);
    if (known?.lastMinute === minute) return known;
    const ring = known ?? new MinuteRing();
    this.#clients.delete(client);
    this.#clients.set(client, ring);
    const [oldest] = this.#clients.keys();
    if (oldest !== undefined && this.#clients.size > maxClients) this.#clients.delete(oldest);
    return ring;
  }
}
