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
const place = (id: NodeId, port: number) => ({ id, address: { host: "127.0.0.1", port } });

/** n1's directory of three nodes, whose configured addresses differ from those in the roster. */
function directory(): MemberDirectory {
  const member = (id: NodeId, port: number): MemberInfo => {
    const { address } = place(id, port);
    return { id, incarnation: newIncarnation(), role: "voter", zone: "a", api: address, peer: address };
  };
  const members = [member(n1, 1), member(n2, 2), member(n3, 3)];
  return new MemberDirectory({
    self: () => ({ nodeId: n1, incarnation: newIncarnation(), clusterId: undefined }),
    configured: [n1, n2, n3].map((id, index) => ({ id, peer: place(id, 100 + index).address })),
    members: () => members,
  });
}

test("Moved node: an address announced to any member reaches the others, and stale second-hand addresses do no harm", () => {
  const [told, asking] = [directory(), directory()];
  told.learnAddresses(n3, [place(n3, 33), place(n1, 99)]);
  told.learnAddresses(n2, [place(n2, 101), place(n3, 9)]);
  assert.deepEqual(
    told.announcedAddresses(),
    [place(n1, 100), place(n3, 33)],
    "its own address and those of moved nodes",
  );
  asking.learnAddresses(n2, told.announcedAddresses());
  for (const port of [102, 3, 33, 102]) {
    const address = asking.peers().find(({ id }) => id === n3)?.address;
    assert.equal(address?.port, port);
    asking.reportUnreachable(n3, place(n3, port).address);
  }
});

test("Moved node: members exchange addresses on each connection, and addresses from non-members are ignored", async () => {
  const cluster = new PeerCluster();
  for (const name of ["n1", "n2", "n3"]) cluster.add(name);
  const learned: unknown[] = [];
  const saying = (id: NodeId, port: number, changes = {}): PeerDirectory & AddressBook => ({
    ...cluster.directory(id, changes),
    announcedAddresses: () => [place(id, port)],
    learnAddresses: (from, places) => void learned.push([id, from, places]),
  });
  const node = await start(cluster, "n2", { directory: saying(n2, 2) });
  await assert.rejects(dial(cluster, node, saying(n3, 3, { incarnation: newIncarnation() })));
  assert.deepEqual(learned, []);
  const socket = await dial(cluster, node, saying(n1, 1));
  socket.write(Buffer.concat(encodeStreamFrame(heartbeat(1))));
  await node.events.until("frame");
  assert.deepEqual(learned, [
    [n1, n2, [place(n2, 2)]],
    [n2, n1, [place(n1, 1)]],
  ]);
});
