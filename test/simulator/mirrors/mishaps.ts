/**
 * A run in which the catalog and the stores part ways (decision 80). The operator takes only the advised steps.
 *
 *   rollback       The machine and its backup disk return to an earlier state. The mirrors keep the later one.
 *   clone          A copy of the machine and its backup disk runs beside the original, with the same mirrors.
 *   take-over      A server is restored from the backup or from a mirror. Its predecessor is dead, or still at work.
 *   long absence   A mirror is away for longer than the history, and has little room when it returns.
 *
 * After each, every store must get the last change. At the end the history passes, and takes the unknown points along.
 */

import { isFinished, isPoint } from "../../../node/catalog/remotes/backups.ts";
import { backupKey } from "../../../node/remote/backups/backup-object.ts";
import { assertCheck, type CheckName } from "../checkers/violation.ts";
import { failRemote, loseResponses } from "../faults/remotes.ts";
import type { Mishap } from "../plan.ts";
import { type BackedUpStore, findingsOf } from "../points/point-checks.ts";
import { restoreCatalog } from "../points/restore-point.ts";
import { dayMs, hourMs } from "../points/wall-clock.ts";
import { isCollectable, type SimulatedBucket } from "../remote/simulated-bucket.ts";
import type { SeededRandom } from "../runtime/seeded-random.ts";
import { repeatDuring, retryUntilDone, settleTimeoutMs, waitUntil } from "../scenarios/wait-until.ts";
import { openStore } from "./open-store.ts";
import { coverIdOf, type Server } from "./server.ts";
import { SharedStores } from "./shared-stores.ts";

interface Run extends Omit<BackedUpStore, "history"> {
  readonly random: SeededRandom;
  readonly shared: SharedStores;
}

const scripts: Record<Mishap, (run: Run, label: string) => Promise<void>> = {
  rollback: rollBack,
  clone: runClone,
  "take-over": takeOver,
  "long absence": keepMirrorAway,
};

/** Room for the covers and runs that are made while a mirror catches up. */
const spareBytes = 50_000;

export async function runMishaps(store: BackedUpStore, first: Server, random: SeededRandom): Promise<void> {
  const { world } = store;
  const shared = new SharedStores(store, first);
  const run = { ...store, random, shared };
  const play = async () => {
    for (const [at, mishap] of (world.plan.mishaps ?? []).entries()) {
      // Over the slowest line, a run would mostly wait for listings.
      for (const bucket of shared.kept.buckets) bucket.delayMs = Math.min(bucket.delayMs, 10);
      await shared.kept.addMirrors();
      await workFor(run, shared.kept, random.between(1000, 4000));
      await catchUp(run);
      world.trace.record("mishap", mishap);
      await scripts[mishap](run, `twin${at + 1}-`);
    }
    await ageOut(run);
  };
  await repeatDuring(world, play(), 200, async () => random.happens(0.2) && shared.verify());
}

async function rollBack(run: Run, label: string): Promise<void> {
  const { world, shared, random } = run;
  const original = shared.kept;
  await workFor(run, original, random.between(0, 2000));
  const snapshot = await original.copy(label);
  shared.add(snapshot);
  await workFor(run, original, random.between(1000, 5000));
  if (random.happens(0.7)) await catchUp(run);
  shared.stop(original);
  await world.timeline.sleep(random.between(500, 3000));
  await goOnWith(run, snapshot, Promise.resolve());
  world.coverage.count("servers rolled back");
}

async function takeOver(run: Run, label: string): Promise<void> {
  const { world, shared, random } = run;
  const predecessor = shared.kept;
  await workFor(run, predecessor, random.between(0, 3000));
  const isDead = random.happens(0.5);
  if (isDead) shared.stop(predecessor);
  const bucket = random.pick(predecessor.stores);
  const successor = await predecessor.restoreFrom(bucket, label);
  shared.add(successor);
  // The other stores may have later points than this one.
  for (const each of predecessor.stores) shared.statusOf(successor).noteForeignWrite(each, { isRunning: false });
  const end = async () => {
    if (!isDead) await workFor(run, predecessor, random.between(1000, 8000));
    shared.stop(predecessor);
  };
  const ended = end();
  await world.timeline.sleep(random.between(0, 3000));
  await goOnWith(run, successor, ended);
  world.coverage.count(`servers restored from ${bucket.name === predecessor.backup.name ? "the backup" : "a mirror"}`);
}

