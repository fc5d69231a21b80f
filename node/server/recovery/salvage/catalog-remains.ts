/**
 * Reads the intact rows of the catalog. Fills its gaps from the spare, or else goes back to an older state that the log
 * can advance. A matching digest proves that no gap is left.
 */

import { basename } from "node:path";
import { crc32 } from "node:zlib";
import {
  type BackupHeader,
  checksumBytes,
  frameHeaderBytes,
  kindOf,
  magic,
  maxPayloadBytes,
  parseHeader,
} from "../../../backup/format.ts";
import { decodeRows } from "../../../backup/read.ts";
import type { CatalogReader, Write } from "../../../catalog/model/types.ts";
import { isDoubtful, type Remains, rowsIn, type WritableCatalog } from "../../../catalog/salvage/remains.ts";
import { DigestAccumulator, digestHex } from "../../../catalog/tables/digest.ts";
import { asBuffer, type KeyRange } from "../../../catalog/tables/key-space.ts";
import { allRowsRange, isMetaKey, keyText, metaKey } from "../../../catalog/tables/keys.ts";
import { readMeta } from "../../../catalog/tables/meta.ts";
import { rangePages } from "../../../catalog/tables/range-pages.ts";
import { isMarkerKey } from "../../../storage/catalog/batch-markers.ts";
import { hasValidChecksum, verifyChecksum } from "../../../storage/catalog/row-checksums.ts";
import { type Change, readPages, readRemains } from "../../../storage/system/leveldb-remains.ts";
import { hasAllAfter, type LogRemains, replay } from "./log-remains.ts";
import { generationsOf, type Source } from "./source.ts";

export interface CatalogRemains extends Remains {
  /** The entry whose state the rows have. Undefined if the meta row is lost, or may be an earlier one. */
  readonly applied: number | undefined;
  /** Whether a start gets the same rows by itself. */
  readonly isUsable: boolean;
  readonly isSpare?: true;
}

interface StoredRemains extends CatalogRemains {
  readonly sequences: CatalogReader;
  readonly folder: string;
  /** The lowest number of a damaged table, or infinity. */
  readonly firstDamaged: number;
}

export async function readCatalogRemains(source: Source, log: LogRemains): Promise<CatalogRemains> {
  const stored = await readStored(source, log);
  if (isComplete(stored, log) && stored.isUsable) return stored;
  const filled = await fillFromSpare(source, stored, log);
  // A log that ends before the stored rows would undo changes that those rows have.
  if (filled.gaps.length === 0 || log.last < (appliedOf(stored.catalog) ?? 0)) return filled;
  const older = await readOlderTables(source, stored);
  return isComplete(older, log) ? older : filled;
}

function isComplete({ gaps, applied }: CatalogRemains, log: LogRemains): boolean {
  return gaps.length === 0 && hasAllAfter(log, applied ?? 0);
}

async function fillFromSpare(source: Source, stored: StoredRemains, log: LogRemains): Promise<CatalogRemains> {
  const { catalog, sequences, applied } = stored;
  const spare = await readSpare(source);
  if (spare === undefined) return stored;
  if (isComplete(spare, log)) return spare;
  if (spare.gaps.length === 0 && (spare.applied ?? 0) >= (applied ?? log.last)) return spare;
  if (stored.gaps.length === 0) return stored;
  if (spare.applied !== undefined) await replay(spare.catalog, log, applied);
  for (const gap of stored.gaps)
    for await (const rows of rangePages(spare, gap))
      await catalog.write(rows.filter(({ key }) => sequences.get(key) === undefined));
  // The spare's meta row may have been copied, and its digest says nothing about the entries that were skipped.
  return applied !== undefined && (await matchesDigest(catalog)) ? { ...stored, gaps: [] } : stored;
}

async function readStored({ layout, state, scratch, report }: Source, log: LogRemains): Promise<StoredRemains> {
  const folders = await generationsOf(layout, "catalog");
  const named = layout.catalog(state?.catalogGeneration ?? 1);
  // A later generation is an installation that may not have finished.
  const folder = folders.includes(named) ? named : (folders[0] ?? named);
  const [catalog, sequences] = [await scratch.catalog(), await scratch.rows()];
  const gaps: KeyRange[] = [];
  const afterBreak: (readonly Change[])[] = [];
  let [isDamaged, isMetaInWal] = [false, false];
  let firstDamaged = Number.POSITIVE_INFINITY;
  for await (const file of readRemains(folder, isIntact)) {
    if (file.isDamaged) report(`damaged: ${file.path}`);
    if (file.isDamaged) firstDamaged = Math.min(firstDamaged, tableNumber(file.path));
    isDamaged ||= file.isDamaged;
    isMetaInWal ||= file.path.endsWith(".log") && file.changes.some(({ key }) => isMetaKey(key));
    gaps.push(...file.gaps);
    if (file.afterBreak.length > 0) afterBreak.push(file.afterBreak);
    await keepNewest(catalog, sequences, file.changes);
  }
  if (afterBreak.length > 0 && !hasAllAfter(log, appliedOf(catalog) ?? 0)) {
    for (const changes of afterBreak) await keepNewest(catalog, sequences, changes);
    gaps.push(allRowsRange);
    isMetaInWal = true;
  }
  const applied = appliedOf(catalog);
  const read = { catalog, sequences, folder, firstDamaged };
  if (await matchesDigest(catalog)) return { ...read, gaps: [], applied, isUsable: !isDamaged && folder === named };
  const found = gaps.filter(
    ({ from, before }) => Buffer.compare(from, before) < 0 && Buffer.compare(from, metaKey) <= 0,
  );
  const remains = { ...read, gaps: found.length > 0 ? found : [allRowsRange], isUsable: false };
  return { ...remains, applied: isMetaInWal || !isDoubtful(remains, metaKey) ? applied : undefined };
}

