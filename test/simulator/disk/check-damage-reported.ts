/**
 * Checks the guarantee for damaged disks: the stores never return wrong data, and never lose acknowledged data without
 * reporting it.
 */

import assert from "node:assert/strict";
import { hasCode } from "../../../node/base/errors.ts";
import { logIndex } from "../../../node/base/ids.ts";
import type { CatalogReader } from "../../../node/catalog/model/types.ts";
import type { BlobStore, LogStore, OpenedStores } from "../../../node/storage/types.ts";
import { readBack } from "../../storage/blobs/builders.ts";
import { lineOf } from "../../storage/support.ts";
import { rowsAfter } from "../../storage/workload.ts";
import type { AckHistory } from "./ack-history.ts";
import { smallBlobBytes } from "./disk-workload.ts";

/** The kind of store in which damage was detected. */
export type DamagedStore = "log" | "hard-state" | "catalog" | "blob";

/**
 * Checks stores that were reopened after a kill, and returns those that reported damage.
 *
 * With `saysSkipped`, part of a segment was reported unreadable, so a small blob may be missing. With `isIndexDamaged`,
 * removed small blobs may reappear, because only the segment index records removals. A node detects both when it
 * reconciles its disk with the catalog.
 */
export async function checkDamageReported(
  history: AckHistory,
  stores: OpenedStores,
  blobs: BlobStore,
  { saysSkipped: reportsSkipped = false, isIndexDamaged = false } = {},
): Promise<Set<DamagedStore>> {
  const damaged = new Set<DamagedStore>();
  await checkLog(history, stores.log, damaged);
  if (stores.catalog === undefined) damaged.add("catalog");
  else await checkCatalog(history, stores.catalog, stores.log.recovered.base.index, damaged);
  for (const [blobId, { blob, state }] of history.blobs) {
    try {
      assert.ok((await readBack(blobs, blobId)).equals(blob.bytes), `blob ${blobId} has the wrong content`);
      if (state !== "removed") continue;
      assert.ok(isIndexDamaged && blob.info.sizeBytes <= smallBlobBytes, `blob ${blobId} was removed but exists`);
      const listed = await blobs.list(undefined, 1_000_000);
      assert.ok(
        listed.some((listedBlob) => listedBlob.blobId === blobId),
        `blob ${blobId} has reappeared, but garbage collection does not see it`,
      );
    } catch (error) {
      if (hasCode(error, "blob-damaged") || (reportsSkipped && hasCode(error, "blob-not-found"))) damaged.add("blob");
      else if (!hasCode(error, "blob-not-found")) throw error;
      else assert.notEqual(state, "kept", `blob ${blobId} was acknowledged but is missing`);
    }
  }
  return damaged;
}

async function checkLog(history: AckHistory, log: LogStore, damaged: Set<DamagedStore>): Promise<void> {
  const { hardState, lastIndex, base, lostAcks, promised: bound } = log.recovered;
  const { logInFlight: step } = history;
  const votes = [history.hardState, ...(step?.type === "persist" && step.hardState ? [step.hardState] : [])];
  assert.ok(
    votes.some((vote) => vote.term === hardState.term && vote.votedFor === hardState.votedFor),
    `vote ${hardState.votedFor} in ${hardState.term}`,
  );
  if (lostAcks) damaged.add(bound.index === Number.MAX_SAFE_INTEGER ? "hard-state" : "log");
  const inFlight = new Map(step?.type === "persist" ? step.append.map((entry) => [entry.index, lineOf(entry)]) : []);
  const isReplaced = step?.type === "replace" && base.index === step.index;
  const isNew = step?.type === "persist" && step.append.at(-1)?.index === lastIndex;
  const read = await readUntilDamage(log, base.index + 1, damaged);
  for (const [offset, line] of read.entries()) {
    const index = base.index + 1 + offset;
    const isExpected = [history.entryTexts.get(index), inFlight.get(logIndex(index))].includes(line);
    // The write that replaced this entry may be lost. The old entry is allowed if the log reports lost
    // acknowledgements.
    const isStale = lostAcks && history.replacedEntryTexts.has(line);
    assert.ok(isExpected || isStale, `entry ${index} is ${line}`);
  }
  if (lostAcks || isReplaced || isNew) return;
  // No leader counts an acknowledgement of entries that were about to be replaced.
  const first = step?.type === "persist" ? step.append[0]?.index : undefined;
  const acknowledged = Math.min(history.lastIndex, (first ?? Number.POSITIVE_INFINITY) - 1);
  const isInRange = acknowledged <= lastIndex && lastIndex <= history.lastIndex;
  assert.ok(
    isInRange,
    `the log ends at ${lastIndex}, expected ${acknowledged} to ${history.lastIndex}, and reports no damage`,
  );
}

/** Reads to the end of the log, or until the store reports damage. */
async function readUntilDamage(log: LogStore, from: number, damaged: Set<DamagedStore>): Promise<string[]> {
  const lines: string[] = [];
  try {
    for (;;) {
      const entries = await log.read(logIndex(from + lines.length), 1 << 16);
      if (entries.length === 0) return lines;
      lines.push(...entries.map(lineOf));
    }
  } catch (error) {
    if (!hasCode(error, "storage-failed")) throw error;
    damaged.add("log");
    return lines;
  }
}

/** The catalog must reflect one of its writes, not necessarily the last. The log must hold the remaining entries. */
async function checkCatalog(
  history: AckHistory,
  catalog: CatalogReader,
  logBase: number,
  damaged: Set<DamagedStore>,
): Promise<void> {
  const read = (key: string) => orDamaged(damaged, () => catalog.get(Buffer.from(key)));
  const applied = await read("applied");
  if (applied === "damaged") return;
  const sequence = JSON.parse(Buffer.from(applied ?? "").toString()).index - 1;
  if (!history.possibleSequences.includes(sequence)) damaged.add("catalog");
  assert.ok(
    history.possibleSequences.includes(sequence) || history.previousSequences.has(sequence),
    `the catalog is at sequence ${sequence}`,
  );
  assert.ok(logBase <= sequence + 1, `the log starts at ${logBase}, but the catalog is at sequence ${sequence}`);
  const rows = rowsAfter(sequence);
  const isExpected = (key: string, value: Uint8Array | undefined) =>
    key === "applied" || rows.get(key) === (value && Buffer.from(value).toString());
  for (const key of rows.keys()) {
    const value = await read(key);
    assert.ok(value === "damaged" || isExpected(key, value), `row ${key} at sequence ${sequence}`);
  }
  const range = { from: Buffer.alloc(0), before: Buffer.of(0xff), limit: 100_000 };
  const all = await orDamaged(damaged, () => catalog.range(range));
  if (all === "damaged") return;
  assert.equal(all.length, rows.size);
  for (const { key, value } of all) assert.ok(isExpected(Buffer.from(key).toString(), value));
}

async function orDamaged<T>(damaged: Set<DamagedStore>, read: () => T | Promise<T>): Promise<T | "damaged"> {
  try {
    return await read();
  } catch (error) {
    if (!hasCode(error, "catalog-damaged")) throw error;
    damaged.add("catalog");
    return "damaged";
  }
}
