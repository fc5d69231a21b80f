/** The final checks of a run with remotes, once the faults have healed. */

import type { NodeId } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { backupsPrefix, ownerKey } from "../../../node/remote/layout.ts";
import { assertCheck } from "../checkers/violation.ts";
import { callNode } from "../clients/call-node.ts";
import { setRemoteRule } from "../clients/remote-operator.ts";
import { SimulatedClient } from "../clients/simulated-client.ts";
import type { TieringClient } from "../clients/tiering-client.ts";
import type { SimulatedBucket } from "../remote/simulated-bucket.ts";
import { remoteDeadlineMs } from "../remote/simulated-store.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";
import { retryUntilDone, settleTimeoutMs, waitUntil } from "./wait-until.ts";

/** A deposit takes less than this on the slowest link, and would take longer if it waited for a hung remote. */
const depositWithinMs = remoteDeadlineMs / 3;

/** Waits until every file has exactly the remote replica that its rules ask for. */
export async function awaitRemoteReplicas(world: World): Promise<void> {
  const unsettled = () => world.checks.remotes.unsettledFiles();
  const state = () =>
    JSON.stringify(unsettled().map(({ name, blob, remote, holders }) => [name, blob.blobId, remote, holders]));
  await waitUntil(world, "every file has its remote replica", settleTimeoutMs, () => unsettled().length === 0, state);
}

/** Checks the remotes, and then removes them, which must bring every file back and leave their buckets empty. */
export async function verifyRemotes(world: World, members: readonly NodeId[], tiering: TieringClient): Promise<void> {
  const random = new SeededRandom(world.plan.seed, "quiet remotes");
  const coordinator = () => random.pick(members);
  await awaitRemoteReplicas(world);
  await readTieredFiles(world, tiering, coordinator);
  await depositBesideHungRemote(world, random, coordinator);
  const buckets = () => world.buckets.filter(({ name }) => world.checks.remotes.isAdded(name));
  const garbage = () => buckets().flatMap((bucket) => garbageIn(world, bucket));
  await waitUntil(
    world,
    "no garbage on the remotes",
    settleTimeoutMs,
    () => garbage().length === 0,
    () => garbage().join(),
  );
  // A node that is gone but still a member holds up the removal, and so does a file that was lost with its disks.
  if (world.nodes.some(({ isLost }) => isLost)) return;
  if (world.checks.remotes.files().some(({ blob }) => !world.checks.copies.exists(blob.blobId))) return;
  for (const { name, memory } of buckets()) {
    // A request that is still under way may create an object afterwards, or the owner again.
    const keys = [...memory.objects.keys()].filter((key) => key !== ownerKey);
    const isRemoved = async () => {
      if (world.checks.remotes.records.some((record) => record.name === name && record.state === "active"))
        await callNode(world, coordinator(), ({ remotes }) => remotes.remove(name));
      return !world.checks.remotes.isAdded(name);
    };
    const state = () =>
      JSON.stringify(world.checks.remotes.unsettledFiles().map((file) => [file.name, file.remote, file.holders]));
    await waitUntil(world, `the remote ${name} is removed`, settleTimeoutMs, isRemoved, state);
    const left = keys.filter((key) => memory.objects.has(key));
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

/** Neither new content nor the content that a cold file already has may wait for the remote. */
async function depositBesideHungRemote(world: World, random: SeededRandom, coordinator: () => NodeId): Promise<void> {
  const { timeline, checks } = world;
  const remote = checks.remotes.records.find(({ state }) => state === "active");
  const bucket = world.buckets.find(({ name }) => name === remote?.name);
  // Latent damage may end a node at any time, which delays a deposit too.
  if (bucket === undefined || world.hasDamage) return;
  const client = await SimulatedClient.register(world, random, () => false);
  if (client === undefined) return;
  const name = parseFileName("beside-a-hung-remote");
  const deposit = (text: string) =>
    client.deposit({ name, bytes: Buffer.from(text), coordinator: coordinator(), metadata: { replicas: 1 } });
  await retryUntilDone(world, "a rule names the remote", () => setRemoteRule(client, "", bucket.name));
  await retryUntilDone(world, `${name} is deposited`, () => deposit("old"));
  const isCold = () => checks.remotes.files().some((file) => file.name === name && file.holders.length === 0);
  await waitUntil(world, `${name} is cold`, settleTimeoutMs, isCold);
  bucket.delayMs = Number.POSITIVE_INFINITY;
  for (const text of ["old", "new"]) {
    const calledMs = timeline.nowMs;
    await retryUntilDone(world, `${name} is deposited again`, () => deposit(text));
    const tookMs = timeline.nowMs - calledMs;
    assertCheck("RemoteDelaysNothing", tookMs < depositWithinMs, () => `a deposit of ${text} bytes takes ${tookMs} ms`);
  }
  bucket.restoreSpeed();
  world.coverage.count("deposits beside a hung remote");
}

/** The objects and unfinished uploads that neither a file nor a retained backup refers to. */
function garbageIn(world: World, { memory }: SimulatedBucket): readonly string[] {
  const { remotes } = world.checks;
  const backups = remotes.records.flatMap((record) => record.backups.map(({ id }) => backupsPrefix + id));
  const isUsed = (key: string) => key === ownerKey || backups.includes(key) || remotes.filesIn(key).length > 0;
  return [...memory.objects.keys(), ...[...memory.uploads.values()].map(({ key }) => key)].filter(
    (key) => !isUsed(key),
  );
}
