/**
 * A run in which the backup of a store in use is copied to mirrors. Whatever a bucket holds must restore from it alone.
 *
 *   1. Nodes crash, the lines fail, and days pass. Files change and are reverted. An operator rotates the key, and
 *      promotes mirrors.
 *   2. A mirror is away while the key is rotated and the history is thinned.
 *   3. A mirror is promoted while files change.
 *   4. The store rests.
 *
 * At random moments, the status is compared with a restore from each store. A plan with mishaps runs those instead.
 */

import type { MirrorRecord } from "../../../node/catalog/model/remote-types.ts";
import type { Service } from "../../../node/service/service.ts";
import { callNode } from "../clients/call-node.ts";
import { injectFaultsUntil } from "../faults/inject-faults.ts";
import type { BackedUpStore } from "../points/point-checks.ts";
import { revertFile } from "../points/readers.ts";
import { setUpBackup } from "../points/run-points.ts";
import { hourMs } from "../points/wall-clock.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { pruneRemote } from "../scenarios/remotes.ts";
import { repeatDuring, settleTimeoutMs, waitUntil } from "../scenarios/wait-until.ts";
import type { World } from "../world.ts";
import { MirrorChecks } from "./mirror-checks.ts";
import { runMishaps } from "./mishaps.ts";
import { Server } from "./server.ts";
import { StatusChecks } from "./status-checks.ts";

interface Run extends BackedUpStore {
  readonly random: SeededRandom;
  readonly server: Server;
  readonly points: MirrorChecks;
}

const watchEveryMs = 100;

export async function runMirrors(world: World): Promise<void> {
  const random = new SeededRandom(world.plan.seed, "mirrors");
  const store = await setUpBackup(world, random);
  const server = new Server(store);
  if (world.plan.mishaps?.length) return await runMishaps(store, server, random);
  const points = new MirrorChecks(store);
  const status = new StatusChecks(store, server, (bucket) => points.frozen(bucket));
  const moments = new SeededRandom(world.plan.seed, "moments");
  const phases = runPhases({ ...store, random, server, points });
  await Promise.all([
    repeatDuring(world, phases, watchEveryMs, () => points.verifyChanges()),
    repeatDuring(world, phases, 200, async () => moments.happens(0.1) && status.verify()),
  ]);
}

async function runPhases(run: Run): Promise<void> {
  const { world, history, points, random } = run;
  await run.server.addMirrors();
  const faults = injectFaultsUntil(world, world.timeline.nowMs + world.plan.durationMs);
  await Promise.all([
    whileInUse(run, faults),
    repeatDuring(world, faults, 2000, () => operate(run)),
    repeatDuring(world, faults, 1000, async () => random.happens(0.1) && points.verifyAll()),
  ]);
  for (const bucket of world.buckets) {
    bucket.heal();
    // Over the slowest line, a mirror copies less than the store writes.
    bucket.delayMs = 1;
  }
  await history.removeSomeStable();
  await whileInUse(run, takeMirrorAway(run));
  await whileInUse(run, promote(run, random.pick(points.mirrors)));
  await awaitRest(run);
  await points.verifyAll();
}

function whileInUse(run: Run, work: Promise<void>): Promise<void> {
  const { world, history, clock, random, historyMs } = run;
  return repeatDuring(world, work, 1000, async () => {
    if (random.happens(0.2)) await revertFile(run);
    await history.change();
    if (random.happens(0.2)) clock.step(random.between(0, random.pick([3 * hourMs, historyMs / 3])));
  });
}

/** Any of these may fail. */
async function operate(run: Run): Promise<void> {
  const { world, points, random } = run;
  const { name } = random.pick(points.mirrors);
  if (random.happens(0.2)) await call(world, random, ({ mirrors }) => mirrors.promote(name));
  else if (random.happens(0.05)) await call(world, random, ({ mirrors }) => mirrors.cancel(name));
  else if (random.happens(0.25)) await rotateKey(run);
}

async function rotateKey({ world, points, random }: Run): Promise<boolean> {
  const { type } = await call(world, random, (remotes) => remotes.set(points.backup.name, { rotateKey: true }));
  if (type === "done") world.coverage.count("keys of mirrors rotated");
  return type === "done";
}

/** It returns with an old key, and with points whose objects the backup has deleted. */
async function takeMirrorAway(run: Run): Promise<void> {
  const { world, points, random } = run;
  const { faults } = world.bucket(random.pick(points.mirrors).bucket).memory;
  faults.set("down", 1);
  await waitUntil(world, "the key is rotated", settleTimeoutMs, () => rotateKey(run));
  await world.timeline.sleep(world.plan.remoteTuning.listEveryMs + 2000);
  faults.clear();
}

function promote({ world, server, points, random }: Run, { name }: MirrorRecord): Promise<void> {
  const isBackup = async () => {
    if (points.mirrors.every(({ state }) => state === "active"))
      await call(world, random, ({ mirrors }) => mirrors.promote(name));
    return points.backup.name === name;
  };
  return waitUntil(world, `${name} is the backup`, settleTimeoutMs, isBackup, () => server.describe());
}

async function awaitRest({ world, server, points, history, random }: Run): Promise<void> {
  const hasCaughtUp = () =>
    points.mirrors.every(({ backups }) => history.isPresent(points.filesOf(backups.at(-1)?.id ?? "")));
  await waitUntil(world, "each mirror has the last change", settleTimeoutMs, hasCaughtUp, () => server.describe());
  const isEqual = async () => {
    for (const bucket of world.buckets.filter((each) => points.hasStrayCover(each)))
      await pruneRemote(world, random.pick(world.nodes).id, bucket.name);
    return server.differences().length === 0;
  };
  const state = () => `${server.differences().join()} ${server.describe()}`;
  await waitUntil(world, "each mirror has what the backup has", settleTimeoutMs, isEqual, state, "NoSurplus");
}

function call(world: World, random: SeededRandom, action: (remotes: Service["remotes"]) => Promise<unknown>) {
  return callNode(world, random.pick(world.nodes).id, ({ remotes }) => action(remotes));
}
