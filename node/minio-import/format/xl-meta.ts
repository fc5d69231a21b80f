/**
 * Decodes `xl.meta`, which holds all versions of one key on one disk. After the first 8 bytes it is MessagePack:
 *
 *     "XL2 "  1  3                two 16-bit numbers, little-endian
 *     bin 32                      header format, body format, count, then (bin header, bin body) per version, newest first
 *     uint 32                     checksum of that bin's content
 *     1, map of id -> bin         optional: the shards of small versions, outside the checksum
 */

import { Unpackr } from "msgpackr";
import { z } from "zod";
import { UnreadableError } from "../problems.ts";
import { metadataChecksum } from "./hashes.ts";

/** One disk's record of a version. */
export interface VersionRecord {
  readonly id: string | undefined;
  readonly modifiedAtNs: bigint;
  /** Equal on the disks that agree about all of the version's metadata. */
  readonly signature: string;
  /** Deleted, and only kept until a tier has deleted it too. */
  readonly isHidden: boolean;
  /** False if a header's bytes are not UTF-8, so that `headers` differs from them. */
  readonly hasExactHeaders: boolean;
  readonly headers: Readonly<Record<string, string>>;
  readonly internal: Readonly<Record<string, Buffer>>;
  /** Undefined for a delete marker. */
  readonly layout: Layout | undefined;
}

export interface Layout {
  /** The folder beside `xl.meta` that holds the part files. */
  readonly dataFolder: string | undefined;
  readonly inline: Buffer | undefined;
  readonly dataShardCount: number;
  readonly blockBytes: number;
  /** The shard on this disk, from 1. */
  readonly shardNumber: number;
  /** The shard that belongs on each disk of the set. */
  readonly distribution: readonly number[];
  readonly parts: readonly Part[];
}

export interface Part {
  readonly number: number;
  readonly storedBytes: number;
  /** Before compression and encryption. */
  readonly plainBytes: number;
}

const unpackr = new Unpackr({ useRecords: false, mapsAsObjects: true, int64AsType: "bigint" });

const bytes = z.instanceof(Buffer);
const uuid = bytes.refine(({ length }) => length === 16);
/** MinIO writes a number in as few bytes as it can, and one of 8 bytes decodes as a bigint. */
const integer = z.union([z.int(), z.bigint().transform(Number).pipe(z.int())]);
const size = integer.refine((value) => value >= 0);
const markerSchema = z.object({
  ID: uuid,
  MTime: z.union([z.bigint(), z.int()]),
  MetaSys: z.record(z.string(), bytes.nullable()).nullish(),
});
const objectSchema = markerSchema.extend({
  DDir: uuid,
  EcAlgo: z.int(),
  CSumAlgo: z.int(),
  EcM: z.int().min(1).max(16),
  EcBSize: z
    .int()
    .min(1)
    .max(64 * 1024 * 1024),
  EcIndex: z.int(),
  EcDist: z.array(z.int()),
  PartNums: z.array(size),
  PartSizes: z.array(size),
  PartASizes: z.array(integer).nullish(),
  Size: size,
  MetaUsr: z.record(z.string(), z.string()).nullish(),
});
const bodySchema = z.object({ Type: z.int(), V2Obj: objectSchema.nullish(), DelObj: markerSchema.nullish() });

const versionsOffset = 13;
const checksumBytes = 5;

/** Returns the versions, newest first. @throws {UnreadableError} */
export function decodeXlMeta(file: Buffer): VersionRecord[] {
  if (file.length < versionsOffset || file.toString("latin1", 0, 4) !== "XL2 ") throw damaged("has no valid header");
  if (file.readUInt16LE(4) !== 1 || file.readUInt16LE(6) !== 3) throw unsupported("a format other than 1.3");
  const end = versionsOffset + file.readUInt32BE(9);
  if (file[8] !== 0xc6 || file[end] !== 0xce || end + checksumBytes > file.length) throw damaged("is incomplete");
  const versions = file.subarray(versionsOffset, end);
  if (metadataChecksum(versions) !== file.readUInt32BE(end + 1)) throw damaged("does not match its checksum");
  const inline = decodeInline(file.subarray(end + checksumBytes));
  try {
    const [headerFormat, bodyFormat, count, ...pairs] = unpackr.unpackMultiple(versions) as unknown[];
    if (size.parse(headerFormat) > 3 || size.parse(bodyFormat) > 3) throw unsupported("a newer format");
    if (pairs.length !== 2 * size.parse(count)) throw damaged("has a wrong count of versions");
    return Array.from({ length: pairs.length / 2 }, (_, index) =>
      decodeVersion(bytes.parse(pairs[2 * index]), bytes.parse(pairs[2 * index + 1]), inline),
    );
  } catch (error) {
    throw error instanceof UnreadableError ? error : damaged("does not decode");
  }
}

