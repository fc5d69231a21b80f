import assert from "node:assert/strict";
import { test } from "node:test";
import { type NodeId, newIncarnation, type ReplicaCount, writeSequence } from "../../../node/base/ids.ts";
import type { ObjectId, RemoteId, RemoteRecord } from "../../../node/catalog/model/remote-types.ts";
import type { Holder, MemberRecord } from "../../../node/catalog/model/types.ts";
import { GossipTable } from "../../../node/consensus/membership/gossip-table.ts";
import type { Gossip } from "../../../node/consensus/types.ts";
import {
  type ClusterView,
  reachabilityOfHolder,
  remedyOf,
  replicaConditionOf,
} from "../../../node/maintenance/health/file-state.ts";
import type { RemoteCondition } from "../../../node/maintenance/health/remote-state.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { nodeStatus } from "../../support/node-status.ts";

const ids = ["n1", "n2", "n3", "n4"] as NodeId[];

interface Situation {
  readonly wanted: number;
  /** `n1` means present, `n2?` means missing. */
  readonly holders: string;
  readonly away?: readonly string[];
  readonly silent?: readonly string[];
  readonly givenUp?: readonly string[];
  readonly full?: readonly string[];
  readonly members?: number;
  readonly remote?: keyof typeof onRemote;
  readonly condition?: RemoteCondition | "lost";
}

const remoteId = 7 as RemoteId;
const location = { objectId: "object" as ObjectId, offset: 0 };
const onRemote = {
  present: { id: remoteId, state: "present", location },
  backup: { id: remoteId, isBackup: true, state: "present", location },
  leaving: { id: remoteId, state: "leaving", location },
  missing: { id: remoteId, state: "missing", damaged: false },
  damaged: { id: remoteId, state: "missing", damaged: true, location },
} as const;

function stateAndRemedy({
  wanted,
  holders,
  away = [],
  silent = [],
  givenUp = [],
  full = [],
  members = 4,
  remote,
  condition = "up",
}: Situation): string {
  const nodes: ClusterView = {
    members: ids.slice(0, members).map((id) => memberOf(id, { away: away.includes(id), isLost: givenUp.includes(id) })),
    gossipOf: (node): ReturnType<Gossip["of"]> => ({
      status: nodeStatus(node, { takesBytes: !full.includes(node) }),
      lastSeenWallMs: 0,
      alive: !silent.includes(node),
    }),
    isSilent: (node) => silent.includes(node),
    keyOf: () => undefined,
    remoteOf: () => ({
      record: { state: condition === "lost" ? "lost" : "active" } as RemoteRecord,
      condition: condition === "lost" ? "up" : condition,
      lastError: undefined,
    }),
  };
  const file = {
    replicas: wanted as ReplicaCount,
    holders: holders.split(" ").filter(Boolean).map(holderOf),
    remote: remote && onRemote[remote],
  };
  const state = replicaConditionOf(file, (node) => reachabilityOfHolder(nodes, node), nodes.members);
  return [state, remedyOf(file, state, nodes)].filter(Boolean).join(": ");
}

function holderOf(text: string): Holder {
  const node = text.replace("?", "") as NodeId;
  return text.endsWith("?")
    ? { node, state: "missing", lane: "repair", damaged: false }
    : { node, state: "present", writeSequence: writeSequence(1), yielding: false };
}

function memberOf(id: NodeId, { away, isLost }: { readonly away: boolean; readonly isLost: boolean }): MemberRecord {
  const address = { host: "127.0.0.1", port: 1 };
  const info = { id, incarnation: newIncarnation(), role: "voter", zone: "a", api: address, peer: address } as const;
  return {
    ...info,
    state: isLost ? "lost" : "member",
    away,
    membershipEpoch: 1 as never,
    collectionFence: writeSequence(0),
  };
}

