import type { NodeId } from "../../../node/base/ids.ts";
import type { PeerClientOptions } from "../../../node/peers/peer-client.ts";
import { serveCaller } from "../../../node/peers/peer-port.ts";
import type { Dial } from "../../../node/peers/rpc/connection-pool.ts";
import type { ConnectionEvents, PeerConnection } from "../../../node/peers/transport/connection.ts";
import { type EncodedFrame, FrameDecoder, frameTypes } from "../../../node/peers/transport/frames.ts";
import type { SimulatedProcess } from "../simulated-process.ts";
import { reach } from "./dialing.ts";
import type { SimulatedHosts } from "./hosts.ts";

/** After so long a silence an end gives the line up. */
const idleMs = 120_000;

/**
 * One end of a connection for calls: frames go both ways, each way in order. It breaks when one of the two processes ends,
 * or by a lot.
 */
export class SimulatedLine implements PeerConnection {
  readonly #hosts: SimulatedHosts;
  readonly #process: SimulatedProcess;
  readonly #forget: () => void;
  #other: SimulatedLine | undefined;
  #events: ConnectionEvents | undefined;
  #isOver = false;
  /** A frame is lost for good, so that nothing behind it can arrive. */
  #isStuck = false;
  #lastArrivalMs = 0;
  #leaving: Promise<void> = Promise.resolve();
  readonly #gone = Promise.withResolvers<void>();
  /** Calls sent here that were not answered yet. */
  unanswered = 0;

  constructor(hosts: SimulatedHosts, process: SimulatedProcess) {
    this.#hosts = hosts;
    this.#process = process;
    this.#forget = process.onEnd(() => this.close());
  }

  static pair(
    hosts: SimulatedHosts,
    near: SimulatedProcess,
    far: SimulatedProcess,
  ): readonly [SimulatedLine, SimulatedLine] {
    const [one, other] = [new SimulatedLine(hosts, near), new SimulatedLine(hosts, far)];
    one.#other = other;
    other.#other = one;
    return [one, other];
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  send(frame: EncodedFrame): void {
    const other = this.#other;
    if (this.#isOver || other === undefined) return;
    const { random, habits, coverage } = this.#hosts;
    const bytes = Buffer.concat(frame);
    if (bytes[4] === frameTypes.call) this.unanswered += 1;
    if (random.happens(habits.callBreaks)) {
      coverage.fault("call broken");
      this.#isStuck = true;
      this.#carry(other, this, () => this.#lost("connection reset"));
      this.#carry(this, other, () => other.#lost("connection reset"));
      return;
    }
    this.#leaving = new Promise((resolve) => {
      const arrived = () => {
        if (!this.#isStuck) other.#arrived(bytes);
        this.#process.run(resolve);
      };
      this.#lastArrivalMs = this.#carry(this, other, arrived, bytes.length);
    });
  }

  async written(): Promise<void> {
    await Promise.race([this.#leaving, this.#gone.promise]);
  }

  pause(): void {}
  resume(): void {}

  listen(events: ConnectionEvents): void {
    this.#events = events;
  }

  close(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#gone.resolve();
    this.#forget();
    const other = this.#other;
    if (other !== undefined) this.#carry(this, other, () => other.#lost("closed the connection"));
  }

  /** Where a cut takes it for good, the other side finds out by the silence. */
  #carry(from: SimulatedLine, to: SimulatedLine, task: () => void, sizeBytes = 0): number {
    const { links, timeline } = this.#hosts;
    const lost = () => {
      from.#isStuck = true;
      timeline.after(idleMs, () => to.#lost("is silent"));
    };
    const parcel = { sizeBytes, notBeforeMs: from.#lastArrivalMs, task, lost };
    return links.send(from.#process.node, to.#process.node, parcel).arrivesMs;
  }

  #arrived(bytes: Buffer): void {
    this.#process.run(() => {
      if (this.#isOver) return;
      for (const frame of new FrameDecoder().push(bytes).frames) {
        if (frame.type === frameTypes.answer || frame.type === frameTypes.refusal) this.unanswered -= 1;
        this.#events?.frame(frame);
      }
    });
  }

  #lost(why: string): void {
    this.#process.run(() => {
      if (this.#isOver) return;
      this.close();
      this.#events?.closed(why);
    });
  }
}

/** Dials the processes of one world; `opened` is told of each line. */
export function simulatedDial(
  hosts: SimulatedHosts,
  process: SimulatedProcess,
  options: PeerClientOptions,
  opened: (host: NodeId, line: SimulatedLine) => void,
): Dial {
  return async (dialed) => {
    const line = await reach(hosts, process, options, dialed, (port, caller) => {
      const [near, far] = SimulatedLine.pair(hosts, process, port.process);
      port.lines.add(far);
      serveCaller(port.options, far, caller, dialed.purpose);
      return { opened: near, close: () => near.close() };
    });
    opened(dialed.address.host as NodeId, line);
    return line;
  };
}
