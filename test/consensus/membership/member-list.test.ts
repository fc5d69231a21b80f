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
const cluster = { clusterName: "test", members };

describe("member list", () => {
  test("a node knows its own membership epoch and the last applied members", () => {
    const list = new MemberList(n1, cluster);
    assert.equal(list.epoch, 1);
    const more = members.map((member): MemberRecord => ({ ...member, state: "leaving" }));
    assert.equal(list.update(more), true);
    assert.deepEqual(list.members, more);
  });

  test("a node that is missing from the list, or listed with another epoch, was removed", () => {
    const readded = members.map((member) =>
      member.id === n2.id ? { ...member, membershipEpoch: 9 as never } : member,
    );
    assert.equal(new MemberList(n2, cluster).update(members.slice(0, 1)), false);
    assert.equal(new MemberList(n2, cluster).update(readded), false);
  });

  test("a role or zone that was changed in the configuration causes a warning that it is ignored", () => {
    assert.equal(ignoredSettingsWarning(n1, members), undefined);
    const { role, zone } = n1;
    assert.match(
      ignoredSettingsWarning({ ...n1, zone: "cellar" }, members) ?? "",
      new RegExp(`^ignoring the configured zone cellar \\(the cluster has ${zone}\\); .*node set n1$`),
    );
    assert.match(
      ignoredSettingsWarning({ ...n1, role: "storage", zone: "cellar" }, members) ?? "",
      new RegExp(`configured role storage \\(the cluster has ${role}\\), and zone cellar`),
    );
  });

  test("a node that starts with a catalog from which it was removed gets an error that explains how to add it again", () => {
    const self = { ...n1, incarnation: newIncarnation() };
    assert.throws(
      () => new MemberList(self, cluster),
      (error: unknown) =>
        hasCode(error, "not-a-member") && /n1 was removed.*deposito invite.*deposito node add/.test(error.message),
    );
  });
});
