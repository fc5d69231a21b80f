import type { NodeId } from "../../../node/base/ids.ts";
import type { MemberRecord } from "../../../node/catalog/model/types.ts";
import type { Service } from "../../../node/service/service.ts";
import { callDoor } from "../client.ts";
import type { SimulatedNode } from "../simulated-node.ts";
import type { World } from "../world.ts";
import type { Fault } from "./fault.ts";
import { leaderOf } from "./processes.ts";

/** So often an operator tries, and waits so long in between. */
const mostAttempts = 8;
const askAgainMs = 500;

/** What operators do is no fault, but it comes among faults, at the worst moments. */

export const handOver: Fault = {
  strike(world, random) {
    const door = random.pick(world.nodes).id;
    const to = random.pick(world.nodes).id;
    void callDoor(world, door, (service) => service.moveLeadership(to)).then(({ type }) => {
      if (type === "done") world.coverage.count("leadership handed over");
      if (type === "failed") world.coverage.count("handover refused");
    });
    return () => undefined;
  },
};

/**
 * A blank node is started and added. One that was removed comes back as blank as that, but only once it has ended for that
 * reason itself: a door that is behind leaves out members that came since, and theirs is not the directory to empty.
 */
export const addNode: Fault = {
  strike(world, random) {
    if (!world.plan.changesMembers) return undefined;
    void operate(world, add(world, random.pick(world.nodes).id));
    return () => undefined;
  },
};

async function add(world: World, door: NodeId): Promise<void> {
  const members = await membersBy(world, door);
  if (members === undefined || members.length > world.plan.nodes) return;
  const outsider = [world.spare, ...world.nodes].find(({ id }) => !members.some((member) => member.id === id));
  if (outsider === undefined) return;
  if (outsider.wasRemoved) beginAnew(world, outsider);
  world.takeIn(outsider);
  outsider.start();
  const { id } = outsider;
  const ended = await insist(world, door, (service) => service.addMember(id, { host: id, port: 2 }));
  if (ended !== "done") return;
  world.spareMembers += 1;
  world.coverage.count("nodes added");
}

/** What is asked for among the faults may be granted after them: the members are not known before `change` has ended. */
async function operate(world: World, change: Promise<void>): Promise<void> {
  world.operatorsAtWork += 1;
  try {
    await change;
  } finally {
    world.operatorsAtWork -= 1;
  }
}

/** A node that only starts cannot be added yet, and while another one comes or goes nothing can be done. */
async function insist(
  world: World,
  door: NodeId,
  change: (service: Service) => Promise<unknown>,
): Promise<"done" | "refused" | "unknown"> {
  for (let attempt = 1; attempt <= mostAttempts; attempt += 1) {
    const answer = await callDoor(world, door, change);
    if (answer.type === "done") return "done";
    if (answer.type === "not-sent") return "refused";
    if (answer.type === "lost" || answer.error.code === "no-quorum") return "unknown";
    if (!["node-unreachable", "node-busy"].includes(answer.error.code)) return "refused";
    await world.timeline.pause(askAgainMs);
  }
  return "refused";
}

/** Gives a removed node a blank disk; the checkers forget what it promised. */
function beginAnew(world: World, node: SimulatedNode): void {
  node.crash("kill");
  node.replaceDisk();
  world.checks.forget(node.id);
}

/** Never so many that a file could not have the replicas that clients ask for. */
export const removeNode: Fault = {
  strike(world, random) {
    if (!world.plan.changesMembers) return undefined;
    const door = random.pick(world.nodes).id;
    const isLeader = random.happens(0.3);
    const lot = random.next();
    const choose = (members: readonly NodeId[]) =>
      isLeader ? leaderOf(world)?.id : members[Math.floor(lot * members.length)];
    void operate(world, remove(world, door, choose));
    return () => undefined;
  },
};

async function remove(
  world: World,
  door: NodeId,
  choose: (members: readonly NodeId[]) => NodeId | undefined,
): Promise<void> {
  const chosen = choose(((await membersBy(world, door)) ?? []).map(({ id }) => id));
  if (chosen === undefined || world.spareMembers === 0) return;
  world.spareMembers -= 1;
  const ended = await insist(world, door, (service) => service.removeMember(chosen, { acceptLoss: false }));
  if (ended === "refused") world.spareMembers += 1;
  if (ended === "done") world.coverage.count("nodes removed");
}

/** Removes a node that never comes back, giving up what only it has; whether the group accepted that. */
export async function giveUp(world: World, door: NodeId, lost: NodeId): Promise<boolean> {
  return (await callDoor(world, door, (service) => service.removeMember(lost, { acceptLoss: true }))).type === "done";
}

/** A node is to be emptied, and perhaps not after all. */
export const drainNode: Fault = {
  strike(world, random) {
    if (!world.plan.changesMembers) return undefined;
    const door = random.pick(world.nodes).id;
    const lot = random.next();
    const isCancelled = random.happens(0.5);
    const drained = chooseSpare(world, door, lot).then(async (chosen) => {
      if (chosen === undefined || world.spareMembers === 0) return undefined;
      world.spareMembers -= 1;
      const ended = await insist(world, door, (service) => service.drainMember(chosen.id, { cancel: false }));
      if (ended === "refused") world.spareMembers += 1;
      if (ended !== "done") return undefined;
      world.coverage.count("nodes drained");
      return chosen.id;
    });
    return () => {
      void drained.then(async (node) => {
        if (node !== undefined && isCancelled && (await cancelDrain(world, door, node))) world.spareMembers += 1;
      });
    };
  },
};

async function cancelDrain(world: World, door: NodeId, node: NodeId): Promise<boolean> {
  return (await callDoor(world, door, (service) => service.drainMember(node, { cancel: true }))).type === "done";
}

/** Ends every drain that a door knows of. */
export async function cancelDrains(world: World, door: NodeId): Promise<void> {
  for (const { id, state } of (await membersBy(world, door)) ?? [])
    if (state === "draining") await cancelDrain(world, door, id);
}

/** A node, where there are more of them than a file may want replicas; undefined where there are not, or no door answers. */
async function chooseSpare(world: World, door: NodeId, lot: number): Promise<MemberRecord | undefined> {
  const members = await membersBy(world, door);
  const storing = members?.filter(({ state }) => state === "member") ?? [];
  return storing.length > world.plan.nodes ? storing[Math.floor(lot * storing.length)] : undefined;
}

async function membersBy(world: World, door: NodeId): Promise<readonly MemberRecord[] | undefined> {
  const answer = await callDoor(world, door, (service) => service.clusterStatus());
  return answer.type === "done" ? answer.value.nodes.map(({ member }) => member) : undefined;
}
