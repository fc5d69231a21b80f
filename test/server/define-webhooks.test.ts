import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { DepositoError } from "../../node/base/errors.ts";
import { silentLogger as logger } from "../../node/base/telemetry/logger.ts";
import { defineWebhooks } from "../../node/server/define-webhooks.ts";
import { InProcessCluster } from "../support/in-process-cluster.ts";

const hook = { name: "hook", url: "http://hook.invalid/" };
const none = { webhooks: [], switchedOffWebhooks: [] };
const on = { ...none, webhooks: [hook] };
const off = { ...none, switchedOffWebhooks: ["hook", "unknown"] };

/** Two nodes, and a webhook that variables have defined. `restart` returns the pause that it leaves. */
async function start(t: TestContext) {
  const cluster = await InProcessCluster.start({ nodes: 2 }, t);
  const { service, replication } = cluster.node(0);
  const { webhooks } = service;
  await webhooks.set({ ...hook, clientId: cluster.client, isByConfig: true });
  const changes: string[] = [];
  const restart = async (at: number, declared: Parameters<typeof defineWebhooks>[1]) => {
    await defineWebhooks(
      { service: cluster.node(at).service, logger, onChange: ({ change }) => void changes.push(change) },
      declared,
    );
    await replication.barrier();
    return ((await webhooks.list())[0] ?? assert.fail("no webhook")).pausedFor;
  };
  return { webhooks, replication, changes, restart };
}

test("Defined webhooks: the latest start that names one decides, and only changes are audited", async (t) => {
  const { restart, changes } = await start(t);
  assert.equal(await restart(1, none), undefined);
  assert.equal(await restart(0, off), "operator");
  assert.equal(await restart(1, off), "operator");
  assert.equal(await restart(1, none), "operator");
  assert.equal(await restart(1, on), undefined);
  assert.equal(await restart(0, on), undefined);
  assert.deepEqual(changes, ["pause-webhook", "set-webhook"]);
});

test("Defined webhooks: switching off and on ends no pause from before or between", async (t) => {
  const { restart, replication, webhooks } = await start(t);
  for (const pausedFor of ["operator", "restored", "copied"] as const)
    for (const first of [on, off]) {
      await restart(0, first);
      await replication.propose({ type: "set-webhook", name: "hook", pausedFor });
      assert.deepEqual([await restart(0, off), await restart(1, on)], [pausedFor, pausedFor]);
      await webhooks.resume("hook");
    }
});

test("Defined webhooks: resuming outlasts the restart of a disk, and adding that of a machine too", async (t) => {
  const { restart, webhooks } = await start(t);
  await restart(0, off);
  await webhooks.resume("hook");
  assert.equal(await restart(1, { ...off, areWebhooksApplied: true }), undefined);
  assert.equal(await restart(1, off), "operator");
  await webhooks.set(hook);
  assert.equal(await restart(1, off), undefined);
});

test("Defined webhooks: a definition that cannot be stored pauses only a former address", async (t) => {
  const { restart, webhooks } = await start(t);
  t.mock.method(webhooks, "set", () => Promise.reject(new DepositoError("encryption-key-missing", "no key")));
  assert.equal(await restart(0, on), undefined);
  assert.equal(await restart(0, { ...none, webhooks: [{ ...hook, url: "http://moved.invalid/" }] }), "operator");
});
