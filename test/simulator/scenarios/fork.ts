/**
 * Ends a run with a second cluster on the same remotes. Clients replace and delete cold files in both.
 *
 *   kind        the twin is                                the original   who takes over
 *   copy        a copy of every disk                       runs on        either, halfway
 *   rollback    the same, started later                    is killed      the twin, halfway
 *   restore     one node, from a backup file               runs on        either, halfway
 *   rehearsal   one node, from a remote with --read-only   runs on        nobody
 *   take-over   one node, from a remote with --take-over   runs on        the twin, as it starts and again halfway
 */

import type { BlobId, NodeId } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { Keyring } from "../../../node/remote/format/keyring.ts";
import { ownerKey } from "../../../node/remote/layout.ts";
import { ForkChecks, type ForkSide } from "../checkers/forks.ts";
import { assertCheck } from "../checkers/violation.ts";
import { type Credentials, callNode } from "../clients/call-node.ts";
import { addRemote, setRemoteRule } from "../clients/remote-operator.ts";
import { noPreconditions, SimulatedClient } from "../clients/simulated-client.ts";
import { delayRequests, failRemote, fillRemote, loseResponses } from "../faults/remotes.ts";
import type { ForkKind } from "../plan.ts";
import { isCollectable } from "../remote/simulated-bucket.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { createTwin, soleMember, type Twin } from "../twin.ts";
import type { World } from "../world.ts";
import { restoreDirectories, sourceOf, takeBackup } from "./backup-restore.ts";
import { copyDisks } from "./directory-copy.ts";
import { maxAppliedIndex } from "./outgrown-catalog.ts";
import { keysOf, planRestoreFrom } from "./remote-restore.ts";
import { awaitRemoteReplicas, pruneRemote } from "./remotes.ts";
import { retryUntilDone, settleTimeoutMs, waitUntil } from "./wait-until.ts";

const never = new AbortController().signal;
const namesPerRemote = 4;

interface Side extends ForkSide {
  readonly cluster: World | Twin;
  readonly client: SimulatedClient;
  /** With their contents. */
  readonly acknowledged: Map<BlobId, string>;
  isStopped: boolean;
}

export async function forkCluster(world: World, members: readonly NodeId[]): Promise<void> {
  const { plan, timeline } = world;
  const kind = plan.fork;
  if (kind === undefined || world.hasDamage) return;
  const random = new SeededRandom(plan.seed, "fork");
  const credentials = await makeColdFiles(world, members, random);
  const keys = new Map<string, Keyring>();
  for (const record of world.checks.remotes.records) keys.set(record.bucket, await keysOf(world, record, random));
  const checks = new ForkChecks(world, keys);
  const join = (name: string, cluster: World | Twin): Side => {
    const client = new SimulatedClient(cluster, new SeededRandom(plan.seed, `client of ${name}`), credentials);
    const state = {
      acknowledged: new Map(),
      mayOwn: true,
      takingOver: new Set<string>(),
      inherited: new Set<string>(),
      isStopped: false,
    };
    const side: Side = { name, cluster, client, checks: cluster.checks, ...state };
    cluster.watchRequest = checks.add(side);
    return side;
  };

  // Sometimes the original is idle at first, so that the copy wins, and has the time to delete.
  const original = join("the original", world);
  const isIdle = kind === "copy" && random.happens(0.4);
  const idleMs = isIdle ? plan.remoteTuning.objectionMs + 5000 : 0;
  let isDone = false;
  const work = [changeFiles(world, original, idleMs, () => isDone)];
  await timeline.sleep(random.between(0, 2000));
  world.trace.record("fork", kind);
  const twin = join("the twin", await makeTwin(world, members, kind, random));
  twin.mayOwn = kind !== "restore" && kind !== "rehearsal";
  if (kind === "take-over") for (const { name } of world.buckets) twin.takingOver.add(name);
  if (kind === "copy" || kind === "take-over")
    for (const { memory } of world.buckets)
      for (const key of memory.objects.keys().filter(isCollectable)) twin.inherited.add(key);
  await timeline.sleep(isIdle ? 0 : random.between(0, 5000));
  if (kind === "rollback") stop(original);
  // Only its own catalog then tells a rehearsal that the remote is not free.
  if (kind === "rehearsal" && random.happens(0.5)) random.pick(world.buckets).memory.objects.delete(ownerKey);
  for (const node of twin.cluster.nodes) node.start();
  work.push(
    changeFiles(world, twin, 0, () => isDone),
    injectFaults(world, [original, twin], () => isDone),
  );

  await timeline.sleep(idleMs + random.between(3000, 8000));
  const isOriginalKept = kind === "rehearsal" || ((kind === "copy" || kind === "restore") && random.happens(0.4));
  const [kept, other] = isOriginalKept ? [original, twin] : [twin, original];
  if (kind !== "rehearsal") await takeOver(world, kept, random);
  await timeline.sleep(random.between(8000, 16_000));
  isDone = true;
  await Promise.all(work);
  stop(other);
  // This also decides each change whose response was lost.
  await retryUntilDone(world, "a file is deposited after a fork", () => depositCold(kept.client, "last", "last"));
  for (const { name } of world.buckets)
    await retryUntilDone(world, `${name} is pruned after a fork`, () =>
      pruneRemote(kept.cluster, random.pick(kept.cluster.nodes).id, name),
    );
  await readAcknowledged(world, kept);
  stop(twin);
  world.coverage.count(`forks by ${kind}`);
}

