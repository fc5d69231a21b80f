import type { BlobId, ClientId, ReplicaCount, Sha256, Version } from "../base/ids.ts";
import { guardAgainstSpread } from "../base/spread-guard.ts";
import {
  type Checksum,
  checksumAlgorithms,
  type FileAttributes,
  fileAttributes,
  recordAttributes,
} from "./attributes.ts";
import { fileNameAt } from "./key-space.ts";
import { fileKey, parseNameIn } from "./keys.ts";
import type { FileName } from "./names.ts";
import { decodeFile, encodeFile, fileExtras } from "./row-codec.ts";
import { isTruth, RowCursor, type Stretch } from "./row-cursor.ts";
import type { Row } from "./tables.ts";
import type { BlobFacts, Ending, FileRecord, Holder, Origin, Stay, WallMs } from "./types.ts";
import { uuidSizeBytes, uuidText } from "./uuid-bytes.ts";

const sha256SizeBytes = 32;

/**
 * A file from its row, for lists, which read thousands and show little of each: fields that take long to decode are
 * decoded at access. `name` is given if the key was decoded already.
 * @throws {DepositoError} `catalog-damaged`
 */
export function listedFile(clientId: ClientId, { key, value }: Row, name?: FileName): FileRecord {
  try {
    return new ListedFile(clientId, { key: asBuffer(key), value: asBuffer(value) }, name);
  } catch {
    return decodeFile(clientId, name ?? parseNameIn(key), value); // which also says what is wrong
  }
}

/** Converts any record to one as lists have it. */
export function asListed(record: FileRecord): ListedFile {
  if (record instanceof ListedFile) return record;
  const { clientId, name } = record;
  const row = { key: asBuffer(fileKey(clientId, name)), value: asBuffer(encodeFile(record)) };
  return new ListedFile(clientId, row, name);
}

const asBuffer = (bytes: Uint8Array): Buffer =>
  Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

const readModifiedAt = (cursor: RowCursor): WallMs | undefined =>
  fileExtras.find("modifiedAt", cursor) ? cursor.whole() : undefined;
const findAttribute = (name: keyof FileAttributes, cursor: RowCursor): boolean =>
  fileExtras.find("attributes", cursor) && fileAttributes.find(name, cursor);
const shownAttributes = [...recordAttributes, "retention", "isHeld"] as const;
const hasRecordAttributes = (cursor: RowCursor): boolean =>
  fileExtras.find("attributes", cursor) && fileAttributes.hasAny(shownAttributes, cursor);
const readS3Tag = (cursor: RowCursor): Stretch | undefined =>
  findAttribute("s3Tag", cursor) ? cursor.rawText() : undefined;
const readAlgorithm = (cursor: RowCursor): Checksum["algorithm"] | undefined =>
  findAttribute("checksum", cursor) && cursor.listLength() > 0 ? checksumAlgorithms[cursor.whole()] : undefined;

const hasUsual = (cursor: RowCursor): boolean => fileExtras.find("hasUsualCount", cursor);
const hasFurther = (cursor: RowCursor): boolean =>
  fileExtras.hasAny(["origin", "earlier", "ended", "renewedAt", "s3Version", "namedAt"], cursor);
/** The list of optional fields that most files have: their count is the usual one. */
const onlyUsual = Buffer.of(0x92, 3, 0xc3);

/** The buffer for placement keys. */
let scratch = Buffer.allocUnsafeSlow(1024);

/** A record that decodes its fields at access, and also returns some of them undecoded. */
export class ListedFile implements FileRecord {
  readonly clientId: ClientId;
  readonly sizeBytes: number;
  readonly replicas: ReplicaCount;
  readonly version: Version;
  readonly createdAt: WallMs;
  readonly updatedAt: WallMs;
  readonly #key: Buffer;
  readonly #row: Buffer;
  readonly #blobIdAt: number;
  readonly #sha256At: number;
  readonly #contentTypeAt: number;
  readonly #replicasAt: number;
  readonly #holdersAt: number;
  readonly #extrasAt: number;
  /** Nothing else is among the optional fields. */
  readonly #hasOnlyUsual: boolean;
  #name: FileName | undefined;
  #record: FileRecord | undefined;

  constructor(clientId: ClientId, { key, value }: { readonly key: Buffer; readonly value: Buffer }, name?: FileName) {
    const cursor = new RowCursor(value);
    const length = cursor.listLength();
    if (length !== 9 && length !== 10) throw new Error("a row of another kind");
    this.clientId = clientId;
    this.#key = key;
    this.#name = name;
    this.#row = value;
    this.#blobIdAt = cursor.bytes(uuidSizeBytes);
    this.sizeBytes = cursor.whole();
    this.#sha256At = cursor.bytes(sha256SizeBytes);
    this.#contentTypeAt = cursor.at;
    cursor.pass();
    this.#replicasAt = cursor.at;
    this.replicas = cursor.whole() as ReplicaCount;
    this.version = cursor.whole() as Version;
    this.createdAt = cursor.whole();
    this.updatedAt = cursor.whole();
    this.#holdersAt = cursor.at;
    cursor.pass();
    if ((length === 9) !== (cursor.at === value.length)) throw new Error("a row of another length");
    this.#hasOnlyUsual = value.length - cursor.at === onlyUsual.length && value[cursor.at + 1] === onlyUsual[1];
    this.#extrasAt = this.#hasOnlyUsual ? value.length : cursor.at;
    guardAgainstSpread(this);
  }

