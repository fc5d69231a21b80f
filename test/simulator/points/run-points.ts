/**
 * A run in which a store in use is backed up for weeks. Each point is restored when it appears, and again later.
 *
 *   set-up ─► crashes, a failing line, days and then hours pass ─► a slow line ─► rest ─► the history ages out
 *             └──────────────────────── files change ───────────────────────┘
 */

import { OperatorKey } from "../../../node/encryption/operator-key.ts";
import { newestKey } from "../../../node/remote/format/keyring.ts";
import { assertCheck } from "../checkers/violation.ts";
import { addRemote } from "../clients/remote-operator.ts";
import { SimulatedClient } from "../clients/simulated-client.ts";
import { injectFaultsUntil } from "../faults/inject-faults.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { keysOf } from "../scenarios/remote-restore.ts";
import { pruneRemote } from "../scenarios/remotes.ts";
import { repeatDuring, retryUntilDone, settleTimeoutMs, waitUntil } from "../scenarios/wait-until.ts";
import type { World } from "../world.ts";
import { FileHistory } from "./file-history.ts";
import { type BackedUpStore, PointChecks } from "./point-checks.ts";
import { dayMs, hourMs, WallClock } from "./wall-clock.ts";

interface Run extends BackedUpStore {
  readonly random: SeededRandom;
  readonly points: PointChecks;
}

const watchEveryMs = 100;
const backupEveryMs = 1500;

export async function runPoints(world: World): Promise<void> {
  const random = new SeededRandom(world.plan.seed, "points");
  const store = await setUp(world, random);
  const run = { ...store, random, points: new PointChecks(store) };
  await repeatDuring(world, runPhases(run), watchEveryMs, () => run.points.verifyNew());
}

async function runPhases(run: Run): Promise<void> {
  const { world, history, points, clock, random, historyMs } = run;
  await repeatDuring(world, passWeeksWithFaults(run), random.pick([700, 1500]), () => history.change());
  await points.verifyAll();
  await advanceOverSlowLine(run);
  await awaitThinning(run);
  clock.step(random.between(0.5, 1.5) * historyMs);
  await awaitThinning(run);
}

async function setUp(world: World, random: SeededRandom): Promise<BackedUpStore> {
  const clock = new WallClock(world);
  const key = random.happens(0.5) ? { name: "simulated", bytes: Buffer.alloc(32, 1) } : undefined;
  for (const node of world.nodes) {
    if (key) node.config = { ...node.config, encryptionKey: `${key.name}:${key.bytes.toString("base64")}` };
    node.start();
  }
  const client = await SimulatedClient.register(world, random, () => false);
  assertCheck("Liveness", client !== undefined, () => "no client is registered");
  if (key)
    await retryUntilDone(world, "the store encrypts every new file", () =>
      client.call((service) => service.setStoreSettings({ encryption: "s3" })),
    );
  const history = new FileHistory(world, client, clock);
  await history.fill();

  const bucket = random.pick(world.buckets);
  const historyMs = random.pick([2, 7, 30]) * dayMs;
  const { remotes } = world.checks;
  await waitUntil(world, "the backup has a history", settleTimeoutMs, async () => {
    const [record] = remotes.records;
    if (record?.historyMs === historyMs) return true;
    if (record === undefined)
      await addRemote(world, bucket.name, random, { isBackup: true, backupEveryMs, scrubRequestsPerDay: 100 });
    else await client.call((service) => service.remotes.set(bucket.name, { historyMs }));
    return false;
  });
  const recoveryKey = newestKey(await keysOf(world, random.pick(remotes.records), random));
  const secrets = { recoveryKey, encryptionKeys: key ? [new OperatorKey(key)] : [] };
  return { world, bucket, clock, history, secrets, historyMs };
}

async function passWeeksWithFaults({ world, clock, random, historyMs }: Run): Promise<void> {
  const { timeline, plan } = world;
  const deadlineMs = timeline.nowMs + plan.durationMs;
  await repeatDuring(world, injectFaultsUntil(world, deadlineMs), backupEveryMs, async () => {
    const isEarly = deadlineMs - timeline.nowMs > plan.durationMs / 2;
    if (random.happens(0.6)) clock.step(random.between(0, isEarly ? historyMs / 3 : 3 * hourMs));
  });
}

/** The index is replaced about as fast as it can be uploaded, so a point cannot wait for an empty backlog. */
async function advanceOverSlowLine(run: Run): Promise<void> {
  const { world, bucket, clock, history } = run;
  bucket.heal();
  bucket.delayMs = 80;
  await history.change();
  clock.step(hourMs);
  await repeatDuring(world, awaitPointAfter(run, clock.nowMs), 300, () => history.change());
  bucket.restoreSpeed();
}

function awaitPointAfter({ world, points }: Run, wallMs: number): Promise<void> {
  const hasPoint = () => points.listed.some(({ at }) => at >= wallMs);
  const state = () => JSON.stringify(world.checks.remotes.records[0]?.backups.slice(-3));
  return waitUntil(world, "a new point is made", settleTimeoutMs, hasPoint, state);
}

async function awaitThinning(run: Run): Promise<void> {
  const { world, bucket, points, random, clock, history } = run;
  // Thinning trusts a new time once a backup of that time is six hours old.
  const lastChangeAt = clock.nowMs;
  await history.change();
  await awaitPointAfter(run, lastChangeAt);
  clock.step(7 * hourMs);
  const isThinned = async () => {
    if (points.surplus().some((key) => points.strays.has(key)))
      await pruneRemote(world, random.pick(world.nodes).id, bucket.name);
    return points.surplus().length === 0;
  };
  const state = () => points.surplus().join();
  await waitUntil(world, "what no point needs is gone", settleTimeoutMs, isThinned, state, "NoSurplus");
  await points.verifyAll();
}
