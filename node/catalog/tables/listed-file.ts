/**
 * A file record that decodes its row lazily. Lists read thousands of rows and show only a few fields of each, so the
 * expensive fields are decoded on first access, and some are available as raw bytes.
 */

import type { BlobId, ClientId, LogIndex, ReplicaCount, Sha256, Version } from "../../base/ids.ts";
import { guardAgainstSpread } from "../../base/spread-guard.ts";
import { type ByteSlice, isBoolean, RowCursor } from "../codec/row-cursor.ts";
import { uuidSizeBytes, uuidText } from "../codec/uuid-bytes.ts";
import { fileAttributes, recordAttributes } from "../model/attributes.ts";
import type { FileName } from "../model/names.ts";
import type { RemoteReplica } from "../model/remote-types.ts";
import { clusterKeyIdOf } from "../model/seal.ts";
import {
  type Author,
  type Checksum,
  type CurrentPeriod,
  checksumAlgorithms,
  type FileAttributes,
  type FileBlob,
  type FileRecord,
  type HistoryPlace,
  type Holder,
  type ImportedId,
  type Origin,
  type Seal,
  type VersionEnd,
  type WallMs,
} from "../model/types.ts";
import { asBuffer, fileNameOffset } from "./key-space.ts";
import { fileKey, parseFileKeyName } from "./keys.ts";
import type { Row } from "./read-rows.ts";
import { decodeFile, encodeFile, fileExtras } from "./row-codec.ts";

const sha256SizeBytes = 32;

/**
 * Wraps a file row in a lazily decoded record. Pass `name` if the key is already decoded.
 * @throws {DepositoError} `catalog-damaged`
 */
export function listedFile(clientId: ClientId, { key, value }: Row, name?: FileName): FileRecord {
  try {
    return new ListedFile(clientId, { key: asBuffer(key), value: asBuffer(value) }, name);
  } catch {
    return decodeFile(clientId, name ?? parseFileKeyName(key), value); // gives a precise error for a damaged row
  }
}

/** Converts any record to a `ListedFile`. */
export function asListed(record: FileRecord): ListedFile {
  if (record instanceof ListedFile) return record;
  const { clientId, name } = record;
  const row = { key: asBuffer(fileKey(clientId, name)), value: asBuffer(encodeFile(record)) };
  return new ListedFile(clientId, row, name);
}

const readModifiedAt = (cursor: RowCursor): WallMs | undefined =>
  fileExtras.find("modifiedAt", cursor) ? cursor.integer() : undefined;
const readCappedFrom = (cursor: RowCursor): ReplicaCount | undefined =>
  fileExtras.find("cappedFrom", cursor) ? (cursor.integer() as ReplicaCount) : undefined;
const hasRemoteField = (cursor: RowCursor): boolean => fileExtras.find("remote", cursor);
/** The remote's id and the state code, without the location. */
const readRemoteKey = (cursor: RowCursor): string | undefined =>
  hasRemoteField(cursor) && cursor.listLength() > 0 ? `${cursor.integer()}:${cursor.integer()}` : undefined;
const findAttribute = (name: keyof FileAttributes, cursor: RowCursor): boolean =>
  fileExtras.find("attributes", cursor) && fileAttributes.find(name, cursor);
const shownAttributes = [...recordAttributes, "retention", "isHeld"] as const;
const hasRecordAttributes = (cursor: RowCursor): boolean =>
  fileExtras.find("attributes", cursor) && fileAttributes.hasAny(shownAttributes, cursor);
const hasDavProperties = (cursor: RowCursor): boolean => findAttribute("davProperties", cursor);
const readS3Tag = (cursor: RowCursor): ByteSlice | undefined =>
  findAttribute("s3Tag", cursor) ? cursor.rawText() : undefined;
const readAlgorithm = (cursor: RowCursor): Checksum["algorithm"] | undefined =>
  findAttribute("checksum", cursor) && cursor.listLength() > 0 ? checksumAlgorithms[cursor.integer()] : undefined;

const hasDefaultCountField = (cursor: RowCursor): boolean => fileExtras.find("hasDefaultCount", cursor);
const hasSealField = (cursor: RowCursor): boolean => fileExtras.find("seal", cursor);
const hasMovedFromField = (cursor: RowCursor): boolean => fileExtras.find("movedFrom", cursor);
const hasImportedIdField = (cursor: RowCursor): boolean => fileExtras.find("importedId", cursor);
const hasHistoryFields = (cursor: RowCursor): boolean =>
  fileExtras.hasAny(
    ["origin", "earlier", "ended", "renewedAt", "s3Version", "namedAt", "staleUpTo", "isBackdated"],
    cursor,
  );

