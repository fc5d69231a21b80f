/** Process faults: kills, power cuts, graceful stops and pauses. */

import type { NodeId } from "../../../node/base/ids.ts";
import type { SeededRandom } from "../runtime/seeded-random.ts";
import type { SimulatedNode } from "../runtime/simulated-node.ts";
import type { World } from "../world.ts";
import type { Fault } from "./fault.ts";

/** The node that considers itself the leader in the highest term, among the nodes whose API is open. */
export function leaderOf(world: World): SimulatedNode | undefined {
  let newest: { readonly term: number; readonly id: NodeId } | undefined;
  for (const [id, { options }] of world.hosts.apis) {
    const { role, term } = options.replication.raft();
    if (role === "leader" && (newest === undefined || term > newest.term)) newest = { term, id };
  }
  return newest && world.node(newest.id);
}

function crashFault(
  choose: (world: World, random: SeededRandom) => readonly SimulatedNode[],
  how: "kill" | "power-cut" = "kill",
): Fault {
  return {
    inject(world, random) {
      const nodes = choose(world, random).filter(({ process }) => process !== undefined);
      if (nodes.length === 0) return undefined;
      for (const node of nodes) node.crash(how);
      return () => {
        for (const node of nodes) node.start();
      };
    },
  };
}

export const killOne = crashFault((world, random) => [random.pick(world.nodes)]);
export const killSeveral = crashFault((world, random) =>
  random.shuffled(world.nodes).slice(0, 1 + random.int(world.nodes.length - 1)),
);
export const killAll = crashFault((world) => world.nodes);
/** Keeps a node down for longer than the grace period, so that its replicas start to be repaired on other nodes. */
export const killBeyondGrace: Fault = {
  inject(world, random) {
    const node = random.pick(world.nodes);
    if (node.process === undefined) return undefined;
    node.crash("kill");
    const durationMs = random.between(4000, 20_000);
    return () => world.timeline.after(durationMs, () => node.start());
  },
};

/** Cuts the power of all nodes of one machine, often for so long that their replicas are repaired on other machines. */
export const killMachine: Fault = {
  inject(world, random) {
    const nodes = world.nodesOnMachineOf(random.pick(world.nodes)).filter(({ process }) => process !== undefined);
    if (nodes.length === 0) return undefined;
    for (const node of nodes) node.crash("power-cut");
    const durationMs = random.between(0, 12_000);
    return () =>
      world.timeline.after(durationMs, () => {
        for (const node of nodes) node.start();
      });
  },
};

export const losePowerOnOne = crashFault((world, random) => [random.pick(world.nodes)], "power-cut");
export const losePowerOnAll = crashFault((world) => world.nodes, "power-cut");
export const killLeader = crashFault((world) => {
  const leader = leaderOf(world);
  return leader === undefined ? [] : [leader];
});

export const stopGracefully: Fault = {
  inject(world, random) {
    const node = random.pick(world.nodes);
    if (node.process === undefined) return undefined;
    node.stop();
    return () => {
      // A node that has not stopped by now is killed.
      node.crash("kill");
      node.start();
    };
  },
};

function pauseFault(choose: (world: World, random: SeededRandom) => SimulatedNode | undefined): Fault {
  return {
    inject(world, random) {
      const process = choose(world, random)?.process;
      if (process === undefined || process.isPaused) return undefined;
      process.pause();
      return () => process.resume();
    },
  };
}

export const pauseOne = pauseFault((world, random) => random.pick(world.nodes));
export const pauseLeader = pauseFault((world) => leaderOf(world));

export const pauseForLong: Fault = {
  inject(world, random) {
    const { process } = random.pick(world.nodes);
    if (process === undefined || process.isPaused) return undefined;
    process.pause();
    const durationMs = random.between(3000, 12_000);
    return () => world.timeline.after(durationMs, () => process.resume());
  },
};
