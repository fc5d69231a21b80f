import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { lastModified } from "../../../../node/api/s3/operations/object/list-objects.ts";
import { parseEncodingType } from "../../../../node/api/s3/request/pagination.ts";
import { writeObjectList } from "../../../../node/api/s3/response/list-writer.ts";
import { sizeOf } from "../../../../node/catalog/model/seal.ts";
import { fileKey } from "../../../../node/catalog/tables/keys.ts";
import { listedFile } from "../../../../node/catalog/tables/listed-file.ts";
import { encodeFile } from "../../../../node/catalog/tables/row-codec.ts";
import { shownS3Tag } from "../../../../node/encryption/digests.ts";
import { parseXml } from "../../../../node/s3-format/xml/reader.ts";
import { documentShape, group, list, text } from "../../../../node/s3-format/xml/shape.ts";
import { anyFile } from "../../../catalog/support/arbitraries.ts";
import { testKeys } from "../../../support/test-keys.ts";

/** Any file, with its times limited to valid dates and its ETag to hexadecimal digits. */
const anyObject = anyFile.map((file) => {
  const [updatedAt = 0, modifiedAt] = [file.updatedAt, file.modifiedAt].map((at) => at && at % 8.64e15);
  const { s3Tag, ...attributes } = file.attributes ?? {};
  const tag = s3Tag === undefined ? {} : { s3Tag: Buffer.from(s3Tag).toString("hex") };
  return { ...file, updatedAt, modifiedAt, attributes: { ...attributes, ...tag } };
});
const listOptions = {
  root: "List",
  before: {},
  after: {},
  extraFields: {},
  withMetadata: false,
  keyOffset: 0,
  defaultReplicas: 3,
  keys: testKeys,
} as const;
const columns = ["Key", "LastModified", "ETag", "ChecksumAlgorithm", "Size"];
const contents = group(Object.fromEntries([...columns, "ChecksumType", "StorageClass"].map((name) => [name, text()])));
const listShape = documentShape("List", { Contents: list(contents, 8) });

test("S3: a listing reports the same metadata for each object as GetObject", async () => {
  await fc.assert(
    fc.property(fc.array(anyObject, { maxLength: 8 }), fc.boolean(), (files, areRows) => {
      const rowOf = (file: (typeof files)[number]) =>
        listedFile(file.clientId, { key: fileKey(file.clientId, file.name), value: encodeFile(file) });
      const objects = areRows ? files.map(rowOf) : files;
      const document = writeObjectList({
        ...listOptions,
        objects,
        escaping: parseEncodingType(new Map()).escaping,
      }).toString();
      assert.deepEqual(
        (parseXml(document.replace(/&#x(?!d;)[0-9a-f]+;/g, "\ufffd"), listShape).Contents ?? []).map((object) =>
          columns.map((name) => object[name]),
        ),
        files.map((file) => [
          file.name.replace(/[\0-\x08\x0b\x0c\x0e-\x1f\ufffe\uffff]/g, "\ufffd"),
          lastModified(file),
          `"${shownS3Tag(testKeys, file)}"`,
          file.attributes?.checksum?.algorithm.toUpperCase(),
          String(sizeOf(file)),
        ]),
      );
    }),
  );
});

test("S3: keys in a listing are encoded like the rest of the document", async () => {
  const { encode, escaping } = parseEncodingType(new Map([["encoding-type", "url"]]));
  await fc.assert(
    fc.property(anyObject, (file) => {
      const document = writeObjectList({ ...listOptions, objects: [file], escaping }).toString();
      assert.ok(document.includes(`<Key>${encode(file.name)}</Key>`));
    }),
  );
});
