/**
 * Builds and parses the catalog keys of version histories: delete markers, moves, S3 `null` versions, imported
 * version ids, and the expiry index, which sorts noncurrent entries by time.
 */
import type { BlobId, ClientId, Version } from "../../base/ids.ts";
import { isUuidV4, uuidSizeBytes, uuidText, uuidToBytes, writeUuid } from "../codec/uuid-bytes.ts";
import type { FileName } from "../model/names.ts";
import type { WallMs } from "../model/types.ts";
import {
  asBuffer,
  clientIdOffset,
  damagedKey,
  fileNameOffset,
  type KeyRange,
  prefixRange,
  table,
  textKey,
  uuidKey,
} from "./key-space.ts";

/**
 * Eight bytes of position and one of kind. A position has 53 bits, so its first byte is 0 and also terminates the name.
 */
const eventSuffixBytes = 9;
/** Enough for 8,900 years. */
const endedAtBytes = 6;

export function nullVersionKey(clientId: ClientId, name: FileName): Uint8Array {
  return textKey(table.nullVersion, clientId, name);
}

export function markersKey(clientId: ClientId, name: FileName): Uint8Array {
  return textKey(table.markers, clientId, name);
}

export function importedIdKey(clientId: ClientId, name: FileName, id: BlobId): Uint8Array {
  return Buffer.concat([uuidKey(table.importedId, clientId), uuidToBytes(id), Buffer.from(name)]);
}

/** The position is inverted, so that a name's newest entry sorts first. */
export function eventKey(clientId: ClientId, name: FileName, position: Version, kind: number): Uint8Array {
  const suffix = Buffer.allocUnsafe(eventSuffixBytes);
  suffix.writeBigUInt64BE(BigInt(Number.MAX_SAFE_INTEGER - position));
  suffix[eventSuffixBytes - 1] = kind;
  return Buffer.concat([textKey(table.event, clientId, name), suffix]);
}

/** @throws {DepositoError} `catalog-damaged` */
export function parseEventKey(key: Uint8Array): {
  readonly clientId: ClientId;
  readonly name: FileName;
  readonly position: Version;
  readonly kind: number;
} {
  const bytes = asBuffer(key);
  const suffixOffset = bytes.length - eventSuffixBytes;
  if (bytes[0] !== table.event || suffixOffset <= fileNameOffset || bytes[suffixOffset] !== 0) throw damagedKey(bytes);
  const position = (Number.MAX_SAFE_INTEGER - Number(bytes.readBigUInt64BE(suffixOffset))) as Version;
  const name = bytes.toString("utf8", fileNameOffset, suffixOffset) as FileName;
  return {
    clientId: uuidText(bytes, clientIdOffset) as ClientId,
    name,
    position,
    kind: bytes.readUInt8(bytes.length - 1),
  };
}

/**
 * The range of the delete markers and moves of all names that start with `prefix`. Append NUL to select exactly one
 * name.
 */
export function eventRange(clientId: ClientId, prefix: string): KeyRange {
  return prefixRange(textKey(table.event, clientId, prefix));
}

/** A key in the expiry index. A client's keys sort by `endedAt`. */
export function expiryKey(clientId: ClientId, endedAt: WallMs, blobId: BlobId): Uint8Array {
  const key = Buffer.allocUnsafe(fileNameOffset + endedAtBytes + uuidSizeBytes);
  key[0] = table.expiry;
  writeUuid(key, clientIdOffset, clientId);
  key.writeUIntBE(endedAt, fileNameOffset, endedAtBytes);
  writeUuid(key, fileNameOffset + endedAtBytes, blobId);
  return key;
}

/** Parses a key of the expiry index. @throws {DepositoError} `catalog-damaged` */
export function parseExpiryKey(key: Uint8Array): {
  readonly clientId: ClientId;
  readonly endedAt: WallMs;
  readonly blobId: BlobId;
} {
  const bytes = asBuffer(key);
  const blobOffset = fileNameOffset + endedAtBytes;
  const isKey = bytes[0] === table.expiry && bytes.length === blobOffset + uuidSizeBytes;
  if (!isKey || !isUuidV4(bytes, clientIdOffset) || !isUuidV4(bytes, blobOffset)) throw damagedKey(bytes);
  const endedAt = bytes.readUIntBE(fileNameOffset, endedAtBytes);
  return {
    clientId: uuidText(bytes, clientIdOffset) as ClientId,
    endedAt,
    blobId: uuidText(bytes, blobOffset) as BlobId,
  };
}

/** The range of one client's entries in the expiry index, oldest first. */
export function expiryRange(clientId: ClientId): KeyRange {
  return prefixRange(uuidKey(table.expiry, clientId));
}
/** The range of the expiry index for all clients after `clientId`, or for all clients if it is undefined. */
export function expiryRangeAfter(clientId: ClientId | undefined): KeyRange {
  const tableRange = prefixRange(Buffer.of(table.expiry));
  return clientId === undefined ? tableRange : { ...tableRange, from: expiryRange(clientId).before };
}
