import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { mkdtempSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { StoredBlob } from "../../node/storage/blobs/blob-format.ts";
import { layoutOf } from "../../node/storage/disk/layout.ts";
import { locateReplicas, replicasIn, SegmentWriter } from "./replicas-on-disk.ts";
import { sha256Of } from "./sha256.ts";

const replicas = 5;

for (const scan of [locateReplicas, replicasIn])
  test(`Replicas on disk: ${scan.name} misses none if their segment is rewritten during the scan`, async (t) => {
    const dataDir = mkdtempSync(join(tmpdir(), "replicas-on-disk-"));
    t.after(() => rmSync(dataDir, { recursive: true }));
    const segment = new SegmentWriter(dataDir);
    for (let writeSequence = 1; writeSequence <= replicas; writeSequence++) {
      const bytes = Buffer.from(`replica ${writeSequence}`);
      segment.put(
        { blobId: randomUUID(), sha256: sha256Of(bytes), sizeBytes: bytes.length, writeSequence } as StoredBlob,
        bytes,
      );
    }
    segment.flush();
    const pathOf = (number: number) => join(layoutOf(dataDir).segments, String(number).padStart(8, "0"));

    // The rewrite comes later each time, until the scan finishes before it.
    for (let number = 1, isOver = false; !isOver; number++) {
      const ticks = Math.floor(1.3 ** number);
      const scanning = scan(dataDir).finally(() => {
        isOver = true;
      });
      for (let iteration = 0; iteration < ticks; iteration++) await nextTurn();
      const wasOver: boolean = isOver;
      renameSync(pathOf(number), pathOf(number + 1));
      assert.equal((await scanning).length, replicas, `after ${ticks} ticks`);
      isOver = wasOver;
    }
  });
