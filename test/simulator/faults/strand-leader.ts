/** The fault that leaves a partitioned leader with uncommitted entries. */

import { callNode } from "../clients/call-node.ts";
import type { Fault } from "./fault.ts";
import { directionsBetween, nodeIds } from "./partitions.ts";
import { leaderOf } from "./processes.ts";

/** Clients keep calling the leader until it finds out, after an election timeout, that it was replaced. */
const requestIntervalMs = 20;
const requestWindowMs = 480;

/**
 * Partitions the leader while clients call it, until another node leads and its uncommitted entries get overwritten.
 * Its disk may also stall, so that their sync completes only after they are gone from its log.
 */
export const strandLeader: Fault = {
  inject(world, random) {
    const leader = leaderOf(world);
    if (leader === undefined) return undefined;
    const { id, disk } = leader;
    const { timeline, hosts } = world;
    const isStalled = random.happens(0.5);
    // A stalled node cannot answer a probe, so only the new leader's very first entries can reach it during the stall.
    const directions = directionsBetween([id], nodeIds(world)).filter(([from]) => from === id || !isStalled);
    for (const [from, to] of directions) hosts.links.cut(from, to);
    if (isStalled) disk.slowDown(random.between(500, 2000));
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
