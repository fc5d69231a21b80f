import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { hasCode } from "../../../node/base/errors.ts";
import { newIncarnation } from "../../../node/base/ids.ts";
import { foundingWrites } from "../../../node/catalog/apply/apply.ts";
import type { MemberInfo, MemberRecord } from "../../../node/catalog/model/types.ts";
import { decodeMembers } from "../../../node/catalog/tables/member-codec.ts";
import { ignoredSettingsWarning, MemberList } from "../../../node/consensus/membership/member-list.ts";
import { foundingOf } from "../support/node-disk.ts";

const founding = foundingOf("n1", "n2");
const [n1, n2] = founding.members as [MemberInfo, MemberInfo];
const members = decodeMembers(foundingWrites(founding).writes[0]?.value ?? new Uint8Array());
const group = { clusterName: "test", members };

describe("member roll", () => {
  test("a node knows its own life, and the members as last applied", () => {
    const roll = new MemberList(n1, group);
    assert.equal(roll.epoch, 1);
    const more = members.map((member): MemberRecord => ({ ...member, state: "leaving" }));
    assert.equal(roll.update(more), true);
    assert.deepEqual(roll.members, more);
  });

  test("a node that is not in the list any more, or only in another membership, was removed", () => {
    const reborn = members.map((member) => (member.id === n2.id ? { ...member, life: 9 as never } : member));
    assert.equal(new MemberList(n2, group).update(members.slice(0, 1)), false);
    assert.equal(new MemberList(n2, group).update(reborn), false);
  });

  test("a role or a zone that was changed in the configuration is said to have no effect", () => {
    assert.equal(ignoredSettingsWarning(n1, members), undefined);
    const { role, zone } = n1;
    assert.match(
      ignoredSettingsWarning({ ...n1, zone: "cellar" }, members) ?? "",
      new RegExp(`^configured without effect: zone cellar, since the group has ${zone}; .*remove`),
    );
    assert.match(
      ignoredSettingsWarning({ ...n1, role: "storage", zone: "cellar" }, members) ?? "",
      new RegExp(`: role storage, since the group has ${role}, and zone cellar`),
    );
  });

  test("a node that starts with a catalog in which its life has ended is told how to come back", () => {
    const self = { ...n1, incarnation: newIncarnation() };
    assert.throws(
      () => new MemberList(self, group),
      (error: unknown) =>
        hasCode(error, "not-a-member") && /n1 was removed.*POST \/v1\/cluster\/nodes/.test(error.message),
    );
  });
});
