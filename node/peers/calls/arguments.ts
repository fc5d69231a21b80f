import { DepositoError } from "../../base/errors.ts";
import { type BlobId, type NodeId, parseBlobId, parseSha256, type Staged, staged } from "../../base/ids.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";
import { malformedCall } from "../rpc/serve-calls.ts";

/** The facts of a blob as they travel. */
export function encodeBlobInfo({ blobId, sizeBytes, sha256 }: BlobInfo): readonly [string, number, string] {
  return [blobId, sizeBytes, sha256];
}

/** @throws {DepositoError} `invalid-body` */
export function decodeBlobInfo(row: unknown): BlobInfo {
  const [id, sizeBytes, digest] = Array.isArray(row) ? (row as readonly unknown[]) : [];
  const sha256 = typeof digest === "string" ? parseSha256(digest) : undefined;
  if (sha256 === undefined || !isNonNegativeInteger(sizeBytes)) throw malformedCall("a blob");
  return { blobId: decodeBlobId(id), sizeBytes, sha256 };
}

/** @throws {DepositoError} `invalid-body` */
export function decodeBlobId(id: unknown): BlobId {
  const blobId = typeof id === "string" ? parseBlobId(id) : undefined;
  if (blobId === undefined) throw malformedCall("a blob");
  return blobId;
}

/** Parses a list. @throws {DepositoError} `invalid-body` */
export function decodeList<T>(rows: unknown, parse: (row: unknown) => T): readonly T[] {
  if (!Array.isArray(rows)) throw malformedCall("any blobs");
  return rows.map(parse);
}

export function isNonNegativeInteger(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

/** The error for an answer that breaks the protocol. */
export function malformedResponse(peer: NodeId, what: string): DepositoError {
  return new DepositoError("peer-refused", `node ${peer} sent a malformed ${what}`);
}

/** The `staged` number that a peer answers for a stored blob. @throws {DepositoError} `peer-refused` */
export function decodeStaged(peer: NodeId, args: unknown): Staged {
  if (!isNonNegativeInteger(args)) throw malformedResponse(peer, "answer to a stored blob");
  return staged(args);
}
