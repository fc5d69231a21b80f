/**
 * Both sides of the `snapshot` call, with which a node downloads a peer's catalog chunk by chunk, and the wire format
 * of a chunk.
 */

import { crc32 } from "node:zlib";
import { logIndex, term as parseTerm } from "../../base/ids.ts";
import type { ConnectionPool } from "../rpc/connection-pool.ts";
import { type CallHandler, malformedCall } from "../rpc/serve-calls.ts";
import { ByteReader, ByteWriter } from "../transport/byte-codec.ts";
import { unreachableError } from "../transport/handshake.ts";
import type { HeldRange, SnapshotChunk, SnapshotCursor } from "../types.ts";

/** Fetches the next chunk of the peer's catalog snapshot. */
export async function pullSnapshot(pool: ConnectionPool, cursor: SnapshotCursor | undefined): Promise<SnapshotChunk> {
  const held = cursor?.held?.map(({ through, digest }) => [through, digest]);
  const { args, bytes } = await pool.call("own", "snapshot", cursor && [cursor.session, cursor.after, held]);
  const chunk = decodeSnapshotChunk(bytes);
  // Reported as a connection failure, so that the caller requests the chunk again.
  if (chunk === undefined) throw unreachableError(`node ${pool.peer}`, "a snapshot chunk arrived damaged");
  return { ...chunk, ...parseComparison(args) };
}

/**
 * Serves `[session, last key received, held ranges]`, or null to start a transfer. Each held range is
 * `[last key, digest]` and describes rows that the caller already has after the cursor.
 *
 * The response is the chunk and `[last key covered, indexes of the held ranges that match]`.
 */
export const serveSnapshot: CallHandler = async ({ caller, args, services }) => {
  const [session, after, held] = Array.isArray(args) ? (args as readonly unknown[]) : [];
  // Sessions are 16 random bytes in hexadecimal.
  const isCursor = typeof session === "string" && /^[0-9a-f]{32}$/.test(session) && after instanceof Uint8Array;
  if (args !== null && !isCursor) throw malformedCall("a valid snapshot cursor");
  const chunk = await services.snapshots.chunk(
    caller.nodeId,
    isCursor ? { session, after, held: parseHeldRanges(held) } : undefined,
  );
  return { args: [chunk.through, chunk.same], bytes: [encodeSnapshotChunk(chunk)] };
};

function parseHeldRanges(value: unknown): readonly HeldRange[] {
  if (!Array.isArray(value)) return [];
  return value.map((range: unknown) => {
    const [through, digest] = Array.isArray(range) ? (range as readonly unknown[]) : [];
    if (!(through instanceof Uint8Array) || typeof digest !== "string") throw malformedCall("valid catalog ranges");
    return { through, digest };
  });
}

/** The chunk's checksum does not cover these values. The digest of the whole catalog detects any damage to them. */
function parseComparison(value: unknown): Pick<SnapshotChunk, "through" | "same"> {
  const [through, same] = Array.isArray(value) ? (value as readonly unknown[]) : [];
  if (!(through instanceof Uint8Array)) return {};
  return { through, same: Array.isArray(same) ? same.filter((index) => Number.isSafeInteger(index)) : [] };
}

/**
 * Encodes a chunk for the wire:
 *
 *   u32 CRC-32 of the rest │ u8 1 in the last chunk │ 16 bytes session │ u64 applied │ u64 term │ u32 count
 *   count × (u32 key length, u32 value length, key, value)
 */
export function encodeSnapshotChunk(chunk: SnapshotChunk): Buffer {
  const writer = new ByteWriter().u32(0).u8(chunk.last ? 1 : 0);
  writer.raw(Buffer.from(chunk.session, "hex")).u64(chunk.applied).u64(chunk.term).u32(chunk.rows.length);
  for (const { key, value } of chunk.rows) writer.u32(key.length).u32(value.length).raw(key).raw(value);
  const bytes = writer.finish();
  bytes.writeUInt32BE(crc32(bytes.subarray(4)), 0);
  return bytes;
}

/**
 * Decodes a chunk; returns undefined if it is malformed or its checksum does not match. Rows are views into `bytes`.
 * Anything that a newer node appends after the rows is ignored.
 */
export function decodeSnapshotChunk(bytes: Buffer): SnapshotChunk | undefined {
  const reader = new ByteReader(bytes);
  const checksum = reader.u32();
  if (reader.failed || crc32(bytes.subarray(4)) !== checksum) return undefined;
  const last = (reader.u8() & 1) === 1;
  const session = reader.raw(16).toString("hex");
  const applied = logIndex(reader.u64());
  const term = parseTerm(reader.u64());
  const count = reader.u32();
  if (count * 8 > reader.remaining) return undefined;
  const rows: { key: Uint8Array; value: Uint8Array }[] = [];
  for (let index = 0; index < count && !reader.failed; index += 1) {
    const keyBytes = reader.u32();
    const valueBytes = reader.u32();
    rows.push({ key: reader.raw(keyBytes), value: reader.raw(valueBytes) });
  }
  return reader.failed ? undefined : { session, applied, term, rows, last };
}
