/** A webhook's receiver that is at times dead, slow or refusing. A request that was sent outlives its sender. */

import type { EventPost } from "../../../node/service/options.ts";
import type { Coverage } from "../coverage.ts";
import { receiverFaultNames } from "../faults/fault-names.ts";
import type { SeededRandom } from "../runtime/seeded-random.ts";
import type { SimulatedProcess } from "../runtime/simulated-process.ts";
import type { Timeline } from "../runtime/timeline.ts";
import type { Trace } from "../runtime/trace.ts";

type ReceiverFault = (typeof receiverFaultNames)[number];

/** The longest time that a request or a response travels. Together they exceed the sender's deadline. */
const maxTravelMs = 40_000;
const refusals = [302, 400, 401, 429, 500, 503];

interface Surroundings {
  readonly timeline: Timeline;
  readonly trace: Trace;
  readonly coverage: Coverage;
}

/** The program behind the receiver's port. */
interface Handler {
  /** Called when a request leaves its node, even if it never arrives. */
  onSent(post: EventPost): void;
  /** Whether it accepts the request. */
  handle(post: EventPost): boolean;
}

export class SimulatedReceiver {
  readonly name: string;
  fault: ReceiverFault | undefined;
  readonly #surroundings: Surroundings;
  readonly #random: SeededRandom;
  readonly #handler: Handler;

  constructor(name: string, surroundings: Surroundings, random: SeededRandom, handler: Handler) {
    this.name = name;
    this.#surroundings = surroundings;
    this.#random = random;
    this.#handler = handler;
  }

  get url(): string {
    return `http://${this.name}.invalid/`;
  }

  /** Changes between faults and health until `isDone`, and ends healthy. */
  async injectFaults(isDone: () => boolean): Promise<void> {
    const random = this.#random;
    while (!isDone()) {
      this.fault = random.happens(0.6) ? random.pick(receiverFaultNames) : undefined;
      await this.#surroundings.timeline.sleep(random.between(100, 1200));
    }
    this.fault = undefined;
  }

  /** Rejects if the connection breaks or `signal` aborts. */
  async post(process: SimulatedProcess, post: EventPost, signal: AbortSignal): Promise<{ readonly status: number }> {
    signal.throwIfAborted();
    const { timeline, trace, coverage } = this.#surroundings;
    const random = this.#random;
    // Most faults spare some requests, so that a later event can succeed where an earlier one has failed.
    const isTotal = this.fault === "receiver dead" || this.fault === "receiver hung";
    const fault = isTotal || random.happens(0.6) ? this.fault : undefined;
    if (fault !== undefined) coverage.fault(fault);
    const { promise, resolve, reject } = Promise.withResolvers<{ readonly status: number }>();
    const travelMs = () => Math.min(random.skewed(fault === "receiver slow" ? 1000 : 2), maxTravelMs);
    const respond = (settle: () => void) => timeline.after(travelMs(), () => process.run(settle));
    const breakOff = (code: string) => respond(() => reject(Object.assign(new Error(code), { code })));
    const arrive = () => {
      const isAccepted = fault !== "receiver refusing" && this.#handler.handle(post);
      const status = isAccepted ? 200 : random.pick(refusals);
      trace.record("event", this.name, process.node, status, post.body.length);
      if (fault === "receiver's response lost") breakOff("ECONNRESET");
      else respond(() => resolve({ status }));
    };
    this.#handler.onSent(post);
    if (fault === "receiver dead") breakOff("ECONNREFUSED");
    else if (fault !== "receiver hung") timeline.after(travelMs(), arrive);
    const onAbort = () => reject(signal.reason);
    signal.addEventListener("abort", onAbort);
    try {
      return await promise;
    } finally {
      signal.removeEventListener("abort", onAbort);
    }
  }
}
