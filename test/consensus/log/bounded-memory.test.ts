import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import { newClientId } from "../../../node/base/ids.ts";
import { readClient } from "../../../node/catalog/tables/read-rows.ts";
import { examples } from "../../support/long-form.ts";
import { metricValue } from "../../support/metric-value.ts";
import { registerClient } from "../support/node-disk.ts";
import { ReplicationGroup, type RunningNode, slowTimings } from "../support/replication-group.ts";

const limits = { syncEveryEntries: 64, keepEntries: 64, maxUnappliedEntries: 128 };

/** The current value of one of the node's metrics. */
async function metricOf({ metrics }: RunningNode, name: string): Promise<number> {
  return metricValue(await metrics.metrics(), name) ?? assert.fail(`no ${name}`);
}

/** Proposes `count` changes in batches of 50, and calls `sample` after each batch. */
async function load(node: RunningNode, count: number, sample: () => Promise<void>): Promise<void> {
  for (let done = 0; done < count; done += 50) {
    await Promise.all(Array.from({ length: 50 }, () => node.replicated.propose(registerClient())));
    await sample();
  }
}

async function leaderAndFollower(t: TestContext) {
  const group = await ReplicationGroup.start(t, 3, limits, slowTimings);
  const leader = await group.leader();
  const follower = group.nodes.find(({ id }) => id !== leader.id);
  assert.ok(follower);
  return { group, leader, follower };
}

/** Blocks the node's catalog writes until the returned function is called. */
function holdCatalogWrites(t: TestContext, { stores }: RunningNode): () => void {
  const { catalog } = stores;
  const { write } = catalog;
  const { promise: opened, resolve: open } = Promise.withResolvers<void>();
  t.mock.method(catalog, "write", async (...args: Parameters<typeof write>) => {
    await opened;
    return write.apply(catalog, args);
  });
  return open;
}

describe("bounded memory under load", () => {
  test("a disconnected follower makes neither the leader's queues nor its log grow", async (t) => {
    const { group, leader, follower } = await leaderAndFollower(t);
    group.disconnect(follower.id);
    let sentEntries = 0;
    group.deliveryDelays = (from, to, frame) => {
      const isAppend = frame.type === "raft" && frame.message.type === "append-request";
      if (from === leader.id && to === follower.id && isAppend) sentEntries += frame.message.entries.length;
      return [0];
    };
    const seen = { kept: 0, unwritten: 0, unapplied: 0, proposals: 0 };
    await load(leader, examples(1000, 3000), async () => {
      seen.kept = Math.max(seen.kept, await metricOf(leader, "deposito_log_entries"));
      seen.unwritten = Math.max(seen.unwritten, await metricOf(leader, "deposito_log_unwritten_entries"));
      seen.unapplied = Math.max(seen.unapplied, await metricOf(leader, "deposito_apply_queue_entries"));
      seen.proposals = Math.max(seen.proposals, await metricOf(leader, "deposito_proposals_pending"));
    });
    // The log holds the entries retained for lagging followers, plus those applied since the last catalog sync.
    assert.ok(seen.kept <= 64 + 64 + 64 + 50, `${seen.kept} entries kept`);
    assert.ok(seen.unwritten <= 50 && seen.unapplied <= 128 + 50, JSON.stringify(seen));
    assert.equal(seen.proposals, 0, "every proposal has its outcome");
    assert.ok(sentEntries <= 64 * 50, `${sentEntries} entries were sent to the disconnected follower`);
    group.deliveryDelays = () => [0];
    group.reconnect(follower.id);
    await group.until("the follower has caught up", () => follower.replicated.applied >= leader.replicated.applied);
  });

  test("a follower with a slow catalog stops accepting entries, and the other nodes continue", async (t) => {
    const { group, leader, follower } = await leaderAndFollower(t);
    const open = holdCatalogWrites(t, follower);
    let maxQueued = 0;
    const clientId = newClientId();
    try {
      await load(leader, examples(1000, 3000), async () => {
        maxQueued = Math.max(maxQueued, await metricOf(follower, "deposito_apply_queue_entries"));
      });
      await leader.replicated.propose(registerClient(clientId));
    } finally {
      open();
    }
    assert.ok(maxQueued >= 128, `only ${maxQueued} entries were queued: the catalog was never slow`);
    assert.ok(maxQueued < 600, `${maxQueued} entries were queued`);
    await group.until("the follower has caught up", () => follower.replicated.applied >= leader.replicated.applied);
    await follower.replicated.barrier();
    assert.ok(readClient(follower.replicated.catalog, clientId));
    assert.deepEqual(follower.fatal, []);
  });

  test("a node with a slow catalog stops without waiting for backpressure to ease", async (t) => {
    const { group, leader, follower } = await leaderAndFollower(t);
    const open = holdCatalogWrites(t, follower);
    await load(leader, 500, async () => undefined);
    const stopped = group.stop(follower.id);
    open();
    await stopped;
    assert.deepEqual(follower.fatal, []);
  });
});