/** The points that the former server has left may have the only copy of its last changes, so they must stay for now. */
async function goOnWith(run: Run, server: Server, formerEnded: Promise<void>): Promise<void> {
  const { world, shared, random } = run;
  const former = shared.kept;
  const inherited = server.backup.backups.map(({ id }) => id);
  shared.kept = server;
  shared.start(server);
  const work = Promise.all([workFor(run, server, random.between(0, 6000)), formerEnded, watchClosely(run)]);
  await repeatDuring(world, work, 1500, () => disturb(run, server));
  // A restore from a mirror takes frequent points for those of a standby, and slows them down.
  const settings = { backupEveryMs: former.backup.settings.backupEveryMs };
  await retryUntilDone(world, "points are frequent again", () =>
    server.call(({ remotes }) => remotes.set(server.backup.name, { settings })),
  );
  await server.history.change();
  const last = former.backup.backups.filter(isFinished).findLast(isPoint)?.id ?? "";
  // A point that the server has inherited is its own, and expires like any other.
  const holders = server.stores.filter(
    (bucket) => !inherited.includes(last) && shared.unknownIn(bucket).includes(last),
  );
  await catchUp(run);
  for (const bucket of holders)
    assertCheck("PointsKept", shared.unknownIn(bucket).length > 0, () => {
      return `${bucket.name} has lost the last points of ${former.name} within the history`;
    });
}

/** The original needs no operator while the clone runs. */
async function runClone(run: Run, label: string): Promise<void> {
  const { world, shared, random } = run;
  const { objectionMs, probeEveryMs } = world.plan.remoteTuning;
  const original = shared.kept;
  // A copy cannot be told from an original that has only just started.
  await workFor(run, original, objectionMs + 2 * probeEveryMs);
  if (random.happens(0.5)) await catchUp(run);
  const clone = await original.copy(label);
  shared.add(clone);
  shared.clone = clone;
  const work = async () => {
    // The clone gets ahead of an original that is idle.
    await world.timeline.sleep(random.pick([0, 2 * objectionMs]));
    await workFor(run, original, random.between(1000, 6000));
    await catchUp(run, { takesAdvice: false });
  };
  const worked = work();
  await world.timeline.sleep(random.pick([0, 0, 3000]));
  shared.start(clone);
  await repeatDuring(world, worked, 1000, () => change(run, clone));
  shared.stop(clone);
  shared.clone = undefined;
  await original.history.change();
  await catchUp(run);
  world.coverage.count("servers cloned");
}

async function keepMirrorAway(run: Run): Promise<void> {
  const { world, shared, random, clock } = run;
  const server = shared.kept;
  const mirror = server.bucket(random.pick(server.mirrors).name);
  for (let hours = 0; hours < 3; hours++) {
    clock.step(hourMs);
    await server.history.writeLarge();
    await catchUp(run);
  }
  mirror.memory.faults.set("down", 1);
  await server.history.writeLarge();
  const hasOnlyExpired = () => server.backup.backups.every(({ id }) => !mirror.memory.objects.has(backupKey(id)));
  await passHistory(run, `the points on ${mirror.name} expire`, hasOnlyExpired);
  await limitRoom(run, mirror);
  mirror.memory.faults.clear();
  await repeatDuring(world, catchUp(run), 100, async () => {
    const hasCover = mirror.memory.objects.keys().some((key) => coverIdOf(key) !== undefined);
    assertCheck("PointsKept", hasCover, () => `${mirror.name} gives up its last point to make room`);
  });
  mirror.capacityBytes = Number.POSITIVE_INFINITY;
  world.coverage.count("mirrors back from a long absence");
}

/** Leaves room for the mirror's newest point beside all that the backup has, but not for its earlier large files. */
async function limitRoom(run: Run, mirror: SimulatedBucket): Promise<void> {
  const server = run.shared.kept;
  const store = mirror.frozen();
  const { secrets, coverOf } = await openStore(run, server.backup, store);
  const neededKeys: string[] = [];
  // If the mirror left between the arrival of a cover and its note, it keeps the last noted point too.
  for (const id of [
    undefined,
    server.mirrors.find(({ name }) => name === mirror.name)?.backups.findLast(isPoint)?.id,
  ]) {
    const { plan, catalog } = await restoreCatalog(store, secrets, id);
    neededKeys.push(...findingsOf(plan.id, await coverOf(plan.id), catalog).neededKeys);
  }
  const { objects: original } = server.bucket(server.backup.name).memory;
  const bytesOf = (objects: ReadonlyMap<string, Buffer>, isCounted: (key: string) => boolean) =>
    objects.entries().reduce((sum, [key, { length }]) => sum + (isCollectable(key) && isCounted(key) ? length : 0), 0);
  const surplusBytes = () => bytesOf(store.objects, (key) => !neededKeys.includes(key) && !original.has(key));
  await waitUntil(run.world, "the backup frees the large files", settleTimeoutMs, async () => {
    await takeAdvice(run);
    return surplusBytes() > 2 * spareBytes;
  });
  const comingBytes = bytesOf(original, (key) => !store.objects.has(key));
  mirror.capacityBytes = mirror.usedBytes + Math.max(0, comingBytes + spareBytes - surplusBytes());
}

