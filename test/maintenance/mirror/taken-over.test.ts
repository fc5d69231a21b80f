/** Work on a mirror can take hours, and another cluster may take the mirror over meanwhile. */

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { type TestContext, test } from "node:test";
import type { RemoteCall } from "../../remote/support/memory-remote.ts";
import { signal } from "../remote/support/remote-cluster.ts";
import { largeBytes, startWithBackup } from "./support.ts";

async function start(t: TestContext) {
  const far = await startWithBackup(t, { probeEveryMs: 1000, listEveryMs: 86_400_000 });
  const first = await far.save({ first: 100 });
  await far.addMirror("cloud");
  await far.untilMirrored("cloud");
  await far.cluster.pass(5000);
  const cloud = far.store("cloud");
  /** Takes the mirror over during the first call that matches. The returned function lets that call go on. */
  const takeOverDuring = (matches: (call: RemoteCall) => boolean) => {
    const answer = Promise.withResolvers<void>();
    let isTaken = false;
    cloud.beforeCall = async (call) => {
      if (isTaken || !matches(call)) return;
      isTaken = true;
      cloud.objects.set(`marks/${"9".repeat(15)}-${randomUUID()}`, Buffer.alloc(0));
      await answer.promise;
    };
    return async (delayMs: number) => {
      await far.cluster.until(() => isTaken, "the mirror is taken over");
      await far.cluster.pass(delayMs);
      answer.resolve();
      await far.cluster.pass(5000);
    };
  };
  return { ...far, first, cloud, takeOverDuring };
}

const isListing = ({ method, key }: RemoteCall, prefix: string) => method === "list" && key === prefix;

test("Mirror: emptying it stops at a take-over, and leaves the new owner's objects", async (t) => {
  const { remotes, settle, cloud, dataKeys, takeOverDuring } = await start(t);
  const before = dataKeys("cloud");
  const answerAfter = takeOverDuring((call) => isListing(call, "data/"));

  await Promise.all([settle(remotes.mirrors.remove("cloud", { deletesObjects: true })), answerAfter(0)]);

  assert.deepEqual([dataKeys("cloud"), cloud.objects.has("owner")], [before, true]);
});

test("Mirror: a prune keeps an unknown point if the mirror is taken over after the prune began", async (t) => {
  const { remotes, cloud, coverIds, takeOverDuring } = await start(t);
  const unknown = randomUUID();
  cloud.objects.set(`backups/${unknown}`, Buffer.from("a point of another cluster"));
  const answerAfter = takeOverDuring((call) => isListing(call, "backups/"));

  const pruning = remotes.prune("cloud", { isDryRun: false, after: undefined, signal });

  await Promise.all([assert.rejects(pruning, /cannot prune: another server/), answerAfter(0)]);
  assert.ok(coverIds("cloud").includes(unknown));
});

test("Mirror: an expired point stays if a take-over is found while the points are listed", async (t) => {
  const { remotes, settle, save, first, coverIds, takeOverDuring } = await start(t);
  await settle(remotes.set("usb", { historyMs: 0 }, { consent: "all" }));
  const answerAfter = takeOverDuring((call) => isListing(call, "backups/") && coverIds("cloud").length > 1);

  await save({ second: 100 });
  await answerAfter(3000);

  assert.ok(coverIds("cloud").includes(first));
});

test("Mirror: no further object is copied once a take-over is found", async (t) => {
  const { save, dataKeys, takeOverDuring } = await start(t);
  const before = dataKeys("cloud").length;
  const answerAfter = takeOverDuring(({ key }) => key.startsWith("data/") && key !== "data/");

  await save({ second: largeBytes, third: largeBytes, fourth: largeBytes });
  await answerAfter(3000);

  assert.equal(dataKeys("cloud").length, before + 1);
});
