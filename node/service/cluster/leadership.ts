/** Transfers Raft leadership to the node that an operator has chosen. */

import { DepositoError } from "../../base/errors.ts";
import { sleep } from "../../base/flow/abort.ts";
import type { NodeId } from "../../base/ids.ts";
import type { ServiceOptions } from "../options.ts";

const timeoutMs = 5000;
/**
 * A transfer request can be lost or arrive during a membership change, so it is retried. Retries are infrequent because
 * nothing can be proposed during a transfer.
 */
const retryIntervalMs = 2500;

/**
 * Resolves once this node sees `to` as the leader.
 * @throws {DepositoError} `node-not-found`; `node-mismatch` if `to` is not a voter; `node-unreachable` if it is down or
 * does not take over within a few seconds
 */
export async function moveLeadership(options: ServiceOptions, to: NodeId): Promise<{ readonly term: number }> {
  const { self, replication, gossip, clock } = options;
  if (!replication.members().some(({ id }) => id === to))
    throw new DepositoError("node-not-found", `there is no node ${to} in the cluster`);
  if (!replication.configuration().voters.includes(to))
    throw new DepositoError("node-mismatch", `node ${to} does not vote, so it cannot lead`);
  if (to !== self && gossip.of(to)?.alive !== true)
    throw new DepositoError("node-unreachable", `node ${to} is unreachable: check that it is running`);
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  while (clock.monotonicMs() < deadlineMs) {
    if (replication.raft().leader === to) return { term: replication.raft().term };
    const moved = new AbortController();
    const stop = replication.onClusterChange(() => {
      if (replication.raft().leader === to) moved.abort();
    });
    replication.transferLeadership(to);
    await sleep(clock, retryIntervalMs, moved.signal);
    stop();
  }
  throw new DepositoError("node-unreachable", `node ${to} did not take over within ${timeoutMs} ms; retry the request`);
}
