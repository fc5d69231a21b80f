/** Simulated connections for calls between peers. */

import type { NodeId } from "../../../node/base/ids.ts";
import type { PeerClientOptions } from "../../../node/peers/peer-client.ts";
import { serveCaller } from "../../../node/peers/peer-port.ts";
import type { Dial } from "../../../node/peers/rpc/connection-pool.ts";
import type { ConnectionEvents, PeerConnection } from "../../../node/peers/transport/connection.ts";
import { type EncodedFrame, FrameDecoder, frameTypes } from "../../../node/peers/transport/frames.ts";
import type { SimulatedProcess } from "../runtime/simulated-process.ts";
import { connect } from "./connect.ts";
import type { SimulatedHosts } from "./hosts.ts";

/** An endpoint closes the connection after this much silence. */
const idleTimeoutMs = 120_000;

/**
 * One endpoint. Frames arrive in order in each direction. The connection breaks when either process exits, or at
 * random.
 */
export class SimulatedConnection implements PeerConnection {
  readonly #hosts: SimulatedHosts;
  readonly #process: SimulatedProcess;
  readonly #unsubscribe: () => void;
  #peer: SimulatedConnection | undefined;
  #events: ConnectionEvents | undefined;
  #isClosed = false;
  /** A frame was lost permanently, so no later frame can arrive. */
  #isStuck = false;
  #lastArrivalMs = 0;
  #lastWrite: Promise<void> = Promise.resolve();
  readonly #closed = Promise.withResolvers<void>();
  /** The number of calls sent on this endpoint that await a response. */
  pendingCalls = 0;

  constructor(hosts: SimulatedHosts, process: SimulatedProcess) {
    this.#hosts = hosts;
    this.#process = process;
    this.#unsubscribe = process.onExit(() => this.close());
  }

  static pair(
    hosts: SimulatedHosts,
    local: SimulatedProcess,
    remote: SimulatedProcess,
  ): readonly [SimulatedConnection, SimulatedConnection] {
    const [one, other] = [new SimulatedConnection(hosts, local), new SimulatedConnection(hosts, remote)];
    one.#peer = other;
    other.#peer = one;
    return [one, other];
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  send(frame: EncodedFrame): void {
    const other = this.#peer;
    if (this.#isClosed || other === undefined) return;
    const { random, profile, coverage } = this.#hosts;
    const bytes = Buffer.concat(frame);
    if (bytes[4] === frameTypes.call) this.pendingCalls += 1;
    if (random.happens(profile.callBreakRate)) {
      coverage.fault("call broken");
      this.#isStuck = true;
      this.#transmit(other, this, () => this.#disconnect("connection reset"));
      this.#transmit(this, other, () => other.#disconnect("connection reset"));
      return;
    }
    this.#lastWrite = new Promise((resolve) => {
      const arrived = () => {
        if (!this.#isStuck) other.#receive(bytes);
        this.#process.run(resolve);
      };
      this.#lastArrivalMs = this.#transmit(this, other, arrived, bytes.length);
    });
  }

  async written(): Promise<void> {
    await Promise.race([this.#lastWrite, this.#closed.promise]);
  }

  pause(): void {}
  resume(): void {}

  listen(events: ConnectionEvents): void {
    this.#events = events;
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#closed.resolve();
    this.#unsubscribe();
    const other = this.#peer;
    if (other !== undefined) this.#transmit(this, other, () => other.#disconnect("closed the connection"));
  }

  /** If a partition drops the packet permanently, the receiver notices only through its idle timeout. */
  #transmit(from: SimulatedConnection, to: SimulatedConnection, task: () => void, sizeBytes = 0): number {
    const { links, timeline } = this.#hosts;
    const lost = () => {
      from.#isStuck = true;
      timeline.after(idleTimeoutMs, () => to.#disconnect("timed out"));
    };
    const packet = { sizeBytes, notBeforeMs: from.#lastArrivalMs, task, lost };
    return links.send(from.#process.node, to.#process.node, packet).arrivesMs;
  }

  #receive(bytes: Buffer): void {
    this.#process.run(() => {
      if (this.#isClosed) return;
      for (const frame of new FrameDecoder().push(bytes).frames) {
        if (frame.type === frameTypes.answer || frame.type === frameTypes.refusal) this.pendingCalls -= 1;
        this.#events?.frame(frame);
      }
    });
  }

  #disconnect(reason: string): void {
    this.#process.run(() => {
      if (this.#isClosed) return;
      this.close();
      this.#events?.closed(reason);
    });
  }
}

/** Creates a `Dial` for simulated processes. `onOpened` is called for each new connection. */
export function simulatedDial(
  hosts: SimulatedHosts,
  process: SimulatedProcess,
  options: PeerClientOptions,
  onOpened: (host: NodeId, connection: SimulatedConnection) => void,
): Dial {
  return async (target) => {
    const connection = await connect(hosts, process, options, target, (port, caller) => {
      const [local, remote] = SimulatedConnection.pair(hosts, process, port.process);
      port.connections.add(remote);
      serveCaller(port.options, remote, caller, target.purpose);
      return { opened: local, close: () => local.close() };
    });
    onOpened(target.address.host as NodeId, connection);
    return connection;
  };
}