  get name(): FileName {
    return (this.#name ??= parseNameIn(this.#key));
  }

  get blob(): BlobFacts {
    return new ListedBlob(this);
  }

  get contentType(): string {
    const { bytes, from, to } = this.rawContentType;
    return bytes.toString("utf8", from, to);
  }

  get holders(): readonly Holder[] {
    return this.#whole.holders;
  }

  get modifiedAt(): WallMs | undefined {
    return this.#optional(readModifiedAt);
  }

  get attributes(): FileAttributes | undefined {
    return this.#whole.attributes;
  }

  get hasUsualCount(): true | undefined {
    return this.#hasOnlyUsual || this.#optional(hasUsual) === true ? true : undefined;
  }

  get origin(): Origin | undefined {
    return this.#optional(hasFurther) === true ? this.#whole.origin : undefined;
  }

  get earlier(): readonly Stay[] | undefined {
    return this.#optional(hasFurther) === true ? this.#whole.earlier : undefined;
  }

  get renewedAt(): WallMs | undefined {
    return this.#optional(hasFurther) === true ? this.#whole.renewedAt : undefined;
  }

  get ended(): Ending | undefined {
    return this.#optional(hasFurther) === true ? this.#whole.ended : undefined;
  }

  get s3Version(): FileRecord["s3Version"] {
    return this.#optional(hasFurther) === true ? this.#whole.s3Version : undefined;
  }

  get namedAt(): WallMs | undefined {
    return this.#optional(hasFurther) === true ? this.#whole.namedAt : undefined;
  }

  get aclEpoch(): number | undefined {
    return this.#whole.aclEpoch;
  }

  /** Whether there are attributes that its record shows. */
  get hasRecordAttributes(): boolean {
    return this.#optional(hasRecordAttributes) ?? false;
  }

  /** `attributes.s3Tag`. */
  get rawS3Tag(): Stretch | undefined {
    return this.#optional(readS3Tag);
  }

  /** `attributes.checksum.algorithm`. */
  get checksumAlgorithm(): Checksum["algorithm"] | undefined {
    return this.#optional(readAlgorithm);
  }

  get rawName(): Stretch {
    return { bytes: this.#key, from: fileNameAt, to: this.#key.length };
  }

  get rawContentType(): Stretch {
    return new RowCursor(this.#row, this.#contentTypeAt).rawText();
  }

  get rawSha256(): Stretch {
    return { bytes: this.#row, from: this.#sha256At, to: this.#sha256At + sha256SizeBytes };
  }

  get rawBlobId(): Stretch {
    return { bytes: this.#row, from: this.#blobIdAt, to: this.#blobIdAt + uuidSizeBytes };
  }

  /** Equal for files with the same replica count, and with the same holders in the same order and state. */
  get placementKey(): string {
    const row = this.#row;
    if (scratch.length < row.length) scratch = Buffer.allocUnsafeSlow(2 * row.length);
    const cursor = new RowCursor(row, this.#replicasAt);
    cursor.pass();
    let length = row.copy(scratch, 0, this.#replicasAt, cursor.at);
    cursor.goTo(this.#holdersAt);
    for (let left = cursor.listLength(); left > 0; left -= 3) {
      const from = cursor.at;
      cursor.pass();
      cursor.pass();
      // For a present replica a unique number, which is left out; for a missing one whether it was found damaged.
      const detailAt = cursor.at;
      cursor.pass();
      const to = isTruth(row[detailAt]) ? cursor.at : detailAt;
      for (let at = from; at < to; at += 1) scratch[length++] = row[at] as number;
    }
    return scratch.toString("latin1", 0, length);
  }

  /** Reads from the list of optional fields; undefined if there is none. */
  #optional<T>(read: (cursor: RowCursor) => T | undefined): T | undefined {
    if (this.#extrasAt === this.#row.length) return undefined;
    try {
      return read(new RowCursor(this.#row, this.#extrasAt));
    } catch (error) {
      decodeFile(this.clientId, this.name, this.#row); // throws a better error
      throw error;
    }
  }

  get #whole(): FileRecord {
    return (this.#record ??= decodeFile(this.clientId, this.name, this.#row));
  }
}

class ListedBlob implements BlobFacts {
  readonly #file: ListedFile;

  constructor(file: ListedFile) {
    this.#file = file;
    guardAgainstSpread(this);
  }

  get sizeBytes(): number {
    return this.#file.sizeBytes;
  }

  get blobId(): BlobId {
    const { bytes, from } = this.#file.rawBlobId;
    return uuidText(bytes, from) as BlobId;
  }

  get sha256(): Sha256 {
    const { bytes, from, to } = this.#file.rawSha256;
    return bytes.toString("hex", from, to) as Sha256;
  }
}
