/**
 * Cluster time: the median of the live nodes' wall clocks, so that one wrong clock has no effect. An even number of
 * clocks has two medians, and either may be wrong. Changes are then timestamped with the later median, while ages and
 * locks are judged by the earlier one; both choices err towards keeping files.
 */
import type { Clock } from "../base/clock.ts";
import type { NodeId } from "../base/ids.ts";
import { fileCommandTypes } from "../catalog/commands/command-layouts.ts";
import type { Command, FileCommand } from "../catalog/commands/command-types.ts";
import type { WallMs } from "../catalog/model/types.ts";
import type { Gossip, Replication } from "./types.ts";

/** Smaller clock differences are ignored, because rules are measured in days. */
export const toleratedSkewMs = 60_000;
/** How long the median is cached, since every request reads the time. */
const medianCacheMs = 100;

/** The clock by which the age of files is measured. */
export type AgeClock = Pick<Clock, "monotonicMs" | "wallMs">;

interface ClusterClockOptions {
  readonly self: NodeId;
  readonly cluster: Pick<Replication, "members">;
  readonly gossipOf: Gossip["of"];
  readonly clock: Clock;
}

/** A clock whose wall time is the earlier or the later median. */
export function clusterClock(
  { self, cluster, gossipOf, clock }: ClusterClockOptions,
  median: "earlier" | "later" = "earlier",
): Clock {
  const round = median === "earlier" ? Math.floor : Math.ceil;
  const medianWallMs = () => {
    const wallTimes = cluster.members().flatMap(({ id }) => {
      if (id === self) return clock.wallMs(); // `gossipOf` would build this node's whole status
      const peer = gossipOf(id);
      return (peer?.alive === true ? peer.status.wallMs : undefined) ?? [];
    });
    return wallTimes.toSorted((one, other) => one - other)[round((wallTimes.length - 1) / 2)] ?? clock.wallMs();
  };
  let cachedMedian = { wallMs: 0, atMs: Number.NEGATIVE_INFINITY };
  const wallMs = () => {
    const localMs = clock.wallMs();
    const nowMs = clock.monotonicMs();
    if (nowMs - cachedMedian.atMs >= medianCacheMs) cachedMedian = { wallMs: medianWallMs(), atMs: nowMs };
    // Advance the cached median by the monotonic clock, because the local wall clock can be reset at any moment.
    const clusterMs = cachedMedian.wallMs + Math.floor(nowMs - cachedMedian.atMs);
    return Math.abs(clusterMs - localMs) < toleratedSkewMs ? localMs : clusterMs;
  };
  return {
    ...(clock.alignMs === undefined ? {} : { alignMs: clock.alignMs }),
    monotonicMs: () => clock.monotonicMs(),
    wallMs,
    after: (delayMs, task) => clock.after(delayMs, task),
    defer: (task) => clock.defer(task),
  };
}

/**
 * Commands are created with the earlier median. If the later median differs by the tolerated skew or more, this
 * restamps each file change with it.
 */
export function withLaterTimestamps<C extends Command>(command: C, laterMs: WallMs): C {
  const stamped = (change: FileCommand): FileCommand =>
    laterMs - change.at < toleratedSkewMs ? change : { ...change, at: laterMs, expiryAt: change.at };
  if (command.type === "batch") return { ...command, commands: command.commands.map(stamped) };
  const isFileCommand = fileCommandTypes.some((type) => type === command.type);
  return isFileCommand ? (stamped(command as FileCommand) as C) : command;
}
