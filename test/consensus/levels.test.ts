import assert from "node:assert/strict";
import { test } from "node:test";
import { hasCode } from "../../node/base/errors.ts";
import type { Sha256 } from "../../node/base/ids.ts";
import { currentLevel, firstLevel } from "../../node/catalog/model/level.ts";
import { readClient, readLevel } from "../../node/catalog/tables/read-rows.ts";
import { firstReleaseFounding } from "../support/first-release-founding.ts";
import { register } from "./support/clients.ts";
import { fastTimings, ReplicationGroup } from "./support/replication-group.ts";

const hourMs = 3_600_000;

test("Level: new commands are refused during a rolling upgrade, and every node accepts them afterwards", async (t) => {
  const group = await ReplicationGroup.start(t, 3, {}, fastTimings, hourMs, (mixed) => {
    mixed.createWrites = firstReleaseFounding;
    for (const id of mixed.ids) mixed.levels.set(id, firstLevel);
  });
  const { id: leader } = await group.leader();
  const clientId = await register(group.node(leader));
  const sealedSecret = Buffer.from("sealed");
  const seal = { type: "seal-secret", clientId, secretHash: "a".repeat(64) as Sha256, sealedSecret } as const;
  for (const id of group.ids) {
    for (const { replicated } of group.nodes)
      await assert.rejects(replicated.propose(seal), (error) => hasCode(error, "no-quorum"));
    await register(group.node(id));
    await group.stop(id);
    group.levels.set(id, currentLevel);
    await group.startNode(id);
    await group.leader();
  }
  const raised = { type: "raise-level", level: currentLevel } as const;
  assert.deepEqual(await (await group.leader()).replicated.propose(raised), { type: "done" });
  await group.until("all nodes are at the current level", () =>
    group.nodes.every(({ replicated }) => readLevel(replicated.catalog) === currentLevel),
  );
  for (const { replicated } of group.nodes) assert.deepEqual(await replicated.propose(seal), { type: "done" });
  const label = "upgraded";
  assert.deepEqual(await group.node(leader).replicated.propose({ type: "edit-client", clientId, label }), {
    type: "done",
  });
  await group.caughtUp(leader);
  for (const { replicated, fatal } of group.nodes) {
    assert.equal(readClient(replicated.catalog, clientId)?.label, label);
    assert.deepEqual(fatal, []);
  }
});

test("Level: a node that does not support the raised level exits with an explanation", async (t) => {
  const group = await ReplicationGroup.start(t, 3);
  const { id, replicated } = await group.leader();
  const behind = group.ids.find((each) => each !== id);
  assert.ok(behind !== undefined);
  // Proposed the way a node of the next release would.
  void replicated.propose({ type: "raise-level", level: currentLevel + 1 }).catch(() => undefined);
  const error = await group.node(behind).died;
  assert.ok(hasCode(error, "data-directory-foreign"));
  assert.match(error.message, /newer deposito/);
  assert.equal(readLevel(group.node(behind).replicated.catalog), currentLevel);
});
