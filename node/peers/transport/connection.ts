/** A framed, two-way connection between two nodes after the handshake. Both peer calls and peer streams run over it. */

import type { Duplex } from "node:stream";
import { FrameQueue, type FrameQueueOptions, type Lane } from "./frame-queue.ts";
import { type EncodedFrame, type Frame, FrameDecoder } from "./frames.ts";

export interface ConnectionEvents {
  readonly frame: (frame: Frame) => void;
  readonly closed: (reason: string) => void;
  /** Called when a few more kilobytes have arrived and a frame is still incomplete, with that frame's call number. */
  readonly receiving?: (number: number) => void;
  /** Called when the socket has written more of the data that was queued behind a slow link. */
  readonly drained?: () => void;
}

/** A connection whose ends have authenticated each other. Frames arrive in order in each direction. */
export interface PeerConnection {
  send(frame: EncodedFrame, lane: Lane): void;
  /** Resolves once everything sent has left this process, or the connection is closed. */
  written(): Promise<void>;
  /** Stops reading, which exerts backpressure on the other side. */
  pause(): void;
  resume(): void;
  /** Sets the handlers. `closed` is called once with the reason, unless this side closed the connection. */
  listen(events: ConnectionEvents): void;
  close(): void;
}

/** A `PeerConnection` over a socket from which nothing but the handshake has been read. */
export class SocketConnection implements PeerConnection {
  readonly queue: FrameQueue;
  readonly #socket: Duplex;
  #onDrain: (() => void) | undefined;
  #isClosed = false;

  constructor(socket: Duplex, options?: FrameQueueOptions) {
    this.#socket = socket;
    this.queue = new FrameQueue(socket, { ...options, onDrain: () => this.#onDrain?.() });
  }

  readonly send: PeerConnection["send"] = (frame, lane) => this.queue.add(frame, lane);
  readonly written: PeerConnection["written"] = () => this.queue.written();
  readonly pause: PeerConnection["pause"] = () => void this.#socket.pause();
  readonly resume: PeerConnection["resume"] = () => void this.#socket.resume();

  listen({ frame, closed, receiving, drained }: ConnectionEvents): void {
    this.#onDrain = drained;
    const socket = this.#socket;
    const decoder = new FrameDecoder();
    let receivedBytes = 0;
    const end = (reason: string) => {
      if (this.#isClosed) return;
      this.close();
      closed(reason);
    };
    socket.on("data", (chunk: Buffer) => {
      receivedBytes += chunk.length;
      const { frames, malformed } = decoder.push(chunk);
      for (const received of frames) {
        // A handler may have closed the connection.
        if (this.#isClosed) return;
        frame(received);
      }
      if (malformed) end("sent a malformed frame");
      else if (receivedBytes >= minProgressBytes && decoder.partialFrameNumber !== undefined) {
        receivedBytes = 0;
        receiving?.(decoder.partialFrameNumber);
      }
    });
    socket.on("end", () => end("closed the connection"));
    socket.on("close", () => end("the connection broke"));
    if (socket.destroyed) queueMicrotask(() => end("the connection broke"));
  }

  close(): void {
    this.#isClosed = true;
    this.#socket.destroy();
  }
}

/**
 * Fewer bytes do not count as progress: a trickle of single bytes would keep a call alive without ever completing a
 * frame.
 */
const minProgressBytes = 4 * 1024;
