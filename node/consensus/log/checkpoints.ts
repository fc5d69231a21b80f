import { DepositoError } from "../../base/errors.ts";
import { type LogIndex, logIndex, type NodeId } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { CatalogMeta } from "../../catalog/apply/apply.ts";
import { digestHex } from "../../catalog/tables/digest.ts";

/** The digest of the whole catalog at one index; hexadecimal. */
export interface Checkpoint {
  readonly index: LogIndex;
  readonly digest: string;
}

/** Digests are taken at every multiple of this, on all nodes alike. */
export const checkpointEntries = 64;
/** How many of its own checkpoints a node remembers, to compare with those of slower peers. */
const maxCheckpoints = 1024;

/**
 * Compares the catalog with those of the peers at equal indexes. Nodes that applied the same entries have the same
 * digest; one that differs from a majority of the others has a damaged catalog or a bug.
 */
export class Checkpoints {
  readonly #intervalEntries: number;
  readonly #localDigests = new Map<LogIndex, string>();
  #latest: Checkpoint | undefined;
  /** The digests of nodes that differ, by index. */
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
   * Compares a peer's checkpoint with this node's. `unknown`: not comparable; `outvoted`: so many of the `peerCount` agree with
   * each other and not with this node that its own catalog must be the damaged one.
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
    // Those that agree must be a majority of the whole group, this node included.
    return agreeing > (peerCount + 1) / 2 ? "outvoted" : "differ";
  }
}

function evictOldest(map: Map<LogIndex, unknown>): void {
  if (map.size <= maxCheckpoints) return;
  const [oldest] = map.keys();
  if (oldest !== undefined) map.delete(oldest);
}

interface CatalogComparisonOptions {
  readonly checkpoints: Checkpoints;
  /** How many other nodes have a catalog to compare with. */
  readonly peerCount: () => number;
  readonly logger: Logger;
  readonly onFatal: (error: unknown) => void;
}

/** Compares this node's catalog with those of its peers at equal indexes, and reports differences. */
export class CatalogComparison {
  readonly #options: CatalogComparisonOptions;
  /** Where each peer's catalog was last found to differ. */
  readonly #mismatchIndexes = new Map<NodeId, LogIndex>();

  constructor(options: CatalogComparisonOptions) {
    this.#options = options;
  }

  compare(peer: NodeId, checkpoint: Checkpoint | undefined): void {
    const { checkpoints, peerCount, logger, onFatal } = this.#options;
    if (checkpoint === undefined) return;
    const verdict = checkpoints.compare(peer, checkpoint, peerCount());
    if (verdict === "agree" || verdict === "unknown") return;
    // Every status carries it again while nothing new is applied.
    if (this.#mismatchIndexes.get(peer) !== checkpoint.index)
      logger.error({ peer, index: checkpoint.index }, "the catalogs differ");
    this.#mismatchIndexes.set(peer, checkpoint.index);
    if (verdict === "outvoted")
      onFatal(new DepositoError("catalog-damaged", "a majority of the peers has another catalog"));
  }
}