const situations: readonly (readonly [string, Situation, string])[] = [
  ["all replicas are on reachable nodes", { wanted: 2, holders: "n1 n2" }, "safe"],
  ["a surplus replica makes up for one that is away", { wanted: 2, holders: "n1 n2 n3", away: ["n2"] }, "safe"],
  ["one of three replicas is being pulled", { wanted: 3, holders: "n1 n2 n3?" }, "short: wait"],
  [
    "one of three replicas is reachable",
    { wanted: 3, holders: "n1 n2 n3", silent: ["n2", "n3"] },
    "at-risk: return-node",
  ],
  [
    "one of two replicas is away, and another node can replace it",
    { wanted: 2, holders: "n1 n2", away: ["n2"] },
    "at-risk: wait",
  ],
  ["the replica count exceeds the number of nodes", { wanted: 3, holders: "n1 n2", members: 2 }, "short: add-node"],
  ["no other node has space", { wanted: 2, holders: "n1 n2?", full: ["n2", "n3", "n4"] }, "at-risk: add-node"],
  [
    "the only replica is on an unreachable node",
    { wanted: 1, holders: "n3", silent: ["n3"] },
    "unreachable: return-node",
  ],
  [
    "the only replica is on a node that was declared lost",
    { wanted: 1, holders: "n3", givenUp: ["n3"] },
    "lost: deposit",
  ],
  ["no replica is left, and one is assigned but missing", { wanted: 1, holders: "n1?" }, "lost: deposit"],
  ["the only replica is on a remote", { wanted: 1, holders: "", remote: "present" }, "safe"],
  ["the only replica is on a full remote", { wanted: 1, holders: "", remote: "present", condition: "full" }, "safe"],
  [
    "the only replica is on a remote that is down",
    { wanted: 1, holders: "", remote: "present", condition: "unreachable" },
    "unreachable: return-node",
  ],
  [
    "the only replica is on a remote that refuses the key",
    { wanted: 1, holders: "", remote: "present", condition: "refused" },
    "unreachable: return-node",
  ],
  [
    "the only replica is on a remote that was given up",
    { wanted: 1, holders: "", remote: "present", condition: "lost" },
    "lost: deposit",
  ],
  ["the only replica is damaged on a remote", { wanted: 1, holders: "", remote: "damaged" }, "lost: deposit"],
  ["the only replica is on a draining remote", { wanted: 1, holders: "n1?", remote: "leaving" }, "safe"],
  [
    "the nodes have all replicas until a remote that is down takes one",
    { wanted: 2, holders: "n1 n2", remote: "missing", condition: "unreachable" },
    "safe",
  ],
  [
    "one of three replicas is on a remote that is down",
    { wanted: 3, holders: "n1 n2", remote: "present", condition: "unreachable" },
    "short: return-node",
  ],
  [
    "a node replaces the replica that a remote has damaged",
    { wanted: 2, holders: "n1 n2?", remote: "damaged" },
    "at-risk: wait",
  ],
  ["the backup is down", { wanted: 1, holders: "n1", remote: "backup", condition: "unreachable" }, "safe"],
  [
    "the backup does not make up for a node's replica",
    { wanted: 2, holders: "n1 n2?", remote: "backup" },
    "short: wait",
  ],
  ["only the backup has the file", { wanted: 1, holders: "n1?", remote: "backup" }, "at-risk: wait"],
  ["a single node waits for the upload", { wanted: 2, holders: "n1", remote: "missing", members: 1 }, "at-risk: wait"],
  [
    "a single node waits for a remote that is down",
    { wanted: 2, holders: "n1", remote: "missing", condition: "unreachable", members: 1 },
    "at-risk: return-node",
  ],
  [
    "a single node has a full remote",
    { wanted: 2, holders: "n1", remote: "missing", condition: "full", members: 1 },
    "at-risk: add-node",
  ],
  [
    "a single node has a remote that another cluster owns",
    { wanted: 2, holders: "n1", remote: "missing", condition: "foreign", members: 1 },
    "at-risk: add-node",
  ],
];

for (const [what, situation, expected] of situations)
  test(`File state: ${what}: ${expected}`, () => assert.equal(stateAndRemedy(situation), expected));

test("File state: a replica on a node that has been down since before this process started is not reported as safe", () => {
  const clock = new ManualClock();
  const [n1, n2, n3] = ids as [NodeId, NodeId, NodeId, NodeId];
  const gossip = new GossipTable({ self: n1, clock, isConnected: () => true, buildLocalStatus: () => nodeStatus(n1) });
  const nodes: ClusterView = {
    members: [n1, n2, n3].map((id) => memberOf(id, { away: false, isLost: false })),
    gossipOf: (node) => gossip.of(node),
    isSilent: (node) => gossip.isSilent(node),
    keyOf: () => undefined,
    remoteOf: () => undefined,
  };
  clock.advance(60_000);
  gossip.markSeen(n2, nodeStatus(n2));
  const state = (holders: string) =>
    replicaConditionOf(
      { replicas: 1 as ReplicaCount, holders: [holderOf(holders)] },
      (node) => reachabilityOfHolder(nodes, node),
      nodes.members,
    );
  assert.deepEqual([state("n1"), state("n2"), state("n3")], ["safe", "safe", "unreachable"]);
});
