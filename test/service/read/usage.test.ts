import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { unthrottled } from "../../../node/base/flow/background-throttle.ts";
import { newBlobId, newClientId, parseReplicaCount, type Sha256, version } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { fileKey } from "../../../node/catalog/tables/keys.ts";
import { encodeFile } from "../../../node/catalog/tables/row-codec.ts";
import type { ListRequest } from "../../../node/service/read/list-types.ts";
import { usage } from "../../../node/service/read/usage.ts";
import { grantTo } from "../../support/grants.ts";
import { MapCatalog } from "../../support/map-catalog.ts";

const clientId = newClientId();
const request: ListRequest = {
  grant: grantTo({ clientId }),
  prefix: "",
  delimiter: "/",
  after: undefined,
  limit: 1000,
};

interface Sized {
  readonly name: string;
  readonly bytes: number;
  readonly replicas: number;
}

test("Usage: a folder's totals include its files at any depth", async () => {
  const catalog = catalogOf([
    { name: "a", bytes: 1, replicas: 3 },
    { name: "b/1", bytes: 10, replicas: 1 },
    { name: "b/c/2", bytes: 100, replicas: 2 },
    { name: "d/3", bytes: 1000, replicas: 1 },
  ]);
  const all = await usage(optionsFor(catalog), request);
  assert.deepEqual(all, {
    files: 4,
    bytes: 1111,
    replicaBytes: 1213,
    folders: [
      { prefix: "b/", files: 2, bytes: 110, replicaBytes: 210, modifiedAt: 100 },
      { prefix: "d/", files: 1, bytes: 1000, replicaBytes: 1000, modifiedAt: 1000 },
    ],
    next: undefined,
  });
  const { files, folders } = await usage(optionsFor(catalog), { ...request, prefix: "b/" });
  assert.deepEqual([files, folders.map(({ prefix }) => prefix)], [2, ["b/c/"]]);
  assert.deepEqual((await usage(optionsFor(catalog), { ...request, delimiter: undefined })).folders, []);
});

test("Usage: a folder reports how many of its files only mark a folder", async () => {
  const sizes = { "a/": 0, "a/b/": 0, "a/empty": 0, "a/full/": 1, "c/1": 1 };
  const catalog = catalogOf(Object.entries(sizes).map(([name, bytes]) => ({ name, bytes, replicas: 1 })));
  const { folders } = await usage(optionsFor(catalog), request);
  assert.deepEqual(
    folders.map(({ files, folderMarkers }) => [files, folderMarkers]),
    [
      [4, 2],
      [1, undefined],
    ],
  );
});

test("Usage: each file is counted exactly once, wherever the pages end", async () => {
  const anyName = fc.array(fc.constantFrom("a", "b", "c0", "é"), { minLength: 1, maxLength: 3 });
  const anyFiles = fc.uniqueArray(
    anyName.map((parts) => parts.join("/")),
    { maxLength: 20 },
  );
  await fc.assert(
    fc.property(
      anyFiles,
      fc.integer({ min: 1, max: 3 }),
      fc.integer({ min: 1, max: 5 }),
      async (names, limit, maxFiles) => {
        const catalog = catalogOf(names.map((name, at) => ({ name, bytes: 2 ** at, replicas: 1 })));
        let [files, bytes, inFolders] = [0, 0, 0];
        for (let after: string | undefined, isFirst = true; isFirst || after !== undefined; isFirst = false) {
          const page = await usage(optionsFor(catalog), { ...request, limit, after }, maxFiles);
          assert.ok(page.folders.length <= limit && page.files <= maxFiles);
          files += page.files;
          bytes += page.bytes;
          for (const folder of page.folders) inFolders += folder.files;
          after = page.next;
        }
        const deep = names.filter((name) => name.includes("/")).length;
        assert.deepEqual([files, bytes, inFolders], [names.length, 2 ** names.length - 1, deep]);
      },
    ),
  );
});

test("Usage: the scan stops when the request is aborted", async () => {
  const catalog = catalogOf(Array.from({ length: 2000 }, (_, at) => ({ name: `${at}`, bytes: 1, replicas: 1 })));
  const left = usage(optionsFor(catalog), { ...request, isAborted: () => true });
  await assert.rejects(left, { code: "upload-aborted" });
  assert.ok(catalog.rowsRead < 2000, `${catalog.rowsRead} rows`);
});

function optionsFor(catalog: MapCatalog): Parameters<typeof usage>[0] {
  return { replication: { catalog }, throttle: unthrottled };
}

function catalogOf(files: readonly Sized[]): MapCatalog {
  const catalog = new MapCatalog();
  catalog.write(
    files.map(({ name, bytes, replicas }) => {
      const record = {
        clientId,
        name: parseFileName(name),
        blob: { blobId: newBlobId(), sizeBytes: bytes, sha256: "0".repeat(64) as Sha256 },
        contentType: "text/plain",
        replicas: parseReplicaCount(replicas) ?? assert.fail(),
        version: version(1),
        createdAt: 0,
        updatedAt: bytes,
        holders: [],
      };
      return { key: fileKey(clientId, record.name), value: encodeFile(record) };
    }),
  );
  return catalog;
}
