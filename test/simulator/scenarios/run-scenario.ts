/**
 * The scenario that every seed runs: bootstrap a cluster, run clients while injecting faults, heal everything, and
 * verify the result.
 */

import { DepositoError } from "../../../node/base/errors.ts";
import type { NodeId } from "../../../node/base/ids.ts";
import type { FileRecord, MemberRecord } from "../../../node/catalog/model/types.ts";
import { isStaying } from "../../../node/catalog/placement/members.ts";
import { digestHex } from "../../../node/catalog/tables/digest.ts";
import type { CatalogMeta } from "../../../node/catalog/tables/meta.ts";
import { readReplica } from "../../../node/catalog/tables/read-rows.ts";
import type { Replication } from "../../../node/consensus/types.ts";
import type { LogPosition, RaftStatus } from "../../../node/raft/types.ts";
import { layoutOf } from "../../../node/storage/disk/layout.ts";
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
import { verifyChosenVoters, verifyVoteMoves } from "./automatic-roles.ts";
import { type Backup, restoreCluster, takeBackup } from "./backup-restore.ts";
import { verifyBadSector } from "./bad-sector.ts";
import { depositOverRot, lowerCountAfterRot } from "./bit-rot.ts";
import { verifyBucketTotals } from "./bucket-totals.ts";
import { forkCluster } from "./fork.ts";
import { watchNewerCopies } from "./newer-copies.ts";
import { maxAppliedIndex, mayOutgrowCatalog, outgrowCatalog } from "./outgrown-catalog.ts";
import { outgrowDisk } from "./outgrown-disk.ts";
import { restoreFromRemote, verifyRestoredFromRemote } from "./remote-restore.ts";
import { awaitRemoteReplicas, verifyRemotes } from "./remotes.ts";
import { moveReplicas } from "./replica-moves.ts";
import { isUpgraded, upgradeNodes } from "./rolling-upgrade.ts";
import { verifyUnreadableSegments } from "./unreadable-segments.ts";
import { pollIntervalMs, restartExitedNodes, settleTimeoutMs, waitUntil } from "./wait-until.ts";
import { hasWantedReplicas } from "./wanted-replicas.ts";

const startTimeoutMs = 30_000;
/** A node aborts an upload from a partitioned sender after two minutes of silence. */
const orphansTimeoutMs = 180_000;
/** A node detects a bad disk during startup, within this time. */
const lostSettleMs = 3000;
const newerBackupWithinMs = 3000;
const noRandomFaults = { frameLoss: 0, frameDuplication: 0, frameReordering: 0, callBreakRate: 0 };

export async function runScenario(world: World): Promise<void> {
  for (const node of world.nodes) node.start();
  await waitUntil(world, "the cluster is bootstrapped", startTimeoutMs, () =>
    world.nodes.every(({ id }) => isReady(world, id)),
  );
  const random = new SeededRandom(world.plan.seed, "scenario");
  const credentials = await register(world, random);
  const workload = new Workload(world, credentials);
  // Under faults, subscribing would take most of a short run.
  await workload.subscribingClient?.subscribe(() => false);
  const working = workload.run();
  const deadlineMs = world.timeline.nowMs + world.plan.durationMs;
  const isDone = () => world.timeline.nowMs >= deadlineMs;
  const backup =
    world.plan.restores && world.plan.remotes === 0
      ? world.timeline.sleep(random.between(0.2, 0.7) * world.plan.durationMs).then(() => backUpAndMove(world, isDone))
      : undefined;
  await Promise.all([injectFaultsUntil(world, deadlineMs), upgradeNodes(world, isDone)]);
  workload.end();
  await working;
  const completedBackup = await backup;
  if (completedBackup !== undefined) {
    workload.verify();
    return verifyRestores(world, workload, completedBackup);
  }
  if (world.plan.restores && (await restoreFromRemote(world))) {
    workload.verify();
    healNetwork(world);
    await verifyRestoredFromRemote(world, workload.tieringClient);
    const files = world.checks.replicas.files().filter(({ clientId }) => clientId === credentials.clientId);
    return verifyRestoredCluster(world, workload, files);
  }
  await healAndVerify(world, workload);
}

