import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { DepositoError, hasCode } from "../../../node/base/errors.ts";
import { clientKey } from "../../../node/catalog/tables/keys.ts";
import { readClient } from "../../../node/catalog/tables/read-rows.ts";
import { others, register, registerMany, rotate } from "../support/clients.ts";
import { ReplicationGroup } from "../support/replication-group.ts";

describe("replicated catalog: damage", () => {
  test("a catalog that differs from the majority is detected by its digest and replaced from a peer", async (t) => {
    const group = await ReplicationGroup.start(t, 3, { checkpointEntries: 8 });
    const leader = await group.leader();
    const clientId = await register(leader);
    await group.caughtUp(leader.id);
    const [damaged, good] = others(group, leader.id);
    assert.ok(damaged && good);
    const raw = good.stores.catalog.get(clientKey(clientId));
    assert.ok(raw);
    // Change the label in one node's row, with a valid checksum, so that only the digest can detect it.
    const planted = Buffer.from(Buffer.from(raw).toString("latin1").replace("a client", "b client"), "latin1");
    await damaged.stores.catalog.write([{ key: clientKey(clientId), value: planted }], { sync: true });
    // The digest is incremental: updating the row subtracts the old value as each node has it on disk.
    await leader.replicated.propose(rotate(clientId, "1"));
    await registerMany(leader, 16);
    await group.caughtUp(leader.id);
    const gossip = (): void => {
      for (const { id, replicated } of group.nodes)
        for (const peer of group.nodes)
          if (peer.id !== id) replicated.compareCheckpoint(peer.id, peer.replicated.checkpoints.latest);
    };
    gossip();
    assert.ok(hasCode(await damaged.died, "catalog-damaged"));
    assert.deepEqual([leader.fatal, good.fatal], [[], []], "one node does not outvote two");

    await damaged.stores.markCatalogDamaged();
    await group.stop(damaged.id);
    const healed = await group.startNode(damaged.id);
    await healed.replicated.barrier();
    assert.equal(readClient(healed.replicated.catalog, clientId)?.label, "a client");
    await registerMany(leader, 16);
    await group.caughtUp(leader.id);
    gossip();
    assert.deepEqual(healed.fatal, []);
  });

  test("the first read of a damaged row reports a fatal error as well as throwing", async (t) => {
    const group = await ReplicationGroup.start(t, 1);
    const [node] = group.nodes;
    assert.ok(node);
    const clientId = await register(node);
    const damage = new DepositoError("catalog-damaged", "a wrong checksum");
    t.mock.method(node.stores.catalog, "get", () => {
      throw damage;
    });
    assert.throws(() => readClient(node.replicated.catalog, clientId), damage);
    assert.deepEqual(node.fatal, [damage]);
  });
});
