import assert from "node:assert/strict";
import { test } from "node:test";
import { type NodeId, newIncarnation } from "../../node/base/ids.ts";
import type { MemberInfo } from "../../node/catalog/model/types.ts";
import { MemberDirectory } from "../../node/consensus/membership/member-directory.ts";
import type { PeerDirectory } from "../../node/peers/peer-directory.ts";
import { encodeStreamFrame } from "../../node/peers/streams/stream-frames.ts";
import type { AddressBook } from "../../node/peers/transport/peer-authenticator.ts";
import { nodeId, PeerCluster } from "./support/nodes.ts";
import { start } from "./support/pair.ts";
import { dial, heartbeat } from "./support/streams.ts";

const [n1, n2, n3] = [nodeId("n1"), nodeId("n2"), nodeId("n3")];
const located = (id: NodeId, port: number) => ({ id, address: { host: "127.0.0.1", port } });

/** n1's directory of three nodes, whose configured addresses differ from those in the roster. */
function directory(): MemberDirectory {
  const member = (id: NodeId, port: number): MemberInfo => {
    const { address } = located(id, port);
    return { id, incarnation: newIncarnation(), role: "voter", zone: "a", api: address, peer: address };
  };
  const members = [member(n1, 1), member(n2, 2), member(n3, 3)];
  return new MemberDirectory({
    self: () => ({ nodeId: n1, incarnation: newIncarnation(), clusterId: undefined }),
    configured: [n1, n2, n3].map((id, index) => ({ id, peer: located(id, 100 + index).address })),
    members: () => members,
  });
}

test("Moved node: an address announced to any member reaches the others, and stale second-hand addresses do no harm", () => {
  const [informed, requester] = [directory(), directory()];
  informed.learnAddresses(n3, [located(n3, 33), located(n1, 99)]);
  informed.learnAddresses(n2, [located(n2, 101), located(n3, 9)]);
  assert.deepEqual(
    informed.announcedAddresses(),
    [located(n1, 100), located(n2, 101), located(n3, 33)],
    "its own address and those of moved nodes, even if its configuration has them",
  );
  requester.learnAddresses(n2, informed.announcedAddresses());
  for (const port of [102, 3, 33, 102]) {
    const address = requester.peers().find(({ id }) => id === n3)?.address;
    assert.equal(address?.port, port);
    requester.reportUnreachable(n3, located(n3, port).address);
  }
});

test("Moved node: members exchange addresses on each connection, and addresses from non-members are ignored", async () => {
  const cluster = new PeerCluster();
  for (const name of ["n1", "n2", "n3"]) cluster.add(name);
  const learned: unknown[] = [];
  const announcing = (id: NodeId, port: number, changes = {}): PeerDirectory & AddressBook => ({
    ...cluster.directory(id, changes),
    announcedAddresses: () => [located(id, port)],
    learnAddresses: (from, addresses) => void learned.push([id, from, addresses]),
  });
  const node = await start(cluster, "n2", { directory: announcing(n2, 2) });
  await assert.rejects(dial(cluster, node, announcing(n3, 3, { incarnation: newIncarnation() })));
  assert.deepEqual(learned, []);
  const socket = await dial(cluster, node, announcing(n1, 1));
  socket.write(Buffer.concat(encodeStreamFrame(heartbeat(1))));
  await node.events.until("frame");
  assert.deepEqual(learned, [
    [n1, n2, [located(n2, 2)]],
    [n2, n1, [located(n1, 1)]],
  ]);
});
