/**
 * Detects diverged catalogs by comparing digests with peers at fixed log indexes (checkpoints). Nodes that applied the
 * same entries have the same digest, so a node that disagrees with a majority has a damaged catalog or a bug.
 */

import { DepositoError } from "../../base/errors.ts";
import { type LogIndex, logIndex, type NodeId } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { CatalogMeta } from "../../catalog/apply/apply.ts";
import { digestHex } from "../../catalog/tables/digest.ts";

/** The hexadecimal digest of the whole catalog at one log index. */
export interface Checkpoint {
  readonly index: LogIndex;
  readonly digest: string;
}

/** Every node takes a checkpoint at each multiple of this index. */
export const checkpointEntries = 64;
/** How many checkpoints a node keeps, so that it can compare with peers that lag. */
const maxCheckpoints = 1024;

/** This node's recent checkpoints, and the peer digests that disagree with them. */
export class Checkpoints {
  readonly #intervalEntries: number;
  readonly #localDigests = new Map<LogIndex, string>();
  #latest: Checkpoint | undefined;
  /** The digests of peers that disagree with this node, by index. */
  readonly #peerDigests = new Map<LogIndex, Map<NodeId, string>>();

  constructor(intervalEntries: number = checkpointEntries) {
    this.#intervalEntries = intervalEntries;
  }

  get latest(): Checkpoint | undefined {
    return this.#latest;
  }

  nextAfter(index: LogIndex): LogIndex {
    return logIndex((Math.floor(index / this.#intervalEntries) + 1) * this.#intervalEntries);
  }

  isAt(index: LogIndex): boolean {
    return index % this.#intervalEntries === 0;
  }

  record(meta: CatalogMeta): void {
    const { index } = meta.applied;
    if (!this.isAt(index)) return;
    this.#latest = { index, digest: digestHex(meta.digest) };
    this.#localDigests.set(index, this.#latest.digest);
    evictOldest(this.#localDigests);
  }

  /**
   * Compares a peer's checkpoint with this node's. `unknown`: this node has no digest at that index. `outvoted`: a
   * majority shares a different digest, so the local catalog must be the damaged one.
   */
  compare(peer: NodeId, checkpoint: Checkpoint, peerCount: number): "agree" | "unknown" | "differ" | "outvoted" {
    const localDigest = this.#localDigests.get(checkpoint.index);
    if (localDigest === undefined) return "unknown";
    if (localDigest === checkpoint.digest) return "agree";
    const digestsByPeer = this.#peerDigests.get(checkpoint.index) ?? new Map<NodeId, string>();
    digestsByPeer.set(peer, checkpoint.digest);
    this.#peerDigests.set(checkpoint.index, digestsByPeer);
    evictOldest(this.#peerDigests);
    const agreeing = [...digestsByPeer.values()].filter((digest) => digest === checkpoint.digest).length;
    // The agreeing peers must be a majority of all nodes, counting this one.
    return agreeing > (peerCount + 1) / 2 ? "outvoted" : "differ";
  }
}

function evictOldest(map: Map<LogIndex, unknown>): void {
  if (map.size <= maxCheckpoints) return;
  const [oldest] = map.keys();
  if (oldest !== undefined) map.delete(oldest);
}

/** Such a catalog and its spare may pass every local check, so only a peer's can replace it. */
export class CatalogOutvotedError extends DepositoError {
  constructor() {
    super("catalog-damaged", "this node's catalog differs from that of a majority of the nodes");
  }
}

interface CatalogComparisonOptions {
  readonly checkpoints: Checkpoints;
  /** How many other nodes have a catalog to compare with. */
  readonly peerCount: () => number;
  readonly logger: Logger;
  readonly onFatal: (error: unknown) => void;
}

/** Checks each peer's checkpoint. Logs a mismatch, and raises a fatal error if this node is outvoted. */
export class CatalogComparison {
  readonly #options: CatalogComparisonOptions;
  /** The index of the last mismatch with each peer. */
  readonly #mismatchIndexes = new Map<NodeId, LogIndex>();

  constructor(options: CatalogComparisonOptions) {
    this.#options = options;
  }

  compare(peer: NodeId, checkpoint: Checkpoint | undefined): void {
    const { checkpoints, peerCount, logger, onFatal } = this.#options;
    if (checkpoint === undefined) return;
    const verdict = checkpoints.compare(peer, checkpoint, peerCount());
    if (verdict === "agree" || verdict === "unknown") return;
    // Log once per index: the peer's status repeats the checkpoint until it applies more entries.
    if (this.#mismatchIndexes.get(peer) !== checkpoint.index)
      logger.error({ peer, index: checkpoint.index }, "the catalogs differ");
    this.#mismatchIndexes.set(peer, checkpoint.index);
    if (verdict === "outvoted") onFatal(new CatalogOutvotedError());
  }
}
