import { DepositoError } from "../../../node/base/errors.ts";
import type { NodeId } from "../../../node/base/ids.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { isStaying } from "../../../node/catalog/placement/members.ts";
import { digestHex } from "../../../node/catalog/tables/digest.ts";
import { readReplica } from "../../../node/catalog/tables/read-rows.ts";
import type { Replication } from "../../../node/consensus/types.ts";
import type { FileOperation, FileResult } from "../../linearizability/file-model.ts";
import { assertCheck } from "../checkers/violation.ts";
import { type Credentials, callNode, isValueOf } from "../clients/call-node.ts";
import { SimulatedClient } from "../clients/simulated-client.ts";
import { Workload } from "../clients/workload.ts";
import { injectFaultsUntil } from "../faults/inject-faults.ts";
import { removeLostNode } from "../faults/members.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { capacityBytes } from "../runtime/simulated-node.ts";
import type { World } from "../world.ts";
import { type Backup, restoreCluster, takeBackup } from "./backup-restore.ts";
import { depositOverRot, lowerCountAfterRot } from "./bit-rot.ts";
import { maxAppliedIndex, mayOutgrowCatalog, outgrowCatalog } from "./outgrown-catalog.ts";
import { outgrowDisk } from "./outgrown-disk.ts";
import { moveReplicas } from "./replica-moves.ts";
import { isUpgraded, upgradeNodes } from "./rolling-upgrade.ts";
import { verifyUnreadableSegments } from "./unreadable-segments.ts";
import { pollIntervalMs, restartExitedNodes, settleTimeoutMs, waitUntil } from "./wait-until.ts";
import { hasWantedReplicas } from "./wanted-replicas.ts";

const startTimeoutMs = 30_000;
/** A node gives up an upload whose sender was cut off when that has been silent for two minutes. */
const orphansTimeoutMs = 180_000;
/** A node that finds its disk bad says so while it starts. */
const lostSettleMs = 3000;
const noRandomFaults = { frameLoss: 0, frameDuplication: 0, frameReordering: 0, callBreakRate: 0 };

/** One world: founded, used while faults strike, healed, and found whole. */
export async function runScenario(world: World): Promise<void> {
  for (const node of world.nodes) node.start();
  await waitUntil(world, "the cluster is founded", startTimeoutMs, () =>
    world.nodes.every(({ id }) => isReady(world, id)),
  );
  const random = new SeededRandom(world.plan.seed, "scenario");
  const credentials = await register(world, random);
  const workload = new Workload(world, credentials);
  const working = workload.run();
  const deadlineMs = world.timeline.nowMs + world.plan.durationMs;
  const isDone = () => world.timeline.nowMs >= deadlineMs;
  const backup = world.plan.restores
    ? world.timeline.sleep(random.between(0.2, 0.7) * world.plan.durationMs).then(() => backUpAndMove(world, isDone))
    : undefined;
  await Promise.all([injectFaultsUntil(world, deadlineMs), upgradeNodes(world)]);
  workload.end();
  await working;
  const completedBackup = await backup;
  if (completedBackup !== undefined) {
    workload.verify();
    const files = await restoreCluster(world, completedBackup);
    const workloadFiles = files.filter(({ clientId }) => clientId === credentials.clientId);
    return verifyRestoredCluster(world, workload, workloadFiles);
  }
  await healAndVerify(world, workload);
}

/** The backup, once the replicas lie elsewhere than it says. */
async function backUpAndMove(world: World, isDone: () => boolean): Promise<Backup | undefined> {
  const backup = await takeBackup(world, isDone);
  if (backup !== undefined) await moveReplicas(world, isDone);
  return backup;
}

