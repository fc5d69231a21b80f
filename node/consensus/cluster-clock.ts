/**
 * The cluster's time: the median of the live nodes' clocks, so that one wrong clock has no effect. An even number of clocks has
 * two medians, and either may be the wrong one. Then changes are stamped by the later, and ages and locks are judged by the
 * earlier: both err towards keeping files.
 */
import type { Clock } from "../base/clock.ts";
import { fileCommandTypes } from "../catalog/commands/command-layouts.ts";
import type { Command, FileCommand } from "../catalog/commands/command-types.ts";
import type { WallMs } from "../catalog/model/types.ts";
import type { Gossip, Replication } from "./types.ts";

/** Clocks that differ by less are as good as equal, for rules that speak of days. */
const toleratedSkewMs = 60_000;
/** Each request asks for the time, so the statuses are compared only this often. */
const medianCacheMs = 100;

/** What tells the age of files. */
export type AgeClock = Pick<Clock, "monotonicMs" | "wallMs">;

interface ClusterClockOptions {
  readonly cluster: Pick<Replication, "members">;
  readonly gossipOf: Gossip["of"];
  readonly clock: Clock;
}

/** A clock that shows the earlier or the later median. */
export function clusterClock(
  { cluster, gossipOf, clock }: ClusterClockOptions,
  median: "earlier" | "later" = "earlier",
): Clock {
  const round = median === "earlier" ? Math.floor : Math.ceil;
  const medianWallMs = () => {
    const wallTimes = cluster.members().flatMap(({ id }) => {
      const peer = gossipOf(id);
      return (peer?.alive === true ? peer.status.wallMs : undefined) ?? [];
    });
    return wallTimes.toSorted((one, other) => one - other)[round((wallTimes.length - 1) / 2)] ?? clock.wallMs();
  };
  let cachedMedian = { wallMs: 0, atMs: Number.NEGATIVE_INFINITY };
  const wallMs = () => {
    const [localMs, nowMs] = [clock.wallMs(), clock.monotonicMs()];
    if (nowMs - cachedMedian.atMs >= medianCacheMs) cachedMedian = { wallMs: medianWallMs(), atMs: nowMs };
    // Counted on by the monotonic clock, since the own one may be set at any moment.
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

/** Commands are made with the earlier time. Where the later one differs, it becomes the time of each change of a file. */
export function withLaterTimestamps<C extends Command>(command: C, laterMs: WallMs): C {
  const stamped = (change: FileCommand): FileCommand =>
    laterMs - change.at < toleratedSkewMs ? change : { ...change, at: laterMs, expiryAt: change.at };
  if (command.type === "batch") return { ...command, commands: command.commands.map(stamped) };
  const isFileCommand = fileCommandTypes.some((type) => type === command.type);
  return isFileCommand ? (stamped(command as FileCommand) as C) : command;
}
