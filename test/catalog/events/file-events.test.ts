import assert from "node:assert/strict";
import { test } from "node:test";
import type { BlobId } from "../../../node/base/ids.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import type { FileEvent } from "../../../node/catalog/events/event.ts";
import { eventsOf } from "../../../node/catalog/events/file-events.ts";
import { hiddenName, parseFileName } from "../../../node/catalog/model/names.ts";
import { secretFingerprint } from "../../../node/catalog/model/secret-fingerprint.ts";
import {
  ann,
  atLevel3,
  count,
  deposit,
  edit,
  encryptBlob,
  id,
  ifMatch,
  n1,
  n2,
  n3,
  remove,
  report,
  sha,
  TestCatalog,
} from "../support/fixture.ts";
import { byKey, copyOf, entriesOf, removalOf, restore, setRules } from "../support/history-fixture.ts";

const name = "b/a";
const newName = parseFileName("b/z");
const put = (content: string, blob: number, fields: object = {}) =>
  deposit(content, blob, [n1, n2], { name, ...fields });

function applied(catalog: TestCatalog, command: Command): readonly FileEvent[] {
  return catalog.applyEntries([catalog.entry(command)]).decided.flatMap(eventsOf);
}

/** The command's events as text. A version id is its blob's number, `marker` or `null`. */
function events(catalog: TestCatalog, command: Command): string {
  const idText = (text: string) => (text.includes("-gone-") ? "marker" : text.replace(/^.*-0*/, ""));
  return applied(catalog, command)
    .map(({ name: event, file, versionId }) =>
      [event.split(":")[1], file, versionId && idText(versionId)].join(" ").trim(),
    )
    .join(", ");
}

/** A catalog in which `name` has the blob 1. */
function withFile(rules: Parameters<typeof setRules>[2] = { restorableMs: 1e9 }): TestCatalog {
  const catalog = setRules(new TestCatalog(), "b/", rules);
  catalog.apply(put("one", 1));
  return catalog;
}

function storedName(catalog: TestCatalog, index: number): string {
  const entry = entriesOf(catalog, name)[index];
  assert.equal(entry?.type, "version");
  return entry.record.name;
}

test("Events: an event has the new record, the command's time and request, and the key's public id", () => {
  const catalog = new TestCatalog();
  const request = { id: "r", address: "127.0.0.1", userAgent: "curl" };
  const keyId = id(0x9000 + catalog.next);
  assert.deepEqual(applied(catalog, put("one", 1, { ...byKey(catalog, "write"), request })), [
    {
      name: "ObjectCreated:Put",
      clientId: ann,
      file: name,
      at: 1001,
      record: catalog.file(name),
      versionId: undefined,
      principal: keyId,
      request,
    },
  ]);
  const provenBy = secretFingerprint(sha(`secret of ${ann}`));
  assert.equal(applied(catalog, put("two", 2, { provenBy }))[0]?.principal, ann);
  assert.equal(applied(catalog, remove({ name }))[0]?.principal, undefined);
});

test("Events: identical bytes have an event only if readers can tell, or if S3 put them", () => {
  const catalog = withFile();
  assert.equal(events(catalog, put("one", 2)), "");
  assert.equal(events(catalog, put("one", 3, { replicas: count(3), ranking: [n3] })), "");
  assert.equal(events(catalog, put("one", 4, { renews: id<BlobId>(1) })), "");
  assert.equal(events(catalog, put("one", 5, { contentType: "text/html" })), "Put b/a");
  assert.equal(events(catalog, put("one", 6, { attributes: { description: "new" } })), "Put b/a");
  assert.equal(events(catalog, put("one", 7, { isNewVersion: true })), "Put b/a");
});

test("Events: a deposit that brings lost bytes back has an event, and the loss has none", () => {
  const catalog = withFile();
  for (const node of [n1, n2]) assert.equal(events(catalog, report(node, 1, "lost")), "");
  assert.equal(events(catalog, put("one", 2)), "Put b/a");
});

test("Events: refusals, hidden files, imports, encryption, ACLs and replica counts have none", () => {
  const catalog = withFile({ s3Versions: "enabled" });
  const imported = (blob: number) => ({ imported: { id: id<BlobId>(blob), at: 5 } });
  assert.equal(events(catalog, put("two", 2, { preconditions: ifMatch('"other"') })), "");
  assert.equal(events(catalog, encryptBlob(catalog.file(name) ?? assert.fail(), 3, [n1, n2])), "");
  for (const command of [
    edit({ name, replicas: count(1) }),
    edit({ name, attributes: { isPublic: true } }),
    put("part", 4, { name: hiddenName("part") }),
    remove({ name: hiddenName("part") }),
    put("old", 5, imported(50)),
    remove({ name, ...imported(51) }),
  ]) {
    const { decided, fileRows } = catalog.applyEntries([catalog.entry(command)]);
    assert.ok(fileRows.length > 0);
    assert.deepEqual(decided.flatMap(eventsOf), []);
  }
});

