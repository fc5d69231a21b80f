import type { Duplex } from "node:stream";
import { totalLength } from "../../base/chunks.ts";
import { invariant } from "../../base/invariant.ts";
import { type EncodedFrame, encodeFrame, splitFrame } from "./frames.ts";
import type { SendWindow } from "./send-window.ts";

export interface FrameQueueOptions {
  /** `offer` refuses a frame behind more waiting bytes than this; `add` needs no bound. */
  readonly maxQueuedBytes?: number | undefined;
  /** How much bulk may be under way, where the other end answers pings; left out: as much as the kernel takes. */
  readonly window?: SendWindow | undefined;
  /** Whether the other end puts frames together that come in parts. */
  readonly supportsParts?: boolean | undefined;
  /** `written` is never called, so writes need no callback, which costs a tick each. */
  readonly isFireAndForget?: boolean | undefined;
  /** The kernel has taken more, after what was added had to wait for it. */
  readonly onDrain?: (() => void) | undefined;
}

/**
 * The frames that wait to be written to one connection.
 *
 *   urgent   votes, heartbeats, acknowledgements, reads, statuses ──┐
 *   bulk     appends, proposals, in parts of 16 KiB               ──┴─► socket, as much as its link carries soon ─► kernel
 *
 * Frames queued in one turn leave in one write; urgent ones overtake bulk ones that the socket has not got yet. Bounded: a
 * frame with too much before it is refused; the protocols above repeat what matters.
 */
export class FrameQueue {
  readonly #socket: Duplex;
  readonly #options: FrameQueueOptions;
  readonly #lanes: Readonly<Record<Lane, LaneQueue>> = {
    urgent: { frames: [], sizeBytes: 0 },
    bulk: { frames: [], sizeBytes: 0 },
  };
  /** The rest of a frame that has begun to leave. */
  #partialFrame: readonly Uint8Array[] = [];
  /** A flush is due in this turn, or once the socket has written what it got. */
  #isFlushDue = false;
  #isPingRequested = false;
  #isClosed: boolean;
  readonly #onWritten: (() => void)[] = [];
  readonly #onWrite: (() => void) | undefined;

  constructor(socket: Duplex, options: FrameQueueOptions = {}) {
    this.#socket = socket;
    this.#options = options;
    this.#onWrite = options.isFireAndForget === true ? undefined : () => this.#notifyWritten();
    // Read when the event comes, because repeated writes would delay it.
    this.#isClosed = socket.closed;
    socket.on("close", () => {
      this.#isClosed = true;
      this.#notifyWritten();
    });
  }

  /** Bytes that the kernel has not taken yet. */
  get queuedBytes(): number {
    return this.#lanes.bulk.sizeBytes + this.#bytesAhead("urgent");
  }

  /** False when the frame was refused. A frame larger than the bound is taken when nothing waits before it. */
  offer(frame: EncodedFrame, lane: Lane): boolean {
    if (!this.#socket.writable) return false;
    const aheadBytes = lane === "urgent" ? this.#bytesAhead(lane) : this.queuedBytes;
    if (aheadBytes > 0 && aheadBytes + totalLength(frame) > (this.#options.maxQueuedBytes ?? 0)) return false;
    this.add(frame, lane);
    return true;
  }

  /** Queues the frame without a bound; for the few that distinguish a slow connection from a dead one. */
  add(frame: EncodedFrame, lane: Lane): void {
    const queue = this.#lanes[lane];
    const shouldSplit = lane === "bulk" && this.#options.supportsParts === true;
    for (const part of shouldSplit ? splitFrame(frame) : [frame]) {
      queue.frames.push(part);
      queue.sizeBytes += totalLength(part);
    }
    this.#flushSoon();
  }

  /** Asks the other end for a sign, behind what leaves next. */
  ping(): void {
    this.#isPingRequested = true;
    this.#flushSoon();
  }

  /** The oldest ping was answered: more may leave. */
  onPong(): void {
    this.#options.window?.onPong();
    if (this.#lanes.bulk.frames.length > 0) this.#flushSoon();
  }

  /** Resolves once the kernel has all that was added, or the connection is gone. */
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

/** Moves frames into `parts` until these are about `maxBytes`; one at least while there is room at all. */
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

/** Takes the first `sizeBytes` bytes out of `chunks`, which have more. */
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

/** Up to here one copy is cheaper than a vector of many parts. */
const maxConcatBytes = 64 * 1024;
/** More than a socket's high-water mark, so that it tells when it has written that much. */
const maxWriteBytes = 256 * 1024;
