import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { type NodeId, newIncarnation } from "../../../node/base/ids.ts";
import { GossipTable } from "../../../node/consensus/membership/gossip-table.ts";
import { MemberDirectory } from "../../../node/consensus/membership/member-directory.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { nodeStatus } from "../../support/node-status.ts";
import { member } from "../support/node-disk.ts";

const [n1, n2, n3] = ["n1", "n2", "n3"] as NodeId[] as [NodeId, NodeId, NodeId];

describe("gossip", () => {
  test("a node is alive while it is connected and sends frames; its last status is kept afterwards", () => {
    const clock = new ManualClock();
    let connected = true;
    const gossip = new GossipTable({
      self: n1,
      clock,
      isConnected: () => connected,
      buildLocalStatus: () => nodeStatus(n1),
    });
    assert.equal(gossip.of(n2), undefined);
    gossip.markSeen(n2);
    assert.equal(gossip.of(n2), undefined, "any frame shows that the node is alive, but an entry needs a status");
    gossip.markSeen(n2, nodeStatus(n2));
    clock.advance(2000);
    assert.equal(gossip.of(n2)?.alive, true);
    gossip.markSeen(n2);
    clock.advance(2000);
    assert.equal(gossip.of(n2)?.alive, true);
    assert.equal(gossip.of(n2)?.lastSeenWallMs, clock.wallMs() - 2000);
    clock.advance(1000);
    assert.equal(gossip.of(n2)?.alive, false);
    gossip.markSeen(n2);
    connected = false;
    assert.deepEqual([gossip.of(n2)?.alive, gossip.of(n2)?.status.node], [false, n2]);
  });

  test("a node that was never seen counts as silent only after it has had time to send a frame", () => {
    const clock = new ManualClock();
    const gossip = new GossipTable({
      self: n1,
      clock,
      isConnected: () => true,
      buildLocalStatus: () => nodeStatus(n1),
    });
    assert.deepEqual([gossip.isSilent(n1), gossip.isSilent(n2)], [false, false], "this process may have just started");
    clock.advance(3000);
    assert.deepEqual([gossip.isSilent(n1), gossip.isSilent(n2)], [false, true]);
    gossip.markSeen(n2, nodeStatus(n2));
    assert.equal(gossip.isSilent(n2), false);
  });

  test("a node always sees its own current status", () => {
    const clock = new ManualClock();
    const gossip = new GossipTable({
      self: n1,
      clock,
      isConnected: () => false,
      buildLocalStatus: () => nodeStatus(n1),
    });
    assert.deepEqual(gossip.of(n1), { status: nodeStatus(n1), lastSeenWallMs: clock.wallMs(), alive: true });
  });
});

describe("member directory", () => {
  const [first, second] = [member("n1"), member("n2")];
  const moved = { host: "10.0.0.2", port: 2 };
  const self = { nodeId: n1, incarnation: first.incarnation, clusterId: undefined };

  test("with a catalog, its members are admitted, and a configured address takes precedence", () => {
    const directory = new MemberDirectory({
      self: () => self,
      configured: [
        { id: n2, peer: moved },
        { id: n3, peer: moved },
      ],
      members: () => [first, second],
    });
    assert.deepEqual(directory.self, self);
    assert.deepEqual(directory.peers(), [{ id: n2, address: moved }]);
    assert.equal(directory.isMember(n2, second.incarnation), true);
    assert.equal(directory.isMember(n2, newIncarnation()), false, "an older incarnation is not a member");
    assert.equal(directory.isMember(n3, newIncarnation()), false, "a node that is only configured is not a member");
  });

  test("a member that is not in the configuration has the address from the catalog", () => {
    const directory = new MemberDirectory({ self: () => self, configured: [], members: () => [first, second] });
    assert.deepEqual(directory.peers(), [{ id: n2, address: second.peer }]);
  });

  test("without a catalog, the configured nodes are the peers, in any incarnation", () => {
    const directory = new MemberDirectory({
      self: () => self,
      configured: [
        { id: n1, peer: moved },
        { id: n2, peer: moved },
      ],
      members: () => undefined,
    });
    assert.deepEqual(directory.peers(), [{ id: n2, address: moved }]);
    assert.equal(directory.isMember(n2, newIncarnation()), true);
    assert.equal(directory.isMember(n3, newIncarnation()), false);
  });
});
