import { DepositoError } from "../../node/base/errors.ts";
import type { NodeId } from "../../node/base/ids.ts";
import type { FileRecord } from "../../node/catalog/model/types.ts";
import { isStaying } from "../../node/catalog/placement/members.ts";
import { digestHex } from "../../node/catalog/tables/digest.ts";
import { readReplica } from "../../node/catalog/tables/read-rows.ts";
import type { Replication } from "../../node/consensus/types.ts";
import type { FileOperation, FileResult } from "../linearizability/file-model.ts";
import { type Credentials, callDoor, isValueOf } from "./client.ts";
import { giveUp } from "./faults/members.ts";
import { strikeUntil } from "./faults/strike.ts";
import { depositOverRot, lowerAfterRot } from "./lowered-count.ts";
import { moveReplicas } from "./moving.ts";
import { appliedBy, mayOutgrowCatalog, outgrowCatalog } from "./outgrown-catalog.ts";
import { outgrowDisk } from "./outgrown-disk.ts";
import { type Backup, restoreGroup, takeBackup } from "./restoring.ts";
import { SeededChance } from "./seeded-chance.ts";
import { SimulatedClient } from "./simulated-client.ts";
import { capacityBytes } from "./simulated-node.ts";
import { hideSegments } from "./unread-segment.ts";
import { isUpgraded, upgradeNodes } from "./upgrade.ts";
import { must } from "./violation.ts";
import { keepUp, lookEveryMs, quietLimitMs, until } from "./waiting.ts";
import { hasWantedReplicas } from "./wanted-replicas.ts";
import { Workload } from "./workload.ts";
import type { World } from "./world.ts";

const startLimitMs = 30_000;
/** A node gives up an upload whose sender was cut off when that has been silent for two minutes. */
const orphansLimitMs = 180_000;
/** A node that finds its disk bad says so while it starts. */
const lostSettleMs = 3000;
const withoutLots = { frameLoss: 0, frameDuplication: 0, frameReordering: 0, callBreaks: 0 };

/** One world: founded, used while faults strike, healed, and found whole. */
export async function playScenario(world: World): Promise<void> {
  for (const node of world.nodes) node.start();
  await until(world, "the cluster is founded", startLimitMs, () => world.nodes.every(({ id }) => isReady(world, id)));
  const random = new SeededChance(world.plan.seed, "scenario");
  const credentials = await register(world, random);
  const workload = new Workload(world, credentials);
  const working = workload.run();
  const endMs = world.timeline.nowMs + world.plan.durationMs;
  const isOver = () => world.timeline.nowMs >= endMs;
  const backup = world.plan.restores
    ? world.timeline.pause(random.between(0.2, 0.7) * world.plan.durationMs).then(() => backUpAndMove(world, isOver))
    : undefined;
  await Promise.all([strikeUntil(world, endMs), upgradeNodes(world)]);
  workload.end();
  await working;
  const taken = await backup;
  if (taken !== undefined) {
    workload.judge();
    const files = await restoreGroup(world, taken);
    const ofWorkload = files.filter(({ clientId }) => clientId === credentials.clientId);
    return liveOn(world, workload, ofWorkload);
  }
  await quietEnd(world, workload);
}

/** The backup, once the replicas lie elsewhere than it says. */
async function backUpAndMove(world: World, isOver: () => boolean): Promise<Backup | undefined> {
  const backup = await takeBackup(world, isOver);
  if (backup !== undefined) await moveReplicas(world, isOver);
  return backup;
}

/** A restored group finds every file of the backup whose bytes are on any disk. */
async function liveOn(world: World, workload: Workload, files: readonly FileRecord[]): Promise<void> {
  const random = new SeededChance(world.plan.seed, "restored");
  world.hosts.links.mendAll();
  world.hosts.habits = { ...world.plan.network, ...withoutLots };
  const ids = world.nodes.map(({ id }) => id);
  const state = () => ids.map((id) => `${id}: ${stateOf(world, id)}`).join("; ");
  await world.timeline.pause(random.between(1000, 20_000));
  await until(world, "the restored group serves", quietLimitMs, () => ids.every((id) => isReady(world, id)), state);
  await world.timeline.pause(random.between(0, 20_000));
  for (const { name, blob } of files) {
    const id = random.pick(ids);
    const result = await performInQuiet(world, workload, { id, name, operation: { type: "retrieve" } });
    const isRight = result === undefined || (result.type === "found" && isValueOf(result.value, blob));
    must("RestoredFiles", isRight, () => `${name} of the backup is ${JSON.stringify(result)} through ${id}`);
  }
  world.coverage.count("groups restored");
}