/**
 * Whether the optional fields at `at` are those of most files: `hasDefaultCount` (3), alone or with `author` (20). They
 * are encoded as `92 03 c3` and `94 03 c3 14 …`.
 */
function hasUsualExtras(row: Buffer, at: number): boolean {
  return row[at + 1] === 3 && (row[at] === 0x92 || (row[at] === 0x94 && row[at + 3] === 20));
}

/** A reusable buffer for building `placementKey`. */
let scratch = Buffer.allocUnsafeSlow(1024);

/** A record that decodes its fields on access, and also exposes some of them as raw bytes. */
export class ListedFile implements FileRecord {
  readonly clientId: ClientId;
  readonly sizeBytes: number;
  readonly replicas: ReplicaCount;
  readonly version: Version;
  readonly createdAt: WallMs;
  readonly updatedAt: WallMs;
  readonly #key: Buffer;
  readonly #row: Buffer;
  readonly #blobIdOffset: number;
  readonly #sha256Offset: number;
  readonly #contentTypeOffset: number;
  readonly #replicasOffset: number;
  readonly #holdersOffset: number;
  readonly #extrasOffset: number;
  /** Whether `hasDefaultCount` is the only optional field, apart from `author`. */
  readonly #hasOnlyDefaultCount: boolean;
  #name: FileName | undefined;
  #record: FileRecord | undefined;

  constructor(clientId: ClientId, { key, value }: { readonly key: Buffer; readonly value: Buffer }, name?: FileName) {
    const cursor = new RowCursor(value);
    const length = cursor.listLength();
    if (length !== 9 && length !== 10) throw new Error("the file row has an unexpected number of fields");
    this.clientId = clientId;
    this.#key = key;
    this.#name = name;
    this.#row = value;
    this.#blobIdOffset = cursor.bytes(uuidSizeBytes);
    this.sizeBytes = cursor.integer();
    this.#sha256Offset = cursor.bytes(sha256SizeBytes);
    this.#contentTypeOffset = cursor.offset;
    cursor.skipValue();
    this.#replicasOffset = cursor.offset;
    this.replicas = cursor.integer() as ReplicaCount;
    this.version = cursor.integer() as Version;
    this.createdAt = cursor.integer();
    this.updatedAt = cursor.integer();
    this.#holdersOffset = cursor.offset;
    cursor.skipValue();
    if ((length === 9) !== (cursor.offset === value.length))
      throw new Error("the file row's length does not match its fields");
    this.#hasOnlyDefaultCount = hasUsualExtras(value, cursor.offset);
    this.#extrasOffset = this.#hasOnlyDefaultCount ? value.length : cursor.offset;
    guardAgainstSpread(this);
  }

