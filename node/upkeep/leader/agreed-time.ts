import type { Clock } from "../../base/clock.ts";
import type { Gossip, Replication } from "../../consensus/types.ts";

/** Clocks that differ by less are as good as equal, for rules that speak of days. */
const toleratedMs = 60_000;
/** Each request asks for the time, so the statuses are compared only this often. */
const compareEveryMs = 100;

/** What tells the age of files. */
export type AgeClock = Pick<Clock, "monotonicMs" | "wallMs">;

/**
 * The clock by which files end and locks hold: that of the node in the middle, of two the earlier one. By its own alone, a node whose
 * clock is years ahead would end all files that are to end some day.
 */
export function agreedTime({
  group,
  heard,
  clock,
}: {
  readonly group: Pick<Replication, "members">;
  readonly heard: Gossip["of"];
  readonly clock: Clock;
}): Clock {
  const middleWallMs = () => {
    const all = group.members().flatMap(({ id }) => {
      const known = heard(id);
      return (known?.alive === true ? known.status.wallMs : undefined) ?? [];
    });
    return all.toSorted((one, other) => one - other)[Math.floor((all.length - 1) / 2)] ?? clock.wallMs();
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
