import type { NodeId } from "../../../node/base/ids.ts";
import { type PeerClientOptions, RpcPeerClient } from "../../../node/peers/peer-client.ts";
import type { SnapshotChunk, SnapshotCursor } from "../../../node/peers/types.ts";
import type { SimulatedProcess } from "../simulated-process.ts";
import type { SimulatedHosts } from "./hosts.ts";
import { type SimulatedLine, simulatedDial } from "./lines.ts";

/** The production calls over simulated lines; counts what a run should have met. */
export class SimulatedPeerClient extends RpcPeerClient {
  readonly #hosts: SimulatedHosts;
  readonly #lines: Map<NodeId, Set<SimulatedLine>>;
  /** The place in a snapshot at which a transfer broke last. */
  #brokenAt: string | undefined;

  constructor(hosts: SimulatedHosts, process: SimulatedProcess, options: PeerClientOptions) {
    const lines = new Map<NodeId, Set<SimulatedLine>>();
    const opened = (host: NodeId, line: SimulatedLine) => {
      const open = [...(lines.get(host) ?? [])].filter(({ isOver }) => !isOver);
      lines.set(host, new Set([...open, line]));
    };
    super(options, simulatedDial(hosts, process, options, opened));
    this.#hosts = hosts;
    this.#lines = lines;
  }

  override async snapshotChunk(from: NodeId, at: SnapshotCursor | undefined): Promise<SnapshotChunk> {
    const place = at && `${at.session} ${Buffer.from(at.after).toString("hex")}`;
    try {
      const chunk = await super.snapshotChunk(from, at);
      if (place !== undefined && place === this.#brokenAt) this.#hosts.coverage.count("snapshot transfers resumed");
      return chunk;
    } catch (error) {
      this.#brokenAt = place;
      throw error;
    }
  }

  override abortCalls(peer: NodeId): void {
    const isAsked = [...(this.#lines.get(peer) ?? [])].some(({ isOver, unanswered }) => !isOver && unanswered > 0);
    if (isAsked) this.#hosts.coverage.count("calls to a silent node given up");
    super.abortCalls(peer);
  }
}
