import assert from "node:assert/strict";
import { cp, mkdir, readFile, rm, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { Level } from "level";
import { logIndex } from "../../../node/base/ids.ts";
import { entryKey } from "../../../node/storage/log/entry-codec.ts";
import type { LogStore } from "../../../node/storage/types.ts";
import { filesOf, flipBit, truncateFile } from "../damage.ts";
import { spyDisk } from "../spy-disk.ts";
import {
  appliedRow,
  contentOf,
  entries,
  entry,
  layout,
  lineOf,
  openStores,
  position,
  temporaryDirectory,
  vote,
  withoutSpareLog as withStores,
} from "../support.ts";

// These logs have lost their spares too. `spare-log.test.ts` has the damage that a spare repairs.

const held = entries(2, 601, 2);

/** Creates a directory with 600 entries, in table files if `flushed`, otherwise in LevelDB's write-ahead log. */
async function filled(flushed: boolean): Promise<string> {
  const path = await temporaryDirectory();
  await withStores({ path, ...(flushed ? { tuning: { logWriteBufferBytes: 16 * 1024 } } : {}) }, async ({ log }) => {
    for (let from = 0; from < held.length; from += 20) {
      await log.persist({ hardState: vote(2, "n3"), append: held.slice(from, from + 20) });
    }
  });
  if (flushed) await (await openStores(path)).directory.close();
  return path;
}

/** Asserts that a damaged log holds an intact prefix without gaps, and sets `lostAcks` unless it is complete. */
async function assertValidPrefix(log: LogStore): Promise<"whole" | "lost"> {
  const { lastIndex, lostAcks, hardState } = log.recovered;
  assert.deepEqual(hardState, vote(2, "n3"));
  assert.deepEqual(
    await contentOf(log, log.recovered.base.index + 1, 700),
    held.slice(log.recovered.base.index - 1, lastIndex - 1).map(lineOf),
  );
  assert.equal(lostAcks, lastIndex < 601 || log.recovered.base.index > 1, `ends at ${lastIndex}`);
  assert.equal(log.size.entries, lastIndex - log.recovered.base.index, "the size counts only the recovered entries");
  return lostAcks ? "lost" : "whole";
}

test("log damage: with an empty CURRENT the log restarts at the applied index, and lostAcks is set until it is refilled", async () => {
  const path = await filled(false);
  await withStores(path, ({ catalog }) =>
    Promise.resolve(catalog?.write([appliedRow(position(100, 2))], { sync: true })),
  );
  await writeFile(join(layout(path).log(1), "CURRENT"), "");
  await withStores(path, async ({ log }) => {
    assert.deepEqual(log.recovered.base, position(100, 2));
    assert.equal(log.recovered.lastIndex, 100);
    assert.equal(log.recovered.lostAcks, true);
    assert.deepEqual(log.recovered.hardState, vote(2, "n3"));
    await log.persist({ hardState: undefined, append: held.slice(99, 400) });
  });
  await withStores(path, async ({ log }) => {
    assert.equal(log.recovered.lostAcks, true, "a partial refill does not clear lostAcks");
    await log.persist({ hardState: undefined, append: held.slice(400) });
  });
  await withStores(path, async ({ log }) => {
    assert.equal(log.recovered.lostAcks, false);
    assert.equal(log.recovered.lastIndex, 601);
  });
});

test("log damage: markAcksRestored survives a restart", async () => {
  const path = await filled(false);
  await writeFile(join(layout(path).log(1), "CURRENT"), "");
  await withStores(path, async ({ log }) => {
    assert.equal(log.recovered.lostAcks, true);
    await log.persist({ hardState: vote(5), append: entries(2, 9, 5) });
    await log.markAcksRestored();
    await log.persist({ hardState: undefined, append: entries(9, 10, 5) });
  });
  await withStores(path, async ({ log }) => {
    assert.equal(log.recovered.lostAcks, false);
    assert.equal(log.recovered.lastIndex, 10);
  });
});

test("log damage: a snapshot past the acknowledged position clears lostAcks, and an earlier one does not", async () => {
  for (const [to, lost] of [
    [position(700, 2), false],
    [position(300, 4), false],
    [position(300, 2), true],
  ] as const) {
    const path = await filled(false);
    await writeFile(join(layout(path).log(1), "CURRENT"), "");
    await withStores(path, async ({ log, catalog }) => {
      await catalog?.write([appliedRow(to)], { sync: true });
      await log.persist({ hardState: vote(4), append: [] });
      await log.reset(to);
    });
    await withStores(path, async ({ log }) => assert.equal(log.recovered.lostAcks, lost, `${to.index}`));
  }
});

test("log damage: if both log and catalog are lost, the log starts empty and sets lostAcks", async () => {
  const path = await filled(false);
  for (const folder of [layout(path).log(1), layout(path).catalog(1)]) {
    await rm(folder, { recursive: true });
    await mkdir(folder);
    await writeFile(join(folder, "CURRENT"), "");
  }
  await withStores(path, async ({ log, catalog }) => {
    assert.equal(catalog, undefined);
    assert.equal(log.recovered.lastIndex, 0);
    assert.equal(log.recovered.lostAcks, true);
  });
});

test("log damage: a lost tail is detected, wherever the file was truncated", async () => {
  const path = await filled(false);
  const [wal] = await filesOf(layout(path).log(1), ".log");
  assert.ok(wal !== undefined && wal.sizeBytes > 30_000);
  for (const part of [0, 0.2, 0.5, 0.9, 0.999]) {
    const copy = await copyOf(path);
    const [file] = await filesOf(layout(copy).log(1), ".log");
    await truncateFile(file?.path ?? "", Math.floor(wal.sizeBytes * part));
    await withStores(copy, async ({ log }) => assert.equal(await assertValidPrefix(log), "lost"));
  }
});

test("log damage: an emptied table file is detected", async () => {
  const path = await filled(true);
  for (const table of await filesOf(layout(path).log(1), ".ldb")) {
    const copy = await copyOf(path);
    await truncate(table.path.replace(path, copy));
    await withStores(copy, async ({ log }) => assert.equal(log.recovered.lostAcks, true));
  }
});

for (const { kind, flushed, atLeast } of [
  { kind: ".log", flushed: false, atLeast: 10 },
  { kind: ".ldb", flushed: true, atLeast: 10 },
  { kind: "MANIFEST", flushed: true, atLeast: 1 },
]) {
  test(`log damage: a flipped bit in a ${kind} file never causes a wrong entry, a gap or a silent loss`, async (t) => {
    const path = await filled(flushed);
    const count = { whole: 0, lost: 0 };
    for (const file of await filesOf(layout(path).log(1), kind)) {
      const step = Math.max(1, Math.floor(file.sizeBytes / (flushed ? 8 : 20)));
      for (let offset = 5; offset < file.sizeBytes; offset += step) {
        const copy = await copyOf(path);
        await flipBit(file.path.replace(path, copy), offset, offset % 8);
        await withStores(copy, async ({ log }) => {
          count[await assertValidPrefix(log)] += 1;
        });
        await withStores(copy, async ({ log }) => assertValidPrefix(log));
        await rm(copy, { recursive: true });
      }
    }
    t.diagnostic(`${count.lost} flips lost entries, ${count.whole} were harmless`);
    assert.ok(count.lost >= atLeast, JSON.stringify(count));
  });
}

test("log damage: an older, self-consistent copy of the log is detected as lacking acknowledged entries", async () => {
  const path = await temporaryDirectory();
  const log1 = layout(path).log(1);
  await withStores(path, ({ log }) => log.persist({ hardState: undefined, append: entries(2, 20, 1) }));
  await cp(log1, `${path}-older`, { recursive: true });
  await withStores(path, ({ log }) => log.persist({ hardState: vote(2), append: entries(10, 20, 2) }));
  await rm(log1, { recursive: true });
  await cp(`${path}-older`, log1, { recursive: true });
  await withStores(path, async ({ log }) => {
    assert.equal(log.recovered.lostAcks, true);
    assert.ok(log.recovered.lastIndex < 20, "the copy reaches the acknowledged index, but with different entries");
  });
});

test("log damage: entries found past the acknowledged position after a crash count as acknowledged from then on", async () => {
  const path = await temporaryDirectory();
  const log1 = layout(path).log(1);
  await withStores(path, ({ log }) => log.persist({ hardState: undefined, append: entries(2, 5, 1) }));
  await cp(log1, `${path}-older`, { recursive: true });
  const disk = spyDisk();
  await withStores({ path, disk }, async ({ log }) => {
    // LevelDB stores the entries, but the acknowledged position is not advanced.
    disk.before = ({ operation }) => {
      if (operation === "write") throw new Error("the process died");
    };
    await assert.rejects(log.persist({ hardState: undefined, append: entries(6, 9, 1) }));
  });
  await withStores(path, async ({ log }) => {
    assert.equal(log.recovered.lostAcks, false);
    assert.equal(log.recovered.lastIndex, 9, "the core may acknowledge these without writing them again");
  });
  await rm(log1, { recursive: true });
  await cp(`${path}-older`, log1, { recursive: true });
  await withStores(path, async ({ log }) => assert.equal(log.recovered.lostAcks, true));
});

test("log damage: an overwritten entry that LevelDB resurrects is rejected by the hash chain", async () => {
  const path = await temporaryDirectory();
  await withStores(path, ({ log }) => log.persist({ hardState: undefined, append: entries(2, 20, 1) }));
  const overwritten = await raw(path, (level) => level.get(entryKey(12)));
  await withStores(path, async ({ log }) => {
    await log.persist({ hardState: undefined, append: [entry(10, 1, "another"), ...entries(11, 20, 1)] });
  });
  await raw(path, (level) => level.put(entryKey(12), overwritten ?? assert.fail()));
  await withStores(path, async ({ log }) => {
    assert.equal(log.recovered.lostAcks, true);
    assert.equal(log.recovered.lastIndex, 11);
  });
});

/** Accesses the log's rows directly, bypassing the store. */
async function raw<T>(path: string, work: (level: Level<Uint8Array, Uint8Array>) => Promise<T>): Promise<T> {
  const options = { keyEncoding: "view", valueEncoding: "view", compression: false };
  const level = new Level<Uint8Array, Uint8Array>(layout(path).log(1), options);
  try {
    return await work(level);
  } finally {
    await level.close();
  }
}

test("log damage: an entry that is corrupted at run time is not returned, and stops the store", async () => {
  const path = await filled(true);
  await withStores(path, async ({ log }) => {
    for (const { path: file } of await filesOf(layout(path).log(1), ".ldb")) {
      const table = await readFile(file);
      // Damage only entry payloads, because other damage can make LevelDB crash the process.
      for (let at = table.indexOf("entry "); at >= 0; at = table.indexOf("entry ", at + 1)) await flipBit(file, at, 0);
    }
    const failed = (error: unknown) =>
      error instanceof Error && /damaged on disk; restart this node/.test(error.message);
    await assert.rejects(contentOf(log, 2, 601), failed);
    await assert.rejects(log.persist({ hardState: undefined, append: entries(602, 603, 2) }), {
      code: "storage-failed",
    });
    await assert.rejects(log.read(logIndex(2), 10), { code: "storage-failed" });
  });
  await withStores(path, async ({ log }) => assert.equal(await assertValidPrefix(log), "lost"));
});

async function copyOf(path: string): Promise<string> {
  const copy = `${path}-copy-${(copies += 1)}`;
  await cp(path, copy, { recursive: true });
  return copy;
}
let copies = 0;
