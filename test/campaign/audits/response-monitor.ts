import type { TimedOutRequest } from "../../support/api-client.ts";
import type { NodeControl } from "../node-control.ts";

/**
 * Looks whether every request is answered or reset within its limit, by a node that is awake all the while. A reset, such as
 * by a node that ends, is an answer; a node that is stopped or was just started again owes none.
 */
export class ResponseMonitor {
  readonly #controls: readonly Pick<NodeControl, "id" | "isUndisturbedSince">[];
  #healedMs = Number.POSITIVE_INFINITY;
  #unanswered: string[] = [];

  constructor(controls: readonly Pick<NodeControl, "id" | "isUndisturbedSince">[]) {
    this.#controls = controls;
  }

  /** From now on faults strike. */
  markFaulty(): void {
    this.#healedMs = Number.POSITIVE_INFINITY;
  }

  /** From `nowMs` on every request must be answered. */
  markHealed(nowMs: number): void {
    this.#healedMs = nowMs;
  }

  record({ node, method, path, startMs, timeoutMs }: TimedOutRequest): void {
    const control = this.#controls.find(({ id }) => id === node);
    if (control?.isUndisturbedSince(startMs) !== true) return;
    if (startMs >= this.#healedMs) this.#unanswered.push(`${method} ${path} at ${node}: none within ${timeoutMs} ms`);
  }

  /** Those since it was asked last, in words. */
  takeUnanswered(): readonly string[] {
    return this.#unanswered.splice(0);
  }
}
