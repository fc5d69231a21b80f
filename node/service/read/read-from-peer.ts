/** Reads a replica from a peer, and gives up if that peer is late (`peers/peer-delays.ts`) while another could serve. */

import { DepositoError } from "../../base/errors.ts";
import { unlessAborted } from "../../base/flow/abort.ts";
import type { NodeId } from "../../base/ids.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { presentNodes } from "../../catalog/placement/holders.ts";
import type { RemoteBlob } from "../../maintenance/remote-replicas.ts";
import { blockBytes } from "../../storage/blobs/blob-format.ts";
import type { ServiceOptions } from "../options.ts";

export interface NodeRead {
  readonly node: NodeId;
  readonly record: FileRecord;
  readonly range: { readonly start: number; readonly end: number };
  readonly signal: AbortSignal;
  /** The source that the reader would try after `node`. */
  readonly next: NodeId | RemoteBlob | undefined;
}

/** The read was given up, so that the next source can continue it. */
export class LateReadError extends DepositoError {
  constructor(node: NodeId) {
    super("peer-unreachable", `node ${node} is late`);
  }
}

/**
 * Yields the range from `node`. Gives up if `node` is late, and `next` is a responding holder that has been less late.
 * A chunk is valid only until the iterator is advanced.
 * @throws {DepositoError} `LateReadError`, and the errors of `PeerClient.readBlob`
 */
export async function* readFromPeer(
  options: Pick<ServiceOptions, "peers" | "delays" | "gossip" | "logger">,
  { node, record, range, signal, next }: NodeRead,
): AsyncGenerator<Uint8Array, void, undefined> {
  const { peers, delays, gossip, logger } = options;
  const late = new AbortController();
  const onLate = (): void => {
    const isHolder = typeof next === "string" && presentNodes(record.holders).includes(next);
    if (isHolder && !gossip.isSilent(next) && delays.lateness(next) < delays.lateness(node))
      late.abort(new LateReadError(node));
  };
  const chunks = (async function* () {
    yield* await peers.readBlob(node, record.blob.blobId, range, AbortSignal.any([signal, late.signal]));
  })();
  const kind = range.end - range.start > blockBytes ? "download" : "read";
  const stopwatch = delays.start(node, kind);
  try {
    // A chunk's size is known only when it has arrived, so it counts towards the next wait.
    for (let at = range.start, lastBytes = 0; ;) {
      const { value } = await stopwatch.time(unlessAborted(late.signal, chunks.next()), lastBytes, onLate);
      if (value === undefined) return;
      lastBytes = value.length;
      at += lastBytes;
      // Stop before the last chunk is yielded, because the reader may never advance the iterator again.
      if (at === range.end) stopwatch.stop();
      yield value;
    }
  } finally {
    // Not awaited, because a late peer may still be in its handshake.
    chunks.return().catch((error: unknown) => logger.debug({ holder: node, err: error }, "could not close a read"));
  }
}
