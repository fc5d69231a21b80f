/** Helpers for tests of peer streams and handshakes. */

import type { Socket } from "node:net";
import { logIndex, type NodeId, term } from "../../../node/base/ids.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import type { PeerDirectory } from "../../../node/peers/peer-directory.ts";
import type { PeerStreamsOptions, StreamTiming } from "../../../node/peers/streams/outgoing-stream.ts";
import { SocketPeerStreams } from "../../../node/peers/streams/peer-streams.ts";
import { dial as dialNode, type Purpose } from "../../../node/peers/transport/handshake.ts";
import type { PeerFrame } from "../../../node/peers/types.ts";
import { neverLate } from "../../support/peer-delays.ts";
import { SteadyClock } from "../../support/steady-clock.ts";
import { ok, type PeerCluster, RecordedEvents, secret, type TestNode } from "./nodes.ts";
import { atEnd, handshakeOf, neverAborted } from "./pair.ts";

export function heartbeat(round: number): PeerFrame {
  return {
    type: "raft",
    message: { type: "heartbeat-request", term: term(1), commitIndex: logIndex(0), commitTerm: term(0), round },
  };
}

/** The options for one node's streams, and the recorder of their events. */
export function streamOptionsOf(cluster: PeerCluster, id: NodeId, overrides: Partial<PeerStreamsOptions> = {}) {
  const events = new RecordedEvents();
  const options: PeerStreamsOptions = {
    directory: cluster.directory(id),
    secret,
    events,
    clock: new SteadyClock(),
    random: () => 0.5,
    logger: silentLogger,
    metrics: undefined,
    delays: neverLate(),
    maxQueuedBytes: 1_000_000,
    ...overrides,
  };
  return { events, options };
}

/** Starts one node's streams without a peer port, and records their events. */
export function streamsOf(
  cluster: PeerCluster,
  id: NodeId,
  overrides: Partial<PeerStreamsOptions> = {},
  timing?: StreamTiming,
) {
  const { events, options } = streamOptionsOf(cluster, id, overrides);
  const streams = new SocketPeerStreams(options, timing);
  atEnd(() => streams.close());
  return { streams, events };
}

/** Dials `node`, completes the handshake, and returns the socket for the test to write to. */
export async function dial(
  cluster: PeerCluster,
  node: TestNode,
  directory: PeerDirectory,
  overrides: { readonly purpose?: Purpose; readonly secret?: string } = {},
): Promise<Socket> {
  const handshake = handshakeOf(directory, { secret: overrides.secret ?? secret });
  const { address } = ok(cluster.members.get(node.id));
  const { socket } = await dialNode(handshake, {
    to: node.id,
    address,
    purpose: overrides.purpose ?? "stream",
    signal: neverAborted,
  });
  atEnd(() => socket.destroy());
  return (socket as Socket).resume();
}
