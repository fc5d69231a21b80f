import type { NodeId } from "../../../node/base/ids.ts";
import { callDoor } from "../client.ts";
import type { SeededChance } from "../seeded-chance.ts";
import type { World } from "../world.ts";
import type { Fault } from "./fault.ts";
import { leaderOf } from "./processes.ts";

type Way = readonly [from: NodeId, to: NodeId];

function cutting(choose: (world: World, random: SeededChance) => readonly Way[]): Fault {
  return {
    strike(world, random) {
      const ways = choose(world, random);
      if (ways.length === 0) return undefined;
      const { links } = world.hosts;
      for (const [from, to] of ways) links.cut(from, to);
      return () => {
        for (const [from, to] of ways) links.mend(from, to);
      };
    },
  };
}

export function idsOf(world: World): readonly NodeId[] {
  return world.nodes.map(({ id }) => id);
}

export function between(some: readonly NodeId[], others: readonly NodeId[]): Way[] {
  return some.flatMap((one) =>
    others.flatMap((other): Way[] =>
      one === other
        ? []
        : [
            [one, other],
            [other, one],
          ],
    ),
  );
}

export const cutOffOne = cutting((world, random) => between([random.pick(idsOf(world))], idsOf(world)));

export const cutOffLeader = cutting((world) => {
  const leader = leaderOf(world);
  return leader === undefined ? [] : between([leader.id], idsOf(world));
});

export const cutIntoHalves = cutting((world, random) => {
  const ids = random.shuffled(idsOf(world));
  const half = 1 + random.int(ids.length - 1);
  return between(ids.slice(0, half), ids.slice(half));
});

/** What one node sends, or what it should receive, is lost; the other way stays. */
export const cutOneWay = cutting((world, random) => {
  const one = random.pick(idsOf(world));
  const sends = random.happens(0.5);
  const others = idsOf(world).filter((id) => id !== one && random.happens(0.7));
  return others.map((other) => (sends ? [one, other] : [other, one]));
});

export const cutOnePair = cutting((world, random) => {
  const [one, other] = random.shuffled(idsOf(world));
  return one === undefined || other === undefined ? [] : between([one], [other]);
});

/** One node still reaches all others; the others are in two camps that only meet in it. */
export const cutButForBridge = cutting((world, random) => {
  const [, ...ids] = random.shuffled(idsOf(world));
  const half = Math.ceil(ids.length / 2);
  return between(ids.slice(0, half), ids.slice(half));
});

/** When a client asks a leader that does not know yet that it was replaced. */
const askAfterMs = [20, 60, 120, 200, 300] as const;

/**
 * A leader hands over, and hears nothing from that moment on: until its own clock says otherwise, it takes itself for the
 * leader while another one leads. It must answer no read from its old state meanwhile.
 */
export const deafenWhoHandsOver: Fault = {
  strike(world, random) {
    const leader = leaderOf(world)?.id;
    const to = random.pick(world.nodes).id;
    if (leader === undefined || to === leader) return undefined;
    const { links } = world.hosts;
    const deaf: NodeId[] = [];
    world.onHandOver = (from) => {
      if (from !== leader || deaf.length > 0) return;
      deaf.push(...idsOf(world).filter((id) => id !== leader));
      for (const other of deaf) links.cut(other, leader);
      for (const afterMs of askAfterMs)
        world.timeline.after(
          afterMs,
          () => void callDoor(world, leader, (service) => service.authenticate({ clientId: "nobody", secret: "" })),
        );
    };
    void callDoor(world, leader, (service) => service.moveLeadership(to));
    return () => {
      world.onHandOver = () => undefined;
      for (const other of deaf) links.mend(other, leader);
    };
  },
};

export const slowNetwork: Fault = {
  strike(world, random) {
    const { id } = random.pick(world.nodes);
    world.hosts.links.slow(id, random.skewed(50));
    return () => world.hosts.links.hasten(id);
  },
};
