import { callNode } from "../clients/call-node.ts";
import type { Fault } from "./fault.ts";
import { directionsBetween, nodeIds } from "./partitions.ts";
import { leaderOf } from "./processes.ts";

/** Clients keep asking the leader until it finds out, after an election timeout, that it was replaced. */
const requestIntervalMs = 20;
const requestWindowMs = 480;

/**
 * The leader is cut off while clients ask it, until others lead: the entries that it alone has will be overwritten. Its
 * disk may stand still meanwhile, so that it learns that they are written when they are gone from its log.
 */
export const strandLeader: Fault = {
  inject(world, random) {
    const leader = leaderOf(world);
    if (leader === undefined) return undefined;
    const { id, disk } = leader;
    const { timeline, hosts } = world;
    const directions = directionsBetween([id], nodeIds(world));
    for (const [from, to] of directions) hosts.links.cut(from, to);
    if (random.happens(0.5)) disk.slowDown(random.between(500, 2000));
    for (let afterMs = requestIntervalMs; afterMs <= requestWindowMs; afterMs += requestIntervalMs)
      timeline.after(afterMs, () => void callNode(world, id, (service) => service.registerClient("stranded")));
    const healAfterMs = random.between(500, 1500);
    return () => {
      disk.slowDown(1);
      timeline.after(healAfterMs, () => {
        for (const [from, to] of directions) hosts.links.heal(from, to);
      });
    };
  },
};
