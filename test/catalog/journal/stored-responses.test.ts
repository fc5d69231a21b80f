import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { type LogIndex, logIndex } from "../../../node/base/ids.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import { encodeStoredResponse, readStoredResponse } from "../../../node/catalog/journal/stored-responses.ts";
import { commandWindowEntries } from "../../../node/catalog/model/limits.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { withoutParts } from "../../../node/catalog/model/seal.ts";
import type { Outcome } from "../../../node/catalog/model/types.ts";
import { isJournalKey } from "../../../node/catalog/tables/keys.ts";
import { encodeFile } from "../../../node/catalog/tables/row-codec.ts";
import { anyFile } from "../support/arbitraries.ts";
import { ann, atLevel3, count, deposit, edit, ifMatch, n1, n2, remove, TestCatalog } from "../support/fixture.ts";

const file = { clientId: ann, name: parseFileName("a") };

test("Stored responses: a command that requests it has its response stored, regardless of later changes to the file", () => {
  const catalog = new TestCatalog();
  const storesResponse = true;
  const commands: readonly Command[] = [
    deposit("x", undefined, [], { storesResponse }),
    deposit("x", 1, [n1, n2], { storesResponse }),
    deposit("x", 2, [n1, n2], { storesResponse }),
    deposit("x", undefined, [], { replicas: count(1), storesResponse }),
    deposit("y", 3, [n1], { storesResponse, preconditions: ifMatch('"z"') }),
    edit({ contentType: "text/plain", storesResponse }),
    remove({ storesResponse }),
    remove({ storesResponse }),
    deposit("z", 4, [n1]),
  ];
  const outcomes = commands.map((command): [LogIndex, Outcome] => {
    const index = catalog.next;
    return [index, catalog.apply(command)];
  });
  const [last] = outcomes.pop() ?? [];
  const types = outcomes.map(([, { type }]) => type);
  assert.deepEqual(types, [
    "bytes-needed",
    "deposited",
    "deposited",
    "deposited",
    "refused",
    "edited",
    "done",
    "refused",
  ]);
  for (const [index, outcome] of outcomes) {
    assert.deepEqual(readStoredResponse(catalog, index, file), outcome.type === "bytes-needed" ? undefined : outcome);
  }
  assert.equal(
    readStoredResponse(catalog, last ?? logIndex(0), file),
    undefined,
    "the command did not set storesResponse",
  );
});

test("Stored responses: up to level 3, a response overwrites the one that is a whole window older", () => {
  const catalog = atLevel3();
  const keep = () => {
    const index = catalog.next;
    catalog.apply(remove({ storesResponse: true }));
    return index;
  };
  const first = keep();
  catalog.noops(commandWindowEntries - 2);
  keep();
  assert.equal(readStoredResponse(catalog, first, file)?.type, "refused");
  keep();
  assert.equal(readStoredResponse(catalog, first, file), undefined);
  assert.equal(catalog.range({ from: Buffer.of(0x58), before: Buffer.of(0x59) }).length, 2);
});

test("Stored responses: a response takes less than 1,000 bytes, however large the file's attributes are", async () => {
  const partSizes = Array.from({ length: 10_000 }, (_, at) => at + 1);
  const metadata = Object.fromEntries(partSizes.slice(0, 100).map((name) => [name, "x".repeat(4000)]));
  const [record] = await fc.sample(anyFile, { numRuns: 1, seed: 1 });
  assert.ok(record !== undefined);
  const attributes = { s3Tag: "a tag", partSizes, metadata, tags: metadata };
  const value = encodeStoredResponse(
    logIndex(1),
    { type: "edited", record: { ...record, contentType: "a/b", attributes } },
    encodeFile,
  );
  assert.ok(value.length < 1000, `${value.length} bytes`);
});

test("Stored responses: every record round-trips with the attributes that a response needs", async () => {
  await fc.assert(
    fc.property(anyFile, (record) => {
      const value = encodeStoredResponse(logIndex(1), { type: "edited", record }, encodeFile);
      const get = (key: Uint8Array) => (isJournalKey(key) ? undefined : value);
      const { s3Tag, checksum } = record.attributes ?? {};
      const response = readStoredResponse({ get }, logIndex(1), record);
      assert.ok(response?.type === "edited");
      const { attributes, ...others } = response.record;
      assert.deepEqual([attributes?.s3Tag, attributes?.checksum], [s3Tag || undefined, checksum]);
      const { seal } = record.blob;
      const blob = seal && seal.partSizes.length > 1 ? { ...record.blob, seal: withoutParts(seal) } : record.blob;
      assert.deepEqual({ ...others, attributes: record.attributes }, { attributes: undefined, ...record, blob });
    }),
  );
});
