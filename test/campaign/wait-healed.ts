/** Waits for a campaign's cluster to recover after the last fault. */

import { setTimeout as delay } from "node:timers/promises";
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
  const deadline = performance.now() + healTimeoutMs;
  for (;;) {
    try {
      await cluster.waitReady(cluster.members, attemptTimeoutMs);
      await cluster.waitForLeader(undefined, attemptTimeoutMs);
      await cluster.waitConnected(attemptTimeoutMs);
      await cluster.waitFullyReplicated(Math.max(attemptTimeoutMs, deadline - performance.now()));
      return;
    } catch (error) {
      if (performance.now() > deadline) throw error;
      await delay(retryDelayMs);
    }
  }
}
