/**
 * Decides how far the Raft log can be trimmed. Applied entries are kept, within size limits, so that lagging members
 * can catch up from the log instead of pulling a snapshot.
 */

import type { Clock } from "../../base/clock.ts";
import { type LogIndex, logIndex, type NodeId } from "../../base/ids.ts";
import { votersOf } from "../../raft/configuration.ts";
import { isQuorum } from "../../raft/quorum.ts";
import type { Configuration, LogPosition } from "../../raft/types.ts";
import type { CatalogSpace, LogStore } from "../../storage/types.ts";
import type { Gossip } from "../types.ts";

/** The part of this node's log that another node will need. */
export interface LogDemand {
  /** Entries after this one are needed. */
  readonly after: LogIndex;
  /** Whether that node is up, or was very recently, and so is expected to catch up soon. */
  readonly isActive: boolean;
}

/**
 * A node counts as active for this long after it was last seen. It may be restarting on a catalog that it has just
 * pulled.
 */
const restartGraceMs = 60_000;

/**
 * The entries that the other members still need. Every node tracks this, because any node may become leader or serve a
 * snapshot. While a peer serves a snapshot, the whole log is demanded, because the node that pulls it may not have sent
 * a status yet.
 */
export function logDemandsOf(
  peers: readonly NodeId[],
  gossipOf: Gossip["of"],
  clock: Pick<Clock, "wallMs">,
): readonly LogDemand[] {
  return peers.map((node) => {
    const peer = gossipOf(node);
    if (peer === undefined) return { after: logIndex(0), isActive: false };
    const { alive, lastSeenWallMs, status } = peer;
    const isActive = alive || clock.wallMs() - lastSeenWallMs < restartGraceMs;
    const isServing = isActive && status.consensus.snapshots.serving > 0;
    return { after: isServing ? logIndex(0) : status.applied, isActive };
  });
}

/**
 * The index up to which a majority has applied the log without counting `self`; 0 if too few other voters are alive.
 */
export function appliedByOthers(self: NodeId, configuration: Configuration, gossipOf: Gossip["of"]): LogIndex {
  const appliedBy = (node: NodeId) => {
    const peer = node === self ? undefined : gossipOf(node);
    return peer?.alive === true ? peer.status.applied : logIndex(0);
  };
  const indexes = votersOf(configuration).map(appliedBy);
  return logIndex(
    Math.max(0, ...indexes.filter((index) => isQuorum(configuration, (voter) => appliedBy(voter) >= index))),
  );
}

export interface RetentionLimits {
  /** How much to keep for followers that lag slightly: these entries or these bytes, whichever is less. */
  readonly keepEntries: number;
  readonly keepBytes: number;
  /**
   * For an active peer, the log is kept up to this size or this multiple of the catalog's size, whichever is larger.
   */
  readonly activePeerBytes: number;
  readonly activePeerCatalogRatio: number;
  /**
   * For an absent peer, the log is kept up to this fraction of the catalog's size. Beyond that, a snapshot is cheaper.
   */
  readonly awayPeerCatalogRatio: number;
}

export interface LogRetentionOptions extends RetentionLimits {
  readonly log: Pick<LogStore, "indexBeforeLast" | "positionAt">;
  readonly demands: () => readonly LogDemand[];
  readonly diskUsage: () => Promise<CatalogSpace>;
}

/** Trimming delays other log writes, so each trim is limited to this many entries. */
const maxTrimmedEntries = 32_768;

/**
 * The retention policy for entries that are durable in the catalog. They never occupy more than the remaining free
 * space.
 *
 *   ── trimmed ──┤ what other members lack  │ keepEntries, keepBytes │
 *                └── bounded: beyond that a node pulls the catalog ──► durable
 */
export class LogRetention {
  readonly #options: LogRetentionOptions;
  /** The end of the last trim, which may still be queued. */
  #trimmedThrough = 0;

  constructor(options: LogRetentionOptions) {
    this.#options = options;
  }

  /** Whether another node still needs the entry at `index`. */
  isDemanded(index: LogIndex): boolean {
    return this.#options.demands().some(({ after }) => after < index);
  }

  /**
   * The position up to which the log should be trimmed now, if any. `durable` is the last index that is durable in the
   * catalog.
   */
  async trimThrough(durable: LogIndex, { keepsRecent } = { keepsRecent: true }): Promise<LogPosition | undefined> {
    const { log, keepEntries, keepBytes, activePeerBytes, activePeerCatalogRatio, awayPeerCatalogRatio } =
      this.#options;
    const measured = await this.#options.diskUsage().catch(() => undefined);
    if (measured === undefined) return undefined; // retried at the next sync
    const { catalogBytes, freeBytes } = measured;
    const floorFor = (sizeBytes: number) => log.indexBeforeLast(Math.min(freeBytes, sizeBytes));
    const activePeerFloor = floorFor(Math.max(activePeerBytes, activePeerCatalogRatio * catalogBytes));
    const awayPeerFloor = floorFor(awayPeerCatalogRatio * catalogBytes);
    const needed = this.#options
      .demands()
      .map(({ after, isActive }) => Math.max(after, isActive ? activePeerFloor : awayPeerFloor));
    const recent = keepsRecent ? Math.max(durable - keepEntries, log.indexBeforeLast(keepBytes)) : durable;
    const wanted = Math.max(Math.min(recent, ...needed), activePeerFloor);
    const base = Math.max(this.#trimmedThrough, log.indexBeforeLast(Number.POSITIVE_INFINITY));
    const through = logIndex(Math.min(wanted, durable, base + maxTrimmedEntries));
    if (through <= base) return undefined;
    this.#trimmedThrough = through;
    return { index: through, term: log.positionAt(through).term };
  }
}
