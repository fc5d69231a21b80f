/** Builds and parses the keys of delete markers, moves and the time index of noncurrent entries. */
import type { BlobId, ClientId, Version } from "../../base/ids.ts";
import { isUuidV4, uuidSizeBytes, uuidText, writeUuid } from "../codec/uuid-bytes.ts";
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

/** A position has 53 bits, so the first of its eight bytes is the NUL that ends the name. The kind follows. */
const eventSuffixBytes = 9;
/** Enough for 8,900 years. */
const endedAtBytes = 6;

export function nullVersionKey(clientId: ClientId, name: FileName): Uint8Array {
  return textKey(table.nullVersion, clientId, name);
}

export function markersKey(clientId: ClientId, name: FileName): Uint8Array {
  return textKey(table.markers, clientId, name);
}

/** The position is counted down, so that the newest entry of a name comes first. */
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

/** The delete markers and moves of the names that begin with `prefix`; with a NUL at its end, of that name alone. */
export function eventRange(clientId: ClientId, prefix: string): KeyRange {
  return prefixRange(textKey(table.event, clientId, prefix));
}

/** Those of a client are in the order of their time. */
export function expiryKey(clientId: ClientId, endedAt: WallMs, blobId: BlobId): Uint8Array {
  const key = Buffer.allocUnsafe(fileNameOffset + endedAtBytes + uuidSizeBytes);
  key[0] = table.expiry;
  writeUuid(key, clientIdOffset, clientId);
  key.writeUIntBE(endedAt, fileNameOffset, endedAtBytes);
  writeUuid(key, fileNameOffset + endedAtBytes, blobId);
  return key;
}

/** The client and blob of a key of the table of endings. @throws {DepositoError} `catalog-damaged` */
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

/** The endings of a client's files, the oldest first; or those of all clients that come after it. */
export function expiryRange(clientId: ClientId): KeyRange {
  return prefixRange(uuidKey(table.expiry, clientId));
}
export function expiryRangeAfter(clientId: ClientId | undefined): KeyRange {
  const tableRange = prefixRange(Buffer.of(table.expiry));
  return clientId === undefined ? tableRange : { ...tableRange, from: expiryRange(clientId).before };
}
