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
  test("a member is admitted in its present life only, and a configured node that is no member is not", () => {
    const members = [member(n1, 1), member(n2, 2)];
    const known = directory(members);
    assert.equal(known.isMember(n2, members[1]?.incarnation ?? newIncarnation()), true);
    assert.equal(known.isMember(n2, newIncarnation()), false);
    assert.equal(known.isMember(n3, newIncarnation()), false);
  });

  test("without a catalog the configured nodes are admitted, so that one can be pulled from them", () => {
    const blind = directory(undefined);
    assert.equal(blind.isMember(n2, newIncarnation()), true);
    assert.equal(blind.isMember(n4, newIncarnation()), false);
  });

  test("the configuration says where a member is; the roster where it does not", () => {
    const peers = directory([member(n1, 1), member(n2, 2), member(n4, 4)]).peers();
    assert.deepEqual(
      peers.map(({ id, address }) => [id, address.port]),
      [
        [n2, 101],
        [n4, 4],
      ],
    );
  });

  test("a member that is not found at the one address is looked for at the other: it moved, or was added again elsewhere", () => {
    const known = directory([member(n1, 1), member(n2, 2), member(n4, 4)]);
    const places = () => known.peers().map(({ address }) => address.port);
    for (const expected of [
      [101, 4],
      [2, 4],
      [101, 4],
    ]) {
      assert.deepEqual(places(), expected);
      for (const { id, address } of known.peers()) known.reportUnreachable(id, address);
    }
    known.reportUnreachable(n2, { host: "127.0.0.1", port: 101 }); // by a connection that was begun before
    assert.deepEqual(places(), [2, 4]);
  });

  test("of more moved nodes than a handshake has room for, the last ones are told", () => {
    const names = Array.from({ length: 200 }, (_, at) => `n${at + 10}` as NodeId);
    const known = directory([member(n1, 1), ...names.map((id) => member(id, 1))]);
    const host = `${"long-name.".repeat(20)}example`;
    for (const id of names) known.learnAddresses(id, [{ id, address: { host, port: 7 } }]);
    const told = known.announcedAddresses();
    assert.ok(JSON.stringify(told).length < 7000);
    assert.deepEqual([told[0]?.id, told[1]?.id], [n1, names.at(-1)]);
    assert.ok(told.length > 20);
  });

  test("without a catalog only those are found again that are where the configuration says", () => {
    const known = directory([member(n1, 1), member(n2, 2), member(n3, 102), member(n4, 4)]);
    known.reportUnreachable(n2, { host: "127.0.0.1", port: 101 });
    assert.deepEqual(
      [n2, n3, n4].map((id) => known.isAtConfiguredAddress(id)),
      [false, true, false],
    );
  });

  test("for news of the group all are asked that may know: members, and who else is configured", () => {
    const addresses = directory([member(n1, 1), member(n2, 2), member(n4, 4)]).addresses();
    assert.deepEqual(
      addresses.map(({ port }) => port),
      [101, 4, 102],
    );
  });
});
