/**
 * Parses a stored replica independently of the blob store, so that tests can check the store.
 * node/storage/blobs/blob-format.ts documents the format.
 */

import { createHash } from "node:crypto";
import { crc32 } from "node:zlib";
import { Crc64Nvme } from "../../node/base/hash/crc64nvme.ts";

/** The header is followed by the content, and then by a four-byte checksum for each block. */
export const headerBytes = 128;
export const blockBytes = 65_536;

export interface ReplicaHeader {
  readonly sha256: string;
  readonly sizeBytes: number;
}

/** Parses a header without verifying its checksum; undefined if it is not a header. */
export function parseHeader(encoded: Buffer): ReplicaHeader | undefined {
  if (encoded.length < headerBytes || encoded.toString("latin1", 0, 8) !== "deposito") return undefined;
  return { sha256: encoded.toString("hex", 32, 64), sizeBytes: Number(encoded.readBigUInt64BE(64)) };
}

/** Whether the header, the content and the checksum table are all intact. */
export function isIntact(encoded: Buffer): boolean {
  const header = parseHeader(encoded);
  if (header === undefined || encoded.readUInt32BE(124) !== crc32(encoded.subarray(0, 124))) return false;
  const plain = encoded.subarray(headerBytes, headerBytes + header.sizeBytes);
  const table = encoded.subarray(headerBytes + header.sizeBytes);
  if (plain.length !== header.sizeBytes || table.length !== 4 * Math.ceil(header.sizeBytes / blockBytes)) return false;
  const blobIdCrc = crc32(encoded.subarray(16, 32));
  return encoded.readUInt32BE(80) === crc32(table, blobIdCrc) && hasDigest(plain, header.sha256);
}

/** node/base/hash/blob-digest.ts documents the two kinds. */
export function hasDigest(bytes: Buffer, digest: string): boolean {
  const stored = Buffer.from(digest, "hex");
  if (stored.toString("latin1", 0, 12) !== "deposito:crc")
    return createHash("sha256").update(bytes).digest().equals(stored);
  const crc = new Crc64Nvme();
  crc.update(bytes);
  return crc.digest().equals(stored.subarray(24));
}

/**
 * A range of a linked replica, stored in a file in its folder. node/storage/blobs/linked-format.ts documents the
 * format.
 */
export interface LinkedExtent {
  readonly name: string;
  readonly offsetBytes: number;
  readonly lengthBytes: number;
}

/** The extents of a linked replica; undefined for any other file. */
export function extentsOf(encoded: Buffer): readonly LinkedExtent[] | undefined {
  const header = parseHeader(encoded);
  if (header === undefined || encoded.readUInt32BE(8) !== 2) return undefined;
  const extents: LinkedExtent[] = [];
  for (let at = tableEnd(header); at + 12 <= encoded.length; at += 12) {
    const [start, offsetBytes] = [Number(encoded.readBigUInt64BE(at)), encoded.readUInt32BE(at + 8)];
    const end = at + 24 <= encoded.length ? Number(encoded.readBigUInt64BE(at + 12)) : header.sizeBytes;
    extents.push({ name: `${start}.${offsetBytes}`, offsetBytes, lengthBytes: end - start });
  }
  return extents;
}

/** Converts a linked replica to the contiguous form that `isIntact` expects. `read` returns a file from its folder. */
export function flattenLinked(encoded: Buffer, read: (name: string) => Buffer | undefined): Buffer {
  const [header, extents] = [parseHeader(encoded), extentsOf(encoded)];
  if (header === undefined || extents === undefined) return encoded;
  const plain = extents.flatMap(
    ({ name, offsetBytes, lengthBytes }) => read(name)?.subarray(offsetBytes, offsetBytes + lengthBytes) ?? [],
  );
  return Buffer.concat([encoded.subarray(0, headerBytes), ...plain, encoded.subarray(headerBytes, tableEnd(header))]);
}

function tableEnd({ sizeBytes }: ReplicaHeader): number {
  return headerBytes + 4 * Math.ceil(sizeBytes / blockBytes);
}