/** A restored group finds every file of the backup whose bytes are on any disk. */
async function verifyRestoredCluster(world: World, workload: Workload, files: readonly FileRecord[]): Promise<void> {
  const random = new SeededRandom(world.plan.seed, "restored");
  world.hosts.links.healAll();
  world.hosts.profile = { ...world.plan.network, ...noRandomFaults };
  const ids = world.nodes.map(({ id }) => id);
  const state = () => ids.map((id) => `${id}: ${describeNode(world, id)}`).join("; ");
  await world.timeline.sleep(random.between(1000, 20_000));
  await waitUntil(
    world,
    "the restored group serves",
    settleTimeoutMs,
    () => ids.every((id) => isReady(world, id)),
    state,
  );
  await world.timeline.sleep(random.between(0, 20_000));
  for (const { name, blob } of files) {
    const id = random.pick(ids);
    const result = await performUntilDone(world, workload, { id, name, operation: { type: "retrieve" } });
    const isExpected = result === undefined || (result.type === "found" && isValueOf(result.value, blob));
    assertCheck("RestoredFiles", isExpected, () => `${name} of the backup is ${JSON.stringify(result)} through ${id}`);
  }
  world.coverage.count("groups restored");
}

async function register(world: World, random: SeededRandom): Promise<Credentials> {
  const client = await SimulatedClient.register(world, random, () => false);
  assertCheck("Liveness", client !== undefined, () => "no client is registered");
  return client.credentials;
}

/** Everything is healed: within a bound there is one leader, one catalog, every wanted replica and no other, and every door works. */
async function healAndVerify(world: World, workload: Workload): Promise<void> {
  world.hosts.links.healAll();
  world.hosts.profile = { ...world.plan.network, ...noRandomFaults };
  for (const node of world.nodes) {
    node.process?.resume();
    node.start();
  }
  world.trace.record("quiet");
  // In a cut the connection to each holder may have died unseen, and a node finds that out of one after the other.
  world.clientTimeoutMs = 60_000;
  await verifyLostNodesStayOut(world);
  await waitUntil(world, "membership is settled", settleTimeoutMs, () => settledMembers(world) !== undefined);
  const members = settledMembers(world) ?? [];
  await waitUntil(
    world,
    "every node serves",
    settleTimeoutMs,
    () => members.every((id) => isReady(world, id)),
    () => members.map((id) => `${id}: ${describeNode(world, id)}`).join("; "),
  );
  // One that is lost and was not removed may come back as it was, so it holds up the others.
  if (!world.nodes.some(({ isLost }) => isLost))
    await waitUntil(world, "the group follows the newest rules", settleTimeoutMs, () => isUpgraded(world));
  await waitUntil(
    world,
    "one leader, equal catalogs, all replicas",
    settleTimeoutMs,
    () => isConverged(world, members),
    () => members.map((id) => `${id}: ${describeNode(world, id)}`).join("; "),
  );
  await waitUntil(
    world,
    "every file has the replicas it wants",
    settleTimeoutMs,
    () => members[0] !== undefined && hasWantedReplicas(world, { coordinator: members[0] }, workload),
    () => members.map((id) => `${id}: ${describeNode(world, id)}`).join("; "),
  );
  await workload.objectLockClient?.tryAllRemovals(members[0]);
  await workload.versionHistoryClient.verify(members);
  await workload.publishingClients?.readFromAll(members);
  await workload.objectLockClient?.verify();
  await workload.s3VersioningClient?.verify(members[0]);
  await verifyRepairAfterNodeLoss(world, members, workload);
  for (const id of members) {
    const value = `fresh-${id}`;
    await performUntilDone(world, workload, { id, name: `fresh-${id}`, operation: { type: "deposit", value } });
  }
  // Only these deposits show that no former command is still on a slow link, for which a small disk would have no room.
  await waitUntil(world, "the fresh deposits are applied", settleTimeoutMs, () => isConverged(world, members));
  await verifyRebalanceOnFullDisk(world, members);
  await waitUntil(
    world,
    "no orphaned blobs",
    orphansTimeoutMs,
    () => members.every((id) => orphansOn(world, id).length === 0),
    () => members.map((id) => `${id}: ${orphansOn(world, id).join(", ")}`).join("; "),
  );
  for (const name of [...workload.names, ...members.map((id) => `fresh-${id}`)])
    for (const id of members) {
      await performUntilDone(world, workload, { id, name, operation: { type: "retrieve" } });
    }
  for (const [index, name] of [...workload.contested, ...workload.uploaded].entries()) {
    const id = members[index % members.length];
    if (id !== undefined) await performUntilDone(world, workload, { id, name, operation: { type: "retrieve" } });
  }
  workload.verify();
  await verifyUpgradeWithoutLostNodes(world, members);
  await verifyClientIsolation(world, members, workload.names);
  await verifyCatchUpOnFullDisk(world, members);
  await verifyIntactCopyKept(world, members);
}

