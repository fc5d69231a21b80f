/** The final checks of a run with remotes, once the faults have healed. */

import type { NodeId } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { storingMembers } from "../../../node/catalog/placement/members.ts";
import { backupsPrefix } from "../../../node/remote/layout.ts";
import { assertCheck } from "../checkers/violation.ts";
import { type CallResult, type Cluster, callNode } from "../clients/call-node.ts";
import { setRemoteRule } from "../clients/remote-operator.ts";
import { noPreconditions, SimulatedClient } from "../clients/simulated-client.ts";
import type { TieringClient } from "../clients/tiering-client.ts";
import { isCollectable, type SimulatedBucket, wrongResponses } from "../remote/simulated-bucket.ts";
import { remoteDeadlineMs } from "../remote/simulated-store.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";
import { retryUntilDone, settleTimeoutMs, waitUntil } from "./wait-until.ts";

/** A deposit takes less than this on the slowest link, and would take longer if it waited for a hung remote. */
const depositWithinMs = remoteDeadlineMs / 3;
const coldName = parseFileName("a-cold-file");
const never = new AbortController().signal;

/** Waits until every file has exactly the remote replica that its rules ask for. */
export function awaitRemoteReplicas(world: World): Promise<void> {
  return waitUntilNone(world, "every file has its remote replica", () =>
    world.checks.remotes.unsettledFiles().filter((file) => !waitsForLostNode(world, file)),
  );
}

/** A replica rightly stays on its remote while the only node that could take it over is gone, but still a member. */
function waitsForLostNode(world: World, { remote, replicas }: FileRecord): boolean {
  const members = storingMembers(world.checks.remotes.members);
  const live = members.filter(({ id }) => !world.node(id).isLost);
  return remote?.state === "leaving" && live.length < members.length && live.length < replicas;
}

/** Waits until `files` returns none, and otherwise says where their replicas are. */
export function waitUntilNone(world: World, what: string, files: () => readonly FileRecord[]): Promise<void> {
  return waitUntil(
    world,
    what,
    settleTimeoutMs,
    () => files().length === 0,
    () => placementOf(files()),
  );
}

function placementOf(files: readonly FileRecord[]): string {
  return JSON.stringify(
    files.map(({ name, blob, replicas, remote, holders }) => [name, blob.blobId, replicas, remote, holders]),
  );
}

function activeBuckets({ buckets, checks }: World): readonly SimulatedBucket[] {
  return buckets.filter(({ name }) =>
    checks.remotes.records.some((each) => each.name === name && each.state === "active"),
  );
}

/** Checks the remotes, and then removes them, which must bring every file back and leave their buckets empty. */
export async function verifyRemotes(world: World, members: readonly NodeId[], tiering: TieringClient): Promise<void> {
  const random = new SeededRandom(world.plan.seed, "quiet remotes");
  const coordinator = () => random.pick(members);
  await repairRemotes(world, coordinator);
  await awaitRemoteReplicas(world);
  await readTieredFiles(world, tiering, coordinator);
  const backup = world.checks.remotes.records.find(({ isBackup }) => isBackup);
  const bucket = activeBuckets(world).find(({ name }) => name !== backup?.name);
  // Latent damage may end a node at any time, which delays a deposit too.
  if (bucket !== undefined && !world.hasDamage) {
    const client = await SimulatedClient.register(world, random, () => false);
    assertCheck("Liveness", client !== undefined, () => "no client is registered");
    await makeColdAfterDamage(world, client, bucket);
    await readFromLyingRemote(world, client, bucket);
    await depositBesideHungRemote(world, client, bucket);
  }
  await awaitNoGarbage(world, coordinator);
  // A node that is gone but still a member holds up the removal, and so does a file that was lost with its disks.
  if (world.nodes.some(({ isLost }) => isLost)) return;
  if (world.checks.remotes.files().some(({ blob }) => !world.checks.copies.exists(blob.blobId))) return;
  for (const removed of world.buckets.filter(({ name }) => world.checks.remotes.isAdded(name))) {
    const { name, memory } = removed;
    // A request that is still under way may create another object afterwards.
    const keys = [...memory.objects.keys()].filter(isCollectable);
    const isRemoved = async () => {
      if (world.checks.remotes.records.some((record) => record.name === name && record.state === "active"))
        await callNode(world, coordinator(), ({ remotes }) =>
          remotes.remove(name, { deletesObjects: true, consent: "all" }),
        );
      return !world.checks.remotes.isAdded(name);
    };
    const state = () => placementOf(world.checks.remotes.unsettledFiles());
    await waitUntil(world, `the remote ${name} is removed`, settleTimeoutMs, isRemoved, state);
    // A removal leaves unknown objects, and nobody has pruned a remote that was draining already.
    const left = keys.filter((key) => memory.objects.has(key) && !removed.isLate(key));
    assertCheck("Liveness", left.length === 0, () => `the removed remote ${name} still has ${left.join()}`);
    world.coverage.count("remotes removed");
  }
  await readTieredFiles(world, tiering, coordinator);
}

