/**
 * A request whose client stalls. A real socket would swallow a small file whole, so the connection is a stream that never
 * finishes its first write.
 */
import type { Server } from "node:http";
import { Duplex } from "node:stream";

export interface HeldTransfer {
  /** Of the first response. An upload that may send its body has 100. */
  readonly status: number;
  isOpen(): boolean;
  close(): void;
}

/** Sends the head of a request, and resolves when the server responds. */
export function holdTransfer(server: Server, line: string, headers: Readonly<Record<string, string>>) {
  return new Promise<HeldTransfer>((resolve) => {
    const close = () => void socket.destroy();
    const socket: Duplex = new Duplex({
      read: () => undefined,
      write: (chunk: Buffer) =>
        resolve({ status: Number(chunk.toString().split(" ")[1]), isOpen: () => !socket.destroyed, close }),
    });
    Object.assign(socket, { remoteAddress: "127.0.0.1", resetAndDestroy: close, setTimeout: () => socket });
    server.emit("connection", socket);
    const fields = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
    socket.push(`${line} HTTP/1.1\r\n${fields.join("")}\r\n`);
  });
}
