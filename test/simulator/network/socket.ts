/** A simulated TCP socket, for the production code's peer streams. */

import { Duplex } from "node:stream";
import type { SimulatedProcess } from "../runtime/simulated-process.ts";
import type { SimulatedHosts } from "./hosts.ts";

/** How much the operating system buffers before it applies backpressure. */
const sendBufferBytes = 128 * 1024;
/** Connections that share a link are interleaved in packets of this size. */
const packetBytes = 16 * 1024;

/**
 * One endpoint. Bytes arrive in order in each direction, at the link's bandwidth. The socket closes when either process
 * exits. A partition causes only silence.
 */
export class SimulatedSocket extends Duplex {
  readonly #hosts: SimulatedHosts;
  readonly #process: SimulatedProcess;
  #peer: SimulatedSocket | undefined;
  #queue: Buffer[] = [];
  #queuedBytes = 0;
  #isSending = false;
  /** A packet was lost permanently, so no later packet can arrive. */
  #isStuck = false;
  #lastArrivalMs = 0;
  #writeCallback: (() => void) | undefined;

  static pair(hosts: SimulatedHosts, local: SimulatedProcess, remote: SimulatedProcess) {
    const [one, other] = [new SimulatedSocket(hosts, local), new SimulatedSocket(hosts, remote)];
    one.#peer = other;
    other.#peer = one;
    return [one, other] as const;
  }

  private constructor(hosts: SimulatedHosts, process: SimulatedProcess) {
    super({ autoDestroy: true, emitClose: true });
    this.#hosts = hosts;
    this.#process = process;
    this.on("error", () => undefined);
    this.once(
      "close",
      process.onExit(() => this.destroy()),
    );
  }

  override _read(): void {}

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    for (let offset = 0; offset < chunk.length; offset += packetBytes)
      this.#queue.push(chunk.subarray(offset, offset + packetBytes));
    this.#queuedBytes += chunk.length;
    this.#writeCallback = done;
    this.#send();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#queue = [];
    this.#transmit(0, (other) => void other.destroy());
    done(error);
  }

  #send(): void {
    if (this.#queuedBytes <= sendBufferBytes) {
      const callback = this.#writeCallback;
      this.#writeCallback = undefined;
      callback?.();
    }
    const [next] = this.#queue;
    if (this.#isSending || next === undefined) return;
    this.#queue.shift();
    this.#isSending = true;
    const sentMs = this.#transmit(next.length, (other) => void (other.destroyed || other.push(next)));
    this.#hosts.timeline.at(sentMs, () => {
      this.#isSending = false;
      this.#queuedBytes -= next.length;
      this.#process.run(() => this.#send());
    });
  }

  /** Returns the time at which the bytes finish sending. */
  #transmit(sizeBytes: number, arrived: (other: SimulatedSocket) => void): number {
    const other = this.#peer;
    if (other === undefined) return this.#hosts.timeline.nowMs;
    const to = other.#process.node;
    const task = () => {
      if (!this.#isStuck) other.#process.run(() => arrived(other));
    };
    const lost = () => (this.#isStuck = true);
    const sent = this.#hosts.links.send(this.#process.node, to, {
      sizeBytes,
      notBeforeMs: this.#lastArrivalMs,
      task,
      lost,
    });
    this.#lastArrivalMs = sent.arrivesMs;
    return sent.sentMs;
  }
}
