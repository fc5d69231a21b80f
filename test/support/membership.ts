/** An operator's membership requests to a test cluster, and waits for their effects. */

import type { Cluster } from "./cluster.ts";
import type { ClusterMember } from "./cluster-member.ts";
import { hangTimeoutMs } from "./cluster-options.ts";

/** A node's membership state; `removed` if the cluster does not list it, and undefined if no node responds. */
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

/** Waits until a blank node logs how to add it, and returns that line. */
export async function waitForJoinHint(cluster: Cluster, member: ClusterMember): Promise<string> {
  const line = () => member.logLines(3).find((each) => each.includes("deposito node add"));
  return cluster.eventually(`${member.id} logs how to add it`, async () => line());
}

export function addNode(cluster: Cluster, via: string, { id, node }: ClusterMember) {
  return cluster.adminRequest(via, "POST", "/v1/cluster/nodes", { id, peer: node.peer });
}

/** Accepts any consequences. */
export function removeNode(cluster: Cluster, via: string, id: string, query = "") {
  return cluster.adminRequest(via, "DELETE", `/v1/cluster/nodes/${id}${query}`, undefined, { "deposito-consent": "*" });
}
