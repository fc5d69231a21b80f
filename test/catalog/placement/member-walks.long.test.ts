import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import type { BlobId, NodeId } from "../../../node/base/ids.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import type { FileRecord, Replica } from "../../../node/catalog/model/types.ts";
import { countPresent, presentNodes } from "../../../node/catalog/placement/holders.ts";
import { placementMembers, storingMembers } from "../../../node/catalog/placement/members.ts";
import { readFile, readMembers } from "../../../node/catalog/tables/read-rows.ts";
import { examples } from "../../support/long-form.ts";
import { nextPosition } from "../../support/report-positions.ts";
import { ann, bob, founding, TestCatalog } from "../support/fixture.ts";
import { allFiles, allReplicas, checkCatalog } from "../support/invariant-checker.ts";
import { commandOf, walkMembers } from "../support/random-commands.ts";
import { changeMembers, isMemberStep, mixedWalk, reassignAll, rowsOf } from "../support/random-members.ts";

/** The nodes that receive no new replicas, because they are being emptied or are away. */
function closedNodes(catalog: TestCatalog): readonly NodeId[] {
  const members = readMembers(catalog);
  const open = placementMembers(members);
  return members.filter((member) => !open.includes(member)).map((member) => member.id);
}

function mayHaveMade(catalog: TestCatalog, node: NodeId): boolean {
  return readMembers(catalog).some(
    ({ id, away, state }) => id === node && (state === "draining" || (state === "member" && away)),
  );
}

function rowText({ node, blob }: Replica): string {
  return `${node} ${blob.blobId}`;
}

test("Members: rows and records agree through all membership changes, and away or emptying nodes get no new replicas", async () => {
  const seen = new Set<string>();
  await fc.assert(
    fc.property(mixedWalk({ withLoss: true }), (walk) => {
      const catalog = new TestCatalog(founding(walkMembers), [ann, bob]);
      let isUnsettled = false;
      for (const [i, step] of walk.entries()) {
        const closed = closedNodes(catalog);
        const before = allReplicas(catalog).map(rowText);
        const isNext = isMemberStep(step);
        const command = isNext ? undefined : commandOf(catalog, step, 1000 + i);
        if (isNext) seen.add(`${step.type} ${changeMembers(catalog, step, 1000 + i)}`);
        if (command !== undefined) catalog.apply(command);
        if (isNext && (step.type === "back" || step.type === "cancel")) isUnsettled = true;
        if (isNext && step.type === "settle") isUnsettled = false;
        checkCatalog(catalog, isUnsettled);
        // Without a row, a node that has the bytes would garbage-collect them.
        for (const { name, holders } of allFiles(catalog)) assert.ok(holders.length > 0, `${name} has no row`);
        const stillClosed = closedNodes(catalog).filter((node) => closed.includes(node));
        // An away or draining node may have just stored a copy for a coordinator, but it is never assigned a replica.
        const isFreshCopy = (row: Replica) => mayHaveMade(catalog, row.node) && row.state !== "missing";
        for (const row of allReplicas(catalog).filter(({ node }) => stillClosed.includes(node)))
          assert.ok(before.includes(rowText(row)) || isFreshCopy(row), `a new row on ${row.node}`);
      }
    }),
    { numRuns: examples(50, 150) },
  );
  for (const what of ["add done", "add refused", "remove done", "remove refused", "lose done", "forget done"])
    assert.ok(seen.has(what), `no walk covered: ${what}`);
  for (const what of ["away done", "back done", "drain done", "drain refused", "cancel done", "move begun"])
    assert.ok(seen.has(what), `no walk covered: ${what}`);
});

/** The blobs that a command reports as lost. */
function lostBy(command: Command | undefined): readonly BlobId[] {
  if (command?.type !== "report-replicas") return [];
  return command.reports.flatMap(({ type, blobId }) => (type === "lost" ? blobId : []));
}

/** Counts the present replicas that nodes which are both leaving and away gave up, other than by reporting a loss. */
function countAbandoned(catalog: TestCatalog, before: FileRecord, after: FileRecord, command?: Command): number {
  const isLoss = command?.type === "report-replicas" && lostBy(command).includes(after.blob.blobId);
  const [had, has] = [presentNodes(before.holders), presentNodes(after.holders)];
  return readMembers(catalog)
    .filter(({ id, state, away }) => state === "leaving" && away && !(isLoss && command.node === id))
    .filter(({ id }) => had.includes(id) && !has.includes(id)).length;
}

