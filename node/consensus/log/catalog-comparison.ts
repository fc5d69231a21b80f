import { DepositoError } from "../../base/errors.ts";
import type { LogIndex, NodeId } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { Checkpoint, Checkpoints } from "./checkpoints.ts";

export interface CatalogComparisonOptions {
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