/** A client that has no files sees none of the others', whichever door it asks. */
async function verifyClientIsolation(
  world: World,
  members: readonly NodeId[],
  names: readonly string[],
): Promise<void> {
  const random = new SeededRandom(world.plan.seed, "stranger");
  const otherClient = new Workload(world, await register(world, random));
  for (const id of members) {
    const response = await callNode(world, id, (service) => otherClient.listRecords(service));
    const listed = response.type === "done" ? response.value.map(({ name }) => name) : [];
    assertCheck("Private", listed.length === 0, () => `${id} lists files of another client: ${listed.join(", ")}`);
    const name = random.pick(names);
    const result = await performUntilDone(world, otherClient, { id, name, operation: { type: "retrieve" } });
    assertCheck("Private", result?.type === "missing", () => `${id} shows ${name} of another client`);
  }
}

/** A node that never comes back holds up the newest rules only until an operator removes it. */
async function verifyUpgradeWithoutLostNodes(world: World, [coordinator]: readonly NodeId[]): Promise<void> {
  const lost = world.nodes.filter(({ isLost }) => isLost);
  if (world.plan.upgradesAfter === undefined || lost.length === 0 || coordinator === undefined) return;
  for (const { id } of lost)
    await waitUntil(world, `${id} is given up`, settleTimeoutMs, () => removeLostNode(world, coordinator, id));
  await waitUntil(world, "the group follows the newest rules without the lost", settleTimeoutMs, () =>
    isUpgraded(world),
  );
  world.coverage.count("upgrades without the lost");
}

/**
 * The nodes that take part, by the newest catalog, those left out that never can again; undefined while that is changing. A node
 * that was removed still serves until others have what it has, and then ends.
 */
function settledMembers(world: World): readonly NodeId[] | undefined {
  if (world.membershipChangesInFlight > 0) return undefined;
  const views = world.nodes.flatMap(({ id }) => {
    const meta = world.checks.metaOf(id);
    const replication: Partial<Pick<Replication, "members" | "raft">> =
      world.hosts.apis.get(id)?.options.replication ?? {};
    const members = replication.members?.();
    const raft = replication.raft?.();
    return meta === undefined || members === undefined || raft === undefined ? [] : [{ meta, members, raft }];
  });
  const newest = views.toSorted((one, other) => other.raft.last.index - one.raft.last.index)[0];
  // A change whose answer was lost may still come, until a leader has committed something of its own and all that it was given.
  if (newest?.raft.leader === undefined || newest.meta.applied.term !== newest.raft.term) return undefined;
  if (newest.meta.applied.index !== newest.raft.last.index) return undefined;
  const { voters, outgoing, learners, learnersNext } = newest.meta.configuration;
  const isSettled =
    learners.every((id) => world.node(id).role === "storage") &&
    newest.members.every((member) => isStaying(member) || world.node(member.id).isLost);
  if (!isSettled || outgoing.length + learnersNext.length > 0) return undefined;
  return [...voters, ...learners].filter((id) => !world.node(id).isLost);
}

