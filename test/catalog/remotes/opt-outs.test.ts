import assert from "node:assert/strict";
import { test } from "node:test";
import { readFolder } from "../../../node/catalog/folders/read-folders.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { FileAttributes } from "../../../node/catalog/model/types.ts";
import { readBackupRemote, readRemoteScanDue } from "../../../node/catalog/remotes/read-remotes.ts";
import { type RulesChange, rulesDigest } from "../../../node/catalog/tables/rules.ts";
import { ann, count, edit, encryptBlob, founding, nodes, TestCatalog } from "../support/fixture.ts";
import { put, restore } from "../support/history-fixture.ts";
import { checkCatalog } from "../support/invariant-checker.ts";
import { addRemote, applyAll, assignAll, placeOf, upload, versionOf, withRemote } from "../support/remote-fixture.ts";

const until = 1e9;
const retained = { attributes: { retention: { mode: "compliance", until } } } as const;
const held = { attributes: { isHeld: true } } as const;
const byAdministrator = { confirmsOptOut: true } as const;

function setUp(catalog = new TestCatalog(founding(nodes(3)))) {
  const scan = () => {
    const dueSince = readRemoteScanDue(catalog);
    if (dueSince === undefined) return;
    assignAll(catalog);
    applyAll(catalog, { type: "finish-remote-scan", dueSince });
  };
  return {
    catalog,
    addBackup() {
      applyAll(catalog, { ...addRemote("safe"), isBackup: true });
      scan();
      return readBackupRemote(catalog)?.id ?? assert.fail();
    },
    setRule(change: RulesChange & { readonly at?: number; readonly confirmsOptOut?: true }) {
      applyAll(catalog, { type: "set-rules", clientId: ann, folder: "b/", at: 5000, ...change });
      scan();
    },
    lock: (name: string, attributes: FileAttributes) => applyAll(catalog, edit({ name, attributes })),
    /** Each blob's replica on a remote, as `placeOf` writes it. */
    remotes(...blobs: number[]) {
      checkCatalog(catalog, true);
      return blobs.map((blob) => placeOf(catalog, blob).split(" ")[2] ?? "none").join(" ");
    },
    isConfirmed: () => readFolder(catalog, ann, "b/")?.optOut?.isConfirmed,
  };
}

for (const way of ["none", "another remote"])
  test(`Opt-out: locked versions stay in the backup, uploaded or not, also after the confirmation (${way})`, () => {
    const { catalog, addBackup, setRule, remotes } = setUp();
    const remote = way === "none" ? way : withRemote(catalog);
    const backup = addBackup();
    put(catalog, "b/a", "noncurrent", 1, retained);
    put(catalog, "b/a", "waiting", 2, held);
    put(catalog, "b/c", "unlocked", 3);
    upload(catalog, backup, 1, 1, 3);
    setRule({ remote });
    assert.equal(remotes(1, 2, 3), "safe safe? safe-");
    setRule(byAdministrator);
    upload(catalog, backup, 2, 2);
    assert.equal(remotes(1, 2, 3), "safe safe safe-");
  });

test("Opt-out: until it is confirmed, a later backup, a new locked file and a later lock all override it", () => {
  const { catalog, addBackup, setRule, lock, remotes } = setUp();
  setRule({ remote: "none" });
  put(catalog, "b/1", "x", 1, retained);
  addBackup();
  put(catalog, "b/2", "x", 2, retained);
  for (const blob of [3, 4, 5]) put(catalog, `b/${blob}`, "x", blob);
  lock("b/3", held.attributes);
  put(catalog, "b/4", "x", 40, { ...held, isNewVersion: undefined });
  setRule(byAdministrator);
  lock("b/5", held.attributes);
  put(catalog, "b/6", "x", 6, retained);
  assert.equal(remotes(1, 2, 3, 40, 5, 6), "safe? safe? safe? safe? none none");
});

test("Opt-out: a version leaves with its hold, or at a confirmation after its retention", () => {
  const { catalog, addBackup, setRule, lock, remotes } = setUp();
  addBackup();
  put(catalog, "b/1", "x", 1, held);
  put(catalog, "b/2", "x", 2, retained);
  setRule({ remote: "none" });
  lock("b/1", { isHeld: false });
  assert.equal(remotes(1, 2), "none safe?");
  setRule({ ...byAdministrator, at: until });
  assert.equal(remotes(2), "none");
});

test("Opt-out: a confirmation lasts as long as its rule, and no other change confirms one", () => {
  const { catalog, setRule, isConfirmed } = setUp();
  const rules = [{ folder: "b/", remote: withRemote(catalog) }];
  const replace = { type: "set-bucket-rules", clientId: ann, folder: "b/", at: 1, rules } as const;
  setRule({ remote: "none", ...byAdministrator });
  setRule({ remote: "none" });
  assert.equal(isConfirmed(), true);
  applyAll(catalog, { ...replace, seen: rulesDigest([{ folder: "b/", remote: "none" }]) });
  applyAll(catalog, { ...replace, seen: rulesDigest(rules), ...byAdministrator });
  assert.equal(isConfirmed(), false);
  setRule({ remote: null });
  setRule(byAdministrator);
  assert.equal(readFolder(catalog, ann, "b/"), undefined);
  checkCatalog(catalog, true);
});

test("Opt-out: a rule from level 8 keeps its effect at level 9, and needs no confirmation", () => {
  const { catalog, addBackup, setRule, remotes, isConfirmed } = setUp(
    new TestCatalog({ ...founding(nodes(3)), level: 8 }),
  );
  addBackup();
  put(catalog, "b/1", "x", 1, retained);
  setRule({ remote: "none" });
  applyAll(catalog, { type: "raise-level", level: 9 });
  setRule({ remote: "none" });
  put(catalog, "b/2", "x", 2, retained);
  assert.deepEqual([remotes(1, 2), isConfirmed()], ["none none", undefined]);
});

test("Opt-out: a locked version stays in the backup when it is encrypted, and cannot be moved out", () => {
  const { catalog, addBackup, setRule, remotes } = setUp();
  const backup = addBackup();
  put(catalog, "b/1", "x", 1, retained);
  put(catalog, "in/2", "x", 2, retained);
  upload(catalog, backup, 1, 1, 2);
  setRule({ remote: "none", encryption: "s3", ...byAdministrator });
  applyAll(catalog, encryptBlob(versionOf(catalog, 1), 9, nodes(2)));
  assert.equal(catalog.apply(edit({ name: "in/2", newName: parseFileName("b/2") })).type, "refused");
  assert.equal(catalog.apply(restore("b/2", 2, { within: "" })).type, "refused");
  assert.equal(remotes(9, 2), "safe? safe");
});

test("Opt-out: a rule gives a locked version in the backup no count that needs the rule's remote", () => {
  const { catalog, addBackup, setRule } = setUp();
  const remote = withRemote(catalog);
  addBackup();
  put(catalog, "b/1", "x", 1, { ...retained, replicas: undefined });
  put(catalog, "b/2", "x", 2, { replicas: undefined });
  setRule({ remote, replicas: count(4) });
  for (const name of ["b/1", "b/2"]) applyAll(catalog, edit({ name, replicas: count(4), isByRule: true }));
  assert.deepEqual([versionOf(catalog, 1).replicas, versionOf(catalog, 2).replicas], [2, 4]);
});
