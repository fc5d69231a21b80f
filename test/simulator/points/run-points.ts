/**
 * A run in which a store in use is backed up for weeks. Each point is restored when it appears, and again later.
 *
 *   1. Nodes crash, the line fails, and days and then hours pass. Files change, and clients read and revert points.
 *   2. Files change over a slow line.
 *   3. The history is damaged, checked and mended. The store rests.
 *   4. A client takes days to read a point.
 *   5. A file does not fit on the remote.
 *   6. The history ages out.
 */

import { OperatorKey } from "../../../node/encryption/operator-key.ts";
import { backupKey } from "../../../node/remote/backups/backup-object.ts";
import { newestKey } from "../../../node/remote/format/keyring.ts";
import { assertCheck, type CheckName } from "../checkers/violation.ts";
import { callNode } from "../clients/call-node.ts";
import { addRemote } from "../clients/remote-operator.ts";
import { SimulatedClient } from "../clients/simulated-client.ts";
import { injectFaultsUntil } from "../faults/inject-faults.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { keysOf } from "../scenarios/remote-restore.ts";
import { pruneRemote } from "../scenarios/remotes.ts";
import { repeatDuring, retryUntilDone, settleTimeoutMs, waitUntil } from "../scenarios/wait-until.ts";
import type { World } from "../world.ts";
import { damageHistory } from "./damage-history.ts";
import { FileHistory } from "./file-history.ts";
import { type BackedUpStore, PointChecks, type Run } from "./point-checks.ts";
import { PointReads } from "./point-reads.ts";
import { listPoint, listPoints, revertFile } from "./readers.ts";
import { dayMs, followStepMs, hourMs, WallClock } from "./wall-clock.ts";

const watchEveryMs = 100;
const backupEveryMs = 1500;

export async function runPoints(world: World): Promise<void> {
  const random = new SeededRandom(world.plan.seed, "points");
  const store = await setUpBackup(world, random);
  const run = { ...store, random, points: new PointChecks(store) };
  await repeatDuring(world, runPhases(run), watchEveryMs, () => run.points.verifyNew());
}

async function runPhases(run: Run): Promise<void> {
  const { world, history, points, clock, random, historyMs } = run;
  const [faults, pages] = [passWeeksWithFaults(run), listPoints(run)];
  await Promise.all([
    repeatDuring(world, faults, random.pick([700, 1500]), async () => {
      if (random.happens(0.3)) await revertFile(run);
      await history.change();
    }),
    repeatDuring(world, faults, 2 * backupEveryMs, () => pages.next()),
  ]);
  await points.verifyAll();
  await advanceOverSlowLine(run);
  await history.removeSomeStable();
  await awaitLastChange(run);
  await damageHistory(run);
  await awaitThinning(run);
  await readForDays(run);
  await advanceWithoutRefusedFile(run);
  clock.step(random.between(0.5, 1.5) * historyMs);
  await awaitThinning(run);
}

export async function setUpBackup(world: World, random: SeededRandom): Promise<BackedUpStore> {
  const clock = new WallClock(world);
  // A revert may wait long for the remote. If its client went on meanwhile, the states would form no sequence.
  world.clientTimeoutMs = 60_000;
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
    else await client.call((service) => service.remotes.set(bucket.name, { historyMs }, { consent: "all" }));
    return false;
  });
  const recoveryKey = newestKey(await keysOf(world, random.pick(remotes.records), random));
  const secrets = { recoveryKey, encryptionKeys: key ? [new OperatorKey(key)] : [] };
  return { world, bucket, clock, history, reads: new PointReads(client, clock), secrets, historyMs };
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

/** A point that is still to come would otherwise need bytes that count as dead. */
function awaitLastChange({ world, points, history }: Run): Promise<void> {
  const hasPresent = () => history.isPresent(points.filesOf(points.listed.at(-1)?.id ?? ""));
  return waitUntil(world, "a point has the last change", settleTimeoutMs, hasPresent);
}

/** Nothing else keeps the point: it is the newest at first, and the next one follows at once. */
async function readForDays(run: Run): Promise<void> {
  const { world, points, clock, random } = run;
  for await (const _ of listPoint(run, points.listed.at(-1)?.id ?? "")) {
    await makePoint(run);
    clock.step(random.between(0.3, 0.99) * dayMs);
    await Promise.all([makePoint(run), world.timeline.sleep(followStepMs + 1)]);
  }
}

/** The model has the file as left out, so each point of its time must lack that file, and no other. */
async function advanceWithoutRefusedFile(run: Run): Promise<void> {
  const { world, bucket, points, history, clock, random, historyMs } = run;
  const name = "files/too-large";
  const { partBytes } = world.plan.remoteTuning;
  bucket.limit = { bytes: 3.25 * partBytes, code: random.pick(["remote-full", "remote-refused"] as const) };
  await history.writeRefused(name, bucket.limit.bytes + random.int(partBytes / 2));
  await makePoint(run, "RefusedFileAlone");
  await awaitLastChange(run);
  const whole = points.lastWithoutGaps;
  for (let round = 0; round < 2; round++) {
    clock.step(random.between(0, historyMs));
    await makePoint(run, "RefusedFileAlone");
    world.coverage.count("points without a refused file");
  }
  let named = "";
  const isNamed = async () => {
    const status = await callNode(world, random.pick(world.nodes).id, (service) => service.clusterStatus());
    const problems = status.type === "done" ? status.value.problems : [];
    const { files, names } = problems.find(({ code }) => code === "remote-refuses-files")?.values ?? {};
    named = `${String(files)}: ${String(names)}`;
    return named.startsWith(`1: ${name} `);
  };
  await waitUntil(world, "a problem names the refused file", settleTimeoutMs, isNamed, () => named, "RefusedFileAlone");
  assertCheck("PointsKept", whole !== undefined && bucket.memory.objects.has(backupKey(whole.id)), () => {
    return `point ${whole?.id}, the last that left out no file, is gone`;
  });
  await history.remove(name);
}

/** Changes files, because an idle store makes no point, and waits for a new one. */
async function makePoint(run: Run, check?: CheckName): Promise<void> {
  const beforeChange = run.clock.nowMs;
  await run.history.change();
  await awaitPointAfter(run, beforeChange, check);
}

function awaitPointAfter({ world, points }: Run, wallMs: number, check?: CheckName): Promise<void> {
  const hasPoint = () => points.listed.some(({ at }) => at >= wallMs);
  const state = () => JSON.stringify(world.checks.remotes.records[0]?.backups.slice(-3));
  return waitUntil(world, "a new point is made", settleTimeoutMs, hasPoint, state, check);
}

async function awaitThinning(run: Run): Promise<void> {
  const { world, bucket, points, random, clock } = run;
  // Thinning trusts a new time once a backup of that time is six hours old.
  await makePoint(run);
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
