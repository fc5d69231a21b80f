/** Streams a backup file (see `format.ts`) and verifies its checksums, row order, row count and catalog digest. */

import { crc32 } from "node:zlib";
import { ByteReader } from "../base/byte-reader.ts";
import { hasCode } from "../base/errors.ts";
import { DigestAccumulator, digestHex } from "../catalog/tables/digest.ts";
import { keyText, levelKey, membersKey, metaKey } from "../catalog/tables/keys.ts";
import { readMeta } from "../catalog/tables/meta.ts";
import type { Row } from "../catalog/tables/read-rows.ts";
import { readLevel, readMembers } from "../catalog/tables/read-rows.ts";
import {
  type BackupHeader,
  checksumBytes,
  damagedBackupError,
  type FrameKind,
  frameHeaderBytes,
  kindOf,
  magic,
  maxPayloadBytes,
  parseHeader,
  parseTrailer,
  type RowPages,
} from "./format.ts";

export type BackupRow = Row;

/** Reads and verifies a whole backup, as `readBackup` does. */
export type ReadRows = (onRows: (rows: readonly BackupRow[]) => Promise<void>) => Promise<BackupHeader>;

/**
 * Reads and verifies a whole backup, and passes its rows to `onRows` in batches, in key order. The rows can be trusted
 * only after the returned promise resolves.
 * @throws {DepositoError} `backup-damaged`, also if the file is incomplete or is not a backup;
 * `data-directory-foreign`: the backup requires a newer release.
 */
export async function readBackup(
  bytes: AsyncIterable<Uint8Array>,
  onRows: (rows: readonly BackupRow[]) => Promise<void>,
): Promise<BackupHeader> {
  const { header, pages } = await openBackup(new ByteReader(bytes));
  return await verifyRows(header, pages, onRows);
}

/** Verifies the checksums, the level and the number of rows, but not that they make a whole catalog. */
export async function openBackup(
  source: ByteReader,
): Promise<{ readonly header: BackupHeader; readonly pages: RowPages }> {
  const frames = new FrameReader(source);
  async function* pages(): AsyncGenerator<readonly Row[], void> {
    for (let count = 0; ;) {
      const { kind, payload } = await frames.next();
      if (kind === "header") throw damagedBackupError("it has two headers");
      if (kind === "end") {
        await frames.finish();
        const expected = parseTrailer(payload);
        if (expected !== count) throw damagedBackupError(`expected ${expected} rows, found ${count}`);
        return;
      }
      const rows = decodeRows(payload);
      // A later level may encode rows differently. The few rows before the level's row are on its page.
      const level = rows.find(({ key }) => Buffer.compare(key, levelKey) === 0);
      decode(() => readLevel({ get: () => level?.value }));
      count += rows.length;
      yield rows;
    }
  }
  return { header: await frames.header(), pages: pages() };
}

/** Passes on the rows, and verifies that they are the catalog that `header` describes. @throws as `readBackup` */
export async function verifyRows(
  header: BackupHeader,
  pages: RowPages,
  onRows: (rows: readonly BackupRow[]) => Promise<void>,
): Promise<BackupHeader> {
  const verifier = new ContentVerifier(header);
  for await (const rows of pages) {
    for (const row of rows) verifier.add(row);
    await onRows(rows);
  }
  return verifier.finish();
}

/** Reads only the header. @throws {DepositoError} `backup-damaged` */
export async function readBackupHeader(bytes: AsyncIterable<Uint8Array>): Promise<BackupHeader> {
  await using source = new ByteReader(bytes);
  return await new FrameReader(source).header();
}

/** Splits the file into frames and verifies their checksums. */
class FrameReader {
  readonly #source: ByteReader;
  #checksum = crc32(magic);

  constructor(source: ByteReader) {
    this.#source = source;
  }

  async header(): Promise<BackupHeader> {
    if (!magic.equals(await this.#source.take(magic.length)))
      throw damagedBackupError("it does not begin like a backup of deposito");
    const { kind, payload } = await this.next();
    const header = kind === "header" ? parseHeader(payload) : undefined;
    if (header === undefined) throw damagedBackupError("it has no header");
    return header;
  }

  async next(): Promise<{ readonly kind: FrameKind; readonly payload: Buffer }> {
    const head = await this.#take(frameHeaderBytes);
    const kind = kindOf(head.readUInt8(0));
    const sizeBytes = head.readUInt32BE(1);
    if (kind === undefined || sizeBytes > maxPayloadBytes)
      throw damagedBackupError("a frame has an invalid kind or length");
    const payload = await this.#take(sizeBytes);
    const checksum = crc32(payload, crc32(head, this.#checksum));
    const tail = await this.#take(checksumBytes);
    if (tail.readUInt32BE(0) !== checksum) throw damagedBackupError("a checksum is wrong");
    this.#checksum = crc32(tail, checksum);
    return { kind, payload };
  }

  async finish(): Promise<void> {
    if (!(await this.#source.isAtEnd())) throw damagedBackupError("it has extra data after its end");
  }

  async #take(sizeBytes: number): Promise<Buffer> {
    const bytes = await this.#source.take(sizeBytes);
    if (bytes.length < sizeBytes) throw damagedBackupError("it is not complete");
    return Buffer.from(bytes); // a copy, because the rows outlive the next `take`
  }
}

/** Verifies that the rows are complete and in order, and that they match the header. */
class ContentVerifier {
  readonly #header: BackupHeader;
  readonly #digest = new DigestAccumulator();
  /** The rows that identify the catalog: its members and metadata. */
  readonly #identityRows = new Map<string, Uint8Array>();
  #lastKey: Uint8Array = Buffer.alloc(0);

  constructor(header: BackupHeader) {
    this.#header = header;
  }

  add({ key, value }: BackupRow): void {
    if (Buffer.compare(key, this.#lastKey) <= 0) throw damagedBackupError("its rows are not in order");
    this.#lastKey = key;
    this.#digest.add(key, value);
    if (identityKeys.has(keyText(key))) this.#identityRows.set(keyText(key), value);
  }

  finish(): BackupHeader {
    const header = this.#header;
    const view = { get: (key: Uint8Array) => this.#identityRows.get(keyText(key)) };
    const meta = decode(() => readMeta(view));
    decode(() => readMembers(view));
    const computed = digestHex(this.#digest.value);
    if (computed !== header.digest || computed !== digestHex(meta.digest))
      throw damagedBackupError("its digest is wrong");
    const { clusterId, applied } = meta;
    if (
      clusterId !== header.clusterId ||
      applied.index !== header.applied.index ||
      applied.term !== header.applied.term
    )
      throw damagedBackupError("its header does not match its catalog");
    return header;
  }
}

function decode<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw hasCode(error, "catalog-damaged") ? damagedBackupError(error.message) : error;
  }
}

const identityKeys: ReadonlySet<string> = new Set([membersKey, metaKey].map(keyText));

export function decodeRows(payload: Buffer): readonly BackupRow[] {
  const rows: BackupRow[] = [];
  for (let offset = 0; offset < payload.length;) {
    if (payload.length - offset < 8) throw damagedBackupError("a row is cut off");
    const keyEnd = offset + 8 + payload.readUInt32BE(offset);
    const valueEnd = keyEnd + payload.readUInt32BE(offset + 4);
    if (valueEnd > payload.length) throw damagedBackupError("a row is cut off");
    rows.push({ key: payload.subarray(offset + 8, keyEnd), value: payload.subarray(keyEnd, valueEnd) });
    offset = valueEnd;
  }
  return rows;
}