async function register(world: World, random: SeededChance): Promise<Credentials> {
  const client = await SimulatedClient.register(world, random, () => false);
  must("Liveness", client !== undefined, () => "no client is registered");
  return client.credentials;
}

/** Everything is healed: within a bound there is one leader, one catalog, every wanted replica and no other, and every door works. */
async function quietEnd(world: World, workload: Workload): Promise<void> {
  world.hosts.links.mendAll();
  world.hosts.habits = { ...world.plan.network, ...withoutLots };
  for (const node of world.nodes) {
    node.process?.resume();
    node.start();
  }
  world.trace.note("quiet");
  // In a cut the connection to each holder may have died unseen, and a node finds that out of one after the other.
  world.patienceMs = 60_000;
  await untilLostAreKnown(world);
  await until(world, "membership is settled", quietLimitMs, () => settledMembers(world) !== undefined);
  const members = settledMembers(world) ?? [];
  await until(
    world,
    "every node serves",
    quietLimitMs,
    () => members.every((id) => isReady(world, id)),
    () => members.map((id) => `${id}: ${stateOf(world, id)}`).join("; "),
  );
  // One that is lost and was not removed may come back as it was, so it holds up the others.
  if (!world.nodes.some(({ isLost }) => isLost))
    await until(world, "the group follows the newest rules", quietLimitMs, () => isUpgraded(world));
  await until(
    world,
    "one leader, equal catalogs, all replicas",
    quietLimitMs,
    () => isWhole(world, members),
    () => members.map((id) => `${id}: ${stateOf(world, id)}`).join("; "),
  );
  await until(
    world,
    "every file has the replicas it wants",
    quietLimitMs,
    () => members[0] !== undefined && hasWantedReplicas(world, { door: members[0] }, workload),
    () => members.map((id) => `${id}: ${stateOf(world, id)}`).join("; "),
  );
  await workload.archivist?.attackAll(members[0]);
  await workload.historian.judge(members);
  await workload.publishers?.visitAll(members);
  await workload.archivist?.judge();
  await workload.versioner?.judge(members[0]);
  await outliveOne(world, members, workload);
  for (const id of members) {
    const value = `fresh-${id}`;
    await performInQuiet(world, workload, { id, name: `fresh-${id}`, operation: { type: "deposit", value } });
  }
  // Only these deposits show that no former command is still on a slow link, for which a small disk would have no room.
  await until(world, "the fresh deposits are applied", quietLimitMs, () => isWhole(world, members));
  await makeRoom(world, members);
  await until(
    world,
    "no orphaned blobs",
    orphansLimitMs,
    () => members.every((id) => orphansOn(world, id).length === 0),
    () => members.map((id) => `${id}: ${orphansOn(world, id).join(", ")}`).join("; "),
  );
  for (const name of [...workload.names, ...members.map((id) => `fresh-${id}`)])
    for (const id of members) {
      await performInQuiet(world, workload, { id, name, operation: { type: "retrieve" } });
    }
  for (const [at, name] of [...workload.contested, ...workload.uploaded].entries()) {
    const id = members[at % members.length];
    if (id !== undefined) await performInQuiet(world, workload, { id, name, operation: { type: "retrieve" } });
  }
  workload.judge();
  await upgradeWithoutLost(world, members);
  await findNothing(world, members, workload.names);
  await catchUpWithoutRoom(world, members);
  await keepGoodCopy(world, members);
}

