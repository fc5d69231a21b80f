/** The leader's jobs on whole nodes. The tests of each job cover its cases; these show that they outlive a leader. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { type ScriptedNode, simulate } from "../../simulator/scripted-world.ts";
import { grantOf } from "../../support/grants.ts";
import { chunksOf, noPreconditions } from "../../support/in-process-cluster.ts";

/** Deposits files with the default count of 2. */
async function depositFiles({ service, replicated }: ScriptedNode, count: number): Promise<void> {
  const { client } = await service.registerClient("tests");
  const depositing = Array.from({ length: count }, (_, at) =>
    service.deposit({
      grant: grantOf(replicated.catalog, client.clientId),
      name: parseFileName(`f${at}`),
      body: chunksOf(Buffer.of(at)),
      declaredBytes: 1,
      declaredSha256: undefined,
      metadata: {},
      preconditions: noPreconditions,
      expectsContinue: false,
      sendContinue: () => undefined,
    }),
  );
  await Promise.all(depositing);
}

function replicasOn({ replicated }: ScriptedNode, { id }: ScriptedNode): number {
  const { present = 0, missing = 0 } = replicated.totals().nodes.get(id) ?? {};
  return present + missing;
}

test("Repair: the replicas of a dead leader are rebuilt after the grace period, and are surplus when it returns", () =>
  simulate({}, async (world) => {
    const [gone, other] = world.roles;
    await depositFiles(gone, 10);
    await world.caughtUp(gone);
    const held = replicasOn(other, gone);
    assert.ok(held > 0);
    gone.machine.crash("kill");
    await world.world.timeline.sleep(gone.machine.config.repair.graceMs - 1000);
    assert.equal(other.replicated.totals().missing, 0, "nothing moves within the grace period");
    await world.until("all replicas are on other nodes", () => replicasOn(other, gone) === 0);
    const { present, nodes } = other.replicated.totals();
    assert.deepEqual([present, nodes.get(gone.id)?.pendingDeletion], [20, held]);
    await world.start(gone);
    await world.until("it has deleted them", () => !other.replicated.totals().nodes.get(gone.id)?.pendingDeletion);
  }));

test("Drain: a new leader continues it, and the empty node remains a voter", () =>
  simulate({}, async (world) => {
    const [first, ...others] = world.roles;
    await depositFiles(first, 10);
    const drained = others.find((node) => replicasOn(first, node) > 0) ?? assert.fail();
    await first.service.drainMember(drained.id, { cancel: false });
    assert.ok(replicasOn(first, drained) > 0);
    first.machine.crash("kill");
    await world.ready();
    await world.start(first);
    await world.until("all replicas are on other nodes", () => replicasOn(drained, drained) === 0);
    assert.equal(drained.replicated.totals().present, 20);
    assert.ok(drained.replicated.configuration().voters.includes(drained.id));
  }));