function decodeVersion(header: Buffer, body: Buffer, inline: ReadonlyMap<string, Buffer>): VersionRecord {
  const [, , signature] = unpackr.unpack(header) as unknown[];
  const { Type, V2Obj, DelObj } = bodySchema.parse(unpackr.unpack(body));
  const object = Type === 1 ? V2Obj : undefined;
  const version = Type === 2 ? DelObj : object;
  if (!version) throw unsupported("a version in the format of 2020 or in an unknown one");
  const id = formatUuid(version.ID);
  const internal = lowerCaseNames(version.MetaSys ?? {}, (value) => value ?? Buffer.alloc(0));
  const headers = lowerCaseNames(object?.MetaUsr ?? {}, (value) => value);
  return {
    id,
    modifiedAtNs: BigInt(version.MTime),
    signature: bytes.parse(signature).toString("hex"),
    isHidden: "x-minio-internal-free-version" in internal,
    hasExactHeaders: Object.values(headers).every((value) => /^[ -~]*$/.test(value) || body.includes(value)),
    headers,
    internal,
    layout: object ? layoutOf(object, id, inline) : undefined,
  };
}

function layoutOf(
  object: z.infer<typeof objectSchema>,
  id: string | undefined,
  inline: ReadonlyMap<string, Buffer>,
): Layout {
  if (object.EcAlgo !== 1 || object.CSumAlgo !== 1) throw unsupported("an unknown erasure code or hash");
  const parts = object.PartNums.map((number, index) => {
    const storedBytes = size.parse(object.PartSizes[index]);
    return { number, storedBytes, plainBytes: object.PartASizes?.[index] ?? storedBytes };
  });
  if (parts.reduce((sum, part) => sum + part.storedBytes, 0) !== object.Size)
    throw damaged("has a version whose parts do not add up to its size");
  const dataFolder = formatUuid(object.DDir);
  return {
    dataFolder,
    // For some weeks of 2021, MinIO filed inline data under the data folder's name.
    inline: inline.get(id ?? "null") ?? inline.get(dataFolder ?? ""),
    dataShardCount: object.EcM,
    blockBytes: object.EcBSize,
    shardNumber: object.EcIndex,
    distribution: object.EcDist,
    parts,
  };
}

/** No checksum covers this map, so it is read up to the first fault, and the versions before that stay readable. */
function decodeInline(data: Buffer): Map<string, Buffer> {
  const shards = new Map<string, Buffer>();
  if (data[0] !== 1) return shards;
  let offset = data[1] === 0xde ? 4 : data[1] === 0xdf ? 6 : 2;
  const next = (): Buffer | undefined => {
    const tag = data[offset] ?? 0;
    const width = tag >> 5 === 0b101 ? 0 : lengthWidths.get(tag);
    if (width === undefined || offset + 1 + width > data.length) return undefined;
    const start = offset + 1 + width;
    offset = start + (width === 0 ? tag & 0x1f : data.readUIntBE(offset + 1, width));
    return data.subarray(start, offset);
  };
  for (;;) {
    const [id, shard] = [next(), next()];
    if (id === undefined || shard === undefined) return shards;
    shards.set(id.toString("latin1"), shard);
  }
}

/** The bytes that hold the length of MessagePack's str 8 and bin 8, 16 and 32. */
const lengthWidths = new Map<number, number>().set(0xd9, 1).set(0xc4, 1).set(0xc5, 2).set(0xc6, 4);

/** Of two spellings of a name, the one in lower case wins, as it does when MinIO reads a lock. */
function lowerCaseNames<In, Out>(values: Record<string, In>, convert: (value: In) => Out): Record<string, Out> {
  const result: Record<string, Out> = {};
  for (const [name, value] of Object.entries(values)) {
    const lower = name.toLowerCase();
    if (lower === name || !Object.hasOwn(values, lower)) result[lower] = convert(value);
  }
  return result;
}

/** Undefined for the nil UUID. */
function formatUuid(id: Buffer): string | undefined {
  const hex = id.toString("hex");
  if (/^0+$/.test(hex)) return undefined;
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 20)}-${hex.slice(20)}`;
}

function damaged(fault: string): UnreadableError {
  return new UnreadableError("damaged", `xl.meta ${fault}`);
}

function unsupported(what: string): UnreadableError {
  return new UnreadableError("format", `xl.meta has ${what}; copy this object with mc mirror`);
}
