/** A TCP proxy in front of a node that corrupts bytes or breaks connections. */

import { createServer, connect as dial, type Socket } from "node:net";
import { listenOnFreePort } from "../../support/listen-on-free-port.ts";

/** Transforms a chunk in transit. Returns the bytes to forward, or undefined to break the connection. */
export type ByteFault = (bytes: Buffer) => Buffer | undefined;

/** A fault for each direction. Each function is called once per connection, so a fault can keep its own counters. */
export interface ByteFaults {
  readonly toNode?: () => ByteFault;
  readonly toClient?: () => ByteFault;
}

const passThrough: ByteFault = (bytes) => bytes;

/** Starts a proxy to a node's API port and returns its URL. The proxy stops when the test ends. */
export async function startFaultyProxy(api: string, { toNode, toClient }: ByteFaults): Promise<string> {
  const forward = (from: Socket, to: Socket, fault: ByteFault) => {
    from.on("data", (bytes: Buffer) => {
      const forwarded = fault(bytes);
      if (forwarded === undefined) {
        from.destroy();
        to.destroy();
      } else if (!to.write(forwarded)) {
        from.pause();
        to.once("drain", () => from.resume());
      }
    });
    from.on("error", () => to.destroy()).on("end", () => to.end());
  };
  const server = createServer((client) => {
    const node = dial({ host: "127.0.0.1", port: Number(new URL(api).port) });
    forward(client, node, toNode?.() ?? passThrough);
    forward(node, client, toClient?.() ?? passThrough);
  });
  return `http://127.0.0.1:${await listenOnFreePort(server)}`;
}

/** Flips one bit of the byte at offset `count`. */
export function flipAfter(count: number): ByteFault {
  let seen = 0;
  return (bytes) => {
    const at = count - seen;
    seen += bytes.length;
    if (at < 0 || at >= bytes.length) return bytes;
    const flipped = Buffer.from(bytes);
    flipped[at] = (flipped[at] ?? 0) ^ 1;
    return flipped;
  };
}

/** The node handles the request, but its response never arrives. */
export const dropResponse: ByteFault = () => undefined;
