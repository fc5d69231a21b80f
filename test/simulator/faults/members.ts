/**
 * Operator actions: transferring leadership, and adding, changing, removing and draining nodes. They are injected like
 * faults, so that they happen at the worst moments.
 */

import type { NodeId } from "../../../node/base/ids.ts";
import type { MemberRecord } from "../../../node/catalog/model/types.ts";
import type { Service } from "../../../node/service/service.ts";
import { callNode } from "../clients/call-node.ts";
import type { SimulatedNode } from "../runtime/simulated-node.ts";
import type { World } from "../world.ts";
import type { Fault } from "./fault.ts";
import { leaderOf } from "./processes.ts";

/** How often an operator tries a change, and the delay between attempts. */
const maxAttempts = 8;
const retryDelayMs = 500;

export const transferLeadership: Fault = {
  inject(world, random) {
    const coordinator = random.pick(world.nodes).id;
    const to = random.pick(world.nodes).id;
    void callNode(world, coordinator, (service) => service.moveLeadership(to)).then(({ type }) => {
      if (type === "done") world.coverage.count("leadership transferred");
      if (type === "failed") world.coverage.count("leadership transfer refused");
    });
    return () => undefined;
  },
};

/**
 * Starts a blank node and adds it. A removed node is wiped and added again, but only after it has exited because of its
 * removal: a lagging coordinator omits recently added members, whose directories must not be wiped.
 */
export const addNode: Fault = {
  inject(world, random) {
    if (!world.plan.changesMembers) return undefined;
    void trackOperation(world, add(world, random.pick(world.nodes).id));
    return () => undefined;
  },
};

async function add(world: World, coordinator: NodeId): Promise<void> {
  const members = await fetchMembers(world, coordinator);
  if (members === undefined || members.length > world.plan.nodes) return;
  const outsider = [world.spare, ...world.nodes].find(({ id }) => !members.some((member) => member.id === id));
  if (outsider === undefined) return;
  if (outsider.wasRemoved) resetNode(world, outsider);
  world.addNode(outsider);
  outsider.start();
  const { id } = outsider;
  const outcome = await retryChange(world, coordinator, (service) => service.addMember(id, { host: id, port: 2 }));
  if (outcome !== "done") return;
  world.spareMembers += 1;
  world.coverage.count("nodes added");
}

/**
 * A change requested during the faults may complete after them, so the membership is unknown until `change` settles.
 */
async function trackOperation(world: World, change: Promise<void>): Promise<void> {
  world.membershipChangesInFlight += 1;
  try {
    await change;
  } finally {
    world.membershipChangesInFlight -= 1;
  }
}

/** Retries while the node to add is still starting, or another membership change is in progress. */
async function retryChange(
  world: World,
  coordinator: NodeId,
  change: (service: Service) => Promise<unknown>,
): Promise<"done" | "refused" | "unknown"> {
  for (let attempt = 1; attempt <= maxAttempts; attempt += 1) {
    const response = await callNode(world, coordinator, change);
    if (response.type === "done") return "done";
    if (response.type === "not-sent") return "refused";
    if (response.type === "lost" || response.error.code === "no-quorum") return "unknown";
    if (!["node-unreachable", "node-busy"].includes(response.error.code)) return "refused";
    await world.timeline.sleep(retryDelayMs);
  }
  return "refused";
}

/** Gives a removed node a blank disk, and makes the checkers forget its acknowledgements. */
function resetNode(world: World, node: SimulatedNode): void {
  node.crash("kill");
  node.replaceDisk();
  world.checks.forget(node.id);
}

/** Always leaves enough nodes for the replica counts that clients request. */
export const removeNode: Fault = {
  inject(world, random) {
    if (!world.plan.changesMembers) return undefined;
    const coordinator = random.pick(world.nodes).id;
    const isLeader = random.happens(0.3);
    const roll = random.next();
    const choose = (members: readonly NodeId[]) =>
      isLeader ? leaderOf(world)?.id : members[Math.floor(roll * members.length)];
    void trackOperation(world, remove(world, coordinator, choose));
    return () => undefined;
  },
};

