import assert from "node:assert/strict";
import { test } from "node:test";
import { hasCode } from "../../../node/base/errors.ts";
import type { NodeId } from "../../../node/base/ids.ts";
import { levelOfCommand } from "../../../node/catalog/commands/command-layouts.ts";
import { currentLevel, firstLevel } from "../../../node/catalog/model/level.ts";
import { readLevel } from "../../../node/catalog/tables/read-rows.ts";
import { encodeLevel } from "../../../node/catalog/tables/row-codec.ts";
import { firstReleaseFounding } from "../../support/first-release-founding.ts";
import {
  ann,
  count,
  deposit,
  founderEpoch,
  founding,
  holdersText,
  nodes,
  reassign,
  removeMember,
  TestCatalog,
} from "../support/fixture.ts";
import { checkCatalog } from "../support/invariant-checker.ts";

const [n1, n2, n3] = nodes(3) as [NodeId, NodeId, NodeId];
const raise = (level: number) => ({ type: "raise-level", level }) as const;
const released = () => new TestCatalog(founding(nodes(3)), [ann], firstReleaseFounding);

test("Level: a new cluster starts at the current level, and first-release data stays at level 1 until it is raised", () => {
  assert.equal(readLevel(new TestCatalog()), currentLevel);
  const catalog = released();
  assert.equal(readLevel(catalog), firstLevel);
  catalog.apply(raise(currentLevel));
  assert.equal(readLevel(catalog), currentLevel);
  checkCatalog(catalog);
});

test("Level: the level never decreases, and a redundant raise is ignored", () => {
  const catalog = new TestCatalog();
  const { digest } = catalog.meta;
  const { writes } = catalog.applyEntries([catalog.entry(raise(firstLevel))]);
  assert.equal(writes.length, 2, "only the journal row and the meta row");
  assert.notDeepEqual(catalog.meta.digest, digest);
  assert.equal(readLevel(catalog), currentLevel);
});

test("Level: an entry is decided by the level in force at its position in the log", () => {
  const catalog = released();
  for (const name of ["before", "after"])
    catalog.deposited(deposit(name, name.length, [n1, n2, n3], { replicas: count(3), name }));
  catalog.apply({ type: "note-away", node: n1, membershipEpoch: founderEpoch, away: true });
  catalog.apply(removeMember(n3));
  catalog.apply(reassign("before".length, [], "before"));
  catalog.apply(raise(currentLevel));
  catalog.apply(reassign("after".length, [], "after"));
  assert.equal(holdersText(catalog.file("before")), "n1 n2");
  assert.equal(holdersText(catalog.file("after")), "n1 n2 n3");
});

test("Level: from level 2 on, a file keeps its last holder while no other node can be assigned", () => {
  const catalog = released();
  for (const name of ["before", "after"])
    catalog.deposited(deposit(name, name.length, [n3], { replicas: count(1), name }));
  for (const node of [n1, n2]) catalog.apply({ type: "note-away", node, membershipEpoch: founderEpoch, away: true });
  catalog.apply(removeMember(n3, true));
  catalog.apply(reassign("before".length, [n1], "before"));
  catalog.apply(raise(currentLevel));
  catalog.apply(reassign("after".length, [n1], "after"));
  assert.equal(holdersText(catalog.file("before")), "");
  assert.equal(holdersText(catalog.file("after")), "n3");
  catalog.apply({ type: "note-away", node: n1, membershipEpoch: founderEpoch, away: false });
  catalog.apply(reassign("after".length, [n1], "after"));
  assert.equal(holdersText(catalog.file("after")), "n1?");
  checkCatalog(catalog);
});

test("Level: a catalog with a level that this build does not support is refused", () => {
  const isNewer = (error: unknown) => hasCode(error, "data-directory-foreign") && /newer deposito/.test(error.message);
  assert.throws(() => readLevel({ get: () => encodeLevel(currentLevel + 1) }), isNewer);
});

test("Level: a node that is too old for its cluster fails at the level raise and applies nothing from there on", () => {
  const catalog = new TestCatalog();
  const { meta } = catalog;
  const isNewer = (error: unknown) => hasCode(error, "data-directory-foreign") && /newer deposito/.test(error.message);
  assert.throws(() => catalog.apply(raise(currentLevel + 1)), isNewer);
  assert.equal(catalog.meta, meta);
});

test("Level: a newer checksum algorithm requires the level that introduced it", () => {
  const levelWith = (fields: Parameters<typeof deposit>[3]) => levelOfCommand(deposit("a", 1, [n1], fields));
  const summed = (algorithm: "sha256" | "md5") =>
    levelWith({ attributes: { checksum: { algorithm, value: "c3Vt", of: "bytes" } } });
  assert.deepEqual([levelWith({}), levelWith({ attributes: {} }), summed("sha256"), summed("md5")], [1, 2, 2, 3]);
});

test("Level: a bucket command requires the level of its newest setting, also to remove that setting", () => {
  const bucket = { clientId: ann, folder: "b/", at: 0 };
  for (const [settings, level] of [
    [{ cors: "[]" }, 4],
    [{ hasMinioKeys: true }, 6],
    [{ idleUploadsMs: 0 }, 6],
    [{ quotaBytes: 1 }, 6],
  ] as const) {
    const removal = Object.fromEntries(Object.keys(settings).map((name) => [name, null]));
    assert.equal(levelOfCommand({ type: "create-bucket", ...bucket, settings }), level);
    for (const change of [settings, removal])
      assert.equal(levelOfCommand({ type: "set-bucket", ...bucket, change }), level);
  }
});
