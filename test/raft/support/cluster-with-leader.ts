/** Builds simulated Raft clusters that check the safety properties after every step. */

import { Cluster, type ClusterSetup } from "./cluster.ts";
import { heartbeatMs, n1 } from "./fixtures.ts";
import { SafetyChecker } from "./safety-checker.ts";

/** A checked cluster led by n1. Every node knows that an entry from n1's term is committed. */
export function clusterWithLeader(setup: Omit<ClusterSetup, "onSent" | "stepped"> = {}): Cluster {
  const cluster = checkedCluster(setup);
  cluster.elect(n1);
  cluster.run(3 * heartbeatMs);
  return cluster;
}

/** A cluster whose every step is checked against the safety properties of Raft. */
export function checkedCluster(setup: Omit<ClusterSetup, "onSent" | "stepped"> = {}): Cluster {
  const checker = new SafetyChecker();
  const cluster = new Cluster({
    ...setup,
    onSent: (envelope) => checker.sent(envelope),
    stepped: (node, input, effects) => checker.stepped(node, input, effects),
  });
  checker.nodes = cluster.nodes;
  return cluster;
}