test("Members: present replicas never fall below the smaller of the old and new replica count, unless reported lost", async () => {
  let dropped = 0;
  await fc.assert(
    fc.property(mixedWalk({ withLoss: true }), (walk) => {
      const catalog = new TestCatalog(founding(walkMembers), [ann, bob]);
      for (const [i, step] of walk.entries()) {
        const before = allFiles(catalog);
        const command = isMemberStep(step) ? undefined : commandOf(catalog, step, 1000 + i);
        if (command !== undefined) catalog.apply(command);
        else if (isMemberStep(step) && step.type !== "lose") changeMembers(catalog, step, 1000 + i);
        const members = readMembers(catalog);
        // If too few other nodes remain, a leaving node's replica is dropped without a replacement.
        const isLeaving = members.some(({ state }) => state === "leaving");
        const maxReplicas = isLeaving ? Math.max(1, storingMembers(members).length) : Number.POSITIVE_INFINITY;
        for (const previous of before) {
          const file = readFile(catalog, previous.clientId, previous.name);
          if (file === undefined || file.blob.blobId !== previous.blob.blobId) continue;
          const lost = lostBy(command).includes(file.blob.blobId) ? 1 : 0;
          const [was, is] = [countPresent(previous.holders), countPresent(file.holders)];
          // A leaving node that is away waits only for the members that are not away (`awayNodesLeaveAlone`).
          const remaining = was - lost - countAbandoned(catalog, previous, file, command);
          const kept = Math.max(1, placementMembers(members).length, remaining);
          const enough = Math.min(previous.replicas, file.replicas, maxReplicas, kept);
          assert.ok(is >= Math.min(was, enough + lost) - lost, `${is} of ${was} are left, ${enough} are wanted`);
          if (is < was - lost) dropped++;
        }
      }
    }),
    { numRuns: examples(20, 300) },
  );
  assert.ok(dropped > 0, "no walk dropped a replica");
});

/** Alternates the leader's reassignments with the nodes' repairs, often enough for all work to finish. */
function converge(catalog: TestCatalog): void {
  for (let pass = 0; pass < 4; pass++) {
    reassignAll(catalog, []);
    for (const { id: node, membershipEpoch, away, state } of readMembers(catalog)) {
      if (away || state === "lost") continue;
      const missing = rowsOf(catalog, node).filter((row) => row.state === "missing");
      const made = missing.filter(({ clientId, name }) => hasSource(catalog, readFile(catalog, clientId, name)));
      const reports = made.map(
        ({ blob }) => ({ type: "made", blobId: blob.blobId, writeSequence: 1e6 as never }) as const,
      );
      catalog.apply({ type: "report-replicas", node, membershipEpoch, position: nextPosition(), reports });
    }
  }
}

function hasSource(catalog: TestCatalog, file: FileRecord | undefined): boolean {
  const available = readMembers(catalog).filter(({ away, state }) => !away && state !== "lost");
  return (
    file?.holders.some(({ node, state }) => state === "present" && available.some((each) => each.id === node)) ?? false
  );
}

test("Members: after any sequence of changes, every file converges to its replica count and leaving nodes end up empty", async () => {
  const seen = { whole: 0, emptied: 0, few: 0 };
  await fc.assert(
    fc.property(mixedWalk({ withLoss: true }), (walk) => {
      const catalog = new TestCatalog(founding(walkMembers), [ann, bob]);
      for (const [i, step] of walk.entries()) {
        if (isMemberStep(step)) changeMembers(catalog, step, 1000 + i);
        else catalog.apply(commandOf(catalog, step, 1000 + i));
      }
      converge(catalog);
      checkCatalog(catalog);
      const members = readMembers(catalog);
      const placement = placementMembers(members).map((member) => member.id);
      for (const file of allFiles(catalog)) {
        if (!hasSource(catalog, file)) continue;
        const present = file.holders.filter(({ node, state }) => state === "present" && placement.includes(node));
        assert.equal(present.length, Math.min(file.replicas, placement.length));
        if (present.length < file.replicas) seen.few++;
        else assert.equal(file.holders.length, present.length, "no surplus holder remains");
        seen.whole++;
      }
      const emptied = members.filter(({ state }) => state === "leaving" || state === "lost");
      for (const { id: node } of emptied) {
        const left = rowsOf(catalog, node).filter(({ clientId, name }) => {
          const file = readFile(catalog, clientId, name);
          // No other node takes over a silent node's share, so the leaving node keeps its replica until that node is
          // back.
          const waits = (file?.replicas ?? 0) > placement.length && storingMembers(members).length > placement.length;
          return file === undefined || (hasSource(catalog, file) && !waits);
        });
        if (placement.length > 0) assert.deepEqual(left, []);
        seen.emptied++;
      }
    }),
    { numRuns: examples(25, 200) },
  );
  for (const [what, times] of Object.entries(seen)) assert.ok(times > 0, `no walk covered: ${what}`);
});
