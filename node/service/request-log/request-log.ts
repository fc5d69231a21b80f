/** What one node remembers about its requests. It lives in bounded memory, and has no timer (decision 63). */

import type { Clock } from "../../base/clock.ts";
import type {
  LivePage,
  LivePosition,
  PendingUse,
  RecordFilter,
  RequestLogQuery,
  RequestLogResponse,
  RequestRecord,
  RequestScope,
} from "../../base/telemetry/request-record.ts";
import { Activity, minuteMs } from "./activity.ts";
import { LiveBuffers } from "./live-buffers.ts";
import { RecentFailures } from "./recent-failures.ts";
import { hasFailed, matchesFilter, toStored } from "./records.ts";

export class RequestLog {
  readonly #clock: Clock;
  readonly #startedAtMs: number;
  readonly #activity = new Activity();
  readonly #failures = new RecentFailures();
  readonly #live: LiveBuffers;
  readonly #pendingUses: (scope: RequestScope) => readonly PendingUse[];

  constructor(clock: Clock, pendingUses: (scope: RequestScope) => readonly PendingUse[] = () => []) {
    this.#pendingUses = pendingUses;
    this.#clock = clock;
    this.#startedAtMs = Math.floor(clock.wallMs());
    this.#live = new LiveBuffers(clock, (scope) => this.#activity.total(scope));
  }

  /** Whether `add` wants successful requests too. */
  get isWatched(): boolean {
    return this.#live.isWatched;
  }

  /** Call it for every request. */
  count(client: string | null | undefined, isFailure: boolean, receivedBytes: number, sentBytes: number): void {
    const minute = Math.floor(this.#clock.wallMs() / minuteMs);
    this.#activity.count(minute, client ?? undefined, isFailure, receivedBytes, sentBytes);
  }

  /** Call it for every failure, and for every other request while `isWatched`. */
  add(record: RequestRecord): void {
    const isFailure = hasFailed(record);
    if (!this.#live.wants(record.client) && !isFailure) return;
    const stored = toStored(record);
    if (isFailure) this.#failures.add(stored);
    this.#live.add(stored);
  }

  read(query: RequestLogQuery): RequestLogResponse {
    switch (query.type) {
      case "failures":
        return { failures: this.#failures.list(query.scope, query.filter) };
      case "live":
        return { live: this.#poll(query.scope, query.filter, query.after) };
      case "uses":
        return { uses: this.#pendingUses(query.scope) };
      case "activity": {
        // The requests of a node with a wrong clock must still appear in the minutes of the node that asks.
        const skewMinutes = Math.round((this.#clock.wallMs() - query.nowMs) / minuteMs);
        return { activity: this.#activity.read(query.scope, Math.floor(query.nowMs / minuteMs) + skewMinutes) };
      }
    }
  }

  #poll(scope: RequestScope, filter: RecordFilter, after: LivePosition | undefined): LivePage {
    const startedAtMs = this.#startedAtMs;
    const hasRestarted = after !== undefined && after.startedAtMs !== startedAtMs;
    const { records, missed, sequence } = this.#live.poll(scope, hasRestarted ? 0 : after?.sequence);
    const requests = records.filter((record) => matchesFilter(record, filter));
    return { requests, missed, position: { startedAtMs, sequence } };
  }
}