/** A client that has no files sees none of the others', whichever door it asks. */
async function findNothing(world: World, members: readonly NodeId[], names: readonly string[]): Promise<void> {
  const random = new SeededChance(world.plan.seed, "stranger");
  const stranger = new Workload(world, await register(world, random));
  for (const id of members) {
    const answer = await callDoor(world, id, (service) => stranger.recordsBy(service));
    const listed = answer.type === "done" ? answer.value.map(({ name }) => name) : [];
    must("Private", listed.length === 0, () => `${id} lists files of another client: ${listed.join(", ")}`);
    const name = random.pick(names);
    const result = await performInQuiet(world, stranger, { id, name, operation: { type: "retrieve" } });
    must("Private", result?.type === "missing", () => `${id} shows ${name} of another client`);
  }
}

/** A node that never comes back holds up the newest rules only until an operator removes it. */
async function upgradeWithoutLost(world: World, [door]: readonly NodeId[]): Promise<void> {
  const lost = world.nodes.filter(({ isLost }) => isLost);
  if (world.plan.upgradesAfter === undefined || lost.length === 0 || door === undefined) return;
  for (const { id } of lost) await until(world, `${id} is given up`, quietLimitMs, () => giveUp(world, door, id));
  await until(world, "the group follows the newest rules without the lost", quietLimitMs, () => isUpgraded(world));
  world.coverage.count("upgrades without the lost");
}

/**
 * The nodes that take part, by the newest catalog, those left out that never can again; undefined while that is changing. A node
 * that was removed still serves until others have what it has, and then ends.
 */
