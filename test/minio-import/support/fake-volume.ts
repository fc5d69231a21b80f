/** Writes small MinIO volumes by hand, for tests that need no real MinIO. */

import { createHash, randomUUID } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { TestContext } from "node:test";
import { Packr } from "msgpackr";
import { metadataChecksum, shardHash } from "../../../node/minio-import/format/hashes.ts";
import { computeShard } from "../../../node/minio-import/format/parity.ts";

export interface FakeVersion {
  /** A UUID; without it, the `null` version. */
  readonly id?: string;
  readonly isMarker?: boolean;
  /** By default, one second after the version before. */
  readonly modifiedAtMs?: number;
  readonly body?: string | Uint8Array;
  /** Instead of `body`. `plainBytes` is the size before compression. */
  readonly parts?: readonly { readonly number: number; readonly body: Uint8Array; readonly plainBytes?: number }[];
  /** By default, a `body` is inline and `parts` are files. */
  readonly isInline?: boolean;
  /** An `etag` is added. */
  readonly headers?: Readonly<Record<string, string>>;
  /** An undefined value removes the default entry. */
  readonly internal?: Readonly<Record<string, string | Uint8Array | undefined>>;
  readonly blockBytes?: number;
}

const packr = new Packr({ useRecords: false, variableMapSize: true });
const pack = (value: unknown): Buffer => Buffer.from(packr.pack(value));
const md5 = (data: string | Uint8Array): Buffer => createHash("md5").update(data).digest();
const uuidBytes = (id: string | undefined): Buffer => Buffer.from(id?.replaceAll("-", "") ?? "0".repeat(32), "hex");

export class FakeVolume {
  readonly disks: readonly string[];

  /** One erasure set in a temporary folder. Half of several disks hold data, the first ones. */
  static create(t: TestContext, diskCount = 1): FakeVolume {
    const root = mkdtempSync(join(tmpdir(), "deposito-fake-minio-"));
    t.after(() => rmSync(root, { recursive: true, force: true }));
    return new FakeVolume(Array.from({ length: diskCount }, (_, index) => join(root, `disk${index + 1}`)));
  }

  /** Formats the directories as one erasure set. */
  constructor(disks: readonly string[]) {
    this.disks = disks;
    const ids = disks.map(() => randomUUID());
    const shared = { version: "1", format: disks.length === 1 ? "xl-single" : "xl", id: randomUUID() };
    for (const [index, disk] of disks.entries()) {
      const xl = { version: "3", this: ids[index], sets: [ids], distributionAlgo: "SIPMOD+PARITY" };
      write(join(disk, ".minio.sys/format.json"), JSON.stringify({ ...shared, xl }));
    }
  }

  makeBucket(bucket: string): void {
    for (const disk of this.disks) mkdirSync(join(disk, bucket), { recursive: true });
  }

  /** Replaces the key's versions, oldest first, on the disks `only`. Makes the bucket if needed. */
  put(bucket: string, key: string, versions: readonly FakeVersion[], only = this.disks): void {
    for (const disk of only) {
      const folder = join(disk, bucket, key.replace(/\/$/, "__XLDIR__"));
      const files = encodeKey(versions, this.disks.indexOf(disk), this.disks.length);
      for (const [name, bytes] of files) write(join(folder, name), bytes);
    }
  }
}

/** The files in a key's folder on one disk, by their relative paths. */
export function encodeKey(versions: readonly FakeVersion[], diskIndex = 0, diskCount = 1): Map<string, Buffer> {
  const files = new Map<string, Buffer>();
  const inline: Record<string, Buffer> = {};
  const dataCount = Math.ceil(diskCount / 2);
  const records = versions.map((version, index) => {
    const { id, isMarker, body = "", blockBytes = 1024 * 1024, isInline = version.parts === undefined } = version;
    const parts: NonNullable<FakeVersion["parts"]> = version.parts ?? [{ number: 1, body: Buffer.from(body) }];
    const MTime = BigInt(version.modifiedAtMs ?? 1_700_000_000_000 + index * 1000) * 1_000_000n;
    const internal = {
      "x-minio-internal-inline-data": isInline && !isMarker ? "true" : undefined,
      ...version.internal,
    };
    const entries = Object.entries(internal).flatMap(([name, value]) =>
      value === undefined ? [] : [[name, Buffer.from(value)] as const],
    );
    const common = { ID: uuidBytes(id), MTime, MetaSys: Object.fromEntries(entries) };
    const DDir = md5(`${id} ${MTime}`);
    const dataFolder = DDir.toString("hex").replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
    for (const part of isMarker ? [] : parts) {
      const shards = encodeShards(part.body, blockBytes, diskIndex, dataCount);
      if (isInline) inline[id ?? "null"] = shards;
      else files.set(`${dataFolder}/part.${part.number}`, shards);
    }
    const whole = Buffer.concat(parts.map((part) => part.body));
    const V2Obj = {
      ...common,
      DDir,
      EcAlgo: 1,
      EcM: dataCount,
      EcN: diskCount - dataCount,
      EcBSize: blockBytes,
      EcIndex: diskIndex + 1,
      EcDist: Array.from({ length: diskCount }, (_, at) => at + 1),
      CSumAlgo: 1,
      PartNums: parts.map((part) => part.number),
      PartSizes: parts.map((part) => part.body.length),
      PartASizes: parts.map((part) => BigInt(part.plainBytes ?? part.body.length)),
      Size: whole.length,
      MetaUsr: { etag: md5(whole).toString("hex"), ...version.headers },
    };
    const Type = isMarker ? 2 : 1;
    const signature = md5(pack({ ...V2Obj, EcIndex: 0 })).subarray(0, 4);
    const header = pack([common.ID, MTime, signature, Type, 0]);
    return [header, pack(isMarker ? { Type, DelObj: common } : { Type, V2Obj })];
  });
  const list = Buffer.concat([2, 2, versions.length, ...records.reverse().flat()].map(pack));
  return files.set("xl.meta", Buffer.concat([frameVersions(list), Buffer.of(1), pack(inline)]));
}

/** An `xl.meta` without inline data. */
export function frameVersions(list: Buffer): Buffer {
  const file = Buffer.concat([Buffer.from("XL2 \x01\0\x03\0\xc6....", "latin1"), list, Buffer.of(0xce, 0, 0, 0, 0)]);
  file.writeUInt32BE(list.length, 9);
  file.writeUInt32BE(metadataChecksum(list), file.length - 4);
  return file;
}

function encodeShards(body: Uint8Array, blockBytes: number, diskIndex: number, dataCount: number): Buffer {
  const frames: Uint8Array[] = [];
  for (let start = 0; start < body.length; start += blockBytes) {
    const block = body.subarray(start, start + blockBytes);
    const size = Math.ceil(block.length / dataCount);
    const padded = Buffer.concat([block], size * dataCount);
    const data = Array.from(
      { length: dataCount },
      (_, at) => [at, padded.subarray(at * size, (at + 1) * size)] as const,
    );
    const shard = data[diskIndex]?.[1] ?? computeShard(diskIndex, new Map(data));
    frames.push(shardHash(shard), shard);
  }
  return Buffer.concat(frames);
}

function write(path: string, content: string | Uint8Array): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
}
