import assert from "node:assert/strict";
import { test } from "node:test";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";
import { isLongForm } from "../../support/long-form.ts";
import { offsite } from "./support/remote-cluster.ts";

/** A divisor of the jobs' intervals, which a step would otherwise lengthen. */
const stepMs = 5000;

test("Listings: a change every three minutes stays within Backblaze's free 2,500 a day", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 1, defaultReplicas: 1, reconciling: true }, t);
  await cluster.node(0).service.remotes.add({ ...offsite, isBackup: true });
  const use = async (hours: number) => {
    for (let minutes = 0; minutes < 60 * hours; minutes += 3) {
      await cluster.deposit(0, "files/notes", someBytes(100));
      await cluster.pass(90_000, stepMs);
      await cluster.retrieve(0, "files/notes");
      await cluster.pass(90_000, stepMs);
    }
  };
  // Garbage collection begins after an hour, and hourly points expire after a day.
  const [warmUpHours, hours] = isLongForm ? [25, 24] : [1.5, 1];
  await use(warmUpHours);
  const { calls } = cluster.remote;
  calls.length = 0;
  await use(hours);

  const keysOf = (pattern: RegExp) => calls.flatMap(({ method, key }) => (pattern.test(`${method} ${key}`) ? key : []));
  const daily = (pattern: RegExp) => (keysOf(pattern).length * 24) / hours;
  t.diagnostic(
    ["list", "get", "put", "delete"].map((method) => `${daily(new RegExp(`^${method}`))} ${method}`).join(", "),
  );
  assert.equal(new Set(keysOf(/^put backups/)).size, 4 * hours);
  assert.ok(daily(/^delete backups/) > 0 && daily(/^delete data/) > 0);
  assert.ok(daily(/^list/) < 2500, `${daily(/^list/)} listings a day`);
});