function healNetwork(world: World): void {
  world.hosts.links.healAll();
  world.hosts.profile = { ...world.plan.network, ...noRandomFaults };
}

/** Takes a backup, then moves replicas so that the backup's placement is stale. */
async function backUpAndMove(world: World, isDone: () => boolean): Promise<Backup | undefined> {
  const backup = await takeBackup(world, isDone);
  if (backup !== undefined) await moveReplicas(world, isDone);
  return backup;
}

/** Restores the backup, which must delete nothing newer. Some runs then restore a newer one, which has those files. */
async function verifyRestores(world: World, workload: Workload, backup: Backup): Promise<void> {
  const deadlineMs = world.timeline.nowMs + newerBackupWithinMs;
  const restoresNewer = new SeededRandom(world.plan.seed, "newer backup").happens(0.5);
  const newer = restoresNewer ? await takeBackup(world, () => world.timeline.nowMs >= deadlineMs) : undefined;
  const ofWorkload = (files: readonly FileRecord[]) => files.filter(({ clientId }) => clientId === workload.clientId);
  const newest = world.checks.replicas.files();
  const files = await restoreCluster(world, backup);
  const assertNewerCopiesStay = watchNewerCopies(world, newest, files);
  await verifyRestoredCluster(world, workload, ofWorkload(files));
  assertNewerCopiesStay();
  if (newer === undefined) return;
  await verifyRestoredCluster(world, workload, ofWorkload(await restoreCluster(world, newer, "second restore")));
  world.coverage.count("newer backups restored");
}

