import { crc32 } from "node:zlib";
import { z } from "zod";
import { idSchema } from "../../base/id-schema.ts";
import {
  type LogIndex,
  logIndex,
  parseBackupId,
  parseClusterId,
  parseIncarnation,
  parseNodeId,
  term as parseTerm,
  type Term,
} from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";

/** The last entry that may have been promised to others: its place, and the chain hash that ties it to all before. */
export interface AckedEntry {
  readonly index: LogIndex;
  /** 32 hexadecimal digits, see `entry-codec.ts`. */
  readonly chain: string;
  /** Left out where the slot does not say it: no later than the term of the hard state. */
  readonly term?: Term;
}

export const slotBytes = 512;
const headerBytes = 20;
const commitAt = 498;
const commitBytes = 6;
const termAt = 504;
const magic = 0x44_50_48_31; // "DPH1"

/**
 * One slot of the hard-state file, always 512 bytes:
 *
 *    0  4  magic "DPH1"
 *    4  4  CRC32 of all that follows, up to the end of the slot
 *    8  8  sequence number: the slot with the higher one counts
 *   16  4  length of the JSON
 *   20  …  JSON, then zeros
 *  498  6  commit index; 0: not known
 *  504  8  term of the promised entry; 0: not known
 *
 * Builds that do not know the last fields pass over them, open the file, and write zeros there. So their JSON stays as it is.
 */
export function encodeSlot(sequence: number, state: StoredHardState): Buffer {
  const slot = Buffer.alloc(slotBytes);
  const { commitIndex = 0, ...rest } = state;
  const { index, chain, term = 0 } = state.promised;
  const json = JSON.stringify({ ...rest, promised: { index, chain } });
  invariant(headerBytes + json.length <= commitAt, () => `hard state of ${json.length} bytes does not fit its slot`);
  slot.writeUIntBE(commitIndex, commitAt, commitBytes);
  slot.writeBigUInt64BE(BigInt(term), termAt);
  slot.writeUInt32BE(magic, 0);
  slot.writeBigUInt64BE(BigInt(sequence), 8);
  slot.writeUInt32BE(json.length, 16);
  slot.write(json, headerBytes, "latin1");
  slot.writeUInt32BE(crc32(slot.subarray(8)), 4);
  return slot;
}

/** The slot's content, or undefined when it is damaged. */
export function decodeSlot(
  slot: Uint8Array,
): { readonly sequence: number; readonly state: StoredHardState } | undefined {
  if (slot.byteLength !== slotBytes) return undefined;
  const bytes = Buffer.from(slot.buffer, slot.byteOffset, slot.byteLength);
  if (bytes.readUInt32BE(0) !== magic || bytes.readUInt32BE(4) !== crc32(bytes.subarray(8))) return undefined;
  const length = bytes.readUInt32BE(16);
  if (headerBytes + length > slotBytes) return undefined;
  const { data } = storedHardState.safeParse(parseJson(bytes.toString("latin1", headerBytes, headerBytes + length)));
  if (data === undefined) return undefined;
  const term = Number(bytes.readBigUInt64BE(termAt));
  const promised = { ...data.promised, ...(term > 0 ? { term: parseTerm(term) } : {}) };
  const commitIndex = bytes.readUIntBE(commitAt, commitBytes);
  const known = commitIndex > 0 ? { commitIndex: logIndex(commitIndex) } : {};
  return { sequence: Number(bytes.readBigUInt64BE(8)), state: { ...data, ...known, promised } };
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined; // there is no other error than bad syntax
  }
}

const nonNegativeInt = z.int().nonnegative();
const storedHardState = z.strictObject({
  nodeId: idSchema(parseNodeId),
  incarnation: idSchema(parseIncarnation),
  clusterId: idSchema(parseClusterId).optional(),
  boots: nonNegativeInt,
  term: nonNegativeInt.transform(parseTerm),
  votedFor: idSchema(parseNodeId).optional(),
  promised: z.strictObject({ index: nonNegativeInt.transform(logIndex), chain: z.string().regex(/^[0-9a-f]{32}$/) }),
  /**
   * What is not known of the promises. `claim`: a slot was damaged, so the promise in the other may be too low, and only the
   * consensus core can tell when all is well. `entries` is written by earlier builds, and says no more than the log does when
   * it is compared with the promise.
   */
  lost: z.enum(["nothing", "entries", "claim"]),
  /** The `<n>` of `log-<n>` and `catalog-<n>`; 0 while there is none. */
  logGeneration: nonNegativeInt,
  catalogGeneration: nonNegativeInt,
  /** The catalog of this generation is damaged and must not be used. */
  catalogCondemned: z.boolean(),
  /** The backup that the catalog came from, until this node's replicas were compared with it. */
  restored: idSchema(parseBackupId).optional(),
  /**
   * How many writes of this file, and how many starts, do not count: writes that promise nothing to peers, and starts that reported
   * nothing or that peers refused.
   */
  refused: z.tuple([nonNegativeInt, nonNegativeInt]).optional(),
});

/** Everything in the hard-state file. */
export type StoredHardState = Readonly<Omit<z.output<typeof storedHardState>, "promised">> & {
  /** Stays as it is while the log ends before it, because the disk lost entries. */
  readonly promised: AckedEntry;
  /** Entries of the log up to here are committed; perhaps later ones, too. */
  readonly commitIndex?: LogIndex;
};
