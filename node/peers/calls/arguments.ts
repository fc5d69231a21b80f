/** Encodes and validates the values that several peer calls share, such as blob ids and `BlobInfo`. */

import { DepositoError } from "../../base/errors.ts";
import {
  type BlobId,
  type NodeId,
  parseBlobId,
  parseSha256,
  type WriteSequence,
  writeSequence,
} from "../../base/ids.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";
import { malformedCall } from "../rpc/serve-calls.ts";

/** Encodes `BlobInfo` for the wire as `[blob id, size, SHA-256]`. */
export function encodeBlobInfo({ blobId, sizeBytes, sha256 }: BlobInfo): readonly [string, number, string] {
  return [blobId, sizeBytes, sha256];
}

/** @throws {DepositoError} `invalid-body` */
export function decodeBlobInfo(row: unknown): BlobInfo {
  const [id, sizeBytes, digest] = Array.isArray(row) ? (row as readonly unknown[]) : [];
  const sha256 = typeof digest === "string" ? parseSha256(digest) : undefined;
  if (sha256 === undefined || !isNonNegativeInteger(sizeBytes)) throw malformedCall("a blob id, size and SHA-256");
  return { blobId: decodeBlobId(id), sizeBytes, sha256 };
}

/** @throws {DepositoError} `invalid-body` */
export function decodeBlobId(id: unknown): BlobId {
  const blobId = typeof id === "string" ? parseBlobId(id) : undefined;
  if (blobId === undefined) throw malformedCall("a blob id");
  return blobId;
}

/** Parses each element of an array with `parse`. @throws {DepositoError} `invalid-body` */
export function decodeList<T>(rows: unknown, parse: (row: unknown) => T): readonly T[] {
  if (!Array.isArray(rows)) throw malformedCall("a list of blobs");
  return rows.map(parse);
}

export function isNonNegativeInteger(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

/** The error for a response that violates the protocol. */
export function malformedResponse(peer: NodeId, what: string): DepositoError {
  return new DepositoError("peer-refused", `node ${peer} sent a malformed ${what}`);
}

/** Parses the `writeSequence` sequence number that a peer returns for a stored blob. @throws {DepositoError} `peer-refused` */
export function decodeWriteSequence(peer: NodeId, args: unknown): WriteSequence {
  if (!isNonNegativeInteger(args)) throw malformedResponse(peer, "sequence number for a stored blob");
  return writeSequence(args);
}
