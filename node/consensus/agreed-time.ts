/**
 * The cluster's time: the median of the live nodes' clocks, so that one wrong clock has no effect. An even number of clocks has
 * two medians, and either may be the wrong one. Then changes are stamped by the later, and ages and locks are judged by the
 * earlier: both err towards keeping files.
 */
import type { Clock } from "../base/clock.ts";
import { fileTypes } from "../catalog/command-layouts.ts";
import type { Command, FileCommand, WallMs } from "../catalog/types.ts";
import type { Gossip, Replication } from "./types.ts";

/** Clocks that differ by less are as good as equal, for rules that speak of days. */
const toleratedMs = 60_000;
/** Each request asks for the time, so the statuses are compared only this often. */
const compareEveryMs = 100;

/** What tells the age of files. */
export type AgeClock = Pick<Clock, "monotonicMs" | "wallMs">;

interface AgreedTimeOptions {
  readonly group: Pick<Replication, "members">;
  readonly heard: Gossip["of"];
  readonly clock: Clock;
}

/** A clock that shows the earlier or the later median. */
export function agreedTime({ group, heard, clock }: AgreedTimeOptions, median: "earlier" | "later" = "earlier"): Clock {
  const round = median === "earlier" ? Math.floor : Math.ceil;
  const middleWallMs = () => {
    const all = group.members().flatMap(({ id }) => {
      const known = heard(id);
      return (known?.alive === true ? known.status.wallMs : undefined) ?? [];
    });
    return all.toSorted((one, other) => one - other)[round((all.length - 1) / 2)] ?? clock.wallMs();
  };
  let middle = { wallMs: 0, atMs: Number.NEGATIVE_INFINITY };
  const wallMs = () => {
    const [ownMs, nowMs] = [clock.wallMs(), clock.monotonicMs()];
    if (nowMs - middle.atMs >= compareEveryMs) middle = { wallMs: middleWallMs(), atMs: nowMs };
    // Counted on by the monotonic clock, since the own one may be set at any moment.
    const agreedMs = middle.wallMs + Math.floor(nowMs - middle.atMs);
    return Math.abs(agreedMs - ownMs) < toleratedMs ? ownMs : agreedMs;
  };
  return {
    ...(clock.beatMs === undefined ? {} : { beatMs: clock.beatMs }),
    monotonicMs: () => clock.monotonicMs(),
    wallMs,
    after: (delayMs, task) => clock.after(delayMs, task),
    soon: (task) => clock.soon(task),
  };
}

/** Commands are made with the earlier time. Where the later one differs, it becomes the time of each change of a file. */
export function withLaterStamps<C extends Command>(command: C, laterMs: WallMs): C {
  const stamped = (change: FileCommand): FileCommand =>
    laterMs - change.at < toleratedMs ? change : { ...change, at: laterMs, expiryAt: change.at };
  if (command.type === "batch") return { ...command, commands: command.commands.map(stamped) };
  const isOfFile = fileTypes.some((type) => type === command.type);
  return isOfFile ? (stamped(command as FileCommand) as C) : command;
}
