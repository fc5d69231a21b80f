/** The final checks of a run with automatic roles: the voters are the right ones, and a dead voter's vote moves. */

import type { NodeId } from "../../../node/base/ids.ts";
import type { MemberRecord } from "../../../node/catalog/model/types.ts";
import { machineOf } from "../../../node/catalog/placement/machines.ts";
import { callNode } from "../clients/call-node.ts";
import { cancelDrains, fetchMembers } from "../faults/members.ts";
import type { World } from "../world.ts";
import { settleTimeoutMs, waitUntil } from "./wait-until.ts";

/** Makes every role automatic, and waits for 3 or 5 voters on as many machines as possible. */
export async function verifyChosenVoters(world: World, [coordinator]: readonly NodeId[]): Promise<void> {
  if (!world.plan.changesRoles || coordinator === undefined) return;
  await untilMembers(world, coordinator, "the voters are odd in number and on different machines", async (members) => {
    // A draining node rightly gets no vote, even if it is the only one on its machine.
    await cancelDrains(world, coordinator);
    const fixed = members.filter(({ isAutomatic }) => !isAutomatic);
    for (const { id } of fixed)
      await callNode(world, coordinator, (service) => service.setMember(id, { role: "auto" }));
    const voters = members.filter(({ role }) => role === "voter");
    const machines = machinesOf(members).size;
    const wanted = machines >= 5 ? 5 : 3;
    return fixed.length === 0 && voters.length === wanted && machinesOf(voters).size === Math.min(wanted, machines);
  });
}

/** Waits until `dead` has no vote, unless no spare can take it without sharing a machine with another voter. */
export async function verifyVoteMoves(world: World, survivor: NodeId, dead: NodeId): Promise<void> {
  if (!world.plan.changesRoles) return;
  await untilMembers(world, survivor, `the vote of ${dead} moves`, (members) => {
    const voters = members.filter(({ role }) => role === "voter");
    const taken = machinesOf(voters.filter(({ id }) => id !== dead));
    const hasSpare = members.some((member) => member.role === "storage" && !taken.has(machineOf(member)));
    return voters.length >= 3 && (voters.every(({ id }) => id !== dead) || !hasSpare);
  });
}

function machinesOf(members: readonly MemberRecord[]): ReadonlySet<string> {
  return new Set(members.map(machineOf));
}

async function untilMembers(
  world: World,
  coordinator: NodeId,
  what: string,
  isDone: (members: readonly MemberRecord[]) => boolean | Promise<boolean>,
): Promise<void> {
  let members: readonly MemberRecord[] | undefined;
  const check = async () => {
    members = await fetchMembers(world, coordinator);
    return members !== undefined && (await isDone(members));
  };
  const state = () =>
    (members ?? []).map((member) => `${member.id} on ${machineOf(member)}: ${member.role}`).join("; ");
  await waitUntil(world, what, settleTimeoutMs, check, state);
}
