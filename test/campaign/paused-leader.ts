/** Checks that a leader that was paused and replaced serves no stale read when it resumes. */

import { setTimeout as delay } from "node:timers/promises";
import type { ApiClient, Reply } from "../support/api-client.ts";
import type { Cluster } from "../support/cluster.ts";

const name = "paused/leader";
/** Sent while the leader is paused, so that it sees them on resuming before any message from its peers. */
const queuedReads = 4;
/** Time for the reads to reach the paused node's sockets; there is no event to wait for. */
const sendDelayMs = 20;

/** How the resumed leader responded. */
export interface ResumedLeaderReads {
  readonly answered: number;
  /** Reads that were refused or interrupted by the loss of leadership. The client may retry on another node. */
  readonly refused: number;
  /** Descriptions of responses that showed the state before the change. */
  readonly stale: readonly string[];
}

/** Deposits the file that `pauseLeader` uses. */
export async function depositForPauses(client: ApiClient, node: string): Promise<void> {
  const reply = await client.deposit(node, name, "bytes", { replicas: 3 });
  if (reply.status !== 201) throw new Error(`${reply.status} ${reply.bytes.toString()}`);
}

/** Pauses the leader until a new leader has acknowledged a change, then reads through the old one as it resumes. */
export async function pauseLeader(cluster: Cluster, client: ApiClient, round: number): Promise<ResumedLeaderReads> {
  const leader = await cluster.waitForLeader();
  leader.pause();
  const newLeader = await cluster.waitForLeader(leader);
  const expected = `text/x-round-${round}`;
  // Change only the record: sending bytes to the paused node would just make the new leader wait.
  const changed = await client.edit(newLeader.id, name, { contentType: expected });
  if (changed.status !== 200) throw new Error(`${changed.status} ${changed.bytes.toString()}`);
  const queued = Array.from({ length: queuedReads }, () => read(client, leader.id));
  await delay(sendDelayMs);
  leader.resume();
  const replies = [...(await Promise.all(queued)), await read(client, leader.id)];
  await cluster.waitReady();
  const answered = replies.filter((reply) => reply?.status === 200);
  const stale = answered.filter((reply) => reply?.header("content-type") !== expected);
  return {
    answered: answered.length,
    refused: replies.length - answered.length,
    stale: stale.map((reply) => `${leader.id} answered ${reply?.header("content-type")} instead of ${expected}`),
  };
}

async function read(client: ApiClient, node: string): Promise<Reply | undefined> {
  try {
    return await client.retrieve(node, name);
  } catch {
    return undefined; // a broken connection is not a stale read
  }
}
