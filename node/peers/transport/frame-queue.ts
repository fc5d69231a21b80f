/**
 * The send queue of one peer connection. It coalesces frames into few socket writes, and lets urgent frames such as
 * heartbeats overtake bulk data.
 */

import type { Duplex } from "node:stream";
import { totalLength } from "../../base/chunks.ts";
import { invariant } from "../../base/invariant.ts";
import { type EncodedFrame, encodeFrame, splitFrame } from "./frames.ts";
import type { SendWindow } from "./send-window.ts";

export interface FrameQueueOptions {
  /** `offer` refuses a frame that would take the queue beyond this size. `add` ignores the limit. */
  readonly maxQueuedBytes?: number | undefined;
  /**
   * Limits the bulk bytes in flight; requires a receiver that answers pings. If omitted, only the kernel limits them.
   */
  readonly window?: SendWindow | undefined;
  /** Whether bulk frames are sent in parts, between which urgent ones can pass. */
  readonly splitsBulk?: boolean | undefined;
  /** Set if `written` is never called. Writes then need no callback, which would cost a tick each. */
  readonly isFireAndForget?: boolean | undefined;
  /** Called when the socket drains while frames are waiting. */
  readonly onDrain?: (() => void) | undefined;
}

/**
 * The frames waiting to be written to one connection.
 *
 *   urgent   votes, heartbeats, acknowledgements, reads, statuses ──┐
 *   bulk     appends, proposals, in parts of 16 KiB               ──┴─► socket, limited by the send window ─► kernel
 *
 * Frames queued in the same tick go out in one write. Urgent frames overtake bulk frames that have not reached the
 * socket yet. `offer` refuses a frame when the queue is full; the protocols above resend what matters.
 */
