/** Waits for a campaign's cluster to recover after the last fault. */

import { until } from "../support/until.ts";
import type { Testbed } from "./testbed.ts";

const healTimeoutMs = 180_000;
const attemptTimeoutMs = 5000;
const retryDelayMs = 200;

/**
 * Waits until every node is ready and connected, there is a leader, and every replica is present. Nodes may still exit
 * and be restarted in the meantime.
 * @throws with the unmet condition after three minutes.
 */
export async function waitHealed({ cluster }: Testbed): Promise<void> {
  const isHealed = async () => {
    await cluster.waitReady(cluster.members, attemptTimeoutMs);
    await cluster.waitForLeader(undefined, attemptTimeoutMs);
    await cluster.waitConnected(attemptTimeoutMs);
    await cluster.waitFullyReplicated(attemptTimeoutMs);
    return true;
  };
  await until("the cluster has healed", isHealed, { pollMs: retryDelayMs, timeoutMs: healTimeoutMs });
}
