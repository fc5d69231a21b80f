import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { type NodeId, newIncarnation, parseNodeId } from "../../../node/base/ids.ts";
import type { MemberInfo } from "../../../node/catalog/model/types.ts";
import { MemberDirectory } from "../../../node/consensus/membership/member-directory.ts";

const [n1, n2, n3, n4] = ["n1", "n2", "n3", "n4"].map((id) => parseNodeId(id)) as [NodeId, NodeId, NodeId, NodeId];

function member(id: NodeId, port: number): MemberInfo {
  const address = { host: "127.0.0.1", port };
  return {
    id,
    incarnation: newIncarnation(),
    role: "voter",
    zone: "a",
    api: address,
    peer: address,
  };
}

function directory(members: readonly MemberInfo[] | undefined): MemberDirectory {
  return new MemberDirectory({
    self: () => ({ nodeId: n1, incarnation: newIncarnation(), clusterId: undefined }),
    configured: [n1, n2, n3].map((id, index) => ({ id, peer: { host: "127.0.0.1", port: 100 + index } })),
    members: () => members,
  });
}

describe("Member directory", () => {
  test("only a member's current incarnation is admitted, and a configured non-member is not", () => {
    const members = [member(n1, 1), member(n2, 2)];
    const known = directory(members);
    assert.equal(known.isMember(n2, members[1]?.incarnation ?? newIncarnation()), true);
    assert.equal(known.isMember(n2, newIncarnation()), false);
    assert.equal(known.isMember(n3, newIncarnation()), false);
  });

  test("without a catalog the configured nodes are admitted, so that a catalog can be pulled from them", () => {
    const withoutCatalog = directory(undefined);
    assert.equal(withoutCatalog.isMember(n2, newIncarnation()), true);
    assert.equal(withoutCatalog.isMember(n4, newIncarnation()), false);
  });

  test("another disk of this machine is called over loopback, and at its address only if that fails", () => {
    const members = [
      { ...member(n2, 2), peer: { host: "10.0.0.1", port: 2 } },
      { ...member(n3, 3), peer: { host: "10.0.0.3", port: 3 } },
    ];
    const self = () => ({ nodeId: n1, incarnation: newIncarnation(), clusterId: undefined });
    const known = new MemberDirectory({ self, configured: [], ownHost: "10.0.0.1", members: () => members });
    const hosts = () => known.peers().map(({ address }) => address.host);
    assert.deepEqual(hosts(), ["127.0.0.1", "10.0.0.3"]);
    known.reportUnreachable(n2, { host: "127.0.0.1", port: 2 });
    assert.deepEqual(hosts(), ["10.0.0.1", "10.0.0.3"]);
  });

  test("a member's address comes from the configuration, or else from the roster", () => {
    const peers = directory([member(n1, 1), member(n2, 2), member(n4, 4)]).peers();
    assert.deepEqual(
      peers.map(({ id, address }) => [id, address.port]),
      [
        [n2, 101],
        [n4, 4],
      ],
    );
  });

  test("a member that is unreachable at one address is tried at the other, since it may have moved or been added again", () => {
    const known = directory([member(n1, 1), member(n2, 2), member(n4, 4)]);
    const ports = () => known.peers().map(({ address }) => address.port);
    for (const expected of [
      [101, 4],
      [2, 4],
      [101, 4],
    ]) {
      assert.deepEqual(ports(), expected);
      for (const { id, address } of known.peers()) known.reportUnreachable(id, address);
    }
    known.reportUnreachable(n2, { host: "127.0.0.1", port: 101 }); // reported by a connection that started earlier
    assert.deepEqual(ports(), [2, 4]);
  });

  test("a member that has not announced itself was last known at its configured address, not where it joined", () => {
    const ports = [n1, n2, n4].map((id) => directory(undefined).withLastKnownAddress(member(id, 4)).peer.port);
    assert.deepEqual(ports, [100, 101, 4]);
  });

  test("a member's new address stays the last known one when another member confirms it", () => {
    const known = directory([member(n1, 1), member(n2, 2), member(n4, 4)]);
    const tell = (from: NodeId, port: number) =>
      known.learnAddresses(from, [{ id: n4, address: member(n4, port).peer }]);
    tell(n4, 4);
    tell(n4, 5);
    tell(n2, 5);
    assert.equal(known.withLastKnownAddress(member(n4, 4)).peer.port, 5);
  });

  test("if more nodes have moved than fit into a handshake, the most recent ones are announced", () => {
    const names = Array.from({ length: 200 }, (_, at) => `n${at + 10}` as NodeId);
    const known = directory([member(n1, 1), ...names.map((id) => member(id, 1))]);
    const host = `${"long-name.".repeat(20)}example`;
    for (const id of names) known.learnAddresses(id, [{ id, address: { host, port: 7 } }]);
    const announced = known.announcedAddresses();
    assert.ok(JSON.stringify(announced).length < 7000);
    assert.deepEqual([announced[0]?.id, announced[1]?.id], [n1, names.at(-1)]);
    assert.ok(announced.length > 20);
  });

  test("only members at their configured address can be found without a catalog", () => {
    const known = directory([member(n1, 1), member(n2, 2), member(n3, 102), member(n4, 4)]);
    known.reportUnreachable(n2, { host: "127.0.0.1", port: 101 });
    assert.deepEqual(
      [n2, n3, n4].map((id) => known.isAtConfiguredAddress(id)),
      [false, true, false],
    );
  });

  test("the addresses to query for a roster include the members and all other configured nodes", () => {
    const addresses = directory([member(n1, 1), member(n2, 2), member(n4, 4)]).addresses();
    assert.deepEqual(
      addresses.map(({ port }) => port),
      [101, 4, 102],
    );
  });
});
