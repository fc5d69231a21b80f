import { createHash } from "node:crypto";
import { crc32 } from "node:zlib";

// Reads a replica from the disk with code of its own, not the store's, so that it can judge the store. The format is drawn
// in node/storage/blobs/blob-format.ts.

/** How long the header is; the plain bytes stand behind it, and behind those a checksum of four bytes for each block. */
export const headerBytes = 128;
export const blockBytes = 65_536;

/** What a header says. */
export interface ReplicaHeader {
  readonly sha256: string;
  readonly sizeBytes: number;
}

/** Reads a header, whether its checksum is right or not; undefined when it is none at all. */
export function parseHeader(encoded: Buffer): ReplicaHeader | undefined {
  if (encoded.length < headerBytes || encoded.toString("latin1", 0, 8) !== "deposito") return undefined;
  return { sha256: encoded.toString("hex", 32, 64), sizeBytes: Number(encoded.readBigUInt64BE(64)) };
}

/** Whether header, plain bytes and table of checksums are all as they were written. */
export function isIntact(encoded: Buffer): boolean {
  const header = parseHeader(encoded);
  if (header === undefined || encoded.readUInt32BE(124) !== crc32(encoded.subarray(0, 124))) return false;
  const plain = encoded.subarray(headerBytes, headerBytes + header.sizeBytes);
  const table = encoded.subarray(headerBytes + header.sizeBytes);
  if (plain.length !== header.sizeBytes || table.length !== 4 * Math.ceil(header.sizeBytes / blockBytes)) return false;
  const blobIdCrc = crc32(encoded.subarray(16, 32));
  return (
    encoded.readUInt32BE(80) === crc32(table, blobIdCrc) &&
    createHash("sha256").update(plain).digest("hex") === header.sha256
  );
}

/** Bytes of a linked replica, in a file of its folder. The format is drawn in node/storage/blobs/linked-format.ts. */
export interface LinkedExtent {
  readonly name: string;
  readonly offsetBytes: number;
  readonly lengthBytes: number;
}

/** What the file of a linked replica lists; undefined for any other file. */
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

/** A replica in one piece, as `isIntact` takes it. `read` gives a file in the folder of a linked one. */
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
