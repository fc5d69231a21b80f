import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import * as fc from "fast-check";
import { hasCode } from "../../../node/base/errors.ts";
import { decodeXlMeta } from "../../../node/minio-import/format/xl-meta.ts";
import { UnreadableError } from "../../../node/minio-import/problems.ts";
import { examples } from "../../support/long-form.ts";
import { encodeKey, FakeVolume, frameVersions } from "../support/fake-volume.ts";
import { assertOnlyTrueBytes, contentsOf, damages, scan } from "./support.ts";

const runs = { numRuns: examples(100, 5000) };
const bodies = [randomBytes(301), randomBytes(301)] as const;
const versions = [
  { id: "11111111-1111-4111-8111-111111111111", body: bodies[0], blockBytes: 100 },
  { body: bodies[1], blockBytes: 100 },
];

test("MinIO's format: a truncated or flipped xl.meta is reported, and gives no wrong byte or header", async (t) => {
  const fake = FakeVolume.create(t);
  fake.put("photos", "a", versions);
  const path = join(String(fake.disks[0]), "photos/a/xl.meta");
  const describe = async () => {
    const { objects, problems } = await scan(fake.disks, "photos");
    const found = objects.get("a")?.versions ?? [];
    return { found, problems, metadata: found.map(({ id, headers, modifiedAtMs }) => [id, headers, modifiedAtMs]) };
  };
  const intact = await describe();
  await fc.assert(
    fc.property(damages(readFileSync(path)), async (damaged) => {
      writeFileSync(path, damaged);
      const { found, problems, metadata } = await describe();
      assert.deepEqual(metadata, problems.length === 1 ? [] : intact.metadata);
      for (const [index, version] of found.entries())
        await assertOnlyTrueBytes(version.read(), bodies[index] as Buffer);
    }),
    runs,
  );
});

test("MinIO's format: nonsense behind a valid checksum is an error about that key, never a crash", async () => {
  const file = encodeKey(versions).get("xl.meta") as Buffer;
  await fc.assert(
    fc.property(damages(file.subarray(13, 13 + file.readUInt32BE(9))), (damaged) => {
      try {
        assert.equal(decodeXlMeta(frameVersions(damaged)).length, 2);
      } catch (error) {
        assert.ok(error instanceof UnreadableError, String(error));
      }
    }),
    runs,
  );
});

test("MinIO's format: a truncated or flipped part file fails before its first wrong byte", async (t) => {
  const fake = FakeVolume.create(t);
  fake.put("photos", "a", [{ body: bodies[0], blockBytes: 100, isInline: false }]);
  const [path = ""] = globSync(join(String(fake.disks[0]), "photos/a/*/part.1"));
  const file = readFileSync(path);
  await fc.assert(
    fc.property(damages(file), async (damaged) => {
      writeFileSync(path, damaged);
      const version = (await scan(fake.disks, "photos")).objects.get("a")?.versions[0];
      assert.ok(version);
      assert.equal(version.unreadable?.kind, damaged.length < file.length ? "damaged" : undefined);
      assert.equal(await assertOnlyTrueBytes(version.read(), bodies[0]), false);
    }),
    runs,
  );
});

test("MinIO's format: a truncated or flipped format.json is refused, or changes nothing", async (t) => {
  const fake = FakeVolume.create(t, 4);
  fake.put("photos", "a", [{ body: "the bytes" }]);
  const path = join(String(fake.disks[0]), ".minio.sys/format.json");
  await fc.assert(
    fc.property(damages(readFileSync(path)), async (damaged) => {
      writeFileSync(path, damaged);
      await scan(fake.disks, "photos").then(
        async ({ objects }) => assert.deepEqual(await contentsOf(objects.get("a")), ["the bytes"]),
        (error: unknown) => assert.ok(hasCode(error, "config-invalid"), String(error)),
      );
    }),
    runs,
  );
});