/** Adds the remotes again, and gives a new client cold files on each, which the backups list. */
async function makeColdFiles(world: World, members: readonly NodeId[], random: SeededRandom): Promise<Credentials> {
  const { timeline, buckets, checks } = world;
  await timeline.sleep(Math.max(...buckets.map(({ lastArrivalMs }) => lastArrivalMs)) - timeline.nowMs);
  const client = await SimulatedClient.register(world, random, () => false);
  assertCheck("Liveness", client !== undefined, () => "no client is registered");
  for (const bucket of buckets) {
    if (!checks.remotes.isAdded(bucket.name)) bucket.empty();
    await waitUntil(world, `the remote ${bucket.name} is added again`, settleTimeoutMs, async () => {
      if (!checks.remotes.isAdded(bucket.name)) await addRemote(world, bucket.name, random);
      return checks.remotes.isAdded(bucket.name);
    });
    await retryUntilDone(world, "a rule names the remote", () => setRemoteRule(client, `${bucket.name}/`, bucket.name));
  }
  for (const name of namesIn(world))
    await retryUntilDone(world, `${name} is deposited`, () => depositCold(client, name, `inherited ${name}`));
  await awaitRemoteReplicas(world);
  for (const { name } of buckets)
    await retryUntilDone(world, `${name} gets a backup`, () =>
      callNode(world, random.pick(members), ({ remotes }) => remotes.backUp(name, never)),
    );
  return client.credentials;
}

async function makeTwin(world: World, members: readonly NodeId[], kind: ForkKind, random: SeededRandom): Promise<Twin> {
  const { remotes } = world.checks;
  const originals = members.map((id) => world.node(id));
  if (kind === "copy" || kind === "rollback") {
    const twin = createTwin(world, originals, maxAppliedIndex(world, members));
    twin.checks.remotes.records = remotes.records;
    twin.checks.remotes.adopt(remotes.files());
    twin.checks.remotes.noteCopied();
    await copyDisks(originals, twin.nodes);
    return twin;
  }
  const twin = createTwin(world, [soleMember(random.pick(originals))], 0);
  const record = random.pick(remotes.records);
  const bucket = world.bucket(record.bucket);
  const source =
    kind === "restore"
      ? sourceOf((await takeBackup(world, () => false)) ?? [])
      : await planRestoreFrom(world, bucket, record, kind === "take-over" ? "take" : "leave", random);
  twin.checks.remotes.adopt(await restoreDirectories(twin.nodes, source, random));
  return twin;
}