/** A restored cluster must find every file in the backup whose content is on any disk. */
async function verifyRestoredCluster(world: World, workload: Workload, files: readonly FileRecord[]): Promise<void> {
  const random = new SeededRandom(world.plan.seed, "restored");
  healNetwork(world);
  const ids = world.nodes.map(({ id }) => id);
  const state = () => ids.map((id) => `${id}: ${describeNode(world, id)}`).join("; ");
  await world.timeline.sleep(random.between(1000, 20_000));
  await waitUntil(
    world,
    "the restored cluster is ready",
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
  world.coverage.count("clusters restored");
}

async function register(world: World, random: SeededRandom): Promise<Credentials> {
  const client = await SimulatedClient.register(world, random, () => false);
  assertCheck("Liveness", client !== undefined, () => "no client is registered");
  return client.credentials;
}

/**
 * Heals all faults. Within a time limit, there must be one leader, equal catalogs, exactly the wanted replicas, and a
 * working API on every node.
 */
async function healAndVerify(world: World, workload: Workload): Promise<void> {
  healNetwork(world);
  for (const node of world.nodes) {
    node.process?.resume();
    node.start();
  }
  for (const bucket of world.buckets) bucket.heal();
  world.trace.record("quiet");
  // A partition may have silently broken the connection to every holder, and a node detects these one at a time.
  world.clientTimeoutMs = 60_000;
  await verifyLostNodesStayOut(world);
  const members = await awaitSettledMembers(world);
  await waitUntil(
    world,
    "every node is ready",
    settleTimeoutMs,
    () => members.every((id) => isReady(world, id)),
    () => members.map((id) => `${id}: ${describeNode(world, id)}`).join("; "),
  );
  // A lost node that was not removed might return with its old release, so it blocks the upgrade.
  if (!world.nodes.some(({ isLost }) => isLost))
    await waitUntil(world, "the cluster reaches the current level", settleTimeoutMs, () => isUpgraded(world));
  await waitUntil(
    world,
    "one leader, equal catalogs, all replicas",
    settleTimeoutMs,
    () => isConverged(world, members),
    () => members.map((id) => `${id}: ${describeNode(world, id)}`).join("; "),
  );
  await workload.subscribingClient?.verifyDelivery();
  await verifyChosenVoters(world, members);
  if (world.plan.remotes > 0) await awaitRemoteReplicas(world);
  await waitUntil(
    world,
    "every file has its wanted replicas",
    settleTimeoutMs,
    () => members[0] !== undefined && hasWantedReplicas(world, { coordinator: members[0] }, workload),
    () => members.map((id) => `${id}: ${describeNode(world, id)}`).join("; "),
  );
  await workload.objectLockClient?.tryAllRemovals(members[0]);
  await workload.versionHistoryClient.verify(members);
  await workload.publishingClients?.readFromAll(members);
  await workload.objectLockClient?.verify();
  await workload.s3VersioningClient?.verify(members[0]);
  await workload.encryptingClient?.verify();
  await verifyRepairAfterNodeLoss(world, members, workload);
  if (workload.tieringClient !== undefined) await verifyRemotes(world, members, workload.tieringClient);
  for (const id of members) {
    const value = `fresh-${id}`;
    await performUntilDone(world, workload, { id, name: `fresh-${id}`, operation: { type: "deposit", value } });
  }
  // Only these deposits prove that no earlier command is still on a slow link. A shrunk disk would have no space for
  // it.
  await waitUntil(world, "the fresh deposits are applied", settleTimeoutMs, () => isConverged(world, members));
  await verifyRebalanceOnFullDisk(world, members);
  await waitUntil(
    world,
    "no orphaned blobs",
    orphansTimeoutMs,
    () => {
      pruneRepairedNodes(world);
      return members.every((id) => orphansOn(world, id).length === 0);
    },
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
  await verifyBucketTotals(world, members);
  await verifyClientIsolation(world, members, workload.names);
  await verifyCatchUpOnFullDisk(world, members);
  await verifyIntactCopyKept(world, members);
  await forkCluster(world, members);
}

/** A client without files must not see another client's files through any coordinator. */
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

/** A lost node blocks raising the level only until an operator removes it. */
async function verifyUpgradeWithoutLostNodes(world: World, [coordinator]: readonly NodeId[]): Promise<void> {
  const lost = world.nodes.filter(({ isLost }) => isLost);
  if (world.plan.upgradesAfter === undefined || lost.length === 0 || coordinator === undefined) return;
  for (const { id } of lost)
    await waitUntil(world, `the lost node ${id} is removed`, settleTimeoutMs, () =>
      removeLostNode(world, coordinator, id),
    );
  await waitUntil(world, "the cluster reaches the current level without its lost nodes", settleTimeoutMs, () =>
    isUpgraded(world),
  );
  world.coverage.count("upgrades without lost nodes");
}

/**
 * Waits until the membership no longer changes, and returns the members that are not lost. A removed node keeps serving
 * until its replicas exist on other nodes, and then exits.
 */
async function awaitSettledMembers(world: World): Promise<readonly NodeId[]> {
  // A change whose response was lost may still apply, until a leader has committed an entry of its term and the log
  // that it had then. Do not wait for later entries: over slow links, a remote's scrub always has one pending.
  let logEnd: LogPosition | undefined;
  let members: readonly NodeId[] | undefined;
  await waitUntil(world, "membership is settled", settleTimeoutMs, () => {
    pruneRepairedNodes(world);
    if (world.membershipChangesInFlight > 0) return false;
    const view = newestView(world);
    if (view?.raft.leader === undefined || view.meta.applied.term !== view.raft.term) return false;
    if (logEnd?.term !== view.raft.term) logEnd = view.raft.last;
    if (view.meta.applied.index < logEnd.index) return false;
    logEnd = undefined;
    members = settledMembers(world, view);
    return members !== undefined;
  });
  return members ?? [];
}

interface NodeView {
  readonly meta: CatalogMeta;
  readonly members: readonly MemberRecord[];
  readonly raft: RaftStatus;
}

/** The view of the node with the longest log. */
function newestView(world: World): NodeView | undefined {
  const views = world.nodes.flatMap(({ id }) => {
    const meta = world.checks.metaOf(id);
    const replication: Partial<Pick<Replication, "members" | "raft">> =
      world.hosts.apis.get(id)?.options.replication ?? {};
    const members = replication.members?.();
    const raft = replication.raft?.();
    return meta === undefined || members === undefined || raft === undefined ? [] : [{ meta, members, raft }];
  });
  return views.toSorted((one, other) => other.raft.last.index - one.raft.last.index)[0];
}

/** The members that are not lost; undefined while the membership is changing. */
function settledMembers(world: World, { meta, members }: NodeView): readonly NodeId[] | undefined {
  const { voters, outgoing, learners, learnersNext } = meta.configuration;
  const roleOf = (node: NodeId) => members.find(({ id }) => id === node)?.role;
  const ids = [...voters, ...learners];
  const isSettled =
    voters.every((id) => roleOf(id) === "voter") &&
    learners.every((id) => roleOf(id) === "storage") &&
    members.every((member) => (isStaying(member) && ids.includes(member.id)) || world.node(member.id).isLost);
  if (!isSettled || outgoing.length + learnersNext.length > 0) return undefined;
  return ids.filter((id) => !world.node(id).isLost);
}

/**
 * Retries until the operation succeeds, because only a read detects silent damage and triggers its repair. Returns
 * undefined if the file is lost.
 */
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
    // A node of a restored cluster may be paused for a while.
    const isAnswered = world.timeline.nowMs - calledMs < world.clientTimeoutMs || world.plan.restores;
    assertCheck(
      "Answered",
      isAnswered,
      () => `${id} does not respond to ${operation.type} of ${name}, although all faults have healed`,
    );
    if (result !== undefined) return result;
    restartExitedNodes(world);
    const file = checks.replicas
      .files()
      .find((record) => record.name === name && record.clientId === workload.clientId);
    const holders = file === undefined ? undefined : checks.copies.holdersOf(file.blob.blobId);
    if (operation.type === "retrieve" && file !== undefined && !checks.copies.exists(file.blob.blobId)) {
      assertCheck(
        "NothingLost",
        world.mayLoseFiles,
        () => `no disk has an intact copy of ${name}, although no disk was lost`,
      );
      coverage.count("files lost with their disks");
      return undefined;
    }
    assertCheck(
      holders === undefined ? "Liveness" : "LastCopy",
      world.timeline.nowMs < deadlineMs,
      () => `${operation.type} of ${name} through ${id} keeps failing; intact copies are on ${holders?.join(", ")}`,
    );
    await world.timeline.sleep(pollIntervalMs);
  }
}

