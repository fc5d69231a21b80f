import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import { readClient } from "../../../node/catalog/tables/read-rows.ts";
import type { CatalogStore } from "../../../node/storage/types.ts";
import { type ScriptedNode, simulate } from "../../simulator/scripted-world.ts";
import { metricOf, register, registerMany } from "../support/clients.ts";

const tuning = { syncEveryEntries: 16, keepEntries: 16, maxUnappliedEntries: 32 };

/** Blocks the node's catalog writes until the returned function is called. */
function holdCatalogWrites(t: TestContext, { replicated }: ScriptedNode): () => void {
  const catalog = replicated.catalog as CatalogStore;
  const write = catalog.write.bind(catalog);
  const { promise: opened, resolve: open } = Promise.withResolvers<void>();
  t.mock.method(catalog, "write", (...args: Parameters<typeof write>) => opened.then(() => write(...args)));
  return open;
}

describe("bounded memory under load", () => {
  test("a disconnected follower makes neither the leader's queues nor its log grow", () =>
    simulate({ tuning }, async (world) => {
      const [leader, follower] = world.roles;
      await world.abandon(follower);
      for (let round = 0; round < 12; round++) {
        // The leader learns from gossip how far the other follower has applied.
        await world.world.timeline.sleep(1000);
        await registerMany(leader, 10);
        // The log holds the entries retained for lagging followers, plus those applied since the last catalog sync.
        assert.ok((await metricOf(leader, "deposito_log_entries")) <= 16 + 16 + 16 + 10);
        assert.ok((await metricOf(leader, "deposito_log_unwritten_entries")) <= 10);
        assert.ok((await metricOf(leader, "deposito_apply_queue_entries")) <= 32 + 10);
        assert.equal(await metricOf(leader, "deposito_proposals_pending"), 0);
      }
      world.reconnect(follower);
      await world.caughtUp(leader);
    }));

  test("a follower with a slow catalog stops accepting entries, and the other nodes continue", (t) =>
    simulate({ tuning }, async (world) => {
      const [leader, follower] = world.roles;
      const open = holdCatalogWrites(t, follower);
      await registerMany(leader, 200);
      const clientId = await register(leader);
      const queued = await metricOf(follower, "deposito_apply_queue_entries");
      assert.ok(queued >= 32 && queued < 100, `${queued} entries were queued`);
      open();
      await world.caughtUp(leader);
      assert.ok(readClient(follower.replicated.catalog, clientId));
    }));

  test("a node with a slow catalog stops without waiting for backpressure to ease", (t) =>
    simulate({ tuning }, async (world) => {
      const [leader, follower] = world.roles;
      const open = holdCatalogWrites(t, follower);
      await registerMany(leader, 100);
      const stopped = follower.replicated.stop();
      open();
      await stopped;
    }));
});
