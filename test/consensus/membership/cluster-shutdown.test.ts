import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { hasCode } from "../../../node/base/errors.ts";
import { readClient } from "../../../node/catalog/tables/read-rows.ts";
import { others, register } from "../support/clients.ts";
import { registerClient } from "../support/node-disk.ts";
import { ReplicationGroup } from "../support/replication-group.ts";

/** Longer than any test, so code that waits for this timeout hangs the test. */
const hourMs = 3_600_000;

describe("replicated catalog: the whole cluster stops", () => {
  test("a leader whose majority has stopped skips the handover, and immediately fails requests that need a majority", async (t) => {
    const group = await ReplicationGroup.start(t, 3, { quorumTimeoutMs: hourMs });
    const leader = await group.leader();
    const gone = others(group, leader.id);
    for (const { id } of gone) group.disconnect(id);
    const waiting = [leader.replicated.propose(registerClient()), leader.replicated.barrier()];
    const rejections = waiting.map((each) => assert.rejects(each, (error) => hasCode(error, "no-quorum")));
    const handedOver = leader.replicated.handOverLeadership(hourMs);
    for (const { id } of gone) leader.replicated.peerRefused(id);
    await Promise.all([handedOver, ...rejections]);
    await leader.replicated.handOverLeadership(hourMs);
  });

  test("one stopped peer does not prevent the handover, and a peer that reconnects counts again", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    const leader = await group.leader();
    const [one, two] = others(group, leader.id);
    assert.ok(one && two);
    leader.replicated.peerRefused(one.id);
    leader.replicated.peerConnected(one.id);
    leader.replicated.peerRefused(two.id);
    const clientId = await register(leader);
    await leader.replicated.handOverLeadership(10_000);
    assert.notEqual(leader.replicated.raft().role, "leader");
    await leader.replicated.barrier();
    assert.ok(readClient(leader.replicated.catalog, clientId), "the node still serves reads");
  });
});