/**
 * Keeps one node down until its replicas are repaired on other nodes. After it returns, no replica may be surplus or
 * missing.
 */
async function verifyRepairAfterNodeLoss(world: World, members: readonly NodeId[], workload: Workload): Promise<void> {
  const random = new SeededRandom(world.plan.seed, "the one to die");
  const [dead, survivor] = random.shuffled(members);
  if (world.hasDamage || dead === undefined || survivor === undefined || random.happens(0.5)) return;
  const node = world.node(dead);
  node.isKeptDown = true;
  node.crash("kill");
  const state = () => members.map((id) => `${id}: ${describeNode(world, id)}`).join("; ");
  const isRepaired = () => hasWantedReplicas(world, { coordinator: survivor, gone: dead }, workload);
  await waitUntil(world, `the replicas of ${dead} are repaired on other nodes`, settleTimeoutMs, isRepaired, state);
  world.coverage.count("files repaired after node loss");
  await verifyVoteMoves(world, survivor, dead);
  node.isKeptDown = false;
  node.start();
  const isBack = () => isReady(world, dead) && hasWantedReplicas(world, { coordinator: survivor }, workload);
  await waitUntil(world, `${dead} is back`, settleTimeoutMs, isBack, state);
}

/** A full disk must move files to emptier disks to make space for a new replica. */
async function verifyRebalanceOnFullDisk(world: World, members: readonly NodeId[]): Promise<void> {
  const [coordinator] = members;
  const credentials = await register(world, new SeededRandom(world.plan.seed, "who outgrows a disk"));
  const enlarge = await outgrowDisk(world, members, credentials);
  if (enlarge === undefined || coordinator === undefined) return;
  const files = new Workload(world, credentials);
  const state = () => members.map((id) => `${id}: ${describeNode(world, id)}`).join("; ");
  await waitUntil(
    world,
    "rebalancing frees space on the full disk",
    settleTimeoutMs,
    () => hasWantedReplicas(world, { coordinator }, files),
    state,
  );
  enlarge();
}

