import type { Cluster } from "./cluster.ts";
import type { ClusterMember } from "./cluster-member.ts";
import { hangTimeoutMs } from "./cluster-options.ts";

// What an operator asks of a cluster about its nodes, and waits for.

/** What the cluster says a node is; `removed` where it does not list it; undefined while no node says anything. */
export async function membershipOf(cluster: Cluster, id: string): Promise<string | undefined> {
  const status = await cluster.status();
  return status && (status.nodes.find((node) => node.id === id)?.membership ?? "removed");
}

export async function waitForMembership(
  cluster: Cluster,
  id: string,
  expected: string,
  timeoutMs = hangTimeoutMs,
): Promise<void> {
  let seen: string | undefined;
  await cluster.eventually(
    `${id} is ${expected}`,
    async () => {
      seen = await membershipOf(cluster, id);
      return seen === expected ? true : undefined;
    },
    () => `it is ${seen}`,
    timeoutMs,
  );
}

/** Waits until the blank node asks to be added; the line of its log that does. */
export async function waitForJoinHint(cluster: Cluster, member: ClusterMember): Promise<string> {
  const line = () => member.logLines(3).find((each) => each.includes("POST /v1/cluster/nodes"));
  return cluster.eventually(`${member.id} says how to add it`, async () => line());
}

export function addNode(cluster: Cluster, via: string, { id, node }: ClusterMember) {
  return cluster.adminRequest(via, "POST", "/v1/cluster/nodes", { id, peer: node.peer });
}

export function removeNode(cluster: Cluster, via: string, id: string) {
  return cluster.adminRequest(via, "DELETE", `/v1/cluster/nodes/${id}`);
}
