/** Detects requests that hang on a healed cluster. */

import type { TimedOutRequest } from "../../support/api-client.ts";
import type { NodeControl } from "../node-control.ts";

/**
 * Checks that a node that is running throughout responds to every request within its timeout. A connection reset, such
 * as from an exiting node, counts as a response. Requests to a stopped or just restarted node are ignored.
 */
export class ResponseMonitor {
  readonly #controls: readonly Pick<NodeControl, "id" | "isUndisturbedSince">[];
  #healedMs = Number.POSITIVE_INFINITY;
  #unanswered: string[] = [];

  constructor(controls: readonly Pick<NodeControl, "id" | "isUndisturbedSince">[]) {
    this.#controls = controls;
  }

  /** Marks the start of fault injection. */
  markFaulty(): void {
    this.#healedMs = Number.POSITIVE_INFINITY;
  }

  /** From `nowMs` on, every request must get a response. */
  markHealed(nowMs: number): void {
    this.#healedMs = nowMs;
  }

  record({ node, method, path, startMs, timeoutMs }: TimedOutRequest): void {
    const control = this.#controls.find(({ id }) => id === node);
    if (control?.isUndisturbedSince(startMs) !== true) return;
    if (startMs >= this.#healedMs)
      this.#unanswered.push(`${method} ${path} at ${node}: no response within ${timeoutMs} ms`);
  }

  /** Descriptions of the requests that timed out since the last call. */
  takeUnanswered(): readonly string[] {
    return this.#unanswered.splice(0);
  }
}
