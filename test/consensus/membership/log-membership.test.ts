import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { logIndex, type NodeId } from "../../../node/base/ids.ts";
import { foundingWrites, readMeta } from "../../../node/catalog/apply/apply.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import type { MemberInfo } from "../../../node/catalog/model/types.ts";
import { readMembers } from "../../../node/catalog/tables/read-rows.ts";
import { LogMembership } from "../../../node/consensus/membership/log-membership.ts";
import { encodeConfiguration } from "../../../node/raft/configuration.ts";
import type { Entry } from "../../../node/raft/types.ts";
import { MapCatalog } from "../../support/map-catalog.ts";
import { commandEntry, foundingOf, member } from "../support/node-disk.ts";

const founding = foundingOf("n1", "n2", "n3");
const catalog = new MapCatalog();
catalog.write(foundingWrites(founding).writes);
const { configuration } = readMeta(catalog);
const members = readMembers(catalog);
const founded = { applied: logIndex(1), members, configuration };
const [n1, n2] = ["n1", "n2"] as [NodeId, NodeId];
const readded = member("n3");
const n3 = readded.id;

function configured(index: number, voters: readonly NodeId[]): Entry {
  const data = encodeConfiguration({ voters, outgoing: [], learners: [], learnersNext: [] });
  return { ...commandEntry(index), kind: "configuration", data };
}
const add = (info: MemberInfo): Command => ({ type: "add-member", member: info });
/** Entries that remove n3, with unrelated entries in between. `readdition` adds it again at index 7. */
const removal: readonly Entry[] = [
  commandEntry(2, { type: "remove-member", node: n3, acceptLoss: false }),
  configured(3, [n1, n2]),
  commandEntry(4),
  commandEntry(5, { type: "forget-member", node: n3, membershipEpoch: logIndex(1) }),
  commandEntry(6),
];
const readdition: readonly Entry[] = [commandEntry(7, add(readded)), configured(8, [n1, n2, n3])];

function membershipWith(unapplied: readonly Entry[] = []): LogMembership {
  return new LogMembership(founded, unapplied, () => false);
}
/** Which incarnation of n3 is a member, with the log overlaid on the catalog. */
function incarnationOfN3(roster: LogMembership, applied = 1): string | undefined {
  const { incarnation } = roster.overlay({ applied: logIndex(applied), members }).find(({ id }) => id === n3) ?? {};
  return incarnation === readded.incarnation ? "reborn" : incarnation && "former";
}

describe("log membership", () => {
  test("a node that the log removes and adds again counts from the append on, whether read at startup or appended later", () => {
    assert.equal(incarnationOfN3(membershipWith([...removal, ...readdition])), "reborn");
    const roster = membershipWith(removal);
    assert.equal(incarnationOfN3(roster), "former");
    roster.appended(readdition);
    assert.equal(incarnationOfN3(roster), "reborn");
  });

  test("entries truncated from the log stop counting", () => {
    const roster = membershipWith([...removal, ...readdition]);
    roster.appended([commandEntry(7)]);
    assert.equal(incarnationOfN3(roster), "former");
    roster.appended(readdition);
    assert.equal(incarnationOfN3(roster), "reborn");
  });

  test("a roster that is as recent as the log's change takes precedence", () => {
    const roster = membershipWith([...removal, ...readdition]);
    assert.equal(incarnationOfN3(roster, 6), "reborn");
    assert.equal(incarnationOfN3(roster, 7), "former");
  });

  test("once the catalog has caught up, the log adds nothing", () => {
    const roster = membershipWith([...removal, ...readdition]);
    roster.applied({
      applied: logIndex(6),
      members: members.slice(0, 2),
      configuration: { ...configuration, voters: [n1, n2] },
    });
    assert.equal(incarnationOfN3(roster), "reborn");
    const now = {
      ...readded,
      state: "member",
      away: false,
      membershipEpoch: logIndex(7),
      collectionFence: 0 as never,
    } as const;
    roster.applied({ applied: logIndex(8), members: [...members.slice(0, 2), now], configuration });
    assert.equal(roster.overlay(founded), members);
  });

  test("an addition that the catalog will refuse adds no node", () => {
    assert.equal(membershipWith([commandEntry(2, add(readded))]).overlay(founded), members);
  });
});
