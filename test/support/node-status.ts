/** Default gossip statuses for tests. */

import { logIndex, type NodeId, term } from "../../node/base/ids.ts";
import type { ConsensusReport, NodeStatus } from "../../node/peers/streams/node-status.ts";

/** The consensus report of an idle follower. */
export const idleFollower: ConsensusReport = {
  role: "follower",
  commitIndex: logIndex(1),
  log: { entries: 0, sizeBytes: 0 },
  syncs: { meanMs: 0, longestMs: 0 },
  elections: { started: 0, won: 0 },
  snapshots: { serving: 0, installing: false },
  queues: { proposals: 0, reads: 0, unwritten: 0, unapplied: 0 },
  followers: [],
};

/** The status of a node with an empty disk, with `overrides` applied. */
export function nodeStatus(node: NodeId, overrides: Partial<NodeStatus> = {}): NodeStatus {
  return {
    node,
    api: { host: "127.0.0.1", port: 1 },
    term: term(1),
    match: logIndex(1),
    applied: logIndex(1),
    lostPromises: false,
    files: 0,
    bytes: 0,
    freeBytes: 1,
    takesBytes: true,
    checkpoint: undefined,
    scrub: undefined,
    door: undefined,
    consensus: idleFollower,
    ...overrides,
  };
}
