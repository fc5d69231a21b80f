import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, type NodeId, writeSequence } from "../../../node/base/ids.ts";
import type { MemberRecord } from "../../../node/catalog/model/types.ts";
import { listTrouble } from "../../../node/service/health/list-trouble.ts";
import { peerListFacts } from "../../../node/service/health/peer-list.ts";
import { member } from "../../consensus/support/node-disk.ts";
import { nodeStatus } from "../../support/node-status.ts";

/** A node's host, its list, and its peer port. Without a list, it was invited. */
type Node = readonly [host: string, list: string | undefined, port?: number];

/** `down` and `needed` name nodes: those that are down, and those with a file's only replica. */
function troubleOf(nodes: Readonly<Record<string, Node>>, down: readonly string[], needed: readonly string[] = []) {
  const members = Object.entries(nodes).map(
    ([id, [machine]]): MemberRecord => ({
      ...member(id as NodeId),
      machine,
      state: "member",
      away: down.includes(id),
      membershipEpoch: logIndex(1),
      collectionFence: writeSequence(0),
    }),
  );
  const gossipOf = (id: NodeId) => ({
    status: nodeStatus(id, { listedHosts: nodes[id]?.[1]?.split("") }),
    lastSeenWallMs: 0,
    alive: !down.includes(id),
  });
  const peerAddressOf = ({ id }: MemberRecord) => ({ host: nodes[id]?.[0] ?? "", port: nodes[id]?.[2] ?? 1 });
  const disks = needed.map((name) => ({ name, files: 1, bytes: 1, stopsCluster: false, stopsWrites: false }));
  return listTrouble(members, peerListFacts(members, { gossipOf, peerAddressOf }, { disks }));
}

const three = { n1: ["a", "abc"], n2: ["b", "abc"], n3: ["c", "abc"] } as const;

test("List trouble: names the command that removes the machines which have left the list", () => {
  const nodes = { ...three, n4: ["d", "abcde"], n5: ["e", "abcde"], n6: ["e", "abcde", 2] } as const;
  assert.equal(
    troubleOf(nodes, ["n4", "n5", "n6"]),
    "d, e are down and not in the list of peers, which removes nothing. Put them back in the list and start them, " +
      "or run `deposito node remove n4 --wait && deposito node remove machine:e --wait`",
  );
});

test("List trouble: a machine is not missed while a running one lists it, or if it never had a list", () => {
  assert.equal(troubleOf({ ...three, n3: ["c", "abcd"], n4: ["d", "abcd"] }, ["n4"]), undefined);
  assert.equal(troubleOf({ ...three, n4: ["d", undefined] }, ["n4"]), undefined);
  assert.equal(troubleOf({ n1: ["a", undefined], n2: ["b", "ab"] }, ["n2"]), undefined);
});

test("List trouble: offers to give up a replaced node's files only if no other node may have them", () => {
  const nodes = { ...three, n4: ["c", "abc"] } as const;
  assert.match(
    troubleOf(nodes, ["n3"], ["n3"]) ?? "",
    /^node n4 has replaced node n3 at c, .*remove n3 --accept-data-loss`/,
  );
  assert.equal(troubleOf(nodes, ["n3"]), undefined);
  assert.equal(troubleOf(nodes, ["n2", "n3"], ["n2", "n3"]), undefined);
  assert.equal(troubleOf({ ...three, n4: ["c", "abc", 2] }, ["n3"], ["n3"]), undefined, "another disk is no successor");
});
