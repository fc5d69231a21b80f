import { DepositoError } from "../../base/errors.ts";
import { sleep } from "../../base/flow/abort.ts";
import type { NodeId } from "../../base/ids.ts";
import type { ServiceOptions } from "../options.ts";

const timeoutMs = 5000;
/**
 * The request may be lost, or come while members change, so it is repeated; but seldom, since nothing can be proposed
 * meanwhile.
 */
const retryIntervalMs = 2500;

/**
 * Hands leadership to `to`; resolves once this node sees it lead.
 * @throws {DepositoError} `node-not-found`; `node-mismatch`: it does not vote; `node-unreachable`: not within some seconds.
 */
export async function moveLeadership(options: ServiceOptions, to: NodeId): Promise<{ readonly term: number }> {
  const { self, replication, gossip, clock } = options;
  if (!replication.members().some(({ id }) => id === to))
    throw new DepositoError("node-not-found", `there is no node ${to} in the group`);
  if (!replication.configuration().voters.includes(to))
    throw new DepositoError("node-mismatch", `node ${to} does not vote, so it cannot lead`);
  if (to !== self && gossip.of(to)?.alive !== true)
    throw new DepositoError("node-unreachable", `node ${to} cannot be reached now: see that it runs`);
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
  throw new DepositoError("node-unreachable", `node ${to} did not take over within ${timeoutMs} ms: try again`);
}