function settledMembers(world: World): readonly NodeId[] | undefined {
  if (world.operatorsAtWork > 0) return undefined;
  const views = world.nodes.flatMap(({ id }) => {
    const meta = world.checks.metaOf(id);
    const replication: Partial<Pick<Replication, "members" | "raft">> =
      world.hosts.doors.get(id)?.options.replication ?? {};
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
async function performInQuiet(
  world: World,
  workload: Workload,
  { id, name, operation }: { readonly id: NodeId; readonly name: string; readonly operation: FileOperation },
): Promise<FileResult | undefined> {
  const random = new SeededChance(world.plan.seed, `quiet ${id} ${name}`);
  const endMs = world.timeline.nowMs + quietLimitMs;
  const { checks, coverage } = world;
  for (;;) {
    const askedMs = world.timeline.nowMs;
    const result = await workload.perform("quiet", id, name, operation, random);
    // A node of a restored group may stand still for a while.
    const isAnswered = world.timeline.nowMs - askedMs < world.patienceMs || world.plan.restores;
    must("Answered", isAnswered, () => `${id} does not answer to ${operation.type} of ${name}, though all is quiet`);
    if (result !== undefined) return result;
    keepUp(world);
    const file = checks.replicas.files().find((each) => each.name === name && each.clientId === workload.clientId);
    const holders = file === undefined ? undefined : checks.copies.holdersOf(file.blob.blobId);
    if (operation.type === "retrieve" && holders?.length === 0) {
      must("NothingLost", world.mayLoseFiles, () => `no disk has a good copy of ${name}, and none has died`);
      coverage.count("files lost with their disks");
      return undefined;
    }
    must(
      holders === undefined ? "Liveness" : "LastCopy",
      world.timeline.nowMs < endMs,
      () => `${operation.type} of ${name} through ${id} fails for ever; good copies are on ${holders?.join(", ")}`,
    );
    await world.timeline.pause(lookEveryMs);
  }
}

/** One node dies for long: what it had is made elsewhere, and when it is back nothing is surplus, or lacking. */
async function outliveOne(world: World, members: readonly NodeId[], workload: Workload): Promise<void> {
  const random = new SeededChance(world.plan.seed, "the one to die");
  const [dead, witness] = random.shuffled(members);
  if (world.isHarmed || dead === undefined || witness === undefined || random.happens(0.5)) return;
  const node = world.node(dead);
  node.isKeptDown = true;
  node.crash("kill");
  const state = () => members.map((id) => `${id}: ${stateOf(world, id)}`).join("; ");
  const isMadeElsewhere = () => hasWantedReplicas(world, { door: witness, gone: dead }, workload);
  await until(world, `what ${dead} had is made elsewhere`, quietLimitMs, isMadeElsewhere, state);
  world.coverage.count("files repaired after a death");
  node.isKeptDown = false;
  node.start();
  const isBack = () => isReady(world, dead) && hasWantedReplicas(world, { door: witness }, workload);
  await until(world, `${dead} is back`, quietLimitMs, isBack, state);
}

/** A full disk gives files to emptier ones, for a replica that has no room there. */
async function makeRoom(world: World, members: readonly NodeId[]): Promise<void> {
  const [door] = members;
  const credentials = await register(world, new SeededChance(world.plan.seed, "who outgrows a disk"));
  const enlarge = await outgrowDisk(world, members, credentials);
  if (enlarge === undefined || door === undefined) return;
  const files = new Workload(world, credentials);
  const state = () => members.map((id) => `${id}: ${stateOf(world, id)}`).join("; ");
  await until(world, "room is made", quietLimitMs, () => hasWantedReplicas(world, { door }, files), state);
  enlarge();
}

/** A node that is behind the log catches up, though its disk has no room for two catalogs. */
async function catchUpWithoutRoom(world: World, members: readonly NodeId[]): Promise<void> {
  if (!mayOutgrowCatalog(world)) return;
  const credentials = await register(world, new SeededChance(world.plan.seed, "who outgrows a catalog"));
  const { id, disk } = await outgrowCatalog(world, members, credentials);
  const wanted = appliedBy(world, members);
  const state = () => members.map((each) => `${each}: ${stateOf(world, each)}`).join("; ");
  const hasCaughtUp = () => appliedBy(world, [id]) >= wanted;
  await until(world, `${id} catches up without room for two catalogs`, quietLimitMs, hasCaughtUp, state);
  // A simulated LevelDB grows with every write, and would soon use up so small a reserve.
  disk.capacityBytes = capacityBytes;
  await until(world, `the group is whole with ${id}`, quietLimitMs, () => isWhole(world, members), state);
}

/** A lower count leaves a good copy, whichever of them has rotted; so do a deposit of the same bytes once all have, and a hidden segment. */
async function keepGoodCopy(world: World, members: readonly NodeId[]): Promise<void> {
  if (!world.plan.hurtsCopies) return;
  const credentials = await register(world, new SeededChance(world.plan.seed, "who lowers a count"));
  const isKept = await lowerAfterRot(world, members, credentials);
  const state = () => members.map((id) => `${id}: ${stateOf(world, id)}`).join("; ");
  await until(world, "the replica that stays is a good one", quietLimitMs, isKept, state);
  await depositOverRot(world, members, credentials);
  await hideSegments(world, members, credentials);
}

/** A node that may never take part again must not: it is refused, or never gets as far as to serve. */
async function untilLostAreKnown(world: World): Promise<void> {
  if (world.nodes.some(({ isLost }) => isLost)) await world.timeline.pause(lostSettleMs);
  for (const { id, isLost } of world.nodes)
    must(
      "LostStaysOut",
      !isLost || !world.hosts.doors.has(id),
      () => `${id} came back without what it knew, and serves`,
    );
}

function isReady(world: World, node: NodeId): boolean {
  return world.hosts.doors.get(node)?.options.replication.readiness().ready === true;
}

function isWhole(world: World, members: readonly NodeId[]): boolean {
  const views = members.map((id) => ({
    raft: world.hosts.doors.get(id)?.options.replication.raft(),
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
    world.hosts.doors.get(node)?.options.replication ?? {};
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

function stateOf(world: World, node: NodeId): string {
  const door = world.hosts.doors.get(node);
  const meta = world.checks.metaOf(node);
  if (door === undefined)
    return `no door, ${world.node(node).process === undefined ? `down by ${String(world.node(node).endedBy)}` : "starting"}`;
  const { role, term, leader, commitIndex } = door.options.replication.raft();
  const readiness = door.options.replication.readiness().reasons.join(", ");
  return `${role} of ${leader} in ${term}, commit ${commitIndex}, applied ${meta?.applied.index}, missing ${meta?.totals.missing} ${readiness}`;
}
