/** Network faults: partitions, one-way cuts and added latency. */

import type { NodeId } from "../../../node/base/ids.ts";
import { callNode } from "../clients/call-node.ts";
import type { SeededRandom } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";
import type { Fault } from "./fault.ts";
import { leaderOf } from "./processes.ts";

type Direction = readonly [from: NodeId, to: NodeId];

function partitionFault(choose: (world: World, random: SeededRandom) => readonly Direction[]): Fault {
  return {
    inject(world, random) {
      const directions = choose(world, random);
      if (directions.length === 0) return undefined;
      const { links } = world.hosts;
      for (const [from, to] of directions) links.cut(from, to);
      return () => {
        for (const [from, to] of directions) links.heal(from, to);
      };
    },
  };
}

export function nodeIds(world: World): readonly NodeId[] {
  return world.nodes.map(({ id }) => id);
}

export function directionsBetween(side: readonly NodeId[], others: readonly NodeId[]): Direction[] {
  return side.flatMap((one) =>
    others.flatMap((other): Direction[] =>
      one === other
        ? []
        : [
            [one, other],
            [other, one],
          ],
    ),
  );
}

export const isolateOne = partitionFault((world, random) =>
  directionsBetween([random.pick(nodeIds(world))], nodeIds(world)),
);

export const isolateLeader = partitionFault((world) => {
  const leader = leaderOf(world);
  return leader === undefined ? [] : directionsBetween([leader.id], nodeIds(world));
});

export const partitionIntoHalves = partitionFault((world, random) => {
  const ids = random.shuffled(nodeIds(world));
  const half = 1 + random.int(ids.length - 1);
  return directionsBetween(ids.slice(0, half), ids.slice(half));
});

/** Drops either the outgoing or the incoming traffic of one node. */
export const cutOneWay = partitionFault((world, random) => {
  const node = random.pick(nodeIds(world));
  const sends = random.happens(0.5);
  const others = nodeIds(world).filter((id) => id !== node && random.happens(0.7));
  return others.map((other) => (sends ? [node, other] : [other, node]));
});

export const cutOnePair = partitionFault((world, random) => {
  const [one, other] = random.shuffled(nodeIds(world));
  return one === undefined || other === undefined ? [] : directionsBetween([one], [other]);
});

/** Splits the nodes into two sides, except for one node that still reaches all others. */
export const partitionWithBridge = partitionFault((world, random) => {
  const [, ...ids] = random.shuffled(nodeIds(world));
  const half = Math.ceil(ids.length / 2);
  return directionsBetween(ids.slice(0, half), ids.slice(half));
});

/** The delays after which a client calls the leader that does not yet know that it was replaced. */
const requestDelaysMs = [20, 60, 120, 200, 300] as const;

/**
 * A leader transfers leadership and receives nothing from then on. Until it times out, it considers itself the leader
 * while another node leads. It must not serve stale reads in that time.
 */
export const cutInboundAfterTransfer: Fault = {
  inject(world, random) {
    const leader = leaderOf(world)?.id;
    const to = random.pick(world.nodes).id;
    if (leader === undefined || to === leader) return undefined;
    const { links } = world.hosts;
    const blocked: NodeId[] = [];
    world.onLeadershipTransfer = (from) => {
      if (from !== leader || blocked.length > 0) return;
      blocked.push(...nodeIds(world).filter((id) => id !== leader));
      for (const other of blocked) links.cut(other, leader);
      for (const afterMs of requestDelaysMs)
        world.timeline.after(
          afterMs,
          () => void callNode(world, leader, (service) => service.authenticate({ clientId: "nobody", secret: "" })),
        );
    };
    void callNode(world, leader, (service) => service.moveLeadership(to));
    return () => {
      world.onLeadershipTransfer = () => undefined;
      for (const other of blocked) links.heal(other, leader);
    };
  },
};

export const slowNetwork: Fault = {
  inject(world, random) {
    const { id } = random.pick(world.nodes);
    world.hosts.links.addLatency(id, random.skewed(50));
    return () => world.hosts.links.clearLatency(id);
  },
};
