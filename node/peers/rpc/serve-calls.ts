import type { Clock } from "../../base/clock.ts";
import { DepositoError, hasCode } from "../../base/errors.ts";
import type { BlobId } from "../../base/ids.ts";
import { InvariantError } from "../../base/invariant.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";
import type { ReadBufferPool } from "../../storage/blobs/read-buffer-pool.ts";
import type { LocalHolder, LostReplica } from "../../storage/local-holder.ts";
import type { UploadHolder } from "../../storage/uploads/upload-holder.ts";
import type { PeerDirectory } from "../peer-directory.ts";
import type { PeerConnection } from "../transport/connection.ts";
import { type EncodedFrame, encodeFrame, type Frame, frameTypes } from "../transport/frames.ts";
import type { Caller } from "../transport/peer-authenticator.ts";
import { refusalOf } from "../transport/refusal.ts";
import type { SnapshotSource } from "../types.ts";
import { decodeMessage, Exchange, keepAliveEveryMs } from "./exchange.ts";

/** What members may use of a node. */
export interface PeerServices {
  readonly holder: LocalHolder;
  /** For blobs that peers read piece by piece, maybe thousands at once for clients that read slowly. */
  readonly buffers: ReadBufferPool;
  /** Reads each blob from the disk to its end: whether it is whole, in the order of `blobs`; null: it cannot be read now. */
  prove(blobs: readonly BlobInfo[], signal: AbortSignal): Promise<readonly (boolean | null)[]>;
  readonly uploads: UploadHolder;
  readonly snapshots: SnapshotSource;
  /** Told of a replica that could not be read for a peer, because it is damaged or gone. */
  readonly reportLost: (lost: LostReplica) => void;
}

/** A call as it arrived; `args`, `extra` and `bytes` are outside input. */
export interface CallRequest {
  readonly caller: Caller;
  readonly args: unknown;
  /** Undefined of an older node. */
  readonly extra?: unknown;
  readonly bytes: Buffer;
  readonly exchange: Exchange;
}

export interface CallResponse {
  readonly args?: unknown;
  readonly bytes?: EncodedFrame;
}

/** Answers one kind of call. @throws {DepositoError} a refusal, which is sent to the caller. */
export type CallHandler = (request: CallRequest & { readonly services: PeerServices }) => Promise<CallResponse>;

export interface CallServerOptions {
  readonly directory: PeerDirectory;
  readonly clock: Clock;
  readonly logger: Logger;
  /** How long a depositor may be silent at any door. */
  readonly uploadIdleMs: number;
  /** Ends this node: a call met a bug, a failed disk or a damaged catalog. */
  readonly fatal: (error: unknown) => void;
}

/** Serves the calls that come over one line, each as it comes, by `handle`. */
export function serveCalls(
  options: CallServerOptions,
  connection: PeerConnection,
  caller: Caller,
  handle: (name: string, request: CallRequest) => Promise<CallResponse>,
): void {
  const { directory, clock, logger } = options;
  // A blob may pause whenever its depositor does, and the door must be the first to give up.
  const idleMs = options.uploadIdleMs + idleMarginMs;
  const peer = `node ${caller.nodeId}`;
  const exchanges = new Map<number, Exchange>();
  const closeAll = (reason: string) => {
    connection.close();
    for (const exchange of exchanges.values())
      exchange.fail(new DepositoError("peer-unreachable", `${peer}: ${reason}`));
  };
  const serve = async ({ number, payload }: Frame) => {
    const message = decodeMessage(payload);
    const [name, args, extra] = Array.isArray(message?.args) ? (message.args as readonly unknown[]) : [];
    if (message === undefined || typeof name !== "string" || exchanges.has(number)) return closeAll("sent no call");
    const onAbandoned = (error: Error) => closeAll(error.message);
    const exchange = new Exchange({ number, peer, connection, clock, onAbandoned, idleMs });
    let hasBytes = false;
    exchanges.set(number, exchange);
    const stopKeepAlive = exchange.startKeepAlive();
    try {
      const response = await handle(name, { caller, args, extra, bytes: message.bytes, exchange });
      hasBytes = response.bytes !== undefined;
      // Answers without bytes overtake those with bytes: the caller needs them to go on.
      exchange.end(response.args, response.bytes, response.bytes === undefined ? "urgent" : "bulk");
    } catch (error) {
      if (isFatal(error)) {
        options.fatal(error);
        return closeAll("this node ends");
      }
      const refusal = refusalOf(error);
      if (refusal === undefined && !exchange.signal.aborted) logger.error({ call: name, err: error }, "call failed");
      exchange.refuse(refusal ?? { code: "internal-error", detail: `${name} failed; the node's log has more` });
    } finally {
      if (hasBytes) void connection.written().then(stopKeepAlive);
      else stopKeepAlive();
      exchanges.delete(number);
      connection.resume(); // skips what was not read of this call
    }
  };
  let lastKeepAliveMs = clock.monotonicMs();
  connection.listen({
    receiving: () => {
      if (clock.monotonicMs() - lastKeepAliveMs < keepAliveEveryMs) return;
      lastKeepAliveMs = clock.monotonicMs();
      connection.send(encodeFrame("working", 0), "urgent");
    },
    frame: (frame) => {
      if (frame.type !== frameTypes.call) return exchanges.get(frame.number)?.receive(frame);
      // The caller was a member when it dialed; it may have been removed since, and another node may have its id now.
      if (caller.to === undefined || directory.isMember(caller.nodeId, caller.incarnation)) return void serve(frame);
      logger.info({ peer: caller.nodeId }, "line closed: its caller is no member any more");
      closeAll("is no member any more");
    },
    closed: closeAll,
  });
}

/** Whether an error means that this node cannot go on: a bug, a failed disk or a damaged catalog. */
function isFatal(error: unknown): boolean {
  return error instanceof InvariantError || hasCode(error, "storage-failed") || hasCode(error, "catalog-damaged");
}

/** Reports a replica of this node that could not be read for a peer because it is damaged or gone. */
export function reportLoss({ reportLost }: Pick<PeerServices, "reportLost">, blobId: BlobId, error: unknown): void {
  if (hasCode(error, "blob-damaged")) reportLost({ blobId, how: "damaged" });
  if (hasCode(error, "blob-not-found")) reportLost({ blobId, how: "gone" });
}

export function malformedCall(what: string): DepositoError {
  return new DepositoError("invalid-body", `the call does not name ${what}`);
}

const idleMarginMs = 90_000;