/** Every file of which any intact copy exists must be readable. */
export async function readTieredFiles(world: World, tiering: TieringClient, coordinator: () => NodeId): Promise<void> {
  const { client } = tiering;
  for (const { name, blob, clientId, ended } of world.checks.remotes.files()) {
    if (client === undefined || clientId !== client.credentials.clientId) continue;
    const exists = world.checks.copies.exists(blob.blobId);
    assertCheck("NothingLost", exists || world.mayLoseFiles, () => `no intact copy of ${name} is left`);
    if (!exists || ended !== undefined) continue;
    await retryUntilDone(world, `${name} is read`, () =>
      client.call(async (service, grant) => tiering.read(await service.retrieve(grant, name)), coordinator()),
    );
  }
}

/** After an operator has verified the remotes, each damaged replica must be uploaded again. */
async function repairRemotes(world: World, coordinator: () => NodeId): Promise<void> {
  const { remotes, copies } = world.checks;
  for (const { name } of activeBuckets(world)) {
    let after: string | undefined;
    const verifyPage = () => callNode(world, coordinator(), (service) => service.remotes.verify(name, after, never));
    do after = (await retryUntilDone(world, `the remote ${name} is verified`, verifyPage)).next;
    while (after !== undefined);
  }
  const damaged = () =>
    remotes.files().filter(({ blob: { blobId }, remote }) => {
      return remote !== undefined && !remotes.hasIntactCopy(blobId) && copies.holdersOf(blobId).length > 0;
    });
  await waitUntilNone(world, "every remote replica is intact", damaged);
}

/** The last local copy must stay if the count is lowered right after the replica on the remote was damaged. */
async function makeColdAfterDamage(world: World, client: SimulatedClient, bucket: SimulatedBucket): Promise<void> {
  const { remotes } = world.checks;
  await retryUntilDone(world, "a rule names the remote", () => setRemoteRule(client, "", bucket.name));
  const { record } = await retryUntilDone(world, `${coldName} is deposited`, () =>
    client.deposit({ name: coldName, bytes: Buffer.from("old"), metadata: { replicas: 2 } }),
  );
  const { blobId } = record.blob;
  await waitUntil(world, `${coldName} is on the remote`, settleTimeoutMs, () => remotes.hasIntactCopy(blobId));
  const { key = "", offset = 0 } = remotes.copyOf(blobId) ?? {};
  bucket.tamper(key, bucket.flipped(key, offset));
  const change = { name: coldName, preconditions: noPreconditions, metadata: { replicas: 1 } };
  await retryUntilDone(world, `the count of ${coldName} is lowered`, () =>
    client.call((service, grant) => service.edit({ grant, ...change })),
  );
  const isCold = () => remotes.hasIntactCopy(blobId) && remotes.fileOf(blobId)?.holders.length === 0;
  await waitUntil(world, `${coldName} is cold`, settleTimeoutMs, isCold);
}

