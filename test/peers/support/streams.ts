import type { Socket } from "node:net";
import { logIndex, type NodeId, term } from "../../../node/base/ids.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import type { PeerDirectory } from "../../../node/peers/peer-directory.ts";
import type { PeerStreamsOptions, StreamTiming } from "../../../node/peers/streams/outgoing-stream.ts";
import { SocketPeerStreams } from "../../../node/peers/streams/peer-streams.ts";
import { dial as dialNode, type Purpose } from "../../../node/peers/transport/handshake.ts";
import type { PeerFrame } from "../../../node/peers/types.ts";
import { SteadyClock } from "../../support/steady-clock.ts";
import { type Group, ok, RecordedEvents, secret, type TestNode } from "./nodes.ts";
import { atEnd, handshakeOf, never } from "./pair.ts";

export function heartbeat(round: number): PeerFrame {
  return {
    type: "raft",
    message: { type: "heartbeat-request", term: term(1), commitIndex: logIndex(0), commitTerm: term(0), round },
  };
}

/** The options for the streams of one node, and what happens on them. */
export function streamOptionsOf(group: Group, id: NodeId, changes: Partial<PeerStreamsOptions> = {}) {
  const events = new RecordedEvents();
  const options: PeerStreamsOptions = {
    directory: group.directory(id),
    secret,
    events,
    clock: new SteadyClock(),
    random: () => 0.5,
    logger: silentLogger,
    metrics: undefined,
    maxQueuedBytes: 1_000_000,
    ...changes,
  };
  return { events, options };
}

/** The streams of one node alone, without a port, and what happens on them. */
export function streamsOf(group: Group, id: NodeId, changes: Partial<PeerStreamsOptions> = {}, timing?: StreamTiming) {
  const { events, options } = streamOptionsOf(group, id, changes);
  const streams = new SocketPeerStreams(options, timing);
  atEnd(() => streams.close());
  return { streams, events };
}

/** The connection of a dialer that a test plays itself, once both ends have proved themselves. */
export async function dial(
  group: Group,
  node: TestNode,
  directory: PeerDirectory,
  changes: { readonly purpose?: Purpose; readonly secret?: string } = {},
): Promise<Socket> {
  const own = handshakeOf(directory, { secret: changes.secret ?? secret });
  const { address } = ok(group.members.get(node.id));
  const { socket } = await dialNode(own, { to: node.id, address, purpose: changes.purpose ?? "stream", signal: never });
  atEnd(() => socket.destroy());
  return (socket as Socket).resume();
}