/** A node that has fallen behind the log must catch up, even if its disk has no space for two catalogs. */
async function verifyCatchUpOnFullDisk(world: World, members: readonly NodeId[]): Promise<void> {
  if (!mayOutgrowCatalog(world)) return;
  const credentials = await register(world, new SeededRandom(world.plan.seed, "who outgrows a catalog"));
  const { id, disk } = await outgrowCatalog(world, members, credentials);
  const targetIndex = maxAppliedIndex(world, members);
  const state = () => members.map((member) => `${member}: ${describeNode(world, member)}`).join("; ");
  const hasCaughtUp = () => maxAppliedIndex(world, [id]) >= targetIndex;
  await waitUntil(world, `${id} catches up without space for two catalogs`, settleTimeoutMs, hasCaughtUp, state);
  // A simulated LevelDB grows with every write, and would soon use up the small reserve.
  disk.capacityBytes = capacityBytes;
  await waitUntil(world, `the cluster converges with ${id}`, settleTimeoutMs, () => isConverged(world, members), state);
}

/**
 * An intact copy must remain after lowering the replica count with either copy corrupt, after depositing the same
 * content with all copies corrupt, after a start with unreadable segments, and after a bad sector.
 */
async function verifyIntactCopyKept(world: World, members: readonly NodeId[]): Promise<void> {
  if (!world.plan.hurtsCopies) return;
  const credentials = await register(world, new SeededRandom(world.plan.seed, "who lowers a count"));
  const isKept = await lowerCountAfterRot(world, members, credentials);
  const state = () => members.map((id) => `${id}: ${describeNode(world, id)}`).join("; ");
  await waitUntil(world, "the remaining replica is intact", settleTimeoutMs, isKept, state);
  await depositOverRot(world, members, credentials);
  await verifyUnreadableSegments(world, members, credentials);
  await verifyBadSector(world, members, credentials);
}

/** A lost node must never serve again: its peers refuse it, or it fails to start. */
async function verifyLostNodesStayOut(world: World): Promise<void> {
  if (world.nodes.some(({ isLost }) => isLost)) await world.timeline.sleep(lostSettleMs);
  for (const { id, isLost } of world.nodes)
    assertCheck(
      "LostStaysOut",
      !isLost || !world.hosts.apis.has(id),
      () => `${id} serves although it restarted without its data`,
    );
}

function isReady(world: World, node: NodeId): boolean {
  return world.hosts.apis.get(node)?.options.readiness().ready === true;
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

/** A node that has replaced a damaged catalog keeps its orphans, and cannot leave, until an operator prunes it. */
function pruneRepairedNodes(world: World): void {
  for (const { id, disk } of world.nodes)
    if (Buffer.from(disk.visibleFile(layoutOf(`/${id}`).setAside) ?? []).includes("repairedAtMs"))
      void callNode(world, id, (service) => service.pruneNode(id, false));
}

/** The orphaned blobs of a node that serves. */
function orphansOn(world: World, node: NodeId): readonly string[] {
  // Use the API's current catalog. The last applied batch may belong to a catalog that was since replaced and closed.
  const replication: Partial<Pick<Replication, "catalog" | "raft">> =
    world.hosts.apis.get(node)?.options.replication ?? {};
  try {
    const { catalog } = replication;
    if (catalog === undefined) return ["it has no catalog"];
    return world.node(node).orphans((blobId) => {
      const replica = readReplica(catalog, node, blobId);
      // For a lost file, a damaged copy is the best that remains, so it is no orphan.
      const isLost = replica?.state === "missing" && world.checks.copies.holdersOf(blobId).length === 0;
      return replica?.state === "present" || isLost;
    });
  } catch (error) {
    if (!(error instanceof DepositoError)) throw error;
    return ["its catalog is being reinstalled"]; // latent damage was detected
  }
}

function describeNode(world: World, node: NodeId): string {
  const api = world.hosts.apis.get(node);
  const meta = world.checks.metaOf(node);
  if (api === undefined)
    return `API closed, ${world.node(node).process === undefined ? `exited with ${String(world.node(node).exitError)}` : "starting"}`;
  const { role, term, leader, commitIndex } = api.options.replication.raft();
  const readiness = api.options.readiness().reasons.join(", ");
  return `${role} of ${leader} in ${term}, commit ${commitIndex}, applied ${meta?.applied.index}, missing ${meta?.totals.missing} ${readiness}`;
}
