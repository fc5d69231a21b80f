/** Runs the production peer client over simulated connections, and counts events for the coverage report. */

import type { NodeId } from "../../../node/base/ids.ts";
import { type PeerClientOptions, RpcPeerClient } from "../../../node/peers/peer-client.ts";
import type { SnapshotChunk, SnapshotCursor } from "../../../node/peers/types.ts";
import type { SimulatedProcess } from "../runtime/simulated-process.ts";
import { type SimulatedConnection, simulatedDial } from "./connection.ts";
import type { SimulatedHosts } from "./hosts.ts";

export class SimulatedPeerClient extends RpcPeerClient {
  readonly #hosts: SimulatedHosts;
  readonly #connections: Map<NodeId, Set<SimulatedConnection>>;
  /** The cursor at which a snapshot transfer last failed. */
  #brokenCursor: string | undefined;

  constructor(hosts: SimulatedHosts, process: SimulatedProcess, options: PeerClientOptions) {
    const connections = new Map<NodeId, Set<SimulatedConnection>>();
    const onOpened = (host: NodeId, connection: SimulatedConnection) => {
      const open = [...(connections.get(host) ?? [])].filter(({ isClosed }) => !isClosed);
      connections.set(host, new Set([...open, connection]));
    };
    super(options, simulatedDial(hosts, process, options, onOpened));
    this.#hosts = hosts;
    this.#connections = connections;
  }

  override async snapshotChunk(from: NodeId, at: SnapshotCursor | undefined): Promise<SnapshotChunk> {
    const cursor = at && `${at.session} ${Buffer.from(at.after).toString("hex")}`;
    try {
      const chunk = await super.snapshotChunk(from, at);
      if (cursor !== undefined && cursor === this.#brokenCursor)
        this.#hosts.coverage.count("snapshot transfers resumed");
      return chunk;
    } catch (error) {
      this.#brokenCursor = cursor;
      throw error;
    }
  }

  override abortCalls(peer: NodeId): void {
    const hasPendingCalls = [...(this.#connections.get(peer) ?? [])].some(
      ({ isClosed, pendingCalls }) => !isClosed && pendingCalls > 0,
    );
    if (hasPendingCalls) this.#hosts.coverage.count("calls to a silent node aborted");
    super.abortCalls(peer);
  }
}
