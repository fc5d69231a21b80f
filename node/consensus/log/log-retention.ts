import type { Clock } from "../../base/clock.ts";
import { type LogIndex, logIndex, type NodeId } from "../../base/ids.ts";
import { votersOf } from "../../raft/configuration.ts";
import { isQuorum } from "../../raft/quorum.ts";
import type { Configuration, LogPosition } from "../../raft/types.ts";
import type { CatalogSpace } from "../../storage/types.ts";
import type { Gossip } from "../types.ts";

/** A node that will need this node's log. */
export interface LogDemand {
  /** Entries after this one are needed. */
  readonly after: LogIndex;
  /** Whether it is there, or was a moment ago, so that it gets on with what it lacks. */
  readonly isActive: boolean;
}

/** So long a node counts as present after its last sign of life: it may start on a catalog that it has just pulled. */
const restartGraceMs = 60_000;

/**
 * What the other members still lack, as every node knows it, since any may lead next or be asked for its catalog. Who pulls one from a
 * peer may not have sent anything yet.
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

/** Up to where a majority has applied the log without `self`; 0: too few others are there. */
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
  /** Entries kept in the log behind the applied one, for followers that are a little behind. */
  readonly keepEntries: number;
  /** For a node that is present the log is kept up to so many bytes, or up to so many times the size of the catalog. */
  readonly activePeerBytes: number;
  readonly activePeerCatalogRatio: number;
  /** For one that is away, up to this share of the catalog: with more to read, it is better off with the catalog. */
  readonly awayPeerCatalogRatio: number;
}

export interface LogRetentionOptions extends RetentionLimits {
  readonly demands: () => readonly LogDemand[];
  readonly diskUsage: () => Promise<CatalogSpace>;
}

/** A position where the log may be trimmed, and the bytes applied up to there since the start of this process. */
interface TrimPoint {
  readonly position: LogPosition;
  readonly bytesThrough: number;
}

/** Trimming delays other writes of the log, so it is done in pieces. */
const maxTrimmedEntries = 32_768;
const trimPointsPerWindow = 64;

/**
 * How much of the log is kept behind the durable catalog. It never takes more room than is left free beside it.
 *
 *   ── trimmed ──┤ what other members lack  │ keepEntries │
 *                └── bounded: beyond that a node pulls the catalog ──► durable
 */
export class LogRetention {
  readonly #options: LogRetentionOptions;
  /** Ends of applied batches, oldest first. */
  #trimPoints: TrimPoint[] = [];
  #appliedBytes = 0;

  constructor(options: LogRetentionOptions) {
    this.#options = options;
  }

  /** Entries of `sizeBytes` up to `position` are applied. */
  applied(position: LogPosition, sizeBytes: number): void {
    this.#appliedBytes += sizeBytes;
    const spacingEntries = this.#options.keepEntries / trimPointsPerWindow;
    const before = this.#trimPoints.at(-1)?.position.index ?? 0;
    if (position.index - before >= spacingEntries)
      this.#trimPoints.push({ position, bytesThrough: this.#appliedBytes });
  }

  /** Everything up to `durable` is durable in the catalog: up to where the log is to be trimmed now, if at all. */
  async trimThrough(durable: LogIndex): Promise<LogPosition | undefined> {
    const { keepEntries, activePeerBytes, activePeerCatalogRatio, awayPeerCatalogRatio, demands, diskUsage } =
      this.#options;
    const measured = await diskUsage().catch(() => undefined);
    if (measured === undefined) return undefined; // the next sync asks again
    const { catalogBytes, freeBytes } = measured;
    const activePeerFloor = this.#lastIndexOlderThan(
      Math.min(freeBytes, Math.max(activePeerBytes, activePeerCatalogRatio * catalogBytes)),
    );
    const awayPeerFloor = this.#lastIndexOlderThan(Math.min(freeBytes, awayPeerCatalogRatio * catalogBytes));
    const needed = demands().map(({ after, isActive }) => Math.max(after, isActive ? activePeerFloor : awayPeerFloor));
    const wanted = Math.max(Math.min(durable - keepEntries, ...needed), activePeerFloor);
    const first = this.#trimPoints[0]?.position.index ?? 0;
    const through = Math.min(wanted, durable, first + maxTrimmedEntries);
    const firstKept = this.#trimPoints.findIndex(({ position }) => position.index > through);
    return this.#trimPoints.splice(0, firstKept < 0 ? this.#trimPoints.length : firstKept).at(-1)?.position;
  }

  /** The last entry with so many bytes of the log behind it; 0: the log has less. */
  #lastIndexOlderThan(sizeBytes: number): number {
    const last = this.#trimPoints.findLast(({ bytesThrough }) => this.#appliedBytes - bytesThrough >= sizeBytes);
    return last?.position.index ?? 0;
  }
}
