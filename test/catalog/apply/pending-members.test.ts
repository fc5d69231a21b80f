import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { type CommandId, logIndex, type NodeId } from "../../../node/base/ids.ts";
import { pendingMembers } from "../../../node/catalog/apply/pending-members.ts";
import { encodeFields } from "../../../node/catalog/codec/fields.ts";
import { uuidToBytes } from "../../../node/catalog/codec/uuid-bytes.ts";
import { mayChangeMembers } from "../../../node/catalog/commands/proposal-codec.ts";
import { isRecentCommand } from "../../../node/catalog/journal/recent-commands.ts";
import { currentLevel } from "../../../node/catalog/model/level.ts";
import { readCluster, readMembers } from "../../../node/catalog/tables/read-rows.ts";
import type { Entry } from "../../../node/raft/types.ts";
import { examples } from "../../support/long-form.ts";
import { ann, bob, founding, id, register, TestCatalog } from "../support/fixture.ts";
import { commandOf, walkMembers } from "../support/random-commands.ts";
import { changeMembers, isMemberStep, mixedWalk } from "../support/random-members.ts";

/** A catalog that records the entries it applies and can return the current cluster state. */
class RecordedCatalog extends TestCatalog {
  readonly log: Entry[] = [];
  override applyEntries(entries: readonly Entry[]) {
    this.log.push(...entries);
    return super.applyEntries(entries);
  }
  clusterState() {
    const { applied, configuration } = this.meta;
    return { applied: applied.index, ...readCluster(this), configuration };
  }
}

test("Pending members: from any position in the log, the members that the remaining entries add are predicted exactly", async () => {
  let predicted = 0;
  await fc.assert(
    fc.property(mixedWalk({ withLoss: false }), (walk) => {
      const catalog = new RecordedCatalog(founding(walkMembers), []);
      for (const client of [ann, bob]) catalog.apply(register(client));
      const states = [catalog.clusterState()];
      for (const [i, step] of walk.entries()) {
        if (isMemberStep(step)) changeMembers(catalog, step, 1000 + i);
        else catalog.apply(commandOf(catalog, step, 1000 + i));
        states.push(catalog.clusterState());
      }
      const epochsOf = (members: ReturnType<typeof readMembers>) =>
        members.map(({ id, incarnation, membershipEpoch }) => [id, incarnation, membershipEpoch]);
      for (const from of states) {
        const rest = catalog.log.filter(
          ({ index, kind, data }) =>
            index > from.applied && (kind === "configuration" || (kind === "command" && mayChangeMembers(data))),
        );
        const added = readMembers(catalog).filter(({ membershipEpoch }) =>
          from.members.every((member) => member.membershipEpoch !== membershipEpoch),
        );
        assert.deepEqual(epochsOf(pendingMembers(from, rest, () => false)), epochsOf(added));
        predicted += added.length;
      }
    }),
    { numRuns: examples(12, 100) },
  );
  assert.ok(predicted > 0, "no walk added a member");
});

test("Pending members: a removal that is refused because all other nodes are draining does not block an addition", () => {
  const catalog = new RecordedCatalog(founding(walkMembers), []);
  const before = catalog.clusterState();
  const [last, ...others] = before.members;
  assert.ok(last);
  for (const { id: node, membershipEpoch } of others)
    catalog.apply({ type: "drain-member", node, membershipEpoch, cancel: false });
  assert.equal(catalog.apply({ type: "remove-member", node: last.id, acceptLoss: false }).type, "refused");
  const { id: _, membershipEpoch: __, state: ___, away: ____, collectionFence: _____, ...info } = last;
  const member = { ...info, id: "n9" as NodeId };
  assert.equal(catalog.apply({ type: "add-member", member }).type, "done");
  const deciding = catalog.log.filter(({ data }) => mayChangeMembers(data));
  assert.deepEqual(
    pendingMembers(before, deciding, () => false).map(({ id }) => id),
    ["n9"],
  );
});

test("Pending members: a node too old for its cluster stops at the level raise, regardless of later entries", () => {
  const catalog = new RecordedCatalog(founding(walkMembers), []);
  const raise = catalog.entry({ type: "raise-level", level: currentLevel + 1 });
  const unknownType = 0x7f;
  const data = encodeFields([uuidToBytes(id<CommandId>(99)), raise.index, unknownType]);
  const newer: Entry = { ...raise, index: logIndex(raise.index + 1), data };
  const deciding = [raise, newer].filter((entry) => mayChangeMembers(entry.data));
  assert.deepEqual(
    pendingMembers(catalog.clusterState(), deciding, () => false),
    [],
  );
});

test("Pending members: a duplicate command is skipped, even if the original has already been applied", () => {
  const catalog = new RecordedCatalog(founding(walkMembers), []);
  const info = { ...(readMembers(catalog)[0] as ReturnType<typeof readMembers>[number]), id: "n9" as NodeId };
  const add = catalog.entry({ type: "add-member", member: info });
  const before = catalog.clusterState();
  const again = (entry: Entry): Entry => ({ ...entry, index: logIndex(entry.index + 1) });
  assert.equal(pendingMembers(before, [add, again(add)], () => false).length, 1);
  catalog.applyEntries([add]);
  const forgotten = { ...catalog.clusterState(), members: before.members };
  const isKnown = (id: CommandId) => isRecentCommand(catalog, id);
  assert.deepEqual(pendingMembers(forgotten, [again(add)], isKnown), []);
  assert.equal(pendingMembers(forgotten, [again(add)], () => false).length, 1, "only its id makes it a duplicate");
});