async function ageOut(run: Run): Promise<void> {
  const { world, shared } = run;
  const server = shared.kept;
  const isGone = () => server.stores.every((bucket) => shared.unknownIn(bucket).length === 0);
  const hasUnknown = !isGone();
  await passHistory(run, "the unknown points age out", isGone, "NoSurplus");
  if (hasUnknown) world.coverage.count("unknown points aged out");
  await catchUp(run);
  const isEqual = () => takeAdvice(run).then(() => server.differences().length === 0);
  const state = () => `${server.differences().join()} ${server.describe()}`;
  await waitUntil(world, "each mirror has what the backup has", settleTimeoutMs, isEqual, state, "NoSurplus");
}

/** A point stands for the time until the next one, so it takes two periods with a point in each. */
async function passHistory(run: Run, what: string, isOver: () => boolean, check?: CheckName): Promise<void> {
  const { world, shared, clock, historyMs } = run;
  const server = shared.kept;
  for (const stepMs of [hourMs, historyMs + 8 * dayMs, 2 * dayMs]) {
    if (isOver()) return;
    clock.step(stepMs);
    const steppedAt = clock.nowMs;
    await waitUntil(world, "a point of the new time is made", settleTimeoutMs, async () => {
      await server.history.change();
      await world.timeline.sleep(1000);
      return server.backup.backups.some((each) => isFinished(each) && isPoint(each) && each.at >= steppedAt);
    });
  }
  const state = () => shared.statusOf(server).describe();
  await waitUntil(world, what, settleTimeoutMs, () => takeAdvice(run).then(isOver), state, check);
}

function catchUp(run: Run, { takesAdvice = true } = {}): Promise<void> {
  const status = run.shared.statusOf(run.shared.kept);
  const hasCaughtUp = async () => {
    if (takesAdvice) await takeAdvice(run);
    return status.hasCaughtUp;
  };
  return waitUntil(run.world, "each store has the last change", settleTimeoutMs, hasCaughtUp, () => status.describe());
}

/** Runs each `remote set NAME --take-over` that a problem gives as a step. */
async function takeAdvice(run: Run): Promise<void> {
  const { world, random } = run;
  const { kept } = run.shared;
  if (!random.happens(0.2)) return;
  const status = await kept.call((service) => service.clusterStatus());
  const steps = status.type === "done" ? status.value.problems.flatMap((problem) => problem.steps) : [];
  for (const name of steps.flatMap(({ command }) => command?.match(/ remote set (\S+) --take-over$/)?.[1] ?? [])) {
    world.trace.record("take-over", name);
    run.shared.statusOf(kept).noteTakeOver(kept.bucket(name));
    const { type } = await kept.call(({ remotes }) => remotes.set(name, { takeOver: true }));
    if (type === "done" && name !== kept.backup.name) world.coverage.count("advised take-overs of mirrors");
    await watchClosely(run);
  }
}

/** Right after a start or a take-over, the server learns about a store in several steps. */
async function watchClosely({ world, shared, random }: Run): Promise<void> {
  for (let reads = 0; reads < 8; reads++) {
    await shared.statusOf(shared.kept).verify();
    await world.timeline.sleep(random.between(0, 20 * reads));
  }
}

function workFor(run: Run, server: Server, durationMs: number): Promise<void> {
  return repeatDuring(run.world, run.world.timeline.sleep(durationMs), 700, () => change(run, server));
}

async function change({ clock, random }: Run, { history }: Server): Promise<void> {
  await history.change();
  if (random.happens(0.3)) clock.step(random.between(0, hourMs));
}

/** Briefly kills a node, or fails a line. */
async function disturb({ world, random }: Run, { cluster }: Server): Promise<void> {
  if (random.happens(0.6)) return;
  const node = random.happens(0.5) ? random.pick(cluster.nodes) : undefined;
  node?.crash("kill");
  const undo = node ? () => node.start() : random.pick([failRemote, loseResponses]).inject(world, random);
  await world.timeline.sleep(random.between(100, 1000));
  undo?.();
}
