import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { hasCode } from "../../../node/base/errors.ts";
import { type BlobId, type ClientId, type NodeId } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { KeyRange } from "../../../node/catalog/tables/key-space.ts";
import {
  afterFilePrefix,
  allRowsRange,
  blobKey,
  blobRange,
  clientKey,
  clientRange,
  commandKey,
  fileKey,
  fileRange,
  membersKey,
  metaKey,
  parseBlobKey,
  parseClientKey,
  parseFileKey,
  parseTaskKey,
  taskKey,
  taskRange,
} from "../../../node/catalog/tables/keys.ts";
import { anyBlobId, anyClientId, anyName, anyNode } from "../support/arbitraries.ts";

const ann = "aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa" as ClientId;
const last = "ffffffff-ffff-4fff-bfff-ffffffffffff" as ClientId;

function contains({ from, before }: KeyRange, key: Uint8Array): boolean {
  return Buffer.compare(from, key) <= 0 && Buffer.compare(key, before) < 0;
}

test("Keys: a client's files sort by the UTF-8 bytes of their names, astral characters last", () => {
  // U+FF5E sorts after the surrogates in UTF-16, and before U+1F600 in UTF-8.
  const names = ["😀", "\uff5e", "a", "a/b", "a0", "é"].map(parseFileName);
  const sorted = names.toSorted((a, b) => Buffer.compare(fileKey(ann, a), fileKey(ann, b)));
  assert.deepEqual(sorted, ["a", "a/b", "a0", "é", "\uff5e", "😀"]);
});

test("Keys: file keys sort by (client, name bytes), for any names", async () => {
  const pair = fc.tuple(anyClientId, anyName);
  await fc.assert(
    fc.property(pair, pair, fc.boolean(), ([clientA, nameA], [other, nameB], sameClient) => {
      const clientB = sameClient ? clientA : other;
      const expected =
        clientA === clientB ? Buffer.compare(Buffer.from(nameA), Buffer.from(nameB)) : clientA < clientB ? -1 : 1;
      assert.equal(Buffer.compare(fileKey(clientA, nameA), fileKey(clientB, nameB)), expected);
    }),
  );
});

test("Keys: every key parses back into its components", async () => {
  await fc.assert(
    fc.property(anyClientId, anyName, anyNode, anyBlobId, (clientId, name, node, blobId) => {
      assert.equal(parseClientKey(clientKey(clientId)), clientId);
      assert.deepEqual(parseFileKey(new Uint8Array(fileKey(clientId, name))), { clientId, name });
      assert.deepEqual(parseTaskKey(taskKey(node, blobId)), { node, blobId });
      assert.equal(parseBlobKey(blobKey(blobId)), blobId);
    }),
  );
});

test("Keys: each table is one range, and the meta row comes after them all", () => {
  const blob = ann as string as BlobId;
  const rows = [
    membersKey,
    clientKey(ann),
    clientKey(last),
    fileKey(ann, parseFileName("\u{10ffff}")),
    fileKey(last, parseFileName("a")),
    taskKey("0" as NodeId, blob),
    taskKey("zz" as NodeId, blob),
    blobKey(blob),
    blobKey(last as string as BlobId),
    commandKey("00000000-0000-4000-8000-000000000000" as never),
    commandKey(last as string as never),
    metaKey,
  ];
  assert.deepEqual(rows.toSorted(Buffer.compare), rows);
  for (const key of rows) assert.ok(contains(allRowsRange, key));
});

