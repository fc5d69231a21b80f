import type { Duplex } from "node:stream";
import { FrameQueue, type FrameQueueOptions, type Lane } from "./frame-queue.ts";
import { type EncodedFrame, type Frame, FrameDecoder } from "./frames.ts";

export interface ConnectionEvents {
  readonly frame: (frame: Frame) => void;
  readonly closed: (reason: string) => void;
  /** Some kilobytes came, and the frame of this call that the last of them are of is not whole yet. */
  readonly receiving?: (number: number) => void;
  /** More has left this process of what had to wait for the link. */
  readonly drained?: () => void;
}

/** A connection whose two ends have authenticated each other: frames go both ways, each way in order. */
export interface PeerConnection {
  send(frame: EncodedFrame, lane: Lane): void;
  /** Resolves once all that was sent has left this process, or the connection is gone. */
  written(): Promise<void>;
  /** Stops reading, so that the other side has to wait. */
  pause(): void;
  resume(): void;
  /** Sets the handlers. `closed` is called once with the reason, unless this side has closed. */
  listen(events: ConnectionEvents): void;
  close(): void;
}

/** A line over a socket from which only the handshake was read. */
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
      const { frames, malformed } = decoder.push(chunk);
      receivedBytes += chunk.length;
      for (const received of frames) {
        // A handler may have closed the line.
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

/** Fewer say nothing of a link: with a byte now and then, no frame would ever be whole. */
const minProgressBytes = 4 * 1024;