function namesIn({ buckets }: World): readonly string[] {
  return buckets.flatMap(({ name }) => Array.from({ length: namesPerRemote }, (_, at) => `${name}/forked-${at}`));
}

function depositCold(client: SimulatedClient, name: string, text: string) {
  return client.deposit({ name, bytes: Buffer.from(text), metadata: { replicas: 1 } });
}

/** Replaces and deletes files, which frees objects that the other cluster still points to. */
async function changeFiles(world: World, side: Side, afterMs: number, isDone: () => boolean): Promise<void> {
  const { client, acknowledged } = side;
  const random = new SeededRandom(world.plan.seed, `files of ${side.name}`);
  await world.timeline.sleep(afterMs);
  for (let count = 0; !isDone() && !side.isStopped; count += 1) {
    const name = random.pick(namesIn(world));
    const text = `value ${count} of ${side.name}`;
    if (random.happens(0.2))
      await client.call((service, grant) => service.remove(parseFileName(name), { grant, ...noPreconditions }));
    else {
      const response = await depositCold(client, name, text);
      if (response.type === "done") {
        acknowledged.set(response.value.record.blob.blobId, text);
        if (side.cluster !== world) side.checks.remotes.adopt([response.value.record]);
      }
    }
    await world.timeline.sleep(random.between(200, 1500));
  }
}

/** One fault at a time. None of them holds up a job, so that the allowances of `ForkChecks` can be short. */
async function injectFaults(world: World, sides: readonly Side[], isDone: () => boolean): Promise<void> {
  const random = new SeededRandom(world.plan.seed, "faults of a fork");
  const kill = () => {
    const node = random.pick(random.pick(sides).cluster.nodes);
    node.crash("kill");
    return () => node.start();
  };
  while (!isDone()) {
    await world.timeline.sleep(random.between(500, 4000));
    const fault = random.pick([failRemote, fillRemote, loseResponses, delayRequests]);
    const undo = random.happens(0.3) ? kill() : fault.inject(world, random);
    await world.timeline.sleep(random.between(100, 1500));
    undo?.();
  }
}

async function takeOver(world: World, side: Side, random: SeededRandom): Promise<void> {
  side.mayOwn = true;
  side.inherited.clear();
  for (const { name } of world.buckets) {
    side.takingOver.add(name);
    await retryUntilDone(world, `${side.name} takes over ${name}`, () =>
      callNode(side.cluster, random.pick(side.cluster.nodes).id, ({ remotes }) =>
        remotes.set(name, { takeOver: true }),
      ),
    );
    side.takingOver.delete(name);
  }
}

function stop(side: Side): void {
  side.isStopped = true;
  for (const node of side.cluster.nodes) {
    node.isKeptDown = true;
    node.crash("kill");
  }
}

/** The cluster that is kept must own the remotes, and return what it has acknowledged and not replaced. */
async function readAcknowledged(world: World, { client, checks, acknowledged }: Side): Promise<void> {
  const files = () => checks.remotes.files().filter(({ blob }) => acknowledged.has(blob.blobId));
  const isUploaded = () => files().every(({ blob }) => checks.remotes.hasIntactCopy(blob.blobId));
  await waitUntil(world, "the owner uploads its files after a fork", settleTimeoutMs, isUploaded);
  for (const { name } of files()) {
    const { blobId, text } = await retryUntilDone(world, `${name} is read after a fork`, () =>
      client.call(async (service, grant) => {
        const { record, read } = await service.retrieve(grant, name);
        const chunks = await Array.fromAsync(read({ start: 0, end: record.blob.sizeBytes }, never));
        return { blobId: record.blob.blobId, text: Buffer.concat(chunks).toString() };
      }),
    );
    assertCheck("Oracle", text === acknowledged.get(blobId), () => `wrong bytes in ${name} after a fork`);
  }
}
