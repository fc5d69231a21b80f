import { createServer, connect as dial, type Socket } from "node:net";
import { listenOnFreePort } from "../../support/listen-on-free-port.ts";

/** What a wire does to the bytes that pass; answers what arrives, or undefined to break the connection instead. */
export type ByteFault = (bytes: Buffer) => Buffer | undefined;

/** Harms a connection in each direction; called anew for each, so that a harm may count. */
export interface ByteFaults {
  readonly toNode?: () => ByteFault;
  readonly toClient?: () => ByteFault;
}

const passThrough: ByteFault = (bytes) => bytes;

/** A wire in front of a node's API port that breaks or damages what goes through; answers its URL. It ends with the test. */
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

/** Flips a bit of the byte that comes after so many others. */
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

/** The node does what it is asked, and its answer never arrives. */
export const dropResponse: ByteFault = () => undefined;
