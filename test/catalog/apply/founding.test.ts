import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { logIndex } from "../../../node/base/ids.ts";
import { foundingWrites, restoredWrites } from "../../../node/catalog/apply/founding.ts";
import { commandFields, levelOfCommand } from "../../../node/catalog/commands/command-layouts.ts";
import type { CatalogView, MemberInfo, Write } from "../../../node/catalog/model/types.ts";
import { initialRole, type RoleSetting } from "../../../node/catalog/placement/members.ts";
import { encodeEncryptionRun, readEncryptionRun } from "../../../node/catalog/tables/encryption-run.ts";
import { encryptionRunKey, keyText } from "../../../node/catalog/tables/keys.ts";
import { readMembers } from "../../../node/catalog/tables/read-rows.ts";
import { createFounding } from "../../../node/consensus/membership/founding.ts";
import { encodeHello, parseHello } from "../../../node/peers/calls/hello.ts";
import { founding, nodes } from "../support/fixture.ts";

function seeds(...roles: RoleSetting[]): readonly MemberInfo[] {
  const { members } = founding(nodes(roles.length));
  return members.map((member, index) => ({ ...member, ...initialRole(roles[index] as RoleSetting), machine: "m" }));
}

function viewOf(writes: readonly Write[]): CatalogView {
  return { get: (wanted) => writes.find(({ key }) => keyText(key) === keyText(wanted))?.value };
}

function foundedAt(level: number, members: readonly MemberInfo[]): CatalogView {
  return viewOf(foundingWrites(createFounding("test", members, undefined, level)).writes);
}

function settingsIn(catalog: CatalogView): readonly string[] {
  return readMembers(catalog).map(({ role, isAutomatic, machine }) =>
    [role, isAutomatic && "auto", machine].filter((part) => part !== undefined).join(" "),
  );
}

describe("founding with machines and automatic roles", () => {
  test("the first automatic seed votes if no seed is a voter", () => {
    const catalog = foundedAt(4, seeds("storage", "auto", "auto").toReversed());
    assert.deepEqual(settingsIn(catalog), ["storage m", "voter auto m", "storage auto m"]);
    assert.deepEqual(settingsIn(foundedAt(4, seeds("auto", "voter"))), ["storage auto m", "voter m"]);
  });

  test("a late seed derives the same cluster id from the roster, unless a setting has changed", () => {
    const { clusterId, members } = createFounding("test", seeds("auto", "auto"));
    assert.equal(createFounding("test", members).clusterId, clusterId);
    for (const change of [{ machine: "other" }, { isAutomatic: undefined }]) {
      const changed = members.map((member) => ({ ...member, ...change }));
      assert.notEqual(createFounding("test", changed).clusterId, clusterId);
    }
  });

  test("below level 4, the cluster id is the one that a seed without these settings computes", () => {
    const members = seeds("voter", "auto");
    const known = members.map(({ machine: _machine, isAutomatic: _isAutomatic, ...rest }) => rest);
    assert.deepEqual(createFounding("test", members, undefined, 3), createFounding("test", known, undefined, 3));
  });

  test("a restored catalog has the settings only if the backup's level can store them", () => {
    const restoredFrom = (level: number) =>
      viewOf(restoredWrites(foundedAt(level, seeds("voter")), createFounding("test", seeds("auto", "auto"))));
    assert.deepEqual(settingsIn(restoredFrom(4)), ["voter auto m", "storage auto m"]);
    assert.deepEqual(settingsIn(restoredFrom(3)), ["voter", "storage"]);
  });

  test("the settings travel in hello, and adding a node that has them takes level 4", () => {
    const [self] = seeds("auto") as [MemberInfo];
    assert.deepEqual(parseHello(encodeHello({ self, roster: undefined }))?.self, self);
    assert.equal(levelOfCommand({ type: "add-member", member: self }), 4);
    const plain = { type: "add-member", member: { ...self, machine: undefined, isAutomatic: undefined } } as const;
    assert.equal(levelOfCommand(plain), 1);
    assert.equal((commandFields(plain)[0] as readonly unknown[]).length, 8);
  });
});

test("a restore stops the encryption of existing files, whose plain blobs newer metadata may need", () => {
  const run = { since: logIndex(1), isRunning: true, failed: 0, failures: [] };
  const founded = createFounding("test", seeds("voter"));
  const backup = [...foundingWrites(founded).writes, { key: encryptionRunKey, value: encodeEncryptionRun(run) }];
  const restored = viewOf([...restoredWrites(viewOf(backup), founded), ...backup]);
  assert.deepEqual(readEncryptionRun(restored), { ...run, isRunning: false });
});