/** Tries until it succeeds: silent damage is only found, and then repaired, by a read. Undefined: the file is lost. */
async function performUntilDone(
  world: World,
  workload: Workload,
  { id, name, operation }: { readonly id: NodeId; readonly name: string; readonly operation: FileOperation },
): Promise<FileResult | undefined> {
  const random = new SeededRandom(world.plan.seed, `quiet ${id} ${name}`);
  const deadlineMs = world.timeline.nowMs + settleTimeoutMs;
  const { checks, coverage } = world;
  for (;;) {
    const calledMs = world.timeline.nowMs;
    const result = await workload.perform("quiet", id, name, operation, random);
    // A node of a restored group may stand still for a while.
    const isAnswered = world.timeline.nowMs - calledMs < world.clientTimeoutMs || world.plan.restores;
    assertCheck(
      "Answered",
      isAnswered,
      () => `${id} does not answer to ${operation.type} of ${name}, though all is quiet`,
    );
    if (result !== undefined) return result;
    restartExitedNodes(world);
    const file = checks.replicas
      .files()
      .find((record) => record.name === name && record.clientId === workload.clientId);
    const holders = file === undefined ? undefined : checks.copies.holdersOf(file.blob.blobId);
    if (operation.type === "retrieve" && holders?.length === 0) {
      assertCheck("NothingLost", world.mayLoseFiles, () => `no disk has a good copy of ${name}, and none has died`);
      coverage.count("files lost with their disks");
      return undefined;
    }
    assertCheck(
      holders === undefined ? "Liveness" : "LastCopy",
      world.timeline.nowMs < deadlineMs,
      () => `${operation.type} of ${name} through ${id} fails for ever; good copies are on ${holders?.join(", ")}`,
    );
    await world.timeline.sleep(pollIntervalMs);
  }
}

/** One node dies for long: what it had is made elsewhere, and when it is back nothing is surplus, or lacking. */
async function verifyRepairAfterNodeLoss(world: World, members: readonly NodeId[], workload: Workload): Promise<void> {
  const random = new SeededRandom(world.plan.seed, "the one to die");
  const [dead, survivor] = random.shuffled(members);
  if (world.hasDamage || dead === undefined || survivor === undefined || random.happens(0.5)) return;
  const node = world.node(dead);
  node.isKeptDown = true;
  node.crash("kill");
  const state = () => members.map((id) => `${id}: ${describeNode(world, id)}`).join("; ");
  const isRepaired = () => hasWantedReplicas(world, { coordinator: survivor, gone: dead }, workload);
  await waitUntil(world, `what ${dead} had is made elsewhere`, settleTimeoutMs, isRepaired, state);
  world.coverage.count("files repaired after a death");
  node.isKeptDown = false;
  node.start();
  const isBack = () => isReady(world, dead) && hasWantedReplicas(world, { coordinator: survivor }, workload);
  await waitUntil(world, `${dead} is back`, settleTimeoutMs, isBack, state);
}

/** A full disk gives files to emptier ones, for a replica that has no room there. */
async function verifyRebalanceOnFullDisk(world: World, members: readonly NodeId[]): Promise<void> {
  const [coordinator] = members;
  const credentials = await register(world, new SeededRandom(world.plan.seed, "who outgrows a disk"));
  const enlarge = await outgrowDisk(world, members, credentials);
  if (enlarge === undefined || coordinator === undefined) return;
  const files = new Workload(world, credentials);
  const state = () => members.map((id) => `${id}: ${describeNode(world, id)}`).join("; ");
  await waitUntil(
    world,
    "room is made",
    settleTimeoutMs,
    () => hasWantedReplicas(world, { coordinator }, files),
    state,
  );
  enlarge();
}

/** A node that is behind the log catches up, though its disk has no room for two catalogs. */
async function verifyCatchUpOnFullDisk(world: World, members: readonly NodeId[]): Promise<void> {
  if (!mayOutgrowCatalog(world)) return;
  const credentials = await register(world, new SeededRandom(world.plan.seed, "who outgrows a catalog"));
  const { id, disk } = await outgrowCatalog(world, members, credentials);
  const targetIndex = maxAppliedIndex(world, members);
  const state = () => members.map((member) => `${member}: ${describeNode(world, member)}`).join("; ");
  const hasCaughtUp = () => maxAppliedIndex(world, [id]) >= targetIndex;
  await waitUntil(world, `${id} catches up without room for two catalogs`, settleTimeoutMs, hasCaughtUp, state);
  // A simulated LevelDB grows with every write, and would soon use up so small a reserve.
  disk.capacityBytes = capacityBytes;
  await waitUntil(world, `the group is whole with ${id}`, settleTimeoutMs, () => isConverged(world, members), state);
}

