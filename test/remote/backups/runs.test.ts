import assert from "node:assert/strict";
import { hash, randomBytes, randomUUID } from "node:crypto";
import { test } from "node:test";
import { RunCache } from "../../../node/remote/backups/run-cache.ts";
import { copiesOf, RunReader, repairCopy, runWriter } from "../../../node/remote/backups/runs.ts";
import { uploadLimits } from "../../../node/remote/types.ts";
import { MemoryRemote } from "../support/memory-remote.ts";

const { signal } = new AbortController();
const keyOf = (number: number) => Buffer.from(String(number).padStart(6, "0"));

test("Runs: a range yields exactly its rows, and downloads only those of their pages that no cache has", async () => {
  const rows = Array.from({ length: 20_000 }, (_, at) => ({
    key: keyOf(at),
    value: hash("sha512", `${at}`, "buffer"),
  }));
  const pages = Array.from({ length: 200 }, (_, at) => rows.slice(100 * at, 100 * at + 100));
  const store = new MemoryRemote();
  const object = { store, keys: [{ number: 1, key: randomBytes(32) }] as const, id: copiesOf(randomUUID())[0] };
  const run = await runWriter(object, () => pages, { secret: randomBytes }, signal)();
  const get = store.get.bind(store);
  let readBytes = 0;
  store.get = (key, range, stop) => {
    readBytes += range?.length ?? run.sizeBytes;
    return get(key, range, stop);
  };

  // A page has 1,900 rows.
  for (const [from, before] of [
    [0, 1],
    [1899, 1901],
    [1900, 3800],
    [9000, 9000],
    [19_999, 30_000],
    [25_000, 30_000],
    [0, 20_000],
  ] as const) {
    readBytes = 0;
    const read = await Array.fromAsync(
      new RunReader(object, run, signal).rowsIn({ from: keyOf(from), before: keyOf(before) }),
    );
    const expected = rows.slice(from, before);
    assert.deepEqual(read.flat(), expected);
    // Each request is rounded to whole blocks.
    assert.ok(
      readBytes < 400_000 + (1.5 * run.sizeBytes * expected.length) / rows.length,
      `${readBytes} bytes for ${from} to ${before}`,
    );
  }

  const cache = new RunCache(400_000);
  const downloads = async (at: number) => {
    readBytes = 0;
    const range = { from: keyOf(at), before: keyOf(at + 1) };
    const read = await Array.fromAsync(new RunReader({ ...object, cache }, run, signal).rowsIn(range));
    assert.deepEqual(read.flat(), [rows[at]]);
    return readBytes > 0;
  };
  const seen: boolean[] = [];
  // The cache has room for the index and two pages.
  for (const at of [0, 1, 5000, 2, 9000, 3, 5001]) seen.push(await downloads(at));
  assert.deepEqual(seen, [true, false, true, false, true, false, true]);
});

/** A run of about this size, whose first copy is gone. */
async function runWithOneCopy(sizeBytes: number) {
  const rows = Array.from({ length: sizeBytes / 100_000 }, (_, at) => ({
    key: keyOf(at),
    value: randomBytes(100_000),
  }));
  const store = new MemoryRemote();
  const [lost, kept] = copiesOf(randomUUID());
  const object = { store, keys: [{ number: 1, key: randomBytes(32) }] as const, id: lost };
  const run = await runWriter(object, () => [rows], { secret: randomBytes }, signal)();
  store.objects.delete(`data/${lost}`);
  return {
    store,
    copies: () => [lost, kept].map((id) => store.objects.get(`data/${id}`)),
    repair: () => repairCopy(object, lost, { id: kept, sizeBytes: run.sizeBytes }, signal),
  };
}

for (const sizeBytes of [200_000, 11_000_000])
  test(`Runs: the repair of ${sizeBytes} bytes stores nothing from a wrong download, and leaves no parts`, async () => {
    const { store, copies, repair } = await runWithOneCopy(sizeBytes);
    const isLarge = sizeBytes > uploadLimits.minPartBytes;
    store.beforeCall = () => void store.faults.set("wrong", Number(!isLarge || store.uploads.size > 0));

    await assert.rejects(repair(), { code: "remote-damaged" });

    assert.deepEqual([copies()[0]?.length, store.uploads.size], [undefined, 0]);
  });

test("Runs: a repair removes the parts of one that was cut off", async () => {
  const { store, copies, repair } = await runWithOneCopy(6_000_000);
  store.beforeCall = ({ method }) => void (method === "completeUpload" && store.faults.set("down", 1));
  await assert.rejects(repair(), { code: "remote-unreachable" });
  store.beforeCall = undefined;
  store.faults.clear();

  await repair();

  const [repaired, intact = assert.fail()] = copies();
  assert.deepEqual([repaired?.equals(intact), store.uploads.size], [true, 0]);
});
