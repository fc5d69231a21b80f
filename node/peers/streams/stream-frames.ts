/**
 * Encodes and decodes the frames of peer streams (Raft messages, proposals, statuses, pings), and assigns each its send
 * priority.
 */

import { ByteReader, ByteWriter } from "../transport/byte-codec.ts";
import type { Lane } from "../transport/frame-queue.ts";
import { type EncodedFrame, encodeFrame, type Frame, frameTypes } from "../transport/frames.ts";
import type { PeerFrame } from "../types.ts";
import { decodeStatus, encodeStatus } from "./node-status.ts";
import { decodeRaftMessage, encodeRaftMessage } from "./raft-codec.ts";
import { decodeStatusUpdate, encodeStatusUpdate, type StatusUpdate } from "./status-updates.ts";

/** The frames of streams; pings and pongs distinguish a quiet connection from a dead one. */
export type StreamFrame =
  | PeerFrame
  | { readonly type: "status-update"; readonly update: StatusUpdate }
  | { readonly type: "ping" }
  | { readonly type: "pong" };

/** The payload of `proposals` is u32 count, count × (u32 length, bytes). */
export function encodeStreamFrame(frame: StreamFrame): EncodedFrame {
  switch (frame.type) {
    case "raft":
      return encodeFrame("raft", 0, encodeRaftMessage(frame.message));
    case "proposals": {
      const writer = new ByteWriter().u32(frame.proposals.length);
      for (const proposal of frame.proposals) writer.u32(proposal.length).raw(proposal);
      return encodeFrame("proposals", 0, writer.finish());
    }
    case "status":
      return encodeFrame("status", 0, encodeStatus(frame.status));
    case "status-update":
      return encodeFrame("status-update", 0, encodeStatusUpdate(frame.update));
    case "ping":
    case "pong":
      return encodeFrame(frame.type, 0);
  }
}

/** A decoded frame. It is `unknown` if only a newer release understands its type or its content. */
export type ReceivedFrame = StreamFrame | { readonly type: "unknown" };

/**
 * Unknown frames can safely be ignored, because the protocol tolerates the loss of any frame (`docs/internals/decisions/0018`).
 */
export function decodeStreamFrame(frame: Frame): ReceivedFrame {
  return decodeKnownFrame(frame) ?? { type: "unknown" };
}

function decodeKnownFrame({ type: kind, payload }: Frame): StreamFrame | undefined {
  switch (kind) {
    case frameTypes.raft: {
      const message = decodeRaftMessage(payload);
      return message && { type: "raft", message };
    }
    case frameTypes.proposals: {
      const proposals = decodeProposals(payload);
      return proposals && { type: "proposals", proposals };
    }
    case frameTypes.status: {
      const status = decodeStatus(payload);
      return status && { type: "status", status };
    }
    case frameTypes["status-update"]: {
      const update = decodeStatusUpdate(payload);
      return update && { type: "status-update", update };
    }
    case frameTypes.ping:
      return { type: "ping" };
    case frameTypes.pong:
      return { type: "pong" };
    default:
      return undefined;
  }
}

function decodeProposals(payload: Buffer): readonly Uint8Array[] | undefined {
  const reader = new ByteReader(payload);
  const count = reader.u32();
  if (count * 4 > reader.remaining) return undefined;
  const proposals: Uint8Array[] = [];
  for (let index = 0; index < count && !reader.failed; index += 1) proposals.push(reader.raw(reader.u32()));
  return reader.failed ? undefined : proposals;
}

/**
 * Frames that carry client data are bulk. Other frames must not wait behind them, or a slow link would look like a dead
 * leader.
 */
export function laneOf(frame: StreamFrame): Lane {
  const isBulk = frame.type === "proposals" || (frame.type === "raft" && frame.message.type === "append-request");
  return isBulk ? "bulk" : "urgent";
}
