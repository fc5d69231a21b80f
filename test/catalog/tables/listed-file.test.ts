import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { hasCode } from "../../../node/base/errors.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { fileKey } from "../../../node/catalog/tables/keys.ts";
import { listedFile } from "../../../node/catalog/tables/listed-file.ts";
import { decodeFile, encodeFile } from "../../../node/catalog/tables/row-codec.ts";
import "../../support/spread-guard.ts";
import { anyFile } from "../support/arbitraries.ts";

/** Reads every field, including those that are decoded lazily. */
function allOf(file: FileRecord): unknown {
  const { clientId, name, blob, contentType, replicas, version, createdAt, updatedAt, holders } = file;
  const { modifiedAt, attributes, hasDefaultCount, cappedFrom, origin, earlier, ended, renewedAt, staleUpTo } = file;
  const { blobId, sizeBytes, sha256 } = blob;
  const blobInfo = { blobId, sizeBytes, sha256 };
  const record = { clientId, name, blob: blobInfo, contentType, replicas, version, createdAt, updatedAt, holders };
  return {
    ...record,
    modifiedAt,
    attributes,
    hasDefaultCount,
    cappedFrom,
    origin,
    earlier,
    ended,
    renewedAt,
    staleUpTo,
  };
}

test("List: a listed file has the same fields as the record that was encoded", async () => {
  await fc.assert(
    fc.property(anyFile, (file) => {
      const { clientId, name } = file;
      assert.deepEqual(
        allOf(listedFile(clientId, { key: fileKey(clientId, name), value: encodeFile(file) })),
        allOf(file),
      );
    }),
    { numRuns: 500 },
  );
});

test("List: spreading a listed file or its blob throws, instead of dropping fields", async () => {
  const [file] = (await fc.sample(anyFile, { numRuns: 1 })) as [FileRecord];
  const listed = listedFile(file.clientId, { key: fileKey(file.clientId, file.name), value: encodeFile(file) });
  assert.throws(() => ({ ...listed }), /ListedFile was spread/);
  assert.throws(() => ({ ...listed.blob }), /ListedBlob was spread/);
});

test("List: a truncated or extended file row is reported as damaged, never misread", async () => {
  const outcomeOf = (read: () => unknown) => {
    try {
      return read();
    } catch (error) {
      assert.ok(hasCode(error, "catalog-damaged"), String(error));
      return "damaged";
    }
  };
  await fc.assert(
    fc.property(anyFile, fc.nat(), fc.boolean(), (file, at, isLonger) => {
      const { clientId, name } = file;
      const encoded = encodeFile(file);
      const bytes = isLonger ? Buffer.concat([encoded, Buffer.of(1)]) : encoded.subarray(0, at % encoded.length);
      assert.equal(
        outcomeOf(() => allOf(decodeFile(clientId, name, bytes))),
        "damaged",
      );
      assert.equal(
        outcomeOf(() => allOf(listedFile(clientId, { key: fileKey(clientId, name), value: bytes }))),
        "damaged",
      );
    }),
    { numRuns: 500 },
  );
});

test("List: damage among the optional fields is reported when one of them is read", async () => {
  const [sample] = (await fc.sample(anyFile, { numRuns: 1 })) as [FileRecord];
  const { clientId, name, blob, contentType, replicas, version, createdAt, updatedAt, holders } = sample;
  const required = { clientId, name, blob, contentType, replicas, version, createdAt, updatedAt, holders };
  const value = encodeFile({ ...required, blob: { ...blob, seal: undefined }, modifiedAt: 1.8e12 }).subarray(0, -1);
  const listed = listedFile(clientId, { key: fileKey(clientId, name), value });
  assert.throws(() => listed.modifiedAt, { code: "catalog-damaged" });
});