  get name(): FileName {
    return (this.#name ??= parseFileKeyName(this.#key));
  }

  get blob(): FileBlob {
    return new ListedBlob(this);
  }

  get contentType(): string {
    const { bytes, from, to } = this.rawContentType;
    return bytes.toString("utf8", from, to);
  }

  get holders(): readonly Holder[] {
    return this.#decoded.holders;
  }

  get modifiedAt(): WallMs | undefined {
    return this.#optional(readModifiedAt);
  }

  get attributes(): FileAttributes | undefined {
    return this.#decoded.attributes;
  }

  get hasDefaultCount(): true | undefined {
    return this.#hasOnlyDefaultCount || this.#optional(hasDefaultCountField) === true ? true : undefined;
  }

  get cappedFrom(): ReplicaCount | undefined {
    return this.#optional(readCappedFrom);
  }

  get remote(): RemoteReplica | undefined {
    return this.#optional(hasRemoteField) === true ? this.#decoded.remote : undefined;
  }

  get origin(): Origin | undefined {
    return this.#optional(hasHistoryFields) === true ? this.#decoded.origin : undefined;
  }

  get earlier(): readonly CurrentPeriod[] | undefined {
    return this.#optional(hasHistoryFields) === true ? this.#decoded.earlier : undefined;
  }

  get staleUpTo(): WallMs | undefined {
    return this.#optional(hasHistoryFields) === true ? this.#decoded.staleUpTo : undefined;
  }

  get isBackdated(): true | undefined {
    return this.#optional(hasHistoryFields) === true ? this.#decoded.isBackdated : undefined;
  }

  get renewedAt(): WallMs | undefined {
    return this.#optional(hasHistoryFields) === true ? this.#decoded.renewedAt : undefined;
  }

  get ended(): VersionEnd | undefined {
    return this.#optional(hasHistoryFields) === true ? this.#decoded.ended : undefined;
  }

  get endedBy(): LogIndex | undefined {
    return this.#optional(hasHistoryFields) === true ? this.#decoded.endedBy : undefined;
  }

  get movedFrom(): HistoryPlace | undefined {
    return this.#optional(hasMovedFromField) === true ? this.#decoded.movedFrom : undefined;
  }

  /** `blob.seal`. If it is set, `sizeBytes`, `rawSha256` and `rawS3Tag` are not what readers see. */
  get seal(): Seal | undefined {
    return this.#optional(hasSealField) === true ? this.#decoded.blob.seal : undefined;
  }

  /** `blob.plainId`. */
  get plainId(): BlobId | undefined {
    return this.seal && this.#decoded.blob.plainId;
  }

  get importedId(): ImportedId | undefined {
    return this.#optional(hasImportedIdField) === true ? this.#decoded.importedId : undefined;
  }

  get s3Version(): FileRecord["s3Version"] {
    return this.#optional(hasHistoryFields) === true ? this.#decoded.s3Version : undefined;
  }

  get namedAt(): WallMs | undefined {
    return this.#optional(hasHistoryFields) === true ? this.#decoded.namedAt : undefined;
  }

  get author(): Author | undefined {
    return this.#decoded.author;
  }

  get deletedBy(): Author | undefined {
    return this.#decoded.deletedBy;
  }

  get aclEpoch(): number | undefined {
    return this.#decoded.aclEpoch;
  }

  /** Whether the file has any of the `shownAttributes`. */
  get hasRecordAttributes(): boolean {
    return this.#optional(hasRecordAttributes) ?? false;
  }

  /** `attributes.davProperties`. */
  get davProperties(): FileAttributes["davProperties"] {
    return this.#optional(hasDavProperties) === true ? this.attributes?.davProperties : undefined;
  }

  /** `attributes.s3Tag`. */
  get rawS3Tag(): ByteSlice | undefined {
    return this.#optional(readS3Tag);
  }

  /** `attributes.checksum.algorithm`. */
  get checksumAlgorithm(): Checksum["algorithm"] | undefined {
    return this.#optional(readAlgorithm);
  }

  get rawName(): ByteSlice {
    return { bytes: this.#key, from: fileNameOffset, to: this.#key.length };
  }

  get rawContentType(): ByteSlice {
    return new RowCursor(this.#row, this.#contentTypeOffset).rawText();
  }

  get rawSha256(): ByteSlice {
    return { bytes: this.#row, from: this.#sha256Offset, to: this.#sha256Offset + sha256SizeBytes };
  }

  get rawBlobId(): ByteSlice {
    return { bytes: this.#row, from: this.#blobIdOffset, to: this.#blobIdOffset + uuidSizeBytes };
  }

  /**
   * Equal for files with the same replica count and `cappedFrom`, the same holders in the same order and state, the
   * same remote in the same state, and the same encryption key of the cluster.
   */
  get placementKey(): string {
    const row = this.#row;
    if (scratch.length < row.length) scratch = Buffer.allocUnsafeSlow(2 * row.length);
    const cursor = new RowCursor(row, this.#replicasOffset);
    cursor.skipValue();
    let length = row.copy(scratch, 0, this.#replicasOffset, cursor.offset);
    cursor.seek(this.#holdersOffset);
    for (let remaining = cursor.listLength(); remaining > 0; remaining -= 3) {
      const from = cursor.offset;
      cursor.skipValue();
      cursor.skipValue();
      // The third field is skipped for a present replica (a unique number), and kept for a missing one (`damaged`).
      const detailOffset = cursor.offset;
      cursor.skipValue();
      const to = isBoolean(row[detailOffset]) ? cursor.offset : detailOffset;
      for (let at = from; at < to; at += 1) scratch[length++] = row[at] as number;
    }
    const holders = scratch.toString("latin1", 0, length);
    return `${this.cappedFrom ?? ""} ${this.#optional(readRemoteKey) ?? ""} ${clusterKeyIdOf(this) ?? ""} ${holders}`;
  }

  /** Reads from the list of optional fields; undefined if there is none. */
  #optional<T>(read: (cursor: RowCursor) => T | undefined): T | undefined {
    if (this.#extrasOffset === this.#row.length) return undefined;
    try {
      return read(new RowCursor(this.#row, this.#extrasOffset));
    } catch (error) {
      decodeFile(this.clientId, this.name, this.#row); // throws a better error
      throw error;
    }
  }

  get #decoded(): FileRecord {
    return (this.#record ??= decodeFile(this.clientId, this.name, this.#row));
  }
}

class ListedBlob implements FileBlob {
  readonly #file: ListedFile;

  constructor(file: ListedFile) {
    this.#file = file;
    guardAgainstSpread(this);
  }

  get sizeBytes(): number {
    return this.#file.sizeBytes;
  }

  get seal(): Seal | undefined {
    return this.#file.seal;
  }

  get plainId(): BlobId | undefined {
    return this.#file.plainId;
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
