/** Helpers that fill the log of a `ReplicationGroup` by registering clients, and that make a follower lag behind. */

import assert from "node:assert/strict";
import { type ClientId, type NodeId, newClientId, type Sha256 } from "../../../node/base/ids.ts";
import { metricValue } from "../../support/metric-value.ts";
import { registerClient } from "./node-disk.ts";
import type { ReplicationGroup, RunningNode } from "./replication-group.ts";

export async function register(node: RunningNode, clientId: ClientId = newClientId()): Promise<ClientId> {
  const outcome = await node.replicated.propose(registerClient(clientId));
  assert.equal(outcome.type, "done");
  return clientId;
}

export async function registerMany(node: RunningNode, count: number): Promise<void> {
  await Promise.all(Array.from({ length: count }, () => register(node)));
}

export function rotate(clientId: ClientId, digit: string) {
  return { type: "rotate-secret", clientId, secretHash: digit.repeat(64) as Sha256, at: 2 } as const;
}

export function others(group: ReplicationGroup, id: NodeId): readonly RunningNode[] {
  return group.nodes.filter((node) => node.id !== id);
}

/**
 * Returns the leader and a disconnected follower that will need a snapshot when it reconnects. A large `count` makes
 * the snapshot span several chunks.
 */
export async function leaveOneBehind(group: ReplicationGroup, count: number) {
  const leader = await group.leader();
  const [behind] = others(group, leader.id);
  assert.ok(behind);
  group.disconnect(behind.id);
  const label = "x".repeat(200);
  const registering = Array.from({ length: count }, () =>
    leader.replicated.propose(registerClient(newClientId(), label)),
  );
  await Promise.all(registering);
  await registerMany(leader, 20);
  const sources = others(group, behind.id);
  await group.until("the other nodes have caught up", () =>
    sources.every(({ replicated }) => replicated.applied === leader.replicated.applied),
  );
  // On a busy machine, another connected node may have become leader in the meantime.
  return { leader: await group.leader(), behind };
}

export async function snapshotsInstalled(node: RunningNode): Promise<number> {
  return metricValue(await node.metrics.metrics(), "deposito_snapshots_installed_total") ?? Number.NaN;
}