/** A lower count leaves a good copy, whichever of them has rotted; so do a deposit of the same bytes once all have, and a hidden segment. */
async function verifyIntactCopyKept(world: World, members: readonly NodeId[]): Promise<void> {
  if (!world.plan.hurtsCopies) return;
  const credentials = await register(world, new SeededRandom(world.plan.seed, "who lowers a count"));
  const isKept = await lowerCountAfterRot(world, members, credentials);
  const state = () => members.map((id) => `${id}: ${describeNode(world, id)}`).join("; ");
  await waitUntil(world, "the replica that stays is a good one", settleTimeoutMs, isKept, state);
  await depositOverRot(world, members, credentials);
  await verifyUnreadableSegments(world, members, credentials);
}

/** A node that may never take part again must not: it is refused, or never gets as far as to serve. */
async function verifyLostNodesStayOut(world: World): Promise<void> {
  if (world.nodes.some(({ isLost }) => isLost)) await world.timeline.sleep(lostSettleMs);
  for (const { id, isLost } of world.nodes)
    assertCheck(
      "LostStaysOut",
      !isLost || !world.hosts.apis.has(id),
      () => `${id} came back without what it knew, and serves`,
    );
}

function isReady(world: World, node: NodeId): boolean {
  return world.hosts.apis.get(node)?.options.replication.readiness().ready === true;
}

function isConverged(world: World, members: readonly NodeId[]): boolean {
  const views = members.map((id) => ({
    raft: world.hosts.apis.get(id)?.options.replication.raft(),
    meta: world.checks.metaOf(id),
  }));
  const [first] = views;
  if (first?.raft?.leader === undefined || first.meta === undefined) return false;
  const { leader, term } = first.raft;
  const digest = digestHex(first.meta.digest);
  const index = first.meta.applied.index;
  return (
    (first.meta.totals.missing === 0 || world.nodes.some(({ isLost }) => isLost)) &&
    views.every(
      ({ raft, meta }) =>
        raft?.leader === leader &&
        raft.term === term &&
        meta?.applied.index === index &&
        digestHex(meta.digest) === digest,
    )
  );
}

/** The orphaned blobs of a node that serves. */
function orphansOn(world: World, node: NodeId): readonly string[] {
  // The door's own: what was applied last may be of a catalog that is closed, since another took its place.
  const replication: Partial<Pick<Replication, "catalog" | "raft">> =
    world.hosts.apis.get(node)?.options.replication ?? {};
  try {
    const { catalog } = replication;
    if (catalog === undefined) return ["it has no catalog"];
    return world.node(node).orphans((blobId) => {
      const replica = readReplica(catalog, node, blobId);
      // Of a file that is lost a damaged copy is the best that is left.
      const isLost = replica?.state === "missing" && world.checks.copies.holdersOf(blobId).length === 0;
      return replica?.state === "present" || isLost;
    });
  } catch (error) {
    if (!(error instanceof DepositoError)) throw error;
    return ["its catalog is being installed anew"]; // damage that lay still was met
  }
}

function describeNode(world: World, node: NodeId): string {
  const api = world.hosts.apis.get(node);
  const meta = world.checks.metaOf(node);
  if (api === undefined)
    return `no door, ${world.node(node).process === undefined ? `down by ${String(world.node(node).exitError)}` : "starting"}`;
  const { role, term, leader, commitIndex } = api.options.replication.raft();
  const readiness = api.options.replication.readiness().reasons.join(", ");
  return `${role} of ${leader} in ${term}, commit ${commitIndex}, applied ${meta?.applied.index}, missing ${meta?.totals.missing} ${readiness}`;
}
