/**
 * Runs the production peer streams over simulated sockets. Frames are dropped, duplicated or reordered before they
 * enter a stream: real streams do none of this, but consensus must tolerate it.
 */

import type { Duplex } from "node:stream";
import type { NodeId } from "../../../node/base/ids.ts";
import type { PeerStreamsOptions } from "../../../node/peers/streams/outgoing-stream.ts";
import { type AcceptingPeerStreams, SocketPeerStreams } from "../../../node/peers/streams/peer-streams.ts";
import { decodeStreamFrame, encodeStreamFrame } from "../../../node/peers/streams/stream-frames.ts";
import { FrameDecoder } from "../../../node/peers/transport/frames.ts";
import { wireVersion } from "../../../node/peers/transport/handshake.ts";
import type { Caller } from "../../../node/peers/transport/peer-authenticator.ts";
import type { PeerFrame } from "../../../node/peers/types.ts";
import { assertCheck } from "../checkers/violation.ts";
import type { SimulatedProcess } from "../runtime/simulated-process.ts";
import { connect } from "./connect.ts";
import type { SimulatedHosts } from "./hosts.ts";
import { SimulatedSocket } from "./socket.ts";

export class SimulatedStreams implements AcceptingPeerStreams {
  readonly #hosts: SimulatedHosts;
  readonly #process: SimulatedProcess;
  readonly #streams: SocketPeerStreams;

  constructor(hosts: SimulatedHosts, process: SimulatedProcess, options: PeerStreamsOptions) {
    this.#hosts = hosts;
    this.#process = process;
    const { events } = options;
    const traceEvent = (what: string, peer: NodeId) => hosts.trace.record(what, process.node, peer);
    this.#streams = new SocketPeerStreams(
      {
        ...options,
        events: {
          frame: (from, frame) => process.run(() => events.frame(from, frame)),
          connected: (peer) => {
            traceEvent("connected", peer);
            events.connected(peer);
          },
          disconnected: (peer) => {
            traceEvent("disconnected", peer);
            events.disconnected(peer);
          },
          silent: (peer) => events.silent(peer),
          refused: (peer) => events.refused(peer),
        },
      },
      undefined,
      (target) =>
        connect(hosts, process, options, target, (port, caller) => {
          const [local, remote] = SimulatedSocket.pair(hosts, process, port.process);
          port.options.services()?.streams.accept(remote, caller);
          return { opened: { socket: local, version: wireVersion }, close: () => local.destroy() };
        }),
    );
    process.onExit(() => void this.#streams.close());
  }

  send(to: NodeId, frame: PeerFrame): boolean {
    if (!this.#streams.isConnected(to)) return false;
    const { random, profile, coverage, trace } = this.#hosts;
    const self = this.#process.node;
    const bytes = Buffer.concat(encodeStreamFrame(frame));
    const [received] = new FrameDecoder().push(bytes).frames;
    const roundTrips = received !== undefined && decodeStreamFrame(received).type === frame.type;
    assertCheck("Codec", roundTrips, () => `a frame from ${self} cannot be decoded`);
    trace.recordFrame(bytes, () => `${self} > ${to} ${frame.type === "raft" ? frame.message.type : frame.type}`);
    this.#hosts.onSent(self, to, frame);
    if (profile.frameLoss > 0 && random.happens(profile.frameLoss)) {
      coverage.fault("frame lost");
      return true;
    }
    if (profile.frameDuplication > 0 && random.happens(profile.frameDuplication)) {
      coverage.fault("frame duplicated");
      // Delay the duplicate, because one that directly follows the original rarely does harm.
      this.#sendLater(to, frame, 100);
    }
    if (profile.frameReordering > 0 && random.happens(profile.frameReordering)) {
      coverage.fault("frame reordered");
      this.#sendLater(to, frame, 20);
      return true;
    }
    return this.#streams.send(to, frame);
  }

  readonly isConnected = (to: NodeId): boolean => this.#streams.isConnected(to);
  readonly queuedBytes = (to: NodeId): number => this.#streams.queuedBytes(to);
  readonly accept = (socket: Duplex, caller: Caller): void => this.#streams.accept(socket, caller);
  readonly close = (): Promise<void> => this.#streams.close();

  #sendLater(to: NodeId, frame: PeerFrame, typicalMs: number): void {
    const { timeline, random } = this.#hosts;
    timeline.after(random.skewed(typicalMs), () => this.#process.run(() => void this.#streams.send(to, frame)));
  }
}
