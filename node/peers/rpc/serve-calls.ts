/**
 * The serving side of peer RPC. Runs a handler for each call that arrives on a connection, and sends back its result or
 * its error. The handlers are in `calls/`.
 */

import type { BufferAccount } from "../../base/buffer-pool.ts";
import type { Clock } from "../../base/clock.ts";
import { DepositoError, isFatalError } from "../../base/errors.ts";
import type { JobStatus } from "../../base/flow/job.ts";
import type { BlobId, ClientId } from "../../base/ids.ts";
import { InvariantError } from "../../base/invariant.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { NodeCounters } from "../../base/telemetry/node-counters.ts";
import type { RequestLogQuery, RequestLogResponse } from "../../base/telemetry/request-record.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";
import { type LocalHolder, type LostReplica, lossOf } from "../../storage/local-holder.ts";
import type { BlobTally } from "../../storage/set-aside.ts";
import type { UploadHolder } from "../../storage/uploads/upload-holder.ts";
import type { PeerDirectory } from "../peer-directory.ts";
import type { PeerConnection } from "../transport/connection.ts";
import { type EncodedFrame, encodeFrame, type Frame, frameTypes } from "../transport/frames.ts";
import type { Caller } from "../transport/peer-authenticator.ts";
import { refusalOf } from "../transport/refusal.ts";
import type { SnapshotSource, UploadFollower } from "../types.ts";
import { decodeMessage, Exchange, keepAliveEveryMs } from "./exchange.ts";

/** The parts of this node that call handlers use. */
export interface PeerServices {
  readonly holder: LocalHolder;
  /** Buffers for streamed reads. Slow clients may keep thousands of these reads open at once. */
  readonly buffers: BufferAccount;
  /**
   * Reads each blob in full from disk. Returns, in the order of `blobs`, whether each is intact; null if it cannot be
   * read at the moment.
   */
  verify(blobs: readonly BlobInfo[], signal: AbortSignal): Promise<readonly (boolean | null)[]>;
  readonly uploads: UploadHolder;
  readonly follower: UploadFollower;
  readonly snapshots: SnapshotSource;
  readonly counters: (client: ClientId | undefined) => NodeCounters;
  readonly jobs: () => readonly JobStatus[];
  readonly requests: (query: RequestLogQuery) => RequestLogResponse;
  /** See `PeerClient.prune`. */
  readonly prune: (isDryRun: boolean) => Promise<BlobTally | undefined>;
  /** Called when a read for a peer fails on a replica. */
  readonly reportLost: (lost: LostReplica) => void;
}

/** A received call. `args`, `extra` and `bytes` are not validated yet. */
export interface CallRequest {
  readonly caller: Caller;
  readonly args: unknown;
  readonly extra?: unknown;
  readonly bytes: Buffer;
  readonly exchange: Exchange;
  readonly clock: Clock;
}

export interface CallResponse {
  readonly args?: unknown;
  readonly bytes?: EncodedFrame;
}

/** Handles one kind of call. @throws {DepositoError} which is sent to the caller as a refusal. */
export type CallHandler = (request: CallRequest & { readonly services: PeerServices }) => Promise<CallResponse>;

export interface CallServerOptions {
  readonly directory: PeerDirectory;
  readonly clock: Clock;
  readonly logger: Logger;
  /** How long any coordinator lets an uploading client stay idle. */
  readonly uploadIdleMs: number;
  /** Stops this node, after a call hit a bug, a failed disk or a damaged catalog. */
  readonly fatal: (error: unknown) => void;
}

/** Serves the calls on one connection concurrently, passing each to `handle`. */
export function serveCalls(
  options: CallServerOptions,
  connection: PeerConnection,
  caller: Caller,
  handle: (name: string, request: CallRequest) => Promise<CallResponse>,
): void {
  const { directory, clock, logger } = options;
  // A blob transfer pauses whenever the uploading client does, and the coordinator must time out first.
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
    if (message === undefined || typeof name !== "string" || exchanges.has(number))
      return closeAll("sent a malformed call");
    const onAbandoned = (error: Error) => closeAll(error.message);
    const exchange = new Exchange({ number, peer, connection, clock, onAbandoned, idleMs });
    let hasBytes = false;
    exchanges.set(number, exchange);
    const stopKeepAlive = exchange.startKeepAlive();
    try {
      const response = await handle(name, { caller, args, extra, bytes: message.bytes, exchange, clock });
      hasBytes = response.bytes !== undefined;
      // Responses without bytes overtake bulk data, because the caller needs them to continue.
      exchange.end(response.args, response.bytes, response.bytes === undefined ? "urgent" : "bulk");
    } catch (error) {
      if (error instanceof InvariantError || isFatalError(error)) {
        options.fatal(error);
        return closeAll("this node is stopping after a fatal error");
      }
      const refusal = refusalOf(error);
      if (refusal === undefined && !exchange.signal.aborted) logger.error({ call: name, err: error }, "call failed");
      exchange.refuse(refusal ?? { code: "internal-error", detail: `${name} failed; see the node's log` });
    } finally {
      if (hasBytes) void connection.written().then(stopKeepAlive);
      else stopKeepAlive();
      exchanges.delete(number);
      connection.resume(); // discards the unread rest of this call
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
      // The caller was a member when it dialed, but it may have been removed since, and its id may have been reused.
      if (caller.to === undefined || directory.isMember(caller.nodeId, caller.incarnation)) return void serve(frame);
      logger.info({ peer: caller.nodeId }, "connection closed: the caller is no longer a member");
      closeAll("is no longer a member");
    },
    closed: closeAll,
  });
}

/** Reports a local replica as lost if `error` shows that it is damaged, missing or unreadable. */
export function reportLoss({ reportLost }: Pick<PeerServices, "reportLost">, blobId: BlobId, error: unknown): void {
  const how = lossOf(error);
  if (how !== undefined) reportLost({ blobId, how });
}

export function malformedCall(what: string): DepositoError {
  return new DepositoError("invalid-body", `malformed call: expected ${what}`);
}

const idleMarginMs = 90_000;
