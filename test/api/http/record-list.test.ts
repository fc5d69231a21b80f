import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { createEscaping, DocumentWriter } from "../../../node/api/document-writer.ts";
import { lockJson, recordJson } from "../../../node/api/http/json/record-json.ts";
import { serializeRecordList } from "../../../node/api/http/json/record-list.ts";
import { isoTime } from "../../../node/api/iso-time.ts";
import type { BlobId, NodeId } from "../../../node/base/ids.ts";
import type { RemoteRecord } from "../../../node/catalog/model/remote-types.ts";
import type { FileRecord, MemberRecord } from "../../../node/catalog/model/types.ts";
import { fileKey } from "../../../node/catalog/tables/keys.ts";
import { listedFile } from "../../../node/catalog/tables/listed-file.ts";
import { encodeFile } from "../../../node/catalog/tables/row-codec.ts";
import type { ClusterView } from "../../../node/maintenance/health/file-state.ts";
import { healthViewOf } from "../../../node/service/file-health/file-health.ts";
import { anyFile, anyMembers } from "../../catalog/support/arbitraries.ts";
import { testKeys } from "../../support/test-keys.ts";

const anyTime = fc.integer({ min: 0, max: 4 });
/**
 * There are few distinct times and ids, so that files often fall between the same scrub positions, or exactly on one.
 */
const anyId = fc.integer({ min: 0, max: 9 }).map((digit) => `${digit}0000000-0000-4000-8000-000000000000` as BlobId);
const anyScrub = fc.record({
  cursor: fc.option(anyId, { nil: undefined }),
  roundStartedAt: anyTime,
  previousRoundStartedAt: fc.option(anyTime, { nil: undefined }),
});

test("Records: a file has the same JSON in a list as in a single record", async () => {
  const anyPlaced = fc.tuple(anyFile, anyId, anyTime, fc.nat(3));
  await fc.assert(
    fc.property(
      fc.array(anyPlaced, { maxLength: 8 }),
      anyMembers,
      fc.array(fc.option(anyScrub, { nil: undefined }), { minLength: 6, maxLength: 6 }),
      (generated, members, scrubs) => {
        const nodes = nodesOf(members, scrubs);
        const healthView = healthViewOf(nodes);
        const files = generated.map(([file, blobId, createdAt, offset]): FileRecord => {
          // Put most holders on members, and many of them on the same members.
          const holders = file.holders.flatMap((holder, at) => {
            const node = members[at + offset]?.id;
            return node === undefined ? [] : [{ ...holder, node }];
          });
          const times = { createdAt, updatedAt: 1e12 + createdAt, modifiedAt: offset === 0 ? undefined : createdAt };
          return { ...file, blob: { ...file.blob, blobId }, ...times, holders };
        });
        const listed = files.map((file) =>
          listedFile(file.clientId, { key: fileKey(file.clientId, file.name), value: encodeFile(file) }),
        );
        const service = { health: (file: FileRecord) => healthView.of(file), clusterKeys: testKeys };
        assert.equal(
          serializeRecordList(listed, { healthView, clusterKeys: testKeys }, { next: null }).toString(),
          JSON.stringify({ records: files.map((file) => recordJson(service, file)), next: null }),
        );
      },
    ),
  );
});

test("Records: a list is valid JSON if a file's only attribute shows no field", async () => {
  const [sample] = await fc.sample(anyFile, { seed: 1, numRuns: 1 });
  assert.ok(sample);
  const file = { ...sample, attributes: { isHeld: false } };
  const listed = listedFile(file.clientId, { key: fileKey(file.clientId, file.name), value: encodeFile(file) });
  const source = { healthView: healthViewOf(nodesOf([], [])), clusterKeys: testKeys };
  assert.equal(JSON.parse(serializeRecordList([listed], source, { next: null }).toString()).records[0].name, file.name);
});

test("DocumentWriter: integers and times have the same format as elsewhere", async () => {
  const anyMs = fc.oneof(fc.nat(), fc.integer({ min: 0, max: 8.64e15 }));
  await fc.assert(
    fc.property(fc.maxSafeNat(), fc.array(anyMs), (number, times) => {
      const json = new DocumentWriter(1, createEscaping(/./, String));
      json.integer(number);
      for (const time of times) json.time(time);
      assert.equal(json.written.toString(), `${number}${times.map(isoTime).join("")}`);
    }),
  );
});

function nodesOf(members: readonly MemberRecord[], scrubs: readonly unknown[]): ClusterView {
  const known = new Map(members.map(({ id }, at) => [id, scrubs[at]]));
  const gossipOf = (node: NodeId) => ({ status: { scrub: known.get(node), takesBytes: true } }) as never;
  const remoteOf: ClusterView["remoteOf"] = (id) => ({
    record: { name: `r${id}`, state: "active" } as RemoteRecord,
    condition: id % 2 === 0 ? "up" : "unreachable",
    lastError: undefined,
  });
  const keyOf = (id: string) => ({ id, wraps: [], openedBy: [], isGivenUp: id < "8" });
  return { members, gossipOf, isSilent: () => false, remoteOf, keyOf };
}

test("Records: a locked file reports when its lock expires", () => {
  const lockOf = ([retentionEnds, isHeld]: readonly [number, boolean]) =>
    lockJson({ attributes: { retention: { mode: "compliance", until: retentionEnds }, isHeld } });
  assert.deepEqual(lockOf([1000, false]), { lockedUntil: "1970-01-01T00:00:01.000Z" });
  assert.deepEqual(lockOf([1000, true]), { lockedUntil: null });
  assert.deepEqual(lockJson({ attributes: undefined }), {});
});
