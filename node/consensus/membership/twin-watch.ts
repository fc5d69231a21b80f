/** Notices that two processes run with one node's identity, as after a machine was cloned. */

import type { Clock } from "../../base/clock.ts";
import type { NodeId } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";

const rememberedStarts = 4;
/** Both processes send a status every second, so one of them has stopped after this long. */
const alertMs = 10_000;

/** A node's process never sends a status once its successor has, unless both run. */
export class TwinWatch {
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** For each peer, the start times of its processes, the one that was heard last in front. */
  readonly #starts = new Map<NodeId, readonly number[]>();
  #found: { readonly node: NodeId; readonly atMs: number } | undefined;

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  get alert(): string | undefined {
    const found = this.#found;
    if (found === undefined || this.#clock.monotonicMs() - found.atMs >= alertMs) return undefined;
    return `two processes run as node ${found.node}, so one runs on a copy of the other's directory: stop the copy`;
  }

  note(node: NodeId, startedAtMs: number | undefined): void {
    const starts = this.#starts.get(node) ?? [];
    if (startedAtMs === undefined || startedAtMs === starts[0]) return;
    this.#starts.set(node, [startedAtMs, ...starts.filter((each) => each !== startedAtMs)].slice(0, rememberedStarts));
    if (!starts.includes(startedAtMs)) return;
    const isNews = this.alert === undefined;
    this.#found = { node, atMs: this.#clock.monotonicMs() };
    if (isNews) this.#logger.error(this.alert);
  }
}