test("Keys: fileRange contains exactly the client's names that have the prefix and follow `after`", async () => {
  const prefix = fc.oneof(fc.string({ unit: "binary", maxLength: 3 }), anyName);
  await fc.assert(
    fc.property(
      anyClientId,
      anyClientId,
      anyName,
      prefix,
      fc.option(anyName, { nil: undefined }),
      (c, d, name, p, after) => {
        const fullName = `${p}${name}`.slice(0, 60);
        if (!isName(fullName)) return;
        const bytes = Buffer.from(fullName);
        const inRange =
          bytes.subarray(0, Buffer.byteLength(p)).equals(Buffer.from(p)) &&
          (after === undefined || Buffer.compare(bytes, Buffer.from(after)) > 0);
        assert.equal(contains(fileRange(c, p, after), fileKey(c, parseFileName(fullName))), inRange);
        if (c !== d) assert.equal(contains(fileRange(c, p, after), fileKey(d, parseFileName(fullName))), false);
      },
    ),
  );
});

test("Keys: a range that starts after the end of its prefix is empty, never inverted", () => {
  const { from, before } = fileRange(ann, "a/", "b");
  assert.deepEqual(from, before);
});

test("Keys: a grouped listing resumes after all names with the common prefix", () => {
  const next = afterFilePrefix(ann, "photos/");
  assert.ok(Buffer.compare(fileKey(ann, parseFileName("photos/\u{10ffff}")), next) < 0);
  assert.ok(Buffer.compare(next, fileKey(ann, parseFileName("photos0"))) <= 0);
});

test("Keys: fileRange also works for the highest client id", () => {
  assert.ok(contains(fileRange(last, "", undefined), fileKey(last, parseFileName("a"))));
  assert.ok(!contains(fileRange(last, "", undefined), taskKey("0" as NodeId, ann as string as BlobId)));
});

test("Keys: taskRange contains one node's blobs after `after`, and none of nodes with a similar id", () => {
  const [first, second] = [
    "00000000-0000-4000-8000-000000000001" as BlobId,
    "00000000-0000-4000-8000-000000000002" as BlobId,
  ];
  const n1 = "n1" as NodeId;
  assert.ok(contains(taskRange(n1, undefined), taskKey(n1, first)));
  assert.ok(!contains(taskRange(n1, first), taskKey(n1, first)));
  assert.ok(contains(taskRange(n1, first), taskKey(n1, second)));
  for (const other of ["n", "n10", "n1-a", "n2"]) {
    assert.ok(!contains(taskRange(n1, undefined), taskKey(other as NodeId, first)), other);
  }
});

test("Keys: blobRange excludes its start, includes its end, and contains no tasks", () => {
  const [first, second] = [ann, last] as string[] as [BlobId, BlobId];
  assert.ok(contains(blobRange(undefined), blobKey(first)));
  assert.ok(!contains(blobRange(first), blobKey(first)));
  assert.ok(contains(blobRange(first, second), blobKey(second)));
  assert.ok(!contains(blobRange(undefined, first), blobKey(second)));
  assert.ok(!contains(blobRange(undefined), taskKey("zz" as NodeId, second)));
});

test("Keys: clientRange resumes after a client", () => {
  assert.ok(contains(clientRange(undefined), clientKey(last)));
  assert.ok(!contains(clientRange(ann), clientKey(ann)));
  assert.ok(contains(clientRange(ann), clientKey(last)));
});

test("Keys: a key of another table or with an invalid name is reported as damaged", () => {
  const damaged = (error: unknown): boolean => hasCode(error, "catalog-damaged");
  assert.throws(() => parseFileKey(clientKey(ann)), damaged);
  assert.throws(() => parseClientKey(fileKey(ann, parseFileName("a"))), damaged);
  assert.throws(() => parseTaskKey(fileKey(ann, parseFileName("a"))), damaged);
  assert.throws(() => parseBlobKey(clientKey(ann)), damaged);
  assert.throws(() => parseFileKey(Buffer.concat([fileKey(ann, parseFileName("a")), Buffer.of(0)])), damaged);
  // Invalid UTF-8 must not be read as another name.
  assert.throws(() => parseFileKey(Buffer.concat([fileKey(ann, parseFileName("a")), Buffer.of(0xff)])), damaged);
});

function isName(text: string): boolean {
  try {
    return parseFileName(text) !== undefined;
  } catch {
    return false;
  }
}
