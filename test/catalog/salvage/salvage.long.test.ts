import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import type { ClientId } from "../../../node/base/ids.ts";
import { readAccessCount } from "../../../node/catalog/access/access-index.ts";
import { encodeFolder } from "../../../node/catalog/folders/folder.ts";
import { readFolderRow } from "../../../node/catalog/folders/read-folders.ts";
import { secretFingerprint } from "../../../node/catalog/model/secret-fingerprint.ts";
import { checkFiles } from "../../../node/catalog/salvage/check-files.ts";
import { closeAccess, dependsOnTags, type Randomness } from "../../../node/catalog/salvage/close-access.ts";
import { rebuildCatalog } from "../../../node/catalog/salvage/rebuild.ts";
import { tablesRange, type WritableCatalog } from "../../../node/catalog/salvage/remains.ts";
import { table } from "../../../node/catalog/tables/key-space.ts";
import { fileKey, folderKey } from "../../../node/catalog/tables/keys.ts";
import { readMeta } from "../../../node/catalog/tables/meta.ts";
import { type Row, readClient } from "../../../node/catalog/tables/read-rows.ts";
import { encodeFile } from "../../../node/catalog/tables/row-codec.ts";
import { examples } from "../../support/long-form.ts";
import { addTenants } from "../../support/tenants.ts";
import { addKey, ann, bob, founding, id, remove, sha, TestCatalog } from "../support/fixture.ts";
import { put, setRules } from "../support/history-fixture.ts";
import { allEvents, allFiles, checkCatalog } from "../support/invariant-checker.ts";
import { commandOf, walkMembers } from "../support/random-commands.ts";
import { isMemberStep } from "../support/random-members.ts";
import { remoteCommandsOf, remoteWalk } from "../support/random-remotes.ts";
import { withRemote } from "../support/remote-fixture.ts";

const random: Randomness = { newHash: () => sha("unknown"), newId: () => id(99) };

function writable(catalog: TestCatalog): WritableCatalog {
  return {
    get: (key) => catalog.get(key),
    range: async (range) => catalog.range(range).slice(0, range.limit),
    write: async (writes) => catalog.write(writes),
  };
}

function catalogOf(rows: readonly Row[]): TestCatalog {
  const catalog = new TestCatalog(undefined, []);
  catalog.rows.clear();
  catalog.write(rows);
  return catalog;
}

async function rebuilt(rows: readonly Row[]): Promise<TestCatalog> {
  const target = catalogOf([]);
  await rebuildCatalog(writable(catalogOf(rows)), writable(target), random);
  target.meta = readMeta(target);
  checkCatalog(target, true);
  return target;
}

test("Salvage: a rebuild keeps intact records, and is consistent with any rows lost or outdated", async () => {
  for (let seed = 0; seed < examples(10, 100); seed += 1) {
    const catalog = new TestCatalog(founding(walkMembers), [ann, bob]);
    const versioning = seed % 2 === 0 && ({ s3Versions: seed % 4 === 0 ? "enabled" : "suspended" } as const);
    setRules(catalog, "", { remote: withRemote(catalog), restorableMs: 7, ...versioning });
    const earlier = new Set<Row>();
    for (const [at, step] of (await fc.sample(fc.noBias(remoteWalk), { seed, numRuns: 1 })).flat().entries()) {
      if (step.type === "remote")
        for (const command of remoteCommandsOf(catalog, step, 1000 + at)) catalog.apply(command);
      else if (!isMemberStep(step)) catalog.apply(commandOf(catalog, step, 1000 + at));
      for (const row of catalog.rows.values()) earlier.add(row);
    }
    const rows = [...catalog.rows.values()];

    const whole = await rebuilt(rows);

    assert.deepEqual([allFiles(whole), allEvents(whole)], [allFiles(catalog), allEvents(catalog)]);
    assert.deepEqual(whole.range(tablesRange(table.markers)), catalog.range(tablesRange(table.markers)));
    const needed = rows.filter(({ key }) => [table.members, table.level, table.meta].includes(key[0]!));
    for (const some of await fc.sample(fc.noBias(fc.shuffledSubarray([...earlier])), { seed, numRuns: 4 }))
      await rebuilt([...some, ...needed]);
  }
});

test("Salvage: authors outlast the rows of their keys", async () => {
  const catalog = setRules(new TestCatalog(), "", { restorableMs: 1e9 });
  const keyId = id<ClientId>(0x101);
  const proof = { provenBy: secretFingerprint(sha(keyId)) };
  catalog.apply(addKey(keyId));
  put(catalog, "a", "content", 1, proof);
  catalog.apply(remove(proof));

  const salvaged = await rebuilt([...catalog.rows.values()].filter(({ key }) => key[0] !== table.accessKey));

  const [[file], [marker]] = [allFiles(salvaged), allEvents(salvaged)];
  assert.deepEqual([file?.author?.keyId, file?.deletedBy?.keyId, marker?.by?.keyId], [keyId, keyId, keyId]);
});

test("Salvage: a deleted file's row is dropped if the blob rows are intact, and otherwise reported", async () => {
  const catalog = new TestCatalog();
  put(catalog, "a", "deleted", 1);
  const deleted = catalog.range(tablesRange(table.file));
  catalog.apply(remove());
  put(catalog, "b", "kept", 2);
  const kept = { ...allFiles(catalog)[0]!, attributes: { isPublic: true } };
  catalog.write([...deleted, { key: fileKey(ann, kept.name), value: encodeFile(kept) }]);
  const findings = (last: number) =>
    Array.fromAsync(
      checkFiles({ catalog: writable(catalog), gaps: [tablesRange(table.file, last)] }),
      ({ type, file }) => `${type} ${file.name}`,
    );
  const files = () =>
    allFiles(catalog).map(({ name, attributes }) => `${name}${attributes?.isPublic ? " public" : ""}`);
  assert.deepEqual(files(), ["a", "b public"]);

  assert.deepEqual(await findings(table.blob), ["returned a", "returned b"]);
  assert.deepEqual(await findings(table.file), ["doubtful b"]);
  assert.deepEqual(files(), ["b"]);
});

test("Salvage: closing access replaces a client's secret, and keeps only the denials of a bucket policy", async () => {
  const catalog = new TestCatalog();
  const denial = { Effect: "Deny", Condition: { StringEquals: { "s3:ExistingObjectTag/kind": "secret" } } };
  const policy = JSON.stringify({ Statement: [{ Effect: "Allow" }, denial] });
  assert.equal(await dependsOnTags(writable(catalog)), false);
  catalog.write([{ key: folderKey(ann, "a/"), value: encodeFolder({ prefix: "a/", policy }) }]);

  await closeAccess(writable(catalog), catalog.next, random);

  assert.equal(await dependsOnTags(writable(catalog)), true);
  assert.equal(readFolderRow(catalog, ann, "a/")?.policy, JSON.stringify({ Statement: [denial] }));
  assert.equal(readClient(catalog, ann)?.secretHash, random.newHash());
});

test("Salvage: a rebuild makes the index of keys, groups and policies anew", async () => {
  const catalog = new TestCatalog(undefined, [ann]);
  await addTenants({ propose: async (command) => catalog.apply(command) }, ann, [1, 2]);
  const target = await rebuilt([...catalog.rows.values()].filter(({ key }) => key[0] !== table.accessIndex));
  assert.deepEqual(
    (["keys", "groups", "policies"] as const).map((what) => readAccessCount(target, ann, what)),
    [4, 3, 2],
  );
});
