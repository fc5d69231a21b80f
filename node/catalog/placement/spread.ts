/**
 * Defines how replicas are spread over failure domains. In order of priority, a file's replicas should be
 *
 *   1. on as many machines as possible,
 *   2. divided evenly among the zones,
 *   3. divided evenly among the machines.
 *
 * An unused zone has only unused machines, so the first replicas go to different zones. Rule 1 comes first so that a
 * zone with a single machine does not get a second replica while a machine in another zone has none.
 *
 * Every node uses `spread` to decide which replicas to keep when it applies the log (`holders.ts`), so its results must
 * never change.
 */

import type { MemberInfo } from "../model/types.ts";
import { machineOf } from "./machines.ts";

/** The failure domains that a node is in. */
export interface Domains {
  readonly zone: string;
  readonly machine: string;
}

/** The domains of a member. Nodes that are not members (undefined) share a zone and a machine without a name. */
export function domainsOf(member: Pick<MemberInfo, "zone" | "machine" | "peer"> | undefined): Domains {
  return member === undefined ? { zone: "", machine: "" } : { zone: member.zone, machine: machineOf(member) };
}

/** An item, and the number of replicas that are already in its domains. */
interface Usage<Item> {
  readonly item: Item;
  inZone: number;
  onMachine: number;
}

/**
 * Reorders the items by repeatedly taking the first of those that spread the replicas best. `taken` lists the domains
 * of the replicas that already exist.
 */
export function spread<Item extends Domains>(items: readonly Item[], taken: readonly Domains[] = []): readonly Item[] {
  const remaining = items.map((item): Usage<Item> => ({ item, inZone: 0, onMachine: 0 }));
  for (const domains of taken) addReplica(remaining, domains);
  const ordered: Item[] = [];
  while (remaining.length > 0) {
    const next = remaining.reduce((best, other) => (compareUsage(other, best) < 0 ? other : best));
    remaining.splice(remaining.indexOf(next), 1);
    ordered.push(next.item);
    addReplica(remaining, next.item);
  }
  return ordered;
}

function addReplica(usages: readonly Usage<Domains>[], { zone, machine }: Domains): void {
  for (const usage of usages) {
    if (usage.item.zone === zone) usage.inZone += 1;
    if (usage.item.machine === machine) usage.onMachine += 1;
  }
}

function compareUsage(one: Usage<Domains>, other: Usage<Domains>): number {
  const byNewMachine = Math.sign(one.onMachine) - Math.sign(other.onMachine);
  return byNewMachine || one.inZone - other.inZone || one.onMachine - other.onMachine;
}

/** What a move gains under each of the three rules. A negative number is a loss. */
export type SpreadGain = readonly [machines: number, zoneBalance: number, machineBalance: number];

export const noGain: SpreadGain = [0, 0, 0];

/** The gain of moving a replica from `from`, which is one of `holding`, to `to`. */
export function gainOfMove(holding: readonly Domains[], from: Domains, to: Domains): SpreadGain {
  const inZone = ({ zone }: Domains) => holding.filter((holder) => holder.zone === zone).length;
  const onMachine = ({ machine }: Domains) => holding.filter((holder) => holder.machine === machine).length;
  const zoneBalance = from.zone === to.zone ? 0 : inZone(from) - inZone(to) - 1;
  if (from.machine === to.machine) return [0, zoneBalance, 0];
  const machines = Number(onMachine(to) === 0) - Number(onMachine(from) === 1);
  return [machines, zoneBalance, onMachine(from) - onMachine(to) - 1];
}

/** Positive if `one` is the better gain, negative if `other` is. */
export function compareGains(one: SpreadGain, other: SpreadGain): number {
  return one[0] - other[0] || one[1] - other[1] || one[2] - other[2];
}

/** Whether the move puts the file on one more machine. */
export function addsMachine([machines]: SpreadGain): boolean {
  return machines > 0;
}
