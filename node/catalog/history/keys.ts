/** Builds and parses the keys of delete markers, moves and the time index of noncurrent entries. */
import type { BlobId, ClientId, Version } from "../../base/ids.ts";
import {
  asBuffer,
  clientIdAt,
  damagedKey,
  fileNameAt,
  type KeyRange,
  prefixRange,
  table,
  textKey,
  uuidKey,
} from "../key-space.ts";
import type { FileName } from "../names.ts";
import type { WallMs } from "../types.ts";
import { isUuidV4, uuidSizeBytes, uuidText, writeUuid } from "../uuid-bytes.ts";

/** A position has 53 bits, so the first of its eight bytes is the NUL that ends the name. The kind follows. */
const eventEndBytes = 9;
/** Enough for 8,900 years. */
const endedAtBytes = 6;

export function formerNullKey(clientId: ClientId, name: FileName): Uint8Array {
  return textKey(table.formerNull, clientId, name);
}

export function markersKey(clientId: ClientId, name: FileName): Uint8Array {
  return textKey(table.markers, clientId, name);
}

/** The position is counted down, so that the newest entry of a name comes first. */
export function eventKey(clientId: ClientId, name: FileName, position: Version, kind: number): Uint8Array {
  const end = Buffer.allocUnsafe(eventEndBytes);
  end.writeBigUInt64BE(BigInt(Number.MAX_SAFE_INTEGER - position));
  end[eventEndBytes - 1] = kind;
  return Buffer.concat([textKey(table.event, clientId, name), end]);
}

/** @throws {DepositoError} `catalog-damaged` */
export function parseEventKey(key: Uint8Array): {
  readonly clientId: ClientId;
  readonly name: FileName;
  readonly position: Version;
  readonly kind: number;
} {
  const bytes = asBuffer(key);
  const endAt = bytes.length - eventEndBytes;
  if (bytes[0] !== table.event || endAt <= fileNameAt || bytes[endAt] !== 0) throw damagedKey(bytes);
  const position = (Number.MAX_SAFE_INTEGER - Number(bytes.readBigUInt64BE(endAt))) as Version;
  const name = bytes.toString("utf8", fileNameAt, endAt) as FileName;
  return { clientId: uuidText(bytes, clientIdAt) as ClientId, name, position, kind: bytes.readUInt8(bytes.length - 1) };
}

/** The delete markers and moves of the names that begin with `prefix`; with a NUL at its end, of that name alone. */
export function eventRange(clientId: ClientId, prefix: string): KeyRange {
  return prefixRange(textKey(table.event, clientId, prefix));
}

/** Those of a client are in the order of their time. */
export function endingKey(clientId: ClientId, endedAt: WallMs, blobId: BlobId): Uint8Array {
  const key = Buffer.allocUnsafe(fileNameAt + endedAtBytes + uuidSizeBytes);
  key[0] = table.ending;
  writeUuid(key, clientIdAt, clientId);
  key.writeUIntBE(endedAt, fileNameAt, endedAtBytes);
  writeUuid(key, fileNameAt + endedAtBytes, blobId);
  return key;
}

/** The client and blob of a key of the table of endings. @throws {DepositoError} `catalog-damaged` */
export function parseEndingKey(key: Uint8Array): {
  readonly clientId: ClientId;
  readonly endedAt: WallMs;
  readonly blobId: BlobId;
} {
  const bytes = asBuffer(key);
  const blobAt = fileNameAt + endedAtBytes;
  const isKey = bytes[0] === table.ending && bytes.length === blobAt + uuidSizeBytes;
  if (!isKey || !isUuidV4(bytes, clientIdAt) || !isUuidV4(bytes, blobAt)) throw damagedKey(bytes);
  const endedAt = bytes.readUIntBE(fileNameAt, endedAtBytes);
  return { clientId: uuidText(bytes, clientIdAt) as ClientId, endedAt, blobId: uuidText(bytes, blobAt) as BlobId };
}

/** The endings of a client's files, the oldest first; or those of all clients that come after it. */
export function endingRange(clientId: ClientId): KeyRange {
  return prefixRange(uuidKey(table.ending, clientId));
}
export function endingsAfter(clientId: ClientId | undefined): KeyRange {
  const whole = prefixRange(Buffer.of(table.ending));
  return clientId === undefined ? whole : { ...whole, from: endingRange(clientId).before };
}