test("Events: an edit is named by what it changes", () => {
  const catalog = withFile({ s3Versions: "enabled" });
  const retention = { mode: "governance", until: 9000 } as const;
  for (const [fields, expected] of [
    [{ attributes: { tags: { a: "b" } } }, "PutTagging b/a 1"],
    [{ attributes: { tags: { a: "b" } } }, ""],
    [{ attributes: { tags: {} } }, "DeleteTagging b/a 1"],
    [{ contentType: "text/html" }, "Copy b/a 1"],
    [{ attributes: { description: "new" } }, "Copy b/a 1"],
    [{ isNewVersion: true }, "Copy b/a 1"],
    [{ attributes: { retention, isHeld: true } }, "PutRetention b/a 1, PutLegalHold b/a 1"],
    [{ attributes: { isHeld: false } }, "PutLegalHold b/a 1"],
  ] as const)
    assert.equal(events(catalog, edit({ name, ...fields })), expected, JSON.stringify(fields));
  catalog.apply(put("two", 2));
  assert.equal(
    events(catalog, edit({ name: storedName(catalog, 1), attributes: { isHeld: true } })),
    "PutLegalHold b/a 1",
  );
});

test("Events: the trash is invisible, so only what enters or leaves it has an event", () => {
  const catalog = withFile();
  assert.equal(events(catalog, put("two", 2)), "Put b/a");
  assert.equal(events(catalog, remove({ name })), "Delete b/a");
  assert.equal(events(catalog, restore(name, 1)), "Copy b/a");
  assert.equal(events(catalog, restore(name, 1)), "");
  assert.equal(events(catalog, restore("b/z", 1, { within: "b/" })), "Copy b/z, Delete b/a");
  const trashed = entriesOf(catalog, name);
  for (const { type, position } of trashed)
    assert.equal(
      events(catalog, {
        type: "remove-entry",
        clientId: ann,
        name: parseFileName(name),
        entry: { type, position },
        at: 9000,
      }),
      "",
    );
  assert.deepEqual([trashed.length, entriesOf(catalog, name)], [4, []]);
});

test("Events: a move is a copy, followed by the deletion of its source", () => {
  assert.equal(events(withFile(), edit({ name, newName })), "Copy b/z, Delete b/a");
  const versioned = withFile({ s3Versions: "enabled" });
  assert.equal(events(versioned, edit({ name, newName })), "", "the coordinator must copy the bytes first");
  assert.equal(
    events(versioned, edit({ name, newName, ...copyOf("one", 2) })),
    "Copy b/z 2, DeleteMarkerCreated b/a marker",
  );
});

test("Events: deleting a version or a marker names it, and what that uncovers has no event", () => {
  const catalog = withFile();
  setRules(catalog, "b/", { s3Versions: "enabled" });
  for (const blob of [2, 3, 4]) catalog.apply(put(`version ${blob}`, blob));
  assert.equal(events(catalog, remove({ name })), "DeleteMarkerCreated b/a marker");
  assert.equal(events(catalog, removalOf(catalog, name, 0)), "Delete b/a marker");
  assert.equal(events(catalog, remove({ name: storedName(catalog, 1) })), "Delete b/a 3");
  for (const expected of ["4", "2", "null"])
    assert.equal(events(catalog, removalOf(catalog, name, 0)), `Delete b/a ${expected}`);
  assert.equal(events(catalog, remove({ name, allowsMissing: true })), "DeleteMarkerCreated b/a marker");
  catalog.apply(put("five", 5));
  assert.equal(events(catalog, remove({ name, isPermanent: true })), "Delete b/a 5");
});

test("Events: while versioning is suspended, a replaced `null` entry has no event of its own", () => {
  const catalog = setRules(withFile({ s3Versions: "enabled" }), "b/", { s3Versions: "suspended" });
  assert.equal(events(catalog, remove({ name })), "DeleteMarkerCreated b/a null");
  assert.equal(events(catalog, remove({ name, allowsMissing: true })), "DeleteMarkerCreated b/a null");
  assert.equal(events(catalog, put("two", 2)), "Put b/a");
});

test("Events: listeners also get the changes of a cluster that is still at level 3", () => {
  const catalog = atLevel3();
  assert.deepEqual(
    [put("one", 1), put("one", 2), put("two", 3), edit({ name, newName }), remove({ name: newName })].map((command) =>
      events(catalog, command),
    ),
    ["Put b/a", "", "Put b/a", "Copy b/z, Delete b/a", "Delete b/z"],
  );
});