async function remove(
  world: World,
  coordinator: NodeId,
  choose: (members: readonly NodeId[]) => NodeId | undefined,
): Promise<void> {
  const chosen = choose(((await fetchMembers(world, coordinator)) ?? []).map(({ id }) => id));
  if (chosen === undefined || world.spareMembers === 0) return;
  world.spareMembers -= 1;
  const outcome = await retryChange(world, coordinator, (service) =>
    service.removeMember(chosen, { acceptLoss: false, consent: "all" }),
  );
  if (outcome === "refused") world.spareMembers += 1;
  if (outcome === "done") world.coverage.count("nodes removed");
}

/** Removes a node that will never return, accepting the loss of its data. Returns whether the removal succeeded. */
export async function removeLostNode(world: World, coordinator: NodeId, lost: NodeId): Promise<boolean> {
  const removal = { acceptLoss: true, consent: "all" } as const;
  return (await callNode(world, coordinator, (service) => service.removeMember(lost, removal))).type === "done";
}

/** Changes a node's role, often the leader's, or its zone or machine. */
export const changeNode: Fault = {
  inject(world, random) {
    const coordinator = random.pick(world.nodes).id;
    const { id } = (random.happens(0.3) ? leaderOf(world) : undefined) ?? random.pick(world.nodes);
    const role = random.pick(["voter", "storage", "auto"] as const);
    // A machine lies in one zone.
    const zone = `z${random.int(3)}`;
    const place = { zone, machine: random.pick([`shared in ${zone}`, `own of ${id}`]) };
    const settings = random.pick([{ role }, place, { role, ...place }]);
    const change = retryChange(world, coordinator, (service) => service.setMember(id, settings)).then((outcome) => {
      if (outcome === "done") world.coverage.count("nodes changed");
    });
    void trackOperation(world, change);
    return () => undefined;
  },
};

/** Drains a node, and sometimes cancels the drain. */
export const drainNode: Fault = {
  inject(world, random) {
    if (!world.plan.changesMembers) return undefined;
    const coordinator = random.pick(world.nodes).id;
    const roll = random.next();
    const isCancelled = random.happens(0.5);
    const drained = chooseSpare(world, coordinator, roll).then(async (chosen) => {
      if (chosen === undefined || world.spareMembers === 0) return undefined;
      world.spareMembers -= 1;
      const outcome = await retryChange(world, coordinator, (service) =>
        service.drainMember(chosen.id, { cancel: false }),
      );
      if (outcome === "refused") world.spareMembers += 1;
      if (outcome !== "done") return undefined;
      world.coverage.count("nodes drained");
      return chosen.id;
    });
    return () => {
      void drained.then(async (node) => {
        if (node !== undefined && isCancelled && (await cancelDrain(world, coordinator, node))) world.spareMembers += 1;
      });
    };
  },
};

async function cancelDrain(world: World, coordinator: NodeId, node: NodeId): Promise<boolean> {
  return (await callNode(world, coordinator, (service) => service.drainMember(node, { cancel: true }))).type === "done";
}

/** Cancels every drain that the coordinator knows of. */
export async function cancelDrains(world: World, coordinator: NodeId): Promise<void> {
  for (const { id, state } of (await fetchMembers(world, coordinator)) ?? [])
    if (state === "draining") await cancelDrain(world, coordinator, id);
}

/**
 * Picks a node if there are more nodes than the highest replica count. Returns undefined otherwise, or if the call
 * fails.
 */
async function chooseSpare(world: World, coordinator: NodeId, roll: number): Promise<MemberRecord | undefined> {
  const members = await fetchMembers(world, coordinator);
  const storing = members?.filter(({ state }) => state === "member") ?? [];
  return storing.length > world.plan.nodes ? storing[Math.floor(roll * storing.length)] : undefined;
}

export async function fetchMembers(world: World, coordinator: NodeId): Promise<readonly MemberRecord[] | undefined> {
  const response = await callNode(world, coordinator, (service) => service.clusterStatus());
  return response.type === "done" ? response.value.nodes.map(({ member }) => member) : undefined;
}
