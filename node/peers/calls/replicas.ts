/**
 * Both sides of the peer calls that create, check and delete replicas: `store` (a batch of small blobs), `discard`
 * (delete unused copies), `verify` (read replicas in full and report which are intact), `pull` (copy from a third node)
 * and `copy` (copy locally).
 */

import { type BlobId, type NodeId, parseNodeId, type WriteSequence, writeSequence } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";
import type { SmallBlob, SpaceTerms } from "../../storage/types.ts";
import type { ConnectionPool } from "../rpc/connection-pool.ts";
import { type CallHandler, malformedCall } from "../rpc/serve-calls.ts";
import { maxBlobsPerRead } from "../types.ts";
import {
  decodeBlobId,
  decodeBlobInfo,
  decodeList,
  decodeWriteSequence,
  encodeBlobInfo,
  isNonNegativeInteger,
  malformedResponse,
} from "./arguments.ts";

/**
 * Stores a batch of small blobs on the peer. The call carries the info of each blob, their checksums (null if there is
 * none), and their concatenated bytes. `true` after the checksums means `sparesUndo`, for all blobs. Returns one result
 * per blob, in order; undefined means that the blob arrived damaged.
 */
export async function store(
  pool: ConnectionPool,
  blobs: readonly SmallBlob[],
): Promise<readonly (WriteSequence | undefined)[]> {
  const rows = blobs.map(({ info }) => encodeBlobInfo(info));
  const checksums = blobs.map(({ checksum }) => checksum ?? null);
  const extra = blobs[0]?.sparesUndo === true ? [...checksums, true] : checksums;
  const { args } = await pool.call("shared", "store", rows, { extra, bytes: blobs.map(({ bytes }) => bytes) });
  if (!Array.isArray(args) || args.length !== blobs.length) throw malformedResponse(pool.peer, "response to a batch");
  return args.map((number: unknown) => (isNonNegativeInteger(number) ? writeSequence(number) : undefined));
}

export const serveStore: CallHandler = async ({ args, extra, bytes, services }) => {
  const infos = decodeList(args, decodeBlobInfo);
  const checksums: readonly unknown[] = Array.isArray(extra) ? extra : [];
  const sparesUndo = checksums[infos.length] === true;
  let offset = 0;
  const blobs = infos.map((info, index) => {
    const checksum = checksums[index];
    const blobBytes = bytes.subarray(offset, (offset += info.sizeBytes));
    return { info, bytes: blobBytes, checksum: isNonNegativeInteger(checksum) ? checksum : undefined, sparesUndo };
  });
  if (offset !== bytes.length) throw malformedCall("as many bytes as its blob sizes add up to");
  const results = await services.holder.storeSmall(blobs);
  invariant(results.length === blobs.length, () => `${results.length} results of ${blobs.length} blobs`);
  return { args: results.map((result) => ("writeSequence" in result ? result.writeSequence : null)) };
};

/** Deletes blobs on the peer that no command can refer to any more. */
export async function discard(pool: ConnectionPool, blobIds: readonly BlobId[]): Promise<void> {
  for (let offset = 0; offset < blobIds.length; offset += maxDiscardBatch)
    await pool.call("shared", "discard", blobIds.slice(offset, offset + maxDiscardBatch));
}

export const serveDiscard: CallHandler = async ({ args, services }) => {
  await services.holder.discard(decodeList(args, decodeBlobId));
  return {};
};

/**
 * Asks the peer to read its replicas in full. Returns for each blob, in order, whether it is intact; null if the peer
 * cannot read it at the moment.
 */
export async function verify(
  pool: ConnectionPool,
  blobs: readonly BlobInfo[],
  signal: AbortSignal,
): Promise<readonly (boolean | null)[]> {
  const { args } = await pool.call("own", "prove", blobs.map(encodeBlobInfo), { isLong: true, signal });
  const isValid =
    Array.isArray(args) &&
    args.length === blobs.length &&
    args.every((verdict) => verdict === null || typeof verdict === "boolean");
  if (!isValid) throw malformedResponse(pool.peer, "verification result");
  return args as readonly (boolean | null)[];
}

export const serveVerify: CallHandler = async ({ args, exchange, services }) => {
  const blobs = decodeList(args, decodeBlobInfo);
  if (blobs.length > maxBlobsPerRead) throw malformedCall(`at most ${maxBlobsPerRead} blobs`);
  return { args: await services.verify(blobs, exchange.signal) };
};

/** Asks the peer to copy the blob from the node `from`. Resolves once the copy is durable. */
export async function requestPull(
  pool: ConnectionPool,
  from: NodeId,
  info: BlobInfo,
  { sparesUndo }: SpaceTerms = {},
): Promise<WriteSequence> {
  const args = [from, encodeBlobInfo(info), ...(sparesUndo === true ? [true] : [])];
  return decodeWriteSequence(pool.peer, (await pool.call("own", "pull", args, { isLong: true })).args);
}

export const servePull: CallHandler = async ({ args, services }) => {
  const [node, info, sparesUndo] = Array.isArray(args) ? (args as readonly unknown[]) : [];
  const from = typeof node === "string" ? parseNodeId(node) : undefined;
  if (from === undefined) throw malformedCall("a source node id");
  const terms = { sparesUndo: sparesUndo === true };
  return { args: await services.holder.pull(from, decodeBlobInfo(info), undefined, terms) };
};

/** Asks the peer to create a blob from its own replica of `source`. Resolves once the new blob is durable. */
export async function requestCopy(
  pool: ConnectionPool,
  source: BlobId,
  info: BlobInfo,
  { sparesUndo }: SpaceTerms = {},
): Promise<WriteSequence> {
  const kind = info.sizeBytes <= maxSharedCopyBytes ? "shared" : "own";
  const args = [source, encodeBlobInfo(info), ...(sparesUndo === true ? [true] : [])];
  return decodeWriteSequence(pool.peer, (await pool.call(kind, "copy", args, { isLong: true })).args);
}

export const serveCopy: CallHandler = async ({ args, services }) => {
  const [source, info, sparesUndo] = Array.isArray(args) ? (args as readonly unknown[]) : [];
  const terms = { sparesUndo: sparesUndo === true };
  return { args: await services.holder.copy(decodeBlobId(source), decodeBlobInfo(info), terms) };
};

/** A copy up to this size finishes about as fast as any short call, so it can use the shared connection. */
const maxSharedCopyBytes = 256 * 1024;
const maxDiscardBatch = 10_000;