/** A read of the cold file yields no wrong byte while the remote returns wrong objects, and succeeds afterwards. */
async function readFromLyingRemote(world: World, client: SimulatedClient, bucket: SimulatedBucket): Promise<void> {
  const read = () =>
    client.call(async (service, grant) => {
      const { record, read } = await service.retrieve(grant, coldName);
      const chunks = await Array.fromAsync(read({ start: 0, end: record.blob.sizeBytes }, never));
      return Buffer.concat(chunks).toString();
    });
  const assertRight = (text: string) => assertCheck("Oracle", text === "old", () => `wrong bytes in ${coldName}`);
  bucket.memory.faults.set(bucket.random.pick(wrongResponses), 1);
  const response = await read();
  bucket.heal();
  if (response.type === "done") assertRight(response.value);
  assertRight(await retryUntilDone(world, `${coldName} is read`, read));
  world.coverage.count("cold files read");
  await awaitRemoteReplicas(world);
}

/** Neither new content nor the content that the cold file already has may wait for the remote. */
async function depositBesideHungRemote(world: World, client: SimulatedClient, bucket: SimulatedBucket): Promise<void> {
  const { timeline } = world;
  const deposit = (text: string) =>
    client.deposit({ name: coldName, bytes: Buffer.from(text), metadata: { replicas: 1 } });
  bucket.delayMs = Number.POSITIVE_INFINITY;
  for (const text of ["old", "new"]) {
    const calledMs = timeline.nowMs;
    await retryUntilDone(world, `${coldName} is deposited again`, () => deposit(text));
    const tookMs = timeline.nowMs - calledMs;
    assertCheck("RemoteDelaysNothing", tookMs < depositWithinMs, () => `a deposit of ${text} bytes takes ${tookMs} ms`);
  }
  bucket.restoreSpeed();
  world.coverage.count("deposits beside a hung remote");
}

export function pruneRemote(world: Cluster, coordinator: NodeId, name: string): Promise<CallResult<void>> {
  return callNode(world, coordinator, async ({ remotes }) => {
    let after: string | undefined;
    do after = (await remotes.prune(name, { isDryRun: false, after, signal: never })).next;
    while (after !== undefined);
  });
}

async function awaitNoGarbage(world: World, coordinator: () => NodeId): Promise<void> {
  const garbage = () => activeBuckets(world).flatMap((bucket) => garbageIn(world, bucket));
  const isClean = async () => {
    // What arrived after the cluster had deleted and forgotten it is unknown, and only an operator deletes it.
    for (const bucket of activeBuckets(world))
      if (garbageIn(world, bucket).some((key) => bucket.isLate(key)))
        await pruneRemote(world, coordinator(), bucket.name);
    return garbage().length === 0;
  };
  await waitUntil(world, "no garbage on the remotes", settleTimeoutMs, isClean, () => garbage().join(), "NoSurplus");
}

/** The objects and unfinished uploads that neither a file nor a retained backup refers to. */
function garbageIn(world: World, { memory }: SimulatedBucket): readonly string[] {
  const { remotes } = world.checks;
  const backups = remotes.records.flatMap((record) => record.backups.map(({ id }) => backupsPrefix + id));
  const keys = [...memory.objects.keys(), ...[...memory.uploads.values()].map(({ key }) => key)];
  // An active remote must replace its backups to free their objects. A drain that waits for a lost node keeps them.
  const frozen = world.nodes.some(({ isLost }) => isLost)
    ? remotes.records.flatMap((record) => (record.state === "draining" ? record.backups : []))
    : [];
  const isNeeded = (key: string) =>
    backups.includes(key) ||
    remotes.spans.keepsRun(key, remotes.records) ||
    remotes.filesIn(key).length > 0 ||
    frozen.some((backup) => remotes.mayList(backup, key));
  return keys.filter((key) => isCollectable(key) && !isNeeded(key) && !remotes.awaitsLostBytes(key));
}
