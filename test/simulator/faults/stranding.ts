import { callDoor } from "../client.ts";
import { between, idsOf } from "./cuts.ts";
import type { Fault } from "./fault.ts";
import { leaderOf } from "./processes.ts";

/** Clients keep asking the leader until it finds out, after an election timeout, that it was replaced. */
const comeEveryMs = 20;
const comeForMs = 480;

/**
 * The leader is cut off while clients ask it, until others lead: the entries that it alone has will be overwritten. Its
 * disk may stand still meanwhile, so that it learns that they are written when they are gone from its log.
 */
export const strandLeader: Fault = {
  strike(world, random) {
    const leader = leaderOf(world);
    if (leader === undefined) return undefined;
    const { id, disk } = leader;
    const { timeline, hosts } = world;
    const ways = between([id], idsOf(world));
    for (const [from, to] of ways) hosts.links.cut(from, to);
    if (random.happens(0.5)) disk.slowDown(random.between(500, 2000));
    for (let afterMs = comeEveryMs; afterMs <= comeForMs; afterMs += comeEveryMs)
      timeline.after(afterMs, () => void callDoor(world, id, (service) => service.registerClient("stranded")));
    const othersLeadAfterMs = random.between(500, 1500);
    return () => {
      disk.slowDown(1);
      timeline.after(othersLeadAfterMs, () => {
        for (const [from, to] of ways) hosts.links.mend(from, to);
      });
    };
  },
};
