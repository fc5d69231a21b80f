/**
 * Encodes and decodes the checksummed slots that hold the record of a resumable upload. An upload's file starts with
 * two slots, so that a torn write leaves one of them intact (`upload-file.ts`).
 */

import { crc32 } from "node:zlib";
import { invariant } from "../../base/invariant.ts";
import { type UploadRecord, uploadRecord } from "./upload-record.ts";

export const slotBytes = 16 * 1024;
/** The size limit for an `UploadInfo` as JSON. The rest of a slot is reserved for the upload's state. */
export const maxInfoBytes = 12 * 1024;
const headerBytes = 20;
const magic = 0x44_50_55_31; // "DPU1"

/**
 * Encodes one slot of at most 16 KiB:
 *
 *    0  4  magic "DPU1"
 *    4  4  CRC32 of all that follows, up to the end of the JSON
 *    8  8  sequence number: the slot with the higher number is current
 *   16  4  length of the JSON
 *   20  …  JSON
 */
export function encodeSlot(sequence: number, record: UploadRecord): Buffer {
  const json = Buffer.from(JSON.stringify(record), "utf8");
  invariant(headerBytes + json.length <= slotBytes, () => `a record of ${json.length} bytes does not fit its slot`);
  const slot = Buffer.alloc(headerBytes + json.length);
  slot.writeUInt32BE(magic, 0);
  slot.writeBigUInt64BE(BigInt(sequence), 8);
  slot.writeUInt32BE(json.length, 16);
  json.copy(slot, headerBytes);
  slot.writeUInt32BE(crc32(slot.subarray(8)), 4);
  return slot;
}

export interface SlotContent {
  readonly sequence: number;
  readonly record: UploadRecord;
}

/** The slot's content, or undefined when it is damaged or was never written. */
export function decodeSlot(slot: Buffer): SlotContent | undefined {
  if (slot.length !== slotBytes || slot.readUInt32BE(0) !== magic) return undefined;
  const end = headerBytes + slot.readUInt32BE(16);
  if (end > slotBytes || slot.readUInt32BE(4) !== crc32(slot.subarray(8, end))) return undefined;
  const json: unknown = JSON.parse(slot.toString("utf8", headerBytes, end));
  const record = uploadRecord.safeParse(json).data;
  return record && { sequence: Number(slot.readBigUInt64BE(8)), record };
}
