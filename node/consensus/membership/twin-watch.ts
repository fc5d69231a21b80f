/** Notices that two processes run with one node's identity, as after a machine was cloned. */

import type { Clock } from "../../base/clock.ts";
import type { NodeId } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { NodeAlert } from "../../peers/streams/node-alert.ts";

const rememberedStarts = 4;
/** Both processes send a status every second, so one of them has stopped after this long. */
const alertMs = 10_000;

/** A node's process never sends a status once its successor has, unless both run. */
export class TwinWatch {
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** For each peer, the start times of its processes, the one that was heard last in front. */
  readonly #starts = new Map<NodeId, readonly number[]>();
  /** When each node was last seen to run twice. */
  readonly #foundAtMs = new Map<NodeId, number>();

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  get alerts(): readonly NodeAlert[] {
    return [...this.#foundAtMs.keys()].filter((node) => this.#hasTwin(node)).map(twinAlert);
  }

  note(node: NodeId, startedAtMs: number | undefined): void {
    const starts = this.#starts.get(node) ?? [];
    if (startedAtMs === undefined || startedAtMs === starts[0]) return;
    this.#starts.set(node, [startedAtMs, ...starts.filter((each) => each !== startedAtMs)].slice(0, rememberedStarts));
    if (!starts.includes(startedAtMs)) return;
    if (!this.#hasTwin(node)) this.#logger.error(twinAlert(node).message);
    this.#foundAtMs.set(node, this.#clock.monotonicMs());
  }

  #hasTwin(node: NodeId): boolean {
    return this.#clock.monotonicMs() - (this.#foundAtMs.get(node) ?? -Infinity) < alertMs;
  }
}

export function twinAlert(node: string): NodeAlert {
  const message = `two processes run as node ${node}, so one runs on a copy of the other's directory: stop the copy`;
  return { code: "node-duplicated", node, message };
}
