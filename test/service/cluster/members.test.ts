import assert from "node:assert/strict";
import { beforeEach, describe, test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { logIndex, type NodeId, newIncarnation } from "../../../node/base/ids.ts";
import { firstLevel } from "../../../node/catalog/model/level.ts";
import type { MemberInfo } from "../../../node/catalog/model/types.ts";
import { blankHello } from "../../../node/consensus/membership/founding.ts";
import type { Gossip } from "../../../node/consensus/types.ts";
import { sourcesOf } from "../../../node/maintenance/read-sources.ts";
import type { Hello, Roster } from "../../../node/peers/calls/hello.ts";
import type { ClusterEvent } from "../../../node/service/cluster/cluster-events.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";

const [n1, n2, n3, n4] = ["n1", "n2", "n3", "n4"] as NodeId[] as [NodeId, NodeId, NodeId, NodeId];
const at = { host: "10.0.0.4", port: 4104 };

function memberInfo(id: NodeId): MemberInfo {
  const api = { host: "0.0.0.0", port: 4004 };
  return { id, incarnation: newIncarnation(), role: "voter", zone: "d", api, peer: { host: "0.0.0.0", port: 4104 } };
}
const blank = (id: NodeId): Hello => blankHello(memberInfo(id));

let cluster: InProcessCluster;
beforeEach(async (t) => {
  cluster = await InProcessCluster.start({ nodes: 3 }, t);
});

function refused(promise: Promise<unknown>, code: string, message: RegExp): Promise<void> {
  return assert.rejects(promise, (error: unknown) => {
    assert.ok(error instanceof DepositoError, String(error));
    assert.equal(error.code, code, error.message);
    assert.match(error.message, message);
    return true;
  });
}

describe("adding a node", () => {
  test("a blank node with the expected id becomes a learner, with the address at which it was reached", async () => {
    const { self } = blank(n4);
    cluster.onHello = (address) => {
      assert.deepEqual(address, at);
      return { ...blank(n4), self };
    };
    assert.deepEqual(await cluster.node(1).service.addMember(n4, at), { node: n4, membership: "learner" });
    const { nodes } = await cluster.node(0).service.clusterStatus();
    const added = nodes.find(({ member }) => member.id === n4);
    assert.equal(added?.membership, "learner");
    assert.deepEqual(added?.member.peer, at);
    assert.deepEqual(added?.member.api, self.api);
    assert.equal(added?.member.incarnation, self.incarnation);
  });

  test("an unreachable node, a wrong id, a wrong cluster secret and an old release are refused with advice, and nothing changes", async () => {
    const { service } = cluster.node(0);
    await refused(service.addMember(n4, at), "node-unreachable", /10\.0\.0\.4:4104: start it first/);
    cluster.onHello = () => {
      throw new DepositoError("peer-refused", "this node is starting");
    };
    await refused(service.addMember(n4, at), "node-unreachable", /starting/);
    cluster.onHello = () => blank(n3);
    await refused(service.addMember(n4, at), "node-mismatch", /the node at .* is n3, not n4/);
    cluster.onHello = () => {
      throw new DepositoError("not-a-member", "401: is the cluster secret the same on both nodes?");
    };
    await refused(service.addMember(n4, at), "node-mismatch", /cluster secret/);
    cluster.onHello = () => ({ ...blank(n4), level: firstLevel });
    await refused(service.addMember(n4, at), "node-mismatch", /release that is too old/);
    await refused(service.addMember(n4, { ...at, host: "0.0.0.0" }), "node-mismatch", /is a wildcard address/);
    assert.equal((await service.clusterStatus()).nodes.length, 3);
  });

  test("a node with the directory of a previous membership is refused, and a current member is reported as such", async () => {
    const { service, replication } = cluster.node(0);
    const members = replication.members();
    const roster = { clusterName: "x", applied: logIndex(1), members } as unknown as Roster;
    cluster.onHello = () => ({ self: memberInfo(n4), roster });
    await refused(service.addMember(n4, at), "node-mismatch", /empty the directory/);
    const self = members.find(({ id }) => id === n3);
    assert.ok(self);
    cluster.onHello = () => ({ self, roster });
    await refused(service.addMember(n3, at), "already-a-member", /nothing to do/);
    cluster.onHello = () => blank(n3);
    await refused(service.addMember(n3, at), "already-a-member", /remove it first/);
  });

  test("an error that is not a network error is rethrown unchanged", async () => {
    cluster.onHello = () => {
      throw new TypeError("a bug");
    };
    await assert.rejects(cluster.node(0).service.addMember(n4, at), TypeError);
  });
});

describe("removing a node", () => {
  test("the node becomes `leaving`, and another removal is refused as busy", async () => {
    const { service } = cluster.node(0);
    assert.deepEqual(await service.removeMember(n3, { acceptLoss: false }), { node: n3, membership: "leaving" });
    await refused(service.removeMember(n2, { acceptLoss: false }), "node-busy", /n3 is being removed/);
    assert.equal((await service.clusterStatus()).nodes[2]?.membership, "leaving");
    await refused(service.removeMember(n4, { acceptLoss: false }), "node-not-found", /no node n4/);
  });

  test("the removal does not start if too few other voters are reachable", async () => {
    cluster.takeDown(1);
    const { service } = cluster.node(0);
    await refused(service.removeMember(n3, { acceptLoss: false }), "node-unreachable", /bring n2 back/);
    assert.deepEqual(await service.removeMember(n2, { acceptLoss: true }), { node: n2, membership: "leaving" });
  });

  test("accepting data loss is refused for a reachable node if files may be locked", async () => {
    const { service } = cluster.node(0);
    await cluster.node(0).service.rules.set(cluster.grant, "photos/", { s3Versions: "enabled", hasLocks: true });
    await refused(service.removeMember(n3, { acceptLoss: true }), "node-busy", /n3 is up and may hold the only/);
    cluster.takeDown(2);
    assert.deepEqual(await service.removeMember(n3, { acceptLoss: true }), { node: n3, membership: "leaving" });
  });

  test("a deposit whose holder is removed during the transfer uses another node", async () => {
    const { replication } = cluster.node(0);
    let left: NodeId | undefined;
    cluster.onCall = async ({ type, to }) => {
      if (type !== "commit" || left !== undefined || to === n1) return;
      left = to;
      await replication.propose({ type: "remove-member", node: to, acceptLoss: false });
    };
    const { record } = await cluster.deposit(0, "f", someBytes(300_000), { replicas: 2 });
    assert.ok(left !== undefined);
    const holders = record.holders.map(({ node, state }) => `${node} ${state}`).sort();
    assert.deepEqual(
      holders,
      [n1, ...[n2, n3].filter((id) => id !== left)].map((id) => `${id} present`),
    );
  });
});

describe("draining a node", () => {
  test("the node stays a voter and accepts no replicas until the drain is cancelled", async () => {
    const { service } = cluster.node(0);
    assert.deepEqual(await service.drainMember(n3, { cancel: false }), { node: n3, membership: "voter" });
    assert.equal((await service.clusterStatus()).nodes[2]?.member.state, "draining");
    const { record } = await cluster.deposit(0, "f", someBytes(100), { replicas: 2 });
    assert.deepEqual(record.holders.map(({ node }) => node).sort(), [n1, n2]);
    await service.drainMember(n3, { cancel: true });
    assert.equal((await service.clusterStatus()).nodes[2]?.member.state, "member");
  });

  test("an unknown node, a leaving node and the last node that accepts replicas cannot be drained", async () => {
    const { service } = cluster.node(0);
    await refused(service.drainMember(n4, { cancel: false }), "node-not-found", /no node n4/);
    await service.drainMember(n1, { cancel: false });
    await service.drainMember(n2, { cancel: false });
    await refused(service.drainMember(n3, { cancel: false }), "node-busy", /no node other than n3 accepts replicas/);
    await service.removeMember(n2, { acceptLoss: false });
    await refused(service.drainMember(n2, { cancel: true }), "node-busy", /n2 is being removed/);
  });
});

describe("a node that is away", () => {
  test("gets a replica only if it is reachable and the other nodes are not enough", async () => {
    await cluster
      .node(0)
      .replication.propose({ type: "note-away", node: n3, membershipEpoch: logIndex(1), away: true });
    const holders = async (name: string, replicas: number) =>
      (await cluster.deposit(1, name, someBytes(100), { replicas })).record.holders
        .map(({ node, state }) => `${node} ${state}`)
        .sort();
    assert.deepEqual(await holders("f", 2), ["n1 present", "n2 present"]);
    assert.deepEqual(await holders("g", 3), ["n1 present", "n2 present", "n3 present"]);
  });
});

describe("files at risk", () => {
  test("the status counts them while a node is away", async () => {
    const { service, replication } = cluster.node(0);
    await cluster.deposit(0, "f", someBytes(100), { replicas: 3 });
    await cluster.deposit(0, "g", someBytes(100), { replicas: 1 });
    assert.deepEqual((await service.clusterStatus()).risk, {
      short: 0,
      colocated: 0,
      atRisk: 0,
      unreadable: 0,
      lost: 0,
      isExact: true,
    });
    for (const node of [n2, n3])
      await replication.propose({ type: "note-away", node, membershipEpoch: logIndex(1), away: true });
    while (!(await service.clusterStatus()).risk.isExact);
    const { risk, replicas } = await service.clusterStatus();
    assert.deepEqual([risk.short, risk.atRisk], [1, 1]);
    assert.deepEqual([replicas.present + replicas.away, replicas.away >= 2], [4, true]);
  });

  test("a single status request returns current counts, not those of the previous request", async () => {
    const { service, replication } = cluster.node(0);
    await cluster.deposit(0, "f", someBytes(100), { replicas: 3 });
    for (const node of [n2, n3])
      await replication.propose({ type: "note-away", node, membershipEpoch: logIndex(1), away: true });
    const { short, atRisk, isExact } = (await service.clusterStatus()).risk;
    assert.deepEqual({ short, atRisk, isExact }, { short: 1, atRisk: 1, isExact: true });
    await cluster.deposit(0, "g", someBytes(100), { replicas: 3 });
    cluster.clock.advance(3_600_000);
    assert.equal((await service.clusterStatus()).risk.atRisk, 2);
  });
});

describe("a leaving node", () => {
  test("is the last of the live nodes to be read from", async () => {
    const { record } = await cluster.deposit(0, "f", someBytes(100), { replicas: 3 });
    const { service, replication } = cluster.node(0);
    const gossip = { of: (node: NodeId) => ({ alive: node !== n3 }) } as unknown as Gossip;
    const sources = () => sourcesOf({ self: n4, gossip, delays: cluster.node(0).delays, replication }, record);
    const first = sources()[0];
    assert.ok(first !== undefined && first !== n3);
    await service.removeMember(first, { acceptLoss: false, consent: "all" });
    assert.deepEqual(sources(), [first === n1 ? n2 : n1, first, n3]);
  });
});

describe("leadership transfer", () => {
  test("resolves once this node sees the new leader, and resends a lost request", async () => {
    const { service, replication } = cluster.node(0);
    const moving = service.moveLeadership(n2);
    assert.deepEqual(replication.transfers, [n2]);
    cluster.clock.advance(2500);
    await new Promise((resolve) => setImmediate(resolve));
    assert.deepEqual(replication.transfers, [n2, n2]);
    replication.setLeader(undefined);
    replication.setLeader(n2);
    assert.deepEqual(await moving, { term: 1 });
    assert.deepEqual(await service.moveLeadership(n2), { term: 1 }, "the node is already the leader");
    assert.equal(replication.transfers.length, 2);
  });

  test("fails for an unknown node, a non-voter, an unreachable node, and a node that does not take over in time", async () => {
    const { service, replication } = cluster.node(0);
    await refused(service.moveLeadership(n4), "node-not-found", /no node n4/);
    cluster.onHello = () => blank(n4);
    await service.addMember(n4, at);
    await refused(service.moveLeadership(n4), "node-mismatch", /does not vote/);
    cluster.takeDown(2);
    await refused(service.moveLeadership(n3), "node-unreachable", /n3 is unreachable/);
    assert.deepEqual(replication.transfers, []);
    const late = refused(service.moveLeadership(n2), "node-unreachable", /5000 ms/);
    for (let seconds = 0; seconds < 6; seconds++) {
      cluster.clock.advance(1000);
      await new Promise((resolve) => setImmediate(resolve));
    }
    await late;
  });
});

describe("events", () => {
  test("a listener gets the current state, then the changes, and nothing after it unsubscribes", async () => {
    const { service, replication } = cluster.node(0);
    const events: ClusterEvent[] = [];
    const unsubscribe = service.clusterEvents((event) => events.push(event));
    assert.deepEqual(events.splice(0), [
      { type: "leader", leader: n1, term: 1 },
      { type: "repair", missing: 0, damaged: 0, away: 0, unplaced: 0, short: 0, atRisk: 0, unreadable: 0, lost: 0 },
      ...[n1, n2, n3].flatMap((node) => [
        { type: "node", node, state: "up" },
        { type: "member", node, membership: "voter" },
      ]),
    ]);
    replication.setLeader(n3);
    assert.deepEqual(events.splice(0), [{ type: "leader", leader: n3, term: 1 }]);
    cluster.takeDown(1);
    cluster.clock.advance(500);
    assert.deepEqual(events.splice(0), [{ type: "node", node: n2, state: "down" }]);
    await service.removeMember(n3, { acceptLoss: false }).catch(() => undefined);
    cluster.bringUp(1);
    await service.removeMember(n3, { acceptLoss: false });
    assert.ok(events.some((event) => event.type === "member" && event.node === n3 && event.membership === "leaving"));
    unsubscribe();
    unsubscribe();
    events.splice(0);
    replication.setLeader(n1);
    cluster.clock.advance(5000);
    assert.deepEqual(events, []);
  });

  test("events report missing replicas, and the replicas that a draining node still holds", async () => {
    const { service } = cluster.node(0);
    const events: ClusterEvent[] = [];
    await cluster.deposit(0, "f", someBytes(100), { replicas: 3 });
    const unsubscribe = service.clusterEvents((event) => events.push(event));
    const none = { missing: 0, damaged: 0, away: 0, unplaced: 0, short: 0, atRisk: 0, unreadable: 0, lost: 0 };
    assert.deepEqual(
      events.filter(({ type }) => type === "repair"),
      [{ type: "repair", ...none }],
    );
    await service.drainMember(n3, { cancel: false });
    const emptying = events.filter(({ type }) => type === "emptying");
    assert.deepEqual(emptying.length, 1);
    assert.ok(emptying[0]?.type === "emptying" && emptying[0].replicas.present === 1 && emptying[0].node === n3);
    unsubscribe();
  });

  test("a forgotten node is reported as removed, and is not reported to later listeners", async () => {
    const { service, replication } = cluster.node(0);
    const events: ClusterEvent[] = [];
    cluster.onHello = () => blank(n4);
    await service.addMember(n4, at);
    const unsubscribe = service.clusterEvents((event) => events.push(event));
    const membershipEpoch = replication.members().find(({ id }) => id === n4)?.membershipEpoch ?? logIndex(0);
    await service.removeMember(n4, { acceptLoss: false });
    await replication.propose({ type: "forget-member", node: n4, membershipEpoch });
    assert.deepEqual(events.at(-1), { type: "member", node: n4, membership: "removed" });
    const later: ClusterEvent[] = [];
    service.clusterEvents((event) => later.push(event))();
    assert.ok(later.length > 0 && later.every((event) => !("node" in event && event.node === n4)));
    unsubscribe();
  });
});
