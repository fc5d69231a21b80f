/**
 * Both sides of the `link` call, which makes a peer join parts that it already stores into one blob, to complete a
 * multipart upload.
 */

import type { Clock } from "../../base/clock.ts";
import { parseSha256, type WriteSequence } from "../../base/ids.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";
import type { LinkedParts, LinkRequest } from "../../storage/local-holder.ts";
import type { ConnectionPool } from "../rpc/connection-pool.ts";
import { type CallHandler, malformedCall } from "../rpc/serve-calls.ts";
import { unreachableError } from "../transport/handshake.ts";
import {
  decodeBlobId,
  decodeBlobInfo,
  decodeList,
  encodeBlobInfo,
  isNonNegativeInteger,
  malformedResponse,
} from "./arguments.ts";
import { awaitCommit } from "./remote-sink.ts";

const checksumBytes = 4;

/**
 * Asks a peer to link its parts into one blob.
 *
 *   caller   blob id, parts, whether to hash ─────────────────────────► blob info, checksum
 *   peer                      verifies and links ─► checksum, sha256 ───────────────────────► commits ─► staged
 *
 * The peer discards the blob if the call ends before the blob info arrives.
 */
export async function linkParts(
  pool: ConnectionPool,
  { blobId, parts, hashes, usesCrc = false }: LinkRequest,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<LinkedParts> {
  const { peer, deadlines } = pool;
  const exchange = await pool.startCall("own", "link", [blobId, parts.map(encodeBlobInfo), hashes, usesCrc]);
  // The commit waits for all holders, and another holder may need hours longer to read its parts.
  const stopKeepAlive = exchange.startKeepAlive();
  const abort = () => {
    stopKeepAlive();
    exchange.abandon(unreachableError(`node ${peer}`, "the blob write was aborted"));
  };
  const commit = async (info: BlobInfo, checksum?: number): Promise<WriteSequence> => {
    stopKeepAlive();
    exchange.end([encodeBlobInfo(info), checksum]);
    return await awaitCommit(pool, exchange, clock);
  };
  signal.addEventListener("abort", abort);
  try {
    signal.throwIfAborted();
    const first = await exchange.withTimeout(
      deadlines.progressMs,
      "stopped responding",
      exchange.pieces().next(),
      true,
    );
    const piece = first.done === true ? Buffer.alloc(0) : first.value;
    const sha256 = parseSha256(piece.toString("hex", checksumBytes));
    if (piece.length < checksumBytes || (hashes && sha256 === undefined))
      throw malformedResponse(peer, "digest of parts");
    return { node: peer, checksum: piece.readUInt32BE(), sha256, commit, abort: async () => abort() };
  } catch (error) {
    abort();
    throw error;
  } finally {
    signal.removeEventListener("abort", abort);
  }
}

export const serveLink: CallHandler = async ({ args, exchange, services }) => {
  const [id, rows, hashes, usesCrc] = Array.isArray(args) ? (args as readonly unknown[]) : [];
  const request = {
    blobId: decodeBlobId(id),
    parts: decodeList(rows, decodeBlobInfo),
    hashes: hashes === true,
    usesCrc: usesCrc === true,
  };
  const linked = await services.holder.linkParts(request, exchange.signal);
  try {
    const checksumField = Buffer.alloc(checksumBytes);
    checksumField.writeUInt32BE(linked.checksum);
    await exchange.send(checksumField, Buffer.from(linked.sha256 ?? "", "hex"));
    // Wait through `pieces()`: unlike `finalMessage`, it times out if the caller stops responding.
    if ((await exchange.pieces().next()).done !== true) throw malformedCall("the blob info as its next message");
    const last = (await exchange.finalMessage).args;
    const [row, checksum] = Array.isArray(last) ? (last as readonly unknown[]) : [];
    const info = decodeBlobInfo(row);
    if (info.blobId !== request.blobId || !isNonNegativeInteger(checksum))
      throw malformedCall("the id of the linked blob and a checksum");
    return { args: await linked.commit(info, checksum) };
  } catch (error) {
    await linked.abort();
    throw error;
  }
};