export class FrameQueue {
  readonly #socket: Duplex;
  readonly #options: FrameQueueOptions;
  readonly #lanes: Readonly<Record<Lane, LaneQueue>> = {
    urgent: { frames: [], sizeBytes: 0 },
    bulk: { frames: [], sizeBytes: 0 },
  };
  /** The unsent rest of a partly written frame. */
  #partialFrame: readonly Uint8Array[] = [];
  /** Whether a flush is scheduled, either for this tick or for when the socket drains. */
  #isFlushDue = false;
  #isPingRequested = false;
  #isClosed: boolean;
  readonly #onWritten: (() => void)[] = [];
  readonly #onWrite: (() => void) | undefined;

  constructor(socket: Duplex, options: FrameQueueOptions = {}) {
    this.#socket = socket;
    this.#options = options;
    this.#onWrite = options.isFireAndForget === true ? undefined : () => this.#notifyWritten();
    // Tracked through the `close` event, which repeated writes would delay.
    this.#isClosed = socket.closed;
    socket.on("close", () => {
      this.#isClosed = true;
      this.#notifyWritten();
    });
  }

  /** Queued bytes not yet handed to the kernel. */
  get queuedBytes(): number {
    return this.#lanes.bulk.sizeBytes + this.#bytesAhead("urgent");
  }

  /**
   * Queues the frame, or returns false if it does not fit. An oversized frame is accepted if nothing is ahead of it.
   */
  offer(frame: EncodedFrame, lane: Lane): boolean {
    if (!this.#socket.writable) return false;
    const aheadBytes = lane === "urgent" ? this.#bytesAhead(lane) : this.queuedBytes;
    if (aheadBytes > 0 && aheadBytes + totalLength(frame) > (this.#options.maxQueuedBytes ?? 0)) return false;
    this.add(frame, lane);
    return true;
  }

  /**
   * Queues the frame regardless of the size limit, as for the few frames that distinguish a slow connection from a dead
   * one.
   */
  add(frame: EncodedFrame, lane: Lane): void {
    const queue = this.#lanes[lane];
    for (const part of lane === "bulk" && this.#options.splitsBulk === true ? splitFrame(frame) : [frame]) {
      queue.frames.push(part);
      queue.sizeBytes += totalLength(part);
    }
    this.#flushSoon();
  }

  /** Appends a ping to the next write. */
  ping(): void {
    this.#isPingRequested = true;
    this.#flushSoon();
  }

  /** Handles the pong for the oldest ping, which opens the send window. */
  onPong(): void {
    this.#options.window?.onPong();
    if (this.#lanes.bulk.frames.length > 0) this.#flushSoon();
  }

  /** Resolves once the kernel has taken every queued frame, or the connection is closed. */
  written(): Promise<void> {
    invariant(this.#onWrite !== undefined, () => "this queue does not track its writes");
    return new Promise((resolve) => {
      this.#onWritten.push(resolve);
      this.#notifyWritten();
    });
  }

  #notifyWritten(): void {
    if (this.#onWritten.length === 0) return;
    if (!this.#isClosed && (this.#socket.destroyed || this.#isFlushDue || this.queuedBytes > 0)) return;
    for (const resolve of this.#onWritten.splice(0)) resolve();
  }

  #bytesAhead(lane: Lane): number {
    return this.#lanes[lane].sizeBytes + totalLength(this.#partialFrame) + this.#socket.writableLength;
  }

  #flushSoon(): void {
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    process.nextTick(() => this.#flush());
  }

  #flush(): void {
    this.#isFlushDue = false;
    if (!this.#socket.writable) return;
    const { urgent, bulk } = this.#lanes;
    const { window } = this.#options;
    const taken = [...this.#partialFrame];
    const urgentBytes = totalLength(taken) + dequeueFrames(urgent, maxWriteBytes - totalLength(taken), taken);
    const budgetBytes = Math.min(maxWriteBytes - urgentBytes, window?.availableBytes ?? maxWriteBytes);
    const sizeBytes = urgentBytes + dequeueFrames(bulk, budgetBytes, taken);
    const parts = sizeBytes > maxWriteBytes ? takeFirstBytes(taken, maxWriteBytes) : taken;
    this.#partialFrame = sizeBytes > maxWriteBytes ? taken : [];
    window?.onSent(totalLength(parts));
    if (this.#partialFrame.length === 0 && (this.#isPingRequested || window?.isPingDue === true)) {
      this.#isPingRequested = false;
      window?.onPing();
      parts.push(...encodeFrame("ping", 0));
    }
    if (parts.length > 0) this.#write(parts);
    const canSendMore = bulk.frames.length > 0 && (window === undefined || window.availableBytes > 0);
    if (this.#partialFrame.length === 0 && urgent.frames.length === 0 && !canSendMore) return;
    if (!this.#socket.writableNeedDrain) return this.#flushSoon();
    this.#isFlushDue = true;
    this.#socket.once("drain", () => {
      this.#options.onDrain?.();
      this.#flush();
    });
  }

  #write(parts: readonly Uint8Array[]): void {
    const sizeBytes = totalLength(parts);
    if (sizeBytes <= maxConcatBytes) {
      this.#socket.write(parts.length === 1 ? parts[0] : Buffer.concat(parts, sizeBytes), this.#onWrite);
      return;
    }
    this.#socket.cork();
    for (const part of parts.slice(0, -1)) this.#socket.write(part);
    this.#socket.write(parts.at(-1), this.#onWrite);
    this.#socket.uncork();
  }
}

export type Lane = "urgent" | "bulk";

type LaneQueue = { frames: EncodedFrame[]; sizeBytes: number };

/**
 * Moves whole frames into `parts` until `maxBytes` is reached, and returns their size. Moves at least one frame if
 * `maxBytes` is positive.
 */
function dequeueFrames(queue: LaneQueue, maxBytes: number, parts: Uint8Array[]): number {
  let count = 0;
  let takenBytes = 0;
  for (const frame of queue.frames) {
    if (takenBytes >= maxBytes) break;
    for (const part of frame) parts.push(part);
    takenBytes += totalLength(frame);
    count += 1;
  }
  queue.frames.splice(0, count);
  queue.sizeBytes -= takenBytes;
  return takenBytes;
}

/** Removes and returns the first `sizeBytes` bytes of `chunks`, which must hold more than that. */
function takeFirstBytes(chunks: Uint8Array[], sizeBytes: number): Uint8Array[] {
  const first: Uint8Array[] = [];
  let remainingBytes = sizeBytes;
  let count = 0;
  for (const chunk of chunks) {
    if (chunk.length > remainingBytes) break;
    first.push(chunk);
    remainingBytes -= chunk.length;
    count += 1;
  }
  chunks.splice(0, count);
  const [cut] = chunks;
  if (cut === undefined || remainingBytes === 0) return first;
  first.push(cut.subarray(0, remainingBytes));
  chunks[0] = cut.subarray(remainingBytes);
  return first;
}

/** Up to this size, copying the parts into one buffer is cheaper than a vectored write. */
const maxConcatBytes = 64 * 1024;
/** Larger than a socket's high-water mark, so that a write of this size is followed by a `drain` event. */
const maxWriteBytes = 256 * 1024;