/** The tables from before the first damaged one hold an earlier state, unless a compaction has merged some away. */
async function readOlderTables({ scratch }: Source, { folder, firstDamaged }: StoredRemains): Promise<CatalogRemains> {
  const [catalog, sequences] = [await scratch.catalog(), await scratch.rows()];
  for await (const { path, changes } of readRemains(folder, isIntact))
    if (tableNumber(path) < firstDamaged) await keepNewest(catalog, sequences, changes);
  const gaps = (await matchesDigest(catalog)) ? [] : [allRowsRange];
  return { catalog, gaps, applied: appliedOf(catalog), isUsable: false };
}

/** Infinity for any other file than a table. */
function tableNumber(path: string): number {
  return path.endsWith(".ldb") ? Number.parseInt(basename(path), 10) : Number.POSITIVE_INFINITY;
}

function isIntact(key: Uint8Array, value: Uint8Array): boolean {
  return isMarkerKey(key) || hasValidChecksum(key, value);
}

async function keepNewest(
  catalog: WritableCatalog,
  sequences: WritableCatalog,
  changes: readonly Change[],
): Promise<void> {
  const newest = new Map<string, Change>();
  for (const change of changes) {
    const { key, value, sequence } = change;
    if (isMarkerKey(key) || (value !== undefined && !hasValidChecksum(key, value))) continue;
    const known =
      newest.get(keyText(key))?.sequence ?? Number(asBuffer(sequences.get(key) ?? Buffer.from("-1")).toString());
    if (sequence > known) newest.set(keyText(key), change);
  }
  const writes = (valueOf: (change: Change) => Write["value"]) =>
    Array.from(newest.values(), (change) => ({ key: change.key, value: valueOf(change) }));
  await sequences.write(writes(({ sequence }) => Buffer.from(`${sequence}`)));
  await catalog.write(writes(({ key, value }) => value && verifyChecksum(key, value)));
}

/** Skips damaged frames: the running checksum goes on from the stored one. Ignores the spare of another store. */
async function readSpare({ layout, state, scratch, report }: Source): Promise<CatalogRemains | undefined> {
  const path = layout.spareCatalog;
  const start = await readPages(path, 0, magic.length);
  if (start.length === 0) return undefined;
  const catalog = await scratch.catalog();
  let header: BackupHeader | undefined;
  let [isDamaged, hasEnd] = [!start.equals(magic), false];
  for (let [at, checksum] = [magic.length, crc32(magic)]; !hasEnd;) {
    const head = await readPages(path, at, frameHeaderBytes);
    const payloadBytes = head.length < frameHeaderBytes ? 0 : head.readUInt32BE(1);
    if (payloadBytes === 0 || payloadBytes > maxPayloadBytes) break;
    const rest = await readPages(path, at + frameHeaderBytes, payloadBytes + checksumBytes);
    const [kind, payload, tail] = [
      kindOf(head.readUInt8(0)),
      rest.subarray(0, payloadBytes),
      rest.subarray(payloadBytes),
    ];
    if (tail.length < checksumBytes) break;
    if (tail.readUInt32BE(0) !== crc32(payload, crc32(head, checksum))) isDamaged = true;
    else if (kind === "header") header = parseHeader(payload);
    else if (kind === "rows") await catalog.write(decodeRows(payload));
    else hasEnd = true;
    [at, checksum] = [at + frameHeaderBytes + rest.length, crc32(tail, tail.readUInt32BE(0))];
  }
  const isUsable = hasEnd && !isDamaged;
  if (!isUsable) report(`damaged: ${path}`);
  const applied = appliedOf(catalog);
  const clusterId = applied === undefined ? header?.clusterId : readMeta(catalog).clusterId;
  if (state !== undefined && clusterId !== state.clusterId) return undefined;
  return { catalog, applied, isUsable, isSpare: true, gaps: (await matchesDigest(catalog)) ? [] : [allRowsRange] };
}

function appliedOf(catalog: CatalogReader): number | undefined {
  return catalog.get(metaKey) && readMeta(catalog).applied.index;
}

async function matchesDigest(catalog: CatalogReader): Promise<boolean> {
  if (catalog.get(metaKey) === undefined) return false;
  const digest = new DigestAccumulator();
  for await (const { key, value } of rowsIn(catalog, allRowsRange)) digest.add(key, value);
  return digestHex(digest.value) === digestHex(readMeta(catalog).digest);
}
